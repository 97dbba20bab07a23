/* deleted_state.c - choose the states that `undelete` compares. */
#include "restore/objects/deleted_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/base/escape.h"

#define LATEST_HINT "give 'latest' as the first argument"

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
	if (revision + 1 == s->gone.revision)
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
	if (s->exists && !t->live)
		(void)fprintf(stderr, "hint: if it was deleted again after the "
		              "newest backup, " LATEST_HINT "\n");
	if (s->earlier.changed)
		(void)fprintf(stderr, "note: it was also deleted at %s; for "
		              "the state before that, add --revision %" PRIu64
		              "\n", format_time(s->earlier.time_ms, from),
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
			(void)err_hint(e, "for objects that were deleted from "
			               "it, give KIND/NAME or --at TIME");
	} else {
		(void)err_set(e, ERR_MISSING, "%s is not in the change log or "
		              "in any snapshot", title);
		(void)err_hint(e, "check the spelling; the backups end at %s",
		               end);
	}
	if (s->backups->set->points.timelines.count > 1)
		(void)err_hint(e, "only the current timeline was searched; "
		               "select another with --timeline");
	return -1;
}

/* ---- the search ---- */

static int choose_namespace(struct deleted_state *t, const char *name,
                            struct err *e)
{
	char kind[] = "namespaces", *argv[] = { kind };

	t->search.subject = &t->namespace;
	if (selector_parse(&t->namespace, 1, argv, NULL, e) < 0)
		return -1;
	t->namespace.name = name;
	return 0;
}

/* Decide whose deletion to search for. */
static int choose_subject(struct deleted_state *t, const struct selector *pick,
                          struct err *e)
{
	t->search.subject = pick;
	return pick->name != NULL ? 0 : choose_namespace(t, pick->space, e);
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

int deleted_state_open(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e)
{
	struct secret_keys *keys = &m->reader->keys;
	struct deletion_search *s = &t->search;

	s->backups = &t->backups;
	s->reader = m->reader;
	if (choose_subject(t, &m->pick, e) < 0 ||
	    backups_open_newest(&t->backups, &m->now.d, e) < 0 ||
	    secret_keys_load(keys, &m->now.d, NULL, e) < 0 ||
	    secret_keys_learn(keys, &m->pick, &m->now.d.view, e) < 0)
		return -1;
	warn_unreadable(t->backups.set->points.snapshots);
	if (deletion_search_run(s, &m->now.d, &m->d, e) < 0)
		return -1;
	if (!s->found)
		return fail_not_found(s, e);
	report(t, m->d.view.revision);
	if (m->pick.space == NULL && s->names.space[0] != '\0')
		m->pick.space = s->names.space;
	m->compared = 1;
	return secret_keys_learn(keys, &m->pick, &m->d.view, e);
}

static int search_within(struct deleted_state *t, struct deleted_objects *m,
                         struct err *e)
{
	struct backups *b = &t->backups;

	b->identity = m->d.in.identity;
	/* With several timelines, `m->d` need not be on the current one. */
	if (b->set != NULL && backups_list(b, e) == 0 &&
	    b->set->points.timelines.count == 1)
		t->search.backups = b;
	if (choose_namespace(t, m->pick.space, e) < 0)
		return -1;
	return deletion_search_within(&t->search, &m->d, e);
}

_Bool deleted_state_explain(struct deleted_objects *m,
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
		return 0;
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
	return 1;
}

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
		return 0;
	keyspace_get(newest, keyspace_find(newest, s->key, strlen(s->key)), &r);
	if (live_objects_describe(&m->now, &r, &now, e) < 0 ||
	    object_export_decrypt(m->reader, &r, &o, e) < 0)
		return -1;
	object_meta(&o, &then);
	/* A failed lookup is reported when the objects are chosen. */
	if (live_objects_is_unknown(now.state) ||
	    (now.state == LIVE_OBJECTS_YES && strcmp(now.uid, then.uid) == 0))
		return 0;
	format_title(s, title);
	(void)err_set(e, ERR_REFUSED, "%s is in the newest backup, but is "
	              "missing, Terminating or replaced in the cluster; "
	              "nothing was changed", title);
	(void)err_hint(e, "to restore its newest state, " LATEST_HINT);
	return err_hint(e, "for the state before the earlier deletion, add "
	                "--revision %" PRIu64, m->d.view.revision);
}
