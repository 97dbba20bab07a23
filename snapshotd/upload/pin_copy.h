/* pin_copy.h - pins that a copy inherits from its local snapshot.
 *
 * Other nodes cannot see a local pin, so it is repeated in each destination. A
 * marker next to it distinguishes it from a pin that the operator has set in
 * the destination, which must outlive the local one. */
#pragma once

#include "backup/store/store.h"

/* Pin the copy unless it is pinned already. Fails with ERR_MISSING if the
 * destination has no copy. */
int pin_copy_add(struct store *dest, const char *name, struct err *e) MUST_USE;
/* Unpin the copy. Fails with ERR_MISSING if it has no inherited pin. */
int pin_copy_remove(struct store *dest, const char *name,
                    struct err *e) MUST_USE;
/* Make the copy's pin independent of the local one. */
int pin_copy_detach(struct store *dest, const char *name,
                    struct err *e) MUST_USE;
