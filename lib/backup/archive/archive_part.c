/* archive_part.c - roles and size limits of the files in a snapshot
 * archive. */
#include "backup/archive/archive_part.h"

#include "backup/archive/rkezip_out.h"
#include "util/base/buf.h"
#include "util/base/str.h"

/* Is `name` a file directly in the absolute directory `dir`?  Some tools drop
 * the leading slash. */
static bool is_in(const char *name, const char *dir)
{
	const char *file = str_skip_prefix(name + (name[0] == '/'), dir + 1);

	return file != NULL && file[0] != '\0' && strchr(file, '/') == NULL &&
	       strcmp(file, "..") != 0;
}

static uint64_t max_of(enum tar_entry_role role)
{
	switch (role) {
	case TAR_ENTRY_DATABASE:
		return ARCHIVE_PART_DATABASE_MAX;
	case TAR_ENTRY_CONFIG:
		return BUF_MAX_CONFIG;
	case TAR_ENTRY_MANIFEST:
		return BUF_MAX_TEXT;
	default:
		return BUF_MAX_STATE;
	}
}

enum tar_entry_role archive_part_role(const char *name, bool zip)
{
	const char *slash = strrchr(name, '/');

	if (zip && is_in(name, RKEZIP_OUT_DATABASE))
		return TAR_ENTRY_DATABASE;
	if (zip && is_in(name, RKEZIP_OUT_STATE) &&
	    str_has_suffix(name, RKEZIP_OUT_STATE_SUFFIX))
		return TAR_ENTRY_STATE;
	return tar_entry_role(slash == NULL ? name : slash + 1);
}

int archive_part_check_size(const struct tar_entry *p, struct err *e)
{
	if (p->role == TAR_ENTRY_OTHER || p->size <= max_of(p->role))
		return 0;
	return err_set(e, ERR_REFUSED, "member '%.200s' is larger than %" PRIu64
	               " bytes", p->name, max_of(p->role));
}
