/* upload.c - copy snapshots to a destination, and apply its retention
 * policy. */
#include "snapshotd/upload/upload.h"

#include "backup/archive/name.h"
#include "backup/catalog/lineage.h"
#include "backup/schedule/extra_snapshot.h"
#include "backup/store/local_store.h"
#include "snapshotd/conf/reserve.h"
#include "snapshotd/repository/changelog_retention.h"
#include "snapshotd/repository/node_backup.h"
#include "snapshotd/upload/pin_copy.h"
#include "snapshotd/upload/upload_run.h"
#include "util/base/log.h"
#include "util/base/wait.h"
#include "util/files/fd.h"

enum { TWIN_S = 300, ABANDONED_S = 24 * 3600 };

static void note_verified(struct upload *w, const struct catalog_entry *en)
{
	if (!en->ours || en->verdict != VERDICT_VERIFIED ||
	    en->taken <= w->out->verified)
		return;
	w->out->verified = en->taken;
}

bool upload_is_same(const struct catalog_entry *a,
                    const struct catalog_entry *b)
{
	return a->taken == b->taken && a->revision == b->revision &&
	       a->cluster_id == b->cluster_id && strcmp(a->node, b->node) == 0;
}

/* Several nodes may take a named snapshot in parallel, and one upload is
 * enough. */
static bool is_twin(const struct catalog_entry *remote,
                    const struct catalog_entry *en)
{
	return remote->verdict == VERDICT_VERIFIED && remote->cluster_id != 0 &&
	       remote->cluster_id == en->cluster_id &&
	       strcmp(remote->node, en->node) != 0 &&
	       llabs(remote->taken - en->taken) <= TWIN_S;
}

/* Upload the snapshot. Return 1 if another node has uploaded an equivalent one.
 * A name conflict is retried for a while, because the other node's upload may
 * still be in progress. */
static int write_copy(const struct upload *w, const struct catalog_entry *en,
                      int fd, struct err *e)
{
	struct wait end = wait_begin(WAIT_SAME_COPY);
	struct err ignored = ERR_INIT;  /* the upload's error is reported */
	struct catalog_entry remote;

	if (reserve_check_copy(w->s, w->to, en->size, e) < 0)
		return -1;
	do {
		if (store_put(w->to, en->name, fd, e) == 0)
			return 0;
		if (catalog_read_one(&remote, w->to, en->name, &ignored) < 0 ||
		    !remote.ours)
			continue;
		/* The upload has succeeded, and only its reply was lost. */
		if (e->kind == ERR_REMOTE && remote.size == en->size &&
		    upload_is_same(&remote, en))
			return 0;
		if (is_twin(&remote, en)) {
			(void)strcpy(w->out->twin_node, remote.node);
			w->out->twin_revision = remote.revision;
			return 1;
		}
		if (e->kind == ERR_REFUSED &&
		    strcmp(remote.node, en->node) == 0)
			return err_hint(e, "the destination keeps its snapshot "
			                "of revision %" PRIu64 "; save under "
			                "another name", remote.revision);
	} while (e->kind == ERR_REFUSED && e->cause != ERR_CAUSE_FULL &&
	         wait_more(&end));
	return -1;
}

/* Copy the deferred consistency result and the restore marker from the local
 * verification record to the destination, which must be usable without this
 * host. */
static int copy_record(const struct upload *w, const struct catalog_entry *en,
                       struct err *e)
{
	struct sidecar r;

	if (en->sidecar_size == 0)
		return 0;
	if (sidecar_read(&r, w->from, en->name, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (r.compared.by[0] != '\0' &&
	    sidecar_add(w->to, en->name, &r.compared, e) < 0)
		return -1;
	return r.restored == 0 ? 0 : sidecar_restored(w->to, en->name, e);
}

/* Copy a local snapshot, and return 1.  Return 0 if it was deleted after the
 * listing, or if another node has uploaded an equivalent one. */
static int copy_one(struct upload *w, const struct catalog_entry *en,
                    struct err *e)
{
	int rc = node_backup_is_withheld(w->s, w->from, en->name, e);
	AUTO_FD int fd = -1;

	if (rc < 0)
		return -1;
	if (rc > 0) {
		w->out->withheld = true;
		return err_set(e, ERR_REFUSED, "'%s' is not copied, because it "
		               "holds the cluster's keys and is not encrypted; "
		               "take a new snapshot", en->name);
	}
	if (store_open(w->from, en->name, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = write_copy(w, en, fd, e);
	if (rc < 0)
		return err_wrap(e, "copy '%s'", en->name);
	if (rc > 0)
		return 0;
	w->out->copied++;
	w->out->bytes += en->size;
	note_verified(w, en);
	if (en->pinned && pin_copy_add(w->to, en->name, e) < 0)
		return err_wrap(e, "pin '%s'", en->name);
	return copy_record(w, en, e) < 0 ? -1 : 1;
}

int upload_open(struct upload *w, struct err *e)
{
	if (local_store_open(&w->from, w->s->dir, e) < 0 ||
	    catalog_read(&w->local, w->from, e) < 0)
		return -1;
	return destinations_open(&w->to, w->s, w->dest, &settings_stop, e);
}

void upload_finish(struct upload *w, int rc, const struct err *e)
{
	w->out->ok = rc == 0;
	if (rc < 0)
		w->out->err = *e;
	prune_plan_clear(&w->plan);
	catalog_clear(&w->expected);
	catalog_clear(&w->local);
	catalog_clear(&w->remote);
	store_close(w->from);
	store_close(w->to);
}

void upload_one(const struct settings *s, const struct destination *p,
                const char *name, struct upload_result *out)
{
	struct upload w = { .s = s, .dest = p, .out = out };
	struct err e = ERR_INIT;
	const struct catalog_entry *en = NULL;
	int rc = upload_open(&w, &e);

	if (rc == 0)
		en = catalog_find(&w.local, name);
	if (rc == 0 && en == NULL)
		rc = err_set(&e, ERR_MISSING, "snapshot '%s' not found", name);
	if (rc == 0 && copy_one(&w, en, &e) < 0)
		rc = -1;
	upload_finish(&w, rc, &e);
}

int upload_fresh(struct upload *w, const char *name, struct err *e)
{
	const struct catalog_entry *en = upload_find(&w->local, name);
	struct store_item copy;

	if (en == NULL || !catalog_is_usable(en) ||
	    upload_find(&w->earlier, name) != NULL ||
	    store_stat(w->to, name, &copy, e) == 0 ||
	    (e->kind == ERR_MISSING && copy_one(w, en, e) >= 0))
		return 0;
	return e->cause == ERR_CAUSE_UNAVAILABLE ? -1 : 0;
}

/* ---- synchronising a destination ---- */

const struct catalog_entry *upload_find(const struct catalog *list,
                                        const char *name)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->entries[i].name, name) == 0)
			return &list->entries[i];
	return NULL;
}

/* Return true if the snapshot is to be skipped without an error: it holds the
 * cluster's keys unencrypted, so it must not leave this host, and a newer local
 * snapshot exists. */
static bool stays_local(const struct upload *w, const struct catalog_entry *en)
{
	struct err ignored = ERR_INIT;  /* the upload reports it */

	for (const struct catalog_entry *newer = en + 1;
	     newer < w->local.entries + w->local.count; newer++)
		if (newer->ours && !newer->is_extra &&
		    catalog_is_snapshot(newer))
			return node_backup_is_withheld(w->s, w->from, en->name,
			                               &ignored) == 1;
	return false;
}

/* A host that moves to another cluster may keep its snapshot directory. */
static bool is_own_cluster(const struct upload *w,
                           const struct timelines_one *one,
                           const struct timelines_one *current)
{
	for (size_t i = 0; i < w->remote.count; i++)
		if (w->remote.entries[i].cluster_id == one->cluster_id)
			return true;
	return one->cluster_id == current->cluster_id ||
	       lineage_has_node_files(one, current);
}

/* A destination never prunes the snapshots from before a restore, so it gets
 * only those that matter most.  `t` has the timelines of w->local. */
static bool belongs_there(const struct upload *w, const struct timelines *t,
                          const struct timelines_one *current,
                          const struct catalog_entry *en)
{
	const struct timelines_one *one =
		t->items[en - w->local.entries].timeline;

	if (!en->is_former && !en->restored)
		return !en->is_extra || en->pinned ||
		       (!w->dest->append_only &&
		        extra_snapshot_is_worth_copying(en, &w->local,
		                                        &w->remote));
	if (en->is_former &&
	    (lineage_replaced(t, one, current) == TIMELINES_UNRELATED ||
	     !is_own_cluster(w, one, current)))
		return false;
	return en->pinned || name_is_given(en->name) ||
	       en == catalog_newest_on(&w->local, t, one, CATALOG_USABLE);
}

/* Merge the local snapshots that the destination lacks into its listing. */
static int list_expected(struct upload *w, struct err *e)
{
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *current;
	struct catalog *all = &w->expected;
	size_t k = 0;

	if (catalog_timelines(&w->local, &t, e) < 0)
		return -1;
	current = lineage_current(&t);
	all->entries = calloc(w->local.count + w->remote.count + 1,
	                      sizeof(*all->entries));
	if (all->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < w->local.count; i++) {
		const struct catalog_entry *en = &w->local.entries[i];

		if (!en->ours || !catalog_is_snapshot(en) ||
		    en->verdict == VERDICT_DAMAGED ||
		    upload_find(&w->remote, en->name) != NULL ||
		    !belongs_there(w, &t, current, en) || stays_local(w, en))
			continue;
		while (k < w->remote.count &&
		       w->remote.entries[k].taken <= en->taken)
			all->entries[all->count++] = w->remote.entries[k++];
		all->entries[all->count++] = *en;
	}
	while (k < w->remote.count)
		all->entries[all->count++] = w->remote.entries[k++];
	return 0;
}

static int plan(struct upload *w, const struct catalog *list, struct err *e)
{
	const struct prune_plan_input in = {
		.settings = w->s, .rules = destinations_keep(w->s, w->dest),
		.list = list, .local = &w->local, .lacks_space = w->is_full,
	};

	prune_plan_clear(&w->plan);
	return prune_plan_make(&w->plan, &in, e);
}

/* Report what the destination holds for this node's timeline. */
static void note_contents(struct upload *w)
{
	const struct prune_scope *scope = &w->plan.scope;

	w->out->listed = true;
	w->out->data_lost = prune_scope_is_lost(scope);
	for (size_t i = 0; i < scope->list->count; i++)
		if (prune_scope_owner(scope, i) == PRUNE_SCOPE_OWN &&
		    upload_find(&w->remote, scope->list->entries[i].name))
			note_verified(w, &scope->list->entries[i]);
}

int upload_again(struct upload *w, const struct catalog_entry *en,
                 const char *reason, struct err *e)
{
	const int rc = copy_one(w, en, e);

	if (rc <= 0)
		return rc;
	w->out->tried_repair = true;
	w->out->repaired++;
	log_say(LOG_WARN_LINE, "copy-repaired",
	        LOG_TEXT("destination", destination_name(w->dest)),
	        LOG_TEXT("file", en->name), LOG_TEXT("reason", reason));
	return 0;
}

static int copy_or_repair(struct upload *w, const struct catalog_entry *en,
                          struct err *e)
{
	struct store_item copy;

	/* Look for a copy that the listing omits only after each snapshot. */
	if (w->to->is_partial &&
	    ((en->taken < w->to->since && !w->prunes) ||
	     store_stat(w->to, en->name, &copy, e) == 0))
		return 0;
	if (upload_find(&w->earlier, en->name) == NULL)
		return copy_one(w, en, e) < 0 ? -1 : 0;
	if (prune_plan_was_pruned(&w->plan, &w->remote, en))
		return 0;
	if (!w->may_repair) {
		w->out->postponed++;
		return 0;
	}
	return upload_again(w, en, "it was missing", e);
}

/* Copy the newest snapshot first, because a restore needs it most. Continue
 * after a refused snapshot, but stop if the destination is unreachable. */
static int copy_missing(struct upload *w, struct err *e)
{
	struct err one = ERR_INIT;
	int rc = 0;

	for (size_t i = w->local.count; i-- > 0; ) {
		const struct catalog_entry *en = &w->local.entries[i];

		if (upload_find(&w->remote, en->name) != NULL ||
		    !prune_plan_wants_copy(&w->plan, &w->remote, en))
			continue;
		w->out->has_extra |= en->is_extra;
		if (copy_or_repair(w, en, &one) == 0)
			continue;
		/* The destination is complete without an extra snapshot. */
		if (en->is_extra && !en->pinned) {
			log_say(LOG_WARN_LINE, "extra-failed",
			        LOG_TEXT("cause", err_word(one.kind)),
			        LOG_TEXT("error", ERR_TEXT(&one)));
			continue;
		}
		if (rc == 0)
			*e = one;
		rc = -1;
		if (one.kind != ERR_REFUSED)
			break;
	}
	return rc;
}

/* Return true if the remote snapshot `en` was taken before a restore of etcd.
 * Its local original may have been pruned, so look for any local snapshot of
 * the same node that is marked as predating a restore and is at least as
 * new. */
static bool predates_restore(const struct upload *w,
                             const struct catalog_entry *en)
{
	for (size_t i = 0; i < w->local.count; i++) {
		const struct catalog_entry *own = &w->local.entries[i];

		if (own->restored && own->cluster_id == en->cluster_id &&
		    own->taken >= en->taken &&
		    strcmp(own->node, en->node) == 0)
			return true;
	}
	return false;
}

static int copy_records(const struct upload *w, struct err *e)
{
	for (size_t i = 0; i < w->remote.count; i++) {
		const struct catalog_entry *en = &w->remote.entries[i];
		const struct catalog_entry *own =
			upload_find(&w->local, en->name);
		int rc = 0;

		if (!en->ours)
			continue;
		if (own != NULL && own->size == en->size &&
		    upload_is_same(own, en) &&
		    (en->sidecar_size == 0 || own->compared != en->compared ||
		     (own->restored && !en->restored)))
			rc = copy_record(w, own, e);
		else if (own == NULL && !en->restored &&
		         predates_restore(w, en))
			rc = sidecar_restored(w->to, en->name, e);
		if (rc < 0)
			return err_wrap(e, "the copy of '%s'", en->name);
	}
	return 0;
}

static int copy_pins(const struct upload *w, struct err *e)
{
	for (size_t i = 0; i < w->remote.count; i++) {
		const struct catalog_entry *en = &w->remote.entries[i];
		const struct catalog_entry *own =
			upload_find(&w->local, en->name);

		if (own != NULL && own->pinned && !en->pinned &&
		    pin_copy_add(w->to, en->name, e) < 0)
			return err_wrap(e, "pin '%s'", en->name);
	}
	return 0;
}

/* Remove the leftovers of interrupted uploads. Another host may still be
 * writing a recent one. */
static int remove_leftovers(const struct upload *w, struct err *e)
{
	for (size_t i = 0; i < w->remote.count; i++) {
		const struct catalog_entry *en = &w->remote.entries[i];

		if (en->kind == CATALOG_LEFTOVER &&
		    w->plan.now - en->mtime > ABANDONED_S &&
		    store_remove(w->to, en->name, e) < 0 &&
		    e->kind != ERR_MISSING)
			return err_wrap(e, "delete '%s'", en->name);
	}
	return 0;
}

/* List the destination again, so that only the copies that it really holds can
 * replace older ones. */
static int prune(struct upload *w, struct err *e)
{
	uint64_t logs = 0;

	catalog_clear(&w->remote);
	if (catalog_read_copies(&w->remote, w->to, &w->expected, e) < 0 ||
	    plan(w, &w->remote, e) < 0 ||
	    prune_plan_apply(&w->plan, w->to, &w->out->removed, e) < 0 ||
	    remove_leftovers(w, e) < 0)
		return -1;
	/* Otherwise a repair would upload the deleted logs again. */
	if (w->plan.shortens_window &&
	    w->out->logs_needed_from < w->plan.now - PRUNE_PLAN_WINDOW_S)
		w->out->logs_needed_from = w->plan.now - PRUNE_PLAN_WINDOW_S;
	return changelog_retention_remove(w->s, w->to, &w->plan, &logs, e);
}

static int copy_all(struct upload *w, struct err *e)
{
	if (copy_missing(w, e) < 0 || copy_pins(w, e) < 0)
		return -1;
	return copy_records(w, e);
}

/* The expired copies may free enough space. */
static int prune_and_copy(struct upload *w, struct err *e)
{
	if (prune(w, e) < 0)
		return -1;
	catalog_clear(&w->remote);
	if (catalog_read_copies(&w->remote, w->to, &w->local, e) < 0 ||
	    plan(w, &w->expected, e) < 0)
		return -1;
	return copy_all(w, e);
}

int upload_synchronise(struct upload *w, struct err *e)
{
	int rc;

	/* Without a snapshot, this node cannot know which files are its own. */
	if (catalog_cluster_id(&w->local) == 0)
		return 0;
	if (list_expected(w, e) < 0 || plan(w, &w->expected, e) < 0 ||
	    changelog_retention_own_end(w->s, &w->plan,
	                                &w->out->logs_needed_from, e) < 0)
		return -1;
	note_contents(w);
	rc = copy_all(w, e);
	if (w->dest->append_only || (rc < 0 && e->cause != ERR_CAUSE_FULL))
		return rc;
	/* Pins and records are small, and may still fit. */
	if (rc < 0 && (copy_pins(w, e) < 0 || copy_records(w, e) < 0) &&
	    e->cause != ERR_CAUSE_FULL)
		return -1;
	if (rc == 0)
		return w->prunes || w->is_full ? prune(w, e) : 0;
	for (int i = 0;
	     i <= PRUNE_PLAN_PASSES && rc < 0 && e->cause == ERR_CAUSE_FULL;
	     i++) {
		w->is_full = i > 0;
		rc = prune_and_copy(w, e);
	}
	if (rc < 0 && e->cause == ERR_CAUSE_FULL && !disk_space_was_short(e))
		return err_hint(e, "no more copies can be pruned; add space, "
		                "or shorten the destination's 'retention'");
	return rc;
}
