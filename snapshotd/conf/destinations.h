/* destinations.h - the configured destinations for copies of snapshots. */
#pragma once

#include "snapshotd/conf/settings.h"
#include "util/base/strvec.h"

enum { DESTINATIONS_MAX = 16 };

/* Return the i-th configured destination. */
const struct destination *destinations_at(const struct settings *s, size_t i);
/* Return the configured destination that the path `dir` leads to, or NULL. */
const struct destination *destinations_of_dir(const struct settings *s,
                                              const char *dir);
/* Look up `word` as a destination name, or else use it as a path or URL. `out`
 * borrows from `s` or `word`. */
int destinations_find(const struct settings *s, char *word,
                      struct destination *out, struct err *e) MUST_USE;
/* Return the destinations in --to, or else all configured ones. Free `*words`
 * when `out` is no longer needed. */
int destinations_choose(const struct settings *s,
                        struct destination out[DESTINATIONS_MAX],
                        size_t *out_count, char **words, struct err *e)
	MUST_USE;
/* Open a destination for uploads.  Refuses a directory that was on a file
 * system of its own at an earlier upload, and is now on this host's. */
int destinations_open(struct store **out, const struct settings *s,
                      const struct destination *p,
                      const volatile sig_atomic_t *stop,
                      struct err *e) MUST_USE;
/* Return the destination's retention policy, or the global one if it has
 * none. */
const struct retention_rules *destinations_keep(const struct settings *s,
                                                const struct destination *p);
/* Check that every destination has a valid URL and a unique name. */
int destinations_check(const struct settings *s, struct err *e) MUST_USE;
/* Add warnings about unencrypted copies to these destinations. */
void destinations_warn(const struct settings *s, const struct destination *all,
                       size_t n, struct strvec *out);
/* Check that the configured credentials files are readable and valid. */
int destinations_check_keys(const struct settings *s, struct err *e) MUST_USE;
