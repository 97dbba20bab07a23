/* archive_part.c - roles and size limits of the files in a snapshot
 * archive. */
#include "backup/archive/archive_part.h"

#include <inttypes.h>
#include <string.h>

#include "backup/archive/rkezip_out.h"
#include "util/base/buf.h"
#include "util/base/str.h"

/* Match RKE's two absolute paths in a zip. Some tools drop the leading
 * slash. */
static bool rke_role(const char *name, enum tar_entry_role *role)
{
	const char *slash = strrchr(name, '/');
	size_t dir = slash == NULL ? 0 : (size_t)(slash - name) + 1;
	size_t skip = name[0] == '/' ? 0 : 1;

	if (slash == NULL || slash[1] == '\0' || strcmp(slash, "/..") == 0)
		return false;
	if (dir == strlen(RKEZIP_OUT_DATABASE) - skip &&
	    str_has_prefix(name, &RKEZIP_OUT_DATABASE[skip]))
		*role = TAR_ENTRY_DATABASE;
	else if (dir == strlen(RKEZIP_OUT_STATE) - skip &&
	         str_has_prefix(name, &RKEZIP_OUT_STATE[skip]) &&
	         str_has_suffix(name, RKEZIP_OUT_STATE_SUFFIX))
		*role = TAR_ENTRY_STATE;
	else
		return false;
	return true;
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
	enum tar_entry_role role;

	if (zip && rke_role(name, &role))
		return role;
	return tar_entry_role(slash == NULL ? name : slash + 1);
}

int archive_part_check_size(const struct tar_entry *p, struct err *e)
{
	if (p->role == TAR_ENTRY_OTHER || p->size <= max_of(p->role))
		return 0;
	return err_set(e, ERR_REFUSED, "member '%.200s' is larger than %" PRIu64
	               " bytes", p->name, max_of(p->role));
}
