#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <cmocka.h>

#include "util/base/base64.h"
#include "util/base/proc.h"
#include "util/files/file.h"
#include "util/files/memfile.h"

static void wait_for(struct proc *p)
{
	const struct timespec pause = { .tv_nsec = 1000000 };

	while (!proc_exited(p))
		(void)nanosleep(&pause, NULL);
}

static void a_program_is_heard_and_ends(void **)
{
	static const char *const talks[] = {
		"sh", "-c", "echo one; echo two >&2; cat; exit 3", NULL,
	};
	static const char *const stays[] = { "sleep", "60", NULL };
	struct buf said = BUF_INIT(BUF_MAX_LINE), end = BUF_INIT(4);
	struct err e = ERR_INIT;
	struct proc p;

	assert_int_equal(proc_start(&p, talks, &e), 0);
	wait_for(&p);
	assert_int_equal(WEXITSTATUS(p.status), 3);
	proc_output(&p, &said);
	assert_string_equal(said.data, "one\ntwo\n");
	proc_output(&p, &end);
	assert_string_equal(end.data, "two\n");
	proc_stop(&p);
	assert_int_equal(proc_start(&p, stays, &e), 0);
	assert_false(proc_exited(&p));
	proc_stop(&p);
	assert_int_equal(WTERMSIG(p.status), 15);
	proc_stop(&p);
	buf_close(&said);
	buf_close(&end);
}

static void a_wait_for_a_program_has_a_deadline(void **)
{
	static const char *const hangs[] = { "sleep", "60", NULL };
	struct err e = ERR_INIT;
	struct proc p;

	assert_int_equal(proc_start(&p, hangs, &e), 0);
	/* Any limit will do; this is the shortest. */
	assert_int_equal(proc_wait(&p, "sleep", WAIT_LAST_CHANGES, &e), -1);
	assert_non_null(strstr(ERR_TEXT(&e), "sleep did not exit within"));
	proc_dismiss(&p);
	assert_int_equal(proc_wait(&p, "sleep", WAIT_END, &e), 0);
	proc_stop(&p);
}

static void a_missing_program_is_named(void **)
{
	static const char *const none[] = { "lifeboat-no-such-thing", NULL };
	struct err e = ERR_INIT;
	struct proc p;

	assert_int_equal(proc_start(&p, none, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_string_equal(ERR_TEXT(&e),
	                    "program 'lifeboat-no-such-thing' not " "found");
}

static void a_secret_is_a_file_for_our_programs(void **)
{
	struct buf said = BUF_INIT(BUF_MAX_LINE);
	struct memfile m;
	struct err e = ERR_INIT;
	const char *argv[] = { "cat", NULL, NULL };
	struct proc p;

	assert_int_equal(memfile_open(&m, "key\n", 4, &e), 0);
	argv[1] = m.path;
	assert_int_equal(proc_start(&p, argv, &e), 0);
	wait_for(&p);
	proc_output(&p, &said);
	assert_string_equal(said.data, "key\n");
	proc_stop(&p);
	buf_clear(&said);
	assert_int_equal(file_read(m.path, &said, &e), 0);
	assert_string_equal(said.data, "key\n");
	memfile_close(&m);
	memfile_close(&m);
	buf_close(&said);
}

static void bytes_are_letters(void **)
{
	static const struct {
		const char *in, *out;
	} t[] = {               /* RFC 4648, section 10 */
		{ "", "" }, { "f", "Zg==" }, { "fo", "Zm8=" },
		{ "foo", "Zm9v" }, { "foobar", "Zm9vYmFy" },
	};
	struct buf b = BUF_INIT(BUF_MAX_LINE);

	for (size_t i = 0; i < COUNT(t); i++) {
		buf_clear(&b);
		base64_encode(&b, t[i].in, strlen(t[i].in), false);
		assert_string_equal(b.data == NULL ? "" : b.data, t[i].out);
	}
	buf_clear(&b);
	base64_encode(&b, "\xfb\xff", 2, false);
	base64_encode(&b, "\xfb\xff", 2, true);
	assert_string_equal(b.data, "+/8=-_8=");
	buf_close(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_program_is_heard_and_ends),
		cmocka_unit_test(a_wait_for_a_program_has_a_deadline),
		cmocka_unit_test(a_missing_program_is_named),
		cmocka_unit_test(a_secret_is_a_file_for_our_programs),
		cmocka_unit_test(bytes_are_letters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
