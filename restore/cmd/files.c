/* files.c - `restore files`: put back the files of control plane nodes. */

#include "backup/datadir/time_parse.h"
#include "cluster/backups/backup_flags.h"
#include "cluster/rebuild/node_history.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rebuild/node_merge.h"
#include "cluster/rollout/component_health.h"
#include "cluster/unmanaged/unmanaged_restart.h"
#include "restore/cluster/recovery.h"
#include "restore/conf/print_notice.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/cli/cli_timeouts.h"
#include "util/formats/json_lookup.h"

/* Until then, a component may exit only because it needs another one. */
enum { SETTLE_MS = 60000 };

struct files_flags {
	struct backup_flags backups;
	char *hosts, *snapshot, *at;
	uint64_t timeout_factor;
	bool dry_run, json;
};

static const struct cli_opt opts[] = {
	{ .name = "snapshot", CLI_FIELD(files_flags, snapshot), .arg = "NAME",
	  .unlisted = true, .help = "restore the files of this snapshot" },
	{ .name = "ssh", CLI_LIST_FIELD(files_flags, hosts), .arg = "HOST,...",
	  .help = "the control plane nodes, each as [USER@]HOST[:PORT]" },
	{ .name = "at", CLI_FIELD(files_flags, at), .arg = "TIME",
	  .help = "restore the files that were last backed up by this time" },
	{ .name = "dry-run", CLI_FIELD(files_flags, dry_run),
	  .help = "only show the differences" },
	{ CLI_GROUP(backup_flags, files_flags, backups) },
	{ CLI_WITHOUT(files_flags, backups.cluster) },
	{ CLI_TIMEOUTS_ROW(files_flags) },
	{ CLI_JSON(files_flags) },
	{ .name = NULL },
};

struct repair_host {
	struct node_plan plan;
	struct json *changes;           /* NULL for a worker */
	bool is_broken;
};

struct repair {
	const struct files_flags *f;
	struct recovery r;
	struct node_host_set facts;
	struct node_backups backups;
	struct node_history_target target;
	bool has_target;                /* otherwise, what last worked */
	struct repair_host *hosts;
	size_t changed;                 /* hosts */
};

/* ---- choosing the files ---- */

/* The search starts at the newest snapshot, which has the current keys. */
static int open_backups(struct repair *p, struct err *e)
{
	struct recovery *r = &p->r;
	const struct backup_ref *ref = &r->ref;
	struct snapshot_file named;
	struct backup_ref newest;

	if (recovery_source_find(r, p->f->snapshot, e) < 0 ||
	    fleet_failure(&r->session.fleet, ~0U, e) < 0)
		return -1;
	if (p->f->at != NULL && ref->kind != BACKUP_NEWEST)
		return err_set(e, ERR_USAGE, "give either a snapshot or --at");
	p->has_target = p->f->at != NULL ||
	                (p->f->snapshot != NULL && !ref->is_location);
	p->backups = (struct node_backups){
		.events = &r->session.events, .set = ref->set, .base = &r->from,
		.identity = p->f->backups.identity,
	};
	if (ref->set != NULL)
		ref->set->announces = false;
	newest = ref->kind == BACKUP_NAME ? backup_ref_in(ref->set, NULL)
	        : *ref;
	if (backup_ref_file(ref, &named, e) < 0 ||
	    backup_ref_file(&newest, &r->from, e) < 0 ||
	    node_backups_list(&p->backups, e) < 0)
		return -1;
	if (ref->kind == BACKUP_NEWEST)
		return 0;
	return node_history_target_of(&p->backups, named.name, &p->target, e);
}

static int find_last_working(struct repair *p, struct fleet_host *h,
                             struct node_history_target *out, struct err *e)
{
	AUTO(buf_close) struct buf name = BUF_INIT(BUF_MAX_LINE);

	if (node_host_ask(h, "worked", NULL, &name, e) < 0)
		return -1;
	if (name.len == 0)
		reporter_warn(p->backups.events, h->node->address, "the daemon "
		              "has not recorded which files worked, so the "
		              "newest are used; to undo an edit, give --at");
	else if (node_history_target_of(&p->backups, name.data, out, e) < 0)
		return err_hint(e, "it has the files that last worked on %s; "
		                "read the backups on the hosts, or name "
		                "another snapshot or --at TIME",
		                h->node->address);
	return 0;
}

/* If the host's files are gone, only its newest backup shows what must stay. */
static int choose_files(struct repair *p, struct fleet_host *h,
                        struct node_plan *n, struct err *e)
{
	AUTO(strvec_clear) struct strvec notes = STRVEC_INIT;
	struct node_history_target target = p->target, any = { .revision = 0 };
	struct node_plan newest = *n;

	if ((!p->has_target && find_last_working(p, h, &target, e) < 0) ||
	    node_history_find(&p->backups, &target, n, e) < 0 ||
	    node_history_find(&p->backups, &any, &newest, e) < 0)
		return -1;
	if (node_tar_copy(&n->files, &n->from->files, e) < 0 ||
	    node_merge_run(&n->files, &newest.from->files, false,
	                   clock_wall_ns() / CLOCK_NS, &notes, e) < 0)
		return err_wrap(e, "%s", n->host);
	for (size_t i = 0; i < notes.count; i++)
		reporter_warn(p->backups.events, n->host, "%s", notes.list[i]);
	return 0;
}

static int plan_host(struct repair *p, struct fleet_host *h, struct err *e)
{
	AUTO(buf_close) struct buf failing = BUF_INIT(BUF_MAX_LINE);
	const struct json *facts = p->facts.facts[h->number];
	struct repair_host *own = &p->hosts[h->number];

	own->plan.host = h->node->address;
	own->plan.facts = facts;
	if (json_lookup_flag(facts, "kubelet") &&
	    json_find(facts, "controlPlane") == NULL &&
	    !node_history_has_host(&p->backups, &own->plan)) {
		reporter_warn(p->backups.events, own->plan.host, "skipped as a "
		              "worker: the backups have no files of this host");
		return 0;
	}
	if (choose_files(p, h, &own->plan, e) < 0 ||
	    node_host_compare(&p->r.session, h, &own->plan, false,
	                      &own->changes, e) < 0 ||
	    node_host_ask(h, "probe", NULL, &failing, e) < 0)
		return -1;
	p->changed += json_count(json_find(own->changes, "lines")) > 0;
	own->is_broken = json_lookup_flag(own->changes, "incomplete") ||
	                 (failing.len > 0 && str_list_has("etcd kube-apiserver",
	                                                  " ", failing.data));
	return 0;
}

/* The hosts of --ssh are repaired before a working one restarts. */
static int will_run(void *arg, const struct url_list_item *m, struct err *e)
{
	const struct repair *p = arg;
	struct url_list_item listener;

	for (size_t i = 0; i < p->r.session.fleet.count; i++) {
		const struct repair_host *own = &p->hosts[i];

		if ((node_plan_is_host(&own->plan, m->name) ||
		     node_plan_is_host(&own->plan, m->host)) &&
		    own->changes != NULL)
			return !json_lookup_flag(own->changes, "stopped");
	}
	return unmanaged_find_listener(&p->r.unmanaged, m->url, &listener, e);
}

/* A broken node is always repaired, because nothing else could repair it. */
static int check_quorum(struct repair *p, struct err *e)
{
	for (size_t i = 0; i < p->r.session.fleet.count; i++) {
		const struct repair_host *own = &p->hosts[i];

		if (own->is_broken ||
		    !json_lookup_flag(own->changes, "restartsEtcd"))
			continue;
		if (node_backups_read(&p->backups, e) < 0)
			return -1;
		return unmanaged_restart_check_quorum(own->plan.host,
			p->backups.members.data, will_run, p, e);
	}
	return 0;
}

/* ---- changing the hosts ---- */

static int replace(struct repair *p, struct fleet_host *h, struct err *e)
{
	const struct repair_host *own = &p->hosts[h->number];

	if (json_count(json_find(own->changes, "lines")) == 0)
		return 0;
	reporter_change(p->backups.events, own->plan.host, "node files",
	                "writing");
	if (node_host_send(&p->r.session, h, "replace", p->r.id, &own->plan,
	                   e) == 0)
		return 0;
	return err_hint(e, "its kubelet may be stopped: run the command again");
}

static int await_health(struct repair *p, struct fleet_host *h, struct err *e)
{
	AUTO(buf_close) struct buf failing = BUF_INIT(BUF_MAX_LINE);
	const struct json *changes = p->hosts[h->number].changes;
	struct wait w = wait_begin(WAIT_API_SERVER);

	if (json_lookup_flag(changes, "stopped"))
		reporter_warn(p->backups.events, h->node->address, "its "
		              "stopped static pods stay stopped; finish the "
		              "restore or the member replacement");
	if (changes == NULL || json_lookup_flag(changes, "stopped"))
		return 0;
	w.what = "the control plane to become healthy";
	do {
		buf_clear(&failing);
		if (node_host_ask(h, "probe", NULL, &failing, e) < 0)
			return -1;
		if (failing.len == 0)
			return 0;
		if (clock_monotonic_ms() > w.since_ms + SETTLE_MS &&
		    strcmp(failing.data, "kubelet") != 0 &&
		    component_health_check_state(h, failing.data, e) < 0)
			break;
		(void)err_set(e, ERR_REMOTE, "%s: %s is not healthy",
		              h->node->address, failing.data);
		clock_pause(1000);
	} while (wait_more_after(&w, e));
	return err_hint(e, "this host has the saved files, and no further host "
	                "is changed; run 'lifeboat doctor --ssh' with all "
	                "control plane nodes");
}

/* Broken nodes may need each other for quorum, so none is awaited before all
 * have their files.  Only then does a working node restart anything. */
static int change_hosts(struct repair *p, struct err *e)
{
	const struct fleet *f = &p->r.session.fleet;

	reporter_step(p->backups.events, "nodes");
	clock_format_compact(clock_wall_ns(), p->r.id);
	for (size_t i = 0; i < f->count; i++)
		if (p->hosts[i].is_broken && replace(p, &f->hosts[i], e) < 0)
			return -1;
	for (size_t i = 0; i < f->count; i++)
		if (p->hosts[i].is_broken &&
		    await_health(p, &f->hosts[i], e) < 0)
			return -1;
	for (size_t i = 0; i < f->count; i++)
		if (!p->hosts[i].is_broken &&
		    (replace(p, &f->hosts[i], e) < 0 ||
		     await_health(p, &f->hosts[i], e) < 0))
			return -1;
	return 0;
}

static int run(struct repair *p, struct err *e)
{
	const struct fleet_options o = {
		.stop = interrupt_by_signal(), .changes = true,
		.accept_new = p->f->backups.accept_new_hosts,
	};
	struct session *s = &p->r.session;

	if (p->f->hosts == NULL)
		return err_set(e, ERR_USAGE, "name the nodes with --ssh");
	if (p->f->at != NULL && time_parse(p->f->at, clock_wall_ns() / CLOCK_MS,
	                                   &p->target.until_ms, e) < 0)
		return -1;
	p->r.unmanaged.down_hint = "to repair only the other hosts, remove it "
	                           "from --ssh";
	if (unmanaged_lock(&p->r.unmanaged, s, p->f->hosts, NULL, &o, e) < 0 ||
	    node_host_inspect(&p->facts, e) < 0 ||
	    node_host_check_others(&p->facts, "", e) < 0 ||
	    open_backups(p, e) < 0)
		return -1;
	p->hosts = calloc(s->fleet.count, sizeof(*p->hosts));
	if (p->hosts == NULL)
		return err_nomem(e);
	reporter_step(&s->events, "differences");
	for (size_t i = 0; i < s->fleet.count; i++)
		if (plan_host(p, &s->fleet.hosts[i], e) < 0)
			return -1;
	if (check_quorum(p, e) < 0)
		return -1;
	return s->dry_run ? 0 : change_hosts(p, e);
}

static void print_result(const struct repair *p)
{
	if (p->f->json)
		reporter_end(p->backups.events,
		             p->f->dry_run ? "dry run" : NULL, "done");
	else if (p->changed == 0)
		(void)printf("no node files had to be restored; for earlier "
		             "ones, give --at TIME\n");
	else if (p->f->dry_run)
		(void)printf("ready to restore the node files; no host was "
		             "changed\n");
	else
		(void)printf("the node files are restored; each host keeps the "
		             "replaced ones in " NODE_HOST_KEPT "/%s/old.tar\n",
		             p->r.id);
}

static int cmd_files(struct cli *cli, struct err *e)
{
	const struct files_flags *f = cli->options;
	struct repair p = { .f = f, .r = RECOVERY_INIT };
	int rc;

	p.facts.session = &p.r.session;
	p.r.session.events.json = f->json;
	p.r.session.dry_run = f->dry_run;
	p.r.locator = backup_flags_locator(&f->backups, false, print_notice);
	p.r.locator.lists_all = true;
	rc = run(&p, e);
	if (rc == 0)
		print_result(&p);
	for (size_t i = 0; p.hosts != NULL && i < p.r.session.c.count; i++) {
		node_tar_clear(&p.hosts[i].plan.files);
		json_free(p.hosts[i].changes);
	}
	free(p.hosts);
	node_backups_clear(&p.backups);
	node_host_clear(&p.facts);
	recovery_clear(&p.r);
	return rc;
}

const struct cli_cmd restore_cmd_files = {
	.name = "restore files", .args = "[SNAPSHOT]", .max_args = 1,
	.operand = "snapshot",
	.help = "restore deleted or badly edited node files",
	.example = "lifeboat restore files --ssh cp1,cp2,cp3 --dry-run\n"
	"lifeboat restore files --ssh cp1 --at 14:30 --identity backup.key",
	.text = "Restores the manifests, certificates and kubelet settings of "
	"kubeadm control plane nodes, by default those that last worked. "
	"etcd's data does not change. The command shows the differences, keeps "
	"the replaced files, and restarts the affected components node by "
	"node. It never removes a key for Secrets, and never replaces a valid "
	"certificate with an expired one. If it is interrupted, run it again.",
	.opts = opts, .size = sizeof(struct files_flags), .run = cmd_files,
};
