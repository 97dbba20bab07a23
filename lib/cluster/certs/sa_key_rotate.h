/* sa_key_rotate.h - rotate the service account signing key without downtime.
 *
 * API servers accept tokens signed by any key in their key file, and sign with
 * the first. The new key is therefore distributed to all of them before it is
 * moved to the front. Old tokens stay valid until the old key is dropped. */
#pragma once

#include "cluster/certs/state.h"

/* Add a new key. Does nothing if a rotation is already in progress. */
int sa_key_rotate_begin(struct state *s, enum cert_key key, int64_t now,
                        struct err *e) MUST_USE;
/* Sign with the new key, once all API servers accept it. */
int sa_key_rotate_switch(struct state *s, struct err *e) MUST_USE;
/* Return true if the old key no longer signs but is still accepted. */
bool sa_key_rotate_has_old(const struct state *s);
void sa_key_rotate_drop_old(struct state *s);
