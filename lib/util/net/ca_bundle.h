/* ca_bundle.h - locates the system's trusted CAs.
 *
 * The path depends on the distribution, so a portable executable cannot have it
 * compiled in. */
#pragma once

/* The paths that distributions use; the list ends with NULL. */
extern const char *const ca_bundle_paths[];

/* Return $SSL_CERT_FILE if it is set, or else the first readable one of
 * `preferred` (which may be NULL) and ca_bundle_paths, or else NULL. */
const char *ca_bundle_find(const char *preferred);
