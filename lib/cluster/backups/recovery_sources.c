/* recovery_sources.c - find the files on the etcd hosts and in the object store
 * that reach a point in time. */
#include "cluster/backups/recovery_sources.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/catalog/timeline_select.h"
#include "cluster/hosts/agent.h"

struct search {
	struct recovery_sources *out;
	struct session *session;
	const struct snapshots *all;
	struct recovery_points_request request;
	const struct snapshots_one *base;
	struct timelines timelines;
	const struct timelines_one *timeline;   /* NULL: any */
};

static const struct timelines_one *timeline_of(const struct search *j,
                                               const struct snapshots_one *n)
{
	return j->timelines.items[n - j->all->list].timeline;
}

/* Timeline IDs differ between hosts, so a timeline is identified to a host by
 * one of its snapshots. Returns "" for any timeline, and NULL if the host has
 * no snapshot on the selected one. */
static const char *timeline_for(const struct search *j, size_t host)
{
	const char *name = NULL;

	if (j->timeline == NULL)
		return "";
	for (size_t i = 0; i < j->all->count; i++) {
		const struct snapshots_one *n = &j->all->list[i];

		if (n->host != host || timeline_of(j, n) != j->timeline ||
		    (name != NULL && !j->timelines.items[i].usable))
			continue;
		name = n->name;
		if (j->base != NULL && strcmp(name, j->base->name) == 0)
			break;
	}
	return name;
}

static void warn(const struct search *j, const char *where, const struct err *e)
{
	reporter_warn(&j->session->events, where,
	              "cannot read the change log: %s", e->text);
}

static int query_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct search *j = arg;
	const char *timeline = timeline_for(j, h->number);
	char n[4][24];
	const char *const args[] = {
		"way", snapshots_dir(h), n[0], n[1], n[2], n[3], timeline, NULL,
	};
	const struct agent o = { .args = args, .directory = snapshots_dir(h) };

	if (json_count(j->all->of[h->number]) == 0 || timeline == NULL)
		return 0;
	(void)snprintf(n[0], sizeof(n[0]), "%" PRId64, j->request.at_ms);
	(void)snprintf(n[1], sizeof(n[1]), "%" PRIu64, j->request.revision);
	(void)snprintf(n[2], sizeof(n[2]), "%" PRIu64, j->request.from);
	(void)snprintf(n[3], sizeof(n[3]), "%" PRIu64, j->request.cluster_id);
	if (agent_ask(h, &o, &j->out->of[h->number], e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	warn(j, h->node->address, e);
	return 0;
}

/* Other clusters may share the store, so query it only for the cluster of the
 * latest snapshot. */
static void query_store(const struct search *j)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct recovery_points_request w = j->request;
	const struct snapshots_one *latest;
	struct err e = ERR_INIT;

	w.timeline = timeline_for(j, j->out->hosts);
	if (j->all->stored.count == 0 || w.timeline == NULL)
		return;
	if (j->timeline != NULL)
		w.cluster_id = j->timeline->cluster_id;
	else
		w.timeline = NULL;
	if (w.cluster_id == 0 &&
	    snapshots_find(j->all, "latest", &latest, &e) == 0)
		w.cluster_id = latest->cluster_id;
	if (w.cluster_id != 0 &&
	    (recovery_points_print_path(j->all->store, &j->all->stored, &w,
	                                &text, &e) < 0 ||
	     json_parse(&j->out->of[j->out->hosts], text.data, text.len,
	                text.max, &e) < 0))
		warn(j, j->all->address, &e);
	buf_close(&text);
}

static const struct snapshots_one *find_base(const struct search *j,
                                             size_t host, const char *name)
{
	for (size_t i = 0; name != NULL && i < j->all->count; i++)
		if (j->all->list[i].host == host &&
		    strcmp(j->all->list[i].name, name) == 0)
			return &j->all->list[i];
	return j->base;
}

static int read_response(const struct search *j, size_t host, struct err *e)
{
	const struct json *response = j->out->of[host];
	const char *damage = json_text(json_member(response, "damage"));
	const char *refused = json_text(json_member(response, "refused"));
	_Bool abandoned = 0;
	struct recovery_sources_one one = {
		.base = find_base(j, host,
	                          json_text(json_member(response, "snapshot"))),
		.host = host,
		.files = json_member(response, "files"),
		.where = host < j->out->hosts
	                         ? j->session->c.nodes[host].address
	                         : j->all->address,
	};

	if (refused != NULL)
		return err_set(e, ERR_REFUSED, "%s: %s", one.where, refused);
	if (damage != NULL)
		reporter_warn(&j->session->events, one.where, "%s", damage);
	if (recovery_points_parse(&j->out->spans,
	                          json_member(response, "moments"), e) < 0 ||
	    json_opt_u64(response, "revision", &one.revision, e) < 0 ||
	    json_opt_hex(response, "chain", &one.chain, e) < 0 ||
	    json_opt_bool(response, "late", &one.late, e) < 0 ||
	    json_opt_bool(response, "abandoned", &abandoned, e) < 0 ||
	    json_opt_bool(response, "trusted", &one.trusted, e) < 0)
		return err_wrap(e, "%s", one.where);
	j->out->abandoned |= abandoned;
	/* An operator who names both a snapshot and a timeline vouches that
	 * they belong together. */
	one.trusted |= j->base != NULL && j->request.timeline != NULL;
	if (one.files != NULL && one.base != NULL)
		j->out->list[j->out->count++] = one;
	return 0;
}

static int furthest_first(const void *a, const void *b)
{
	const struct recovery_sources_one *x = a, *y = b;

	if (x->revision != y->revision)
		return x->revision < y->revision ? 1 : -1;
	return (x->host > y->host) - (x->host < y->host);
}

static int following_first(const void *a, const void *b)
{
	const struct recovery_sources_one *x = a, *y = b;

	if (x->late != y->late)
		return x->late ? 1 : -1;
	return (x->host > y->host) - (x->host < y->host);
}

static int select_timeline(struct search *j, struct err *e)
{
	const struct timeline_select_request r = {
		.name = j->request.timeline,
	};

	if (snapshots_timelines(j->all, &j->timelines, e) < 0)
		return -1;
	if (r.name != NULL)
		return timeline_select(&j->timelines, &r, &j->timeline, e);
	if (j->base != NULL)
		j->timeline = timeline_of(j, j->base);
	return 0;
}

/* Refuse a target that the sources find on different timelines. That can happen
 * because a host that was down during a restore knows only the old timeline. */
static int check_one_timeline(const struct search *j, struct err *e)
{
	const struct recovery_sources_one *list = j->out->list;
	char a[TIMELINE_TEXT], b[TIMELINE_TEXT];

	for (size_t i = 1; i < j->out->count; i++) {
		const struct timelines_one *x = timeline_of(j, list[0].base);
		const struct timelines_one *y = timeline_of(j, list[i].base);

		if (x == NULL || y == NULL || x == y)
			continue;
		(void)err_set(e, ERR_REFUSED, "the target is ambiguous: %s has "
		              "it on timeline %s, and %s on timeline %s",
		              list[0].where, timeline_format(x->id, a),
		              list[i].where, timeline_format(y->id, b));
		return err_hint(e, "select one with --timeline ID");
	}
	return 0;
}

static int query_all(struct search *j, struct err *e)
{
	struct recovery_sources *out = j->out;

	if (select_timeline(j, e) < 0)
		return -1;
	(void)fleet_each(&j->session->fleet, CONFIG_ETCD, query_host, j);
	query_store(j);
	for (size_t i = 0; i <= out->hosts; i++)
		if (out->of[i] != NULL && read_response(j, i, e) < 0)
			return -1;
	return check_one_timeline(j, e);
}

int recovery_sources_find(struct recovery_sources *out, struct session *session,
                          const struct snapshots *all,
                          const struct recovery_points_request *w,
                          const struct snapshots_one *base, struct err *e)
{
	struct search j = {
		.out = out,
		.session = session,
		.all = all,
		.request = *w,
		.base = base,
		.timelines = TIMELINES_INIT,
	};
	int rc;

	out->hosts = all->hosts;
	out->of = calloc(out->hosts + 1, sizeof(struct json *));
	out->list = calloc(out->hosts + 1, sizeof(*out->list));
	if (out->of == NULL || out->list == NULL)
		return err_nomem(e);
	if (base != NULL) {
		j.request.from = base->revision;
		j.request.cluster_id = base->cluster_id;
	}
	rc = query_all(&j, e);
	timelines_clear(&j.timelines);
	if (rc == 0)
		qsort(out->list, out->count, sizeof(*out->list),
		      w->at_ms == 0 ? furthest_first : following_first);
	return rc;
}

void recovery_sources_clear(struct recovery_sources *w)
{
	for (size_t i = 0; w->of != NULL && i <= w->hosts; i++)
		json_free(w->of[i]);
	free(w->of);
	free(w->list);
	*w = (struct recovery_sources)RECOVERY_SOURCES_INIT;
}
