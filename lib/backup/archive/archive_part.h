/* archive_part.h - roles and size limits of the files in a snapshot
 * archive. */
#pragma once

#include "util/base/err.h"
#include "util/pack/tar_entry.h"

/* The maximum database size. The limits for other files are in buf.h. */
#define ARCHIVE_PART_DATABASE_MAX (UINT64_C(128) << 30)

/* Return the role for the name of an archive entry, or TAR_ENTRY_OTHER if the
 * content must decide. In a zip, RKE's two absolute names are recognised with
 * or without the leading slash. */
enum tar_entry_role archive_part_role(const char *name, bool zip);
/* Fail with ERR_REFUSED if the archive entry exceeds the limit for its role.
 * Entries without a role have no limit. */
int archive_part_check_size(const struct tar_entry *p, struct err *e)
	MUST_USE;
