/* schedule.h - decide when the next snapshot is due, and why.
 *
 * Slots come from a cron expression, or are the multiples of an interval since
 * the Unix epoch (for 6 hours: 00:00, 06:00, 12:00 and 18:00 UTC). Each node
 * delays its snapshot by a jitter, so that the nodes of a cluster do not all
 * run at once. The jitter is a fixed fraction, derived from the node's name and
 * schedule, of `spread_s` or of a tenth of the time to the following slot,
 * whichever is less.
 *
 * schedule_next() is a pure function. It prefers the monotonic clock: times
 * that this process observed are converted to the wall clock by their age.
 * Setting the clock forward or back by days therefore causes at most one extra
 * snapshot, and skips only the slots that the clock jumped over. Times from
 * before the process started are treated as unknown if they are in the
 * future. */
#pragma once

#include "backup/schedule/cron.h"
#include "util/base/buf.h"
#include "util/base/err.h"

enum { SCHEDULE_INTERVAL_MAX = 366 * 86400 };

struct schedule {
	int64_t interval_s;     /* 0: use `cron` */
	struct cron cron;
	int64_t spread_s;       /* the maximum jitter */
	uint32_t phase;         /* this node's jitter, in 2^-32 of the spread */
	int retries;            /* per slot, after a failed attempt */
	int64_t retry_first_s;  /* the first backoff, which then doubles */
	int64_t retry_max_s;   /* the maximum backoff */
};
/* No jitter, and 4 retries after 15 s, 30 s, 1 min and 2 min. */
#define SCHEDULE_INIT { \
	.retries = 4, .retry_first_s = 15, .retry_max_s = 600 }

/* Set an interval of 1 second to 366 days, or a cron expression. The expression
 * follows cron.h, or is an interval such as "@every 6h". Errors are ERR_USAGE.
 * The other fields are not changed. */
int schedule_every(struct schedule *s, int64_t interval_s,
                   struct err *e) MUST_USE;
int schedule_cron(struct schedule *s, const char *expr, const char *zone,
                  struct err *e) MUST_USE;
/* Compute the jitter of `node` within `spread_s`. Call this last. */
void schedule_spread(struct schedule *s, const char *node, int64_t spread_s);
/* Instead, give this node turn `turn` of `count` equal ones in `spread_s`. */
void schedule_take_turn(struct schedule *s, unsigned turn, unsigned count,
                        int64_t spread_s);
/* Append "every 6h" or "at '0 2 * * *' in Europe/Berlin". */
void schedule_print(const struct schedule *s, struct buf *b);

/* A time in seconds. `wall` is Unix time, and is <= 0 for never. `mono` is
 * CLOCK_BOOTTIME, which includes suspend, and is < 0 if this process did not
 * observe the event. */
struct schedule_time {
	int64_t wall, mono;
};
#define SCHEDULE_NEVER { .wall = 0, .mono = -1 }

struct schedule_state {
	struct schedule_time now;
	struct schedule_time good;      /* the last successful snapshot */
	struct schedule_time attempt;   /* when the last attempt ended */
	int failures;                   /* consecutive failed attempts */
	bool final;                     /* a retry would fail in the same way */
};

/* The reasons for a snapshot, with their names in logs and JSON. */
#define SCHEDULE_REASONS(X) \
	X(SCHEDULE_FIRST, "first")      /* no recent snapshot exists */ \
	X(SCHEDULE_MISSED, "missed")    /* one catch-up for missed slots */ \
	X(SCHEDULE_REGULAR, "regular") \
	X(SCHEDULE_RETRY, "retry")      /* retry k of n */ \
	X(SCHEDULE_RESUME, "resume")    /* first slot after giving up */

enum schedule_reason {
#define X(reason, word) reason,
	SCHEDULE_REASONS(X)
#undef X
};

struct schedule_plan {
	enum schedule_reason reason;
	int64_t at;             /* wall clock; not in the future when due */
	int64_t wait_s;         /* from now; 0 when due */
	int64_t slot;           /* 0 for a first run or a retry */
	char why[160];          /* a human-readable explanation */
};

/* Plan the next snapshot. A plan depends on the clock, so call this again after
 * every attempt, after the clock is set, and at least once a minute. Do not
 * call it during an attempt. */
int schedule_next(const struct schedule *s, const struct schedule_state *st,
                  struct schedule_plan *out, struct err *e) MUST_USE;

/* Compute the maximum healthy age of the last verified snapshot at `now`. This
 * is two intervals or, for cron, the longest gap between slots from `now`
 * through the next eight days (at least one slot). The jitter is added, and so
 * is a margin of a tenth of the gap, between one minute and one hour. */
int schedule_allows_age(const struct schedule *s, int64_t now, int64_t *out,
                        struct err *e) MUST_USE;

/* Return the name of `reason` in JSON and logs. */
const char *schedule_word(enum schedule_reason reason);
