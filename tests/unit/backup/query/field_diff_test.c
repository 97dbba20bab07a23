/* field_diff_test.c - the fields in which two JSON documents differ. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/query/field_diff.h"

static int collect(void *out, const char *path, const struct json *before,
                   const struct json *after, struct err *e)
{
	buf_printf(out, "%s%s%s ", before != NULL ? "-" : "",
	           after != NULL ? "+" : "", path);
	return buf_check(out, e);
}

/* The cases use ' for ". */
static struct json *parse(const char *text)
{
	struct err e = ERR_INIT;
	struct json *j = NULL;
	char *copy = strdup(text);

	assert_non_null(copy);
	for (char *at = copy; (at = strchr(at, '\'')) != NULL; )
		*at = '"';
	assert_int_equal(json_parse(&j, copy, strlen(copy), 4096, &e), 0);
	free(copy);
	return j;
}

static void differences_are_listed_by_path(void **)
{
	static const char *const cases[][3] = {
		{ "{'a':1,'b':[1]}", "{'b':[1],'a':1,'c':null}", "+c " },
		{ "{'a':null,'b':null}", "{'a':null,'b':1}", "-+b " },
		{ "{'a':1,'b':2}", "{'a':'1','c':{'d':{}}}", "-+a -b +c.d " },
		{ "{'a':{'x.y':1}}", "{'a':2}", "-a[\"x.y\"] +a " },
		{ "{'a':[1,2]}", "{'a':[2,1]}", "-+a " },
		{ "{'a':[{'p':1}]}", "{'a':[{'p':2},{'p':1}]}",
		  "-+a[0].p +a[1].p " },
		{ "[{'name':'x','v':1}]", "[{'name':'w'},{'name':'x','v':2}]",
		  "-+[name=x].v +[name=w].name " },
		{ "{'s':{'conditions':[{'type':'x','v':1},{'type':'y'}]}}",
		  "{'s':{'conditions':[{'type':'y'},{'type':'x'}]}}",
		  "-s.conditions[type=x].v " },
		/* A new order, and duplicate names. */
		{ "[{'name':'x'},{'name':'y'}]", "[{'name':'y'},{'name':'x'}]",
		  "-+[0].name -+[1].name " },
		{ "[{'name':'x'},{'name':'x','v':1}]",
		  "[{'name':'x'},{'name':'x','v':2}]", "-+[1].v " },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct json *a = parse(cases[i][0]), *b = parse(cases[i][1]);
		struct buf out = BUF_INIT(BUF_MAX_LINE);
		struct err e = ERR_INIT;

		assert_int_equal(field_diff_run(a, b, collect, &out, &e), 0);
		assert_string_equal(out.len > 0 ? out.data : "", cases[i][2]);
		buf_close(&out);
		json_free(a);
		json_free(b);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(differences_are_listed_by_path),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
