/* previous.c - the previous version of each key, while `log` walks the rows. */
#include "restore/history/previous.h"

#include <search.h>

#include "backup/datadir/database_open.h"
#include "restore/conf/print_notice.h"
#include "restore/objects/records.h"

enum { VALUES_MAX = 512 << 20 };

struct previous_version *previous_find(const struct previous *p,
                                       const struct record *r)
{
	void *const *node = tfind(r, &p->versions, records_compare);

	return node == NULL ? NULL : *node;
}

void previous_remove(struct previous *p, const struct record *r)
{
	struct previous_version *v = previous_find(p, r);

	if (v == NULL)
		return;
	(void)tdelete(v, &p->versions, records_compare);
	p->bytes -= v->record.value_len;
	free(v);
}

/* Copy `len` bytes to *at, advance it, and return the copy. */
static void *append(unsigned char **at, const void *data, size_t len)
{
	void *copy = *at;

	if (len > 0)
		(void)memcpy(copy, data, len);
	*at += len;
	return copy;
}

int previous_store(struct previous *p, const struct previous_version *v,
                   struct err *e)
{
	const struct record *r = &v->record;
	const size_t value_len = p->keeps_values ? r->value_len : 0;
	const size_t marks_len = v->n_marks * sizeof(*v->marks);
	struct previous_version *copy;
	unsigned char *at;

	previous_remove(p, r);
	if (p->bytes + value_len > VALUES_MAX)
		return err_set(e, ERR_LIMIT, "the changed objects take more "
		               "than %d MiB; select a kind, a namespace or a "
		               "shorter period", VALUES_MAX >> 20);
	copy = malloc(sizeof(*copy) + marks_len + r->key_len + value_len);
	if (copy == NULL)
		return err_nomem(e);
	*copy = *v;
	at = (unsigned char *)(copy + 1);
	copy->marks = append(&at, v->marks, marks_len);
	copy->record.key = append(&at, r->key, r->key_len);
	copy->record.value = append(&at, r->value, value_len);
	copy->record.value_len = value_len;
	if (tsearch(copy, &p->versions, records_compare) == NULL) {
		free(copy);
		return err_nomem(e);
	}
	p->bytes += value_len;
	return 0;
}

void previous_clear(struct previous *p)
{
	tdestroy(p->versions, free);
	p->versions = NULL;
	p->bytes = 0;
	database_close(&p->snapshot);
	p->is_open = p->has_failed = false;
}

/* Choose the newest snapshot before the row, which needs the least replay. */
static const struct catalog_entry *choose_snapshot(
	const struct previous *p, const struct log_walk_row *row)
{
	const struct recovery_points *m = &p->walk->points;
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (recovery_points_is_base(m, en, row->chain) &&
		    en->revision < row->item->revision.main &&
		    (best == NULL || en->revision > best->revision))
			best = en;
	}
	return best;
}

/* Open the snapshot `name`, and replay the change log onto it up to `revision`
 * unless that is 0. */
static int open_state(struct previous *p, const char *name, uint64_t revision,
                      struct err *e)
{
	const struct backup_ref ref = backup_ref_in(p->walk->set, name);

	p->snapshot.in.identity = p->identity;
	p->snapshot.in.target.revision = revision;
	p->snapshot.in.target.hides_revision = true;
	(void)fflush(stdout);           /* warnings follow the earlier rows */
	if (database_open(&p->snapshot, &ref, &p->keys, print_notice, e) < 0)
		return -1;
	return database_check(&p->snapshot, e);
}

int previous_load_keys(struct previous *p, struct secret_keys *keys,
                       struct err *e)
{
	const struct catalog_entry *en = catalog_newest(
		&p->walk->set->snapshots, ~(1U << VERDICT_DAMAGED), NULL);
	int rc;

	if (en == NULL)
		return err_set(e, ERR_MISSING, "--token-file needs a snapshot "
		               "next to the change log, but none is intact");
	rc = open_state(p, en->name, 0, e);
	if (rc == 0)
		rc = secret_keys_load(keys, &p->snapshot, NULL, e);
	keys->count = 0;                /* the snapshot is closed below */
	database_close(&p->snapshot);
	return rc;
}

/* A key that the walk has not seen has had the same value ever since
 * `known_after`, so one state serves all later rows. */
static int open_snapshot(struct previous *p, const struct log_walk_row *row,
                         struct err *e)
{
	const struct catalog_entry *en = choose_snapshot(p, row);
	struct err why = ERR_INIT;

	if (en == NULL)
		return 0;
	p->is_open = open_state(p, en->name, en->revision < row->known_after
	                        ? row->known_after : 0, &why) == 0;
	if (en->excluded && !p->is_open && choose_snapshot(p, row) != NULL) {
		database_close(&p->snapshot);
		return open_snapshot(p, row, e);
	}
	p->has_failed = !p->is_open;
	if (p->has_failed && why.kind == ERR_STOPPED)
		return err_copy(e, &why);
	if (p->has_failed)
		notice_send(print_notice, "warning: cannot read previous "
		            "versions from a snapshot: %s", ERR_TEXT(&why));
	return 0;
}

int previous_from_snapshot(struct previous *p, const struct log_walk_row *row,
                           const struct record *r, struct record *out,
                           struct err *e)
{
	if (!p->is_open && !p->has_failed && open_snapshot(p, row, e) < 0)
		return -1;
	if (!p->is_open ||
	    !records_find(&p->snapshot.view, r->key, r->key_len, out))
		return 0;
	/* Do not present another history's value as the previous one. */
	return row->item->revision.tombstone ||
	       (out->create_revision == r->create_revision &&
	        out->version == r->version - 1);
}
