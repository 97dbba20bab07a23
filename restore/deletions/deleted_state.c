/* deleted_state.c - choose the states that `undelete` compares. */
#include "restore/deletions/deleted_state.h"

#include "restore/deletions/accident_list.h"
#include "restore/deletions/accident_report.h"
#include "restore/deletions/dependents.h"
#include "restore/deletions/teardown.h"
#include "restore/deletions/undo_command.h"
#include "restore/objects/records.h"
#include "util/base/shown.h"
#include "util/base/str.h"

enum { TITLE = 200 };

/* ---- messages ---- */

#define SHOWN_SUBJECT(s) title_of(s, (char[TITLE]){})
static const char *title_of(const struct deletion_search *s, char out[TITLE])
{
	const struct selector *p = s->subject;
	const char *kind = s->key[0] != '\0' ? s->names.resource : p->word;
	const char *space = s->key[0] != '\0' ? s->names.space : p->space;
	char text[TITLE];

	if (strcmp(kind, "namespaces") == 0)
		(void)snprintf(text, TITLE, "namespace '%.63s'", p->name);
	else if (space == NULL || space[0] == '\0')
		(void)snprintf(text, TITLE, "%.50s/%.63s", kind, p->name);
	else
		(void)snprintf(text, TITLE, "%.50s/%.63s in namespace '%.63s'",
		               kind, p->name, space);
	(void)snprintf(out, TITLE, "%.199s", SHOWN_NAME(text));
	return out;
}

#define SHOWN_WHEN(ms) ((ms) != 0 ? SHOWN_TIME_MS(ms) : "an unknown time")

static void report(const struct deleted_state *t, uint64_t revision)
{
	const struct deletion_search *s = &t->search;
	const char *title = SHOWN_SUBJECT(s);
	const char *until = SHOWN_WHEN(s->gone.time_ms);

	if (s->gone.changed && revision + 1 < s->gone.revision &&
	    t->accident.search.choice.chosen.first != 0)
		(void)fprintf(stderr, "%s was deleted %s %s, after some of its "
		              "objects; using the state just before the first "
		              "deletion, at revision %" PRIu64 "\n", title,
		              s->gone.timed ? "at" : "before", until, revision);
	else if (revision + 1 == s->gone.revision)
		(void)fprintf(stderr, "%s was deleted %s %s; using the state "
		              "just before, at revision %" PRIu64 "\n", title,
		              s->gone.timed ? "at" : "before", until, revision);
	else
		(void)fprintf(stderr, "warning: %s was deleted between %s and "
		              "%s, where the backups have a gap; using the "
		              "state at revision %" PRIu64 ", which lacks any "
		              "changes made in the gap\n", title,
		              SHOWN_WHEN(s->state_ms), until, revision);
	if (s->exists)
		(void)fprintf(stderr, "note: it has been recreated since; "
		              "objects that exist again are left as they "
		              "are\n");
	if (s->exists && !t->query->undo.apply)
		(void)fprintf(stderr, "hint: if it was deleted again after the "
		              "newest backup, " ACCIDENT_STATE_HINT "\n");
}

/* Report an accident that did not delete a whole namespace or CRD. */
static void report_objects(const struct deleted_state *t, uint64_t revision)
{
	const struct accident *b = &t->accident.search.choice.chosen;
	const bool late = b->start != NULL && b->start->late;
	const char *space = t->accident.search.space;

	(void)fprintf(stderr, "objects%s%s%s were deleted %s %s; using the "
	              "%s, at revision %" PRIu64 "\n",
	              space != NULL ? " in namespace '" : "",
	              space != NULL ? SHOWN_NAME(space) : "",
	              space != NULL ? "'" : "", late ? "before" : "at",
	              SHOWN_WHEN(late ? b->last_ms : b->first_ms),
	              late ? "last known state" : "state just before",
	              revision);
}

static void report_earlier(const struct deletion_search *s)
{
	if (!s->earlier.changed)
		return;
	(void)fprintf(stderr, "note: %s was also deleted at %s; for the state "
	              "before that, add --revision %" PRIu64 "\n",
	              SHOWN_SUBJECT(s), SHOWN_WHEN(s->earlier.time_ms),
	              s->earlier.revision - 1);
}

static int fail_not_found(const struct deletion_search *s, struct err *e)
{
	const struct timelines_one *timeline = s->backups->timeline;
	const char *end = SHOWN_WHEN(timeline != NULL ? timeline->until_ms : 0);
	const char *title = SHOWN_SUBJECT(s);

	if (s->gone.changed) {
		(void)err_set(e, ERR_MISSING, "%s was deleted by revision %"
		              PRIu64 ", and no backup has the state before "
		              "that", title, s->gone.revision);
	} else if (s->exists) {
		(void)err_set(e, ERR_MISSING, "no deletion of %s is recorded: "
		              "it exists in the newest backup, of %s", title,
		              end);
		(void)err_hint(e, "if it was deleted after that, "
		               ACCIDENT_STATE_HINT);
		if (strcmp(s->names.resource, "namespaces") == 0)
			(void)err_hint(e, "for a Pod, a Job or another routine "
			               "deletion, give KIND/NAME or --at TIME");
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

/* A backup that cannot be read may be a better one than the search finds. */
static void warn_unreadable(const struct catalog *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (catalog_is_unknown(&all->entries[i]))
			(void)fprintf(stderr, "warning: snapshot %s cannot be "
			              "read, and is not searched\n",
			              SHOWN_NAME(all->entries[i].name));
}

/* Return the revision that created the subject, or 0 unless it is live in the
 * state `m->d`. */
static uint64_t subject_created(const struct deletion_search *s,
                                struct deleted_objects *m)
{
	struct err unused = ERR_INIT;   /* deletion_search_run() reports it */
	struct record r;

	if (!records_find(&m->d.view, s->key, strlen(s->key), &r) ||
	    teardown_has_begun(m->reader, &r, &s->names, &unused) != 0)
		return 0;
	return (uint64_t)r.create_revision;
}

/* Open the chosen objects.  Returns 0 if the change log does not have the start
 * of the subject's deletion, or no state before it. */
static int open_chosen(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	const struct accident_choice *c = &t->accident.search.choice;
	const struct deletion *subject = c->chosen.subject;
	struct deletion_search *s = &t->search;
	int rc;

	/* The history in a snapshot may have a later state. */
	if (subject != NULL && subject->is_inferred && c->ids == c->text)
		return 0;
	rc = accident_state_open(&t->accident, m, e);
	s->found = rc > 0;
	if (rc <= 0 || subject == NULL || subject->is_inferred)
		return rc;
	str_copy_upto(s->key, sizeof(s->key), subject->key, subject->key_len);
	(void)deletion_facts_key(subject, &s->names);
	s->gone = (struct deletion_search_point){
		.revision = subject->first, .time_ms = subject->first_ms,
		.changed = true, .timed = !subject->late,
	};
	return subject_created(s, m) != 0;
}

/* Follow one object alone, through any gaps and to the oldest backup. */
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
	return 0;
}

static int open_accident(struct deleted_state *t, struct deleted_objects *m,
                         struct err *e)
{
	struct accident_search *a = &t->accident.search;
	struct accident_choice *c = &a->choice;
	struct deletion_search *s = &t->search;
	const bool is_range = t->query->undo.from_revision != 0;
	const bool is_given = is_range || c->ids != NULL;
	int rc;

	if ((!is_given && deletion_search_start(s, &m->now.d, e) < 0) ||
	    accident_search_run(a, &t->backups, m, e) < 0)
		return -1;
	accident_report_unsearched(a);
	c->all.needs_subject |= !s->exists;
	if (!is_range && accident_choice_make(c, e) < 0)
		return -1;
	rc = open_chosen(t, m, e);
	if (rc > 0)
		accident_report_doubts(a, m, s->exists || is_given);
	if (rc != 0)
		return rc;
	if (is_given || (c->chosen.subject == NULL &&
	                 (c->chosen.first != 0 || c->all.since_ms != 0))) {
		(void)err_set(e, ERR_MISSING, "the recovery window has no "
		              "matching deletion");
		return err_hint(e, "'lifeboat undelete --list' shows the "
		                "recent deletions");
	}
	accident_state_discard(&t->accident, m);
	if (open_object(t, m, e) < 0)
		return -1;
	if (a->space == NULL)
		return 0;
	return accident_report_unlogged(m, subject_created(s, m), e);
}

/* If the named object is a GitOps application whose deletion began an accident,
 * select that accident instead and return 1. */
static int select_application(struct deleted_state *t,
                              struct deleted_objects *m, struct err *e)
{
	struct accident_search *a = &t->accident.search;
	const struct deletion_search *s = &t->search;
	struct deletion d = {
		.key = s->key, .key_len = strlen(s->key),
		.facts.created = subject_created(s, m), .is_inferred = true,
	};
	const struct accident *one;

	deletion_facts_complete(&d, true);
	if (d.cause != ACCIDENT_APPLICATION ||
	    t->query->undo.to_namespace != NULL)
		return 0;
	a->choice.ids = accidents_id(&(struct accident){ .start = &d },
	                             t->application);
	if (accident_search_run(a, &t->backups, m, e) < 0)
		return -1;
	one = accident_choice_oldest(&a->choice);
	if (one == NULL || (one->start->facts.created != d.facts.created &&
	                    one->head->facts.created != d.facts.created)) {
		(void)fprintf(stderr, "warning: the objects of the application "
		              "are not included; --list shows whether they "
		              "were deleted\n");
		a->choice.ids = NULL;
		return 0;
	}
	database_close(&m->d);
	return selector_parse(&m->pick, 0, NULL, NULL, e) < 0 ? -1 : 1;
}

/* Search before any state is open. */
static int search_first(struct deleted_state *t,
                        const struct deleted_objects *m, struct err *e)
{
	const bool announces = t->backups.set->announces;

	m->reader->keys.backups.set = t->backups.set;
	m->reader->keys.backups.identity = t->backups.identity;
	t->backups.newest = NULL;
	t->backups.set->announces = false;
	if (backups_list(&t->backups, e) < 0 ||
	    accident_search_run(&t->accident.search, &t->backups, m, e) < 0)
		return -1;
	t->backups.set->announces = announces;
	return 0;
}

static int open_states(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	struct secret_keys *keys = &m->reader->keys;
	struct accident_search *a = &t->accident.search;
	const bool is_crd = dependents_definition(&m->pick) != NULL;
	const bool is_single = m->pick.name != NULL && !is_crd &&
	                       a->choice.ids == NULL &&
	                       t->query->undo.from_revision == 0;
	int rc;

	if (!is_single && m->pick.space == NULL &&
	    (search_first(t, m, e) < 0 ||
	     namespace_filter_install(&t->filter, a, e) < 0))
		return -1;
	/* A namespace brings the webhooks and bindings that refer to it. */
	if (a->choice.ids != NULL && t->filter.spaces.count == 1 &&
	    m->pick.n_kinds == 0 && m->labels == NULL)
		m->pick.space = t->filter.spaces.list[0].name;
	t->backups.newest = &m->now.d;
	if (backups_open_newest(&t->backups, &m->now.d, e) < 0 ||
	    secret_keys_load(keys, &m->now.d, NULL, e) < 0 ||
	    secret_keys_learn(keys, &m->pick, &m->now.d.view, e) < 0)
		return -1;
	warn_unreadable(t->backups.set->points.snapshots);
	t->subject = m->pick;
	t->search = (struct deletion_search){
		.backups = &t->backups, .reader = m->reader,
		.subject = &t->subject,
	};
	if (!is_single && !is_crd && choose_namespace(t, m->pick.space, e) < 0)
		return -1;
	if (!is_single)
		return open_accident(t, m, e);
	rc = open_object(t, m, e) < 0 ? -1 : select_application(t, m, e);
	return rc > 0 ? open_states(t, m, e) : rc;
}

int deleted_state_open(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	struct accident_choice *c = &t->accident.search.choice;
	struct deletion_search *s = &t->search;

	m->compared = true;
	if (accident_choice_open(c, t->query, e) < 0 ||
	    open_states(t, m, e) < 0 ||
	    deletion_search_earlier(s, subject_created(s, m), e) < 0 ||
	    namespace_filter_check(&t->filter, &m->d.view, e) < 0)
		return -1;
	if (s->gone.revision != 0)
		report(t, m->d.view.revision);
	else
		report_objects(t, m->d.view.revision);
	if (c->ids == c->text)
		accident_choice_report(c);
	report_earlier(s);
	backups_warn_of_fork(&t->backups, m->d.view.revision);
	return secret_keys_learn(&m->reader->keys, &m->pick, &m->d.view, e);
}

int deleted_state_list(struct deleted_state *t, const struct deleted_objects *m,
                       struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_TEXT);
	struct accident_search *a = &t->accident.search;

	if (accident_choice_open(&a->choice, t->query, e) < 0 ||
	    search_first(t, m, e) < 0)
		return -1;
	if (a->log.after == a->log.changes.newest &&
	    backups_previous_log(&t->backups, UINT64_MAX).last == 0)
		return err_set(e, ERR_MISSING, "the backups have neither a "
		               "change log nor two snapshots to compare");
	accident_report_unsearched(a);
	undo_command_undelete(t->query, m->pick.space, &command);
	return accident_list_print(&a->choice, &a->log.changes, a->log.since_ms,
	                           &command, e);
}

void deleted_state_close(struct deleted_state *t)
{
	accident_state_close(&t->accident);
	namespace_filter_close(&t->filter);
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

	if (search_within(&t, m, &unused) < 0 || !s->gone.changed)
		return false;
	if (s->found)
		(void)err_set(e, ERR_MISSING, "%s was deleted at revision %"
		              PRIu64 "; retry with --revision %" PRIu64 "%s",
		              SHOWN_SUBJECT(s), s->gone.revision,
		              s->gone.revision - 1,
		              m->d.in.target.at != NULL ? " instead of --at"
		                                        : "");
	else
		(void)err_set(e, ERR_MISSING, "%s was deleted at or before "
		              "revision %" PRIu64 "; use an older snapshot",
		              SHOWN_SUBJECT(s), s->gone.revision);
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
	struct record r;

	if (!s->exists)
		return accident_state_check_live(&t->accident, m, e);
	keyspace_get(newest, keyspace_find(newest, s->key, strlen(s->key)), &r);
	if (live_objects_describe(&m->now, &r, &now, e) < 0 ||
	    object_export_meta(m->reader, &r, &then, e) < 0)
		return -1;
	/* A failed lookup is reported when the objects are chosen. */
	if (live_objects_is_unknown(now.state) ||
	    (now.state == LIVE_OBJECTS_YES && strcmp(now.uid, then.uid) == 0))
		return accident_state_check_live(&t->accident, m, e);
	(void)err_set(e, ERR_REFUSED, "%s is in the newest backup, but is "
	              "missing, Terminating or replaced in the cluster; "
	              "nothing was changed", SHOWN_SUBJECT(s));
	(void)err_hint(e, "to restore its newest state, " ACCIDENT_STATE_HINT);
	return err_hint(e, "for the state before the earlier deletion, add "
	                "--revision %" PRIu64, m->d.view.revision);
}
