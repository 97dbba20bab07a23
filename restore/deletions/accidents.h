/* accidents.h - group deletions into accidents, and choose one.  No I/O.
 *
 *  1. A deletion belongs to that of its Namespace or CRD (its container), its
 *     owner, or its release or application, in this order.
 *  2. The remaining ones form series with pauses of at most ACCIDENTS_PAUSE_MS,
 *     within one GitOps application, living owner or namespace.  A container
 *     also takes the series of its contents that leads up to its deletion.
 *  3. A short-lived object can join such a series, but does not extend it.
 *  4. A routine deletion neither starts an accident nor connects two. */
#pragma once

#include "util/base/err.h"

enum {
	ACCIDENTS_ROUTINE_MS = 10 * 1000,       /* from a Job to its series */
	ACCIDENTS_PAUSE_MS = 30 * 1000,
	ACCIDENTS_DOUBT_MS = 3 * 60 * 1000,     /* it may be a slow script */
	ACCIDENTS_LIFETIME_MS = 60 * 60 * 1000, /* less is short-lived */
	ACCIDENTS_SEARCH_MS = 7 * 24 * 60 * 60 * 1000,
	ACCIDENTS_ID = 32,
};

/* An accident has the last cause that applies. */
enum accident_cause {
	ACCIDENT_OBJECTS, ACCIDENT_OWNER,
	ACCIDENT_RANGE,                 /* one request deleted several keys */
	ACCIDENT_RELEASE, ACCIDENT_APPLICATION, ACCIDENT_CRD,
	ACCIDENT_NAMESPACE,
};

/* What an object's last version shows.  Names are fingerprints; 0 is none. */
struct deletion_facts {
	uint64_t created;               /* a revision; 0: no version is known */
	uint64_t uid, owner, application;
	const char *application_name;
	bool is_routine, is_hook;
	bool is_tracked;                /* its application prunes objects */
	bool is_volume;                 /* `owner` is its claim */
	bool lacks_labels;              /* that the user selects */
};

/* A deletion lasts from the first step that teardown_has_begun() recognises to
 * the removal of the key. */
struct deletion {
	const char *key;
	size_t key_len;
	const unsigned char *record;    /* the last one of a plain key */
	uint32_t record_len;
	uint64_t first, last;           /* revisions; equal if not removed */
	int64_t first_ms, last_ms;
	uint64_t recreated;             /* the next creation of the key, or 0 */
	uint64_t gap;                   /* where its gap in the log starts */
	struct deletion_facts facts;
	uint64_t space, kind;           /* a plain key has no kind */
	uint64_t defines;               /* a space, kind or application */
	enum accident_cause cause;      /* for the objects that it defines */
	bool removed;
	bool late;                      /* its time is unknown */
	bool is_inferred;               /* from two states, so its revision is
	                                 * unknown too */
	bool is_undone;                 /* Lifeboat has recreated it */
	bool is_short_lived, is_pod, is_job;
	bool is_selected;               /* by the user */
	bool is_subject;                /* the container that the user named */

	/* Results. */
	struct accident *accident;      /* or NULL */
	struct deletion *next;          /* in the accident, unless routine */
	bool is_doubtful;               /* it is routine, but a user may have
	                                 * caused it */
	bool is_chosen;
};

struct accident {
	struct deletion *start;         /* the first that is not routine */
	const struct deletion *head;    /* it gives the cause its name */
	const struct deletion *subject; /* or NULL */
	enum accident_cause cause;
	uint64_t first, last;           /* revisions */
	int64_t first_ms, last_ms;
	size_t selected, missing;       /* of the deletions from `start` on */
	uint64_t restored;              /* the last recreation of these */
	bool is_vague;                  /* it may well be several accidents */
	bool is_candidate;
};

struct accidents {
	/* The request. */
	int64_t since_ms;               /* earlier accidents select nothing */
	bool needs_subject;
	bool is_incomplete;             /* a backup could not be searched */

	struct deletion *deletions;     /* borrowed */
	size_t n_deletions;
	struct accident *list;          /* the newest first; free() it */
	size_t count;
	const struct deletion *doubt;   /* see accidents_choose() */
};

/* Replace `a->list`.  The deletions may be in any order. */
int accidents_group(struct accidents *a, struct deletion *list, size_t count,
                    struct err *e) MUST_USE;
/* Mark the candidates, and return the newest one, or NULL.
 *
 * Candidates have missing objects, or were restored after the newest such
 * accident, so that a second run chooses as the first one did.  They end with
 * the subject's last deletion.  The newest is evident if it outranks all
 * others, is not vague, and none precedes it by ACCIDENTS_DOUBT_MS or less.
 *
 * Unless it deleted the subject, the last doubtful deletion after it whose
 * object is still missing becomes `a->doubt`.  That competes like a single
 * object, or like any cause if it is ACCIDENTS_LIFETIME_MS newer. */
struct accident *accidents_choose(struct accidents *a, bool *out_evident);

/* An ID names the accident's first deletion by its revision and key. */
const char *accidents_id(const struct accident *one, char out[ACCIDENTS_ID]);
/* Return the accident that has the named deletion by now, or NULL. */
struct accident *accidents_find(const struct accidents *a, const char *id,
                                size_t len);
/* Widen the revisions and times of `one` to include `d`. */
void accidents_include(struct accident *one, const struct deletion *d);
