/* accident_search.c - read older backups until the accidents are known. */
#include "restore/deletions/accident_search.h"

#include "restore/deletions/dependents.h"

/* Each step may read a snapshot, so the periods grow by this factor. */
enum { GROWTH = 4 };

static bool is_subject(const struct accident_search *s,
                       const struct resource_key *n)
{
	if (s->space != NULL)
		return strcmp(n->resource, "namespaces") == 0 &&
		       strcmp(n->name, s->space) == 0;
	return s->definition != NULL &&
	       strcmp(n->resource, DELETION_FACTS_CRDS) == 0 &&
	       strcmp(n->name, s->definition) == 0;
}

bool accident_search_covers(const struct accident_search *s,
                            const struct resource_key *n)
{
	if (is_subject(s, n))
		return true;
	if (s->space != NULL)
		return strcmp(n->space, s->space) == 0;
	return s->definition == NULL || strcmp(n->resource, s->definition) == 0;
}

/* With an ID, the selection may also name a routine part of the accident. */
static int group(struct accident_search *s, const struct selector *pick,
                 struct err *e)
{
	for (size_t i = 0; i < s->log.count; i++) {
		struct deletion *d = &s->log.list[i];
		struct resource_key n;
		const struct record r = deletion_facts_key(d, &n);

		d->is_subject = is_subject(s, &n);
		d->is_selected = accident_search_covers(s, &n) &&
			(d->is_subject || s->space == NULL ||
			 s->choice.ids != NULL ||
			 (!d->facts.lacks_labels &&
			  selector_has(pick, &r, &n)));
	}
	s->choice.all.needs_subject = s->definition != NULL;
	s->choice.all.is_incomplete = s->log.is_incomplete;
	return accidents_group(&s->choice.all, s->log.list, s->log.count, e);
}

static void choose_range(struct accident_search *s, const struct undo_flags *f)
{
	const uint64_t last = f->to_revision != 0 ? f->to_revision : UINT64_MAX;

	s->choice.chosen = (struct accident){ .first = 0 };
	for (size_t i = 0; i < s->log.count; i++) {
		struct deletion *d = &s->log.list[i];
		/* A finalizer may have blocked an earlier deletion. */
		const bool is_stuck =
			d->last_ms - d->first_ms > ACCIDENTS_LIFETIME_MS;
		struct resource_key n;

		(void)deletion_facts_key(d, &n);
		d->is_chosen = d->first <= last &&
			(is_stuck ? d->first : d->last) >= f->from_revision &&
			accident_search_covers(s, &n);
		if (d->is_chosen)
			accidents_include(&s->choice.chosen, d);
	}
}

/* Return the time at which the needed deletions began, or 0 if unknown. */
static int64_t find_start_ms(struct accident_search *s)
{
	const struct undo_flags *f = &s->choice.q->undo;
	const struct accident *one;

	if (f->from_revision != 0) {
		choose_range(s, f);
		if (s->log.after >= f->from_revision)
			return 0;
		return s->choice.chosen.first != 0 ? s->choice.chosen.first_ms
		                                   : INT64_MAX;
	}
	one = accident_choice_oldest(&s->choice);
	/* Without a live version, it may have been Terminating for days. */
	if (one == NULL || (one->head->facts.created == 0 &&
	                    one->subject != NULL && !s->log.skips_snapshots))
		return 0;
	return one->first_ms;
}

int accident_search_run(struct accident_search *s, struct backups *b,
                        const struct deleted_objects *m, struct err *e)
{
	const bool is_range = s->choice.q->undo.from_revision != 0;
	struct deletion_log *l = &s->log;
	int64_t next_ms = INT64_MAX, start_ms = 0, until_ms, limit_ms;
	int rc;

	s->space = m->pick.space;
	s->definition = dependents_definition(&m->pick);
	deletion_log_close(l);
	*l = (struct deletion_log){
		.backups = b, .reader = m->reader, .labels = m->labels,
		.skips_routine = b->newest == NULL && !is_range,
		.skips_nodes = s->space != NULL || s->definition != NULL,
		.skips_snapshots = is_range ||
		                   (s->definition != NULL && b->newest == NULL),
	};
	if (deletion_log_open(l, e) < 0 || group(s, &m->pick, e) < 0)
		return -1;
	until_ms = l->changes.until_ms;
	limit_ms = is_range ? 0
	                    : accident_choice_limit_ms(&s->choice, until_ms);
	while ((rc = deletion_log_extend(l, next_ms, start_ms == 0, e)) > 0) {
		int64_t goal_ms;

		if (group(s, &m->pick, e) < 0)
			return -1;
		start_ms = find_start_ms(s);
		/* The margin shows which objects were short-lived. */
		goal_ms = (start_ms != 0 ? start_ms : limit_ms) -
		          ACCIDENTS_LIFETIME_MS;
		if (l->since_ms <= goal_ms)
			break;
		next_ms = until_ms - GROWTH * (until_ms - l->since_ms);
		if (start_ms != 0 || next_ms < goal_ms)
			next_ms = goal_ms;
	}
	s->has_older = start_ms == 0 &&
	               (backups_state_before(b, l->after).revision != 0 ||
	                backup_set_is_partial(b->set));
	return rc < 0 ? -1 : 0;
}

void accident_search_close(struct accident_search *s)
{
	accident_choice_close(&s->choice);
	deletion_log_close(&s->log);
}
