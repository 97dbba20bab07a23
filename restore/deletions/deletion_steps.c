/* deletion_steps.c - derive deletions from the versions of objects. */
#include "restore/deletions/deletion_steps.h"

#include "db/mvcc/fingerprint.h"
#include "restore/deletions/teardown.h"
#include "restore/objects/deleted_objects.h"
#include "restore/objects/own_manager.h"
#include "restore/objects/records.h"

/* Sorting takes 32 bytes of memory for each step. */
enum { STEPS_MAX = 1 << 21, RECENT = 1 << 16 };

enum step_type { REMOVED, CREATED, CHANGED, BEGUN };

struct step {
	const char *key;
	size_t key_len;
	uint64_t revision;
	int64_t time_ms, until_ms;      /* 0: unknown */
	struct deletion_facts facts;
	enum step_type type;
	bool late, is_inferred, is_by_lifeboat;
};

int deletion_steps_open(struct deletion_log *l, struct err *e)
{
	l->steps = l->deletions = (struct spill_array)SPILL_ARRAY_INIT;
	l->recent = calloc(RECENT, sizeof(*l->recent));
	if (l->recent == NULL)
		return err_nomem(e);
	if (spill_array_open(&l->steps, STEPS_MAX * sizeof(struct step),
	                     e) < 0 ||
	    spill_array_open(&l->deletions, STEPS_MAX * sizeof(*l->list),
	                     e) < 0)
		return -1;
	l->list = l->deletions.at;
	return 0;
}

/* ---- rows ---- */

static bool is_followed(const struct deletion_log *l, const struct record *r,
                        struct resource_key *n)
{
	const struct keyspace_filter *f = &l->backups->filter;

	if (!deletion_log_parse(r, n))
		return false;
	if (deleted_objects_is_generated(n))
		return !l->skips_nodes && strcmp(n->resource, "nodes") == 0;
	return !teardown_is_routine(n) || helm_record_is(n) ||
	       (!l->skips_routine && f->keep(f->arg, r) == KEYSPACE_ROW);
}

enum keyspace_keep deletion_steps_keep(const void *arg, const struct record *r)
{
	struct resource_key n;

	return is_followed(arg, r, &n) ? KEYSPACE_ROW : KEYSPACE_DROP;
}

static int add_step(struct deletion_log *l, const struct record *r,
                    struct step s, struct err *e)
{
	const unsigned char *key;

	if (l->n_steps == STEPS_MAX)
		return err_set(e, ERR_LIMIT, "the backups have too many "
		               "deletions to search");
	if (spill_arena_copy(&l->texts, r->key, r->key_len, &key, e) < 0 ||
	    spill_array_grow(&l->steps, (l->n_steps + 1) * sizeof(s), e) < 0)
		return -1;
	s.key = (const char *)key;
	s.key_len = r->key_len;
	((struct step *)l->steps.at)[l->n_steps++] = s;
	return 0;
}

/* Most writes change none of the facts. */
static bool is_repeated(struct deletion_log *l, const struct record *r,
                        const struct step *s)
{
	const struct deletion_facts *f = &s->facts;
	const uint64_t key = fingerprint_of(0, r->key, r->key_len);
	const uint64_t all[] = {
		f->created, f->owner, f->application, f->is_routine, f->is_hook,
		f->is_tracked, f->lacks_labels, s->type == BEGUN,
	};
	uint64_t *recent = &l->recent[key % RECENT];
	const uint64_t previous = *recent;

	*recent = fingerprint_of(key, all, sizeof(all));
	return *recent == previous && s->type == CHANGED;
}

/* A version from a snapshot has no time. */
static int add_version(struct deletion_log *l, const struct record *r,
                       const struct resource_key *n, struct step s,
                       struct err *e)
{
	struct err unused = ERR_INIT;   /* it is reported when it is restored */
	char name[DELETION_FACTS_NAME];
	const unsigned char *copy;
	struct object o;

	s.revision = (uint64_t)r->mod_revision;
	s.type = r->version == 1 ? CREATED : CHANGED;
	if (deletion_facts_read(l->reader, r, n, l->labels, &s.facts, name))
		s.type = BEGUN;
	if (s.time_ms == 0 ? s.type == BEGUN : is_repeated(l, r, &s))
		return 0;
	s.is_by_lifeboat = s.type == CREATED &&
		object_export_decrypt(l->reader, r, &o, &unused) == 0 &&
		o.len > 0 && memmem(o.data, o.len, OWN_MANAGER_UNDELETE,
		                    strlen(OWN_MANAGER_UNDELETE)) != NULL;
	if (spill_arena_copy(&l->texts, name, strlen(name) + 1, &copy, e) < 0)
		return -1;
	s.facts.application_name = (const char *)copy;
	return add_step(l, r, s, e);
}

int deletion_steps_add_row(void *arg, const struct changelog_reader_item *it,
                           struct err *e)
{
	const struct step s = {
		.revision = it->revision.main,
		.late = it->earliest_ms != 0 &&
		        it->time_ms - it->earliest_ms > ACCIDENTS_ROUTINE_MS,
		.time_ms = it->time_ms, .until_ms = it->time_ms,
	};
	struct deletion_log *l = arg;
	struct etcd_prefix *prefix = l->backups->prefix;
	struct resource_key n;
	struct record r;

	if (!record_parse(&r, it->value, it->len))
		return 0;
	if (etcd_prefix_scan_row(prefix, &r, e) < 0)
		return -1;
	/* deletion_steps_list() selects a prefix once all of them are known. */
	if (!is_followed(l, &r, &n) ||
	    (!etcd_prefix_is_ambiguous(prefix) && !etcd_prefix_has(prefix, &r)))
		return 0;
	return it->revision.tombstone ? add_step(l, &r, s, e)
	                              : add_version(l, &r, &n, s, e);
}

/* ---- states ---- */

int deletion_steps_add_versions(struct deletion_log *l,
                                const struct keyspace *v, struct err *e)
{
	for (const struct deletion *d = l->list; d < l->list + l->count; d++) {
		struct resource_key n;
		struct record r;

		if (d->facts.created != 0 || d->first <= v->revision ||
		    !records_find(v, d->key, d->key_len, &r))
			continue;
		if (r.value_len > 0 && is_followed(l, &r, &n) &&
		    add_version(l, &r, &n, (struct step){}, e) < 0)
			return -1;
	}
	return deletion_steps_list(l, e);
}

bool deletion_steps_survives(const struct keyspace *v, const struct record *r,
                             uint64_t revision)
{
	struct record later;

	return records_find(v, r->key, r->key_len, &later) &&
	       (uint64_t)later.create_revision <= revision;
}

int deletion_steps_add_gap(struct deletion_log *l,
                           const struct keyspace *earlier, int64_t from_ms,
                           struct err *e)
{
	const struct keyspace *later = &l->later->view;
	const struct step removal = {
		.revision = earlier->revision + 1, .is_inferred = true,
		.time_ms = from_ms, .until_ms = l->since_ms, .late = true,
	};
	const struct deletion *d;
	struct resource_key n;
	struct record r;

	for (size_t i = 0; i < earlier->count; i++) {
		keyspace_get(earlier, i, &r);
		/* The log may resume before the later state. */
		if (deletion_steps_survives(later, &r, earlier->revision) ||
		    !is_followed(l, &r, &n) ||
		    (deletion_log_find(l, &r, &d) > 0 &&
		     d->first <= later->revision &&
		     d->facts.created <= earlier->revision))
			continue;
		if (add_version(l, &r, &n, (struct step){}, e) < 0 ||
		    add_step(l, &r, removal, e) < 0)
			return -1;
	}
	for (size_t i = 0; i < later->count; i++) {
		struct step s = { .type = CREATED };

		keyspace_get(later, i, &r);
		s.revision = (uint64_t)r.create_revision;
		if (s.revision > earlier->revision && s.revision <= l->after &&
		    add_step(l, &r, s, e) < 0)
			return -1;
	}
	return deletion_steps_add_versions(l, earlier, e);
}

/* ---- deletions ---- */

static int compare_keys(const struct step *x, const struct step *y)
{
	return page_key_cmp((const unsigned char *)x->key, x->key_len,
	                    (const unsigned char *)y->key, y->key_len);
}

static int by_key(const void *a, const void *b)
{
	const struct step *x = a, *y = b;
	const int order = compare_keys(x, y);

	if (order != 0)
		return order;
	if (x->revision != y->revision)
		return x->revision < y->revision ? -1 : 1;
	return (int)x->type - (int)y->type;
}

/* The steps of one key so far. */
struct life {
	struct deletion *deletion;      /* unless the key was recreated since */
	struct deletion_facts facts;
	int64_t created_ms;             /* 0: unknown */
};

static void apply_version(struct life *life, const struct step *s)
{
	if (life->deletion != NULL) {
		life->deletion->recreated = s->revision;
		life->deletion->is_undone = s->is_by_lifeboat;
		*life = (struct life){ .deletion = NULL };
	}
	if (s->facts.created != 0)
		life->facts = s->facts;
	if (s->type == CREATED && s->time_ms != 0 && !s->is_by_lifeboat)
		life->created_ms = s->time_ms;
}

static int apply_deletion(struct deletion_log *l, struct life *life,
                          const struct step *s, struct err *e)
{
	struct deletion *d = life->deletion;

	if (d != NULL && d->removed)    /* it was recreated in a gap */
		apply_version(life, s);
	if (life->deletion == NULL) {
		if (spill_array_grow(&l->deletions,
		                     (l->count + 1) * sizeof(*d), e) < 0)
			return -1;
		life->deletion = &l->list[l->count++];
		*life->deletion = (struct deletion){
			.key = s->key, .key_len = s->key_len, .late = s->late,
			.first = s->revision, .first_ms = s->time_ms,
			.last = s->revision, .last_ms = s->time_ms,
			.gap = s->is_inferred ? s->revision : 0,
			.is_inferred = s->is_inferred, .facts = life->facts,
			.is_short_lived = life->created_ms != 0 &&
				s->until_ms - life->created_ms <
				ACCIDENTS_LIFETIME_MS,
		};
		deletion_facts_complete(life->deletion, s->type == BEGUN);
	}
	if (s->type == REMOVED) {
		life->deletion->last = s->revision;
		life->deletion->last_ms = s->until_ms;
		life->deletion->removed = true;
	}
	return 0;
}

int deletion_steps_list(struct deletion_log *l, struct err *e)
{
	struct step *steps = l->steps.at;
	struct life life = { .deletion = NULL };

	if (etcd_prefix_select(l->backups->prefix, e) < 0)
		return -1;
	qsort(steps, l->n_steps, sizeof(*steps), by_key);
	l->count = 0;
	for (const struct step *s = steps; s < steps + l->n_steps; s++) {
		const struct record r = {
			.key = (const unsigned char *)s->key,
			.key_len = s->key_len,
		};

		if (s > steps && compare_keys(s - 1, s) != 0)
			life = (struct life){ .deletion = NULL };
		if (s->type == CREATED || s->type == CHANGED)
			apply_version(&life, s);
		else if (etcd_prefix_has(l->backups->prefix, &r) &&
		         apply_deletion(l, &life, s, e) < 0)
			return -1;
	}
	return 0;
}
