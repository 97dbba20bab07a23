/* unsigned_files.c - tell old unsigned backups from those of another writer. */
#include "backup/changelog/unsigned_files.h"

#include "backup/archive/trust.h"
#include "util/base/shown.h"

/* Compare `at` with the node's first signed snapshot, or else with that of any
 * node, which is the first entry of `c`. */
static bool is_expected(const struct catalog *c, const char *node, int64_t at)
{
	if (c->count == 0 || at < c->entries[0].taken)
		return true;
	for (size_t i = 0; i < c->count; i++)
		if (c->entries[i].recipients.signer != 0 &&
		    strcmp(c->entries[i].node, node) == 0)
			return at < c->entries[i].taken;
	return false;
}

static void add(struct unsigned_files *u, const struct catalog *c,
                const char *name, const char *node, int64_t at,
                const char *reason)
{
	const bool is_unexpected = !is_expected(c, node, at);

	if (is_unexpected ? u->unexpected == 0 || at >= u->newest_at
	                  : c->count == 0 && at >= u->newest_at) {
		u->newest_at = at;
		STR_COPY(u->newest, name);
		STR_COPY(u->reason, reason);
	}
	u->count++;
	u->unexpected += is_unexpected;
}

void unsigned_files_count(struct unsigned_files *out,
                          const struct catalog *snapshots,
                          const struct changelog_index *logs)
{
	struct catalog since = *snapshots;
	struct name n;

	*out = (struct unsigned_files){ .count = 0 };
	for (; since.count > 0 && since.entries->recipients.signer == 0;
	     since.count--)
		since.entries++;
	out->has_signed = since.count > 0;
	for (size_t i = 0; i < snapshots->count; i++) {
		const struct catalog_entry *en = &snapshots->entries[i];

		if (en->kind == CATALOG_UNSIGNED)
			add(out, &since, en->name, en->node, en->taken,
			    en->note);
	}
	for (size_t i = 0; logs != NULL && i < logs->n_skipped; i++) {
		const struct changelog_index_skipped *s = &logs->skipped[i];

		if (s->why.sys == TRUST_UNSIGNED &&
		    name_parse_changelog(s->name, &n))
			add(out, &since, s->name, n.node, n.time, s->reason);
	}
}

const char *unsigned_files_describe(const struct unsigned_files *u,
                                    char out[UNSIGNED_FILES_TEXT])
{
	const size_t count = u->unexpected > 0 ? u->unexpected : u->count;

	if (!u->has_signed)
		(void)snprintf(out, UNSIGNED_FILES_TEXT, "no snapshot has a "
		               "known signer; the newest file is '%.300s': %s",
		               SHOWN_NAME(u->newest), u->reason);
	else if (u->unexpected == 0)
		(void)snprintf(out, UNSIGNED_FILES_TEXT, "%zu unauthenticated "
		               "file%s dated before the current signing key %s "
		               "ignored", count, count == 1 ? "" : "s",
		               count == 1 ? "is" : "are");
	else
		(void)snprintf(out, UNSIGNED_FILES_TEXT, "%zu file%s from an "
		               "unknown writer %s ignored; the newest is "
		               "'%.300s': %s", count, count == 1 ? "" : "s",
		               count == 1 ? "is" : "are",
		               SHOWN_NAME(u->newest), u->reason);
	return out;
}
