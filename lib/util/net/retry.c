/* retry.c - the retry policy of all remote stores. */
#include "util/net/retry.h"

#include <sys/param.h>

#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/base/wait.h"

enum { PAUSE_MS = 200, DOUBLINGS = 4, SILENCE_STEPS = 3 };

void retry_note_progress(struct retry *r)
{
	r->has_responded = true;
	r->failures = 0;
}

/* A silent connection is replaced early.  The limit then grows, in case the
 * server is only slow.  One that has never responded gets no third attempt. */
unsigned retry_silence_ms(const struct retry *r, unsigned work_ms)
{
	const unsigned step_ms = wait_ms(WAIT_BUCKET) / SILENCE_STEPS + work_ms;
	unsigned steps = MIN(r->failures + 1, SILENCE_STEPS);

	if (r->failures > 0 && !r->has_responded)
		steps = SILENCE_STEPS;
	return MIN(step_ms * steps, wait_ms(WAIT_BUCKET_JOIN));
}

/* The last attempt must begin after the minute, however long it takes. */
static bool is_exhausted(const struct retry *r, int64_t next_ms)
{
	if (!r->has_responded)
		return next_ms - r->since_ms > wait_ms(WAIT_BUCKET_EXTRA);
	return r->tried_ms - r->since_ms > wait_ms(WAIT_BUCKET) ||
	       next_ms - r->since_ms > wait_ms(WAIT_BUCKET_JOIN);
}

static bool sleep_for(struct retry *r, int64_t ms, struct err *e)
{
	const volatile sig_atomic_t *stop = r->stop != NULL ? r->stop
	                                                    : interrupt_flag();
	struct wait w = wait_begin_ms(ms);

	w.what = r->name;
	w.since_ms = r->since_ms;
	while (*stop == 0)
		if (!wait_more_after(&w, e)) {
			r->tried_ms = clock_monotonic_ms();
			return true;
		}
	(void)err_set(e, ERR_STOPPED, "stopped");
	return false;
}

bool retry_again(struct retry *r, int rc, struct err *e)
{
	const int64_t now_ms = clock_monotonic_ms();
	int64_t ms = PAUSE_MS << MIN(r->failures, DOUBLINGS);

	/* The clock adds jitter, so that nodes do not retry in step. */
	ms = MAX(ms - now_ms % (ms / 2), r->after_ms);
	r->after_ms = 0;
	if (rc == 0 || e->cause != ERR_CAUSE_UNAVAILABLE) {
		retry_note_progress(r);
		return false;
	}
	if (r->failures++ == 0)
		r->since_ms = r->tried_ms = now_ms;
	if (!is_exhausted(r, now_ms + ms))
		return sleep_for(r, ms, e);
	if (r->has_responded && !err_has_hint(e))
		(void)err_hint(e, "the store responded before; try again when "
		               "the outage is over");
	return false;
}
