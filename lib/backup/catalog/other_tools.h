/* other_tools.h - count the snapshots that other backup tools have written.
 *
 * A listing recognises a plain or zipped database.  It cannot look into an
 * encrypted file, a tarball or a subdirectory, so these are only possible
 * snapshots.  The counts are for display: retention and health ignore them. */
#pragma once

#include "backup/catalog/catalog.h"

struct other_tools {
	/* Recognised, and not found damaged.  A remote zip is not inspected, so
	 * it counts even if Lifeboat wrote it. */
	size_t snapshots;
	size_t files, directories;      /* possible snapshots */
	char example[STORE_NAME_MAX + 1];       /* the last of them */
};
enum { OTHER_TOOLS_TEXT = 400 };

/* If the catalog has no snapshots, its store `s` is listed again for dated
 * subdirectories.  `s` may be NULL. */
int other_tools_count(struct other_tools *out, const struct catalog *c,
                      struct store *s, struct err *e) MUST_USE;
/* Describe the counts, of which one must not be 0. */
const char *other_tools_describe(const struct other_tools *t,
                                 char out[OTHER_TOOLS_TEXT]);
/* Describe how to check the snapshots.  The text is not escaped. */
const char *other_tools_next(const struct other_tools *t,
                             char out[OTHER_TOOLS_TEXT]);
/* Print both, as the last lines of a listing. */
void other_tools_print(const struct other_tools *t, FILE *to);
