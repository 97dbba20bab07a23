/* store_sidecar.h - replace a sidecar in a bucket that forbids overwriting.
 *
 *	.NAME.remark             the sidecar
 *	.NAME~NNNNNNNNN.remark   a replacement; an empty one removes it
 *
 * The numbers count down, so that a listing begins with the current one.  Every
 * store reads replacements, because a directory may be a copy of a bucket. */
#pragma once

#include "backup/store/store.h"

#define STORE_SIDECAR_SUFFIX ".remark"

/* Return the length of ".NAME" in the name of a replacement, or else 0. */
size_t store_sidecar_stem(const char *path);
/* Change the name of a sidecar to that of its current replacement, if any.
 * Unless `is_fresh` is set, a listing without replacements is believed. */
int store_sidecar_find(struct store *s, char path[STORE_NAME_MAX + 1],
                       bool is_fresh, struct err *e) MUST_USE;
/* Implement store_set_sidecar().  `path` is overwritten. */
int store_sidecar_write(struct store *s, char path[STORE_NAME_MAX + 1],
                        const struct buf *text, struct err *e) MUST_USE;
/* Delete a sidecar and its known replacements. */
int store_sidecar_remove(struct store *s, const char *path,
                         struct err *e) MUST_USE;
