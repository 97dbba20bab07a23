/* tar_entry.c - maps the roles of archive entries to their names. */
#include "util/pack/tar_entry.h"

static const char *const names[] = {
	[TAR_ENTRY_DATABASE] = TAR_ENTRY_NAME_DATABASE,
	[TAR_ENTRY_CONFIG] = TAR_ENTRY_NAME_CONFIG,
	[TAR_ENTRY_STATE] = TAR_ENTRY_NAME_STATE,
	[TAR_ENTRY_MANIFEST] = TAR_ENTRY_NAME_MANIFEST,
	[TAR_ENTRY_NODE_FILES] = TAR_ENTRY_NAME_NODE_FILES,
};

const char *tar_entry_name(enum tar_entry_role role)
{
	return role < TAR_ENTRY_OTHER ? names[role] : NULL;
}

enum tar_entry_role tar_entry_role(const char *name)
{
	unsigned role = 0;

	while (role < TAR_ENTRY_OTHER && strcmp(names[role], name) != 0)
		role++;
	return (enum tar_entry_role)role;
}
