/* log_walk.h - visit each row of a store's change logs once, oldest first.
 *
 * Several nodes may have recorded the same revisions, and there may be several
 * timelines. Every part of the requested range that no log covers is reported.
 *
 * Set the first group of fields and call log_walk_open(), then log_walk_run()
 * any number of times. Always call log_walk_close(). */
#pragma once

#include "backup/changelog/recovery_points.h"
#include "backup/datadir/time_parse.h"
#include "backup/source/backup_set.h"
#include "db/mvcc/keyspace.h"
#include "util/base/clock.h"

struct log_walk_row {
	const struct changelog_reader_item *item;
	const struct changelog_index_chain *chain;
	/* Rows that precede the range in the same file are also visited. */
	bool in_range;
	/* Every row since this revision and time has been visited. */
	uint64_t known_after;
	int64_t known_since_ms;
	bool is_first;                  /* after `known_after` */
};

struct log_walk_visitor {
	int (*row)(void *arg, const struct log_walk_row *row, struct err *e);
	/* Receives warnings and the headings of timelines; may be NULL. */
	void (*notice)(void *arg, const char *line);
	void *arg;
};

struct log_walk_position {
	const struct timelines_one *timeline;
	uint64_t chain_id;              /* of the last chain handled */
	uint64_t handled;               /* the last revision handled */
	uint64_t visited;               /* the last one visited; 0: none */
	/* The period that the chains handled so far span; it may have gaps. */
	int64_t first_ms, handled_ms;
	uint64_t first;                 /* the revision that it starts after */
	bool covered;                   /* some part of the range is known */
	bool is_stale;                  /* the log was reported to have ended */
	struct log_walk_row row;
};

struct log_walk {
	struct backup_set *set;
	const struct age_keys *keys;    /* decrypt the change log */
	const char *timeline;           /* as in timeline_select.h, or NULL */
	struct time_parse_range range;
	uint64_t from, to;              /* revisions, inclusive; 0: no limit */
	bool follows;                   /* log_walk_resume() will be called */
	struct keyspace_filter filter;  /* see changelog_scan.h */

	struct recovery_points points;
	const struct timelines_one *only;       /* selected by `timeline` */
	const struct log_walk_visitor *visitor;
	struct log_walk_position at;
};

/* Index the change logs and report damage to `v`.  ERR_MISSING if there are
 * none. */
int log_walk_open(struct log_walk *w, const struct log_walk_visitor *v,
                  struct err *e) MUST_USE;
/* Visit the requested range from its start. */
int log_walk_run(struct log_walk *w, const struct log_walk_visitor *v,
                 struct err *e) MUST_USE;
/* After a run, warn if the log ends too early; if `is_empty`, even by seconds.
 * Fails if only an unreadable file may have some of the changes. */
int log_walk_check_end(struct log_walk *w, bool is_empty,
                       struct err *e) MUST_USE;
/* After a run, fail with ERR_MISSING if no log covers any of the range. */
int log_walk_check_covered(const struct log_walk *w, struct err *e) MUST_USE;
/* Format the part of the requested period that the logs span. */
void log_walk_period(const struct log_walk *w, char from[CLOCK_TEXT],
                     char until[CLOCK_TEXT]);
/* After a run, visit the rows that have been recorded since. */
int log_walk_resume(struct log_walk *w, struct err *e) MUST_USE;
void log_walk_close(struct log_walk *w);
