/* old_cluster.c - probe a cluster's API servers, and watch its change logs. */
#include "cluster/rebuild/old_cluster.h"

#include "util/base/wait.h"
#include "util/files/memfile.h"
#include "util/net/http.h"

/* More than the endpoint and the nodes of any control plane. */
enum { SERVERS_MAX = 32 };

int old_cluster_find_api(const char *urls, const char *ca,
                         const volatile sig_atomic_t *stop,
                         struct url_list_item *out, struct err *e)
{
	struct http_call calls[SERVERS_MAX], *list[SERVERS_MAX];
	struct url_list_item servers[SERVERS_MAX];
	AUTO(memfile_close) struct memfile ca_file = MEMFILE_INIT;
	struct http *h;
	size_t n = 0;
	int rc = 0;

	for (; n < SERVERS_MAX && url_list_next(&urls, &servers[n]); n++) {
		calls[n] = (struct http_call){
			.url = servers[n].url, .total_ms = wait_ms(WAIT_HEALTH),
		};
		list[n] = &calls[n];
	}
	if (n == 0)
		return 0;
	if (memfile_open(&ca_file, ca, strlen(ca), e) < 0)
		return -1;
	h = http_new(&(struct http_options){ .ca_file = ca_file.path }, e);
	if (h == NULL)
		return -1;
	http_run_all(h, list, n, stop);
	for (size_t i = 0; rc == 0 && i < n; i++) {
		if (calls[i].status != 0) {
			*out = servers[i];
			rc = 1;
		} else if (calls[i].err.kind != ERR_REMOTE) {
			*e = calls[i].err;
			rc = -1;
		}
	}
	http_free(h);
	return rc;
}

/* A restore changes etcd's cluster ID, but not the UID of kube-system. */
static bool is_ours(const struct old_cluster_logs *l,
                    const struct recovery_points *p,
                    const struct changelog_index_chain *c)
{
	const struct timelines_one *t = recovery_points_timeline(p, c);

	return c->cluster_id == l->cluster_id ||
	       (l->kube_uid_crc != 0 && t != NULL && t->newest != NULL &&
	        t->newest->kube_uid_crc == l->kube_uid_crc);
}

int old_cluster_read_logs(struct old_cluster_logs *l, struct err *e)
{
	const struct changelog_index *logs = &l->first.changes;

	if (backup_set_read_points(l->set, &l->first, e) < 0)
		return -1;
	for (size_t i = 0; i < logs->count; i++)
		if (is_ours(l, &l->first, &logs->chains[i]) &&
		    logs->chains[i].until_ms > l->until_ms)
			l->until_ms = logs->chains[i].until_ms;
	return 0;
}

static bool reaches(const struct changelog_index *logs,
                    const struct changelog_index_chain *c)
{
	for (size_t i = 0; i < logs->count; i++) {
		const struct changelog_index_chain *was = &logs->chains[i];

		if (was->cluster_id == c->cluster_id && was->last >= c->last &&
		    timeline_is_same(was->timeline, c->timeline))
			return true;
	}
	return false;
}

int old_cluster_find_growth(const struct old_cluster_logs *l,
                            char node[NAME_NODE_MAX + 1], struct err *e)
{
	AUTO(recovery_points_clear) struct recovery_points now =
		RECOVERY_POINTS_INIT;

	if (backup_set_read_points(l->set, &now, e) < 0)
		return -1;
	for (size_t i = 0; i < now.changes.count; i++) {
		const struct changelog_index_chain *c = &now.changes.chains[i];

		if (is_ours(l, &now, c) && !reaches(&l->first.changes, c)) {
			(void)snprintf(node, NAME_NODE_MAX + 1, "%s", c->node);
			return 1;
		}
	}
	return 0;
}

void old_cluster_clear_logs(struct old_cluster_logs *l)
{
	recovery_points_clear(&l->first);
}
