/* changelog_verify.c - verify a change log against the next snapshot's hash. */
#include "backup/changelog/changelog_verify.h"

#include "backup/changelog/changelog_scan.h"
#include "db/mvcc/record.h"

enum { RUN = 32 };                      /* rows per run, roughly one page */

struct chain_check {
	struct changelog_index *changes;
	const struct changelog_index_chain *chain;
	const struct catalog_entry *base, *next;
};

static int end_run(struct row_index *r, struct err *e)
{
	uint32_t first = (uint32_t)r->n_runs * RUN;
	const struct row_index_run run = { first, r->n_rows - first };

	return run.count == 0 ? 0 : row_index_append_run(r, &run, e);
}

static int add_row(struct row_index *r, const struct row *row, struct err *e)
{
	if (row_index_add(r, row, e) < 0)
		return -1;
	return r->n_rows % RUN == 0 ? end_run(r, e) : 0;
}

/* Copy the snapshot's rows, because its finished index cannot be extended on
 * disk. */
static int copy_base(struct row_index *to, const struct row_index *from,
                     struct err *e)
{
	if (row_index_open(to, from->spill_dir, e) < 0)
		return -1;
	to->seed = from->seed;
	for (size_t n = 0; n < from->n_runs; n++)
		for (uint32_t i = 0; i < from->runs[n].count; i++) {
			const uint32_t at = from->runs[n].first + i;

			if (add_row(to, row_index_get(from, at), e) < 0)
				return -1;
		}
	return 0;
}

static int add_change(void *rows, const struct changelog_reader_item *it,
                      struct err *e)
{
	const struct revision *at = &it->revision;
	unsigned char key[REVISION_TOMBSTONE_BYTES];
	struct record r;
	struct row row = {
		.main = at->main, .sub = (uint32_t)at->sub,
		.tombstone = at->tombstone,
		.len = (uint32_t)(revision_format(at, key) + it->len),
		.crc = changelog_format_crc(0, at, it->value, it->len),
	};

	if (!record_parse(&r, it->value, it->len))
		return err_set(e, ERR_CORRUPT,
		               "invalid record at revision %" PRIu64, at->main);
	row.key = row_index_fingerprint(rows, r.key, r.key_len);
	row.version = (uint32_t)r.version & 0xffffff;
	return add_row(rows, &row, e);
}

static int compare(const struct chain_check *j, const struct row_index *base,
                   struct err *e)
{
	AUTO(row_index_close) struct row_index rows = ROW_INDEX_INIT;
	uint32_t hash = 0;

	if (copy_base(&rows, base, e) < 0 ||
	    changelog_scan_chain(j->changes, j->chain, j->base->revision,
	                         j->next->revision, add_change, &rows, e) < 0 ||
	    end_run(&rows, e) < 0 || row_index_map(&rows, e) < 0 ||
	    row_index_hash(&rows, j->next->revision,
	                   j->next->hash_compact_revision, &hash, e) < 0)
		return -1;
	if (hash != j->next->hash)
		return err_set(e, ERR_CORRUPT, "replaying the change log of %s "
		               "does not reproduce '%s': hash %" PRIu32 ", "
		               "expected %" PRIu32, j->chain->node,
		               j->next->name, hash, j->next->hash);
	return 0;
}

static const struct catalog_entry *find_next(const struct recovery_points *m,
                                             const struct chain_check *j)
{
	const struct catalog *all = m->snapshots;
	const struct catalog_entry *next = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (recovery_points_is_base(m, en, j->chain) && en->hash != 0 &&
		    en->revision > j->base->revision &&
		    (next == NULL || en->revision < next->revision))
			next = en;
	}
	return next;
}

static bool lacks_key(const struct chain_check *j)
{
	const struct changelog_index *l = j->changes;

	for (size_t i = 0; i < j->chain->count; i++)
		if (l->files[j->chain->first + i].head.flags &
		    CHANGELOG_FORMAT_ENCRYPTED)
			return l->own == NULL || l->own->count == 0;
	return false;
}

static void set_result(const struct chain_check *j, bool compared, uint64_t to,
                       struct changelog_verify *out)
{
	uint64_t n = to - j->base->revision;
	const char *plural = n == 1 ? "" : "s";

	if (out->result == MANIFEST_OK &&
	    (out->compared > compared ||
	     (out->compared == compared && out->revisions >= n)))
		return;
	*out = (struct changelog_verify){
		.result = MANIFEST_OK, .compared = compared, .revisions = n,
		.lacks_key = !compared && j->next != NULL,
	};
	if (compared)
		(void)snprintf(out->note, sizeof(out->note),
		               "replaying %" PRIu64 " revision%s reproduces %s",
		               n, plural, j->next->name);
	else
		(void)snprintf(out->note, sizeof(out->note),
		               "%" PRIu64 " later revision%s intact%s", n,
		               plural, j->next == NULL ? ""
			       : ", but encrypted and not compared");
}

static int skip_row(void *, const struct changelog_reader_item *, struct err *)
{
	return 0;
}

/* Another writer can correct checksums, so only the key shows such a change. */
static int decrypt(const struct chain_check *j, uint64_t to, struct err *e)
{
	if (!j->changes->files[j->chain->first].needs_signature || lacks_key(j))
		return 0;
	return changelog_scan_chain(j->changes, j->chain, j->base->revision, to,
	                            skip_row, NULL, e);
}

static int verify_chain(struct chain_check *j, const struct recovery_points *m,
                        const struct row_index *rows,
                        struct changelog_verify *out, struct err *e)
{
	uint64_t to;
	bool compares;

	j->next = find_next(m, j);
	to = j->next != NULL ? j->next->revision : j->chain->last;
	compares = j->next != NULL && rows != NULL && !lacks_key(j);
	if (to > j->base->revision &&
	    changelog_index_check(j->changes, j->chain, j->base->revision, to,
	                          e) < 0)
		return -1;
	if (j->next == NULL &&
	    changelog_index_check_end(j->changes, j->chain, e) < 0)
		return -1;
	if (to == j->base->revision)
		return 0;
	if ((compares ? compare(j, rows, e) : decrypt(j, to, e)) < 0)
		return -1;
	set_result(j, compares, to, out);
	return 0;
}

static int verify_chains(struct recovery_points *m,
                         const struct catalog_entry *base,
                         const struct row_index *rows,
                         struct changelog_verify *out, struct err *e)
{
	bool reaches_next = false;

	for (size_t i = 0; i < m->changes.count; i++) {
		struct chain_check j = {
			.changes = &m->changes, .chain = &m->changes.chains[i],
			.base = base,
		};

		if (!recovery_points_is_base(m, base, j.chain))
			continue;
		if (verify_chain(&j, m, rows, out, e) < 0)
			return -1;
		reaches_next |= j.next != NULL;
	}
	/* If no chain reaches the next snapshot, the missing changes may be in
	 * a file that could not be indexed, so report that file. */
	if (reaches_next || changelog_index_check_skipped(&m->changes, e) == 0)
		return 0;
	return changelog_index_is_archived(e, base->revision) ? 0 : -1;
}

int changelog_verify_run(struct recovery_points *m,
                         const struct catalog_entry *base,
                         const struct row_index *rows,
                         struct changelog_verify *out, struct err *e)
{
	*out = (struct changelog_verify){ .result = MANIFEST_SKIPPED };
	if (verify_chains(m, base, rows, out, e) == 0)
		return 0;
	if (e->kind != ERR_CORRUPT)
		return -1;
	*out = (struct changelog_verify){ .result = MANIFEST_FAILED };
	STR_COPY(out->note, ERR_TEXT(e));
	return 0;
}
