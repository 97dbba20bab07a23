/* rescue.c - runs the steps of a rescue. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "backup/datadir/etcd_compat.h"
#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/array.h"
#include "util/base/bytes.h"

#define AUTH_BUCKETS (1u << RESCUE_USERS | 1u << RESCUE_ROLES)

/* ---- sources and states ---- */

int rescue_add_source(struct rescue *r, enum rescue_source_kind kind,
                      const char *path, struct rescue_source **out,
                      struct err *e)
{
	struct rescue_source **list, *s;
	char name[ESCAPE_MAX];

	if (r->source_count == RESCUE_SOURCES_MAX)
		return err_set(e, ERR_LIMIT, "there are more than %d sources",
		               RESCUE_SOURCES_MAX);
	list = array_grow(r->sources, r->source_count, &r->source_capacity,
	                  sizeof(struct rescue_source *));
	if (list == NULL)
		return err_nomem(e);
	r->sources = list;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return err_nomem(e);
	*out = list[r->source_count++] = s;
	s->kind = kind;
	s->input = r->input_count - 1;
	s->weight = RESCUE_UNCHECKED;
	s->name = strdup(rescue_input_name(r, path, name));
	return s->name == NULL ? err_nomem(e) : 0;
}

static void free_source(struct rescue_source *s)
{
	if (s->map != NULL)
		(void)munmap(s->map, s->map_size);
	salvage_close(&s->file);
	revision_set_close(&s->covered);
	rescue_close_state(&s->state);
	row_store_list_close(&s->rows);
	free(s->name);
	free(s);
}

void rescue_drop_last_source(struct rescue *r)
{
	struct rescue_source *s = r->sources[--r->source_count];

	for (size_t i = 0; i < r->input_count; i++)
		if (r->inputs[i].source == s)
			r->inputs[i].source = NULL;
	free_source(s);
}

void rescue_describe(struct rescue *r, const char *name, const char *fmt, ...)
{
	char text[BUF_MAX_LINE];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	buf_printf(&r->report.sources, "%s: %s\n", name, text);
}

int rescue_check_version(const char *name, const void *version, size_t len,
                         struct err *e)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%.*s", (int)len,
	               (const char *)version);
	/* Anything else is damage, which must not prevent the rescue. */
	if (strspn(text, "0123456789.") != strlen(text) ||
	    etcd_compat_check(text, "", NULL, NULL, e) == 0)
		return 0;
	(void)err_wrap(e, "'%s' was written by a newer etcd", name);
	return err_hint(e, "upgrade Lifeboat");
}

const char *rescue_bucket_name(enum rescue_bucket b)
{
#define X(bucket, name) name,
	static const char *const names[] = { RESCUE_BUCKETS(X) };
#undef X

	return names[b];
}

uint64_t rescue_meta_number(const struct mem_bucket *meta, const char *key)
{
	const struct mem_bucket_item *it =
		mem_bucket_find(meta, key, strlen(key));

	if (it == NULL || it->value_len < 8)
		return 0;
	return bytes_be64(it->value) % (UINT64_C(1) << 62);
}

int rescue_copy_bucket(struct mem_bucket *to, const struct mem_bucket *from,
                       struct err *e)
{
	for (size_t i = 0; i < from->n; i++) {
		const struct mem_bucket_item *it = &from->items[i];

		if (mem_bucket_put(to, it->key, it->key_len, it->value,
		                   it->value_len, e) < 0)
			return -1;
	}
	return 0;
}

int rescue_copy_state(struct rescue_state *to, const struct rescue_state *from,
                      struct err *e)
{
	*to = *from;
	(void)memset(to->buckets, 0, sizeof(to->buckets));
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if (rescue_copy_bucket(&to->buckets[b], &from->buckets[b], e) <
		    0)
			return -1;
	return 0;
}

void rescue_close_state(struct rescue_state *s)
{
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		mem_bucket_close(&s->buckets[b]);
}

const struct mem_bucket_item *rescue_find_member(const struct mem_bucket *b,
                                                 uint64_t id)
{
	char key[17];

	(void)snprintf(key, sizeof(key), "%" PRIx64, id);
	return mem_bucket_find(b, key, strlen(key));
}

int rescue_make_row(struct spill_arena *values, const struct record *record,
                    struct row_store_row *out, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(ROW_STORE_VALUE_MAX);

	record_format(record, &b);
	*out = (struct row_store_row){
		.len = b.len & ROW_STORE_VALUE_MAX,
		.tombstone = record->version == 0,
	};
	if (buf_check(&b, e) < 0)
		return -1;
	return spill_arena_copy(values, b.data, b.len, &out->value, e);
}

bool rescue_looks_damaged(const unsigned char *copy,
                          const unsigned char *original, size_t len)
{
	size_t changed = 0;

	for (size_t i = 0; i < len; i++)
		changed += copy[i] != original[i] && copy[i] != 0;
	return changed <= 1;
}

void rescue_close_data(struct rescue_data *d)
{
	row_store_list_close(&d->known);
	row_store_list_close(&d->rejected);
	row_store_list_close(&d->tainted);
	revision_set_close(&d->lost);
	row_store_close(&d->store);
	rescue_close_state(&d->state);
	*d = (struct rescue_data)RESCUE_DATA_INIT;
}

/* ---- the base ---- */

/* Rank the sources whose state the final replay could start from. */
static bool is_better_base(const struct rescue *r,
                           const struct rescue_source *a,
                           const struct rescue_source *b)
{
	const struct rescue_source *const both[2] = { a, b };
	uint64_t ranks[2][6];

	for (int i = 0; i < 2; i++) {
		const struct rescue_source *s = both[i];
		const uint64_t index = s->state.index;
		const uint64_t rank[6] = {
			s->has_end && (index >= r->database_index ||
			               (!s->derived && raft_log_is_whole(
			                r->log, index + 1, r->database_index))),
			index, UINT64_MAX - s->outvoted, !s->end_unsure,
			s->state.damaged == 0 && !s->corrupt,
			s->kind != RESCUE_EMPTY,
		};

		(void)memcpy(ranks[i], rank, sizeof(rank));
	}
	return rescue_compare_ranks(ranks[0], ranks[1], 6) > 0;
}

static struct rescue_source *choose_base(const struct rescue *r)
{
	struct rescue_source *best = NULL;

	for (size_t i = 0; i < r->source_count; i++) {
		struct rescue_source *s = r->sources[i];

		if (s->has_state && s->state.revision >= r->data.compacted &&
		    (best == NULL || is_better_base(r, s, best)))
			best = s;
	}
	return best;
}

static bool has_same_auth(const struct rescue_state *a,
                          const struct rescue_state *b)
{
	static const char key[] = "authRevision";
	const struct mem_bucket_item *x, *y;

	x = mem_bucket_find(&a->buckets[RESCUE_AUTH], key, strlen(key));
	y = mem_bucket_find(&b->buckets[RESCUE_AUTH], key, strlen(key));
	return x != NULL && y != NULL &&
	       page_key_cmp(x->value, x->value_len, y->value, y->value_len) ==
	               0;
}

/* Replace the damaged buckets of `to` with those of an equivalent state. */
static int borrow_buckets(struct rescue_state *to,
                          const struct rescue_state *from, struct err *e)
{
	unsigned wanted = to->damaged & ~from->damaged;

	if (to->index != from->index)
		wanted &= has_same_auth(to, from) ? AUTH_BUCKETS : 0;
	to->damaged &= ~wanted;
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if ((wanted & 1u << b) != 0 &&
		    rescue_copy_bucket(&to->buckets[b], &from->buckets[b], e) <
		            0)
			return -1;
	return 0;
}

/* Rows after the compaction are never deleted, so a free or orphaned page has
 * them as reliably as the tree.  Earlier ones there may belong to deleted keys,
 * and are left out. */
static int add_unreached(struct rescue *r, const struct rescue_source *base,
                         struct err *e)
{
	const size_t count = r->source_count;
	const uint64_t compacted = r->data.compacted;
	const struct revision from = revision_set_at(compacted + 1);
	const struct revision to = revision_set_at(
		base->has_end ? base->state.revision + 1 : REVISION_SET_END);
	struct revision_set wanted = REVISION_SET_INIT;
	int rc;

	if (!revision_set_overlaps(&r->data.lost, from, to))
		return 0;
	rc = revision_set_add(&wanted, from, to, e);
	if (rc == 0)
		rc = revision_set_remove_except(&wanted, from, to,
		                                &r->data.lost, e);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct rescue_source *s = r->sources[i];
		struct rescue_source *pages;

		if (s->kind != RESCUE_DATABASE)
			continue;
		rc = rescue_add_source(r, RESCUE_UNREACHED, s->name, &pages, e);
		if (rc < 0)
			break;
		pages->origin = s->origin;
		pages->parent = s;
		pages->corrupt = s->corrupt;
		pages->compacted = pages->finished = compacted;
		rc = rescue_salvage_unreached(s, &wanted, pages, e);
	}
	revision_set_close(&wanted);
	return rc < 0 ? -1 : rescue_combine_rows(r, e);
}

static int fail_empty(const struct rescue *r, struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "nothing can be recovered: no database "
	              "or snapshot is usable, and %s", r->log->count == 0
	              ? "there are no WAL entries"
	              : "the WAL does not start with an empty cluster");
	return err_hint(e, "add a snapshot, or the data directory of another "
	                "member");
}

static int open_relations(struct rescue *r, struct err *e)
{
	r->relations = calloc(r->input_count * r->input_count + 1,
	                      sizeof(*r->relations));
	return r->relations == NULL ? err_nomem(e) : 0;
}

static int finish(struct rescue *r, struct err *e)
{
	struct rescue_source *base = choose_base(r);
	unsigned disputed = 0;

	if (base == NULL)
		return fail_empty(r, e);
	if (add_unreached(r, base, e) < 0 ||
	    rescue_auth_vote(r, base, &disputed, e) < 0)
		return -1;
	for (size_t i = 0; i < r->source_count; i++) {
		struct rescue_source *s = r->sources[i];

		if (s->has_state &&
		    borrow_buckets(&base->state, &s->state, e) < 0)
			return -1;
		/* Rows that were not used may be offered as doubtful. */
		if (s->compacted >= r->data.floor)
			row_store_list_close(&s->rows);
	}
	base->state.damaged |= disputed;
	if (rescue_values(r, base, e) < 0 ||
	    rescue_replay(r, base, &r->data, e) < 0 ||
	    rescue_keys(r, &r->data.store, false, &r->report.wrong_keys, e) < 0)
		return -1;
	rescue_doubt_result(r, base);
	return rescue_report(r, base, e);
}

int rescue_begin(struct rescue **out, const struct rescue_options *o,
                 struct err *e)
{
	struct rescue *r = *out = calloc(1, sizeof(*r));

	if (r == NULL)
		return err_nomem(e);
	r->options = o;
	r->data = (struct rescue_data)RESCUE_DATA_INIT;
	r->report.sources.max = r->report.losses.max = BUF_MAX_RPC;
	r->report.warnings.max = r->report.named_keys.max = BUF_MAX_RPC;
	r->report.incomplete.max = r->report.outvoted.max = BUF_MAX_RPC;
	r->report.unconfirmed_keys.max = BUF_MAX_RPC;
	r->report.doubtful_keys.max = BUF_MAX_RPC;
	if (rescue_input(r, e) < 0 || open_relations(r, e) < 0 ||
	    rescue_origin(r, e) < 0)
		return -1;
	rescue_doubt_ends(r);
	if (rescue_history_check(r, e) < 0 || rescue_wal_choose(r, e) < 0 ||
	    rescue_align_index(r->wal, e) < 0)
		return -1;
	return rescue_combine(r, e);
}

int rescue_new(struct rescue **out, const struct rescue_options *o,
               struct err *e)
{
	if (rescue_begin(out, o, e) == 0)
		return finish(*out, e);
	if (*out != NULL && e->kind == ERR_REFUSED &&
	    rescue_history_split(*out, e) < 0 && e->kind != ERR_REFUSED)
		rescue_history_clear(*out);
	return -1;
}

const struct rescue_report *rescue_result(const struct rescue *r)
{
	return &r->report;
}

static void close_log(struct rescue_log *l)
{
	rescue_align_close(l);
	raft_log_close(&l->log);
}

void rescue_free(struct rescue *r)
{
	if (r == NULL)
		return;
	rescue_close_data(&r->data);
	for (size_t i = 0; i < r->source_count; i++)
		free_source(r->sources[i]);
	for (size_t i = 0; i < r->log_count; i++)
		close_log(&r->logs[i]);
	for (size_t i = 0; i < r->input_count; i++)
		free(r->inputs[i].name);
	rescue_history_clear(r);
	free(r->inputs);
	free(r->relations);
	free(r->anchors.list);
	free(r->sources);
	free(r->logs);
	close_log(&r->joined);
	mem_bucket_close(&r->members);
	raft_roles_close(&r->roles);
	spill_arena_close(&r->values);
	revision_set_close(&r->report.lost);
	buf_close(&r->report.sources);
	buf_close(&r->report.losses);
	buf_close(&r->report.warnings);
	buf_close(&r->report.incomplete);
	buf_close(&r->report.outvoted);
	buf_close(&r->report.named_keys);
	buf_close(&r->report.unconfirmed_keys);
	buf_close(&r->report.doubtful_keys);
	free(r);
}

const char *rescue_verdict_word(enum rescue_verdict v)
{
#define X(verdict, word, text) word,
	static const char *const words[] = { RESCUE_VERDICTS(X) };
#undef X

	return words[v];
}

const char *rescue_verdict_text(const struct rescue_report *r)
{
#define X(verdict, word, text) text,
	static const char *const texts[] = { RESCUE_VERDICTS(X) };
#undef X

	if (r->lost_only_end)
		return "no loss was found up to this revision, but later "
		       "writes may be lost";
	return texts[r->verdict];
}
