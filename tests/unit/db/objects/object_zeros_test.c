/* object_zeros_test.c - tests which formats allow zeros in a value. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/objects/object_zeros.h"
#include "util/base/macro.h"

#define ZEROS "\0\0\0\0\0\0\0\0"
/* The first bytes of an envelope; the length of the object follows. */
#define POD "k8s\0\n\11\n\2v1\22\3Pod\22"
#define SECRET "k8s\0\n\14\n\2v1\22\6Secret\22"
#define CONFIG_MAP "k8s\0\n\17\n\2v1\22\11ConfigMap\22"
#define BITMAP "k8s\0\n\25\n\2v1\22\17RangeAllocation\22"
#define VALUE(literal) literal, sizeof(literal) - 1

static void only_a_broken_format_is_damage(void **)
{
	static const struct {
		const char *value;
		size_t len;
		bool is_damage, is_usual;
	} cases[] = {
		{ VALUE(BITMAP "\12\32\10" ZEROS), false, true },
		{ VALUE(BITMAP "\12\32\10" ZEROS "\0\0"), true, false },
		{ VALUE(SECRET "\17\22\15\n\1k\22\10" ZEROS), false, false },
		{ VALUE(SECRET "\15\22\13\n\1k" ZEROS), true, false },
		{ VALUE(CONFIG_MAP "\17\22\15\n\1k\22\10" ZEROS), false,
		  false },
		{ VALUE(POD "\14\22\12\22\10" ZEROS), true, false },
		{ VALUE("{\"apiVersion\":\"" ZEROS "\"}"), true, false },
		{ VALUE("{\"header\":1}" ZEROS), false, false },
		{ VALUE("k8s" ZEROS), false, false }, /* a tar file of "k8s" */
		{ VALUE("k8s:enc:aescbc:v1:k:xyz\0\0"), false, false },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (object_zeros_are_damage(cases[i].value, cases[i].len) !=
		    cases[i].is_damage ||
		    object_zeros_are_usual(cases[i].value, cases[i].len) !=
		    cases[i].is_usual)
			fail_msg("case %zu", i);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_broken_format_is_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
