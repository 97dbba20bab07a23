/* timeline_select.h - decide which timeline a request refers to, and describe
 * timelines to the operator.  All functions take grouped timelines. */
#pragma once

#include "backup/catalog/timelines.h"
#include "util/base/buf.h"

struct timeline_select_request {
	/* A timeline ID, its number alone, or the name of one of the timeline's
	 * files; NULL if the operator has named none. */
	const char *name;
	uint64_t revision;              /* 0: any */
	int64_t at_ms;                  /* 0: any */
	uint64_t cluster_id;            /* 0: any */
};

/* Select the named timeline, else the one that has the revision or the time,
 * else the current one.  *out is NULL when there are no timelines.
 *
 * ERR_MISSING: no timeline has that name.  ERR_REFUSED: several timelines
 * match, or another cluster could be meant, or the newest state was requested
 * and the current timeline began with a loss of data or has no usable
 * snapshot. */
int timeline_select(const struct timelines *t,
                    const struct timeline_select_request *r,
                    const struct timelines_one **out, struct err *e) MUST_USE;
/* Select a timeline by its whole ID, for deletion.  ERR_REFUSED unless it is a
 * stray: a copy that ran next to its original, which has outlived it. */
int timeline_select_stray(const struct timelines *t, const char *id,
                          const struct timelines_one **out,
                          struct err *e) MUST_USE;
/* The timeline that began with a loss of data, unless etcd has been restored
 * since or the operator has accepted the loss; else NULL. */
const struct timelines_one *timeline_select_lost(const struct timelines *t);
/* The last timeline that had the data before `lost`, or NULL if there is none
 * or it is in doubt. */
const struct timelines_one *
timeline_select_before(const struct timelines *t,
                       const struct timelines_one *lost);
/* Fail with ERR_REFUSED if timeline_select_lost() finds a loss of data. The
 * hint names the last state that still had the data. */
int timeline_select_check_loss(const struct timelines *t,
                               struct err *e) MUST_USE;

enum { TIMELINE_SELECT_TEXT = 256 };
/* Write "timeline 2-9c1d2a3f: revisions 3 to 12, FROM to UNTIL, restored", and
 * return `out`. */
const char *timeline_select_describe(const struct timelines_one *one,
                                     char out[TIMELINE_SELECT_TEXT]);
