/* drill.c - test a restore by starting an isolated etcd on a cluster host.
 *
 * The data is selected, checked and sent by the code of `restore cluster`, so
 * the drill fails where that restore would. */

#include "backup/verify/drill_attempt.h"
#include "backup/verify/drill_failure.h"
#include "cluster/backups/backup_flags.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/s3_flags.h"
#include "cluster/rollout/component_health.h"
#include "cluster/session/cluster_flags.h"
#include "restore/cluster/recovery.h"
#include "restore/conf/print_notice.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/cli/cli_json.h"

struct cluster_drill_flags {
	struct cluster_flags cluster;
	struct backup_flags backups;
	struct s3_flags store;
	char *host, *snapshot;
	bool json, quiet, verbose;
};

static const struct cli_opt opts[] = {
	{ .name = "cluster", CLI_PATH_FIELD(cluster_drill_flags, cluster.file),
	  .arg = "FILE",
	  .help = "run the drill on an etcd host of this cluster.yml" },
	{ .name = "host", CLI_FIELD(cluster_drill_flags, host),
	  .arg = "ADDRESS|NAME",
	  .help = "etcd host to use, as named in cluster.yml" },
	{ .name = "snapshot", CLI_FIELD(cluster_drill_flags, snapshot),
	  .arg = "FILE|NAME|latest", .unlisted = true,
	  .help = "a file, an ssh:// or s3:// URL, or the name of a snapshot "
	  "on the hosts or in the S3 bucket of cluster.yml; 'latest' is the "
	  "newest verified snapshot plus, if etcd has lost quorum, the change "
	  "log and the members' WALs" },
	{ CLI_GROUP(cluster_flags, cluster_drill_flags, cluster) },
	{ CLI_WITHOUT(cluster_drill_flags, cluster.accept_new_hosts) },
	{ CLI_GROUP(backup_flags, cluster_drill_flags, backups) },
	{ CLI_WITHOUT(cluster_drill_flags, backups.ssh) },
	{ CLI_WITHOUT(cluster_drill_flags, backups.accept_new_hosts) },
	{ CLI_JSON(cluster_drill_flags) },
	{ CLI_QUIET(cluster_drill_flags) },
	{ CLI_VERBOSE(cluster_drill_flags) },
	{ CLI_GROUP(s3_flags, cluster_drill_flags, store) },
	{ .name = NULL },
};

/* The drill container has no network, and its data is in a volume that is
 * removed with it. A killed drill leaves it behind as an orphan. */
#define NAME_PREFIX "lifeboat-drill."
#define DIRECTORY "/drill"

/* The maximum number of snapshots to try; each host may have an equally new
 * one. */
enum { TRIES = 6 };

struct drill {
	struct recovery r;              /* only used to select the snapshot */
	struct fleet_host *h;
	char name[40];                  /* of the container */
	struct member etcd;
	struct drill_attempt attempt;   /* the last one */
	uint64_t replayed;              /* revisions after the snapshot */
	unsigned failed;                /* newer snapshots that failed */
};

/* ---- the host ---- */

static int choose_host(struct drill *j, const char *name, struct err *e)
{
	struct fleet *f = &j->r.session.fleet;

	if (name != NULL)
		return session_etcd_host(&j->r.session, name, &j->h, e);
	j->h = fleet_next(f, CONFIG_ETCD, NULL);
	return j->h != NULL ? 0 : fleet_failure(f, CONFIG_ETCD, e);
}

static int prepare_host(struct drill *j, struct err *e)
{
	const struct reporter *events = &j->r.session.events;
	struct fleet *f = &j->r.session.fleet;

	/* A killed drill may have used a different host. */
	for (struct fleet_host *h = f->hosts; h < f->hosts + f->count; h++)
		if (h->up && h->transport->remove_orphans(h, events, e) < 0)
			reporter_warn(events, h->node->address, "cannot remove "
			              "leftover containers: %s", ERR_TEXT(e));
	(void)snprintf(j->name, sizeof(j->name), NAME_PREFIX "%s",
	               j->h->run_id);
	if (agent_bundle_send(j->h, &j->r.session.own, e) < 0)
		return -1;
	return j->h->transport->lease(j->h, e);
}

/* ---- the isolated etcd ---- */

static int create(struct drill *j, struct err *e)
{
	static const char *const command[] = {
		DESIRED_ETCD, DRILL_ETCD_FLAGS, "--data-dir=" DIRECTORY "/data",
		"--listen-client-urls=" DRILL_CLIENT_URL,
		"--listen-peer-urls=" DRILL_PEER_URL, NULL,
	};
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct desired_container *etcd;

	if (j->h->services->remove(j->h, j->name, e) < 0 ||
	    desired_node(&j->r.session.c, &j->r.session.k, j->h->number, &d,
	                 e) < 0)
		return -1;
	etcd = desired_find(&d, "etcd");
	return j->h->services->create_temporary(
		j->h, j->name, etcd != NULL ? etcd->image : NULL, command,
		DIRECTORY, e);
}

static int build(void *arg, struct etcd_digest *out, struct err *e)
{
	static const char *const flags[] = { DRILL_BUILD_FLAGS };
	const struct drill *j = arg;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	AUTO_JSON struct json *result = NULL;
	struct progress bar;
	struct agent o = {
		.program = "lifeboat-restore", .file = j->r.path,
		.volumes_of = j->name, .bar = &bar,
	};
	int rc;

	reporter_change(&j->r.session.events, j->h->node->address, "data",
	                "building");
	recovery_stage_command(&j->r, &args);
	strvec_add(&args, "--data-dir=" DIRECTORY "/data");
	for (size_t i = 0; i < COUNT(flags); i++)
		strvec_add(&args, "%s", flags[i]);
	if (j->etcd.version[0] != '\0')
		strvec_add(&args, "--server-version=%s", j->etcd.version);
	if (strvec_check(&args, e) < 0)
		return -1;
	o.args = (const char *const *)args.list;
	progress_start_brief(&bar, 2, "send", 0, false);
	rc = agent_ask(j->h, &o, &result, e);
	progress_end(&bar);
	if (rc == 0 && drill_attempt_read_built(result, out, e) < 0)
		return agent_bad_response(j->h, e);
	return rc;
}

static int start(void *arg, struct err *e)
{
	const struct drill *j = arg;

	reporter_change(&j->r.session.events, j->h->node->address, "etcd",
	                "starting without network access");
	return j->h->services->start(j->h, j->name, e);
}

static int read_digest(void *arg, uint64_t revision, struct etcd_digest *out,
                       struct err *e)
{
	const struct drill *j = arg;
	char number[24];
	const char *const args[] = { "ask", DRILL_CLIENT_URL, number, NULL };
	const struct agent o = { .args = args, .network_of = j->name };
	AUTO_JSON struct json *reply = NULL;
	const char *version = "";

	(void)snprintf(number, sizeof(number), "%" PRIu64, revision);
	if (agent_ask(j->h, &o, &reply, e) < 0)
		return -1;
	if (json_get_u64(reply, "revision", &out->revision, e) < 0 ||
	    json_get_u64(reply, "hash", &out->hash, e) < 0 ||
	    json_get_u64(reply, "keys", &out->keys, e) < 0 ||
	    json_get_str(reply, "version", &version, e) < 0) {
		(void)agent_bad_response(j->h, e);
		e->cause = ERR_CAUSE_OTHER;
		return -1;
	}
	STR_COPY(out->version, version);
	return 0;
}

static int check_running(void *arg, struct drill_exit *out, struct err *e)
{
	const struct drill *j = arg;
	const struct engine *engine;
	struct service_state state;

	if (j->h->services->state(j->h, j->name, &state, e) < 0)
		return -1;
	if (state.running)
		return 0;
	if (component_engine(j->h, j->name, &engine, e) < 0 ||
	    engine->crash_log(j->h, j->name, &out->log, e) < 0)
		return -1;
	/* This only adds the reason from etcd's log. */
	if (component_health_check_state(j->h, j->name, e) == 0)
		(void)err_set(e, ERR_REMOTE, "%s: etcd exited",
		              j->h->node->address);
	out->has_exited = true;
	out->out_of_memory = state.out_of_memory;
	out->code = (int)state.exit_code;
	return -1;
}

static int drill_one(struct drill *j, struct err *e)
{
	static const struct drill_runner runner = {
		.build = build, .start = start, .read = read_digest,
		.check_running = check_running,
	};
	int rc = create(j, e);

	if (rc == 0)
		rc = drill_attempt_run(&runner, j, &j->attempt, e);
	j->h->services->discard(j->h, j->name);
	return rc;
}

/* ---- choosing the data ---- */

/* Test the named snapshot. For "latest", try one after another until etcd
 * starts. Those that fail verification are marked when they are opened. */
static int drill_newest(struct drill *j, struct err *e)
{
	struct recovery *r = &j->r;
	const struct catalog_entry *en;
	struct err why = ERR_INIT;

	for (;;) {
		j->attempt.bad_data = false;
		if (backup_ref_file(&r->ref, &r->from, &why) == 0 &&
		    recovery_source_open_file(r, &why) == 0 &&
		    recovery_source_check(r, &why) == 0 &&
		    drill_one(j, &why) == 0)
			return 0;
		if (j->failed == 0)
			*e = why;
		if (r->ref.kind != BACKUP_NEWEST ||
		    !drill_failure_is_blamed(&why, j->attempt.bad_data) ||
		    ++j->failed == TRIES)
			return -1;
		en = backup_set_entry(r->ref.set, &r->from);
		if (en == NULL || !catalog_is_usable(en))
			return -1;
		reporter_warn(&r->session.events, r->from.name,
		              "etcd cannot start from this snapshot: %s",
		              ERR_BRIEF(&why));
		if (drill_failure_next(&r->ref.set->snapshots, en) == NULL)
			return -1;
	}
}

/* The latest snapshot passed. Now test it with the change log replayed. */
static int drill_changes(struct drill *j, struct err *e)
{
	struct recovery *r = &j->r;
	const uint64_t from = r->revision;
	struct pitr_plan plan;
	const int rc = pitr_plan(r->ref.set, NULL, &plan, e);

	/* The snapshots of other programs have no change log. */
	if (rc < 0 ? e->kind == ERR_MISSING
	           : plan.revision <= from && plan.incomplete.kind == ERR_NONE)
		return 0;
	if (rc == 0 && recovery_source_open(r, r->target, e) == 0 &&
	    recovery_source_check(r, e) == 0 && drill_one(j, e) == 0) {
		j->replayed = r->revision - from;
		return 0;
	}
	if (e->kind == ERR_STOPPED)
		return -1;
	return err_wrap(e, "the snapshot passed, but replaying its change log "
	                "failed");
}

static int print_result(const struct drill *j, bool json, struct err *e)
{
	const struct drill_attempt *a = &j->attempt;
	struct buf text;
	struct jsonout o;

	if (!json) {
		(void)printf("etcd %s started from the snapshot%s: %" PRIu64 " "
		             "keys at revision %" PRIu64 ", as expected; "
		             "restored in %.1f s, started in %.1f s\n",
		             a->actual.version, j->replayed > 0
		             ? " and its change log" : "",
		             a->actual.keys, a->expected.revision,
		             (double)a->build_ms / 1000,
		             (double)a->start_ms / 1000);
		return 0;
	}
	o = cli_json_begin(&text);
	jsonout_str(&o, "event", "end");
	jsonout_str(&o, "how", "done");
	jsonout_str(&o, "host", j->h->node->address);
	jsonout_str(&o, "version", a->actual.version);
	jsonout_u64(&o, "revision", a->expected.revision);
	jsonout_u64(&o, "replayed", j->replayed);
	jsonout_u64(&o, "keys", a->actual.keys);
	jsonout_i64(&o, "buildMs", a->build_ms);
	jsonout_i64(&o, "startMs", a->start_ms);
	return cli_json_print(&o, e);
}

static void print_outcome(const struct drill *j, bool passed)
{
	const struct drill_attempt *a = &j->attempt;

	if (!passed)
		(void)puts(DRILL_FAILED_LINE);
	else
		(void)printf(DRILL_PASSED_FORMAT ", restored in %.1f s\n",
		             a->actual.version, a->actual.keys,
		             a->expected.revision,
		             (double)(a->build_ms + a->start_ms) / 1000);
}

static int cmd_drill(struct cli *cli, struct err *e)
{
	const struct cluster_drill_flags *s = cli->options;
	const struct fleet_options o = {
		.roles = CONFIG_ETCD, .stop = interrupt_by_signal(),
	};
	const bool is_legacy = cli->program->is_legacy;
	struct drill j = { .r = RECOVERY_INIT };
	int rc = -1;

	j.r.session.events.json = s->json;
	j.r.session.events.quiet = s->quiet;
	if (s->quiet)
		progress_disable();
	j.r.identity = s->backups.identity;
	j.r.locator = backup_flags_locator(&s->backups, s->quiet, print_notice);
	j.r.command = RECOVERY_DRILL;
	j.r.session.store = &s->store;
	if (session_open(&j.r.session, s->cluster.file, &o, e) == 0 &&
	    choose_host(&j, s->host, e) == 0 && prepare_host(&j, e) == 0 &&
	    member_find(&j.r.session, j.h, &j.etcd, e) == 0 &&
	    recovery_source_find(&j.r, s->snapshot, e) == 0)
		rc = drill_newest(&j, e);
	/* The snapshot may have been marked as damaged before. */
	if (rc == 0 && j.r.ref.kind == BACKUP_NAME)
		recovery_source_mark(&j.r, &j.r.from, NULL);
	if (rc == 0 && j.failed == 0 && j.r.ref.kind == BACKUP_NEWEST)
		rc = drill_changes(&j, e);
	if (rc == 0 && (s->json || s->verbose || (is_legacy && !s->quiet)))
		rc = print_result(&j, s->json, e);
	if (rc == 0 && j.failed > 0)
		rc = err_set(e, ERR_CORRUPT,
		             "etcd cannot start from the newest snapshot; the "
		             "newest usable one is '%s'", j.r.from.label);
	recovery_clear(&j.r);
	rc = rc == 0 ? 0 : cli_fail(e);
	if (!s->json && !s->quiet && !is_legacy)
		print_outcome(&j, rc == 0);
	return rc;
}

/* `lifeboat snapshot drill` with a cluster.yml. */
const struct cli_cmd restore_cmd_drill = {
	.opts = opts, .size = sizeof(struct cluster_drill_flags),
	.run = cmd_drill,
};
