/* namespace_filter.c - read only the namespaces that an accident affects. */
#include "restore/deletions/namespace_filter.h"

#include "restore/objects/records.h"

static bool is_instance(const struct namespace_filter *f,
                        const struct resource_key *n)
{
	return f->definition != NULL && strcmp(n->resource, f->definition) == 0;
}

static bool is_left_out(const struct namespace_filter *f,
                        const struct resource_key *n)
{
	return n->space[0] != '\0' && tally_find(&f->spaces, n->space) == NULL;
}

/* The addresses of a restored Service can conflict with any other one, and a
 * restored volume can belong to any claim. */
static enum keyspace_keep keep(const void *arg, const struct record *r)
{
	const struct namespace_filter *f = arg;
	struct resource_key n;

	if (resource_key_parse(&n, r->key, r->key_len) && is_left_out(f, &n) &&
	    !is_instance(f, &n) && strcmp(n.resource, "services") != 0 &&
	    strcmp(n.resource, "persistentvolumeclaims") != 0)
		return KEYSPACE_DROP;
	return f->inner.keep(f->inner.arg, r);
}

/* Without the keys for Secrets, the search may have missed a release. */
static bool is_settled(struct accident_search *s)
{
	const struct undo_flags *f = &s->choice.q->undo;
	const struct accident *one = accident_choice_oldest(&s->choice);
	const struct backups_log *l = &s->log.changes;

	if (f->from_revision != 0)
		return s->definition == NULL && s->choice.chosen.first != 0 &&
		       f->to_revision != 0 && f->to_revision <= l->newest;
	if (one == NULL)
		return false;
	if (s->definition == NULL)
		return !s->log.reader->keys.failed;
	return one->head->removed &&
	       (l->n_gaps == 0 || l->gaps[0].last < one->first);
}

int namespace_filter_install(struct namespace_filter *f,
                             struct accident_search *s, struct err *e)
{
	struct backups *b = s->log.backups;

	if (!is_settled(s))
		return 0;
	f->definition = s->definition;
	for (size_t i = 0; i < s->log.count; i++) {
		const struct deletion *d = &s->log.list[i];
		const bool is_needed = d->is_chosen ||
			(d->accident != NULL && d->accident->is_candidate);
		struct resource_key n;
		const char *space = d->cause == ACCIDENT_NAMESPACE ? n.name
		                                                   : n.space;

		(void)deletion_facts_key(d, &n);
		if (f->definition != NULL ? !is_instance(f, &n) : !is_needed)
			continue;
		/* Such an object of a CRD can own objects in any namespace. */
		if (f->definition != NULL && space[0] == '\0')
			return 0;
		if (space[0] != '\0' && tally_add(&f->spaces, space, 0, e) < 0)
			return -1;
	}
	f->inner = b->filter;
	b->filter = (struct keyspace_filter){ keep, f };
	return 0;
}

int namespace_filter_check(const struct namespace_filter *f,
                           const struct keyspace *v, struct err *e)
{
	for (size_t i = 0; f->inner.keep != NULL && i < v->count; i++) {
		const struct record r = records_at(v, i);
		struct resource_key n;

		if (!resource_key_parse(&n, r.key, r.key_len) ||
		    !is_instance(f, &n) || !is_left_out(f, &n) ||
		    (uint64_t)r.create_revision > v->revision)
			continue;
		(void)err_set(e, ERR_REFUSED, "the objects of the CRD were not "
		              "all deleted along with it");
		e->cause = ERR_CAUSE_ABSENT;
		return err_fallback(e, "to restore them anyway, use --revision "
		                    "%" PRIu64, v->revision);
	}
	return 0;
}

void namespace_filter_close(struct namespace_filter *f)
{
	tally_clear(&f->spaces);
}
