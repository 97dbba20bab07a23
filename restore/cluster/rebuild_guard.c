/* rebuild_guard.c - check that the cluster to rebuild shows no sign of life. */
#include "restore/cluster/rebuild_guard.h"

#include "cluster/certs/pki.h"
#include "cluster/config/kubeadm.h"
#include "cluster/hosts/agent.h"
#include "cluster/rebuild/old_cluster.h"
#include "db/etcd/etcd_endpoints.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"

enum {
	WATCH_MS = 30000,               /* three uploads to a bucket */
	POLL_MS = 5000,
	/* A log that ended this long ago has not just met a slow link or a
	 * wrong clock. */
	ENDED_MS = 600000,
};

static int refuse(struct err *e)
{
	(void)err_wrap(e, "the old cluster is still running");
	(void)err_hint(e, "a rebuilt copy could join it, and would write to "
	               "its backups; to test a recovery, use --rehearse "
	               "with --ssh SPARE, or 'lifeboat snapshot drill'");
	(void)err_hint(e, "if it is broken, run 'lifeboat doctor' on a "
	               "surviving node, which may have newer data than the "
	               "backups");
	return err_hint(e, "to replace it for good, shut down its control "
	                "plane nodes; if you cannot, pass "
	                "--abandon-old-cluster to 'lifeboat restore rebuild'");
}

static int refuse_api(const char *url, const char *client, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "%.200s responds to %.100s with a "
	              "certificate from its CA", url, client);
	return refuse(e);
}

static int probe_from_host(struct fleet_host *h, void *arg, struct err *e)
{
	AUTO(buf_close) struct buf url = BUF_INIT(BUF_MAX_LINE);

	if (agent_run(h, arg, &url, e) < 0)
		return -1;
	return url.len > 0 ? refuse_api(url.data, h->node->address, e) : 0;
}

int rebuild_guard_api(struct recovery *r, const char *urls, const char *ca,
                      struct err *e)
{
	const char *const args[] = { "find-api", urls, ca, NULL };
	struct fleet *f = &r->session.fleet;
	struct url_list_item server;
	int rc;

	if (r->abandon_old_cluster)
		return 0;
	rc = old_cluster_find_api(urls, ca, f->options.stop, &server, e);
	if (rc > 0)
		return refuse_api(server.url, "this machine", e);
	if (rc < 0 || !r->session.c.unmanaged)
		return rc;
	return fleet_all(f, ~0U, probe_from_host,
	                 &(struct agent){ .args = args }, e);
}

int rebuild_guard_members(struct recovery *r, const char *urls, struct err *e)
{
	struct url_list_item m;
	int rc;

	if (r->abandon_old_cluster)
		return 0;
	rc = unmanaged_find_listener(&r->unmanaged, urls, &m, e);
	if (rc <= 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "its etcd member '%.64s' still accepts "
	              "connections at %.100s", m.name, m.url);
	return refuse(e);
}

static int watch(const struct recovery *r, const struct old_cluster_logs *logs,
                 int64_t watch_ms, struct err *e)
{
	const int64_t until_ms = clock_monotonic_ms() + watch_ms;
	char node[NAME_NODE_MAX + 1], text[80];
	int rc = 0;

	for (int64_t left_ms = watch_ms; rc == 0 && left_ms > 0;
	     left_ms = until_ms - clock_monotonic_ms()) {
		(void)snprintf(text, sizeof(text), "checking that it has ended "
		               "(%d s left)", (int)((left_ms + 999) / 1000));
		reporter_change(&r->session.events, NULL, "change log:", text);
		clock_pause(left_ms < POLL_MS ? (unsigned)left_ms : POLL_MS);
		if (interrupt_check(e) < 0)
			return -1;
		rc = old_cluster_find_growth(logs, node, e);
	}
	if (rc <= 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "its node %s is still adding changes to "
	              "'%.200s'", node, logs->set->label);
	return refuse(e);
}

int rebuild_guard_log(struct recovery *r, int64_t upload_ms, struct err *e)
{
	struct old_cluster_logs logs = { .set = r->ref.set };
	const struct catalog_entry *base = NULL;
	int rc = 0;

	if (r->abandon_old_cluster) {
		reporter_warn(&r->session.events, "old cluster", "it is "
		              "abandoned, with all writes after this backup; "
		              "keep it away from the control plane endpoint, "
		              "the workers and the backup destinations");
		return 0;
	}
	if (logs.set != NULL && backup_set_list(logs.set, e) < 0)
		return -1;
	if (logs.set != NULL)
		base = backup_set_entry(logs.set, &r->from);
	if (base != NULL) {
		logs.cluster_id = base->cluster_id;
		logs.kube_uid_crc = base->kube_uid_crc;
		rc = old_cluster_read_logs(&logs, e);
	}
	if (rc == 0 && logs.until_ms == 0)
		reporter_warn(&r->session.events, "old cluster", "no change "
		              "log shows whether it has stopped; it must not "
		              "run next to the rebuilt one");
	else if (rc == 0 && clock_wall_ns() / CLOCK_MS - logs.until_ms <
	                    upload_ms + ENDED_MS)
		rc = watch(r, &logs, upload_ms + WATCH_MS, e);
	old_cluster_clear_logs(&logs);
	return rc;
}

int rebuild_guard_managed(struct recovery *r, struct err *e)
{
	const struct cert_pair *ca = state_get(&r->session.state, PKI_CA);
	const struct manifest *m = &r->report.manifest;
	char endpoint[KUBEADM_URL], host[CONFIG_URL_HOST];
	AUTO(buf_close) struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	struct url_list_item member;

	if (kubeadm_endpoint_url(&r->session.c, endpoint))
		buf_printf(&urls, "%s,", endpoint);
	for (size_t i = 0; i < m->member_count; i++) {
		const char *url = m->members[i].endpoint;

		if (url == NULL || etcd_endpoints_is_loopback(url) ||
		    !url_list_next(&url, &member))
			continue;
		config_url_host(member.host, host);
		buf_printf(&urls, "https://%s:6443,", host);
	}
	if (buf_check(&urls, e) < 0 ||
	    (urls.len > 0 && ca != NULL &&
	     rebuild_guard_api(r, urls.data, ca->cert.data, e) < 0))
		return -1;
	return rebuild_guard_log(r, 0, e);
}
