/* spill_list_test.c - tests dynamic arrays that move to temporary files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/mvcc/spill_list.h"

struct item {
	size_t number;
	char padding[8192 - sizeof(size_t)];
};

/* The array moves to a file, and then twice to a larger one. */
static void keeps_its_items_when_it_moves(void **)
{
	const size_t total = 3 * (SPILL_LIST_IN_MEMORY / sizeof(struct item));
	struct spill_array *spill = NULL;
	struct item *list = NULL;
	struct err e = ERR_INIT;
	size_t capacity = 0;

	for (size_t n = 0; n < total; n++) {
		list = spill_list_grow(list, n, &capacity, sizeof(*list),
		                       &spill, &e);
		assert_non_null(list);
		assert_int_equal(spill != NULL && spill->file.fd >= 0,
		                 capacity * sizeof(*list) >
		                 SPILL_LIST_IN_MEMORY);
		list[n].number = n;
	}
	for (size_t n = 0; n < total; n++)
		assert_int_equal(list[n].number, n);
	spill_list_free(list, spill);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeps_its_items_when_it_moves),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
