#include "rollout/ways.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hosts/helper.h"

struct job {
	struct ways *out;
	struct session *on;
	const struct snapshots *all;
	struct moments_wish wish;
	const struct snapshots_one *base;
};

static void warn(const struct job *j, const char *where, const struct err *e)
{
	events_warn(&j->on->events, where, "its changes are not known: %s",
	            e->text);
}

static int ask_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct job *j = arg;
	char n[4][24];
	const char *const args[] = {
		"way", SNAPSHOTS_FOLDER, n[0], n[1], n[2], n[3], NULL,
	};
	const struct helper o = { .args = args, .folder = SNAPSHOTS_FOLDER };

	if (json_count(j->all->of[h->number]) == 0)
		return 0;
	(void)snprintf(n[0], sizeof(n[0]), "%" PRId64, j->wish.at_ms);
	(void)snprintf(n[1], sizeof(n[1]), "%" PRIu64, j->wish.revision);
	(void)snprintf(n[2], sizeof(n[2]), "%" PRIu64, j->wish.from);
	(void)snprintf(n[3], sizeof(n[3]), "%" PRIu64, j->wish.cluster_id);
	if (helper_ask(h, &o, &j->out->of[h->number], e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	warn(j, h->node->address, e);
	return 0;
}

/* Others may share it: so it is asked for the cluster of the latest snapshot
 * alone. */
static void ask_store(const struct job *j)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct moments_wish w = j->wish;
	const struct snapshots_one *latest;
	struct err e = ERR_INIT;

	if (j->all->stored.count == 0)
		return;
	if (w.cluster_id == 0 &&
	    snapshots_find(j->all, "latest", &latest, &e) == 0)
		w.cluster_id = latest->cluster_id;
	if (w.cluster_id != 0 &&
	    (moments_print_way(j->all->store, &j->all->stored, &w, &text,
	                       &e) < 0 ||
	     json_parse(&j->out->of[j->out->hosts], text.data, text.len,
	                text.max, &e) < 0))
		warn(j, j->all->address, &e);
	buf_close(&text);
}

static const struct snapshots_one *find_base(const struct job *j, size_t host,
                                             const char *name)
{
	for (size_t i = 0; name != NULL && i < j->all->count; i++)
		if (j->all->list[i].host == host &&
		    strcmp(j->all->list[i].name, name) == 0)
			return &j->all->list[i];
	return j->base;
}

static int read_answer(const struct job *j, size_t host, struct err *e)
{
	const struct json *said = j->out->of[host];
	const char *damage = json_text(json_member(said, "damage"));
	struct ways_one one = {
		.base = find_base(j, host,
		                  json_text(json_member(said, "snapshot"))),
		.host = host, .files = json_member(said, "files"),
		.where = host < j->out->hosts ? j->on->c.nodes[host].address
		         : j->all->address,
	};

	if (damage != NULL)
		events_warn(&j->on->events, one.where, "%s", damage);
	if (moments_parse(&j->out->spans, json_member(said, "moments"),
	                  e) < 0 ||
	    json_opt_u64(said, "revision", &one.revision, e) < 0)
		return err_wrap(e, "%s", one.where);
	if (one.files != NULL && one.base != NULL)
		j->out->list[j->out->count++] = one;
	return 0;
}

static int furthest_first(const void *a, const void *b)
{
	const struct ways_one *x = a, *y = b;

	return x->revision != y->revision ? x->revision < y->revision ? 1 : -1
	       : (x->host > y->host) - (x->host < y->host);
}

int ways_find(struct ways *out, struct session *on, const struct snapshots *all,
              const struct moments_wish *w, const struct snapshots_one *base,
              struct err *e)
{
	struct job j = {
		.out = out, .on = on, .all = all, .wish = *w, .base = base,
	};

	out->hosts = all->hosts;
	out->of = calloc(out->hosts + 1, sizeof(struct json *));
	out->list = calloc(out->hosts + 1, sizeof(*out->list));
	if (out->of == NULL || out->list == NULL)
		return err_nomem(e);
	if (base != NULL) {
		j.wish.from = base->revision;
		j.wish.cluster_id = base->cluster_id;
	}
	(void)fleet_each(&on->fleet, CONFIG_ETCD, ask_host, &j);
	ask_store(&j);
	for (size_t i = 0; i <= out->hosts; i++)
		if (out->of[i] != NULL && read_answer(&j, i, e) < 0)
			return -1;
	/* By time all lead to the same moment, as each has heard of it. */
	if (w->at_ms == 0)
		qsort(out->list, out->count, sizeof(*out->list),
		      furthest_first);
	return 0;
}

void ways_clear(struct ways *w)
{
	for (size_t i = 0; w->of != NULL && i <= w->hosts; i++)
		json_free(w->of[i]);
	free(w->of);
	free(w->list);
	*w = (struct ways)WAYS_INIT;
}
