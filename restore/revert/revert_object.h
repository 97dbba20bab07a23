/* revert_object.h - plan the revert of one object. */
#pragma once

#include "restore/revert/revert_source.h"

/* Compare the selected record `r` with the live object, and add a step unless
 * there is nothing to do or to report.  Returns 1, or 0 if neither version has
 * the selected labels.  Fails if the record cannot be decoded.  Blocks. */
int revert_object_plan(struct revert_plan *p, struct revert_source *src,
                       const struct record *r, struct err *e) MUST_USE;
