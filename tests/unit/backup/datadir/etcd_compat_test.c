/* etcd_compat_test.c - which etcd versions can start from which data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/datadir/etcd_compat.h"

static void versions_are_checked(void **)
{
	static const struct {
		const char *storage, *cluster, *server;
		enum err_kind kind;
		const char *text;       /* of the error or the warning */
	} cases[] = {
		{ "", "3.4", NULL, ERR_NONE, "" },
		{ "", "3.4", "3.5", ERR_NONE, "" },
		{ "3.6.0", "3.6", "3.6.1", ERR_NONE, "" },
		/* The storage version takes precedence over the cluster
		 * version. */
		{ "3.6.0", "3.5", "3.5.16", ERR_NONE,
		  "from etcd 3.6, and the server is older (3.5.16)" },
		{ "", "3.5", "3.4.23", ERR_NONE, "is from etcd 3.5" },
		{ "", "3.5", "3.9", ERR_NONE, "etcd 3.9 is newer than any" },

		{ "3.8.0", "3.8", NULL, ERR_REFUSED, "version '3.8.0'" },
		{ "new", "3.5", "3.5", ERR_REFUSED, "version 'new'" },
		{ "", "3.3", "3.3.15", ERR_REFUSED, "3.3.15 cannot start" },
		{ "", "3.5", "v3.5", ERR_USAGE, "invalid etcd version 'v3.5'" },
		{ "", "3.5", "3", ERR_USAGE, "invalid etcd version '3'" },
		{ "", "3.5", "3.5.1-rc", ERR_USAGE,
		  "invalid etcd version '3.5.1-rc'" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		char warning[ETCD_COMPAT_TEXT] = "";
		struct err e = ERR_INIT;
		int rc = etcd_compat_check(cases[i].storage, cases[i].cluster,
		                           cases[i].server, warning, &e);
		const char *text = rc == 0 ? warning : ERR_TEXT(&e);

		assert_int_equal(rc == 0 ? ERR_NONE : e.kind, cases[i].kind);
		if (cases[i].text[0] == '\0')
			assert_string_equal(text, "");
		else
			assert_non_null(strstr(text, cases[i].text));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(versions_are_checked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
