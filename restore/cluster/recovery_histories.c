/* recovery_histories.c - group the hosts by the history of their etcd files,
 * and decide which one a restore keeps. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/archive/timeline.h"
#include "restore/cluster/recovery_rescue_run.h"

/* The files of a host without an etcd may be left over from any cluster, unless
 * the backups have the same cluster ID. */
bool recovery_histories_is_candidate(const struct recovery_rescue *x,
                                     size_t host)
{
	const struct member_copy *c = &x->of[host].copy;

	return c->has_data &&
	       (x->r->of[host].etcd.has_container ||
	        (c->cluster_id != 0 && c->cluster_id == x->newest_cluster_id));
}

static bool takes_part(const struct recovery_rescue *x, size_t host)
{
	const struct member_copy *c = &x->of[host].copy;

	for (size_t i = 0; c->has_data && i < x->count; i++)
		if (recovery_histories_is_candidate(x, i) &&
		    (i == host || (c->cluster_id != 0 &&
		                   c->cluster_id == x->of[i].copy.cluster_id)))
			return true;
	return false;
}

/* Add the hosts that take part and, unless `only` is NULL, are in `only`. */
static int add_history(struct recovery_rescue *x,
                       const struct rescue_history *only, struct err *e)
{
	struct history *h = &x->histories[x->history_count++];
	struct buf text = BUF_INIT(BUF_MAX_LINE);

	h->has_host = calloc(x->count, sizeof(*h->has_host));
	if (h->has_host == NULL)
		return err_nomem(e);
	for (size_t i = 0, argument = 0; i < x->count; i++) {
		if (!takes_part(x, i) ||
		    (only != NULL && !only->has_argument[argument++]))
			continue;
		h->has_host[i] = true;
		buf_printf(&text, "%s%s", h->host_count++ > 0 ? ", " : "",
		           address_of(x, i));
		if (x->of[i].copy.cluster_id != 0)
			h->cluster_id = x->of[i].copy.cluster_id;
	}
	if (only != NULL) {
		h->revision = only->revision;
		h->began_empty = only->began_empty;
		buf_puts(&text, ": ");
		rescue_history_describe(only, &text);
	}
	STR_COPY(h->description, text.len > 0 ? text.data : "");
	buf_close(&text);
	return 0;
}

int recovery_histories_open(struct recovery_rescue *x, struct err *e)
{
	x->histories = calloc(x->count + 1, sizeof(*x->histories));
	if (x->histories == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < x->count; i++)
		if (takes_part(x, i))
			return add_history(x, NULL, e);
	return 0;
}

int recovery_histories_split(struct recovery_rescue *x,
                             const struct rescue_report *found, struct err *e)
{
	free(x->histories[--x->history_count].has_host);
	x->histories[0] = (struct history){ .has_host = NULL };
	for (size_t i = 0; i < found->history_count; i++)
		if (add_history(x, &found->histories[i], e) < 0)
			return -1;
	return 0;
}

int recovery_histories_choose(struct recovery_rescue *x, struct err *e)
{
	size_t found = 0;

	for (size_t n = 0; n < x->history_count; n++)
		for (size_t i = 0; i < x->count; i++)
			if (x->histories[n].has_host[i] &&
			    strcmp(address_of(x, i), x->r->history) == 0 &&
			    found++ == 0)
				x->chosen = &x->histories[n];
	if (found == 1)
		return 0;
	return err_set(e, ERR_USAGE, "--history: '%.200s' %s", x->r->history,
	               found == 0 ? "is not a host with usable files of etcd"
	                          : "has files from before the histories "
	                            "separated; name another host");
}

/* A higher revision may be that of a member that missed a restore.  It decides
 * only together with a majority, or against a member that started empty. */
static bool is_evident(const struct recovery_rescue *x)
{
	const struct history *best = x->best != NULL ? x->best->history : NULL;
	size_t hosts = 0;

	for (size_t i = 0; i < x->count; i++)
		hosts += x->r->of[i].etcd.has_container || takes_part(x, i);
	for (size_t n = 0; best != NULL && n < x->history_count; n++) {
		const struct history *h = &x->histories[n];

		if (h != best &&
		    !(h->began_empty &&
		      timeline_is_reset(h->revision, 0, best->revision, 0)) &&
		    !(2 * best->host_count > hosts &&
		      h->revision < best->revision))
			return false;
	}
	return true;
}

int recovery_histories_check(const struct recovery_rescue *x, struct err *e)
{
	if (x->chosen != NULL || is_evident(x))
		return 0;
	for (size_t n = 0; n < x->history_count; n++)
		reporter_warn(&x->r->session.events, "history", "%s",
		              x->histories[n].description);
	(void)err_set(e, ERR_REFUSED, "the members' files have %zu different "
	              "histories, as after a restore or --force-new-cluster",
	              x->history_count);
	return err_hint(e, "add --history HOST, with a host that your clients "
	                "used last; it may not have the highest revision");
}

void recovery_histories_close(struct recovery_rescue *x)
{
	for (size_t i = 0; i < x->history_count; i++)
		free(x->histories[i].has_host);
	free(x->histories);
}
