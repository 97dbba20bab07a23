/* accidents.c - group deletions by their cause, and choose an accident. */
#include "restore/deletions/accidents.h"

#include "db/bolt/page.h"
#include "util/base/crc32c.h"

/* How a deletion takes part in a series. */
enum role { NONE = 0, LASTING = 1, BRIEF = 2, COMPANION = 4, ATTACHED = 8 };

struct node {
	struct deletion *d;
	struct node *parent;            /* in its set; NULL at the top */
	const struct deletion *cause;
	enum role role;
	bool is_routine;
	struct accident *accident;      /* of the set, at its top */
	struct deletion *tail;          /* likewise, its last deletion so far */
};

struct slot {
	uint64_t name;
	struct node *node;
};

struct grouping {
	struct node *nodes;             /* the oldest first */
	size_t count, n_slots;
	struct slot *slots;             /* a hash table for each pass */
};

/* ---- sets and names ---- */

static struct node *top_of(struct node *n)
{
	for (; n->parent != NULL; n = n->parent)
		if (n->parent->parent != NULL)
			n->parent = n->parent->parent;
	return n;
}

static bool join(struct node *n, struct node *other)
{
	n = top_of(n);
	other = top_of(other);
	if (n != other)
		n->parent = other;
	return n != other;
}

static struct slot *slot_of(const struct grouping *g, uint64_t name)
{
	size_t i = name % g->n_slots;

	while (g->slots[i].name != 0 && g->slots[i].name != name)
		i = (i + 1) % g->n_slots;
	return &g->slots[i];
}

static void remember(struct grouping *g, uint64_t name, struct node *n)
{
	if (name != 0)
		*slot_of(g, name) = (struct slot){ name, n };
}

static bool is_near(const struct node *n, const struct node *other, int64_t ms)
{
	return other != NULL && n->d->gap == other->d->gap &&
	       llabs(n->d->first_ms - other->d->first_ms) <= ms;
}

/* ---- causes ---- */

/* Return the deletion that has removed the definition of `name`, or NULL. */
static struct node *find_head(const struct grouping *g, uint64_t name,
                              const struct deletion *d)
{
	struct node *n = slot_of(g, name)->node;
	const struct deletion *head = n != NULL ? n->d : NULL;

	if (head == NULL ||
	    (head->recreated != 0 && head->recreated < d->first))
		return NULL;
	/* The objects of an application can outlive it. */
	if (head->cause < ACCIDENT_CRD && d->first_ms - head->last_ms >
	    (head->removed ? ACCIDENTS_PAUSE_MS : ACCIDENTS_DOUBT_MS))
		return NULL;
	return n;
}

/* One command may delete the dependents just before their owner. */
static struct node *find_owner(const struct grouping *g, const struct node *n)
{
	struct node *owner = slot_of(g, n->d->facts.owner)->node;

	if (owner == NULL ||
	    (owner > n && !is_near(n, owner, ACCIDENTS_ROUTINE_MS)) ||
	    (n->d->facts.is_volume &&
	     n->d->first_ms - owner->d->last_ms > ACCIDENTS_DOUBT_MS))
		return NULL;
	return owner;
}

static bool is_owned(const struct deletion *d)
{
	return d->facts.owner != 0 && !d->facts.is_volume;
}

/* Set the role of a deletion that no other one has caused. */
static void classify(struct node *n)
{
	struct deletion *d = n->d;
	const bool is_managed = is_owned(d) || d->facts.is_hook;

	n->is_routine |= is_managed && d->defines == 0 &&
	                 (d->is_short_lived ||
	                  (d->recreated != 0 && !d->is_undone));
	if (!n->is_routine)
		n->role = d->is_short_lived && d->defines == 0 &&
		          !d->facts.is_tracked ? BRIEF : LASTING;
	else if (!is_managed && !d->is_inferred &&
	         !(d->is_pod && d->is_short_lived))
		n->role = COMPANION;
	if (n->role == COMPANION)
		d->is_doubtful = d->is_pod || d->is_job;
	else
		d->is_doubtful = n->is_routine && !d->facts.is_routine &&
		                 !d->facts.is_hook;
}

static void link_causes(struct grouping *g)
{
	for (struct node *n = g->nodes; n < g->nodes + g->count; n++)
		remember(g, n->d->facts.uid, n);
	for (struct node *n = g->nodes; n < g->nodes + g->count; n++) {
		const struct deletion *d = n->d;
		struct node *const causes[] = {
			find_head(g, d->space, d), find_head(g, d->kind, d),
			find_owner(g, n), find_head(g, d->facts.application, d),
		};

		for (size_t i = 0; n->cause == NULL && i < COUNT(causes); i++)
			if (causes[i] != NULL && join(n, causes[i]))
				n->cause = causes[i]->d;
		n->is_routine = d->facts.is_routine;
		if (n->cause == NULL)
			classify(n);
		remember(g, d->defines, n);
	}
}

static bool follows_owner(const struct node *n)
{
	return n->cause != NULL && n->d->facts.owner != 0 &&
	       n->cause->facts.uid == n->d->facts.owner;
}

/* ---- series ---- */

static void link_teardown(struct grouping *g, struct node *n, uint64_t name)
{
	struct node *next = slot_of(g, name)->node;

	if (n->is_routine || n->role == ATTACHED || follows_owner(n) ||
	    (n->cause != NULL && n->cause->defines == name) ||
	    !is_near(n, next, ACCIDENTS_PAUSE_MS))
		return;
	(void)join(n, next);
	if (n->role == BRIEF)
		n->role = ATTACHED;
	else
		remember(g, name, n);
}

static void link_teardowns(struct grouping *g)
{
	(void)memset(g->slots, 0, g->n_slots * sizeof(*g->slots));
	for (size_t i = g->count; i-- > 0; ) {
		struct node *n = &g->nodes[i];

		link_teardown(g, n, n->d->space);
		if (n->cause == NULL)
			link_teardown(g, n, n->d->kind);
		remember(g, n->d->defines, n);
	}
}

static uint64_t series_of(const struct deletion *d)
{
	if (d->facts.is_tracked)
		return d->facts.application;
	if (d->defines != 0)
		return 0;
	return is_owned(d) ? d->facts.owner : d->space;
}

/* Join each deletion with the `role` to the next or previous one of its series
 * that has one of the roles `anchors`. */
static void link_series(struct grouping *g, enum role role, unsigned anchors,
                        bool to_next)
{
	const int64_t ms = role == COMPANION ? ACCIDENTS_ROUTINE_MS
	                                     : ACCIDENTS_PAUSE_MS;

	(void)memset(g->slots, 0, g->n_slots * sizeof(*g->slots));
	for (size_t i = 0; i < g->count; i++) {
		struct node *n = &g->nodes[to_next ? g->count - 1 - i : i];
		struct node *other = slot_of(g, series_of(n->d))->node;

		if (n->role == role && is_near(n, other, ms)) {
			(void)join(n, other);
			if ((role & anchors) == 0)
				n->role = role == BRIEF ? ATTACHED : NONE;
		}
		if (n->role & anchors)
			remember(g, series_of(n->d), n);
		/* No series continues in a recreated namespace. */
		if (n->d->cause == ACCIDENT_NAMESPACE)
			remember(g, n->d->defines, to_next ? n : NULL);
	}
}

/* ---- accidents ---- */

void accidents_include(struct accident *one, const struct deletion *d)
{
	if (one->first == 0 || d->first < one->first) {
		one->first = d->first;
		one->first_ms = d->first_ms;
	}
	if (d->last > one->last) {
		one->last = d->last;
		one->last_ms = d->last_ms;
	}
}

/* `previous` precedes `n` in the accident, or is NULL. */
static void update_cause(struct accident *one, const struct node *n,
                         const struct deletion *previous)
{
	const struct deletion *d = n->d, *head = d;
	enum accident_cause cause = d->cause;

	if (d->defines == 0 && is_owned(d) && follows_owner(n)) {
		cause = ACCIDENT_OWNER;
		head = n->cause;
	} else if (d->defines == 0 && previous != NULL) {
		if (d->facts.is_tracked)
			cause = ACCIDENT_APPLICATION;
		if (d->kind == 0 && d->first == previous->first &&
		    !d->is_inferred)
			cause = ACCIDENT_RANGE;
	}
	if (previous == NULL || cause > one->cause) {
		one->cause = cause;
		one->head = head;
	}
}

static void add_member(const struct accidents *a, struct node *n)
{
	struct node *top = top_of(n);
	struct accident *one = top->accident;
	struct deletion *d = n->d;

	d->accident = one;
	if (one == NULL || n->is_routine)
		return;
	update_cause(one, n, top->tail);
	*(top->tail != NULL ? &top->tail->next : &one->start) = d;
	top->tail = d;
	accidents_include(one, d);
	if (!d->is_selected)
		return;
	/* Only time connects such a deletion to the earlier ones. */
	if (n->cause == NULL && one->missing > 0)
		one->is_vague |=
			d->first_ms - one->first_ms > ACCIDENTS_DOUBT_MS ||
			(d->late && (d->is_inferred || d->first != one->first));
	one->selected += d->last_ms >= a->since_ms;
	one->missing += d->recreated == 0;
	if (d->recreated > one->restored)
		one->restored = d->recreated;
	if (d->is_subject)
		one->subject = d;
}

static int collect(struct accidents *a, struct grouping *g, struct err *e)
{
	size_t most = 1;

	for (size_t i = 0; i < g->count; i++)
		most += (g->nodes[i].role & (LASTING | BRIEF)) != 0;
	a->list = calloc(most, sizeof(*a->list));
	if (a->list == NULL)
		return err_nomem(e);
	for (size_t i = g->count; i-- > 0; ) {
		struct node *n = &g->nodes[i], *top = top_of(n);

		if ((n->role & (LASTING | BRIEF)) && top->accident == NULL)
			top->accident = &a->list[a->count++];
	}
	for (size_t i = 0; i < g->count; i++)
		add_member(a, &g->nodes[i]);
	return 0;
}

/* Within one revision, a cause comes before its effects. */
static int by_start(const void *a, const void *b)
{
	const struct deletion *x = ((const struct node *)a)->d;
	const struct deletion *y = ((const struct node *)b)->d;

	if (x->first != y->first)
		return x->first < y->first ? -1 : 1;
	if (x->cause != y->cause)
		return x->cause > y->cause ? -1 : 1;
	if (is_owned(x) != is_owned(y))
		return is_owned(y) ? -1 : 1;
	return page_key_cmp((const unsigned char *)x->key, x->key_len,
	                    (const unsigned char *)y->key, y->key_len);
}

int accidents_group(struct accidents *a, struct deletion *list, size_t count,
                    struct err *e)
{
	/* A pass stores at most two names for each deletion. */
	const size_t n_slots = 2 * count + 1;
	AUTO_FREE struct slot *slots = calloc(n_slots, sizeof(*slots));
	AUTO_FREE struct node *nodes = calloc(count + 1, sizeof(*nodes));
	struct grouping g = { nodes, count, n_slots, slots };

	free(a->list);
	a->list = NULL;
	a->count = 0;
	a->doubt = NULL;
	a->deletions = list;
	a->n_deletions = count;
	if (slots == NULL || nodes == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < count; i++) {
		nodes[i].d = &list[i];
		list[i].next = NULL;
		list[i].is_doubtful = false;
	}
	qsort(nodes, count, sizeof(*nodes), by_start);
	link_causes(&g);
	link_teardowns(&g);
	link_series(&g, LASTING, LASTING, true);
	link_series(&g, BRIEF, LASTING, true);
	link_series(&g, BRIEF, LASTING, false);
	link_series(&g, BRIEF, BRIEF, true);
	link_series(&g, COMPANION, LASTING | BRIEF | ATTACHED, true);
	link_series(&g, COMPANION, LASTING | BRIEF | ATTACHED, false);
	return collect(a, &g, e);
}

/* ---- the choice ---- */

static int rank_of(const struct accident *one)
{
	return (one->cause >= ACCIDENT_OWNER) + (one->cause >= ACCIDENT_RANGE) +
	       (one->cause == ACCIDENT_NAMESPACE);
}

/* Mark the accidents that may be the beginning of `best`. */
static bool mark_preceding(struct accidents *a, struct accident *best)
{
	bool found = false;

	for (struct accident *one = best + 1;
	     one < a->list + a->count && one->subject == NULL; one++)
		if (one->selected > 0 && one->missing > 0 &&
		    one->start->gap == best->start->gap &&
		    best->first_ms - one->last_ms <= ACCIDENTS_DOUBT_MS)
			found = one->is_candidate = true;
	return found;
}

/* Has something else, such as a reinstallation, recreated all its objects?  A
 * plain key does not show who wrote it. */
static bool is_replaced(const struct accident *one)
{
	for (const struct deletion *d = one->start; d != NULL; d = d->next)
		if (d->is_undone || d->kind == 0)
			return false;
	return one->missing == 0;
}

/* Set `a->doubt`, and return whether it may be the accident instead. */
static bool find_doubt(struct accidents *a, const struct accident *best)
{
	uint64_t after = best->subject == NULL ? best->last : UINT64_MAX;

	for (size_t i = 0; i < a->n_deletions; i++) {
		const struct deletion *d = &a->deletions[i];

		if (d->is_doubtful && d->accident == NULL && d->is_selected &&
		    d->recreated == 0 && d->first > after) {
			a->doubt = d;
			after = d->first;
		}
	}
	return a->doubt != NULL &&
	       (rank_of(best) == 0 ||
	        a->doubt->first_ms - best->last_ms > ACCIDENTS_LIFETIME_MS);
}

struct accident *accidents_choose(struct accidents *a, bool *out_evident)
{
	struct accident *best = NULL, *missing = NULL;
	bool evident = true;

	for (struct accident *one = a->list; one < a->list + a->count; one++) {
		if (one->selected == 0 ||
		    (a->needs_subject && one->subject == NULL))
			continue;
		if (best == NULL)
			best = one;
		if (missing == NULL && one->missing > 0)
			missing = one;
		one->is_candidate = one == best || one->missing > 0 ||
			(missing != NULL && one->restored > missing->first);
		if (one != best && one->is_candidate)
			evident &= rank_of(one) < rank_of(best) &&
			           !is_replaced(best);
		if (one->subject != NULL)
			break;
	}
	*out_evident = false;
	if (best == NULL)
		return NULL;
	evident &= !mark_preceding(a, best);
	evident &= !find_doubt(a, best);
	*out_evident = evident && !best->is_vague &&
	               (!a->is_incomplete || best->subject != NULL);
	return best;
}

/* ---- IDs ---- */

static const char *format_id(const struct deletion *d, uint64_t revision,
                             char out[ACCIDENTS_ID])
{
	(void)snprintf(out, ACCIDENTS_ID, "%" PRIu64 "-%04" PRIx32, revision,
	               crc32c_update(0, d->key, d->key_len) & 0xffff);
	return out;
}

/* The object's creation is the same whichever states were compared. */
const char *accidents_id(const struct accident *one, char out[ACCIDENTS_ID])
{
	const struct deletion *d = one->start;

	return format_id(d, d->is_inferred ? d->facts.created : d->first, out);
}

struct accident *accidents_find(const struct accidents *a, const char *id,
                                size_t len)
{
	const uint64_t revision = strtoull(id, NULL, 10);
	char own[ACCIDENTS_ID];

	for (size_t i = 0; i < a->n_deletions; i++) {
		const struct deletion *d = &a->deletions[i];

		if ((revision == d->facts.created ||
		     (revision >= d->first && revision <= d->last)) &&
		    strlen(format_id(d, revision, own)) == len &&
		    memcmp(own, id, len) == 0)
			return d->accident;
	}
	return NULL;
}
