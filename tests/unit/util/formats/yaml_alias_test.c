/* yaml_alias_test.c - tests YAML aliases and merge keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/buf.h"
#include "util/formats/yaml.h"

static void silent(void *, unsigned line, unsigned column, const char *text)
{
	fail_msg("%u:%u %s", line, column, text);
}

static const struct yaml_notes notes = { .report = silent };

static void print(const struct yaml_node *n, struct buf *out)
{
	if (n->key != NULL)
		buf_printf(out, "%s:", n->key);
	if (n->kind == YAML_SCALAR)
		buf_puts(out, n->text);
	else
		buf_puts(out, n->kind == YAML_MAP ? "{" : "[");
	for (const struct yaml_node *c = n->first; c != NULL; c = c->next) {
		print(c, out);
		buf_puts(out, c->next != NULL ? " " : "");
	}
	if (n->kind != YAML_SCALAR)
		buf_puts(out, n->kind == YAML_MAP ? "}" : "]");
}

static void expands_aliases(void **)
{
	static const struct {
		const char *text, *want;
	} t[] = {
		{ "a: &x 1\nb: *x\n", "{a:1 b:1}" },
		{ "a: &x {p: [1, 2]}\nb: *x\nc: [*x, 3]\n",
		  "{a:{p:[1 2]} b:{p:[1 2]} c:[{p:[1 2]} 3]}" },
		{ "a: &x 1\nb: &x 2\nc: *x\n", "{a:1 b:2 c:2}" },
		{ "a: &x {p: 1, q: 2}\nb:\n  <<: *x\n  q: 3\n",
		  "{a:{p:1 q:2} b:{p:1 q:3}}" },
		{ "a: &x {p: 1}\nb: &y {p: 2, r: 4}\nc:\n  <<: [*x, *y]\n",
		  "{a:{p:1} b:{p:2 r:4} c:{r:4 p:1}}" },
		/* Adding to one copy does not affect the other. */
		{ "a: &x {p: {q: 1}}\nb: {<<: *x}\nc: *x\n",
		  "{a:{p:{q:1}} b:{p:{q:1}} c:{p:{q:1}}}" },
		{ "<<: text\n", "{<<:text}" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct buf said = BUF_INIT(BUF_MAX_TEXT);
		struct err e = ERR_INIT;
		struct yaml *c;

		if (yaml_parse_loose(&c, "f", t[i].text, strlen(t[i].text),
		                     &notes, &e) < 0)
			fail_msg("%s", e.text);
		print(yaml_root(c), &said);
		assert_string_equal(said.data, t[i].want);
		buf_close(&said);
		yaml_free(c);
	}
}

static void refuse(const char *text, const char *why)
{
	struct err e = ERR_INIT;
	struct yaml *c;

	assert_int_equal(yaml_parse_loose(&c, "f", text, strlen(text), &notes,
	                                  &e), -1);
	assert_string_equal(ERR_TEXT(&e), why);
}

static void stays_within_bounds(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	/* The name may be a password, so it is not quoted. */
	refuse("a: *x\n", "'f':1:4: '*' starts an alias that is not valid "
	       "here\nhint: quote a value that starts with '*'");
	refuse("a: &x [*x]\n", "'f':1:8: '*' starts an alias that is not valid "
	       "here\nhint: quote a value that starts with '*'");
	refuse("&x a: 1\n", "'f':1:1: anchors (&) are not allowed here");
	refuse("a: !!str 1\n", "'f':1:4: tags (!) are not allowed here");
	/* Each line is ten times the size of the previous one. */
	buf_puts(&text, "a0: &a0 [1,1,1,1,1,1,1,1,1,1]\n");
	for (int i = 1; i < 9; i++) {
		buf_printf(&text, "a%d: &a%d [", i, i);
		for (int k = 0; k < 10; k++)
			buf_printf(&text, "%s*a%d", k > 0 ? "," : "", i - 1);
		buf_puts(&text, "]\n");
	}
	refuse(text.data, "'f':5:38: '*a3' makes the file too large");
	buf_close(&text);
	/* Each line is one level deeper than the previous one. */
	buf_puts(&text, "a0: &a0 [1]\n");
	for (int i = 1; i < 40; i++)
		buf_printf(&text, "a%d: &a%d [*a%d]\n", i, i, i - 1);
	refuse(text.data, "'f':31:12: '*a29' makes the file too large");
	buf_close(&text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(expands_aliases),
		cmocka_unit_test(stays_within_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
