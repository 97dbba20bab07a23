/* deleted_state.c - choose the states that `undelete` compares. */
#include "restore/deletions/deleted_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "restore/deletions/accident_report.h"
#include "restore/deletions/dependents.h"
#include "restore/deletions/teardown.h"
#include "util/base/escape.h"

#define LATEST_HINT "repeat the command when the change log has caught up, " \
	"which takes seconds; without a running daemon, give 'latest' as the " \
	"first argument"

enum { TITLE = 200 };

/* ---- messages ---- */

static void format_title(const struct deletion_search *s, char out[TITLE])
{
	const struct selector *p = s->subject;
	const char *kind = s->key[0] != '\0' ? s->names.resource : p->word;
	const char *space = s->key[0] != '\0' ? s->names.space : p->space;
	char text[TITLE], shown[ESCAPE_MAX];

	if (strcmp(kind, "namespaces") == 0)
		(void)snprintf(text, TITLE, "namespace '%.63s'", p->name);
	else if (space == NULL || space[0] == '\0')
		(void)snprintf(text, TITLE, "%.50s/%.63s", kind, p->name);
	else
		(void)snprintf(text, TITLE, "%.50s/%.63s in namespace '%.63s'",
		               kind, p->name, space);
	(void)snprintf(out, TITLE, "%.199s", escape_name(text, shown));
}

static const char *format_time(int64_t ms, char out[TIME_PARSE_TEXT])
{
	if (ms == 0)
		return "an unknown time";
	time_parse_format(ms, out);
	return out;
}

static void report(const struct deleted_state *t, uint64_t revision)
{
	const struct deletion_search *s = &t->search;
	char title[TITLE], from[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];

	format_title(s, title);
	if (s->gone.changed && revision + 1 < s->gone.revision &&
	    t->accident.versions.log != NULL)
		(void)fprintf(stderr, "%s was deleted %s %s, after some of its "
		              "objects; using the state just before the first "
		              "deletion, at revision %" PRIu64 "\n", title,
		              s->gone.timed ? "at" : "before",
		              format_time(s->gone.time_ms, until), revision);
	else if (revision + 1 == s->gone.revision)
		(void)fprintf(stderr, "%s was deleted %s %s; using the state "
		              "just before, at revision %" PRIu64 "\n", title,
		              s->gone.timed ? "at" : "before",
		              format_time(s->gone.time_ms, until), revision);
	else
		(void)fprintf(stderr, "warning: %s was deleted between %s and "
		              "%s, where the backups have a gap; using the "
		              "state at revision %" PRIu64 ", which lacks any "
		              "changes made in the gap\n", title,
		              format_time(s->state_ms, from),
		              format_time(s->gone.time_ms, until), revision);
	if (s->exists)
		(void)fprintf(stderr, "note: it has been recreated since; "
		              "objects that exist again are left as they "
		              "are\n");
	if (s->exists && !t->query->undo.apply)
		(void)fprintf(stderr, "hint: if it was deleted again after the "
		              "newest backup, " LATEST_HINT "\n");
}

/* Report a burst that did not delete a whole namespace or CRD. */
static void report_objects(const struct deleted_state *t, uint64_t revision)
{
	const struct burst *b = &t->accident.burst;
	const char *space = t->accident.scope.space;
	char time[TIME_PARSE_TEXT], shown[ESCAPE_MAX];

	(void)fprintf(stderr, "objects%s%s%s were deleted %s %s; using the "
	              "state just before, at revision %" PRIu64 "\n",
	              space != NULL ? " in namespace '" : "",
	              space != NULL ? escape_name(space, shown) : "",
	              space != NULL ? "'" : "", b->late ? "before" : "at",
	              format_time(b->first_ms, time), revision);
}

static void report_earlier(const struct deletion_search *s)
{
	char title[TITLE], time[TIME_PARSE_TEXT];

	if (!s->earlier.changed)
		return;
	format_title(s, title);
	(void)fprintf(stderr, "note: %s was also deleted at %s; for the state "
	              "before that, add --revision %" PRIu64 "\n", title,
	              format_time(s->earlier.time_ms, time),
	              s->earlier.revision - 1);
}

static int fail_not_found(const struct deletion_search *s, struct err *e)
{
	const struct timelines_one *timeline = s->backups->timeline;
	char title[TITLE], time[TIME_PARSE_TEXT];
	const char *end = format_time(timeline != NULL ? timeline->until_ms : 0,
	                              time);

	format_title(s, title);
	if (s->gone.changed) {
		(void)err_set(e, ERR_MISSING, "%s was deleted by revision %"
		              PRIu64 ", and no backup has the state before "
		              "that", title, s->gone.revision);
	} else if (s->exists) {
		(void)err_set(e, ERR_MISSING, "no deletion of %s is recorded: "
		              "it exists in the newest backup, of %s", title,
		              end);
		(void)err_hint(e, "if it was deleted after that, " LATEST_HINT);
		if (strcmp(s->names.resource, "namespaces") == 0)
			(void)err_hint(e, "for a Pod or a Job, or if the "
			               "change log lacks the deletion, give "
			               "KIND/NAME or --at TIME");
	} else {
		(void)err_set(e, ERR_MISSING, "%s is not in the change log or "
		              "in any snapshot of this timeline", title);
		(void)err_hint(e, "check the spelling; the backups end at %s",
		               end);
	}
	if (s->backups->set->points.timelines.count > 1)
		(void)err_hint(e, "only the current timeline and its recorded "
		               "ancestors were searched; select another with "
		               "--timeline and an ID from 'lifeboat snapshot "
		               "list'");
	return -1;
}

/* ---- the search ---- */

static int choose_namespace(struct deleted_state *t, const char *name,
                            struct err *e)
{
	char kind[] = "namespaces", *argv[] = { kind };

	t->search.subject = &t->subject;
	if (selector_parse(&t->subject, 1, argv, NULL, e) < 0)
		return -1;
	t->subject.name = name;
	return 0;
}

/* Decide whose deletion to search for. */
static int choose_subject(struct deleted_state *t, const struct selector *pick,
                          struct err *e)
{
	if (pick->name == NULL)
		return choose_namespace(t, pick->space, e);
	t->subject = *pick;
	t->search.subject = &t->subject;
	return 0;
}

/* A backup that cannot be read may be a better one than the search finds. */
static void warn_unreadable(const struct catalog *all)
{
	char shown[ESCAPE_MAX];

	for (size_t i = 0; i < all->count; i++)
		if (catalog_is_unknown(&all->entries[i]))
			(void)fprintf(stderr, "warning: snapshot %s cannot be "
			              "read, and is not searched\n",
			              escape_name(all->entries[i].name, shown));
}

/* Return the revision that created the subject, or 0 unless it is live in the
 * state `m->d`. */
static uint64_t subject_created(const struct deletion_search *s,
                                struct deleted_objects *m)
{
	const size_t at = keyspace_find(&m->d.view, s->key, strlen(s->key));
	struct err unused = ERR_INIT;   /* deletion_search_run() reports it */
	struct record r;
	struct object o;

	if (at == m->d.view.count)
		return 0;
	keyspace_get(&m->d.view, at, &r);
	if (object_export_decrypt(m->reader, &r, &o, &unused) < 0 ||
	    teardown_has_begun(m->reader, &r, &s->names, &o))
		return 0;
	return (uint64_t)r.create_revision;
}

/* Open the objects of the burst.  Returns 0 if the change log does not have the
 * start of their container's deletion, or no state before it. */
static int open_burst(struct deleted_state *t, struct deleted_objects *m,
                      struct err *e)
{
	struct accident *a = &t->accident;
	struct deletion_search *s = &t->search;
	const struct deletion *container = &a->burst.container;
	int rc;

	if (a->burst.first == 0 || (!s->exists && container->first == 0))
		return 0;
	rc = accident_open(a, m, e);
	if (rc <= 0)
		return rc;
	if (container->first != 0) {
		STR_COPY(s->key, container->key);
		deletion_log_names(container, &s->names);
	}
	if (accident_select(a, m, e) < 0)
		return -1;
	if (subject_created(s, m) == 0) {
		accident_deselect(a, m);
		return 0;
	}
	s->found = true;
	s->gone = (struct deletion_search_point){
		.revision = container->first, .time_ms = container->first_ms,
		.changed = container->first != 0, .timed = !container->late,
	};
	return 1;
}

/* Follow the container alone: it may have been deleted in a gap, or have been
 * Terminating for longer than the part of the change log that was read. */
static int search_container(struct deleted_state *t, struct deleted_objects *m,
                            struct err *e)
{
	struct deletion_search *s = &t->search;
	struct accident *a = &t->accident;
	int rc;

	if (deletion_search_run(s, &m->now.d, &m->d, e) < 0)
		return -1;
	if (a->burst.first != 0 &&
	    (s->gone.revision <= a->burst.last ||
	     (!s->found && !s->gone.changed))) {
		if ((s->found &&
		     deletion_log_reach(&a->log, s->gone.revision, e) < 0) ||
		    accident_find(a, &m->pick, e) < 0)
			return -1;
		rc = open_burst(t, m, e);
		if (rc != 0)
			return rc;
		if (deletion_search_run(s, &m->now.d, &m->d, e) < 0)
			return -1;
	}
	a->burst = (struct burst){ .first = 0 };
	return s->found ? 0 : fail_not_found(s, e);
}

static int open_container(struct deleted_state *t, struct deleted_objects *m,
                          struct err *e)
{
	struct deletion_search *s = &t->search;
	struct accident *a = &t->accident;
	int rc = 0;

	if (deletion_search_start(s, &m->now.d, e) < 0 ||
	    accident_find(a, &m->pick, e) < 0)
		return -1;
	if (a->log.n_gaps == 0 || a->log.gaps[0].last < a->burst.last)
		rc = open_burst(t, m, e);
	if (rc == 0)
		rc = search_container(t, m, e);
	if (rc < 0 || (s->exists && accident_check_snapshots(a, m, e) < 0))
		return -1;
	if (rc > 0)
		accident_report_doubts(a, m, s->exists);
	else if (a->scope.space != NULL)
		return accident_report_unlogged(m, subject_created(s, m), e);
	return 0;
}

/* The burst serves only to name the other objects in it. */
static int open_object(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	struct deletion_search *s = &t->search;

	if (deletion_search_run(s, &m->now.d, &m->d, e) < 0)
		return -1;
	if (!s->found)
		return fail_not_found(s, e);
	if (m->pick.space == NULL && s->names.space[0] != '\0')
		m->pick.space = s->names.space;
	t->accident.scope.space = t->accident.log.space = m->pick.space;
	return s->gone.timed
	       ? accident_find_at(&t->accident, s->gone.revision, e) : 0;
}

static int open_last(struct deleted_state *t, struct deleted_objects *m,
                     struct err *e)
{
	const struct accident *a = &t->accident;
	struct deletion_search *s = &t->search;
	const bool single = m->pick.name != NULL &&
	                    a->scope.definition == NULL;

	if (choose_subject(t, &m->pick, e) < 0 ||
	    (single ? open_object(t, m, e) : open_container(t, m, e)) < 0 ||
	    deletion_search_earlier(s, subject_created(s, m), e) < 0)
		return -1;
	if (s->gone.revision != 0)
		report(t, m->d.view.revision);
	else
		report_objects(t, m->d.view.revision);
	report_earlier(s);
	backups_warn_of_fork(&t->backups, m->d.view.revision);
	return 0;
}

static int open_range(struct deleted_state *t, struct deleted_objects *m,
                      struct err *e)
{
	const struct undo_flags *s = &t->query->undo;
	struct accident *a = &t->accident;
	const uint64_t last = s->to_revision != 0 ? s->to_revision : UINT64_MAX;
	int rc;

	if (accident_find_range(a, s->from_revision, last, e) < 0)
		return -1;
	if (s->from_revision <= a->log.after)
		(void)fprintf(stderr, "warning: the change log begins after "
		              "revision %" PRIu64 "; earlier deletions are "
		              "left out\n", a->log.after);
	if (s->from_revision > a->log.newest || s->to_revision > a->log.newest)
		(void)fprintf(stderr, "warning: the backups end at revision %"
		              PRIu64 "; later deletions are left out\n",
		              a->log.newest);
	rc = a->burst.first != 0 ? accident_open(a, m, e) : 0;
	if (rc == 0) {
		(void)err_set(e, ERR_MISSING, "the recovery window has no "
		              "matching deletion in the selected revisions");
		return err_hint(e, "'lifeboat undelete --list' shows the "
		                "recent deletions");
	}
	if (rc < 0 || accident_select(a, m, e) < 0 ||
	    accident_check_snapshots(a, m, e) < 0)
		return -1;
	t->search.found = true;
	accident_report_doubts(a, m, true);
	report_objects(t, m->d.view.revision);
	return 0;
}

int deleted_state_open(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	struct secret_keys *keys = &m->reader->keys;
	struct accident *a = &t->accident;

	t->search.backups = &t->backups;
	t->search.reader = m->reader;
	t->backups.newest = &m->now.d;
	a->scope = (struct burst_scope){
		m->pick.space, dependents_definition(&m->pick),
	};
	if (burst_filter_install(&t->filter, &t->backups, m->reader, &a->scope,
	                         &t->query->undo, e) < 0 ||
	    backups_open_newest(&t->backups, &m->now.d, e) < 0 ||
	    secret_keys_load(keys, &m->now.d, NULL, e) < 0 ||
	    secret_keys_learn(keys, &m->pick, &m->now.d.view, e) < 0)
		return -1;
	warn_unreadable(t->backups.set->points.snapshots);
	a->log = (struct deletion_log){
		.backups = &t->backups, .reader = m->reader,
		.space = m->pick.space,
	};
	m->compared = true;
	if (deletion_log_open(&a->log, m->now.d.view.revision, e) < 0 ||
	    (t->query->undo.from_revision != 0 ? open_range(t, m, e)
	                                       : open_last(t, m, e)) < 0 ||
	    burst_filter_check(&t->filter, &m->d.view, e) < 0)
		return -1;
	return secret_keys_learn(keys, &m->pick, &m->d.view, e);
}

int deleted_state_report_others(struct deleted_state *t,
                                struct deleted_objects *m, struct err *e)
{
	const struct deletion_search_point *earlier = &t->search.earlier;

	return accident_report_others(&t->accident, m, t->query,
	                              earlier->changed ? earlier->revision : 0,
	                              e);
}

void deleted_state_close(struct deleted_state *t)
{
	accident_close(&t->accident);
	burst_filter_close(&t->filter);
}

/* ---- a state that the user chose ---- */

static int search_within(struct deleted_state *t, struct deleted_objects *m,
                         struct err *e)
{
	struct backups *b = &t->backups;

	b->identity = m->d.in.identity;
	b->timeline_name = m->d.in.target.timeline;
	/* With several timelines, `m->d` need not be on the current one. */
	if (b->set != NULL && backups_list(b, e) == 0 &&
	    (b->timeline_name != NULL || b->set->points.timelines.count == 1))
		t->search.backups = b;
	if (choose_namespace(t, m->pick.space, e) < 0)
		return -1;
	return deletion_search_within(&t->search, &m->d, e);
}

bool deleted_state_explain(struct deleted_objects *m,
                           const struct backup_ref *ref, struct err *e)
{
	struct deleted_state t = {
		.search.reader = m->reader,
		.backups.set = ref->kind == BACKUP_NEWEST ? ref->set : NULL,
	};
	const struct deletion_search *s = &t.search;
	struct err unused = ERR_INIT;   /* the caller has a general message */
	char title[TITLE];

	if (search_within(&t, m, &unused) < 0 || !s->gone.changed)
		return false;
	format_title(s, title);
	if (s->found)
		(void)err_set(e, ERR_MISSING, "%s was deleted at revision %"
		              PRIu64 "; retry with --revision %" PRIu64 "%s",
		              title, s->gone.revision, s->gone.revision - 1,
		              m->d.in.target.at != NULL ? " instead of --at"
		                                        : "");
	else
		(void)err_set(e, ERR_MISSING, "%s was deleted at or before "
		              "revision %" PRIu64 "; use an older snapshot",
		              title, s->gone.revision);
	return true;
}

/* ---- the live cluster ---- */

int deleted_state_check_live(const struct deleted_state *t,
                             struct deleted_objects *m, struct err *e)
{
	const struct deletion_search *s = &t->search;
	const struct keyspace *newest = &m->now.d.view;
	struct live_objects_details now;
	struct object_meta then;
	char title[TITLE];
	struct record r;
	struct object o;

	if (!s->exists)
		return accident_check_live(&t->accident, m, e);
	keyspace_get(newest, keyspace_find(newest, s->key, strlen(s->key)), &r);
	if (live_objects_describe(&m->now, &r, &now, e) < 0 ||
	    object_export_decrypt(m->reader, &r, &o, e) < 0)
		return -1;
	object_meta(&o, &then);
	/* A failed lookup is reported when the objects are chosen. */
	if (live_objects_is_unknown(now.state) ||
	    (now.state == LIVE_OBJECTS_YES && strcmp(now.uid, then.uid) == 0))
		return accident_check_live(&t->accident, m, e);
	format_title(s, title);
	(void)err_set(e, ERR_REFUSED, "%s is in the newest backup, but is "
	              "missing, Terminating or replaced in the cluster; "
	              "nothing was changed", title);
	(void)err_hint(e, "to restore its newest state, " LATEST_HINT);
	return err_hint(e, "for the state before the earlier deletion, add "
	                "--revision %" PRIu64, m->d.view.revision);
}
