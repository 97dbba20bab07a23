/* recovery_survivor.c - query the etcd members that are still running. */

#include "cluster/engine/component.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/component_health.h"
#include "db/etcd/etcd_maintenance.h"
#include "restore/cluster/recovery.h"
#include "util/base/progress.h"
#include "util/base/wait.h"
#include "util/files/tempfile.h"

static int read_revision(const struct recovery *r, const struct fleet_host *h,
                         uint64_t *out_revision, struct err *e)
{
	struct etcd_maintenance_status is;

	if (member_status(h, &r->session.id, &is, e) < 0)
		return -1;
	*out_revision = (uint64_t)is.revision;
	return 0;
}

/* A member responds even without quorum. A stopped member is started, which is
 * harmless. */
static int query_member(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	struct recovery_host *own = &r->of[h->number];
	struct err why = ERR_INIT;
	struct wait w;

	own->served = 0;
	if (!own->etcd.has_container ||
	    read_revision(r, h, &own->served, &why) == 0)
		return 0;
	if (r->session.dry_run) {
		reporter_warn(&r->session.events, h->node->address,
		              "etcd does not "
		              "respond, and a dry run does not start it: the "
		              "restore may find newer data there");
		return 0;
	}
	if (component_start(h, "etcd", e) < 0) {
		reporter_warn(&r->session.events, h->node->address,
		              "cannot start "
		              "etcd, so its data is not considered: %s",
		              ERR_TEXT(e));
		return 0;
	}
	w = wait_begin(WAIT_ETCD);
	while (read_revision(r, h, &own->served, &why) < 0 &&
	       (why.kind == ERR_SYS || wait_can_cure(&why)) &&
	       component_health_check_state(h, "etcd", &why) == 0 &&
	       wait_more(&w))
		;
	if (own->served == 0)
		reporter_warn(&r->session.events, h->node->address,
		              "etcd does not respond: %s",
		              ERR_TEXT(&why));
	return 0;
}

const struct fleet_host *recovery_survivor(struct recovery *r)
{
	const struct fleet_host *best = NULL;

	(void)fleet_each(&r->session.fleet, CONFIG_ETCD, query_member, r);
	fleet_clear_errors(&r->session.fleet);
	for (size_t i = 0; i < r->session.fleet.count; i++)
		if (r->of[i].served > (best == NULL ? 0
		                       : r->of[best->number].served))
			best = &r->session.fleet.hosts[i];
	return best;
}

/* After quorum loss, members are expected to be unreachable. */
static uint64_t revision_or_zero(const struct recovery *r,
                                 const struct fleet_host *h)
{
	struct err ignored = ERR_INIT;
	uint64_t revision = 0;

	return read_revision(r, h, &revision, &ignored) == 0 ? revision : 0;
}

static int note_member(struct fleet_host *h, void *arg, struct err *)
{
	struct recovery *r = arg;

	r->of[h->number].served = revision_or_zero(r, h);
	return 0;
}

void recovery_survivor_note(struct recovery *r)
{
	(void)fleet_each(&r->session.fleet, CONFIG_ETCD, note_member, r);
}

static int check_idle(struct fleet_host *h, void *arg, struct err *e)
{
	const struct recovery *r = arg;
	const uint64_t now = revision_or_zero(r, h);

	if (now <= r->revision || now <= r->of[h->number].served)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s: etcd has advanced to revision %"
	              PRIu64 " since its files were copied", h->node->address,
	              now);
	return err_hint(e, "run the command again to include these writes");
}

int recovery_survivor_check_idle(struct recovery *r, struct err *e)
{
	if (!quorum_has_leader(&r->session))
		return fleet_all(&r->session.fleet, CONFIG_ETCD, check_idle, r,
		                 e);
	(void)err_set(e, ERR_REFUSED, "etcd has regained quorum, so a restore "
	              "would discard its newest writes");
	return err_hint(e, "run 'lifeboat %s', and replace the members that "
	                "still fail",
	                r->session.c.unmanaged ? "doctor" : "cluster status");
}

struct download {
	struct tempfile to;
	uint64_t size;
	struct progress bar;
};

static int on_size(void *arg, uint64_t bytes, struct err *)
{
	struct download *t = arg;

	progress_start(&t->bar, 2, "fetch", bytes, false);
	return 0;
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct download *t = arg;

	progress_add(&t->bar, len);
	t->size += len;
	return tempfile_write(&t->to, t->size - len, data, len, e);
}

int recovery_survivor_fetch(struct recovery *r, const struct fleet_host *h,
                            struct err *e)
{
	struct download t = { .to = TEMPFILE_INIT, .bar = PROGRESS_INIT };
	const struct snapshot_stream_sink sink = {
		.size = on_size, .data = on_data, .arg = &t,
	};
	struct etcd_maintenance_snapshot got;
	struct etcd_maintenance_status is;
	struct etcd_client *c = member_client(h, &r->session.id, e);
	int rc = -1;

	if (c != NULL && etcd_maintenance_status(c, 0, &is, e) == 0 &&
	    tempfile_open(&t.to, tempfile_dir(), e) == 0) {
		r->own_cluster_id = is.cluster_id;
		rc = etcd_maintenance_snapshot(c, 0, &sink, &got, e);
	}
	progress_end(&t.bar);
	etcd_client_free(c);
	if (rc == 0)
		rc = tempfile_write(&t.to, t.size, got.digest,
		                    sizeof(got.digest), e);
	return tempfile_keep(&t.to, rc, &r->file, e);
}
