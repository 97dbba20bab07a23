/* field_set_test.c - returning reverted fields to their old managers. */
#include "parse.h"
#include "restore/revert/field_set.h"
#include "util/formats/json_edit.h"

#define ENTRY(manager, set) \
	"{'manager':'" manager "','operation':'Apply','fieldsV1':{" set "}}"
#define OWN(set) ENTRY("own", set)
#define ITEM "'k:{`name`:`a`}':{'.':{},'f:name':{}}"

static void only_the_reverted_fields_change_their_manager(void **)
{
	/* The live entries, the old ones, and the result. */
	static const char *const cases[][3] = {
		{ "[" ENTRY("a", "'f:x':{}") "," ENTRY("b", "'f:z':{}") ","
		  OWN("'f:y':{}") "]",
		  "[" ENTRY("a", "'f:x':{},'f:y':{},'f:z':{}") "]",
		  "[" ENTRY("a", "'f:x':{},'f:y':{}") ","
		  ENTRY("b", "'f:z':{}") "]" },
		{ "[" OWN("'f:env':{'.':{}," ITEM "}") "]",
		  "[" ENTRY("a", "'f:env':{" ITEM "}") ","
		  ENTRY("b", "'f:env':{'.':{},'k:1':{}}") ","
		  ENTRY("c", "'f:env':{'k:1':{}}") "]",
		  "[" ENTRY("a", "'f:env':{" ITEM "}") ","
		  ENTRY("b", "'f:env':{}") "]" },
		{ "[" ENTRY("a", "'f:m':{}") "," OWN("'f:m':{'f:x':{}}") "]",
		  "[" ENTRY("a", "'f:m':{'.':{},'f:x':{},'f:y':{}}") "]",
		  "[" ENTRY("a", "'f:m':{'.':{},'f:x':{}}") "]" },
		{ "[" OWN("'f:x':{}") "]", "[" OWN("'f:x':{}") "]", "[]" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct json *live = parse(cases[i][0]);
		struct json *old = parse(cases[i][1]), *result = NULL;
		struct err e = ERR_INIT;

		assert_int_equal(field_set_hand_back(live, old, "own", &result,
		                                     &e), 0);
		assert_json(result, cases[i][2]);
		json_free(live);
		json_free(old);
		json_free(result);
	}
}

#define SECRET(data, entries) \
	"{'apiVersion':'v1','kind':'Secret','data':{" data "}," \
	"'metadata':{'managedFields':[" entries "]}}"
#define X "'f:x':{}"
#define Y "'f:y':{}"
#define STRINGS(set) "'f:stringData':{" set "}"

static void only_the_claims_of_the_change_are_undone(void **)
{
	/* The object before the change and now, and the resulting entries. */
	static const char *const cases[][3] = {
		/* A field that was not reverted keeps its only manager. */
		{ SECRET("", ENTRY("a", X "," Y)),
		  SECRET("", ENTRY("a", X) "," ENTRY("b", X "," Y)),
		  "[" ENTRY("a", X) "," ENTRY("b", Y) "]" },
		{ SECRET("", ENTRY("a", X) "," ENTRY("b", X)),
		  SECRET("", ENTRY("a", X) "," ENTRY("b", X) "," ENTRY("c", X)),
		  "[" ENTRY("a", X) "," ENTRY("b", X) "]" },
		{ SECRET("'x':'1','y':'1'", ENTRY("a", STRINGS(X "," Y))),
		  SECRET("'x':'1','y':'2'", ENTRY("b", STRINGS(X "," Y))),
		  "[" ENTRY("b", STRINGS(Y)) "," ENTRY("a", STRINGS(X)) "]" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct json *old = parse(cases[i][0]);
		struct json *now = parse(cases[i][1]), *list = NULL;
		const struct field_set_versions v = { old, now, now };
		struct err e = ERR_INIT;

		assert_int_equal(json_edit_copy(json_find(
			now, "metadata.managedFields"), &list, &e), 0);
		assert_int_equal(field_set_undo_claims(list, &v, &e), 0);
		assert_json(list, cases[i][2]);
		json_free(old);
		json_free(now);
		json_free(list);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_reverted_fields_change_their_manager),
		cmocka_unit_test(only_the_claims_of_the_change_are_undone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
