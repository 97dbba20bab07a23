/* recovery_points.c - find recovery windows. */
#include "backup/changelog/recovery_points.h"

#include "backup/catalog/lineage.h"
#include "util/base/shown.h"

int recovery_points_link(struct recovery_points *m,
                         const struct catalog *snapshots, struct err *e)
{
	struct changelog_index *l = &m->changes;
	const struct timelines_item *items;

	m->snapshots = snapshots;
	if (changelog_index_link(l, e) < 0 ||
	    catalog_add_timelines(snapshots, &m->timelines, e) < 0)
		return -1;
	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];
		const struct timelines_item item = {
			.name = l->files[c->first].name, .node = c->node,
			.cluster_id = c->cluster_id, .id = c->timeline,
			.first = c->after, .last = c->last, .is_log = true,
			.from_ms = c->from_ms, .until_ms = c->until_ms,
			.resumed = c->resumed,
		};

		if (timelines_add(&m->timelines, &item, e) < 0)
			return -1;
	}
	if (lineage_build(&m->timelines, clock_wall_ns() / CLOCK_MS, e) < 0)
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
bool recovery_points_is_base(const struct recovery_points *m,
                             const struct catalog_entry *en,
                             const struct changelog_index_chain *c)
{
	const struct timelines_one *timeline =
	        m->timelines.items[en - m->snapshots->entries].timeline;

	return catalog_is_usable(en) && timeline != NULL &&
	       timeline == recovery_points_timeline(m, c) &&
	       en->revision >= c->after && en->revision <= c->last;
}

bool recovery_points_is_trusted(const struct recovery_points *m,
                                struct timeline_id snapshot,
                                const struct changelog_index_chain *c)
{
	return (timeline_is_set(snapshot) &&
	        timeline_is_same(snapshot, c->timeline)) ||
	       timelines_in_cluster(&m->timelines, c->cluster_id) == 1;
}

bool recovery_points_wants_newest(const struct recovery_points_request *w)
{
	return w->at_ms == 0 && w->revision == 0;
}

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
                               const bool *without,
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

void recovery_points_print(const struct recovery_points_spans *s,
                           struct buf *out)
{
	if (s->count == 0)
		return;
	buf_printf(out, "from %s until %s", SHOWN_TIME_MS(s->list[0].from_ms),
	           SHOWN_TIME_MS(s->list[s->count - 1].until_ms));
	for (size_t i = 1; i < s->count; i++)
		buf_printf(out, ", %sfrom %s to %s", i > 1 ? "" : "but not ",
		           SHOWN_TIME_MS(s->list[i - 1].until_ms),
		           SHOWN_TIME_MS(s->list[i].from_ms));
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
