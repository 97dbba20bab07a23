/* precheck.c - find the problems that block a migration to kubeadm. */
#include "cluster/migrate/precheck.h"

#include "cluster/certs/pki.h"
#include "cluster/members/quorum.h"
#include "cluster/plan/kubeadm_config.h"
#include "cluster/preflight/preflight_kubeadm.h"
#include "cluster/preflight/preflight_ports.h"
#include "util/base/clock.h"

enum { DAY_S = 86400, SOON_DAYS = 30, YEAR_DAYS = 365 };

static int check_ca(const struct state *s, struct diag *notes, struct err *e)
{
	const struct cert_pair *ca = state_get(s, PKI_CA);
	char day[CLOCK_TEXT];
	struct cert_info info;
	int64_t days;

	if (cert_read(ca->cert.data, ca->cert.len, &info, e) < 0)
		return -1;
	days = (info.until - clock_wall_ns() / CLOCK_NS) / DAY_S;
	clock_format_utc(info.until * CLOCK_NS, day);
	if (days < YEAR_DAYS)
		diag_add(notes, days < SOON_DAYS ? DIAG_ERROR : DIAG_WARNING, 0,
		         0, PKI_CA, "the CA expires on %.10s; replace it with "
		         "'lifeboat cert rotate --rotate-ca', preferably "
		         "before the migration", day);
	return 0;
}

static int check_flags(const struct session *session, struct diag *notes,
                       struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct kubeadm_config t = {
		.c = &session->c,
		.k = &session->k,
		.node = session->c.nodes,
		.d = &d,
	};
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;

	if (desired_node(&session->c, &session->k, 0, &d, e) < 0)
		return -1;
	if (kubeadm_config_proxy(&t, &text, &why) < 0)
		diag_add(notes, DIAG_ERROR, 0, 0, session->file, "%s",
		         ERR_TEXT(&why));
	return 0;
}

static void check_members(struct session *session, struct diag *notes)
{
	size_t all = config_count(&session->c, CONFIG_ETCD);
	size_t healthy = quorum_healthy(session, NULL);

	if (healthy < all)
		diag_add(notes, DIAG_ERROR, 0, 0, "etcd", "only %zu of %zu "
		         "members are healthy; see 'lifeboat cluster status'",
		         healthy, all);
}

static void note_failures(struct fleet *f, struct diag *notes)
{
	for (size_t i = 0; i < f->count; i++) {
		const struct fleet_host *h = &f->hosts[i];

		if (h->err.kind != ERR_NONE)
			diag_add(notes, DIAG_ERROR, 0, 0, h->node->address,
			         "the migration requires all hosts: %s",
			         err_skip_context(ERR_BRIEF(&h->err),
			                          h->node->address));
	}
	fleet_clear_errors(f);
}

int precheck_find(struct session *session, struct diag *notes, struct err *e)
{
	struct err why = ERR_INIT;

	if (check_ca(&session->state, notes, e) < 0 ||
	    check_flags(session, notes, e) < 0)
		return -1;
	preflight_kubeadm_check(&session->fleet, &session->k, true, notes);
	preflight_ports_check(&session->fleet, false, notes);
	precheck_hosts(session, notes);
	note_failures(&session->fleet, notes);
	check_members(session, notes);
	if (precheck_cluster(session, notes, &why) < 0)
		diag_add(notes, DIAG_ERROR, 0, 0, "API", "%.300s",
		         ERR_TEXT(&why));
	return diag_finish(notes, e);
}
