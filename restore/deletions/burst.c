/* burst.c - group the deletions that belong to one accident. */
#include "restore/deletions/burst.h"

#include <string.h>

/* ---- single deletions ---- */

static bool is_container(const struct burst_scope *s,
                         const struct resource_key *n)
{
	if (s->space != NULL)
		return strcmp(n->resource, "namespaces") == 0 &&
		       strcmp(n->name, s->space) == 0;
	return s->definition != NULL &&
	       strcmp(n->resource, BURST_DEFINITIONS) == 0 &&
	       strcmp(n->name, s->definition) == 0;
}

bool burst_is_in_scope(const struct burst_scope *s,
                       const struct resource_key *n)
{
	if (is_container(s, n))
		return true;
	if (s->space != NULL)
		return strcmp(n->space, s->space) == 0;
	return s->definition == NULL || strcmp(n->resource, s->definition) == 0;
}

/* Most keys are rejected without being parsed. */
static bool covers(const struct burst_scope *s, const struct deletion *d)
{
	struct resource_key n;

	if (s->space == NULL && s->definition == NULL)
		return true;
	if (s->space != NULL && strstr(d->key, s->space) == NULL)
		return false;
	deletion_log_names(d, &n);
	return burst_is_in_scope(s, &n);
}

/* An object that a finalizer has blocked for long does not connect the
 * deletions in between. */
static struct deletion span_of(const struct deletion *d)
{
	struct deletion span = *d;

	if (d->last_ms - d->first_ms > BURST_LENGTH_MS) {
		span.last = d->first;
		span.last_ms = d->first_ms;
	}
	return span;
}

bool burst_has(const struct burst *b, const struct deletion *d)
{
	return (d->first <= b->last && span_of(d).last >= b->first) ||
	       (d->last <= b->last && d->last >= b->first);
}

bool burst_has_key(const struct burst *b, const struct deletion_log *l,
                   const struct record *r)
{
	const struct deletion *all;

	for (size_t i = deletion_log_find(l, r, &all); i-- > 0; )
		if (burst_has(b, &all[i]))
			return true;
	return false;
}

/* Returns true if the burst has grown. */
static bool include(struct burst *b, const struct deletion *d)
{
	const struct burst old = *b;

	if (b->first == 0 || d->first < b->first) {
		b->first = d->first;
		b->first_ms = d->first_ms;
	}
	if (d->last > b->last) {
		b->last = d->last;
		b->last_ms = d->last_ms;
	}
	b->late |= d->late;
	return b->first != old.first || b->last != old.last;
}

static bool is_near(const struct burst *b, const struct deletion *d,
                    int64_t ms)
{
	return d->last_ms >= b->first_ms - ms && d->first_ms <= b->last_ms + ms;
}

/* ---- bursts ---- */

/* The deletions that may join a burst begin after `after` and before
 * `before`. */
struct search {
	const struct deletion_log *log;
	const struct burst_scope *scope;
	uint64_t after, before;
};

static bool may_join(const struct search *s, const struct deletion *d)
{
	return d->first > s->after && d->first < s->before &&
	       covers(s->scope, d);
}

static const struct deletion *find_last(const struct search *s)
{
	const struct deletion *last = NULL;

	for (size_t i = 0; i < s->log->count; i++) {
		const struct deletion *d = &s->log->list[i];

		if (!d->routine && (last == NULL || d->first > last->first) &&
		    may_join(s, d))
			last = d;
	}
	return last;
}

/* Find the deletion of the container in which `revision` falls.  A burst does
 * not reach back beyond the creation of its container. */
static void find_container(struct search *s, uint64_t revision, struct burst *b)
{
	for (size_t i = 0; i < s->log->count; i++) {
		const struct deletion *d = &s->log->list[i];
		struct resource_key n;

		if (d->first > revision || !covers(s->scope, d))
			continue;
		deletion_log_names(d, &n);
		if (!is_container(s->scope, &n))
			continue;
		if (d->removed && d->last < revision)
			s->after = d->last;
		else
			b->container = *d;
	}
}

/* Add the deletions of one class that are near the burst. */
static bool add_near(const struct search *s, bool routine, int64_t limit_ms,
                     struct burst *b)
{
	const int64_t ms = routine ? BURST_ROUTINE_MS : BURST_PAUSE_MS;
	const struct burst old = *b;
	bool grew = false;

	for (size_t i = 0; i < s->log->count; i++) {
		const struct deletion d = span_of(&s->log->list[i]);

		if (d.routine != routine || d.first_ms < limit_ms ||
		    !is_near(&old, &d, ms) || !may_join(s, &d))
			continue;
		/* A Pod may have been Terminating for a long time. */
		if (!routine || d.first_ms >= old.first_ms - ms)
			grew |= include(b, &d);
	}
	return grew;
}

void burst_previous(const struct deletion_log *l, const struct burst_scope *s,
                    uint64_t before, struct burst *out)
{
	struct search search = { .log = l, .scope = s, .before = before };
	const struct deletion *last = find_last(&search);
	struct deletion span;
	int64_t limit_ms;

	*out = (struct burst){ .first = 0 };
	if (last == NULL)
		return;
	span = span_of(last);
	(void)include(out, &span);
	find_container(&search, last->first, out);
	if (out->container.first != 0)
		(void)include(out, &out->container);
	limit_ms = out->first_ms - BURST_LENGTH_MS;
	while (add_near(&search, false, limit_ms, out))
		continue;
	if (out->container.recreated != 0 && out->container.last < before)
		search.before = out->container.last;
	(void)add_near(&search, true, 0, out);
}

int burst_search(struct deletion_log *l, const struct burst_scope *s,
                 uint64_t before, struct burst *out, struct err *e)
{
	for (;;) {
		int64_t since_ms;

		burst_previous(l, s, before, out);
		since_ms = (out->first != 0 ? out->first_ms : l->since_ms) -
		           BURST_LENGTH_MS;
		if (l->exhausted || l->since_ms <= since_ms)
			return 0;
		if (deletion_log_extend(l, since_ms, e) < 0)
			return -1;
	}
}

static void collect_range(const struct deletion_log *l,
                          const struct burst_scope *s,
                          const struct burst *range, struct burst *out)
{
	*out = (struct burst){ .first = 0 };
	for (size_t i = 0; i < l->count; i++) {
		const struct deletion d = span_of(&l->list[i]);

		if (burst_has(range, &d) && covers(s, &d))
			(void)include(out, &d);
	}
	out->late = false;              /* no times were compared */
}

int burst_of_range(struct deletion_log *l, const struct burst_scope *s,
                   uint64_t first, uint64_t last, struct burst *out,
                   struct err *e)
{
	const struct burst range = { .first = first, .last = last };

	if (deletion_log_reach(l, first, e) < 0)
		return -1;
	collect_range(l, s, &range, out);
	if (out->first == 0 || l->exhausted ||
	    l->since_ms <= out->first_ms - BURST_LENGTH_MS)
		return 0;
	if (deletion_log_extend(l, out->first_ms - BURST_LENGTH_MS, e) < 0)
		return -1;
	collect_range(l, s, &range, out);
	return 0;
}

struct burst burst_surroundings(const struct deletion_log *l,
                                const struct burst_scope *s,
                                const struct burst *b)
{
	struct burst wide = *b;

	for (size_t i = 0; i < l->count; i++) {
		const struct deletion d = span_of(&l->list[i]);

		if (!d.routine && is_near(b, &d, BURST_PAUSE_MS) &&
		    !covers(s, &d))
			(void)include(&wide, &d);
	}
	return wide;
}
