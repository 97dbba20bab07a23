/* token_references.h - references to generated token Secrets. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* In `object`, a copy of `one`, remove the references that Kubernetes added.
 * Append a line to `notes` for each, and for each reference that remains. */
int token_references_adapt(struct deleted_objects *m,
                           const struct document *one, struct json *object,
                           struct buf *notes, struct err *e) MUST_USE;
