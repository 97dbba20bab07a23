/* unsigned_files.h - count the backups that a listing has left out because no
 * known signer has signed them (trust.h).
 *
 * Those that are dated before their node began to sign are expected.  A forged
 * date can avoid the warning, but never makes a file usable. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/changelog/changelog_index.h"

struct unsigned_files {
	size_t count, unexpected;
	bool has_signed;                /* any snapshot */
	int64_t newest_at;              /* seconds since 1970 */
	char newest[STORE_NAME_MAX + 1];        /* preferably unexpected */
	char reason[120];               /* for that one */
};

/* `logs` may be NULL. */
void unsigned_files_count(struct unsigned_files *out,
                          const struct catalog *snapshots,
                          const struct changelog_index *logs);
/* Describe the unexpected files, or else all.  Returns `out`. */
enum { UNSIGNED_FILES_TEXT = 600 };
const char *unsigned_files_describe(const struct unsigned_files *u,
                                    char out[UNSIGNED_FILES_TEXT]);
