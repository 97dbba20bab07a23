/* revert_source.c - the selected objects in the backups. */
#include "restore/revert/revert_source.h"

#include <search.h>

#include "backup/changelog/recovery_path.h"
#include "backup/datadir/database_open.h"
#include "backup/query/selector_filter.h"
#include "restore/deletions/deletion_log.h"
#include "restore/objects/helm_record.h"
#include "restore/objects/records.h"
#include "restore/revert/skipped_objects.h"

/* ---- the start ---- */

/* kube-system identifies the cluster.  The values of the other objects are
 * kept only if they can be reverted, or name a Helm revision to return to. */
static enum keyspace_keep keep_row(const void *arg, const struct record *r)
{
	const struct revert_source *src = arg;
	const enum keyspace_keep keep = src->matches.keep(src->matches.arg, r);
	const char *space = src->m.pick.space;
	struct resource_key n;

	if (etcd_prefix_is_marker(r))
		return KEYSPACE_ROW;
	if (keep == KEYSPACE_DROP &&
	    memmem(r->key, r->key_len, "/" HELM_RECORD_PREFIX,
	           sizeof(HELM_RECORD_PREFIX)) == NULL)
		return keep;
	(void)resource_key_parse(&n, r->key, r->key_len);
	if (helm_record_is(&n) && keep != KEYSPACE_ROW)
		return space == NULL || strcmp(space, n.space) == 0
		       ? KEYSPACE_ROW : KEYSPACE_KEY;
	if (keep == KEYSPACE_ROW && skipped_objects_is_state(&n) &&
	    resource_key_has_default_prefix(r->key, r->key_len))
		return KEYSPACE_KEY;
	return keep;
}

static int open_state(struct revert_source *src, struct database *d,
                      const struct backup_ref *ref, struct pitr target,
                      struct err *e)
{
	const struct keyspace_options o = {
		.revision = target.revision, .filter = { keep_row, src },
	};

	d->in.identity = src->q->s.backups.identity;
	d->in.target = target;
	if (database_open(d, ref, &o, print_notice, e) < 0 ||
	    database_check(d, e) < 0)
		return -1;
	return etcd_prefix_restrict(&src->q->prefix, &d->view, e);
}

/* ---- the end ---- */

struct logged_row {
	struct record record;           /* it points into `bytes` */
	bool is_deleted;
	unsigned char bytes[];
};

/* Keep the last row of each selected object that existed at the start, and of
 * Helm's records. */
static int keep_change(void *arg, const struct deletion_log_row *row,
                       struct err *e)
{
	const struct record *r = &row->record;
	struct revert_source *src = arg;
	struct logged_row *copy, **slot;

	if (!helm_record_is(&row->names) &&
	    (deleted_objects_index(&src->m, r) == src->m.d.view.count ||
	     keep_row(src, r) != KEYSPACE_ROW))
		return 0;
	copy = malloc(sizeof(*copy) + row->item->len);
	if (copy == NULL)
		return err_nomem(e);
	(void)memcpy(copy->bytes, row->item->value, row->item->len);
	(void)record_parse(&copy->record, copy->bytes, row->item->len);
	copy->is_deleted = row->item->revision.tombstone;
	slot = tsearch(copy, &src->changes, records_compare);
	if (slot == NULL) {
		free(copy);
		return err_nomem(e);
	}
	if (*slot != copy)
		free(*slot);
	*slot = copy;
	return 0;
}

/* Return the revision of `target` if it is certain and on the current timeline,
 * or else 0. */
static uint64_t find_revision(struct revert_source *src,
                              const struct pitr *target)
{
	struct recovery_path path = RECOVERY_PATH_INIT;
	struct recovery_points_request request;
	struct err unused = ERR_INIT;   /* open_state() reports it */
	uint64_t revision = 0;

	if (pitr_request(target, &request, &unused) == 0 &&
	    recovery_path_find(&src->backups.set->points, &request, &path,
	                       &unused) == 0 &&
	    path.found && path.timeline == src->backups.timeline &&
	    path.incomplete.kind == ERR_NONE && path.clock.outvoted == NULL &&
	    path.clock.late.last <= path.point.revision)
		revision = path.point.revision;
	recovery_path_clear(&path);
	return revision;
}

/* Return the revision that was reached, or 0 if the change log does not do. */
static uint64_t follow_log(struct revert_source *src, const struct pitr *end)
{
	const struct pitr start = src->q->s.target;
	const uint64_t revision = src->m.d.view.revision;
	struct backups_log log = { .backups = &src->backups };
	struct err unused = ERR_INIT;   /* open_state() reports it */

	if (src->q->refs[0].kind != BACKUP_NEWEST ||
	    !revert_source_has_log(src) ||
	    find_revision(src, &start) != revision)
		return 0;
	log.newest = find_revision(src, end);
	if (deletion_log_each_row(&log, revision, NULL, keep_change, src,
	                          &unused) < 0)
		return 0;
	return log.newest;
}

static int open_end(struct revert_source *src, struct err *e)
{
	const struct query_flags *s = &src->q->s;
	const struct pitr target = {
		.at = src->q->undo.until, .revision = src->q->undo.to_revision,
		.timeline = s->target.timeline,
	};
	struct backup_set *set = src->q->refs[0].set;
	uint64_t revision = follow_log(src, &target);

	if (revision != 0) {
		notice_send(print_notice, "the period ends at revision %"
		            PRIu64, revision);
	} else if (set == NULL) {
		return err_set(e, ERR_MISSING, "--until and --to-revision need "
		               "a change log next to '%s'",
		               src->q->refs[0].text);
	} else {
		const struct backup_ref newest = backup_ref_in(set, NULL);

		src->is_end_open = true;
		if (open_state(src, &src->end, &newest, target, e) < 0)
			return -1;
		revision = src->end.view.revision;
	}
	if (revision < src->m.d.view.revision)
		return err_set(e, ERR_USAGE, "the period ends at revision %"
		               PRIu64 ", before its start at revision %" PRIu64,
		               revision, src->m.d.view.revision);
	return 0;
}

bool revert_source_find_end(const struct revert_source *src,
                            const struct record *start, struct record *out)
{
	struct logged_row *const *row;

	if (src->is_end_open)
		return records_find(&src->end.view, start->key, start->key_len,
		                    out);
	row = tfind(start, &src->changes, records_compare);
	*out = row != NULL ? (*row)->record : *start;
	return row == NULL || !(*row)->is_deleted;
}

/* ---- both ---- */

int revert_source_open(struct revert_source *src, struct err *e)
{
	const struct query_flags *s = &src->q->s;
	struct deleted_objects *m = &src->m;

	m->query = src->q;
	m->reader = m->now.reader = &src->reader;
	src->backups.set = src->q->refs[0].set;
	src->backups.identity = s->backups.identity;
	src->has_end = src->q->undo.until != NULL ||
	        src->q->undo.to_revision != 0;
	src->matches = selector_filter_for(&m->pick, SELECTOR_FILTER_MATCHES);
	src->reader.secrets = true;
	if (query_args_select(src->q, &m->pick, e) < 0 ||
	    object_export_open(&src->reader, s, NULL, e) < 0 ||
	    open_state(src, &m->d, &src->q->refs[0], s->target, e) < 0 ||
	    (src->has_end && open_end(src, e) < 0) ||
	    secret_keys_load(&src->reader.keys, &m->d,
	                     src->is_end_open ? &src->end : NULL, e) < 0)
		return -1;
	src->reader.prefix = &src->q->prefix;
	return secret_keys_learn(&src->reader.keys, &m->pick, &m->d.view, e);
}

int revert_source_read(struct revert_source *src, const struct record *r,
                       struct json **out, struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;

	if (object_export_read(&src->reader, r, &one, e) < 0)
		return -1;
	if (one.lost.len > 0)
		return err_set(e, ERR_REFUSED,
		               "this version of Lifeboat cannot "
		               "decode %.*s", (int)strcspn(one.lost.data, "\n"),
		               one.lost.data);
	if (object_export_convert(&src->reader, &one, e) < 0)
		return -1;
	*out = one.json;
	one.json = NULL;
	return 0;
}

/* ---- the live versions ---- */

/* A log that cannot be listed is of no use for undoing the revert either. */
bool revert_source_has_log(struct revert_source *src)
{
	struct err unused = ERR_INIT;

	return src->backups.set != NULL &&
	       backups_list(&src->backups, &unused) == 0 &&
	       src->backups.timeline != NULL &&
	       src->backups.set->points.changes.count > 0;
}

struct live_search {
	struct revert_source *src;
	struct revert_plan *plan;
	size_t first;
};

/* The revision alone could be that of another timeline. */
static int find_step(void *arg, const struct deletion_log_row *row,
                     struct err *)
{
	const struct live_search *search = arg;
	const uint64_t revision = row->item->revision.main;

	if (skipped_objects_is_state(&row->names))
		return 0;
	for (size_t i = search->first; i < search->plan->count; i++) {
		struct revert_step *s = &search->plan->steps[i];

		if (strcmp(s->name, row->names.name) == 0 &&
		    strcmp(s->space, row->names.space) == 0 &&
		    revert_plan_is(s, row->names.resource) &&
		    revert_plan_revision(s->live) == revision)
			s->is_backed_up = backups_earliest(
				&search->src->backups, revision) <= revision;
	}
	return 0;
}

void revert_source_find_live(struct revert_source *src, struct revert_plan *p,
                             size_t first)
{
	struct backups_log log = { .backups = &src->backups };
	struct live_search search = { src, p, first };
	struct err unused = ERR_INIT;   /* the other versions are saved */
	uint64_t lowest = UINT64_MAX;

	if (src->q->undo.other_cluster || !revert_source_has_log(src))
		return;
	for (size_t i = first; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];
		const uint64_t revision = revert_plan_revision(s->live);

		if (s->state != REVERT_PENDING ||
		    backups_earliest(&src->backups, revision) >= revision)
			continue;
		if (revision < lowest)
			lowest = revision;
		if (revision > log.newest)
			log.newest = revision;
	}
	(void)!deletion_log_each_row(&log, lowest - 1, NULL, find_step, &search,
	                             &unused);
}

void revert_source_close(struct revert_source *src)
{
	tdestroy(src->changes, free);
	database_close(&src->end);
	deleted_objects_close(&src->m);
	object_export_close(&src->reader);
}
