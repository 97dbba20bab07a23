/* last_versions.c - merge the later versions of objects into a state. */
#include "restore/deletions/last_versions.h"

#include <search.h>

#include "db/mvcc/fingerprint.h"
#include "db/mvcc/keyspace_sort.h"
#include "restore/deletions/teardown.h"
#include "restore/objects/records.h"

enum { ROWS_MAX = 1 << 24 };            /* taken from the change log */

struct merge {
	struct deleted_objects *m;
	const struct deletion_log *log;
	uint64_t first, until;
	struct spill_arena *records;
	uint64_t seed;
	struct keyspace all;            /* a later item replaces an earlier */
	void *taken;                    /* a tsearch() tree of the last record
	                                 * of each key from the change log */
	bool *is_intact;                /* for each key of the newest state */
};

static int append(struct merge *g, struct keyspace_item it,
                  const struct record *r, struct err *e)
{
	it.part = fingerprint_of(g->seed, r->key, r->key_len);
	return keyspace_append(&g->all, &it, e);
}

/* Find the version of the key that has been chosen so far. */
static bool find_chosen(const struct merge *g, const struct record *r,
                        struct record *out)
{
	struct record *const *taken = tfind(r, &g->taken, records_compare);

	if (taken == NULL)
		return records_find(&g->m->d.view, r->key, r->key_len, out);
	*out = **taken;
	return true;
}

/* An unreadable version may be the last one, so it must not be skipped.  The
 * error is reported when the object is restored. */
static bool has_begun(struct merge *g, const struct record *r,
                      const struct resource_key *n)
{
	struct err unused = ERR_INIT;

	return teardown_has_begun(g->m->reader, r, n, &unused) > 0;
}

/* Objects that have not changed since the base state need no decision. */
static void find_intact(struct merge *g)
{
	const struct keyspace *now = &g->m->now.d.view;

	for (size_t i = 0; i < now->count; i++) {
		const struct record r = records_at(now, i);
		struct resource_key n;

		g->is_intact[i] =
			(uint64_t)r.mod_revision > g->m->d.view.revision &&
			resource_key_parse(&n, r.key, r.key_len) &&
			!has_begun(g, &r, &n);
	}
}

static bool still_exists(const struct merge *g, const struct record *r)
{
	const struct keyspace *now = &g->m->now.d.view;
	const size_t at = keyspace_find(now, r->key, r->key_len);

	return at < now->count && g->is_intact[at] &&
	       records_at(now, at).create_revision == r->create_revision;
}

/* With --apply, they may turn out to have been deleted after the backup. */
static int add_existing(struct merge *g, struct err *e)
{
	const struct keyspace *now = &g->m->now.d.view;

	for (size_t i = 0; i < now->count; i++) {
		struct record r, chosen;

		if (!g->is_intact[i])
			continue;
		keyspace_get(now, i, &r);
		if (deletion_log_chosen(g->log, &r) != NULL &&
		    find_chosen(g, &r, &chosen) &&
		    chosen.create_revision != r.create_revision)
			continue;
		if (append(g, now->items[i], &r, e) < 0)
			return -1;
	}
	return 0;
}

static bool is_side_effect(struct merge *g, const struct record *r)
{
	AUTO(object_export_free) struct document before = DOCUMENT_INIT;
	AUTO(object_export_free) struct document now = DOCUMENT_INIT;
	struct err unused = ERR_INIT;   /* as in has_begun() */
	struct record chosen;

	if (object_export_read(g->m->reader, r, &now, &unused) < 0)
		return false;
	if (!find_chosen(g, r, &chosen))
		return teardown_is_hook(now.json);
	if (object_export_read(g->m->reader, &chosen, &before, &unused) < 0)
		return false;
	return teardown_is_side_effect(&before, &now);
}

static bool is_version(struct merge *g, const struct deletion_log_row *row)
{
	const uint64_t revision = row->item->revision.main;
	const struct record *r = &row->record;
	const struct deletion *own = deletion_log_chosen(g->log, r);

	if (row->item->revision.tombstone || still_exists(g, r) ||
	    (own != NULL && revision > own->first) ||
	    (uint64_t)r->create_revision > g->until ||
	    has_begun(g, r, &row->names))
		return false;
	return revision < g->first || revision > g->until ||
	       !is_side_effect(g, r);
}

static int take_row(void *arg, const struct deletion_log_row *row,
                    struct err *e)
{
	struct keyspace_item it = { .len = (uint32_t)row->item->len };
	struct record *copy, **node;
	struct merge *g = arg;

	if (!is_version(g, row))
		return 0;
	if (spill_arena_copy(g->records, row->item->value, it.len,
	                     &it.record, e) < 0)
		return -1;
	copy = malloc(sizeof(*copy));
	if (copy == NULL)
		return err_nomem(e);
	(void)record_parse(copy, it.record, it.len);    /* as in `row` */
	node = tsearch(copy, &g->taken, records_compare);
	if (node == NULL) {
		free(copy);
		return err_nomem(e);
	}
	if (*node != copy)
		free(*node);
	*node = copy;
	return append(g, it, *node, e);
}

static int collect(struct merge *g, struct err *e)
{
	const struct keyspace *base = &g->m->d.view, *now = &g->m->now.d.view;

	if (fingerprint_seed(&g->seed, e) < 0 ||
	    keyspace_create(&g->all, base->count + now->count + ROWS_MAX,
	                    e) < 0)
		return -1;
	for (size_t i = 0; i < base->count; i++) {
		const struct record r = records_at(base, i);

		if (append(g, base->items[i], &r, e) < 0)
			return -1;
	}
	find_intact(g);
	if (deletion_log_each_row(&g->log->changes, base->revision,
	                          &g->log->backups->filter, take_row, g,
	                          e) < 0 || add_existing(g, e) < 0)
		return -1;
	return keyspace_newest(&g->all, e);
}

int last_versions_apply(struct deleted_objects *m,
                        const struct deletion_log *log, uint64_t first,
                        uint64_t until, struct spill_arena *records,
                        struct err *e)
{
	struct merge g = {
		.m = m, .log = log, .first = first, .until = until,
		.records = records, .all = KEYSPACE_INIT,
		.is_intact = calloc(m->now.d.view.count + 1, sizeof(bool)),
	};
	const int rc = g.is_intact != NULL ? collect(&g, e) : err_nomem(e);

	tdestroy(g.taken, free);
	free(g.is_intact);
	if (rc < 0) {
		keyspace_close(&g.all);
		return -1;
	}
	keyspace_sort(g.all.items, g.all.count);
	g.all.revision = first - 1;
	g.all.compact_revision = m->d.view.compact_revision;
	keyspace_close(&m->d.view);
	m->d.view = g.all;
	return 0;
}
