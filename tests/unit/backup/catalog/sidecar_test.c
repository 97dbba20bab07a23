/* sidecar_test.c - tests for verification records. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/catalog/sidecar.h"
#include "backup/store/local_store.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

#define A "a.tar.zst"
#define BESIDE "." A ".remark"

static struct store *s;

static void put(const char *name, const char *text)
{
	FILE *f = fopen(tempdir_path(name), "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

static int set_up(void **state)
{
	struct err e = ERR_INIT;

	if (tempdir_make(state) < 0)
		return -1;
	put(A, "bytes");
	return local_store_open(&s, tempdir, &e);
}

static int tear_down(void **state)
{
	store_close(s);
	s = NULL;
	return tempdir_remove(state);
}

static void add(enum verdict v, const char *by, const char *text)
{
	struct sidecar_finding f = { .verdict = v, .at = 1700000000 };
	struct err e = ERR_INIT;

	STR_COPY(f.by, by);
	STR_COPY(f.text, text);
	if (sidecar_add(s, A, &f, &e) < 0)
		fail_msg("%s", e.text);
}

/* Get the effective verdict and its source for a manifest that says
 * `written`. */
static enum verdict judge(enum verdict written, const char *by)
{
	const struct sidecar_finding *why;
	struct err e = ERR_INIT;
	enum verdict v;
	struct sidecar r;

	if (sidecar_read(&r, s, A, &e) < 0)
		fail_msg("%s", e.text);
	v = sidecar_judge(&r, written, &why);
	assert_string_equal(why == NULL ? "manifest" : why->by, by);
	return v;
}

static void the_right_finding_wins(void **)
{
	struct err e = ERR_INIT;
	struct sidecar r;

	add(VERDICT_VERIFIED, SIDECAR_BY_COMPACTION, "equal at revision 7");
	assert_int_equal(judge(VERDICT_UNPROVEN, "compaction"),
	                 VERDICT_VERIFIED);
	assert_int_equal(judge(VERDICT_DIVERGED, "manifest"),
	                 VERDICT_DIVERGED);
	add(VERDICT_DAMAGED, SIDECAR_BY_VERIFY, "a sum is wrong\nhint: x");
	assert_int_equal(judge(VERDICT_VERIFIED, "verify"), VERDICT_DAMAGED);
	assert_int_equal(judge(VERDICT_DIVERGED, "verify"), VERDICT_DAMAGED);
	add(VERDICT_DAMAGED, SIDECAR_BY_DRILL, "a sum is wrong\t\033[1m");
	add(VERDICT_VERIFIED, SIDECAR_BY_COMPACTION, "equal at revision 9");
	assert_int_equal(judge(VERDICT_UNPROVEN, "drill"), VERDICT_DAMAGED);
	assert_int_equal(sidecar_read(&r, s, A, &e), 0);
	assert_string_equal(r.damage.text, "a sum is wrong  [1m");
	assert_int_equal(r.damage.at, 1700000000);
	assert_string_equal(r.compared.text, "equal at revision 9");

	/* A full verification finds the file intact. */
	assert_int_equal(sidecar_clear_damage(s, A, &e), 0);
	assert_int_equal(judge(VERDICT_UNPROVEN, "compaction"),
	                 VERDICT_VERIFIED);
}

static void transient_damage_is_cleared(void **)
{
	struct err e = ERR_INIT;
	struct sidecar r;

	assert_int_equal(sidecar_clear_damage(s, A, &e), 0);
	add(VERDICT_DAMAGED, SIDECAR_BY_VERIFY, "a sum is wrong");
	assert_int_equal(sidecar_clear_damage(s, A, &e), 0);
	assert_int_equal(access(tempdir_path(BESIDE), F_OK), -1);
	assert_int_equal(sidecar_read(&r, s, A, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
}

static void applies_to_one_file_only(void **)
{
	struct err e = ERR_INIT;
	struct sidecar r;
	int fd;

	add(VERDICT_DAMAGED, SIDECAR_BY_VERIFY, "a sum is wrong");
	assert_int_equal(sidecar_read(&r, s, A, &e), 0);
	assert_int_equal(file_open(tempdir_path(A), &fd, &e), 0);
	assert_true(sidecar_matches(&r, fd, 5));
	assert_false(sidecar_matches(&r, fd, 6));
	(void)close(fd);
	put(A, "bites");
	assert_int_equal(file_open(tempdir_path(A), &fd, &e), 0);
	assert_false(sidecar_matches(&r, fd, 5));
	(void)close(fd);

	/* The old file's findings are not merged into the new file's record. */
	add(VERDICT_VERIFIED, SIDECAR_BY_COMPACTION, "");
	assert_int_equal(judge(VERDICT_UNPROVEN, "compaction"),
	                 VERDICT_VERIFIED);
}

static void is_world_readable(void **)
{
	mode_t mask = umask(077);
	struct stat st;

	add(VERDICT_VERIFIED, SIDECAR_BY_COMPACTION, "");
	(void)umask(mask);
	assert_int_equal(stat(tempdir_path(BESIDE), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0644);
}

static void is_removed_with_its_file(void **)
{
	struct err e = ERR_INIT;

	add(VERDICT_VERIFIED, SIDECAR_BY_COMPACTION, "");
	assert_int_equal(store_remove(s, A, &e), 0);
	assert_int_equal(access(tempdir_path(BESIDE), F_OK), -1);
	assert_int_equal(sidecar_clear_damage(s, A, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "cannot update the verification record of "
	                    "'a.tar.zst': 'a.tar.zst' does not exist");
}

#define HEAD "{\"size\": 5, \"end\": \"" \
	"b6de24d4ba6ddad0a5ed82c0a1bd7ee6e8d8e9e6e5b0a2a3b0dd2cd22dcbb4c1\""
#define FINDING(verdict) "{\"verdict\": \"" verdict "\", \"by\": \"x\", " \
	"\"at\": \"2026-01-02T03:04:05Z\"}"

static void invalid_content_is_rejected(void **)
{
	static const struct {
		const char *text, *error;       /* NULL: valid */
	} all[] = {
		{ "{",
		  "invalid JSON: line 1 column 1: string or '}' expected" },
		{ "[]", "'size' is missing" },
		{ "{\"size\": 5, \"end\": \"00\"}",
		  "'end': expected 64 hex digits" },
		{ HEAD ", \"damage\": 5}", "'damage': 'by' is missing" },
		{ HEAD ", \"damage\": " FINDING("odd") "}",
		  "'damage': 'verdict': unknown value 'odd'" },
		{ HEAD ", \"damage\": " FINDING("verified") "}",
		  "invalid verdict for this kind of finding" },
		{ HEAD ", \"compared\": " FINDING("damaged") "}",
		  "invalid verdict for this kind of finding" },
		{ HEAD ", \"damage\": {\"verdict\": \"damaged\", \"by\": "
		  "\"x\", \"at\": \"soon\"}}",
		  "'damage': invalid 'by' or 'at'" },
		{ HEAD "}", NULL },
		{ HEAD ", \"later\": [1], \"compared\": "
		  FINDING("diverged") "}", NULL },
	};
	const char *prefix = "verification record of 'a.tar.zst': ";

	for (size_t i = 0; i < COUNT(all); i++) {
		struct err e = ERR_INIT;
		struct sidecar r;

		put(BESIDE, all[i].text);
		if (sidecar_read(&r, s, A, &e) == 0) {
			assert_null(all[i].error);
			continue;
		}
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_int_equal(strncmp(ERR_TEXT(&e), prefix, strlen(prefix)),
		                 0);
		assert_non_null(all[i].error);
		assert_string_equal(ERR_TEXT(&e) + strlen(prefix),
		                    all[i].error);
	}
}

static void a_large_one_is_refused(void **)
{
	char cmd[256];
	struct err e = ERR_INIT;
	struct sidecar r;

	(void)snprintf(cmd, sizeof(cmd), "head -c 1000000 /dev/zero > %s",
	               tempdir_path(BESIDE));
	assert_int_equal(system(cmd), 0);
	assert_int_equal(sidecar_read(&r, s, A, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "verification record of 'a.tar.zst': text "
	                    "is longer than 16384 bytes, or out of memory");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(the_right_finding_wins),
		TEST(transient_damage_is_cleared),
		TEST(applies_to_one_file_only),
		TEST(is_world_readable),
		TEST(is_removed_with_its_file),
		TEST(invalid_content_is_rejected),
		TEST(a_large_one_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
