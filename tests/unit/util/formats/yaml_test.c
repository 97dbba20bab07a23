/* yaml_test.c - tests YAML parsing and its error messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/unit/support/tempname.h"
#include "util/base/buf.h"
#include "util/formats/yaml.h"

#define SAVE "\nhint: save the file as UTF-8"

static struct yaml *parse(const char *text)
{
	struct yaml *c = NULL;
	struct err e = ERR_INIT;

	if (yaml_parse(&c, "f.yml", text, strlen(text), &e) < 0)
		fail_msg("%s", e.text);
	return c;
}

static void refuse(const char *text, size_t len, const char *why)
{
	struct yaml *c = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(yaml_parse(&c, "f.yml", text, len, &e), -1);
	assert_null(c);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e), why);
}

static void at(const struct yaml_node *n, unsigned line, unsigned column)
{
	assert_non_null(n);
	assert_int_equal(n->line, line);
	assert_int_equal(n->column, column);
}

static void builds_a_tree(void **)
{
	struct yaml *c = parse("# top\n"
	                       "name: lab\n"
	                       "nodes:\n"
	                       "  - address: 10.0.0.1\n"
	                       "    role: [etcd, worker]\n"
	                       "  - {}\n"
	                       "empty:\n");
	const struct yaml_node *root = yaml_root(c), *n, *m;

	assert_int_equal(root->kind, YAML_MAP);
	assert_null(root->key);
	n = yaml_get(root, "name");
	at(n, 2, 7);
	assert_string_equal(n->key, "name");
	assert_int_equal(n->key_line, 2);
	assert_int_equal(n->key_column, 1);
	assert_string_equal(n->text, "lab");
	n = yaml_get(root, "nodes");
	assert_ptr_equal(n, root->first->next);
	assert_int_equal(n->kind, YAML_LIST);
	m = n->first;
	assert_null(m->key);
	at(m, 4, 5);
	m = yaml_get(m, "role");
	at(m, 5, 11);
	assert_string_equal(m->first->text, "etcd");
	at(m->first->next, 5, 18);
	assert_null(m->first->next->next);
	assert_int_equal(n->first->next->kind, YAML_MAP);
	assert_null(n->first->next->first);
	n = yaml_get(root, "empty");
	assert_string_equal(n->text, "");
	assert_null(n->next);
	assert_null(yaml_get(root, "nam"));
	assert_null(yaml_get(n, "name"));
	assert_null(yaml_get(NULL, "name"));
	yaml_free(c);
	yaml_free(NULL);
}

static void detects_null(void **)
{
	struct yaml *c = parse("- \n- ~\n- null\n- ''\n- \"~\"\n- 'null'\n"
	                       "- nil\n- {}\n");
	const struct yaml_node *n;
	int i = 0;

	for (n = yaml_root(c)->first; n != NULL; n = n->next, i++)
		assert_int_equal(yaml_is_null(n), i < 3);
	assert_int_equal(i, 8);
	yaml_free(c);
}

static void an_empty_file_is_an_empty_map(void **)
{
	static const char *const t[] = {
		"", "\n", "# only words\n", "---\n", "--- ~\n", "\xef\xbb\xbf",
		"---\n...\n",
	};
	struct yaml *c;

	for (size_t i = 0; i < COUNT(t); i++) {
		c = parse(t[i]);
		assert_int_equal(yaml_root(c)->kind, YAML_MAP);
		assert_null(yaml_root(c)->first);
		at(yaml_root(c), 1, 1);
		yaml_free(c);
	}
}

static void rejects_duplicate_keys(void **)
{
	static const char nested[] = "a: 1\nb:\n  k: 1\n  l: 2\n  k: 3\n";
	static const char thrice[] = "{x: 1, y: 2, x: 3, x: 4}";
	struct yaml *c;

	refuse(nested, sizeof(nested) - 1,
	       "'f.yml':5:3: duplicate key 'k', first defined at 3:3");
	refuse(thrice, sizeof(thrice) - 1,
	       "'f.yml':1:14: duplicate key 'x', first defined at 1:2");
	refuse("a: 1\n'a': 2\n", 12,
	       "'f.yml':2:1: duplicate key 'a', first defined at 1:1");
	c = parse("a: {k: 1}\nb: {k: 1}\n");
	yaml_free(c);
}

static void rejects_advanced_features(void **)
{
	static const struct {
		const char *text, *why;
	} t[] = {
		{ "a: &x 1\n",
		  "'f.yml':1:4: anchors (&) are not allowed here" },
		{ "a: &x [1]\n",
		  "'f.yml':1:4: anchors (&) are not allowed here" },
		{ "&x {a: 1}\n",
		  "'f.yml':1:1: anchors (&) are not allowed here" },
		{ "a: 1\nb: *x\n",
		  "'f.yml':2:4: aliases (*) are not allowed here" },
		{ "a: !!int 1\n",
		  "'f.yml':1:4: tags (!) are not allowed here" },
		{ "a: ! 1\n", "'f.yml':1:4: tags (!) are not allowed here" },
		{ "a: !x [1]\n", "'f.yml':1:4: tags (!) are not allowed here" },
		{ "a: !x {}\n", "'f.yml':1:4: tags (!) are not allowed here" },
		{ "a: 1\n---\nb: 2\n",
		  "'f.yml':2:1: a second document starts here; only one is "
		  "allowed" },
		{ "? [a]\n: b\n", "'f.yml':1:3: a key must be a scalar" },
		{ "? {a: 1}\n: b\n",
		  "'f.yml':1:3: a key must be a scalar" },
		{ "'': b\n", "'f.yml':1:1: empty key" },
		{ "a: \"x\\0y\"\n", "'f.yml':1:4: unexpected NUL byte" },
	};

	for (size_t i = 0; i < COUNT(t); i++)
		refuse(t[i].text, strlen(t[i].text), t[i].why);
}

/* Errors must point at the mistake, not at where the parser gave up. */
static void explains_syntax_errors(void **)
{
	static const struct {
		const char *text, *why;         /* `why`: a prefix */
	} t[] = {
		{ "a: 1\n\tb: 2\n",
		  ":2:1: indent with spaces, not tabs (found a tab character "
		  "that violates indentation)" },
		{ "a:\n  b: 1\n  \tc: 2\n",
		  ":3:3: indent with spaces, not tabs" },
		{ "a:\n\tb: 1\n", ":2:1: indent with spaces, not tabs" },
		{ "a: 1\nb:\xc2\xa0 2\nc: 3\n",
		  ":2:3: found a no-break space (U+00A0) instead of a normal "
		  "space" },
		{ "b:\xc2\xa0" "2\n", ":1:3: found a no-break space (U+00A0)" },
		{ "a:\n  b:\xe3\x80\x80" "2\n",
		  ":2:5: found a Unicode space (U+3000)" },
		{ "a:\n\xc2\xa0 b: 2\n", ":2:1: found a no-break space" },
		{ "a:\n  -\xc2\xa0" "b\n  - c\n",
		  ":2:4: found a no-break space" },
		{ "a: b: c\n", ":1:5: unexpected ':' (mapping values are not "
		  "allowed in this context)\nhint: align the keys of " },
		{ "a: [1\nb: 2\n",
		  ":1:4: unclosed '[', or a missing comma after it (did not "
		  "find expected ',' or ']' while parsing a flow sequence)" },
		{ "a: {x\n", ":1:4: unclosed '{'" },
		{ "a: \"x\nb: 1\n", ":1:4: unclosed quote" },
		{ "a: */5 * * * *\n",
		  ":1:4: a value that starts with '*' must be quoted" },
		{ "a: @daily\n",
		  ":1:4: a value that starts with '@' must be quoted" },
		{ "a: 1\nb 2\nc: 3\n",
		  ":2:1: a key must be followed by ':' and a space" },
		{ "a: [\n", ":2:1: a value is missing, or a '[' or '{' is not "
		  "closed" },
		{ "```yaml\na: 1\n```\n",
		  ":1:1: ``` is a Markdown code fence, not YAML" },
		{ "- b:\xc2\xa0 2\n  c: 3\n",
		  ":1:5: found a no-break space (U+00A0) instead of a normal "
		  "space" },
		{ "b: 2\xc2\xa0m\nc: d: 1\n", ":2:5: unexpected ':' " },
		{ "a: - b\n", ":1:4: a list must start on its own line" },
		{ "a: \"\\x\"\n", ":1:7: invalid YAML (did not find " },
	};
	struct yaml *c;

	for (size_t i = 0; i < COUNT(t); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(yaml_parse(&c, "f", t[i].text,
		                            strlen(t[i].text), &e), -1);
		assert_memory_equal(ERR_TEXT(&e) + 3, t[i].why,
		                    strlen(t[i].why));
	}
	/* Unicode spaces are allowed where they are intended. */
	c = parse("# a:\xc2\xa0" "b\na: 'b:\xc2\xa0" "c'\nd: e\xc2\xa0" "f\n");
	assert_string_equal(yaml_get(yaml_root(c), "d")->text, "e\xc2\xa0" "f");
	yaml_free(c);
}

static void rejects_invalid_characters(void **)
{
	refuse("a: 1\nb\0: 2\n", 11, "'f.yml':2:2: unexpected NUL byte");
	refuse("a: \xff\n", 5, "'f.yml':1:4: invalid UTF-8" SAVE);
	refuse("\xc3\xa9: \xc0\x80\n", 7,
	       "'f.yml':1:4: invalid UTF-8" SAVE);
	refuse("a: \xed\xa0\x80\n", 7, "'f.yml':1:4: invalid UTF-8" SAVE);
	refuse("a: \xe2\x82", 5, "'f.yml':1:4: invalid UTF-8" SAVE);
	refuse("\xff\xfe" "a", 3, "'f.yml':1:1: invalid UTF-8" SAVE);
	refuse("\xff\xfe" "a\0\0\0", 6, "'f.yml':1:2: unexpected NUL byte");
	refuse("a: \x1b[2J\n", 8, "'f.yml':1:4: invalid character U+001B");
	refuse("a: \xef\xbb\xbf\n", 7, "'f.yml':1:4: invalid character U+FEFF");
}

static void keeps_within_bounds(void **)
{
	struct buf b = BUF_INIT(8 << 20);
	struct yaml *c;
	int i;

	for (i = 0; i < YAML_DEPTH_MAX; i++)
		buf_puts(&b, "[");
	for (i = 0; i < YAML_DEPTH_MAX; i++)
		buf_puts(&b, "]");
	c = parse(b.data);
	yaml_free(c);
	buf_clear(&b);
	for (i = 0; i < 100000; i++)
		buf_puts(&b, "x");
	c = parse(b.data);
	assert_string_equal(yaml_root(c)->text, b.data);
	yaml_free(c);
	buf_clear(&b);
	for (i = 0; i < 100000; i++)
		buf_puts(&b, "[");
	refuse(b.data, b.len, "'f.yml':1:33: nested deeper than 32 levels");
	buf_clear(&b);
	for (i = 1; i < YAML_NODES_MAX; i++)
		buf_printf(&b, "k%d: 1\n", i);
	c = parse(b.data);
	yaml_free(c);
	buf_puts(&b, "k0: 1\n");
	refuse(b.data, b.len, "'f.yml':100000:5: more than 100000 values");
	buf_clear(&b);
	assert_non_null(buf_reserve(&b, BUF_MAX_CONFIG + 1));
	(void)memset(b.data, '#', BUF_MAX_CONFIG + 1);
	refuse(b.data, BUF_MAX_CONFIG + 1,
	       "'f.yml' is larger than 4194304 bytes");
	buf_close(&b);
}

static void reports_positions(void **)
{
	struct yaml *c = parse("a: 1\nb:\n  - x\n");
	const struct yaml_node *b = yaml_get(yaml_root(c), "b");
	struct err e = ERR_INIT;

	assert_int_equal(yaml_error(c, b, &e, "bad %d", 7), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e), "'f.yml':2:1: bad 7");
	assert_int_equal(yaml_error(c, b->first, &e, "worse"), -1);
	assert_string_equal(ERR_TEXT(&e), "'f.yml':3:5: worse");
	assert_int_equal(yaml_error(c, NULL, &e, "no name"), -1);
	assert_string_equal(ERR_TEXT(&e), "'f.yml':1:1: no name");
	yaml_free(c);
}

static void reads_a_file(void **)
{
	char path[64], want[128];
	struct yaml *c = NULL;
	struct err e = ERR_INIT;
	int fd, wrote, whole, half, none;

	tempname(path, sizeof(path), "conf");
	fd = mkstemp(path);
	wrote = fd < 0 ? -1 : (int)write(fd, "a: 1\na: 2\n", 10);
	whole = yaml_read(&c, path, &e);
	(void)snprintf(want, sizeof(want),
	               "'%s':2:1: duplicate key 'a', first defined at 1:1",
	               path);
	half = truncate(path, 5) < 0 ? -1 : yaml_read(&c, path, &e);
	(void)close(fd);
	(void)unlink(path);
	assert_int_equal(wrote, 10);
	assert_int_equal(whole, -1);
	assert_string_equal(ERR_TEXT(&e), want);
	assert_int_equal(half, 0);
	assert_string_equal(yaml_get(yaml_root(c), "a")->text, "1");
	yaml_free(c);
	none = yaml_read(&c, path, &e);
	assert_int_equal(none, -1);
	assert_int_equal(e.kind, ERR_MISSING);
}

static void collect(void *arg, unsigned line, unsigned column,
                    const char *text)
{
	buf_printf(arg, "%u:%u %s\n", line, column, text);
}

static void loose_mode_accepts_foreign_files(void **)
{
	static const char text[] =
		"a: 1\n"
		"m: {x: 1, y: {p: 1}}\n"
		"b: 2\n"
		"a: [3]\n"
		"m:\n"
		"  y: {q: 2, p: 7}\n"
		"  z: 4\n"
		"\xc2\xa0odd: 5\n"
		"---\n"
		"other: [\n";
	struct buf said = BUF_INIT(BUF_MAX_TEXT);
	const struct yaml_notes notes = { .report = collect, .arg = &said };
	struct yaml *c = NULL;
	struct err e = ERR_INIT;
	const struct yaml_node *n;

	assert_int_equal(yaml_parse_loose(&c, "f", text, sizeof(text) - 1,
	                                  &notes, &e), 0);
	assert_string_equal(said.data,
	                    "1:1 'a' is overridden by its duplicate at 4:1\n"
	                    "2:1 'm' is merged with its duplicate at 5:1\n2:11 "
	                    "'y' is merged with its duplicate at 6:3\n2:15 'p' "
	                    "is overridden by its duplicate at 6:13\n9:1 "
	                    "another document starts here; only the first is "
	                    "used\n");
	n = yaml_root(c);
	assert_string_equal(yaml_get(n, "a")->first->text, "3");
	assert_string_equal(yaml_get(n, "b")->text, "2");
	assert_non_null(yaml_get(n, "\xc2\xa0odd"));
	n = yaml_get(n, "m");
	assert_string_equal(yaml_get(n, "x")->text, "1");
	assert_string_equal(yaml_get(n, "z")->text, "4");
	n = yaml_get(n, "y");
	assert_string_equal(yaml_get(n, "p")->text, "7");
	assert_string_equal(yaml_get(n, "q")->text, "2");
	assert_null(n->first->next->next);
	yaml_free(c);
	c = NULL;
	assert_int_equal(yaml_parse_loose(&c, "f", "$ cat f\n# x\na: 1\n", 17,
	                                  &notes, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "'f':1:1: expected a map of keys and values");
	buf_close(&said);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loose_mode_accepts_foreign_files),
		cmocka_unit_test(builds_a_tree),
		cmocka_unit_test(detects_null),
		cmocka_unit_test(an_empty_file_is_an_empty_map),
		cmocka_unit_test(rejects_duplicate_keys),
		cmocka_unit_test(rejects_advanced_features),
		cmocka_unit_test(explains_syntax_errors),
		cmocka_unit_test(rejects_invalid_characters),
		cmocka_unit_test(keeps_within_bounds),
		cmocka_unit_test(reports_positions),
		cmocka_unit_test(reads_a_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
