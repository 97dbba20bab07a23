/* key_search.c - finds the API server's keys in the snapshots of a location. */
#include "backup/keys/key_search.h"

#include "backup/archive/snapshot_parts.h"
#include "backup/keys/key_set.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"

enum {
	/* Snapshots on each side of a revision.  The nodes get a new key one
	 * after another, so the nearest snapshot may lack it. */
	NEIGHBOURS = 3,
	MISSES_MAX = 64,
};

struct key_search_source {
	struct key_search_source *next;
	struct key_set keys;
	bool is_announced;
	char label[];
};

/* One value to decrypt.  The functions that take it return 1 when it is done,
 * 0 to continue, and -1 on failure. */
struct request {
	struct key_search *s;
	const struct record *r;
	struct buf *out;
	struct backup_set *set;
	const char *identity;
};

static int try_source(const struct request *q, struct key_search_source *from,
                      struct err *e)
{
	const struct record *r = q->r;
	struct err why = ERR_INIT;      /* the caller names the missing key */

	if (from->keys.config.count == 0 ||
	    encryption_config_decrypt(&from->keys.config, r->key, r->key_len,
	                              r->value, r->value_len, q->out, &why) < 0)
		return buf_check(q->out, e);
	if (!from->is_announced)
		notice_send(q->s->notice, "using the encryption keys in %s",
		            SHOWN_NAME(from->label));
	from->is_announced = true;
	return 1;
}

static bool was_tried(const struct key_search *s, const char *label)
{
	const struct key_search_source *from = s->sources;

	while (from != NULL && strcmp(from->label, label) != 0)
		from = from->next;
	return from != NULL;
}

static bool has_keys(const struct buf *parts)
{
	return parts[TAR_ENTRY_STATE].len + parts[TAR_ENTRY_NODE_FILES].len > 0;
}

static int add_source(const struct request *q, const char *label,
                      const struct buf *parts, struct err *e)
{
	struct key_search_source *from =
		calloc(1, sizeof(*from) + strlen(label) + 1);

	if (from == NULL)
		return err_nomem(e);
	(void)memcpy(from->label, label, strlen(label));
	from->next = q->s->sources;
	q->s->sources = from;
	key_set_from_snapshot(&from->keys, parts);
	if (has_keys(parts) && from->keys.unknown[0] != '\0')
		(void)err_set(&q->s->problem, ERR_MISSING, "'%.200s': %s",
		              label, from->keys.unknown);
	return try_source(q, from, e);
}

static int try_snapshot(const struct request *q, const struct catalog_entry *en,
                        struct err *e)
{
	AUTO(snapshot_parts_clear) struct snapshot_parts in = {};
	struct err why = ERR_INIT;
	struct snapshot_file file;

	backup_set_file(q->set, en->store, en->name, &file);
	if (was_tried(q->s, file.label))
		return 0;
	if (snapshot_parts_read(&file, q->identity, &in, &why) < 0)
		q->s->problem = why;
	if (interrupt_check(e) < 0)
		return -1;
	return add_source(q, file.label, in.parts, e);
}

static bool is_before(const struct catalog_entry *a,
                      const struct catalog_entry *b)
{
	return a->revision != b->revision ? a->revision < b->revision : a < b;
}

/* Return the next snapshot on one side of the value.  `last` may be NULL. */
static const struct catalog_entry *
next_neighbour(const struct request *q, bool later,
               const struct catalog_entry *last)
{
	const struct catalog *all = &q->set->snapshots;
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (en != last && en->ours && catalog_is_usable(en) &&
		    (en->revision >= (uint64_t)q->r->mod_revision) == later &&
		    (last == NULL || is_before(last, en) == later) &&
		    (best == NULL || is_before(en, best) == later))
			best = en;
	}
	return best;
}

static int try_neighbours(const struct request *q, struct err *e)
{
	const struct catalog_entry *last[2] = { NULL, NULL };
	int rc = 0;

	for (int i = 0; rc == 0 && i < 2 * NEIGHBOURS; i++) {
		const bool later = i % 2 == 0;
		const struct catalog_entry *en =
			next_neighbour(q, later, last[later]);

		if (en != NULL) {
			last[later] = en;
			rc = try_snapshot(q, en, e);
		}
	}
	return rc;
}

/* A set is not listed if the command reads only one file.  A failed search for
 * a key is repeated when `log --follow` sees a new snapshot. */
static int try_set(const struct request *q, struct err *e)
{
	struct strvec *misses = &q->s->misses;
	const struct catalog_entry *newest = NULL;
	struct encryption_config_key wanted;
	char search[1024];
	int rc;

	for (size_t i = q->set != NULL ? q->set->snapshots.count : 0;
	     newest == NULL && i-- > 0; )
		if (q->set->snapshots.entries[i].ours &&
		    catalog_is_usable(&q->set->snapshots.entries[i]))
			newest = &q->set->snapshots.entries[i];
	encryption_config_key_of(q->r->value, q->r->value_len, &wanted);
	if (newest == NULL || strcmp(wanted.provider, "kms") == 0)
		return 0;
	(void)snprintf(search, sizeof(search), "%s:%s:%s", wanted.provider,
	               wanted.name, newest->name);
	if (misses->count == MISSES_MAX || strvec_has(misses, search))
		return 0;
	rc = try_neighbours(q, e);
	if (rc == 0)
		rc = try_snapshot(q, newest, e);
	if (rc != 0)
		return rc;
	strvec_add(misses, "%s", search);
	return strvec_check(misses, e);
}

void key_search_add(struct key_search *s, const struct database *d)
{
	if (d != NULL && d != s->databases[0])
		s->databases[s->databases[0] != NULL] = d;
}

int key_search_decrypt(struct key_search *s, const struct record *r,
                       struct buf *out, struct err *e)
{
	struct request q = { s, r, out, s->set, s->identity };
	int rc = 0;

	for (struct key_search_source *from = s->sources;
	     rc == 0 && from != NULL; from = from->next)
		rc = try_source(&q, from, e);
	for (size_t i = 0; rc == 0 && i < KEY_SEARCH_DATABASES; i++) {
		const struct database *d = s->databases[i];

		if (d != NULL && has_keys(d->in.parts) &&
		    !was_tried(s, d->in.file.label))
			rc = add_source(&q, d->in.file.label, d->in.parts, e);
	}
	if (rc == 0)
		rc = try_set(&q, e);
	for (size_t i = 0; rc == 0 && i < KEY_SEARCH_DATABASES &&
	                   s->databases[i] != NULL; i++) {
		q.set = s->databases[i]->in.set;
		q.identity = s->databases[i]->in.identity;
		rc = try_set(&q, e);
	}
	return rc;
}

void key_search_clear(struct key_search *s)
{
	while (s->sources != NULL) {
		struct key_search_source *from = s->sources;

		s->sources = from->next;
		key_set_clear(&from->keys);
		free(from);
	}
	strvec_clear(&s->misses);
}
