#include "changes/moments.h"

#include <string.h>

#include "base/clock.h"

enum { SLACK_S = 60 };                  /* clocks may differ that much */

int moments_read(struct moments *m, struct store *s,
                 const struct catalog *snapshots, struct err *e)
{
	m->snapshots = snapshots;
	return changes_list_read(&m->changes, s, e);
}

void moments_clear(struct moments *m)
{
	changes_list_clear(&m->changes);
}

/* Was it taken while the chain was written?  Else it may be of another history:
 * etcd can be restored under the same id. */
static _Bool is_within(const struct catalog_entry *en,
                       const struct changes_list_chain *c)
{
	return en->revision == c->after ||
	       (en->taken >= c->from_ms / 1000 - SLACK_S &&
	        en->taken <= c->until_ms / 1000 + SLACK_S);
}

/* One that is not compared counts: without members it never will be. */
_Bool moments_is_base(const struct catalog_entry *en,
                      const struct changes_list_chain *c)
{
	return catalog_is_snapshot(en) &&
	       (en->verdict == VERDICT_VERIFIED ||
	        en->verdict == VERDICT_UNPROVEN) &&
	       en->cluster_id == c->cluster_id && en->revision >= c->after &&
	       en->revision <= c->last && is_within(en, c);
}

/* ---- the way to one ---- */

_Bool moments_wants_newest(const struct moments_wish *w)
{
	return w->at_ms == 0 && w->revision == 0;
}

static _Bool is_covered(const struct moments_wish *w,
                        const struct changes_list_chain *c)
{
	if (w->cluster_id != 0 && c->cluster_id != w->cluster_id)
		return 0;
	if (w->revision != 0)
		return c->after <= w->revision && w->revision <= c->last;
	return w->at_ms == 0 ||
	       (c->from_ms <= w->at_ms && w->at_ms <= c->until_ms);
}

static _Bool is_better(const struct catalog_entry *a,
                       const struct catalog_entry *b)
{
	return b == NULL || (a->verdict != b->verdict
	                     ? a->verdict == VERDICT_VERIFIED
	                     : a->revision > b->revision);
}

/* The newest moment is none of before a restore. */
static const struct catalog_entry *
find_base(const struct moments *m, const struct changes_list_chain *c,
          uint64_t revision, _Bool newest)
{
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (moments_is_base(en, c) && en->revision <= revision &&
		    !(newest && en->restored) && is_better(en, best))
			best = en;
	}
	return best;
}

/* out->chain stays NULL when this one does not lead there. */
static int try_chain(struct moments *m, const struct moments_wish *w,
                     const struct changes_list_chain *c,
                     struct moments_way *out, struct err *e)
{
	uint64_t to = w->revision != 0 ? w->revision : c->last;
	uint64_t around[2] = { to, to };

	*out = (struct moments_way){ .from = w->from };
	if (!is_covered(w, c))
		return 0;
	if (w->at_ms != 0 &&
	    changes_list_around(&m->changes, c, w->at_ms, around, e) < 0)
		return -1;
	for (int i = 0; i < 2 && out->from == 0; i++) {
		out->base = find_base(m, c, around[i],
		                      moments_wants_newest(w));
		out->from = out->base != NULL ? out->base->revision : 0;
	}
	out->to = around[1];
	if (out->from != 0 && c->after <= out->from && out->from <= out->to)
		out->chain = c;
	return 0;
}

/* Of the cluster that was followed last, the newest moment has the highest
 * revision, whatever the nodes' clocks say. */
static int choose(struct moments *m, const struct moments_wish *w,
                  struct moments_way *out, struct err *e)
{
	struct moments_way way;

	*out = (struct moments_way){ .chain = NULL };
	for (size_t i = 0; i < m->changes.count; i++) {
		if (try_chain(m, w, &m->changes.chains[i], &way, e) < 0)
			return -1;
		if (way.chain == NULL)
			continue;
		if (out->chain == NULL ||
		    (way.chain->cluster_id == out->chain->cluster_id &&
		     way.to > out->to))
			*out = way;
		if (!moments_wants_newest(w))
			break;
	}
	return 0;
}

int moments_find(struct moments *m, const struct moments_wish *w,
                 struct moments_way *out, struct err *e)
{
	for (;;) {
		if (choose(m, w, out, e) < 0)
			return -1;
		if (out->chain == NULL ||
		    changes_list_check(&m->changes, out->chain, out->from,
		                       out->to, e) == 0)
			return 0;
		out->chain = NULL;
		if (e->kind != ERR_CORRUPT)
			return -1;
		if (m->damage.kind == ERR_NONE)
			m->damage = *e;
	}
}

/* ---- all of them ---- */

void moments_add(struct moments_spans *s, struct moments_span one)
{
	struct moments_span all[MOMENTS_SPANS + 1];
	size_t n = 0, i = 0, over;

	for (; i < s->count && s->list[i].until_ms < one.from_ms; i++)
		all[n++] = s->list[i];
	for (; i < s->count && s->list[i].from_ms <= one.until_ms; i++) {
		if (s->list[i].from_ms < one.from_ms)
			one.from_ms = s->list[i].from_ms;
		if (s->list[i].until_ms > one.until_ms)
			one.until_ms = s->list[i].until_ms;
	}
	all[n++] = one;
	for (; i < s->count; i++)
		all[n++] = s->list[i];
	over = n > MOMENTS_SPANS;
	s->count = n - over;
	(void)memcpy(s->list, all + over, s->count * sizeof(*all));
}

/* A chain begins to be of use with the first snapshot in it. */
static void add_chain(const struct moments *m,
                      const struct changes_list_chain *c,
                      struct moments_spans *out)
{
	struct moments_span one = { INT64_MAX, c->until_ms };

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (moments_is_base(en, c) && en->taken * 1000 < one.from_ms)
			one.from_ms = en->taken * 1000;
	}
	if (one.from_ms < c->from_ms)
		one.from_ms = c->from_ms;
	if (one.from_ms <= one.until_ms)
		moments_add(out, one);
}

void moments_spans(const struct moments *m, struct moments_spans *out)
{
	const struct changes_list *l = &m->changes;

	out->count = 0;
	for (size_t i = 0; i < l->count; i++)
		if (l->chains[i].cluster_id == l->chains[0].cluster_id)
			add_chain(m, &l->chains[i], out);
	out->goes_on = out->count > 0 && out->list[out->count - 1].until_ms ==
	               l->chains[0].until_ms;
}

static void print_time(struct buf *out, const char *before, int64_t ms)
{
	char text[CLOCK_TEXT];

	clock_format_local(ms * CLOCK_MS, text);
	buf_printf(out, "%s%s", before, text);
}

void moments_print(const struct moments_spans *s, struct buf *out)
{
	if (s->count == 0)
		return;
	print_time(out, "from ", s->list[0].from_ms);
	print_time(out, " until ", s->list[s->count - 1].until_ms);
	for (size_t i = 1; i < s->count; i++) {
		print_time(out, i > 1 ? ", from " : ", but not from ",
		           s->list[i - 1].until_ms);
		print_time(out, " to ", s->list[i].from_ms);
	}
}

void moments_print_json(const struct moments_spans *s, const char *key,
                        struct jsonout *o)
{
	char text[CLOCK_TEXT];

	jsonout_list(o, key);
	for (size_t i = 0; i < s->count; i++) {
		jsonout_object(o, NULL);
		clock_format_utc(s->list[i].from_ms * CLOCK_MS, text);
		jsonout_str(o, "from", text);
		clock_format_utc(s->list[i].until_ms * CLOCK_MS, text);
		jsonout_str(o, "until", text);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static int parse_time(const struct json *j, const char *key, int64_t *out_ms,
                      struct err *e)
{
	const char *text;
	int64_t ns;

	if (json_get_str(j, key, &text, e) < 0 || clock_parse(text, &ns, e) < 0)
		return -1;
	*out_ms = ns / CLOCK_MS;
	return 0;
}

int moments_parse(struct moments_spans *s, const struct json *list,
                  struct err *e)
{
	for (size_t i = 0; i < json_count(list); i++) {
		const struct json *j = json_item(list, i);
		struct moments_span one;

		if (parse_time(j, "from", &one.from_ms, e) < 0 ||
		    parse_time(j, "until", &one.until_ms, e) < 0)
			return -1;
		moments_add(s, one);
	}
	return 0;
}

/* ---- for others ---- */

static void print_way(const struct moments *m, const struct moments_way *way,
                      struct jsonout *o)
{
	const struct changes_list_chain *c = way->chain;

	if (way->base != NULL)
		jsonout_str(o, "snapshot", way->base->name);
	jsonout_u64(o, "revision", way->to);
	jsonout_list(o, "files");
	for (size_t i = c->first; i < c->first + c->count; i++)
		/* One more tells what the next change was. */
		if (changes_list_needs(&m->changes, c, i, way->from,
		                       way->to + 1))
			jsonout_str(o, NULL, m->changes.files[i].name);
	jsonout_end(o);
}

int moments_print_way(struct store *s, const struct catalog *snapshots,
                      const struct moments_wish *w, struct buf *out,
                      struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, 0);
	struct moments m = MOMENTS_INIT;
	struct moments_spans spans;
	struct moments_way way;
	int rc = -1;

	if (moments_read(&m, s, snapshots, e) == 0 &&
	    moments_find(&m, w, &way, e) == 0) {
		moments_spans(&m, &spans);
		jsonout_object(&o, NULL);
		moments_print_json(&spans, "moments", &o);
		if (m.damage.kind != ERR_NONE)
			jsonout_str(&o, "damage", m.damage.text);
		if (way.chain != NULL)
			print_way(&m, &way, &o);
		jsonout_end(&o);
		rc = buf_check(out, e);
	}
	moments_clear(&m);
	return rc;
}
