/* revert_merge.h - compute the reverted version of one object, without the
 * fields that are unsafe to revert.  Nothing here does I/O. */
#pragma once

#include "restore/revert/revert_plan.h"

/* Merge the step's three versions into `s->merged`, and replace its conflicts
 * and notes.  The state becomes REVERT_PENDING, REVERT_CONFLICT,
 * REVERT_UNFINISHED or REVERT_UNCHANGED. */
int revert_merge_step(struct revert_step *s, struct err *e) MUST_USE;
/* Copy the part of an object that a revert may change, along with its kind.
 * `object` may be NULL.  Free the result with json_free(). */
int revert_merge_content(const struct json *object, struct json **out,
                         struct err *e) MUST_USE;
/* Set *out to whether that part is equal in two objects. */
int revert_merge_is_same(const struct json *a, const struct json *b, bool *out,
                         struct err *e) MUST_USE;
/* Set *out to whether `now` still has every field that the step wrote. */
int revert_merge_has_lasted(const struct revert_step *s, const struct json *now,
                            bool *out, struct err *e) MUST_USE;
/* Was the object deleted and created again during the period? */
bool revert_merge_is_recreated(const struct revert_step *s);
