/* pitr.c - point-in-time recovery: replay the change log onto a snapshot. */
#include "backup/datadir/pitr.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/snapshot_file.h"
#include "backup/changelog/replay.h"
#include "backup/datadir/database.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/datadir/pitr_archive.h"
#include "backup/datadir/time_parse.h"
#include "backup/query/change_summary.h"
#include "util/base/clock.h"
#include "util/base/escape.h"

struct recovery {
	const struct pitr *m;
	notice_fn notice;
	struct recovery_points_request request;
	const struct backup_ref *ref;
	_Bool latest;                   /* the snapshot has to be chosen */
	const struct catalog *all;
	struct recovery_points *points;
	struct backup_set alone;        /* for a file that is in no set */
	struct recovery_points_path route;
	struct changelog_index_point point;
	struct snapshot_file base;
	struct timeline_id timeline;    /* recorded in the base snapshot */
	struct snapshot_file plain;     /* to use if nothing is replayed */
	_Bool is_plain;                 /* nothing needs to be replayed */
	struct database *d;             /* of the base snapshot */
	_Bool streams;                  /* replay only onto `d->subset` */
	_Bool omitted_changes;          /* see may_omit_changes() */
	uint64_t from;                  /* its revision */
	size_t later;                   /* the next file for later_file() */
	size_t unknown_leases;
};

_Bool pitr_is_asked(const struct pitr *m)
{
	return m->at != NULL || m->revision != 0;
}

int pitr_request(const struct pitr *m, struct recovery_points_request *out,
                 struct err *e)
{
	*out = (struct recovery_points_request){
		.revision = m->revision, .timeline = m->timeline,
		.chain = m->chain,
	};
	if (m->at != NULL && m->revision != 0)
		return err_set(e, ERR_USAGE,
		               "--at and --revision cannot be combined");
	/* The change log always ends slightly before now. */
	if (m->at == NULL || strcmp(m->at, CATALOG_LATEST) == 0 ||
	    strcmp(m->at, TIME_PARSE_NOW) == 0)
		return 0;
	return time_parse(m->at, clock_wall_ns() / CLOCK_MS, &out->at_ms,
	                  e);
}

int pitr_fix_time(struct pitr *m, char text[TIME_PARSE_TEXT], struct err *e)
{
	struct recovery_points_request request;

	if (pitr_request(m, &request, e) < 0)
		return -1;
	if (request.at_ms != 0) {
		time_parse_format(request.at_ms, text);
		m->at = text;
	}
	return 0;
}

/* ---- finding the target ---- */

static int find_route(struct recovery *j, struct err *e)
{
	const struct recovery_points_request *w = &j->request;
	const struct changelog_index_chain *c;

	if (recovery_points_find(j->points, w, &j->route, e) < 0)
		return -1;
	c = j->route.chain;
	if (c == NULL)
		return 0;
	if (pitr_is_asked(j->m))
		return changelog_index_find(&j->points->changes, c,
		                            w->at_ms != 0 ? w->at_ms
		                                          : INT64_MAX,
		                            j->route.to, &j->point, e);
	j->point.revision = c->last;
	j->point.time_ms = c->until_ms;
	return 0;
}

/* ---- reporting ---- */

/* The change after the target is shown so that the operator can confirm the
 * target. Skip lease renewals and events, which do not help with that. On
 * failure the immediate next change is shown, which is still correct. */
static void skip_routine(struct recovery *j)
{
	struct err unused = ERR_INIT;

	if (j->route.chain != NULL)
		(void)!change_summary_skip_routine(
			&j->points->changes, j->route.chain, &j->point, &unused);
}

static void report_choice(const struct recovery *j)
{
	const struct changelog_index_point *p = &j->point;
	char when[TIME_PARSE_TEXT] = "", next[TIME_PARSE_TEXT], what[2048];
	char id[TIMELINE_TEXT] = "", following[sizeof(what) + 64] = "";
	struct change_summary c;

	if (p->time_ms != 0)
		time_parse_format(p->time_ms, when);
	if (j->points->timelines.count > 1 && j->route.timeline != NULL &&
	    j->m->changes == NULL)
		(void)timeline_format(j->route.timeline->id, id);
	if (p->next.main != 0) {
		change_summary_read(&c, &p->next, p->record.data,
		                    p->record.len);
		change_summary_text(&c, what, sizeof(what));
		time_parse_format(p->next_ms, next);
		(void)snprintf(following, sizeof(following), "; next: %s %s",
		               next, what);
	}
	notice_send(j->notice, "revision %" PRIu64 "%s%s%s%s%s", p->revision,
	            when[0] != '\0' ? " of " : "", when,
	            id[0] != '\0' ? " on timeline " : "", id, following);
}

static void warn_uncertain(const struct recovery *j)
{
	const struct changelog_reader_late *late = &j->route.late;
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	if (late->last > j->point.revision) {
		time_parse_format(late->earliest_ms, from);
		time_parse_format(late->latest_ms, until);
		notice_send(j->notice, "warning: the result may lack changes "
		            "from before the requested time: revisions %"
		            PRIu64 " to %" PRIu64 " were recorded late, and "
		            "happened between %s and %s",
		            j->point.revision + 1, late->last, from, until);
		j->notice("hint: list them with 'lifeboat log', then select "
		          "one with --revision");
	}
	if (j->unknown_leases > 0)
		notice_send(j->notice, "warning: the TTL of %zu lease%s was "
		            "not recorded, and is set to %d s",
		            j->unknown_leases,
		            j->unknown_leases == 1 ? "" : "s", REPLAY_TTL);
}

int pitr_miss(const struct recovery_points_request *w, const char *where,
              struct err *e)
{
	char asked[TIME_PARSE_TEXT] = "the latest state";

	if (w->revision != 0)
		(void)snprintf(asked, sizeof(asked), "revision %" PRIu64,
		               w->revision);
	else if (w->at_ms != 0)
		time_parse_format(w->at_ms, asked);
	return err_set(e, ERR_MISSING, "%s: %s is outside the recovery window",
	               where, asked);
}

int pitr_refuse_timeline(const char *name, struct err *e)
{
	return err_set(e, ERR_USAGE, "--timeline requires --at or --revision, "
	               "or 'latest' instead of '%s'", name);
}

static int fail_unreachable(const struct recovery *j, const char *path,
                            struct err *e)
{
	const struct changelog_index *l = &j->points->changes;
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT], where[300];

	if (j->request.revision != 0 && l->count == 0) {
		(void)err_set(e, ERR_REFUSED,
		              "'%s': revision %" PRIu64 " is newer than the "
		              "snapshot, which is at revision %" PRIu64, path,
		              j->request.revision, j->from);
		return err_hint(e, "no change log is stored with the snapshot; "
		                "'lifeboat daemon run' records one");
	}
	(void)snprintf(where, sizeof(where), "'%.290s'", path);
	(void)pitr_miss(&j->request, where, e);
	if (l->count == 0)
		return err_hint(e, "no change log is stored with the snapshot; "
		                "'lifeboat daemon run' records one");
	for (size_t i = 0, shown = 0; i < l->count && shown < 3; i++) {
		const struct changelog_index_chain *c = &l->chains[i];

		if (j->route.timeline != NULL &&
		    j->route.timeline !=
		    recovery_points_timeline(j->points, c))
			continue;
		shown++;
		time_parse_format(c->from_ms, from);
		time_parse_format(c->until_ms, until);
		(void)err_hint(e, "the change log of %s covers %s (revision %"
		               PRIu64 ") to %s (revision %" PRIu64 ")", c->node,
		               from, c->after, until, c->last);
	}
	if (j->points->timelines.count > 1)
		(void)err_hint(e, "'lifeboat snapshot list' shows the other "
		               "timelines");
	return -1;
}

/* ---- replaying ---- */

/* An operator who names both a snapshot and a timeline vouches that they belong
 * together.  Rows that differ are refused in any case. */
static _Bool is_trusted(const struct recovery *j)
{
	if (j->m->changes != NULL)
		return j->m->trusted;
	return (!j->latest && j->m->timeline != NULL) ||
	       recovery_points_is_trusted(j->points, j->timeline,
	                                  j->route.chain);
}

static void hint_override(const struct recovery *j, char *out, size_t size)
{
	char id[TIMELINE_TEXT] = "ID";

	if (j->m->changes == NULL && j->route.timeline != NULL)
		(void)timeline_format(j->route.timeline->id, id);
	(void)snprintf(out, size, "if you know that they belong together, name "
	               "the snapshot of revision %" PRIu64 " and add --timeline"
	               " %s%s", j->from, id,
	               pitr_is_asked(j->m) ? "" : " --at latest");
}

/* Open the next change log after the target revision, to find lease TTLs in it.
 * If one cannot be opened, TTLs remain unknown, and warn_uncertain() reports
 * that. */
static _Bool later_file(void *arg, struct changelog_reader_input *out)
{
	struct recovery *j = arg;
	struct changelog_index *l = &j->points->changes;
	const struct changelog_index_chain *c = j->route.chain;
	struct err ignored = ERR_INIT;

	while (c != NULL && j->later < c->count) {
		size_t i = c->first + j->later++;

		if (l->files[i].head.after >= j->point.revision &&
		    changelog_index_input(l, i, out, &ignored) == 0)
			return 1;
	}
	return 0;
}

static int write_database(struct recovery *j, const struct replay_options *o,
                          int *out_fd, struct err *e)
{
	struct tempfile t = TEMPFILE_INIT;
	struct outfile out = OUTFILE_INIT;
	int rc = tempfile_open(&t, tempfile_dir(), e);

	if (rc == 0)
		rc = outfile_open(&out, t.fd, 0, "database", e);
	out.lazy = 1;
	if (rc == 0)
		rc = replay_write(o, &out, e);
	if (rc == 0)
		rc = database_done(j->d, e);
	if (rc == 0)
		rc = database_rewrite_add_digest(&out, e);
	outfile_close(&out);
	return tempfile_keep(&t, rc, out_fd, e);
}

static int replay(struct recovery *j, int *out_fd, struct err *e)
{
	struct replay_options o = {
		.base = &j->d->tree, .revision = j->point.revision,
		.own = j->points->changes.own,
		.later_file = later_file, .later_arg = j,
		.out_unknown_leases = &j->unknown_leases,
	};
	struct changelog_reader_input *files = NULL;
	char hint[160];
	int rc = 0;

	if (j->route.chain != NULL) {
		hint_override(j, hint, sizeof(hint));
		o.unmatched_hint = is_trusted(j) ? NULL : hint;
		rc = changelog_index_open(&j->points->changes, j->route.chain,
		                          j->from, o.revision, &files,
		                          &o.n_files, e);
	}
	o.files = files;
	if (rc == 0 && j->streams)
		rc = replay_subset(&o, &j->d->in.image, e);
	else if (rc == 0)
		rc = write_database(j, &o, out_fd, e);
	free(files);
	return rc;
}

/* Load the base snapshot, and read its revision from the database. */
static int load(struct recovery *j, const char *identity, struct err *e)
{
	if (j->streams) {
		if (database_stream(j->d, &j->base, e) < 0)
			return -1;
		j->from = j->d->in.image.sum.revision;
		return 0;
	}
	j->d->in.identity = identity;
	if (database_load_file(j->d, &j->base, j->notice, e) < 0)
		return -1;
	return replay_base(&j->d->tree, &j->from, e);
}

/* Replace *fd with an archive of it and the base snapshot's other entries. */
static int add_parts(const struct recovery *j, const char *identity, int *fd,
                     struct err *e)
{
	int base, whole = -1;
	int rc = snapshot_file_open(&j->base, identity, &base, e);

	if (rc == 0) {
		rc = pitr_archive_make(base, *fd, &whole, e);
		(void)close(base);
	}
	(void)close(*fd);
	*fd = whole;
	return rc;
}

static _Bool is_on_timeline(const struct recovery *j,
                            const struct catalog_entry *en)
{
	return j->points->timelines.items[en - j->all->entries].timeline ==
	       j->route.timeline;
}

/* Choose the snapshot to use if no changes are replayed: the oldest one that
 * contains the requested revision, else the newest verified one, else the
 * newest intact one. */
static const struct catalog_entry *find_plain(const struct recovery *j)
{
	static const unsigned verdicts[] = {
		CATALOG_CONFIRMED, 1U << VERDICT_UNPROVEN,
	};
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; j->request.revision != 0 && i < j->all->count; i++) {
		const struct catalog_entry *en = &j->all->entries[i];

		if (catalog_is_usable(en) && is_on_timeline(j, en) &&
		    en->revision >= j->request.revision &&
		    (best == NULL || en->revision < best->revision))
			best = en;
	}
	for (size_t i = 0; best == NULL && i < 2; i++)
		do
			best = catalog_newest(j->all, verdicts[i], best);
		while (best != NULL && !is_on_timeline(j, best));
	return best;
}

static void set_files(struct recovery *j, const struct catalog_entry *base,
                      const struct catalog_entry *plain)
{
	backup_set_file(j->ref->set, base->store, base->name, &j->base);
	backup_set_file(j->ref->set, plain->store, plain->name, &j->plain);
}

static void announce(const struct recovery *j)
{
	const struct changelog_index_chain *c = j->route.chain;

	if (j->ref->set->announces)
		notice_send(j->notice, "using %s%s%s", j->base.label,
		            c != NULL ? " and the change log of " : "",
		            c != NULL ? c->node : "");
}

/* Resolve "latest" to a snapshot of the selected timeline and the changes after
 * it. */
static int choose_latest(struct recovery *j, const char *path, struct err *e)
{
	const struct catalog_entry *plain, *base;
	char skipped[CATALOG_SKIPPED_MAX];

	if (find_route(j, e) < 0)
		return -1;
	plain = find_plain(j);
	if (plain == NULL)
		return err_set(e, ERR_MISSING, "'%s': the selected timeline "
		               "has no usable snapshot", path);
	/* Snapshots may be newer than a change log that has stopped. */
	j->is_plain = j->route.chain == NULL ? !pitr_is_asked(j->m)
	              : recovery_points_wants_newest(&j->request) &&
	                j->point.revision <= plain->revision;
	if (j->is_plain)
		j->route.chain = NULL;
	base = j->route.chain != NULL ? j->route.base : plain;
	if (recovery_points_wants_newest(&j->request) &&
	    j->m->timeline == NULL && catalog_skipped(j->all, base, skipped))
		notice_send(j->notice, "warning: %s", skipped);
	j->timeline = base->timeline;
	set_files(j, base, plain);
	announce(j);
	return 0;
}

/* Find the changes to replay onto the snapshot that the user named. Unless
 * --timeline is given, they come from the snapshot's own timeline. */
static int continue_named(struct recovery *j, const char *name, struct err *e)
{
	const struct catalog_entry *en = catalog_find(j->all, name);

	j->request.from = j->from;
	if (en != NULL && en->cluster_id != 0) {
		j->timeline = en->timeline;
		j->request.cluster_id = en->cluster_id;
		if (j->request.timeline == NULL)
			j->request.timeline = en->name;
	}
	return find_route(j, e);
}

/* List the snapshots and change logs of the reference's location. */
static int read_set(struct recovery *j, const char *identity, struct err *e)
{
	struct backup_set *s = j->ref->set != NULL ? j->ref->set : &j->alone;
	const struct catalog_entry *newest;

	j->all = &s->snapshots;
	j->points = &s->points;
	if (j->m->changes != NULL &&
	    changelog_index_add(&s->points.changes, j->m->changes, e) < 0)
		return -1;
	if (j->latest && backup_set_find(s, NULL, &newest, e) < 0)
		return -1;
	return backup_set_index(s, identity, e);
}

/* In a directory of another program, which has no change log, resolve
 * "latest" to the newest file. */
static int choose_foreign(struct recovery *j, struct err *e)
{
	const struct catalog_entry *en = catalog_newest_foreign(j->all, e);
	char shown[ESCAPE_MAX];

	if (en == NULL)
		return 0;
	if (j->m->timeline != NULL && !pitr_is_asked(j->m))
		return err_set(e, ERR_USAGE, "--timeline does not apply to the "
		               "snapshots of other programs");
	set_files(j, en, en);
	j->latest = 0;
	j->is_plain = !pitr_is_asked(j->m);
	notice_send(j->notice, "using %s, the newest snapshot by its name; "
	            "it was not compared with the members",
	            escape_name(en->name, shown));
	return 0;
}

/* Find the target and build its database. *out_fd is left unchanged if the
 * snapshot can be used as it is. */
static int recover(struct recovery *j, const char *path, const char *identity,
                   int *out_fd, struct err *e)
{
	if (read_set(j, identity, e) < 0)
		return -1;
	/* Building a database takes several passes over the change log. */
	j->points->changes.downloads = !j->streams;
	if (j->latest && choose_foreign(j, e) < 0)
		return -1;
	if (j->latest && choose_latest(j, path, e) < 0)
		return -1;
	if (j->is_plain)
		return 0;
	if (load(j, identity, e) < 0 ||
	    (!j->latest && continue_named(j, j->base.name, e) < 0))
		return -1;
	if (j->route.chain == NULL) {
		if (j->request.revision == 0 || j->request.revision > j->from)
			return fail_unreachable(j, path, e);
		if (j->m->looks_back)
			return 0;
		j->point.revision = j->request.revision;
	}
	if (replay(j, out_fd, e) < 0 ||
	    (j->m->whole && add_parts(j, identity, out_fd, e) < 0))
		return j->m->changes != NULL ? -1 : err_wrap(e, "'%s'", path);
	skip_routine(j);
	report_choice(j);
	warn_uncertain(j);
	return 0;
}

/* Plain "latest" falls back to the snapshot, with a warning, if the change log
 * is damaged or its key is missing. Any other failure may be temporary or
 * indicate a different history, so it remains an error. */
static _Bool may_omit_changes(const struct recovery *j, const struct err *e)
{
	const struct changelog_index_chain *c = j->route.chain;

	if (pitr_is_asked(j->m) || c == NULL || j->plain.store == NULL)
		return 0;
	return e->kind == ERR_CORRUPT ||
	       (e->kind == ERR_REFUSED && j->points->changes.own->count == 0 &&
	        (j->points->changes.files[c->first + c->count - 1].head.flags &
	         CHANGELOG_FORMAT_ENCRYPTED) != 0);
}

static uint64_t highest_revision(const struct timelines *t)
{
	uint64_t highest = 0;

	for (size_t i = 0; i < t->count; i++)
		if (t->list[i]->last > highest)
			highest = t->list[i]->last;
	return highest;
}

/* Reach the target. Unless that builds *out_fd or fills `j->d->subset`, the
 * snapshot to use is `j->plain`. */
static int resolve(struct recovery *j, const char *identity, int *out_fd,
                   struct err *e)
{
	const struct pitr *m = j->m;
	int rc;

	j->latest = j->ref->kind == BACKUP_NEWEST;
	if (pitr_request(m, &j->request, e) < 0)
		return -1;
	if (!j->latest) {
		if (m->timeline != NULL && !pitr_is_asked(m))
			return pitr_refuse_timeline(j->ref->text, e);
		if (backup_ref_file(j->ref, &j->base, e) < 0)
			return -1;
		j->plain = j->base;
		if (!pitr_is_asked(m))
			return 0;
	}
	rc = recover(j, j->ref->text, identity, out_fd, e);
	if (j->points->damage.kind != ERR_NONE)
		notice_send(j->notice, "warning: %s", j->points->damage.text);
	j->points->damage.kind = ERR_NONE;
	if (rc < 0 && may_omit_changes(j, e)) {
		notice_send(j->notice, "warning: using the snapshot without "
		            "the changes after it: %s", e->text);
		j->omitted_changes = 1;
		rc = 0;
	}
	if (m->out_highest != NULL)
		*m->out_highest = highest_revision(&j->points->timelines);
	buf_close(&j->point.record);
	backup_set_forget(&j->alone);
	age_key_clear(&j->alone.keys);
	return rc;
}

int pitr_open(const struct pitr *m, const struct backup_ref *ref,
              const char *identity, notice_fn notice,
              struct snapshot_file *file, int *out_fd, struct err *e)
{
	struct database base = DATABASE_INIT;
	struct recovery j = {
		.m = m, .ref = ref, .notice = notice, .d = &base,
		.point = CHANGELOG_INDEX_POINT_INIT,
	};
	int fd = -1, rc = resolve(&j, identity, &fd, e);

	database_close(&base);
	if (rc < 0)
		return -1;
	*file = fd < 0 ? j.plain : j.base;
	if (fd < 0 && !(m->skips_download && archive_source_is_remote(file)))
		return snapshot_file_open(file, identity, out_fd, e);
	*out_fd = fd;
	return 0;
}

int pitr_select(struct database *d, const struct backup_ref *ref,
                struct snapshot_file *file, struct err *e)
{
	struct recovery j = {
		.m = &d->in.target, .ref = ref, .notice = d->in.notice, .d = d,
		.point = CHANGELOG_INDEX_POINT_INIT, .streams = 1,
	};
	const struct database settings = *d;
	const int rc = resolve(&j, d->in.identity, NULL, e);

	if (j.omitted_changes) {
		database_close(d);
		*d = settings;
	}
	*file = j.plain;
	return rc;
}

_Bool pitr_reject(const struct backup_ref *ref,
                  const struct snapshot_file *file, const struct err *why)
{
	struct backup_set *s = ref->set;
	const struct catalog_entry *en =
		ref->kind != BACKUP_FILE ? backup_set_entry(s, file) : NULL;

	if (en == NULL || why->kind != ERR_CORRUPT || !catalog_is_usable(en))
		return 0;
	s->snapshots.entries[en - s->snapshots.entries].verdict =
		VERDICT_DAMAGED;
	notice_send(s->notice, "warning: %s", why->text);
	return 1;
}

int pitr_plan(struct backup_set *s, const char *timeline,
              struct pitr_plan *out, struct err *e)
{
	const struct backup_ref ref = backup_ref_in(s, NULL);
	struct recovery j = {
		.m = &(struct pitr){ .timeline = timeline }, .ref = &ref,
		.request.timeline = timeline, .latest = 1,
	};

	if (read_set(&j, NULL, e) < 0 || find_route(&j, e) < 0)
		return -1;
	*out = (struct pitr_plan){ .base = find_plain(&j) };
	if (out->base == NULL)
		return err_set(e, ERR_MISSING, "no usable snapshot in '%s'",
		               s->label);
	out->revision = out->base->revision;
	if (j.route.chain != NULL && j.route.to > out->revision)
		*out = (struct pitr_plan){
			.base = j.route.base, .chain = j.route.chain,
			.revision = j.route.to,
		};
	return 0;
}
