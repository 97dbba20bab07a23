/* log_print.h - print the entries of `log` as text or JSON.
 *
 * In text, a long run of deletions becomes one line. Such a run is held back
 * until it ends, so call log_print_flush() before any other output. */
#pragma once

#include "backup/query/change_summary.h"
#include "backup/query/tally.h"
#include "restore/history/object_diff.h"

struct log_print_entry {
	const struct changelog_reader_item *item;
	struct timeline_id timeline;
	struct change_summary change;
	const char *manager;            /* NULL: unknown */
	/* For a diff: the previous version, or NULL if it is unknown. */
	const struct record *before;
};

struct log_print_run {
	size_t entries, deletions;
	struct changelog_reader_item first, last;       /* without values */
	char space[sizeof(((struct resource_key *)0)->space)];
	bool mixed_spaces;
	struct tally kinds;
	/* The objects that were marked for deletion and still exist. */
	void *marked;                   /* a tsearch() tree of their names */
	struct tally marks, completed;  /* additions and removals, by kind */
};

struct log_print {
	bool json;
	bool expand;                    /* never merge deletions */
	struct object_diff *diff;       /* NULL: do not show the fields */
	struct buf text;                /* output that is not yet printed */
	struct buf others;              /* its lines that are not in the run */
	struct log_print_run run;
	bool has_merged;                /* some deletions were merged */
};

int log_print_entry(struct log_print *p, const struct log_print_entry *en,
                    struct err *e) MUST_USE;
/* Print what was held back, and flush standard output. */
void log_print_flush(struct log_print *p);
void log_print_close(struct log_print *p);
/* Write a time in UTC with milliseconds. */
void log_print_time(struct jsonout *o, const char *key, int64_t ms);
