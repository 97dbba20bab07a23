/* rescue_base.c - chooses the state that the final replay starts from, and
 * repairs its buckets. */

#include "backup/rescue/rescue_run.h"

#define AUTH_BUCKETS (1u << RESCUE_USERS | 1u << RESCUE_ROLES)

enum {
	USER_PASSWORD = 2,              /* field number */
	SALTED_BYTES_MIN = 16,          /* that differ between two hashes */
};

static struct rescue_rank rank_base(const struct rescue *r,
                                    const struct rescue_source *s)
{
	const uint64_t index = s->state.index;
	const bool reaches_newest =
		index >= r->database_index ||
		(!s->derived &&
		 raft_log_is_whole(r->log, index + 1, r->database_index));

	return (struct rescue_rank){ {
		rescue_has_end(s) && reaches_newest, index, ~s->tally->outvoted,
		rescue_has_index(s), s->state.damaged == 0 && !s->corrupt,
		s->kind != RESCUE_EMPTY,
	} };
}

const struct rescue_source *rescue_base_choose(const struct rescue *r)
{
	const struct rescue_source *best = NULL;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->has_state && s->state.revision >= r->data.compacted &&
		    (best == NULL ||
		     rescue_order(rank_base(r, s), rank_base(r, best)) > 0))
			best = s;
	}
	return best;
}

/* Each etcd 3.4 member hashes a password with its own salt.  Such hashes differ
 * in most bytes, whereas damage changes few. */
static bool is_same_user(const struct mem_bucket_item *a,
                         const struct mem_bucket_item *b)
{
	const struct protobuf_field hash =
		protobuf_find(a->value, a->value_len, USER_PASSWORD);
	const unsigned char *x = a->value, *y = b->value;
	size_t start, differing = 0;

	if (a->value_len != b->value_len || hash.len == 0)
		return false;
	start = (size_t)(hash.data - x);
	for (size_t i = 0; i < a->value_len; i++) {
		if ((i < start || i >= start + hash.len) && x[i] != y[i])
			return false;
		differing += x[i] != y[i];
	}
	return differing >= SALTED_BYTES_MIN;
}

static bool is_same(const struct rescue_source *s,
                    const struct rescue_source *t, enum rescue_bucket b)
{
	const struct mem_bucket *x = &s->state.buckets[b];
	const struct mem_bucket *y = &t->state.buckets[b];

	for (size_t i = 0; x->n == y->n && i < x->n; i++) {
		const struct mem_bucket_item *p = &x->items[i];
		const struct mem_bucket_item *q = &y->items[i];

		if (page_key_cmp(p->key, p->key_len, q->key, q->key_len) != 0 ||
		    (page_key_cmp(p->value, p->value_len, q->value,
		                  q->value_len) != 0 &&
		     !(b == RESCUE_USERS && is_same_user(p, q))))
			return false;
	}
	return x->n == y->n;
}

/* A replay never changes these buckets, so two sources must have the same ones
 * if they were at the same index at any time. */
static bool can_vote(const struct rescue_source *s,
                     const struct rescue_source *base, enum rescue_bucket b)
{
	return s->has_state && s->kind != RESCUE_EMPTY &&
	       (s->state.damaged & 1u << b) == 0 &&
	       s->own_index <= base->state.index &&
	       base->own_index <= s->state.index;
}

/* Count the members that agree with `s`.  Snapshots add nothing, because only
 * their rows are ever verified. */
static unsigned support(const struct rescue *r,
                        const struct rescue_source *base,
                        const struct rescue_source *s, enum rescue_bucket b)
{
	unsigned votes = 0;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *t = r->sources[i];
		size_t first = 0;

		while (r->sources[first]->origin != t->origin)
			first++;
		votes += rescue_is_member(t) &&
		         (first == i || t->origin == 0) &&
		         can_vote(t, base, b) && is_same(s, t, b);
	}
	return votes > 0 ? votes : 1;
}

static int vote(struct rescue *r, struct rescue_source *base,
                enum rescue_bucket b, unsigned *disputed, struct err *e)
{
	const struct rescue_source *best = NULL;
	unsigned most = 0;
	bool tied = false;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];
		const unsigned votes =
			can_vote(s, base, b) ? support(r, base, s, b) : 0;

		if (votes > most) {
			best = s;
			most = votes;
			tied = false;
		} else if (votes > 0 && votes == most && !is_same(s, best, b)) {
			tied = true;
		}
	}
	if (b == RESCUE_USERS && most < 2 && base->state.buckets[b].n > 0)
		r->findings[RESCUE_UNCONFIRMED]++;
	if (best == NULL || (!tied && is_same(best, base, b)))
		return 0;
	/* The wrong settings may be what let the replay go further. */
	if (tied || best->state.index < base->state.index) {
		*disputed |= 1u << b;
		return 0;
	}
	buf_printf(&r->report.warnings, "the bucket '%s' of %s was replaced "
	           "with that of %s\n", rescue_bucket_name(b), base->name,
	           best->name);
	base->state.damaged &= ~(1u << b);
	mem_bucket_close(&base->state.buckets[b]);
	return rescue_copy_bucket(&base->state.buckets[b],
	                          &best->state.buckets[b], e);
}

static bool has_same_auth(const struct rescue_state *a,
                          const struct rescue_state *b)
{
	const struct mem_bucket_item *x, *y;

	x = mem_bucket_get(&a->buckets[RESCUE_AUTH], "authRevision");
	y = mem_bucket_get(&b->buckets[RESCUE_AUTH], "authRevision");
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

int rescue_base_repair(struct rescue *r, const struct rescue_source **base,
                       struct err *e)
{
	struct rescue_source *s = rescue_revise(r, *base, e);
	unsigned disputed = 0;

	if (s == NULL)
		return -1;
	*base = s;
	/* The state of the WAL alone precedes any change to these buckets. */
	for (enum rescue_bucket b = RESCUE_AUTH; b <= RESCUE_USERS; b++)
		if (s->kind != RESCUE_EMPTY && vote(r, s, b, &disputed, e) < 0)
			return -1;
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i]->has_state &&
		    borrow_buckets(&s->state, &r->sources[i]->state, e) < 0)
			return -1;
	s->state.damaged |= disputed;
	return 0;
}
