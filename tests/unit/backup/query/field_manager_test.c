/* field_manager_test.c - which field manager wrote a version of an object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/query/field_manager.h"
#include "util/formats/protobuf.h"

struct entry { const char *manager; uint64_t time_s; const char *fields; };

static void put_message(struct buf *out, unsigned field, struct buf *message)
{
	protobuf_put_bytes(out, field, message->data, message->len);
	buf_close(message);
}

static void encode(struct buf *out, const struct entry *entries)
{
	struct buf meta = BUF_INIT(BUF_MAX_TEXT);

	protobuf_put_bytes(&meta, 1, "web", 3);
	for (const struct entry *en = entries; en->manager != NULL; en++) {
		struct buf one = BUF_INIT(BUF_MAX_LINE), time = one;

		protobuf_put_bytes(&one, 1, en->manager, strlen(en->manager));
		protobuf_put_u64(&time, 1, en->time_s);
		put_message(&one, 4, &time);
		protobuf_put_bytes(&one, 7, en->fields, strlen(en->fields));
		put_message(&meta, 17, &one);
	}
	put_message(out, 1, &meta);
}

static void read_bytes(struct field_manager_list *out, const struct buf *b)
{
	const struct object o = {
		.form = OBJECT_PROTOBUF,
		.data = (const unsigned char *)b->data, .len = b->len,
	};

	field_manager_read(out, &o);
}

static void read_entries(struct field_manager_list *out,
                         const struct entry *entries)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);

	encode(&b, entries);
	read_bytes(out, &b);
	buf_close(&b);
}

static const struct entry earlier[] = {
	{ "a", 10, "ff" }, { "b", 20, "ff" }, { .manager = NULL },
};

static void the_entry_that_changed_names_the_writer(void **)
{
	static const struct {
		struct entry now[4];
		const char *writer;
	} cases[] = {
		{ { { "a", 20, "ff" }, { "b", 20, "f" } }, "a" },
		{ { { "a", 10, "ff" }, { "b", 20, "fff" } }, "b" },
		{ { { "b", 20, "f" }, { "scaler", 0, "f" } }, "scaler" },
		{ { { "a", 10, "ff" }, { "b", 20, "ff" } }, "" },
		{ { { "a", 10, "f" }, { "b", 20, "ff" } }, "" },
		{ { { "a", 30, "ff" }, { "b", 30, "ff" } }, "" },
	};
	static struct field_manager_list before, now;

	read_entries(&before, earlier);
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *name;

		read_entries(&now, cases[i].now);
		name = field_manager_changed(&now, before.marks, before.count);
		assert_string_equal(name != NULL ? name : "", cases[i].writer);
	}
}

static void handing_fields_back_after_a_revert_names_nobody(void **)
{
	static const struct entry reverted[] = {
		{ "a", 10, "f" }, { "b", 20, "ff" },
		{ "lifeboat-revert", 30, "f" }, { .manager = NULL },
	};
	static struct field_manager_list before, now;

	read_entries(&before, reverted);
	read_entries(&now, earlier);
	assert_null(field_manager_changed(&now, before.marks, before.count));
}

static void an_entry_from_before_the_log_names_nobody(void **)
{
	static struct field_manager_list now;

	read_entries(&now, earlier);
	assert_string_equal(field_manager_since(&now, 19999), "b");
	assert_null(field_manager_since(&now, 20000));
}

static void damaged_or_overlong_lists_stay_in_bounds(void **)
{
	static struct entry many[FIELD_MANAGER_ENTRIES + 2];
	static struct field_manager_list l;
	unsigned seed = 1;

	for (size_t i = 0; i <= FIELD_MANAGER_ENTRIES; i++)
		many[i] = earlier[0];
	read_entries(&l, many);
	assert_int_equal(l.count, 0);
	for (int round = 0; round < 2000; round++) {
		struct buf b = BUF_INIT(BUF_MAX_TEXT);

		encode(&b, earlier);
		b.data[(size_t)rand_r(&seed) % b.len] = (char)rand_r(&seed);
		read_bytes(&l, &b);
		assert_in_range(l.count, 0, 3);
		buf_close(&b);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_entry_that_changed_names_the_writer),
		cmocka_unit_test(
			handing_fields_back_after_a_revert_names_nobody),
		cmocka_unit_test(an_entry_from_before_the_log_names_nobody),
		cmocka_unit_test(damaged_or_overlong_lists_stay_in_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
