/* drill_attempt.c - the steps of a drill, wherever its etcd runs. */
#include "backup/verify/drill_attempt.h"

#include "util/base/clock.h"
#include "util/base/wait.h"

enum { SIGNALLED = 128 };

/* An etcd that was stopped or killed, or that ran out of memory or disk space,
 * does not show that the snapshot is damaged. */
static bool blames_data(const struct drill_exit *x)
{
	static const int external[] = { SIGHUP, SIGINT, SIGKILL, SIGTERM };
	/* These messages come from the Go runtime. */
	static const char *const shortages[] = {
		"no space left on device", "disk quota exceeded",
		"cannot allocate memory", "out of memory",
		"too many open files",
	};

	for (size_t i = 0; i < COUNT(external); i++)
		if (x->code == SIGNALLED + external[i])
			return false;
	for (size_t i = 0; i < COUNT(shortages); i++)
		if (x->log.len > 0 && strstr(x->log.data, shortages[i]) != NULL)
			return false;
	return x->code != 0 && !x->out_of_memory;
}

static int check_running(const struct drill_runner *r, void *arg,
                         struct drill_attempt *a, struct err *e)
{
	struct drill_exit x = { .log = BUF_INIT(BUF_MAX_TEXT) };
	const int rc = r->check_running(arg, &x, e);
	const bool has_exited = x.has_exited && e->kind != ERR_STOPPED;

	a->bad_data = has_exited && blames_data(&x);
	buf_close(&x.log);
	if (!has_exited || a->bad_data)
		return rc;
	return err_wrap(e, "the drill is inconclusive: etcd was stopped or ran "
	                "out of resources (exit code %d)", x.code);
}

int drill_attempt_start(const struct drill_runner *r, void *arg,
                        struct drill_attempt *a, struct err *e)
{
	struct wait w = wait_begin(WAIT_DRILL);
	struct err why = ERR_INIT;

	if (r->start(arg, e) < 0)
		return -1;
	while (r->read(arg, a->expected.revision, &a->actual, &why) < 0) {
		if (why.kind != ERR_STOPPED && check_running(r, arg, a, e) < 0)
			return -1;
		if (!wait_retry(&w, &why))
			return err_copy(e, &why);
	}
	a->start_ms = clock_monotonic_ms() - w.since_ms;
	return 0;
}

int drill_attempt_read_built(const struct json *result, struct etcd_digest *out,
                             struct err *e)
{
	if (json_get_u64(result, "revision", &out->revision, e) < 0 ||
	    json_get_u64(result, "hash_kv", &out->hash, e) < 0)
		return -1;
	return json_get_u64(result, "keys", &out->keys, e);
}

int drill_attempt_run(const struct drill_runner *r, void *arg,
                      struct drill_attempt *out, struct err *e)
{
	const int64_t begun = clock_monotonic_ms();

	*out = (struct drill_attempt){ .bad_data = false };
	if (r->build(arg, &out->expected, e) < 0)
		return -1;
	out->build_ms = clock_monotonic_ms() - begun;
	if (drill_attempt_start(r, arg, out, e) < 0)
		return -1;
	return etcd_digest_compare(&out->actual, &out->expected, e);
}
