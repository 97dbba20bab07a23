/* store_recent.h - list only the recent files of a large store.
 *
 * Generated names begin with their date, so a bucket can skip the old ones.
 * After store_recent_limit(), a store with at least STORE_RECENT_FILES files is
 * listed from the time `since` on.  store_list() moves that time back until:
 *
 * - the listed snapshots span a day.  The listing then has the change logs of
 *   the newest one, and shows what came before a new cluster;
 * - no omitted file is known to be a recent upload of a higher revision; and
 * - no listed marker asks for an earlier time.  A daemon leaves one each day
 *   while older files affect "latest", or while its clock is slow.
 *
 * A caller that does not find what it needs calls store_recent_widen(). */
#pragma once

#include "backup/store/store.h"

enum { STORE_RECENT_FILES = 1000, STORE_RECENT_DAY_S = 86400 };

/* List at least the last three days, and a day more than `span_s`. */
void store_recent_limit(struct store *s, int64_t span_s);
/* Make later listings reach further back.  Returns false if the last one was
 * complete. */
bool store_recent_widen(struct store *s);
/* Has the last listing omitted the files with the date in this name? */
bool store_recent_omits(const struct store *s, const char *name);
/* May it have omitted a file whose name begins with `prefix`? */
bool store_recent_may_omit(const struct store *s, const char *prefix);
/* Leave the marker for the day of `time`, unless it exists.  It asks for all
 * that the last listing had. */
int store_recent_mark(struct store *s, int64_t time, struct err *e) MUST_USE;

/* For store_list(): remove the old items.  Returns false if the store must be
 * listed again. */
bool store_recent_filter(struct store *s, struct store_list *l);
/* For backends: a page of `l` has ended with the name `last`.  Returns 0, or
 * the size of a page that may start after the name `out` instead. */
unsigned store_recent_skip(const struct store_list *l, const char *last,
                           char out[STORE_NAME_MAX + 1]);
