/* three_way.h - undo a change to a JSON document, and keep later changes.
 *
 * The change turned `before` into `after`.  Each field of the live document
 *
 *  - stays if the change did not touch it, or if it has its old value already;
 *  - gets its old value, or is removed, if it still has the value of `after`;
 *  - is otherwise a conflict.
 *
 * Maps are merged by member, and lists by the key that the field set names.  A
 * restored item returns to its old position.  Lists without a known, unique key
 * are one field, and so are maps that the set has as a leaf.  kubectl's
 * last-applied annotation is merged as a document.  Nothing here does I/O. */
#pragma once

#include "util/base/strvec.h"
#include "util/formats/json.h"

#define THREE_WAY_LAST_APPLIED \
	"kubectl.kubernetes.io/last-applied-configuration"

struct three_way {
	const struct json *before, *after;      /* objects */
	const struct json *fields;      /* see field_set.h; may be NULL */
};

/* Edit the object `live`, and add the path of each conflict to `conflicts`.  If
 * there is one, `live` is only partly merged and must not be written. */
int three_way_revert(const struct three_way *change, struct json *live,
                     struct strvec *conflicts, struct err *e) MUST_USE;
