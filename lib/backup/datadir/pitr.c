/* pitr.c - try the paths to a recovery target until one works. */
#include "backup/datadir/pitr.h"

#include "backup/changelog/recovery_faults.h"
#include "backup/datadir/pitr_run.h"
#include "backup/datadir/time_parse.h"
#include "backup/datadir/time_scan.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"

static const struct cli_opt opts[] = {
	{ .name = "at", CLI_FIELD(pitr, at), .similar = "time target-time",
	  .arg = "TIME",
	  .help = "use the change log to recover the data as of this time: "
	  "14:32, \"2026-12-24 14:32:10\", RFC 3339, or an age such as 10m; "
	  "'latest' applies the whole log; with two snapshots, it applies to "
	  "the first" },
	{ .name = "revision", CLI_FIELD(pitr, revision), .similar = "rev",
	  .dflt = "0", .arg = "N", .max = INT64_MAX,
	  .help = "recover the data as of this etcd revision; 0 is the "
	  "newest" },
	{ .name = "timeline", CLI_FIELD(pitr, timeline), .arg = "ID",
	  .help = "use this timeline, such as the one before a restore; "
	  "'lifeboat snapshot list' and 'lifeboat log' show the IDs" },
	{ .name = NULL },
};

const struct cli_group pitr_group = { .opts = opts };

/* ---- the target ---- */

bool pitr_is_asked(const struct pitr *m)
{
	return m->at != NULL || m->revision != 0;
}

int pitr_request(const struct pitr *m, struct recovery_points_request *out,
                 struct err *e)
{
	char trimmed[TIME_SCAN_TEXT];
	const char *at = m->at != NULL ? time_scan_trim(m->at, trimmed) : NULL;

	*out = (struct recovery_points_request){
		.revision = m->revision, .timeline = m->timeline,
	};
	if (m->at != NULL && m->revision != 0)
		return err_set(e, ERR_USAGE,
		               "--at and --revision cannot be combined");
	/* The change log always ends slightly before now. */
	if (at == NULL || strcmp(at, CATALOG_LATEST) == 0 ||
	    strcmp(at, TIME_PARSE_NOW) == 0)
		return 0;
	return time_parse(at, clock_wall_ns() / CLOCK_MS, &out->at_ms, e);
}

int pitr_fix_time(struct pitr *m, char text[CLOCK_TEXT], struct err *e)
{
	struct recovery_points_request request;

	if (pitr_request(m, &request, e) < 0)
		return -1;
	if (request.at_ms != 0) {
		clock_format_ms(request.at_ms, text);
		m->at = text;
	}
	return 0;
}

/* ---- one attempt, which may return RECOVERY_FAULTS_AGAIN ---- */

static int load(struct pitr_run *j, struct err *e)
{
	if (pitr_replay_load(j, e) == 0)
		return 0;
	if (backup_ref_reject(j->ref, &j->base, e))
		return RECOVERY_FAULTS_AGAIN;
	return -1;
}

/* Older files add nothing to a snapshot that precedes the target.  They do not
 * help with a wrong key either. */
static bool has_base(const struct pitr_run *j)
{
	const struct recovery_points *m = &j->set->points;

	for (size_t i = 0; i < m->snapshots->count; i++)
		if (m->timelines.items[i].timeline == j->path.timeline &&
		    backup_set_is_base(&m->snapshots->entries[i],
		                       j->request.at_ms, j->request.revision))
			return true;
	return m->faults.snapshot.kind == ERR_REFUSED;
}

static int find_path(struct pitr_run *j, struct err *e)
{
	const int rc =
		recovery_path_find(&j->set->points, &j->request, &j->path, e);

	if (j->latest && (rc < 0 || !has_base(j)) &&
	    backup_set_deepen(j->set, rc < 0 ? e : NULL))
		return RECOVERY_FAULTS_AGAIN;
	if (rc < 0)
		return backup_set_miss(j->set, e);
	return j->path.found ? 0 : pitr_report_unreachable(j, e);
}

/* Can the caller read the target from the snapshot as it is? */
static bool is_plain(const struct pitr_run *j)
{
	return j->path.count == 0 && j->path.incomplete.kind == ERR_NONE &&
	       (recovery_points_wants_newest(&j->request) ||
	        (j->request.revision != 0 && j->m->looks_back));
}

/* The snapshot was read even for a refusal, so that its hint works. */
static int finish(struct pitr_run *j, struct err *e)
{
	int rc;

	if (j->path.incomplete.kind != ERR_NONE)
		return pitr_report_incomplete(j, e);
	pitr_report_source(j);
	if (is_plain(j))
		return 0;
	rc = pitr_replay_run(j, e);
	if (rc == 0)
		pitr_report_result(j);
	if (rc == 0 && j->m->out_time_ms != NULL)
		*j->m->out_time_ms = j->path.point.time_ms;
	return rc;
}

/* Encrypted files may reach the same state without the refused one. */
static int check_encryption(struct pitr_run *j, struct err *e)
{
	struct changelog_index *l = &j->set->points.changes;
	const struct changelog_index_chain *c = recovery_path_end(&j->path);
	const struct catalog_entry *base = j->path.base;
	const struct changelog_index_file *f;

	if (!recovery_points_wants_newest(&j->request))
		return 0;
	if (!base->recipients.encrypted) {
		if (backup_ref_check_plain(j->set, base->store, base->name,
		                           base->taken, e) == 0)
			return 0;
		return backup_ref_reject(j->ref, &j->base, e)
		       ? RECOVERY_FAULTS_AGAIN : -1;
	}
	f = c != NULL ? &l->files[c->first + c->count - 1] : NULL;
	if (f == NULL || (f->head.flags & CHANGELOG_FORMAT_ENCRYPTED) != 0 ||
	    backup_ref_check_plain(j->set, f->store, f->name, base->taken,
	                           e) == 0)
		return 0;
	l->opened = (size_t)(f - l->files);
	return recovery_faults_exclude_log(&j->set->points, e);
}

static int try_latest(struct pitr_run *j, struct err *e)
{
	const struct catalog_entry *base;
	int rc = find_path(j, e);

	if (rc != 0)
		return rc;
	base = j->path.base;
	j->timeline = base->timeline;
	backup_set_file(j->set, base->store, base->name, &j->base);
	rc = check_encryption(j, e);
	if (rc == 0 && !is_plain(j))
		rc = load(j, e);
	return rc != 0 ? rc : finish(j, e);
}

/* Unless --timeline is given, the changes come from the snapshot's own
 * timeline. */
static int try_named(struct pitr_run *j, struct err *e)
{
	const struct catalog_entry *en = backup_set_entry(j->set, &j->base);
	const int rc = load(j, e);

	if (rc == RECOVERY_FAULTS_AGAIN) {
		recovery_faults_report(&j->set->points, j->notice, NULL);
		if (backup_ref_file(j->ref, &j->base, e) < 0)
			return -1;
	}
	if (rc != 0)
		return rc;
	j->request.from = j->from;
	if (en != NULL && en->cluster_id != 0) {
		j->timeline = en->timeline;
		j->request.cluster_id = en->cluster_id;
		if (j->request.timeline == NULL)
			j->request.timeline = en->name;
	}
	if (find_path(j, e) < 0)
		return -1;
	return finish(j, e);
}

/* ---- the search ---- */

/* List the set for "latest".  *out is NULL if Lifeboat wrote the backups: the
 * search then decides, because it also knows the target and the change logs.
 * Otherwise it is the newest snapshot of another program. */
static int list_latest(struct backup_set *s, const struct catalog_entry **out,
                       struct err *e)
{
	const int rc = backup_set_find(s, NULL, out, e);

	if (!s->is_listed ||
	    catalog_newest(&s->snapshots, CATALOG_ELIGIBLE, NULL) == NULL)
		return rc;
	*out = NULL;
	return 0;
}

static int choose_base(struct pitr_run *j, struct err *e)
{
	const bool only_timeline = j->m->timeline != NULL &&
	                           !pitr_is_asked(j->m);
	const struct catalog_entry *foreign;

	if (j->ref->kind != BACKUP_NEWEST && only_timeline)
		return err_set(e, ERR_USAGE, "--timeline requires --at or "
		               "--revision, or 'latest' instead of '%s'",
		               j->ref->text);
	if (j->ref->kind != BACKUP_NEWEST)
		return backup_ref_file(j->ref, &j->base, e);
	if (list_latest(j->set, &foreign, e) < 0)
		return -1;
	j->latest = foreign == NULL;
	if (j->latest)
		return 0;
	if (only_timeline)
		return err_set(e, ERR_USAGE, "--timeline does not apply to the "
		               "snapshots of other programs");
	backup_set_file(j->set, foreign->store, foreign->name, &j->base);
	notice_send(j->notice, "using %s, the newest snapshot by its name; "
	            "it was not compared with the members",
	            SHOWN_NAME(foreign->name));
	return 0;
}

static uint64_t highest_revision(const struct timelines *t)
{
	uint64_t highest = 0;

	for (size_t i = 0; i < t->count; i++)
		if (t->list[i]->last > highest)
			highest = t->list[i]->last;
	return highest;
}

static int read_index(struct pitr_run *j, struct err *e)
{
	struct changelog_index *l = &j->set->points.changes;

	do {
		if (backup_set_index(j->set, j->identity, e) < 0)
			return -1;
	} while (!j->latest &&
	         !backup_set_has_logs(backup_set_entry(j->set, &j->base)) &&
	         backup_set_deepen(j->set, NULL));
	/* Building a database takes several passes over the change log. */
	l->downloads = !j->streams;
	if (j->m->out_highest != NULL)
		*j->m->out_highest =
			highest_revision(&j->set->points.timelines);
	return 0;
}

/* Each repetition excludes a file or lists older ones, so the loop ends. */
static int search(struct pitr_run *j, struct err *e)
{
	const struct database settings = *j->d;

	if (pitr_request(j->m, &j->request, e) < 0 || choose_base(j, e) < 0)
		return -1;
	if (!j->latest && !pitr_is_asked(j->m))
		return 0;
	while (read_index(j, e) == 0) {
		const int rc = j->latest ? try_latest(j, e) : try_named(j, e);

		if (rc != RECOVERY_FAULTS_AGAIN)
			return rc;
		database_close(j->d);
		*j->d = settings;
	}
	return -1;
}

/* Reach the target.  Unless that sets `j->fd` or fills `j->d->subset`, the
 * caller reads the snapshot `file` itself. */
static int resolve(struct pitr_run *j, struct snapshot_file *file,
                   struct err *e)
{
	struct backup_set alone = { .count = 0 };
	int rc;

	j->set = j->ref->set != NULL ? j->ref->set : &alone;
	j->path = (struct recovery_path)RECOVERY_PATH_INIT;
	j->fd = -1;
	rc = search(j, e);
	recovery_faults_report(&j->set->points, j->notice, rc < 0 ? e : NULL);
	*file = j->base;
	j->set = NULL;
	recovery_path_clear(&j->path);
	backup_set_forget(&alone);
	age_key_clear(&alone.keys);
	return rc;
}

int pitr_open(const struct pitr *m, const struct backup_ref *ref,
              const char *identity, notice_fn notice,
              struct snapshot_file *file, int *out_fd, struct err *e)
{
	do {
		struct database base = DATABASE_INIT;
		struct pitr_run j = {
			.m = m, .ref = ref, .identity = identity,
			.notice = notice, .d = &base,
		};
		const int rc = resolve(&j, file, e);

		database_close(&base);
		if (rc < 0)
			return -1;
		*out_fd = j.fd;
		if (j.fd >= 0 || m->skips_download ||
		    snapshot_file_open(file, identity, out_fd, e) == 0)
			return 0;
	} while (backup_ref_reject(ref, file, e));
	return -1;
}

int pitr_select(struct database *d, const struct backup_ref *ref,
                struct snapshot_file *file, struct err *e)
{
	struct pitr_run j = {
		.m = &d->in.target, .ref = ref, .identity = d->in.identity,
		.notice = d->in.notice, .d = d, .streams = true,
	};

	return resolve(&j, file, e);
}

int pitr_plan(struct backup_set *s, const char *timeline,
              struct pitr_plan *out, struct err *e)
{
	const struct recovery_points_request w = { .timeline = timeline };
	AUTO(recovery_path_clear) struct recovery_path path =
		RECOVERY_PATH_INIT;
	const struct catalog_entry *foreign;
	int rc;

	if (list_latest(s, &foreign, e) < 0 || backup_set_index(s, NULL, e) < 0)
		return -1;
	s->points.changes.own = NULL;
	rc = recovery_path_find(&s->points, &w, &path, e);
	s->points.changes.own = &s->keys;
	if (rc < 0)
		return backup_set_deepen(s, e) ? pitr_plan(s, timeline, out, e)
		                               : -1;
	if (!path.found)
		return err_set(e, ERR_MISSING, "no usable snapshot in '%s'",
		               s->label);
	*out = (struct pitr_plan){
		.base = path.base, .revision = path.point.revision,
		.chain = path.count > 0 ? path.parts[0].chain : NULL,
		.incomplete = path.incomplete,
	};
	return 0;
}
