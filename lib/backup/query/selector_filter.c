/* selector_filter.c - decide by its key whether a query needs a row. */
#include "backup/query/selector_filter.h"

#include "backup/query/etcd_prefix.h"
#include "db/secrets/k3s_bootstrap.h"
#include "util/base/str.h"
#include "util/base/suggest.h"

/* Is the kind certainly a built-in one, and spelt correctly? */
static bool is_certain(const struct selector_kind *k)
{
	return k->own && strchr(k->word, '.') == NULL;
}

/* Can selector_learn() add custom resources to the selection? */
static bool may_learn(const struct selector *p)
{
	for (size_t i = 0; i < p->n_kinds; i++)
		if (!p->kinds[i].own)
			return true;
	return strcmp(p->word, "all") == 0;
}

/* Decide how much to keep of an object whose kind may match the request. */
static enum keyspace_keep keep_of_kind(const struct selector *p,
                                       const struct resource_key *n,
                                       bool certain)
{
	if (p->space != NULL && n->space[0] != '\0' &&
	    strcmp(p->space, n->space) != 0)
		return certain ? KEYSPACE_DROP : KEYSPACE_KEY;
	return p->name == NULL || strcmp(p->name, n->name) == 0
	       ? KEYSPACE_ROW : KEYSPACE_KEY;
}

static enum keyspace_keep keep_by_kind(const struct selector *p,
                                       const struct resource_key *n)
{
	const char *resource = n->resource;
	bool certain = true, matches = false;

	for (size_t i = 0; i < p->n_kinds; i++) {
		certain &= is_certain(&p->kinds[i]);
		matches |= resource_key_matches(p->kinds[i].word, resource);
	}
	if (strchr(resource, '.') != NULL && may_learn(p)) {
		if (str_has_prefix(resource, "customresourcedefinitions."))
			return KEYSPACE_ROW;
		matches = true;
	}
	if (matches)
		return keep_of_kind(p, n, certain);
	return !certain && suggest_word(p->word, &resource, 1) != NULL
	       ? KEYSPACE_KEY : KEYSPACE_DROP;
}

static bool shows_version(const struct resource_key *n)
{
	return strcmp(n->resource, "nodes") == 0 ||
	       str_has_prefix(n->resource, "apiservices.");
}

static bool is_related(const struct selector *p, const struct resource_key *n)
{
	/* `undelete A B /KEY` is first parsed as a kind and a name, and a key
	 * can select objects of any namespace. */
	if (p->name != NULL && p->name[0] == '/')
		return true;
	return p->space == NULL || n->space[0] == '\0' ||
	       strcmp(p->space, n->space) == 0 ||
	       strcmp(n->resource, "services") == 0;
}

static enum keyspace_keep keep(const struct selector *p, const struct record *r,
                               enum selector_filter_needs needs)
{
	struct resource_key n;

	if (p->prefix != NULL ? record_has_prefix(r, p->prefix)
	                      : p->word[0] == '\0' && p->space == NULL)
		return KEYSPACE_ROW;
	if (record_has_prefix(r, K3S_BOOTSTRAP_PREFIX) ||
	    etcd_prefix_is_marker(r) || selector_has_maybe_key(p, r))
		return KEYSPACE_ROW;
	(void)resource_key_parse(&n, r->key, r->key_len);
	if ((needs >= SELECTOR_FILTER_VERSION && shows_version(&n)) ||
	    (needs >= SELECTOR_FILTER_RELATED && is_related(p, &n)))
		return KEYSPACE_ROW;
	if (p->prefix != NULL || n.resource[0] == '\0')
		return KEYSPACE_DROP;
	if (p->space != NULL && strcmp(n.resource, "namespaces") == 0 &&
	    strcmp(n.name, p->space) == 0)
		return KEYSPACE_ROW;
	if (p->word[0] != '\0')
		return keep_by_kind(p, &n);
	return strcmp(p->space, n.space) == 0 ? KEYSPACE_ROW : KEYSPACE_DROP;
}

static enum keyspace_keep keep_matches(const void *p, const struct record *r)
{
	return keep(p, r, SELECTOR_FILTER_MATCHES);
}

static enum keyspace_keep keep_version(const void *p, const struct record *r)
{
	return keep(p, r, SELECTOR_FILTER_VERSION);
}

static enum keyspace_keep keep_related(const void *p, const struct record *r)
{
	return keep(p, r, SELECTOR_FILTER_RELATED);
}

struct keyspace_filter selector_filter_for(const struct selector *p,
                                           enum selector_filter_needs needs)
{
	const struct keyspace_filter all[] = {
		[SELECTOR_FILTER_MATCHES] = { keep_matches, p },
		[SELECTOR_FILTER_VERSION] = { keep_version, p },
		[SELECTOR_FILTER_RELATED] = { keep_related, p },
	};

	return all[needs];
}
