/* recovery_snapshot.c - take the first snapshots of a restored cluster. */

#include "cluster/backups/snapshots_take.h"
#include "cluster/engine/component.h"
#include "restore/cluster/recovery.h"
#include "util/base/units.h"

/* Above this size, snapshots of all members at once slow down a cluster that is
 * still starting. */
#define LARGE_BYTES (UINT64_C(256) << 20)

/* If no member responds, the snapshots report the error. */
static bool is_large(const struct recovery *r)
{
	const struct fleet *f = &r->session.fleet;
	struct etcd_maintenance_status is;
	const struct fleet_host *h = NULL;
	struct err ignored = ERR_INIT;

	while ((h = fleet_next(f, CONFIG_ETCD, h)) != NULL)
		if (member_status(h, &r->session.id, &is, &ignored) == 0)
			return is.db_size > LARGE_BYTES;
	return false;
}

/* The daemon writes a change log unless pitr_window is 0. */
static bool has_change_log(const struct config *c)
{
	static const char key[] = "services.etcd.pitr_window";
	struct err ignored = ERR_INIT;
	int64_t ms = 0;

	return config_find(c, key) == NULL ||
	       (units_parse_ms(config_text(c, key), &ms, &ignored) == 0 &&
	        ms > 0);
}

/* RKE's own snapshot container has the same name.  If the host cannot be asked,
 * the snapshot reports the error. */
static bool runs_daemon(struct fleet_host *h)
{
	AUTO(observed_clear) struct observed all = OBSERVED_INIT;
	struct err ignored = ERR_INIT;
	const char *config = NULL;

	if (component_read(h, "etcd-rolling-snapshots", &all, &ignored) == 0)
		config = observed_flag(&all.list[0], "--config");
	return config != NULL && strcmp(config, DESIRED_SNAPSHOTD) == 0 &&
	       strcmp(all.list[0].state, "running") == 0;
}

/* A daemon that writes a change log notices the restore, and takes a snapshot
 * once the cluster has started.  So one snapshot is enough for now. */
static void take_in_turn(struct recovery *r)
{
	struct fleet *f = &r->session.fleet;
	struct fleet_host *h = NULL;
	bool taken = false;

	while ((h = fleet_next(f, CONFIG_ETCD, h)) != NULL) {
		if (taken && runs_daemon(h)) {
			reporter_change(&r->session.events, h->node->address,
			                "snapshot", "left to the daemon");
			continue;
		}
		reporter_change(&r->session.events, h->node->address,
		                "snapshot", "taking one");
		snapshots_take_one(&r->session, h->number);
		taken = taken || h->err.kind == ERR_NONE;
	}
}

/* Until a host has a snapshot of the restored cluster, its newest backup holds
 * the data that the restore discarded. */
int recovery_snapshot(struct recovery *r, struct err *e)
{
	const bool unmanaged = r->session.c.unmanaged;

	if (unmanaged)
		recovery_unmanaged_snapshots(r);
	else if (has_change_log(&r->session.c) && is_large(r))
		take_in_turn(r);
	else
		snapshots_take(&r->session, NULL, true, NULL);
	return fleet_failure(&r->session.fleet, unmanaged ? ~0U : CONFIG_ETCD,
	                     e) == 0 ? 0
	       : err_wrap(e, "the cluster is restored, but taking a new "
	                  "snapshot failed");
}
