/* burst_filter.c - read only the namespaces that a burst affects. */
#include "restore/deletions/burst_filter.h"

#include <inttypes.h>
#include <string.h>

static bool is_instance(const struct burst_filter *f,
                        const struct resource_key *n)
{
	return f->definition != NULL && strcmp(n->resource, f->definition) == 0;
}

static bool is_left_out(const struct burst_filter *f,
                        const struct resource_key *n)
{
	return n->space[0] != '\0' && tally_find(&f->spaces, n->space) == NULL;
}

/* The addresses of a restored Service can conflict with any other one, and a
 * restored volume can belong to any claim. */
static enum keyspace_keep keep(const void *arg, const struct record *r)
{
	const struct burst_filter *f = arg;
	struct resource_key n;

	if (resource_key_parse(&n, r->key, r->key_len) && is_left_out(f, &n) &&
	    !is_instance(f, &n) && strcmp(n.resource, "services") != 0 &&
	    strcmp(n.resource, "persistentvolumeclaims") != 0)
		return KEYSPACE_DROP;
	return f->inner.keep(f->inner.arg, r);
}

/* Set `out->first` to 0 if the log does not settle what is restored. */
static int find_burst(struct deletion_log *l, const struct burst_scope *scope,
                      const struct undo_flags *s, struct burst *out,
                      struct err *e)
{
	if (s->from_revision != 0) {
		if (scope->definition != NULL || s->to_revision == 0 ||
		    s->to_revision > l->newest)
			return 0;
		return burst_of_range(l, scope, s->from_revision,
		                      s->to_revision, out, e);
	}
	if (burst_search(l, scope, UINT64_MAX, out, e) < 0)
		return -1;
	if (!out->container.removed ||
	    (l->n_gaps > 0 && l->gaps[0].last >= out->first))
		out->first = 0;
	return 0;
}

/* A cluster-scoped object of the CRD can own objects in any namespace. */
static int add_spaces(struct burst_filter *f, const struct deletion_log *l,
                      const struct burst *b, bool *out_all, struct err *e)
{
	for (size_t i = 0; i < l->count; i++) {
		struct resource_key n;

		deletion_log_names(&l->list[i], &n);
		if (f->definition != NULL ? !is_instance(f, &n)
		                          : !burst_has(b, &l->list[i]))
			continue;
		*out_all |= f->definition != NULL && n.space[0] == '\0';
		if (tally_add(&f->spaces, n.space, 0, e) < 0)
			return -1;
	}
	return 0;
}

int burst_filter_install(struct burst_filter *f, struct backups *b,
                         struct object_export *reader,
                         const struct burst_scope *scope,
                         const struct undo_flags *s, struct err *e)
{
	struct deletion_log l = { .backups = b, .reader = reader };
	struct burst burst = { .first = 0 };
	bool needs_all = false;
	int rc = -1;

	if (scope->space != NULL ||
	    (scope->definition == NULL && s->from_revision == 0))
		return 0;
	f->definition = scope->definition;
	if (backups_list(b, e) < 0 || deletion_log_open(&l, 0, e) < 0 ||
	    (l.newest != 0 && find_burst(&l, scope, s, &burst, e) < 0) ||
	    add_spaces(f, &l, &burst, &needs_all, e) < 0)
		goto out;
	if (burst.first != 0 && !needs_all) {
		f->inner = b->filter;
		b->filter = (struct keyspace_filter){ keep, f };
	}
	rc = 0;
out:
	deletion_log_close(&l);
	return rc;
}

int burst_filter_check(const struct burst_filter *f, const struct keyspace *v,
                       struct err *e)
{
	for (size_t i = 0; f->inner.keep != NULL && i < v->count; i++) {
		struct resource_key n;
		struct record r;

		keyspace_get(v, i, &r);
		if (!resource_key_parse(&n, r.key, r.key_len) ||
		    !is_instance(f, &n) || !is_left_out(f, &n) ||
		    (uint64_t)r.create_revision > v->revision)
			continue;
		(void)err_set(e, ERR_REFUSED, "the objects of the CRD were not "
		              "all deleted in one burst");
		e->cause = ERR_CAUSE_ABSENT;
		return err_fallback(e, "to restore them anyway, use --revision "
		                    "%" PRIu64, v->revision);
	}
	return 0;
}

void burst_filter_close(struct burst_filter *f)
{
	tally_clear(&f->spaces);
}
