/* recovery_stage.c - build the restored data next to the old data on each
 * host. */

#include "backup/datadir/revision_bump.h"
#include "cluster/hosts/agent.h"
#include "db/etcd/disk_space.h"
#include "restore/cluster/recovery.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/files/dir_swap.h"
#include "util/formats/jsonout.h"

struct staging {
	struct recovery *r;
	struct buf members;             /* the value of --initial-cluster */
	struct buf fork;                /* the value of --fork */
	uint64_t bump;                  /* added to the snapshot's revision */
	struct progress bar;            /* upload of the snapshot */
};

/* ---- free space ---- */

static int check_free_space(const struct recovery *r, struct fleet_host *h,
                            struct err *e)
{
	uint64_t left = 0, needed = disk_space_for_repair(r->image_bytes);

	if (agent_free_space(h, r->of[h->number].etcd.is.data, &left, e) < 0)
		return -1;
	if (left >= needed)
		return 0;
	return err_set(e, ERR_REFUSED,
	               "%s: not enough disk space: %s free in '%s', but "
	               "%s needed, because the old data is kept",
	               h->node->address, SHOWN_BYTES(left),
	               r->of[h->number].etcd.is.data, SHOWN_BYTES(needed));
}

/* ---- building ---- */

void recovery_stage_command(const struct recovery *r, struct strvec *out)
{
	strvec_add(out, "data-dir");
	strvec_add(out, "/stage/file");
	strvec_add(out, "--json");
	strvec_add(out, "--status-hash=%" PRIu32, r->status_hash);
	/* This accepts the missing digest.  The status hash still applies. */
	if (r->archive >= 0)
		strvec_add(out, "--skip-hash-check");
}

/* The hosts may get a bare database, which does not show where it is from. */
static int format_fork(const struct recovery *r, struct buf *out, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, false);
	struct timeline_fork f = { .cause = "cluster" };
	const struct catalog_entry *base = NULL;

	if (r->command == RECOVERY_REBUILD)
		STR_COPY(f.cause, "rebuild");
	if (r->own_data)
		f.cluster_id = r->own_cluster_id;
	else if (r->ref.set != NULL)
		base = backup_set_entry(r->ref.set, &r->from);
	if (base != NULL) {
		f.cluster_id = base->cluster_id;
		f.parent = base->timeline;
	}
	timeline_fork_print(&f, &o, NULL);
	return buf_check(out, e);
}

static void add_args(const struct staging *j, const struct recovery_host *own,
                     struct strvec *out)
{
	const struct etcd_paths *m = &own->etcd.is;
	const char *id = j->r->id;

	recovery_stage_command(j->r, out);
	strvec_add(out, "--data-dir=" AGENT_ROOT "%s/lifeboat-restore/%s/new",
	           m->data, id);
	if (m->wal[0] != '\0')
		strvec_add(out,
		           "--wal-dir=" AGENT_ROOT "%s/lifeboat-restore/%s/new",
		           m->wal, id);
	strvec_add(out, "--name=%s", m->name);
	strvec_add(out, "--initial-advertise-peer-urls=%s", m->peer_urls);
	strvec_add(out, "--initial-cluster=%s", j->members.data);
	strvec_add(out, "--initial-cluster-token=%s", id);
	strvec_add(out, "--bump-revision=%" PRIu64, j->bump);
	strvec_add(out, "--fork=%s", j->fork.data);
	strvec_add(out, "--mark-compacted");
	strvec_add(out, "--clear-alarms");
	if (own->etcd.version[0] != '\0')
		strvec_add(out, "--server-version=%s", own->etcd.version);
	if (strchr(own->etcd.user, ':') != NULL)
		strvec_add(out, "--owner=%s", own->etcd.user);
}

/* A dry run does not create etcd's directories on a host that has no etcd. */
static bool is_skipped(const struct recovery *r,
                       const struct recovery_host *own)
{
	return r->session.dry_run && !own->etcd.has_container;
}

static int build(struct fleet_host *h, void *arg, struct err *e)
{
	struct staging *j = arg;
	struct recovery_host *own = &j->r->of[h->number];
	AUTO_JSON struct json *result = NULL;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct agent o = {
		.program = "lifeboat-restore", .file = j->r->path,
		.bar = &j->bar,
	};
	int rc = check_free_space(j->r, h, e);

	if (is_skipped(j->r, own))
		return rc;
	add_args(j, own, &args);
	if (rc == 0)
		rc = recovery_swap(j->r, h, "begin", j->r->id, NULL, e);
	/* After a signal, the host may already have begun staging, so record it
	 * for the cleanup. */
	if (rc == 0 || e->kind == ERR_STOPPED)
		own->phase = RECOVERY_STAGED;
	if (rc < 0 || strvec_check(&args, e) < 0)
		return -1;
	o.args = (const char *const *)args.list;
	reporter_change(&j->r->session.events, h->node->address, "data",
	                recovery_rebuilds_unmanaged(j->r) ? "staging"
	                : "staging next to the old data");
	if (agent_ask(h, &o, &result, e) < 0 ||
	    json_get_u64(result, "revision", &own->revision, e) < 0 ||
	    json_get_u64(result, "hash_kv", &own->hash, e) < 0)
		return -1;
	return json_get_u64(result, "keys", &own->keys, e);
}

static int compare(const struct recovery *r, struct err *e)
{
	const struct recovery_host *first = NULL;

	for (size_t i = 0; i < r->session.c.count; i++) {
		const struct recovery_host *own = &r->of[i];

		if ((r->session.c.nodes[i].roles & CONFIG_ETCD) == 0 ||
		    is_skipped(r, own))
			continue;
		if (first == NULL)
			first = own;
		if (own->hash != first->hash ||
		    own->revision != first->revision)
			return err_set(e, ERR_CORRUPT, "%s: the staged data "
			               "differs from that on the other hosts",
			               r->session.c.nodes[i].address);
	}
	return 0;
}

int recovery_stage_new_hosts(struct recovery *r, struct err *e)
{
	if (r->new_hosts == 0)
		return 0;
	reporter_step(&r->session.events, "new hosts");
	if (r->session.dry_run) {
		reporter_warn(
			&r->session.events, "new hosts",
			"the restore would "
			"install images and certificates on %zu host%s; a "
			"dry run does not test that",
			r->new_hosts, r->new_hosts == 1 ? "" : "s");
		return 0;
	}
	return rollout_steps_images(&r->rollout, e) < 0 ? -1
	       : rollout_steps_files(&r->rollout, e);
}

int recovery_stage(struct recovery *r, struct err *e)
{
	const struct revision_bump safe = revision_bump_now();
	struct staging j = {
		.r = r, .members = BUF_INIT(BUF_MAX_TEXT),
		.fork = BUF_INIT(BUF_MAX_LINE),
		.bump = revision_bump_amount(&safe, r->revision),
	};
	int rc;

	for (size_t i = 0; i < r->session.c.count; i++)
		if ((r->session.c.nodes[i].roles & CONFIG_ETCD) != 0)
			buf_printf(&j.members, "%s%s=%s",
			           j.members.len > 0 ? "," : "",
			           r->of[i].etcd.is.name,
			           r->of[i].etcd.is.peer_urls);
	rc = buf_check(&j.members, e);
	if (rc == 0)
		rc = format_fork(r, &j.fork, e);
	progress_start_brief(&j.bar, 2, "send", 0, false);
	if (rc == 0)
		rc = fleet_all(&r->session.fleet, CONFIG_ETCD, build, &j, e);
	progress_end(&j.bar);
	buf_close(&j.members);
	buf_close(&j.fork);
	return rc == 0 ? compare(r, e) : -1;
}

/* ---- discarding staged data ---- */

/* The host deletes only data that was never in use; see dir_swap_drop(). */
static int drop(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	struct recovery_host *own = &r->of[h->number];
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	int rc;

	if (own->phase != RECOVERY_STAGED)
		return 0;
	own->phase = RECOVERY_NONE;
	rc = recovery_swap(r, h, "drop", r->id, &output, e);
	if (rc < 0)
		reporter_warn(&r->session.events, h->node->address,
		              "cannot remove the staged data, which stays "
		              "until the next run: %s", ERR_TEXT(e));
	else if (output.len > 0 && strstr(output.data, DIR_SWAP_KEPT) != NULL)
		reporter_warn(&r->session.events, h->node->address,
		              "the restored data and any writes to it are kept "
		              "in '%s/" DIR_SWAP_AREA "/%s" DIR_SWAP_KEPT
		              "/old' until 'lifeboat restore cleanup'; to "
		              "recover objects from it, run 'lifeboat rescue' "
		              "as restore-cluster.md in the manual describes",
		              own->etcd.is.data, r->id);
	return rc;
}

void recovery_stage_drop(struct recovery *r)
{
	(void)fleet_each(&r->session.fleet, CONFIG_ETCD, drop, r);
}
