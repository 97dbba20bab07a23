/* extra_snapshot.c - decide when to take and to copy an extra snapshot. */
#include "backup/schedule/extra_snapshot.h"

#include "backup/archive/name.h"
#include "util/cli/cli_value.h"

enum {
	/* Replaying this many times the size of the database takes about half
	 * as long as reading its snapshot. */
	DATABASES = 2,
	LOG_BYTES_MIN = 512 << 20,
	PAUSE_MS = 600000,
	SHARE = 50,                     /* at most 1/50 of the time */
};

bool extra_snapshot_is_due(const struct extra_snapshot_state *s)
{
	if (s->limit_bytes == 0 || s->age_ms < s->duration_ms * SHARE ||
	    (s->was_extra && s->age_ms < PAUSE_MS))
		return false;
	if (s->limit_bytes != CLI_VALUE_AUTO)
		return s->log_bytes >= s->limit_bytes;
	return s->log_bytes >= LOG_BYTES_MIN &&
	       s->log_bytes >= s->db_bytes * DATABASES;
}

bool extra_snapshot_is_worth_copying(const struct catalog_entry *en,
                                     const struct catalog *local,
                                     const struct catalog *remote)
{
	const struct catalog_entry *base =
		catalog_newest(remote, CATALOG_USABLE, NULL);
	char node[NAME_NODE_MAX + 1];
	uint64_t log_bytes = 0;
	struct name n;

	if (base == NULL || en != catalog_newest(local, CATALOG_VERIFIED, NULL))
		return false;
	name_node(en->node, node);
	for (size_t i = 0; i < local->count; i++) {
		const struct catalog_entry *f = &local->entries[i];
		const struct catalog_entry *copy;

		if (catalog_is_usable(f) && !f->is_extra && !f->is_former &&
		    f->revision > base->revision)
			return false;
		if (!name_parse_changelog(f->name, &n) ||
		    strcmp(n.node, node) != 0 || n.revision <= base->revision ||
		    n.revision > en->revision)
			continue;
		copy = catalog_find(remote, f->name);
		if (copy == NULL)
			return false;
		log_bytes += copy->size;
	}
	return log_bytes >= 2 * en->size;
}
