/* revision_set.c - adds, removes and finds ranges of revisions. */
#include "db/mvcc/revision_set.h"

#include "util/base/array.h"
#include "util/base/search.h"

static bool is_before(struct revision a, struct revision b)
{
	return revision_set_order(a, b) < 0;
}

static bool has_ended(const void *range, const void *r)
{
	return !is_before(*(const struct revision *)r,
	                  ((const struct revision_set_range *)range)->to);
}

/* Return the position of the first range that ends after `r`. */
static size_t first_after(const struct revision_set *s, struct revision r)
{
	return search_lower_bound(s->ranges, s->count, sizeof(*s->ranges), &r,
	                          has_ended);
}

/* Replace the ranges from position `first` up to `end` with `n` others, of
 * which at most one is additional. */
static int replace(struct revision_set *s, size_t first, size_t end,
                   const struct revision_set_range *with, size_t n,
                   struct err *e)
{
	struct revision_set_range *list;

	if (ARRAY_RESERVE(s->ranges, s->count, s->capacity, e) < 0)
		return -1;
	list = s->ranges;
	(void)memmove(list + first + n, list + end,
	              (s->count - end) * sizeof(*list));
	(void)memcpy(list + first, with, n * sizeof(*list));
	s->count = s->count - (end - first) + n;
	return 0;
}

int revision_set_add(struct revision_set *s, struct revision from,
                     struct revision to, struct err *e)
{
	struct revision_set_range joined = { from, to };
	size_t first = first_after(s, from), end;

	if (!is_before(from, to))
		return 0;
	if (first > 0 && !is_before(s->ranges[first - 1].to, from))
		first--;
	for (end = first; end < s->count; end++) {
		const struct revision_set_range *r = &s->ranges[end];

		if (is_before(to, r->from))
			break;
		if (is_before(r->from, joined.from))
			joined.from = r->from;
		if (is_before(joined.to, r->to))
			joined.to = r->to;
	}
	return replace(s, first, end, &joined, 1, e);
}

int revision_set_remove(struct revision_set *s, struct revision from,
                        struct revision to, struct err *e)
{
	struct revision_set_range rest[2];
	size_t first = first_after(s, from), end = first, n = 0;

	if (!revision_set_overlaps(s, from, to))
		return 0;
	while (end < s->count && is_before(s->ranges[end].from, to))
		end++;
	if (is_before(s->ranges[first].from, from))
		rest[n++] = (struct revision_set_range){
			s->ranges[first].from, from };
	if (is_before(to, s->ranges[end - 1].to))
		rest[n++] = (struct revision_set_range){
			to, s->ranges[end - 1].to };
	return replace(s, first, end, rest, n, e);
}

int revision_set_remove_except(struct revision_set *s, struct revision from,
                               struct revision to,
                               const struct revision_set *except, struct err *e)
{
	for (size_t i = first_after(except, from);
	     i < except->count && is_before(except->ranges[i].from, to); i++) {
		if (revision_set_remove(s, from, except->ranges[i].from, e) < 0)
			return -1;
		from = except->ranges[i].to;
	}
	return revision_set_remove(s, from, to, e);
}

bool revision_set_has(const struct revision_set *s, struct revision r)
{
	const size_t at = first_after(s, r);

	return at < s->count && !is_before(r, s->ranges[at].from);
}

bool revision_set_overlaps(const struct revision_set *s, struct revision from,
                           struct revision to)
{
	const size_t at = first_after(s, from);

	return is_before(from, to) && at < s->count &&
	       is_before(s->ranges[at].from, to);
}

bool revision_set_covers(const struct revision_set *s, struct revision from,
                         struct revision to)
{
	const size_t at = first_after(s, from);

	return at < s->count && !is_before(from, s->ranges[at].from) &&
	       !is_before(s->ranges[at].to, to);
}

void revision_set_close(struct revision_set *s)
{
	free(s->ranges);
	*s = (struct revision_set)REVISION_SET_INIT;
}
