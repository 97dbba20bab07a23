/* aws_keys_test.c - tests reading a credentials file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <cmocka.h>

#include "backup/auth/login.h"
#include "tests/unit/support/tempdir.h"

/* `secret` is NULL if the file must be refused. */
static void expect(const char *text, const char *secret)
{
	const struct login_options from = { .file = tempdir_path("keys") };
	struct login k = LOGIN_INIT;
	struct err e = ERR_INIT;
	FILE *file = fopen(from.file, "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	assert_int_equal(chmod(from.file, 0600), 0);
	assert_int_equal(login_get(&k, &from, &e), secret != NULL ? 0 : -1);
	if (secret != NULL) {
		assert_string_equal(k.keys.access, "ID");
		assert_string_equal(k.keys.secret, secret);
	}
	login_close(&k);
}

static void a_file_is_read_as_people_type_it(void **)
{
	expect("[default] # prod\r\nAWS_Access_Key_ID = ID ; old\r\n"
	       "aws_secret_access_key = 'a # b' # quoted\r\n", "a # b");
	expect("export AWS_ACCESS_KEY_ID=\"ID\"\n"
	       "export AWS_SECRET_ACCESS_KEY=s\n", "s");
}

static void other_punctuation_is_part_of_the_secret(void **)
{
	expect("[default]\naws_access_key_id=ID\n"
	       "aws_secret_access_key=\"a\"b#c;d e=\n", "\"a\"b#c;d e=");
}

static void another_profile_is_not_used(void **)
{
	expect("[default-old]\naws_access_key_id=ID\n"
	       "aws_secret_access_key=s\n", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_is_read_as_people_type_it),
		cmocka_unit_test(other_punctuation_is_part_of_the_secret),
		cmocka_unit_test(another_profile_is_not_used),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
