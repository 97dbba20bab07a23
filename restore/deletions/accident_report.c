/* accident_report.c - print the warnings and notes about an accident. */
#include "restore/deletions/accident_report.h"

#include "restore/deletions/teardown.h"
#include "restore/deletions/undo_command.h"
#include "util/base/shell_quote.h"
#include "util/base/shown.h"
#include "util/cli/cli_hint.h"

enum { NAMED_MAX = 20 };                /* objects in one note */

/* ---- doubts ---- */

void accident_report_unsearched(const struct accident_search *a)
{
	const struct undo_flags *f = &a->choice.q->undo;
	const struct backups_log *l = &a->log.changes;

	if (f->from_revision != 0 && f->from_revision <= l->after)
		(void)fprintf(stderr, "warning: the change log begins after "
		              "revision %" PRIu64 "; earlier deletions are "
		              "left out\n", l->after);
	if (f->from_revision > l->newest || f->to_revision > l->newest)
		(void)fprintf(stderr, "warning: the backups end at revision %"
		              PRIu64 "; later deletions are left out\n",
		              l->newest);
	if (a->has_older && f->since == NULL)
		(void)fprintf(stderr, "note: deletions before %s are not "
		              "considered; --since includes them\n",
		              SHOWN_TIME_MS(a->log.since_ms));
}

static void warn_gaps(const struct accident_search *a, bool may_exist)
{
	const uint64_t first = a->choice.q->undo.from_revision;
	const struct accident *b = &a->choice.chosen;

	for (size_t i = a->log.changes.n_gaps; i-- > 0; ) {
		const struct backups_log_gap *g = &a->log.changes.gaps[i];

		if ((g->after >= b->last && !may_exist) ||
		    g->last < first ||
		    (first == 0 &&
		     g->until_ms < b->first_ms - ACCIDENTS_DOUBT_MS))
			continue;
		(void)fprintf(stderr, "warning: the change log has a gap "
		              "between %s and %s; objects that were changed or "
		              "deleted in it may be outdated or left out\n",
		              SHOWN_TIME_MS(g->from_ms),
		              SHOWN_TIME_MS(g->until_ms));
	}
}

/* A controller may have replaced a Secret or a claim with an empty one.  Return
 * the first deletion of such an object, or NULL. */
static const struct deletion *deleted_twice(const struct accident_search *a,
                                            const struct record *r)
{
	const struct deletion *all;
	const size_t count = deletion_log_find(&a->log, r, &all);

	for (size_t i = 0; i < count; i++)
		if (all[i].accident != NULL && !all[i].facts.is_routine &&
		    !all[i].is_undone &&
		    (all[i].is_chosen || a->choice.chosen.subject == NULL) &&
		    all[i].first < (uint64_t)r->create_revision)
			return &all[i];
	return NULL;
}

/* `helm uninstall --keep-history` leaves the release in place. */
static void warn_uninstalled(const struct accident_search *a,
                             const struct record *r,
                             const struct resource_key *n)
{
	const struct undo_flags *f = &a->choice.q->undo;
	const char *name = n->name + strlen(HELM_RECORD_PREFIX);
	const char *version = strrchr(name, '.');
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_LINE);
	char release[sizeof(n->name)];
	const struct deletion *all;
	const size_t count = deletion_log_find(&a->log, r, &all);

	if (count == 0 || all[count - 1].removed || version == NULL ||
	    version[1] != 'v' || !all[count - 1].is_chosen)
		return;
	(void)snprintf(release, sizeof(release), "%.*s", (int)(version - name),
	               name);
	buf_puts(&command, "helm rollback ");
	shell_quote(&command, release);
	buf_puts(&command, " ");
	shell_quote(&command, version + 2);
	buf_puts(&command, " -n ");
	shell_quote(&command, n->space);
	cli_hint_option(&command, "kubeconfig", f->kubeconfig);
	cli_hint_option(&command, "kube-context", f->context);
	(void)fprintf(stderr, "warning: Helm still lists a release as "
	              "uninstalled; after the restore, run:\n  %s\n",
	              SHOWN_LINES(command.failed ? "helm rollback"
	                                         : command.data));
}

static void warn_versions(const struct accident_search *a,
                          struct deleted_objects *m)
{
	size_t twice = 0, newer = 0;

	for (size_t i = 0; i < m->d.view.count; i++) {
		const struct record r = records_at(&m->d.view, i);
		const struct deletion *first;
		struct resource_key n;

		if (deletion_log_chosen(&a->log, &r) == NULL ||
		    !deleted_objects_is_selected(m, &r, &n))
			continue;
		if (helm_record_is(&n))
			warn_uninstalled(a, &r, &n);
		newer += !teardown_is_routine(&n) &&
		         (uint64_t)r.mod_revision > m->d.view.revision;
		first = deleted_twice(a, &r);
		if (first != NULL && twice++ < NAMED_MAX)
			(void)fprintf(stderr, "warning: %s was deleted, "
			              "recreated and deleted again; using its "
			              "last version; for the earlier one, "
			              "select it with --revision %" PRIu64 "\n",
			              SHOWN_OBJECT(&r),
			              first->first - 1);
	}
	if (twice > NAMED_MAX)
		(void)fprintf(stderr, "warning: the same applies to %zu more "
		              "objects\n", twice - NAMED_MAX);
	if (newer > 0)
		(void)fprintf(stderr, "note: objects that were created or "
		              "changed after the first deletion come back in "
		              "their last version\n");
}

void accident_report_doubts(const struct accident_search *a,
                            struct deleted_objects *m, bool may_exist)
{
	const struct deletion *start = a->choice.chosen.start;

	warn_gaps(a, may_exist);
	if (start != NULL && start->late && start->next != NULL)
		(void)fprintf(stderr, "warning: the times of the deletions are "
		              "unknown, so unrelated ones may be included\n");
	warn_versions(a, m);
}

/* ---- deletions in the history of a snapshot ---- */

struct history {
	struct deleted_objects *m;
	uint64_t created, first;
	size_t count;
};

static int count_deletion(void *arg, const struct keyspace_row *row,
                          struct err *)
{
	const struct record r = { .key = row->key, .key_len = row->key_len };
	struct history *h = arg;
	const struct keyspace *view = &h->m->d.view;
	struct resource_key n;

	if (!row->at.tombstone || row->at.main < h->created ||
	    row->at.main > view->revision ||
	    !selector_has(&h->m->pick, &r, &n) || teardown_is_routine(&n) ||
	    !etcd_prefix_has(h->m->reader->prefix, &r) ||
	    keyspace_find(view, r.key, r.key_len) < view->count)
		return 0;
	if (h->count++ == 0)
		h->first = row->at.main;
	return 0;
}

int accident_report_unlogged(struct deleted_objects *m, uint64_t created,
                             struct err *e)
{
	struct history h = { .m = m, .created = created };

	if (database_each_row(&m->d, count_deletion, &h, e) < 0)
		return -1;
	if (h.count == 0)
		(void)fprintf(stderr, "note: the change log does not have this "
		              "deletion, so any objects that were deleted "
		              "before their namespace are left out\n");
	else
		(void)fprintf(stderr, "warning: objects that were deleted "
		              "before their namespace are left out: at least "
		              "%zu; to include them, add --revision %" PRIu64
		              ", or give an older snapshot\n", h.count,
		              h.first - 1);
	return 0;
}

/* ---- other deletions ---- */

static bool is_left_out(struct deleted_objects *m, const struct deletion *d)
{
	const size_t at = keyspace_find(&m->d.view, d->key, d->key_len);
	struct resource_key n;
	struct record r = deletion_facts_key(d, &n);

	/* Kubernetes creates this account in every namespace. */
	if (d->recreated != 0 || d->facts.is_hook ||
	    (strcmp(n.resource, "serviceaccounts") == 0 &&
	     strcmp(n.name, "default") == 0))
		return false;
	if (at == m->d.view.count)
		return true;
	keyspace_get(&m->d.view, at, &r);
	return m->ranks[at] == DELETED_OBJECTS_NOT &&
	       live_objects_look(&m->now, &r, &n) != LIVE_OBJECTS_YES;
}

static int print_left_out(struct deleted_objects *m, const struct accident *one,
                          struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_TEXT);
	char id[ACCIDENTS_ID];
	size_t count = 0;

	for (const struct deletion *d = one->start; d != NULL; d = d->next) {
		struct resource_key n;
		const struct record r = deletion_facts_key(d, &n);

		if (!is_left_out(m, d))
			continue;
		if (count++ == 0)
			(void)fprintf(stderr, "note: these objects were "
			              "deleted %s are not included:\n",
			              one->start->is_chosen
			              ? "in the same accident, but"
			              : "separately, perhaps on purpose, and");
		if (count <= NAMED_MAX)
			(void)fprintf(stderr, "  %s\n", SHOWN_OBJECT(&r));
	}
	if (count > NAMED_MAX)
		(void)fprintf(stderr, "  and %zu more\n", count - NAMED_MAX);
	undo_command_undelete(m->query, NULL, &command);
	if (buf_check(&command, e) < 0)
		return -1;
	if (count > 0)
		(void)fprintf(stderr, "to restore them too, run this command "
		              "and review its plan:\n  %s --accident %s "
		              "--apply\n", SHOWN_LINES(command.data),
		              accidents_id(one, id));
	return 0;
}

static bool refers_to_namespace(const struct deleted_objects *m,
                                const struct accident *one)
{
	for (const struct deletion *d = one->start; d != NULL; d = d->next) {
		const size_t at = keyspace_find(&m->d.view, d->key, d->key_len);

		if (at < m->d.view.count && m->marks != NULL &&
		    m->marks[at] == DELETED_OBJECTS_MARK_SEPARATE)
			return true;
	}
	return false;
}

int accident_report_others(const struct accident_state *a,
                           struct deleted_objects *m, struct err *e)
{
	const struct accident_choice *c = &a->search.choice;

	if (c->ids == NULL || c->chosen.first == 0 ||
	    c->q->undo.to_namespace != NULL)
		return 0;
	for (size_t i = 0; i < c->all.count; i++) {
		const struct accident *one = &c->all.list[i];

		if ((one->start->is_chosen ||
		     (c->chosen.cause == ACCIDENT_NAMESPACE &&
		      (accident_state_is_neighbour(a, one) ||
		       refers_to_namespace(m, one)))) &&
		    print_left_out(m, one, e) < 0)
			return -1;
	}
	return 0;
}
