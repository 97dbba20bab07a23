/* manifest_parse.h - parse an untrusted manifest.
 *
 * Sizes and counts are bounded, and unknown fields are ignored. A newer schema
 * gives ERR_REFUSED. Invalid content gives ERR_CORRUPT, with the name of the
 * field. Pass a MANIFEST_INIT manifest, and call manifest_clear() even on
 * failure. */
#pragma once

#include "backup/archive/manifest.h"
#include "util/base/err.h"

int manifest_parse(struct manifest *m, const char *text, size_t len,
                   struct err *e) MUST_USE;
/* Read the manifest of an archive through its index, which takes a few
 * kilobytes of I/O. Fails with ERR_MISSING if there is no index, as in an RKE
 * zip or a raw database. */
int manifest_parse_fast(struct manifest *m, int fd, struct err *e) MUST_USE;
