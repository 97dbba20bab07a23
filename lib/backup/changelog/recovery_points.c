/* recovery_points.c - find recovery windows, and the files that reach a point
 * in time. */
#include "backup/changelog/recovery_points.h"

#include <inttypes.h>
#include <string.h>

#include "backup/catalog/timeline_select.h"
#include "util/base/clock.h"

static int group(struct recovery_points *m, struct err *e)
{
	struct changelog_index *l = &m->changes;
	const struct timelines_item *items;

	if (catalog_add_timelines(m->snapshots, &m->timelines, e) < 0)
		return -1;
	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];
		const struct timelines_item item = {
			.name = l->files[c->first].name, .node = c->node,
			.cluster_id = c->cluster_id, .id = c->timeline,
			.first = c->after, .last = c->last, .is_log = 1,
			.from_ms = c->from_ms, .until_ms = c->until_ms,
			.resumed = c->resumed,
		};

		if (timelines_add(&m->timelines, &item, e) < 0)
			return -1;
	}
	if (timelines_group(&m->timelines, clock_wall_ns() / CLOCK_MS, e) < 0)
		return -1;
	/* Store the timeline in each file, because the chains are rebuilt if
	 * damage is found later. */
	items = m->timelines.items;
	for (size_t i = 0; i < l->count; i++)
		for (size_t k = 0; k < l->chains[i].count; k++)
			l->files[l->chains[i].first + k].timeline =
			        items[m->snapshots->count + i].timeline;
	return 0;
}

int recovery_points_link(struct recovery_points *m,
                         const struct catalog *snapshots, struct err *e)
{
	m->snapshots = snapshots;
	if (changelog_index_link(&m->changes, e) < 0)
		return -1;
	return group(m, e);
}

int recovery_points_read(struct recovery_points *m, struct store *s,
                         const struct catalog *snapshots, struct err *e)
{
	if (changelog_index_add(&m->changes, s, e) < 0)
		return -1;
	return recovery_points_link(m, snapshots, e);
}

void recovery_points_clear(struct recovery_points *m)
{
	timelines_clear(&m->timelines);
	changelog_index_clear(&m->changes);
}

const struct timelines_one *recovery_points_timeline(
	const struct recovery_points *m, const struct changelog_index_chain *c)
{
	return m->changes.files[c->first].timeline;
}

/* Accept snapshots that were not compared with the members ("unproven"),
 * because that comparison is impossible once etcd is down. */
_Bool recovery_points_is_base(const struct recovery_points *m,
                              const struct catalog_entry *en,
                              const struct changelog_index_chain *c)
{
	const struct timelines_one *timeline =
	        m->timelines.items[en - m->snapshots->entries].timeline;

	return catalog_is_usable(en) && timeline != NULL &&
	       timeline == recovery_points_timeline(m, c) &&
	       en->revision >= c->after && en->revision <= c->last;
}

_Bool recovery_points_is_trusted(const struct recovery_points *m,
                                 struct timeline_id snapshot,
                                 const struct changelog_index_chain *c)
{
	return (timeline_is_set(snapshot) &&
	        timeline_is_same(snapshot, c->timeline)) ||
	       timelines_in_cluster(&m->timelines, c->cluster_id) == 1;
}

/* ---- the path to one point in time ---- */

_Bool recovery_points_wants_newest(const struct recovery_points_request *w)
{
	return w->at_ms == 0 && w->revision == 0;
}

static _Bool is_covered(const struct recovery_points_request *w,
                        const struct changelog_index_chain *c)
{
	if (w->cluster_id != 0 && c->cluster_id != w->cluster_id)
		return 0;
	if (w->revision != 0)
		return c->after <= w->revision && w->revision <= c->last;
	return w->at_ms == 0 ||
	       (c->from_ms <= w->at_ms && w->at_ms <= c->until_ms);
}

/* Prefer a snapshot that is known to match the chain, then a verified one, then
 * the one with the fewest changes to replay. */
static _Bool is_better(const struct recovery_points *m,
                       const struct changelog_index_chain *c,
                       const struct catalog_entry *a,
                       const struct catalog_entry *b)
{
	_Bool trusted = recovery_points_is_trusted(m, a->timeline, c);

	if (b == NULL)
		return 1;
	if (trusted != recovery_points_is_trusted(m, b->timeline, c))
		return trusted;
	if (a->verdict != b->verdict)
		return a->verdict == VERDICT_VERIFIED;
	return a->revision > b->revision;
}

static const struct catalog_entry *find_base(
	const struct recovery_points *m, const struct changelog_index_chain *c,
	uint64_t revision)
{
	const struct catalog_entry *best = NULL;

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if (recovery_points_is_base(m, en, c) &&
		    en->revision <= revision && is_better(m, c, en, best))
			best = en;
	}
	return best;
}

/* Try one chain. out->chain stays NULL if it cannot reach the requested
 * point. */
static int try_chain(struct recovery_points *m,
                     const struct recovery_points_request *w,
                     const struct changelog_index_chain *c,
                     struct recovery_points_path *out, struct err *e)
{
	uint64_t to = w->revision != 0 ? w->revision : c->last;
	uint64_t around[2] = { to, to };

	*out = (struct recovery_points_path){
		.timeline = recovery_points_timeline(m, c), .from = w->from,
	};
	if (!is_covered(w, c))
		return 0;
	if (w->at_ms != 0 &&
	    (changelog_index_around(&m->changes, c, w->at_ms, around, e) < 0 ||
	     changelog_index_late(&m->changes, c, w->at_ms, &out->late, e) < 0))
		return -1;
	for (int i = 0; i < 2 && out->from == 0; i++) {
		out->base = find_base(m, c, around[i]);
		out->from = out->base != NULL ? out->base->revision : 0;
	}
	out->to = around[1];
	if (out->from != 0 && c->after <= out->from && out->from <= out->to)
		out->chain = c;
	return 0;
}

static _Bool is_selected(const struct recovery_points *m,
                         const struct recovery_points_request *w,
                         const struct timelines_one *timeline,
                         const struct changelog_index_chain *c)
{
	if (w->chain != 0)
		return m->changes.files[c->first].head.chain == w->chain;
	return recovery_points_timeline(m, c) == timeline;
}

/* Within a timeline the newest state has the highest revision, regardless of
 * the nodes' clocks. For a time, prefer a node that was watching etcd then. */
static _Bool is_better_path(const struct recovery_points_request *w,
                            const struct recovery_points_path *a,
                            const struct recovery_points_path *b)
{
	if (w->at_ms == 0)
		return a->to > b->to;
	return a->late.last == 0 || a->late.earliest_ms > b->late.earliest_ms;
}

static int choose(struct recovery_points *m,
                  const struct recovery_points_request *w,
                  const struct timelines_one *timeline,
                  struct recovery_points_path *out, struct err *e)
{
	struct recovery_points_path path;

	*out = (struct recovery_points_path){ .timeline = timeline };
	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];

		if (!is_selected(m, w, timeline, c))
			continue;
		if (try_chain(m, w, c, &path, e) < 0)
			return -1;
		if (path.chain == NULL)
			continue;
		if (out->chain == NULL || is_better_path(w, &path, out))
			*out = path;
		if (!recovery_points_wants_newest(w) && out->late.last == 0)
			break;
	}
	return 0;
}

static void note_damage(struct recovery_points *m, const struct err *e)
{
	if (m->damage.kind == ERR_NONE)
		m->damage = *e;
}

/* Call this after finding the newest state, or no path at all. Either result
 * may be wrong if part of the change log cannot be read, so record a warning
 * for a damaged file, and fail for an unreadable one. */
static int check_complete(struct recovery_points *m,
                          const struct recovery_points_request *w,
                          const struct recovery_points_path *path,
                          struct err *e)
{
	const struct changelog_index *l = &m->changes;
	struct err why = ERR_INIT;
	uint64_t reached = path->chain != NULL ? path->to : 0;

	if (recovery_points_wants_newest(w) && path->timeline != NULL &&
	    path->timeline->newest != NULL &&
	    path->timeline->newest->last > reached)
		reached = path->timeline->newest->last;
	for (size_t i = 0; i < l->count; i++)
		if (is_selected(m, w, path->timeline, &l->chains[i]) &&
		    l->chains[i].last >= reached &&
		    changelog_index_check_end(l, &l->chains[i], &why) < 0)
			note_damage(m, &why);
	if (l->invalid.kind != ERR_NONE)
		note_damage(m, &l->invalid);
	if (l->unreadable.kind == ERR_NONE)
		return 0;
	*e = l->unreadable;
	if (!recovery_points_wants_newest(w) || reached == 0)
		return -1;
	return err_hint(e, "the newest state is unknown; the readable files "
	                "reach --revision %" PRIu64, reached);
}

static int find_intact(struct recovery_points *m,
                       const struct recovery_points_request *w,
                       const struct timelines_one *timeline,
                       struct recovery_points_path *out, struct err *e)
{
	for (;;) {
		if (choose(m, w, timeline, out, e) < 0)
			return -1;
		/* For a request by time, also check the next revision: its time
		 * shows that nothing else happened before the target. */
		if (out->chain == NULL ||
		    changelog_index_check(&m->changes, out->chain, out->from,
		                          out->to + (w->at_ms != 0), e) == 0)
			return 0;
		out->chain = NULL;
		if (e->kind != ERR_CORRUPT)
			return -1;
		note_damage(m, e);
	}
}

int recovery_points_find(struct recovery_points *m,
                         const struct recovery_points_request *w,
                         struct recovery_points_path *out, struct err *e)
{
	/* The newest state after a given snapshot is on a timeline that has
	 * the snapshot's revision. */
	const struct timeline_select_request r = {
		.name = w->timeline,
		.at_ms = w->at_ms,
		.revision =
			recovery_points_wants_newest(w) ? w->from : w->revision,
		.cluster_id = w->cluster_id,
	};
	const struct timelines_one *timeline = NULL;

	*out = (struct recovery_points_path){ .chain = NULL };
	if (w->chain == 0 &&
	    timeline_select(&m->timelines, &r, &timeline, e) < 0)
		return -1;
	if (find_intact(m, w, timeline, out, e) < 0)
		return -1;
	if (out->chain != NULL && !recovery_points_wants_newest(w))
		return 0;
	return check_complete(m, w, out, e);
}

/* ---- recovery windows ---- */

void recovery_points_add(struct recovery_points_spans *s,
                         struct recovery_points_span one)
{
	struct recovery_points_span all[RECOVERY_POINTS_SPANS + 1];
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
	over = n > RECOVERY_POINTS_SPANS;
	s->count = n - over;
	(void)memcpy(s->list, all + over, s->count * sizeof(*all));
}

void recovery_points_add_chain(const struct recovery_points *m,
                               const struct changelog_index_chain *c,
                               const _Bool *without,
                               struct recovery_points_spans *out)
{
	struct recovery_points_span one = { INT64_MAX, c->until_ms };

	for (size_t i = 0; i < m->snapshots->count; i++) {
		const struct catalog_entry *en = &m->snapshots->entries[i];

		if ((without == NULL || !without[i]) &&
		    recovery_points_is_base(m, en, c) &&
		    en->taken * 1000 < one.from_ms)
			one.from_ms = en->taken * 1000;
	}
	if (one.from_ms == INT64_MAX)
		return;
	if (one.from_ms < c->from_ms)
		one.from_ms = c->from_ms;
	/* A snapshot taken after the last section has the same revision. */
	if (one.from_ms > one.until_ms)
		one.from_ms = one.until_ms;
	recovery_points_add(out, one);
}

void recovery_points_spans(const struct recovery_points *m,
                           struct recovery_points_spans *out)
{
	const struct changelog_index *l = &m->changes;

	out->count = 0;
	for (size_t i = 0; i < l->count; i++)
		if (l->chains[i].cluster_id == l->chains[0].cluster_id)
			recovery_points_add_chain(m, &l->chains[i], NULL, out);
	out->is_current =
		out->count > 0 &&
		out->list[out->count - 1].until_ms == l->chains[0].until_ms;
}

static void print_time(struct buf *out, const char *before, int64_t ms)
{
	char text[CLOCK_TEXT];

	clock_format_local_seconds(ms * CLOCK_MS, text);
	buf_printf(out, "%s%s", before, text);
}

void recovery_points_print(const struct recovery_points_spans *s,
                           struct buf *out)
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

void recovery_points_print_json(const struct recovery_points_spans *s,
                                const char *key, struct jsonout *o)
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

int recovery_points_parse(struct recovery_points_spans *s,
                          const struct json *list, struct err *e)
{
	for (size_t i = 0; i < json_count(list); i++) {
		const struct json *j = json_item(list, i);
		struct recovery_points_span one;

		if (parse_time(j, "from", &one.from_ms, e) < 0 ||
		    parse_time(j, "until", &one.until_ms, e) < 0)
			return -1;
		recovery_points_add(s, one);
	}
	return 0;
}

/* ---- JSON for remote callers ---- */

/* The timeline ID of the snapshot to begin with, if it is stored here. */
static struct timeline_id base_timeline(const struct recovery_points *m,
                                        const struct recovery_points_request *w,
                                        const struct recovery_points_path *path)
{
	const struct catalog_entry *en = path->base;

	if (en == NULL && w->timeline != NULL)
		en = catalog_find(m->snapshots, w->timeline);
	if (en == NULL || en->revision != path->from)
		return (struct timeline_id){ .number = 0 };
	return en->timeline;
}

static void print_path(const struct recovery_points *m,
                       const struct recovery_points_request *w,
                       const struct recovery_points_path *path,
                       struct jsonout *o)
{
	const struct changelog_index_chain *c = path->chain;

	if (path->base != NULL)
		jsonout_str(o, "snapshot", path->base->name);
	jsonout_u64(o, "revision", path->to);
	jsonout_hex(o, "chain", m->changes.files[c->first].head.chain);
	jsonout_bool(
		o, "trusted",
		recovery_points_is_trusted(m, base_timeline(m, w, path), c));
	jsonout_bool(o, "late", path->late.last != 0);
	jsonout_list(o, "files");
	for (size_t i = c->first; i < c->first + c->count; i++)
		/* Include the next revision, so that the caller can show it. */
		if (changelog_index_needs(&m->changes, c, i, path->from,
		                          path->to + 1))
			jsonout_str(o, NULL, m->changes.files[i].name);
	jsonout_end(o);
}

static int print_answer(struct recovery_points *m,
                        const struct recovery_points_request *w,
                        struct buf *out, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, 0);
	struct recovery_points_spans spans;
	struct recovery_points_path path;
	int rc = recovery_points_find(m, w, &path, e);

	/* A refusal to select a timeline is reported in the JSON. Any other
	 * error fails the call. */
	if (rc < 0 && (e->kind != ERR_REFUSED || path.timeline != NULL))
		return -1;
	recovery_points_spans(m, &spans);
	jsonout_object(&o, NULL);
	recovery_points_print_json(&spans, "moments", &o);
	if (rc < 0)
		jsonout_str(&o, "refused", e->text);
	jsonout_bool(&o, "abandoned",
	             path.timeline != NULL && path.timeline->abandoned);
	if (m->damage.kind != ERR_NONE)
		jsonout_str(&o, "damage", m->damage.text);
	if (path.chain != NULL)
		print_path(m, w, &path, &o);
	jsonout_end(&o);
	return buf_check(out, e);
}

int recovery_points_print_path(struct store *s, const struct catalog *snapshots,
                               const struct recovery_points_request *w,
                               struct buf *out, struct err *e)
{
	struct recovery_points m = RECOVERY_POINTS_INIT;
	int rc = recovery_points_read(&m, s, snapshots, e);

	if (rc == 0)
		rc = print_answer(&m, w, out, e);
	recovery_points_clear(&m);
	return rc;
}
