/* Every lease is queued for its TTL, and repeated puts cost no memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "snapshotd/capture/lease_queue.h"

static struct lease_queue queue;

static void put(int64_t lease, int64_t version)
{
	const struct record r = { .lease = lease, .version = version };
	struct err e = ERR_INIT;

	assert_int_equal(lease_queue_note_put(&queue, &r, &e), 0);
}

static size_t drain(void)
{
	size_t n = 0;

	for (; lease_queue_next(&queue) != 0; n++)
		lease_queue_done(&queue);
	return n;
}

static void a_lease_is_requested_once(void **)
{
	put(0, 1);
	put(7, 1);
	put(-8, 1);
	put(7, 1);
	assert_int_equal(lease_queue_next(&queue), -8);
	assert_int_equal(drain(), 2);
	put(7, 2);
	assert_int_equal(drain(), 0);
	lease_queue_forget(&queue);
	put(7, 3);
	assert_int_equal(drain(), 1);
}

static void an_id_is_requested_again_after_a_delete(void **)
{
	put(9, 1);
	assert_int_equal(drain(), 1);
	lease_queue_note_delete(&queue);
	put(9, 1);
	assert_int_equal(drain(), 1);
}

static void no_lease_is_dropped(void **)
{
	enum { LEASES = 200000 };

	for (int64_t id = 1; id <= LEASES; id++)
		put(id << 20, 1);
	assert_int_equal(drain(), LEASES);
}

static void repeated_ids_do_not_grow_the_queue(void **)
{
	struct err e = ERR_INIT;

	for (int i = 0; i < 100000; i++)
		assert_int_equal(lease_queue_add(&queue, 1 + i % 3, &e), 0);
	assert_in_range(queue.capacity, 3, 1000);
}

static int reset(void **)
{
	lease_queue_close(&queue);
	lease_queue_forget(&queue);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_lease_is_requested_once, reset),
		cmocka_unit_test_teardown(
			an_id_is_requested_again_after_a_delete, reset),
		cmocka_unit_test_teardown(no_lease_is_dropped, reset),
		cmocka_unit_test_teardown(repeated_ids_do_not_grow_the_queue,
		                          reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
