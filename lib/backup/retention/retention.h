/* retention.h - decide which snapshots in a store to delete.
 *
 * This module only plans; it reads and removes nothing. A file is kept if any
 * rule keeps it, and the plan names that rule.
 *
 * - Without a count, age or periodic rule, nothing is deleted.
 * - Foreign and pinned files are kept. Exempt (`spared`) files are kept and
 *   are not counted.
 * - Only verified snapshots are counted, and they are counted in rounds. A
 *   round has one snapshot of each node, all but the newest within
 *   RETENTION_ROUND_S. Files from the same second are always in one round. The
 *   newest `at_least` rounds are kept regardless of age.
 * - `count` keeps that many of the newest rounds. Hourly, daily, weekly and
 *   monthly keep the newest round of that many hours, days, ISO weeks and
 *   months (UTC), skipping periods without a snapshot. They also keep the
 *   period's newest round that two nodes have.
 * - For `age_ms`, the age is the sum of the intervals from now back through
 *   the verified snapshots, each capped at age_ms / at_least. A clock jump or
 *   a long outage therefore cannot expire all snapshots at once: each new
 *   snapshot expires only what one normal interval would. This age never
 *   exceeds the calendar age.
 * - A snapshot dated in the future (recency.h) is kept and reported, but not
 *   counted. Once its date has passed, the normal rules apply.
 * - A snapshot that is dated before one with a lower revision may come from a
 *   slow clock. Both are kept as long as the next higher revision is. One
 *   that was stored long after its date is kept if either time keeps it.
 * - Unproven and unchecked snapshots are kept while they are younger than
 *   age_ms, or fewer than `at_least` verified ones are newer.
 * - A large etcd may have only one verified snapshot a day. If there is one,
 *   a snapshot whose comparison was deferred also expires when it would if all
 *   such snapshots were verified. They never displace a verified one.
 * - Diverged and damaged snapshots are reported and kept as evidence, for
 *   age_ms (RETENTION_SUSPECT_S without an age rule) and while fewer than
 *   `at_least` verified ones are newer. */
#pragma once

#include "backup/archive/verdict.h"
#include "util/base/err.h"

enum {
	RETENTION_SUSPECT_S = 7 * 86400,
	/* The nodes spread their daily full comparison over one hour. */
	RETENTION_ROUND_S = 70 * 60,
};

/* The rules, simplest first. Columns: type, field, key under `retention`,
 * option, default, help, and the strftime() format that names a period. */
#define RETENTION_RULES(X) \
	X(COUNT, count, "count", "keep", NULL, \
	  "keep the newest N verified snapshots", "") \
	X(SPAN, age_ms, "age", "retention", "72h", \
	  "keep snapshots for this duration", "") \
	X(PERIOD, hourly, "hourly", "keep-hourly", NULL, \
	  "keep the last snapshot of N hours", "hourly %Y-%m-%dT%H") \
	X(PERIOD, daily, "daily", "keep-daily", NULL, \
	  "keep the last snapshot of N days", "daily %Y-%m-%d") \
	X(PERIOD, weekly, "weekly", "keep-weekly", NULL, \
	  "keep the last snapshot of N weeks", "weekly %G-W%V") \
	X(PERIOD, monthly, "monthly", "keep-monthly", NULL, \
	  "keep the last snapshot of N months", "monthly %Y-%m")

/* A value of 0 disables a rule. */
struct retention_rules {
#define RETENTION_COUNT uint64_t
#define RETENTION_SPAN int64_t
#define RETENTION_PERIOD uint64_t
#define X(type, field, key, option, dflt, help, name) RETENTION_##type field;
	RETENTION_RULES(X)
#undef X
	uint64_t at_least;      /* 0 means 1; not a rule by itself */
};

struct retention_entry {
	const char *name;
	int64_t time;           /* when it was taken, unix seconds */
	int64_t stored;         /* the file's modification time */
	const char *node;       /* NULL: unknown */
	uint64_t revision;      /* 0: unknown */
	bool foreign;           /* Lifeboat did not write it, or */
	bool unreadable;        /* that is unknown; `foreign` is also set */
	bool archived;          /* unreadable in its storage class */
	enum verdict verdict;
	bool is_deferred;       /* see catalog_is_deferred() */
	bool pinned;
	bool is_extra;          /* `spared`, but the caller lets it expire */
	const char *spared;     /* why it is exempt, or NULL */
	uint64_t size;
	/* Set by retention_plan(). */
	bool keep;
	bool is_recent;         /* the count or the age keeps it */
	bool ends_count;        /* in the last of several rounds that count */
	bool is_doubtful;       /* kept only because a clock may be wrong */
	bool report;            /* warn the operator about it */
	char reason[120];       /* "daily 2026-11-20", "newest 3 verified" */
};

struct retention_sum {
	size_t kept, deleted, reported;
	uint64_t kept_bytes, deleted_bytes;
};

/* Compare two node names. An unknown node is the same as any other. */
bool retention_is_same_node(const char *a, const char *b);
/* Return true if any rule is set. */
bool retention_has_rules(const struct retention_rules *r);
/* Fill in the plan for `n` entries in any order, without reordering them. The
 * caller should delete the oldest first, so that an interrupted run leaves the
 * newer ones. Planning again afterwards deletes nothing more. Fails, with the
 * entries unchanged, on a negative age or time (ERR_USAGE). After any other
 * failure, the plan must not be used. */
int retention_plan(struct retention_entry *v, size_t n,
                   const struct retention_rules *r, int64_t now,
                   struct retention_sum *out, struct err *e) MUST_USE;
