/* defrag_space.h - check that a member's disk can hold a second database. */
#ifndef MEMBERS_DEFRAG_SPACE_H
#define MEMBERS_DEFRAG_SPACE_H

#include "cluster/members/defrag.h"

/* Fails with ERR_REFUSED if space is short.  If the disk cannot be measured,
 * this succeeds, with one warning for each member.  It may read the member's
 * whole database. */
int defrag_space_check(const struct defrag *d, struct defrag_member *m,
                       struct err *e) MUST_USE;

#endif
