/* login_test.c - tests how settings and credentials are found and renewed.  No
 * test sends a request, and PATH has only the test's own programs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/auth/aws_role.h"
#include "tests/unit/support/tempdir.h"

#define KEYS(id) "aws_access_key_id=" id "\naws_secret_access_key=s\n"
#define EXPORTED "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=s "
#define PROCESS "credential_process = keys process\n"
#define CLI "configure|export-credentials|--format|process|--profile="
#define AZURE "AZURE_STORAGE_ACCOUNT=a "
#define SAS AZURE "AZURE_STORAGE_SAS_TOKEN="
/* A program whose access key ID is its arguments. */
#define PRINT(more) "#!/bin/sh\nIFS='|'\nprintf '{\"Version\":1," more \
	"\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"s\"}' \"$*\"\n"
#define UNTIL(hour) PRINT("\"Expiration\":\"1970-01-01T" hour ":00:00+00:00\",")

static void put(const char *name, const char *text)
{
	FILE *f = fopen(tempdir_path(name), "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(tempdir_path(name), 0700), 0);
}

static char **saved;

static int start(void **state)
{
	saved = environ;
	return tempdir_make(state);
}

static int finish(void **state)
{
	environ = saved;
	return tempdir_remove(state);
}

static void given(const char *variables, const char *config, const char *keys)
{
	static char text[1000], *list[20];
	char *rest = text;

	(void)snprintf(text, sizeof(text), "PATH=%s HOME=%s %s", tempdir,
	               tempdir, variables);
	for (size_t i = 0; (list[i] = strtok_r(rest, " ", &rest)) != NULL; )
		i++;
	environ = list;
	(void)mkdir(tempdir_path(".aws"), 0700);
	put(".aws/config", config);
	put(".aws/credentials", keys);
	put("keys", PRINT(""));
	put("aws", PRINT(""));
}

static void credentials_have_the_order_of_the_aws_cli(void **)
{
	static const char *const rows[][4] = {
		{ EXPORTED, "role_arn=r\n" PROCESS, KEYS("file"), "env" },
		{ "", "role_arn=r\n" PROCESS, KEYS("file"), CLI "default" },
		{ "AWS_PROFILE=p", "[profile  \"p\"]\nsso_account_id=1\n",
		  "[p]\n" KEYS("file"), CLI "p" },
		{ "", "login_session=x\n" PROCESS, KEYS("file"), "file" },
		{ "", "login_session=x\n" PROCESS, "", CLI "default" },
		{ "", PROCESS KEYS("config"), "", "process" },
		{ "", KEYS("config"), "aws_access_key_id=half\n", "config" },
		{ "AWS_CONFIG_FILE=/dev/null", "role_arn=r\n", KEYS("f"), "f" },
		{ "", "credential_process = \"keys\" 'a #b' c\\ d '' $e;&\n",
		  "", "a #b|c d||$e;&" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		AUTO(login_close) struct login l = LOGIN_INIT;
		const struct login_options o = { .azure = false };
		struct err e = ERR_INIT;

		given(rows[i][0], rows[i][1], rows[i][2]);
		if (login_get(&l, &o, &e) < 0)
			fail_msg("row %zu: %s", i, e.text);
		assert_string_equal(l.keys.access, rows[i][3]);
	}
}

static void each_setting_is_resolved_by_itself(void **)
{
	static const struct {
		const char *variables, *endpoint;
		struct login_options o;
	} rows[] = {
		{ EXPORTED, "profile", { 0 } },
		{ EXPORTED "AWS_PROFILE=p", "service", { 0 } },
		{ EXPORTED "AWS_PROFILE=p AWS_ENDPOINT_URL=env", "env", { 0 } },
		{ EXPORTED "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", "",
		  { 0 } },
		{ EXPORTED "AWS_ENDPOINT_URL=x", "own", { .endpoint = "own" } },
		{ "", "", { .file = "f" } },
		{ "", "profile", { .file = "f", .uses_profile = true } },
		{ AZURE "AZURE_STORAGE_SERVICE_ENDPOINT=env", "env",
		  { .azure = true } },
		{ AZURE "AZURE_STORAGE_SERVICE_ENDPOINT=env",
		  "b.blob.core.windows.net",
		  { .azure = true, .account = "b" } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		AUTO(login_close) struct login l = LOGIN_INIT;
		struct err e = ERR_INIT;

		given(rows[i].variables, "[default]\nendpoint_url=profile\n"
		      "sqs=\n endpoint_url=x\n[profile p]\nservices=s\n"
		      "endpoint_url=x\n[services s]\ns3 =\n"
		      "  endpoint_url=service\nsts =\n  endpoint_url=x\n", "");
		assert_int_equal(login_open(&l, &rows[i].o, &e), 0);
		assert_string_equal(l.o.endpoint != NULL ? l.o.endpoint : "",
		                    rows[i].endpoint);
	}
}

static void credentials_are_renewed_before_they_expire(void **)
{
	static const struct {
		const char *program;
		int now, rc, expires;
	} steps[] = {
		{ UNTIL("01"), 0, 0, 3600 },
		{ UNTIL("02"), 3000, 0, 3600 },
		{ "#!/bin/sh\nexit 1", 3400, 0, 3600 },
		{ UNTIL("02"), 3401, 0, 3600 },
		{ UNTIL("02"), 3500, 0, 7200 },
		{ "#!/bin/sh\nexit 1", 7200, -1, 7200 },
		{ UNTIL("03"), 7201, -1, 7200 },
		{ UNTIL("03"), 7210, 0, 10800 },
	};
	AUTO(login_close) struct login l = LOGIN_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	given("", PROCESS, "");
	assert_int_equal(login_open(&l, &(struct login_options){}, &e), 0);
	for (size_t i = 0; i < COUNT(steps); i++) {
		put("keys", steps[i].program);
		assert_int_equal(login_refresh(&l, steps[i].now, &e),
		                 steps[i].rc);
		assert_int_equal(l.expires, steps[i].expires);
	}
	assert_int_equal(login_print(&l, &text, &e), -1);
	assert_non_null(strstr(e.hints, "--credentials-file"));
	assert_non_null(strstr(e.hints, "--machine-role"));
}

static void errors_name_the_source_and_no_secret(void **)
{
	static const struct {
		const char *variables, *config, *text;
		struct login_options o;
	} rows[] = {
		{ "", "credential_process=no SECRET", ".aws/config", { 0 } },
		{ "", "credential_process=/bin/echo SECRET", "echo", { 0 } },
		{ "", "credential_process=keys 'SECRET", "quote", { 0 } },
		{ "", "credential_process=keys 'SECRET\\n'", "break", { 0 } },
		{ "", "credential_process=keys", "is missing", { 0 } },
		{ EXPORTED, "", "'credentials_file' in 'c.yml'",
		  { .file = "/nonexistent", .config = "c.yml" } },
		{ "", "", "AZURE_STORAGE_ACCOUNT", { .azure = true } },
		{ AZURE, "", "az login", { .azure = true } },
		{ SAS "SECRET", "", "SAS_TOKEN: invalid", { .azure = true } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		AUTO(login_close) struct login l = LOGIN_INIT;
		struct err e = ERR_INIT;

		given(rows[i].variables, rows[i].config, "");
		assert_int_equal(login_get(&l, &rows[i].o, &e), -1);
		if (e.kind != ERR_USAGE || err_is_loss(&e) ||
		    strstr(ERR_TEXT(&e), rows[i].text) == NULL ||
		    strstr(ERR_TEXT(&e), "SECRET") != NULL)
			fail_msg("row %zu: %s", i, ERR_TEXT(&e));
	}
}

static void a_sas_has_its_expiry_and_survives_a_file(void **)
{
	static const struct {
		const char *variables;
		int64_t expires;
	} rows[] = {
		{ SAS "se=1970-01-02&sig=x", 86400 },
		{ SAS "?sig=x&se=1970-01-01T00%3A01Z", 60 },
		{ SAS "https://a/b?ske=1&se=1970-01-01T00:00:05.1Z&sig=x", 5 },
		{ SAS "si=policy&sig=x", 0 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
		AUTO(login_close) struct login l = LOGIN_INIT;
		AUTO(login_close) struct login host = LOGIN_INIT;
		struct login_options o = { .azure = true };
		struct err e = ERR_INIT;

		given(rows[i].variables, "", "");
		assert_int_equal(login_get(&l, &o, &e), 0);
		assert_int_equal(l.expires, rows[i].expires);
		assert_int_equal(login_print(&l, &text, &e), 0);
		put("sas", text.data);
		o.file = tempdir_path("sas");
		assert_int_equal(login_get(&host, &o, &e), 0);
		assert_string_equal(host.keys.sas, l.keys.sas);
	}
}

static void a_region_has_the_domain_of_its_partition(void **)
{
	static const char *const rows[][2] = {
		{ "eu-west-1", ".amazonaws.com" },
		{ "us-gov-west-1", ".amazonaws.com" },
		{ "cn-north-1", ".amazonaws.com.cn" },
		{ "eusc-de-east-1", ".amazonaws.eu" },
		{ "us-isob-east-1", ".sc2s.sgov.gov" },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_string_equal(aws_role_domain(rows[i][0]), rows[i][1]);
	assert_true(aws_role_is_amazon("s3.cn-north-1.amazonaws.com.cn"));
	assert_false(aws_role_is_amazon("s3.example.org"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(credentials_have_the_order_of_the_aws_cli),
		cmocka_unit_test(each_setting_is_resolved_by_itself),
		cmocka_unit_test(credentials_are_renewed_before_they_expire),
		cmocka_unit_test(errors_name_the_source_and_no_secret),
		cmocka_unit_test(a_sas_has_its_expiry_and_survives_a_file),
		cmocka_unit_test(a_region_has_the_domain_of_its_partition),
	};

	return cmocka_run_group_tests(tests, start, finish);
}
