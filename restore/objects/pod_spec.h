/* pod_spec.h - remove what a stored Pod or Pod template may have, but a new one
 * may not. Each function appends one line to `notes` for each change. */
#pragma once

#include "util/formats/json.h"

/* Return the Pod specification inside a built-in object, or NULL. */
struct json *pod_spec_find(struct json *object);
/* Does it use a host port, or a volume that is not part of its namespace? */
bool pod_spec_is_shared(struct json *spec);
/* Ephemeral containers can only be added to a running Pod. */
void pod_spec_drop_ephemeral(struct json *spec, struct buf *notes);
/* Server-side apply rejects lists with duplicate keys. Duplicates are removed
 * if that does not change the Pod's behaviour, and are otherwise reported. */
void pod_spec_drop_duplicates(struct json *spec, struct buf *notes);
/* Remove the volume through which the API server mounted the token Secret
 * `secret` into a Pod. The API server then adds a new one. */
void pod_spec_drop_token(struct json *spec, const char *secret,
                         struct buf *notes);
