/* field_set_test.c - returning reverted fields to their old managers. */
#include "parse.h"
#include "restore/revert/field_set.h"

#define ENTRY(manager, set) \
	"{'manager':'" manager "','operation':'Apply','fieldsV1':{" set "}}"
#define OWN(set) ENTRY("own", set)
#define ITEM "'k:{`name`:`a`}':{'.':{},'f:name':{}}"

static void only_the_reverted_fields_change_their_manager(void **state)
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

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_reverted_fields_change_their_manager),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
