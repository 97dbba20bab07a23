/* three_way_test.c - undoing a change while later changes are kept. */
#include <stdio.h>
#include <string.h>

#include "parse.h"
#include "restore/revert/three_way.h"

static const char fields[] = "{'f:env':{'k:{`name`:`a`}':{'.':{},'f:v':{}}},"
	"'f:ports':{'k:{`port`:1,`protocol`:`TCP`}':{'.':{}}},"
	"'f:selector':{},'f:args':{}}";

/* Returns the conflicts, separated by spaces, until the next call. */
static const char *revert(const char *before, const char *after,
                          struct json *live)
{
	struct json *all[] = { parse(before), parse(after), parse(fields) };
	const struct three_way change = { all[0], all[1], all[2] };
	struct strvec conflicts = STRVEC_INIT;
	struct err e = ERR_INIT;
	static char text[1024];

	assert_int_equal(three_way_revert(&change, live, &conflicts, &e), 0);
	text[0] = '\0';
	for (size_t i = 0; i < conflicts.count; i++)
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text),
		               "%s%s", i > 0 ? " " : "", conflicts.list[i]);
	strvec_clear(&conflicts);
	for (size_t i = 0; i < 3; i++)
		json_free(all[i]);
	return text;
}

#define A "{'name':'a'}"
#define B "{'name':'b'}"
#define C "{'name':'c'}"
#define D "{'name':'d'}"
#define ENV(items) "{'env':[" items "]}"
#define APPLIED(text) \
	"{'annotations':{'" THREE_WAY_LAST_APPLIED "':'" text "'}}"

static void later_changes_are_kept(void **)
{
	/* Before, after, live, and the result. */
	static const char *const cases[][4] = {
		{ "{'a':1,'b':1}", "{'a':2,'c':1}", "{'a':2,'c':1,'d':1}",
		  "{'a':1,'b':1,'d':1}" },
		{ "{}", "{'labels':{'a':1}}", "{'labels':{'a':1,'b':1}}",
		  "{'labels':{'b':1}}" },
		{ "{'data':{'a':1,'b':1}}", "{'data':{'b':1}}", "{}",
		  "{'data':{'a':1}}" },
		{ "{}", "{'data':{'a':1,'b':1}}", "{'data':{'a':1}}", "{}" },
		{ ENV(A "," B "," C), ENV(A "," C), ENV(D "," A "," C),
		  ENV(D "," A "," B "," C) },
		{ ENV(A "," B), ENV(B), ENV(B "," D), ENV(A "," B "," D) },
		{ "{}", ENV(A), ENV(A "," B), ENV(B) },
		{ ENV(A "," B), ENV(B "," A), ENV(B "," C "," A),
		  ENV(A "," C "," B) },
		{ ENV(A "," B), ENV(A "," B "," C), ENV(B "," A "," C),
		  ENV(B "," A) },
		{ ENV("{'name':'a','v':1}"), ENV("{'name':'a','v':2}"),
		  ENV("{'name':'a','v':2,'w':1}"),
		  ENV("{'name':'a','v':1,'w':1}") },
		{ "{'ports':[]}", "{'ports':[{'port':1,'protocol':'TCP'}]}",
		  "{'ports':[{'port':1,'protocol':'TCP'},"
		  "{'port':1,'protocol':'UDP'}]}",
		  "{'ports':[{'port':1,'protocol':'UDP'}]}" },
		{ APPLIED("{`a`:1,`b`:1}"), APPLIED("{`a`:2,`b`:1}"),
		  APPLIED("{`a`:2,`b`:2}"), APPLIED("{`a`:1,`b`:2}\\n") },
		{ APPLIED("{`a`:1,`b`:1}"), APPLIED("{`a`:2,`b`:1}"),
		  APPLIED("{`a`: 1,`b`:2}"), APPLIED("{`a`: 1,`b`:2}") },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct json *live = parse(cases[i][2]);

		assert_string_equal(revert(cases[i][0], cases[i][1], live), "");
		assert_json(live, cases[i][3]);
		json_free(live);
	}
}

static void a_field_that_changed_twice_is_a_conflict(void **)
{
	/* Before, after, live, and the conflicts. */
	static const char *const cases[][4] = {
		{ "{'a':1,'b.c':1}", "{'a':2}", "{'b.c':3}", "a [\"b.c\"]" },
		{ ENV("{'name':'a','v':1}"), ENV("{'name':'a','v':2}"),
		  ENV("{'name':'a','v':3}"), "env[name=a].v" },
		{ ENV(B), ENV(B "," A), ENV(B ",{'name':'a','v':1}"),
		  "env[name=a]" },
		{ ENV(A "," B "," C), ENV(B "," A "," C), ENV(C "," B "," A),
		  "env" },
		/* These are one field each. */
		{ ENV(A "," A), ENV(A), ENV(A "," B), "env" },
		{ "{'args':[1]}", "{'args':[2]}", "{'args':[2,3]}", "args" },
		{ "{'x':[" A "]}", "{'x':[]}", "{'x':[" B "]}", "x" },
		{ "{'selector':{'a':1}}", "{'selector':{'a':2}}",
		  "{'selector':{'a':2,'b':1}}", "selector" },
		{ "{}", "{'probe':{'a':1}}", "{'probe':{'a':1,'b':1}}",
		  "probe" },
		{ "{'a':{'b':1}}", "{'a':[1]}", "{'a':'text'}", "a" },
		{ APPLIED("{`secret`:1}"), APPLIED("{`secret`:2}"),
		  APPLIED("{`secret`:3}"),
		  "annotations[\"" THREE_WAY_LAST_APPLIED "\"]" },
		{ APPLIED("1"), APPLIED("{"), APPLIED("{}"),
		  "annotations[\"" THREE_WAY_LAST_APPLIED "\"]" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct json *live = parse(cases[i][2]);

		assert_string_equal(revert(cases[i][0], cases[i][1], live),
		                    cases[i][3]);
		json_free(live);
	}
}

/* ---- random histories ---- */

enum { ITEMS = 6, FIELDS = 2 * ITEMS, TEXT = 512, SEEDS = 5000 };

/* The items of a list, and then the members of a map.  0 is absent. */
struct model { unsigned values[FIELDS]; };

static unsigned draw(uint64_t *seed, unsigned limit)
{
	*seed = *seed * 6364136223846793005U + 1442695040888963407U;
	return (unsigned)(*seed >> 33) % limit;
}

static struct model mutate(struct model m, unsigned count, uint64_t *seed)
{
	while (count-- > 0) {
		const unsigned field = draw(seed, FIELDS);

		m.values[field] = draw(seed, 2) * (1 + draw(seed, 3));
	}
	return m;
}

/* Like the API server, omit an empty list or map. */
static const char *format(const struct model *m, char out[TEXT])
{
	const char *open[] = { ",'env':[", ",'data':{" };
	char *at = out + sprintf(out, "{'kind':1");

	for (unsigned part = 0; part < 2; part++) {
		const char *start = at;

		for (unsigned i = 0; i < ITEMS; i++) {
			const unsigned value = m->values[part * ITEMS + i];

			if (value != 0)
				at += sprintf(at, part == 0
				              ? "%s{'name':'%u','v':%u}"
				              : "%s'%u':%u",
				              at == start ? open[part] : ",", i,
				              value);
		}
		if (at != start)
			*at++ = "]}"[part];
	}
	(void)strcpy(at, "}");
	return out;
}

static void assert_values(const struct json *got, const struct model *want)
{
	char text[TEXT];
	struct json *expected = parse(format(want, text));
	const struct json *items = json_find(expected, "env");

	assert_true(json_edit_is_equal(json_find(got, "data"),
	                               json_find(expected, "data")));
	assert_int_equal(json_count(got), json_count(expected));
	assert_int_equal(json_count(json_find(got, "env")), json_count(items));
	for (size_t i = 0; i < json_count(items); i++) {
		size_t found = 0;

		for (size_t k = 0; k < json_count(items); k++)
			found += json_edit_is_equal(
				json_item(items, i),
				json_item(json_find(got, "env"), k));
		assert_int_equal(found, 1);
	}
	json_free(expected);
}

static void assert_old_order(const struct json *got, const struct model *before)
{
	const struct json *items = json_find(got, "env");
	int previous = -1;

	for (size_t i = 0; i < json_count(items); i++) {
		const int name = json_text_at(json_item(items, i),
		                              "name")[0] - '0';

		if (before->values[name] == 0)
			continue;
		assert_true(name > previous);
		previous = name;
	}
}

/* Returns whether there was a conflict. */
static bool check_history(uint64_t seed)
{
	const struct model b = mutate((struct model){ { 0 } }, 16, &seed);
	const struct model x = mutate(b, 5, &seed), l = mutate(x, 4, &seed);
	char texts[3][TEXT];
	struct json *live = parse(format(&l, texts[2])), *again;
	struct err e = ERR_INIT;
	struct model want = l;
	bool conflicts = false;

	for (unsigned i = 0; i < FIELDS; i++) {
		if (b.values[i] == x.values[i] || l.values[i] == b.values[i])
			continue;
		conflicts |= l.values[i] != x.values[i];
		want.values[i] = b.values[i];
	}
	assert_int_equal(revert(format(&b, texts[0]), format(&x, texts[1]),
	                        live)[0] != '\0', conflicts);
	if (!conflicts) {
		assert_values(live, &want);
		assert_old_order(live, &b);
		assert_int_equal(json_edit_copy(live, &again, &e), 0);
		assert_string_equal(revert(texts[0], texts[1], again), "");
		assert_true(json_edit_is_equal(again, live));
		json_free(again);
	}
	json_free(live);
	return conflicts;
}

static void random_histories_follow_the_rules_field_by_field(void **)
{
	unsigned conflicts = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		conflicts += check_history(seed);
	assert_in_range(conflicts, SEEDS / 20, SEEDS / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(later_changes_are_kept),
		cmocka_unit_test(a_field_that_changed_twice_is_a_conflict),
		cmocka_unit_test(
			random_histories_follow_the_rules_field_by_field),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
