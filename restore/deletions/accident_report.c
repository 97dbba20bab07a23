/* accident_report.c - print the warnings and notes about a burst. */
#include "restore/deletions/accident_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "restore/deletions/burst_command.h"
#include "restore/deletions/teardown.h"
#include "util/base/shell_quote.h"

enum { NAMED_MAX = 20 };                /* objects in one note */

/* ---- doubts ---- */

static void warn_gaps(const struct accident *a, bool may_exist)
{
	const struct burst *b = &a->burst;
	char from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	for (size_t i = a->log.n_gaps; i-- > 0; ) {
		const struct deletion_log_gap *g = &a->log.gaps[i];

		if ((g->after >= b->last && !may_exist) ||
		    g->last < a->from_revision ||
		    (a->from_revision == 0 &&
		     g->until_ms < b->first_ms - BURST_PAUSE_MS))
			continue;
		time_parse_format(g->from_ms, from);
		time_parse_format(g->until_ms, until);
		(void)fprintf(stderr, "warning: the change log has a gap "
		              "between %s and %s; objects that were changed or "
		              "deleted in it may be outdated or left out\n",
		              from, until);
	}
}

/* A controller may have replaced a Secret or a claim with an empty one.  Return
 * the first deletion of such an object, or NULL. */
static const struct deletion *deleted_twice(const struct accident *a,
                                            const struct record *r)
{
	const struct deletion *all;
	const size_t count = deletion_log_find(&a->log, r, &all);

	for (size_t i = 0; i < count; i++)
		if (!all[i].routine && burst_has(&a->burst, &all[i]) &&
		    all[i].first < (uint64_t)r->create_revision)
			return &all[i];
	return NULL;
}

/* `helm uninstall --keep-history` leaves the release in place. */
static void warn_uninstalled(const struct accident *a, const struct record *r,
                             const struct resource_key *n)
{
	const char *name = n->name + strlen(TEARDOWN_RELEASE);
	const char *version = strrchr(name, '.');
	struct buf command = BUF_INIT(BUF_MAX_LINE);
	char release[sizeof(n->name)], shown[ESCAPE_MAX];
	const struct deletion *all;
	const size_t count = deletion_log_find(&a->log, r, &all);

	if (count == 0 || all[count - 1].removed || version == NULL ||
	    version[1] != 'v' || !burst_has(&a->burst, &all[count - 1]))
		return;
	(void)snprintf(release, sizeof(release), "%.*s", (int)(version - name),
	               name);
	buf_puts(&command, "helm rollback ");
	shell_quote(&command, release);
	buf_puts(&command, " ");
	shell_quote(&command, version + 2);
	buf_puts(&command, " -n ");
	shell_quote(&command, n->space);
	(void)fprintf(stderr, "warning: Helm still lists a release as "
	              "uninstalled; after the restore, run:\n  %s\n",
	              escape_name(command.failed ? "helm rollback"
	                                         : command.data, shown));
	buf_close(&command);
}

static void warn_versions(const struct accident *a, struct deleted_objects *m)
{
	size_t twice = 0, newer = 0;

	for (size_t i = 0; i < m->d.view.count; i++) {
		const struct deletion *first;
		char title[ESCAPE_MAX];
		struct resource_key n;
		struct record r;

		keyspace_get(&m->d.view, i, &r);
		if (!burst_has_key(&a->burst, &a->log, &r) ||
		    !deleted_objects_is_selected(m, &r, &n))
			continue;
		if (teardown_is_release(&n))
			warn_uninstalled(a, &r, &n);
		newer += !teardown_is_routine(&n) &&
		         (uint64_t)r.mod_revision > m->d.view.revision;
		first = deleted_twice(a, &r);
		if (first != NULL && twice++ < NAMED_MAX)
			(void)fprintf(stderr, "warning: %s was deleted, "
			              "recreated and deleted again; using its "
			              "last version; for the earlier one, "
			              "select it with --revision %" PRIu64 "\n",
			              object_export_title(&r, title),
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

void accident_report_doubts(const struct accident *a, struct deleted_objects *m,
                            bool may_exist)
{
	warn_gaps(a, may_exist);
	if (a->burst.late)
		(void)fprintf(stderr, "warning: the deletions were recorded "
		              "late, so their times are unknown, and unrelated "
		              "deletions may be included\n");
	warn_versions(a, m);
}

/* ---- deletions in the history of a snapshot ---- */

struct history {
	struct deleted_objects *m;
	uint64_t created, first;
	size_t count;
};

static int count_deletion(void *arg, const struct keyspace_row *row,
                          struct err *e)
{
	const struct record r = { .key = row->key, .key_len = row->key_len };
	struct history *h = arg;
	const struct keyspace *view = &h->m->d.view;
	struct resource_key n;

	(void)e;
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

static bool is_left_out(const struct accident *a, struct deleted_objects *m,
                        const struct deletion *d, struct record *r,
                        struct resource_key *n)
{
	const size_t at = keyspace_find(&m->d.view, d->key, strlen(d->key));

	*r = (struct record){
		.key = (const unsigned char *)d->key, .key_len = strlen(d->key),
	};
	deletion_log_names(d, n);
	/* Kubernetes creates this account in every namespace. */
	if (d->routine || d->recreated != 0 ||
	    (strcmp(n->resource, "serviceaccounts") == 0 &&
	     strcmp(n->name, "default") == 0))
		return false;
	/* The view has the whole burst, except for Helm's uninstall hooks. */
	if (at == m->d.view.count)
		return a->versions.log == NULL || !burst_has(&a->burst, d) ||
		       !burst_is_in_scope(&a->scope, n);
	keyspace_get(&m->d.view, at, r);
	return m->ranks[at] == DELETED_OBJECTS_NOT &&
	       live_objects_look(&m->now, r, n) != LIVE_OBJECTS_YES;
}

/* Print the note `heading` if objects of the scope are left out. */
static int print_left_out(const struct accident *a, struct deleted_objects *m,
                          const struct query_args *q, const struct burst *b,
                          const struct burst_scope *scope, const char *heading,
                          struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_TEXT);
	char shown[ESCAPE_LINES_MAX];
	size_t count = 0;

	for (size_t i = 0; i < a->log.count; i++) {
		struct resource_key n;
		struct record r;

		if (!burst_has(b, &a->log.list[i]) ||
		    !is_left_out(a, m, &a->log.list[i], &r, &n) ||
		    !burst_is_in_scope(scope, &n))
			continue;
		if (count++ == 0)
			(void)fprintf(stderr, "note: %s:\n", heading);
		if (count <= NAMED_MAX)
			(void)fprintf(stderr, "  %s\n",
			              object_export_title(&r, shown));
	}
	if (count > NAMED_MAX)
		(void)fprintf(stderr, "  and %zu more\n", count - NAMED_MAX);
	burst_command_format(q, b, scope->space, &command);
	if (buf_check(&command, e) < 0)
		return -1;
	if (count > 0)
		(void)fprintf(stderr, "they may have been deleted on purpose; "
		              "review the plan of this command before you "
		              "confirm it:\n  %s\n",
		              escape_lines(command.data, shown));
	return 0;
}

int accident_report_others(struct accident *a, struct deleted_objects *m,
                           const struct query_args *q, uint64_t known,
                           struct err *e)
{
	const struct burst_scope everywhere = { .space = NULL };
	char time[TIME_PARSE_TEXT], heading[160];
	struct burst previous;

	if (a->burst.first == 0)
		return 0;
	(void)fflush(stdout);
	if (print_left_out(a, m, q, &a->surroundings, &everywhere,
	                   "these objects were deleted at about the same time, "
	                   "and are not included", e) < 0)
		return -1;
	burst_previous(&a->log, &a->scope, a->burst.first, &previous);
	if (a->from_revision != 0 || m->pick.name != NULL ||
	    previous.first == 0 || previous.first == known)
		return 0;
	if (burst_search(&a->log, &a->scope, a->burst.first, &previous, e) < 0)
		return -1;
	time_parse_format(previous.first_ms, time);
	(void)snprintf(heading, sizeof(heading), "these objects were deleted "
	               "earlier, from %s on, and are not included", time);
	return print_left_out(a, m, q, &previous, &a->scope, heading, e);
}
