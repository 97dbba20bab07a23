/* drill.c - test a restore by starting an isolated etcd on a cluster host. */
#include "restore/cmd/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/verify/drill_failure.h"
#include "cluster/hosts/agent.h"
#include "cluster/rollout/component_health.h"
#include "db/etcd/etcd_digest.h"
#include "db/etcd/etcd_exit.h"
#include "restore/cluster/recovery.h"
#include "restore/conf/settings.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/wait.h"
#include "util/formats/jsonout.h"

/* The drill container has no network, and its data is in a volume that is
 * removed with it. A killed drill leaves it behind as an orphan. */
#define NAME_PREFIX "lifeboat-drill."
#define DIRECTORY "/drill"
#define CLIENTS "http://127.0.0.1:2379"
#define PEERS "http://127.0.0.1:2380"

/* The maximum number of snapshots to try; each host may have an equally new
 * one. */
enum { TRIES = 6 };

struct drill {
	struct recovery r;              /* only used to select the snapshot */
	struct fleet_host *h;
	char name[40];                  /* of the container */
	struct member etcd;
	struct etcd_digest want, is;    /* of the snapshot and the running
	                                 * etcd */
	int64_t built_ms, started_ms;   /* durations */
	uint64_t replayed;              /* revisions after the snapshot */
	bool data_fault;                /* etcd exited because of its data */
	unsigned failed;                /* newer snapshots that failed */
};

/* ---- the host ---- */

static int choose_host(struct drill *j, const char *name, struct err *e)
{
	struct fleet *f = &j->r.session.fleet;

	if (name != NULL)
		return session_etcd_host(&j->r.session, name, &j->h, e);
	for (size_t i = 0; i < f->count && j->h == NULL; i++)
		if (f->hosts[i].up &&
		    (f->hosts[i].node->roles & CONFIG_ETCD) != 0)
			j->h = &f->hosts[i];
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
			              "leftover containers: %.300s", e->text);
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
		DESIRED_ETCD, "--name=drill", "--data-dir=" DIRECTORY "/data",
		"--listen-client-urls=" CLIENTS,
		"--advertise-client-urls=" CLIENTS,
		"--listen-peer-urls=" PEERS,
		"--initial-advertise-peer-urls=" PEERS,
		"--quota-backend-bytes=17179869184", NULL,
	};
	struct desired d = { .count = 0 };
	int rc = desired_node(&j->r.session.c, &j->r.session.k, j->h->number,
	                      &d, e);
	const struct desired_container *etcd = NULL;

	if (rc == 0)
		etcd = desired_find(&d, "etcd");
	if (rc == 0)
		rc = j->h->services->create_temporary(
			j->h, j->name, etcd != NULL ? etcd->image : NULL,
			command, DIRECTORY, e);
	desired_clear(&d);
	return rc;
}

static int build(struct drill *j, struct err *e)
{
	struct progress bar;
	struct strvec args = STRVEC_INIT;
	struct agent o = {
		.program = "lifeboat-restore", .file = j->r.path,
		.volumes_of = j->name, .bar = &bar,
	};
	struct json *result = NULL;
	int64_t begun = clock_monotonic_ms();
	int rc;

	recovery_stage_command(&j->r, &args);
	strvec_add(&args, "--data-dir=" DIRECTORY "/data");
	strvec_add(&args, "--name=drill");
	strvec_add(&args, "--disable-auth");
	strvec_add(&args, "--initial-advertise-peer-urls=" PEERS);
	strvec_add(&args, "--initial-cluster=drill=" PEERS);
	if (j->etcd.version[0] != '\0')
		strvec_add(&args, "--server-version=%s", j->etcd.version);
	o.args = (const char *const *)args.list;
	rc = strvec_check(&args, e);
	progress_start_brief(&bar, 2, "send", 0, false);
	if (rc == 0)
		rc = agent_ask(j->h, &o, &result, e);
	progress_end(&bar);
	if (rc == 0 &&
	    (json_get_u64(result, "revision", &j->want.revision, e) < 0 ||
	     json_get_u64(result, "hash_kv", &j->want.hash, e) < 0))
		rc = agent_bad_response(j->h, e);
	j->built_ms = clock_monotonic_ms() - begun;
	json_free(result);
	strvec_clear(&args);
	return rc;
}

/* ---- checking its data ---- */

static int compare(struct drill *j, const struct json *reply, struct err *e)
{
	const char *version = "";

	if (json_get_u64(reply, "revision", &j->is.revision, e) < 0 ||
	    json_get_u64(reply, "hash", &j->is.hash, e) < 0 ||
	    json_get_u64(reply, "keys", &j->is.keys, e) < 0 ||
	    json_get_str(reply, "version", &version, e) < 0)
		return agent_bad_response(j->h, e);
	STR_COPY(j->is.version, version);
	j->want.keys = j->r.keys;
	return etcd_digest_compare(&j->is, &j->want, e) == 0 ? 0
	       : err_wrap(e, "%s", j->h->node->address);
}

/* Fail if etcd is no longer running or its state is unknown. j->data_fault is
 * only set if the data may have caused the exit. */
static int check_running(struct drill *j, struct err *e)
{
	struct service_state state;

	if (j->h->services->state(j->h, j->name, &state, e) < 0)
		return -1;
	if (state.running)
		return 0;
	/* This only adds the reason from etcd's log. */
	if (component_health_check_state(j->h, j->name, e) == 0)
		(void)err_set(e, ERR_REMOTE, "%s: etcd exited",
		              j->h->node->address);
	j->data_fault = !state.out_of_memory && e->kind != ERR_STOPPED &&
	           etcd_exit_blames_data((int)state.exit_code, e->text);
	if (j->data_fault)
		return -1;
	return err_wrap(e, ETCD_EXIT_INCONCLUSIVE, (int)state.exit_code);
}

static int check_content(struct drill *j, struct err *e)
{
	char revision[24];
	const char *const args[] = { "ask", CLIENTS, revision, NULL };
	const struct agent o = { .args = args, .network_of = j->name };
	struct json *reply = NULL;
	int64_t begun = clock_monotonic_ms();
	struct wait w = wait_begin(WAIT_DRILL);
	int rc;

	(void)snprintf(revision, sizeof(revision), "%" PRIu64,
	               j->want.revision);
	while ((rc = agent_ask(j->h, &o, &reply, e)) < 0) {
		struct err why = *e;

		if (check_running(j, e) < 0)
			break;
		*e = why;
		if (!wait_retry(&w, &why))
			break;
	}
	j->started_ms = clock_monotonic_ms() - begun;
	if (rc == 0)
		rc = compare(j, reply, e);
	json_free(reply);
	return rc;
}

/* ---- the drill ---- */

static int drill_one(struct drill *j, struct err *e)
{
	struct fleet_host *h = j->h;
	int rc = h->services->remove(h, j->name, e);

	if (rc == 0)
		rc = create(j, e);
	if (rc == 0) {
		reporter_change(&j->r.session.events, j->h->node->address,
		                "data", "building");
		rc = build(j, e);
	}
	if (rc == 0) {
		reporter_change(&j->r.session.events, j->h->node->address,
		                "etcd", "starting without network access");
		rc = h->services->start(h, j->name, e);
	}
	if (rc == 0)
		rc = check_content(j, e);
	h->services->discard(h, j->name);
	return rc;
}

/* Returns false unless "latest" now selects another snapshot. */
static bool exclude_snapshot(const struct recovery *r)
{
	const struct catalog_entry *en = backup_set_entry(r->ref.set, &r->from);
	struct catalog *all = &r->ref.set->snapshots;

	if (en == NULL || !catalog_is_usable(en))
		return false;
	all->entries[en - all->entries].excluded = true;
	return true;
}

/* Test the named snapshot. For "latest", try one after another until etcd
 * starts. Those that fail verification are marked when they are opened. */
static int drill_newest(struct drill *j, struct err *e)
{
	struct recovery *r = &j->r;
	struct err why = ERR_INIT;

	for (;;) {
		j->data_fault = false;
		if (backup_ref_file(&r->ref, &r->from, &why) == 0 &&
		    recovery_source_open_file(r, &why) == 0 &&
		    recovery_source_check(r, &why) == 0 &&
		    drill_one(j, &why) == 0)
			return 0;
		if (j->failed == 0)
			*e = why;
		if (r->ref.kind != BACKUP_NEWEST ||
		    !drill_failure_is_blamed(&why, j->data_fault) ||
		    ++j->failed == TRIES || !exclude_snapshot(r))
			return -1;
		reporter_warn(&r->session.events, r->from.name,
		              "etcd cannot start from this snapshot: %.*s",
		              (int)strcspn(why.text, "\n"), why.text);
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
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	if (!json) {
		(void)printf("etcd %s started from the snapshot%s: %" PRIu64 " "
		             "keys at revision %" PRIu64 ", as expected; "
		             "restored in %.1f s, started in %.1f s\n",
		             j->is.version, j->replayed > 0
		             ? " and its change log" : "",
		             j->is.keys, j->want.revision,
		             (double)j->built_ms / 1000,
		             (double)j->started_ms / 1000);
		return 0;
	}
	jsonout_object(&o, NULL);
	jsonout_str(&o, "event", "end");
	jsonout_str(&o, "how", "done");
	jsonout_str(&o, "host", j->h->node->address);
	jsonout_str(&o, "version", j->is.version);
	jsonout_u64(&o, "revision", j->want.revision);
	jsonout_u64(&o, "replayed", j->replayed);
	jsonout_u64(&o, "keys", j->is.keys);
	jsonout_i64(&o, "buildMs", j->built_ms);
	jsonout_i64(&o, "startMs", j->started_ms);
	jsonout_end(&o);
	return cli_print(&text, e);
}

int restore_cmd_drill(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	const struct fleet_options o = {
		.roles = CONFIG_ETCD, .stop = interrupt_by_signal(),
	};
	struct drill j = { .r = RECOVERY_INIT };
	struct err e = ERR_INIT;
	int rc;

	(void)argc;
	(void)argv;
	j.r.session.events.json = s->json;
	j.r.session.events.quiet = s->quiet;
	if (s->quiet)
		progress_disable();
	j.r.identity = s->identity;
	j.r.locator = settings_locator(s);
	j.r.command = RECOVERY_DRILL;
	j.r.session.store = &s->store;
	rc = session_open(&j.r.session, s->cluster_yml, &o, &e);
	if (rc == 0)
		rc = choose_host(&j, s->host, &e);
	if (rc == 0)
		rc = prepare_host(&j, &e);
	if (rc == 0)
		rc = member_find(&j.r.session, j.h, &j.etcd, &e);
	if (rc == 0)
		rc = recovery_source_find(&j.r, s->snapshot, &e);
	if (rc == 0)
		rc = drill_newest(&j, &e);
	/* The snapshot may have been marked as damaged before. */
	if (rc == 0 && j.r.ref.kind == BACKUP_NAME)
		recovery_source_mark(&j.r, &j.r.from, NULL);
	if (rc == 0 && j.failed == 0 && j.r.ref.kind == BACKUP_NEWEST)
		rc = drill_changes(&j, &e);
	if (rc == 0 && (s->json || !s->quiet))
		rc = print_result(&j, s->json, &e);
	if (rc == 0 && j.failed > 0)
		rc = err_set(&e, ERR_CORRUPT,
		             "etcd cannot start from the newest snapshot; the "
		             "newest usable one is '%s'", j.r.from.label);
	recovery_clear(&j.r);
	return rc == 0 ? 0 : restore_fail(&e);
}
