/* diagnosis_backups.c - reads what this host's backups know about etcd: the
 * addresses of the members, and whether it has restarted empty. */
#include <err.h>

#include "backup/archive/manifest.h"
#include "backup/archive/snapshot_parts.h"
#include "backup/catalog/timeline_select.h"
#include "backup/changelog/recovery_points.h"
#include "backup/source/location.h"
#include "backup/store/local_store.h"
#include "restore/doctor/diagnosis.h"

struct backups {
	struct store *store;            /* NULL: the host has no directory */
	struct catalog list;
	struct err why;                 /* they cannot be read */
};
#define BACKUPS_INIT { .list = CATALOG_INIT, .why = ERR_INIT }

static int open_backups(struct backups *b)
{
	const struct location_options defaults = { .config = NULL };
	char dir[PATH_MAX];

	if (location_dir(&defaults, dir, &b->why) < 0)
		return -1;
	if (local_store_open(&b->store, dir, &b->why) < 0)
		return b->why.kind == ERR_MISSING ? 0 : -1;
	return catalog_read(&b->list, b->store, &b->why);
}

static void close_backups(struct backups *b, int rc)
{
	if (rc < 0)
		warnx("warning: this host's backups are not examined: %s",
		      ERR_BRIEF(&b->why));
	catalog_clear(&b->list);
	store_close(b->store);
}

/* The directory may also have copies of another cluster's snapshots, whose
 * members can have the same names. */
static bool is_from_here(const struct manifest *m, const char *member)
{
	char host[256] = "";

	(void)gethostname(host, sizeof(host) - 1);
	return m->host != NULL && strcmp(m->host, host) == 0 &&
	       m->member_name != NULL && strcmp(m->member_name, member) == 0;
}

/* A snapshot has no endpoint for a member that was down at the time. */
static int add_newest(const struct catalog *c, const struct diagnosis *d,
                      bool former, struct strvec *out, struct err *e)
{
	for (size_t n = c->count; out->count == 0 && n-- > 0;) {
		const struct catalog_entry *en = &c->entries[n];
		AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;

		if (en->kind != CATALOG_ARCHIVE || !en->ours)
			continue;
		if (snapshot_parts_stored_manifest(en->store, en->name, &m,
		                                   e) < 0)
			return -1;
		if (!is_from_here(&m, d->members[0].name) ||
		    (former && m.member_count <= d->voters))
			continue;
		for (size_t i = 0; i < m.member_count; i++) {
			const char *text = former ? m.members[i].name
			                          : m.members[i].endpoint;

			if (m.members[i].id != m.member_id && text != NULL)
				strvec_add(out, "%s", text);
		}
	}
	return strvec_check(out, e);
}

void diagnosis_backups_members(const struct diagnosis *d, bool former,
                               struct strvec *out)
{
	struct backups b = BACKUPS_INIT;
	int rc = open_backups(&b);

	if (rc == 0)
		rc = add_newest(&b.list, d, former, out, &b.why);
	close_backups(&b, rc);
}

static void report_loss(struct diagnosis *d, const struct timelines *t,
                        const struct timelines_one *lost)
{
	const struct timelines_one *before = timeline_select_before(t, lost);
	struct err loss = ERR_INIT;
	char id[TIMELINE_TEXT] = "";

	if (before != NULL)
		buf_printf(&d->recoverable, "from this host's backups: "
		           "timeline %s, up to revision %" PRIu64 "\n",
		           timeline_format(before->id, id), before->last);
	if (timeline_select_check_loss(t, &loss) == 0)
		return;
	diagnosis_add(d, NULL, CAUSE_DATA_LOST, "%s", ERR_TEXT(&loss));
	diagnosis_about(d, id);
}

/* A restore changes the cluster ID, a replacement the member ID, and a snapshot
 * from the old leader the member list.  The daemon may not have recorded that
 * yet. */
static int check_loss(struct diagnosis *d, size_t count,
                      const struct recovery_points *all, struct err *e)
{
	const struct timelines_one *lost =
		timeline_select_lost(&all->timelines);
	AUTO(manifest_clear) struct manifest empty = MANIFEST_INIT;
	const struct catalog_entry *en;

	if (lost == NULL)
		return 0;
	en = &all->snapshots->entries[lost->newest - all->timelines.items];
	if (snapshot_parts_stored_manifest(en->store, en->name, &empty, e) < 0)
		return -1;
	for (size_t i = 0; i < count && empty.member_count >= d->voters; i++)
		if (d->members[i].is.cluster_id == lost->cluster_id &&
		    d->members[i].is.member_id == empty.member_id)
			report_loss(d, &all->timelines, lost);
	return 0;
}

void diagnosis_backups_check_loss(struct diagnosis *d, size_t count)
{
	struct recovery_points all = RECOVERY_POINTS_INIT;
	struct backups b = BACKUPS_INIT;
	int rc = open_backups(&b);

	if (rc == 0 && b.list.count > 0 &&
	    (recovery_points_read(&all, b.store, &b.list, &b.why) < 0 ||
	     check_loss(d, count, &all, &b.why) < 0))
		rc = -1;
	recovery_points_clear(&all);
	close_backups(&b, rc);
}
