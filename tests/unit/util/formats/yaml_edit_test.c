/* yaml_edit_test.c - tests that an edit changes nothing else in the text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "util/formats/yaml_edit.h"

/* Set "k" in the last row of the list "l", or else at the top level. */
static int set(struct yaml_edit *y, struct err *e)
{
	const struct yaml_node *map = yaml_root(y->doc);
	const struct yaml_node *list = yaml_get(map, "l");

	if (list != NULL)
		for (map = list->first; map->next != NULL; map = map->next)
			;
	return yaml_edit_set(y, map, "k", "v", e);
}

static int add(struct yaml_edit *y, struct err *e)
{
	return yaml_edit_add_row(y, "l", "k", "v", e);
}

/* `after` is NULL if the edit must be refused. */
static void check(int (*edit)(struct yaml_edit *, struct err *),
                  const char *before, const char *after)
{
	struct yaml_edit y = YAML_EDIT_INIT("f.yml");
	struct err e = ERR_INIT;

	buf_puts(&y.text, before);
	assert_int_equal(yaml_edit_begin(&y, &e), 0);
	if (edit(&y, &e) != (after == NULL ? -1 : 0))
		fail_msg("%s: %s", before, e.text);
	if (after == NULL)
		assert_int_equal(e.kind, ERR_REFUSED);
	else
		assert_string_equal(y.text.data, after);
	yaml_edit_close(&y);
}

static void replaces_values(void **)
{
	check(set, "# a\nk: old # b\nz: 1\n", "# a\nk: \"v\" # b\nz: 1\n");
	check(set, "k: # b\nz: 1\n", "k: \"v\" # b\nz: 1\n");
	check(set, "k: 'it''s'\r\nz: 1\r\n", "k: \"v\"\r\nz: 1\r\n");
	check(set, "\xef\xbb\xbfk: \"\\\"\"", "\xef\xbb\xbfk: \"v\"");
	check(set, "k:\n- a\n- b # b\n# z\nz: 1", "k: \"v\"\n# z\nz: 1");
	check(set, "k: [a, # ]\n  ]\n", "k: \"v\"\n");
	check(set, "{\xc3\xa4: 1, k: 2}", "{\xc3\xa4: 1, k: \"v\"}");
	check(set, "l:\n- k: 1\n- k: 2\n", "l:\n- k: 1\n- k: \"v\"\n");
}

static void adds_keys(void **)
{
	check(set, "", "k: \"v\"\n");
	check(set, "---\n#k: 1", "---\n#k: 1\nk: \"v\"\n");
	check(set, " a: |\n  x\n", " a: |\n  x\n k: \"v\"\n");
	check(set, "{}", "{k: \"v\"}");
	check(set, "l: [{a: 1,}]", "l: [{a: 1, k: \"v\",}]");
	check(set, "l:\n- a:\n    b: 1 # c\nz: 1",
	      "l:\n- a:\n    b: 1 # c\n  k: \"v\"\nz: 1");
}

static void adds_rows(void **)
{
	check(add, "# a\n", "# a\nl:\n  - k: \"v\"\n");
	check(add, "l:\nz: 1", "l:\n  - k: \"v\"\nz: 1");
	check(add, "l: []", "l: [{k: \"v\"}]");
	check(add, "{a: 1}", "{a: 1, l: [{k: \"v\"}]}");
	check(add, "l:\n- {a: 1}\nz: 1", "l:\n- {a: 1}\n- k: \"v\"\nz: 1");
	check(add, "l:\n  -\n    a: 1\n", "l:\n  -\n    a: 1\n  - k: \"v\"\n");
}

static void refuses_other_layouts(void **)
{
	check(set, "k: a\n  b\n", NULL);
	check(set, "k: >\n  b\n", NULL);
	check(set, "a: 1\n...\n", NULL);
	check(add, "l: text", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replaces_values),
		cmocka_unit_test(adds_keys),
		cmocka_unit_test(adds_rows),
		cmocka_unit_test(refuses_other_layouts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
