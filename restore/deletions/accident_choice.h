/* accident_choice.h - settle with the user which accident `undelete` undoes. */
#pragma once

#include "restore/deletions/accidents.h"
#include "restore/objects/query_args.h"

struct accident_choice {
	const struct query_args *q;
	struct accidents all;
	const char *ids;                /* separated by commas, or NULL */
	struct accident chosen;         /* their sum; `first` is 0 if none */
	char text[8 * ACCIDENTS_ID];
};

/* Read --accident and --since.  `c` starts zeroed. */
int accident_choice_open(struct accident_choice *c, const struct query_args *q,
                         struct err *e) MUST_USE;
/* Return the time at which the search of backups up to `until_ms` ends. */
int64_t accident_choice_limit_ms(const struct accident_choice *c,
                                 int64_t until_ms);
/* Return the oldest accident that the command needs, or NULL if older backups
 * may change the result.  Requested accidents become candidates. */
const struct accident *accident_choice_oldest(struct accident_choice *c);
/* Mark the deletions of the requested or evident accidents as chosen, and set
 * `c->ids`.  Otherwise, show the candidates and ask, or fail with ERR_REFUSED.
 * Succeeds if there is no candidate. */
int accident_choice_make(struct accident_choice *c, struct err *e) MUST_USE;
/* List the other accidents with missing objects on standard error. */
void accident_choice_report(const struct accident_choice *c);
/* After a failure, say how a retry selects the same accidents.  Returns -1. */
int accident_choice_hint(const struct accident_choice *c, struct err *e);
void accident_choice_close(struct accident_choice *c);
