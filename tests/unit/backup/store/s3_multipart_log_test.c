/* s3_multipart_log_test.c - only abandoned uploads are aborted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "backup/store/s3_multipart_log.h"
#include "tests/unit/support/tempdir.h"

static int aborts;

static bool abort_upload(void *succeeds, const struct s3_multipart_log *b)
{
	assert_string_equal(b->key, "prod/one");
	assert_string_equal(b->upload, "id");
	aborts++;
	return *(bool *)succeeds;
}

static int count_aborts(const char *bucket, bool succeeds)
{
	aborts = 0;
	s3_multipart_log_end(tempdir, bucket, abort_upload, &succeeds);
	return aborts;
}

static void aborts_an_abandoned_upload_until_that_succeeds(void **)
{
	struct atomic_file marker = ATOMIC_FILE_INIT;

	s3_multipart_log_open(&marker, tempdir, &(struct s3_multipart_log){
		.store = "backups", .key = "prod/one", .upload = "id",
	});
	assert_int_equal(count_aborts("backups", true), 0);     /* running */
	s3_multipart_log_close(&marker, false);
	assert_int_equal(count_aborts("other", true), 0);
	assert_int_equal(count_aborts("backups", false), 1);
	assert_int_equal(count_aborts("backups", true), 1);
	assert_int_equal(count_aborts("backups", true), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			aborts_an_abandoned_upload_until_that_succeeds),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
