/* encryption_rotate.h - rotate the encryption key for Secrets without downtime.
 *
 * API servers decrypt with any configured key and encrypt with the first. The
 * new key is therefore distributed to all of them, then moved to the front, and
 * then all Secrets are rewritten. Old keys are kept: they cannot decrypt new
 * data, and older snapshots cannot be restored without them. */
#pragma once

#include "cluster/certs/state.h"

/* Create the first key in a state that has none. */
int encryption_rotate_first(struct state *s, struct err *e) MUST_USE;
/* Add a new key. Does nothing if a rotation is already in progress. */
int encryption_rotate_begin(struct state *s, struct err *e) MUST_USE;
/* Move the new key to the front, once all API servers have loaded it. */
int encryption_rotate_switch(struct state *s, struct err *e) MUST_USE;
/* Record that all Secrets have been rewritten with the new key. */
void encryption_rotate_end(struct state *s);
/* Return true if the configuration `old` has a key that `new` lacks. */
bool encryption_rotate_drops(const struct buf *old, const struct buf *new);
