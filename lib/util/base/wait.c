/* wait.c - deadlines, retry backoff, the timeout factor and reports. */
#include "util/base/wait.h"

#include <stdatomic.h>

#include "util/base/clock.h"
#include "util/base/notice.h"
#include "util/base/shown.h"

enum { PAUSE_FIRST_MS = 20, PAUSE_MAX_MS = 250 };
/* A wait is ignored at first, so a report can be late by BRIEF_MS. */
enum { REPORT_MS = 8000, BRIEF_MS = 1000 };

/* What the loops wait for. A single request is reported with its server. */
static const char *const subjects[WAIT_COUNT] = {
	[WAIT_SSH] = "SSH logins",
	[WAIT_ETCD] = "etcd to start",
	[WAIT_LEADER] = "etcd to have a leader",
	[WAIT_MEMBERS] = "an etcd membership change",
	[WAIT_LAG] = "an etcd member to catch up",
	[WAIT_LEARNER] = "the learner to catch up",
	[WAIT_DRILL] = "the drill's etcd to start",
	[WAIT_API_SERVER] = "the API server to start",
	[WAIT_COMPONENT] = "a Kubernetes component to start",
	[WAIT_NODE] = "nodes to become Ready",
	[WAIT_NODE_SEEN] = "kubelets to register",
	[WAIT_PROBE] = "a network check",
	[WAIT_KIND] = "a new kind to be served",
	[WAIT_API_LEADER] = "the API server",
	[WAIT_CERTIFICATE] = "the API servers to reload certificates",
	[WAIT_BALANCER] = "the load balancer",
	[WAIT_TERMINATING] = "a deletion to finish",
	[WAIT_ADMISSION] = "the API server to accept the objects",
	[WAIT_CLUSTER_LOCK] = "the cluster lock",
	[WAIT_SAVE_LOCK] = "a snapshot in progress",
	[WAIT_SIDECAR_LOCK] = "a lock in the snapshot directory",
	[WAIT_SAME_COPY] = "another host's upload",
	[WAIT_END] = "a process to exit",
};

static unsigned by_option, by_file;
static atomic_bool timed_out;             /* set by concurrent threads */
static _Atomic notice_fn reporter;
static _Atomic int64_t silent_since_ms;   /* the last progress shown */

void wait_set_reporter(void (*to)(const char *line))
{
	reporter = to;
}

void wait_postpone_report(void)
{
	silent_since_ms = clock_monotonic_ms();
}

static bool is_report_due(int64_t since_ms, int64_t now_ms)
{
	int64_t silent_ms = silent_since_ms;

	return now_ms - since_ms >= BRIEF_MS &&
	       now_ms - silent_ms >= REPORT_MS &&
	       atomic_compare_exchange_strong(&silent_since_ms, &silent_ms,
	                                      now_ms);
}

static void report(const char *what, int64_t since_ms, const char *reason)
{
	const int64_t now_ms = clock_monotonic_ms();
	const notice_fn to = reporter;

	if (to == NULL || !is_report_due(since_ms, now_ms))
		return;
	notice_send(to, "still waiting for %s (%s)%s%s",
	            what != NULL ? what : "the current step",
	            SHOWN_SPAN(now_ms - since_ms),
	            reason[0] != '\0' ? ": " : "", reason);
}

void wait_report(const char *what, int64_t since_ms)
{
	report(what, since_ms, "");
}

static unsigned clamp_factor(unsigned factor)
{
	return factor < WAIT_FACTOR_MAX ? factor : WAIT_FACTOR_MAX;
}

void wait_set_factor(unsigned factor)
{
	by_option = clamp_factor(factor);
}

void wait_set_default_factor(unsigned factor)
{
	if (factor > 0)
		by_file = clamp_factor(factor);
}

bool wait_timed_out(void)
{
	return timed_out;
}

unsigned wait_ms(enum wait_limit limit)
{
	static const unsigned limits[WAIT_COUNT] = {
#define X(name, ms) [WAIT_##name] = (ms),
		WAIT_LIMITS(X)
#undef X
	};
	unsigned factor = by_option > 0 ? by_option : by_file;

	return limits[limit] * (factor > 0 ? factor : 1);
}

struct wait wait_begin_ms(int64_t ms)
{
	const int64_t now_ms = clock_monotonic_ms();

	return (struct wait){
		.since_ms = now_ms, .until_ms = now_ms + ms,
		.pause_ms = PAUSE_FIRST_MS,
	};
}

struct wait wait_begin(enum wait_limit limit)
{
	struct wait w = wait_begin_ms(wait_ms(limit));

	w.what = subjects[limit];
	w.listed = true;
	return w;
}

void wait_renew(struct wait *w, enum wait_limit limit)
{
	w->until_ms = wait_begin(limit).until_ms;
}

int wait_left(const struct wait *w)
{
	int64_t left = w->until_ms - clock_monotonic_ms();

	if (left <= 0)
		return 0;
	return left < INT_MAX ? (int)left : INT_MAX;
}

static bool back_off(struct wait *w, const char *reason)
{
	int left = wait_left(w);

	if (left == 0) {
		if (w->listed)
			timed_out = true;
		return false;
	}
	report(w->what, w->since_ms, reason);
	clock_pause((unsigned)left < w->pause_ms ? (unsigned)left
	            : w->pause_ms);
	w->pause_ms += w->pause_ms / 2;
	if (w->pause_ms > PAUSE_MAX_MS)
		w->pause_ms = PAUSE_MAX_MS;
	return true;
}

bool wait_more(struct wait *w)
{
	return back_off(w, "");
}

bool wait_more_after(struct wait *w, const struct err *why)
{
	return why->kind != ERR_STOPPED && back_off(w, ERR_BRIEF(why));
}

bool wait_can_cure(const struct err *why)
{
	return why->kind == ERR_REMOTE && why->cause == ERR_CAUSE_UNAVAILABLE;
}

bool wait_retry(struct wait *w, const struct err *why)
{
	return wait_can_cure(why) && wait_more_after(w, why);
}
