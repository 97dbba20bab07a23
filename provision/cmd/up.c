/* up.c - `cluster up`: create a cluster, or update it to match its
 * cluster.yml. */
#include "provision/cmd/up.h"

#include "cluster/backups/snapshots_take.h"
#include "cluster/certs/encryption_rotate.h"
#include "cluster/certs/state_file.h"
#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/kube/kubelet_rbac.h"
#include "cluster/kube/secrets_reencrypt.h"
#include "cluster/members/quorum.h"
#include "cluster/migrate/migrate.h"
#include "cluster/migrate/precheck.h"
#include "cluster/preflight/preflight.h"
#include "cluster/preflight/preflight_kubeadm.h"
#include "cluster/rollout/addons.h"
#include "cluster/rollout/addons_network.h"
#include "cluster/rollout/kubeadm_objects.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/rollout/node_remove.h"
#include "cluster/rollout/rke_state.h"
#include "cluster/rollout/route_network.h"
#include "cluster/session/custom_files.h"
#include "cluster/session/file_sync.h"
#include "cluster/session/ownership.h"

/* In the order of enum cert_key. */
static const char *const key_types[] = { "rsa-2048", "ecdsa-p256", NULL };

static const struct cli_opt opts[] = {
	{ .name = "key-type", CLI_FIELD(up_flags, key_type), .dflt = "rsa-2048",
	  .arg = "TYPE", .choices = key_types,
	  .help = "type of new private keys" },
	{ CLI_GROUP(cluster_flags, up_flags, cluster) },
	{ CLI_JSON(up_flags) },
	{ .name = NULL },
};

const struct cli_group up_flags_group = { .opts = opts };

struct up {
	const struct up_flags *s;
	enum up_certs certs;
	char path[STATE_FILE_PATH];     /* of the state, or "" */
	struct lock lock;
	struct session session;
	struct rollout rollout;
	struct migrate migration;
	bool new_files;                 /* the state has new custom files */
	const char *etcd_via;           /* see up_upgrade_check_etcd() */
};

/* ---- before any host is changed ---- */

/* A running cluster can be updated while some hosts are down; the next run
 * updates those. */
static int check_hosts(const struct up *u, struct err *e)
{
	const struct fleet *f = &u->session.fleet;
	unsigned etcd = fleet_count(f, CONFIG_ETCD);

	if (fleet_count(f, ~0U) == f->count)
		return 0;
	if (u->session.state.count > 0 && fleet_count(f, CONFIG_CONTROL) > 0 &&
	    etcd > config_count(&u->session.c, CONFIG_ETCD) / 2)
		return 0;
	(void)!fleet_failure(f, ~0U, e);
	if (u->session.state.count == 0)
		return err_hint(e, "all hosts must be reachable to create a "
		                "cluster");
	return fleet_hint_lost(f, ~0U, "'up' needs one control plane node and "
	                       "a quorum of etcd hosts; if they are "
	                       "permanently lost, run 'lifeboat doctor'", e);
}

/* Record the host in `arg` if it has any cluster component. */
static int find_cluster(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const names[] = { "etcd", "kube-apiserver",
	                                     "kubelet" };
	const struct fleet_host **found = arg;
	bool found_one = false;

	for (int i = 0; i < 3 && !found_one; i++)
		if (component_has(h, names[i], &found_one, e) < 0)
			return -1;
	if (found_one)
		*found = h;
	return 0;
}

/* Report all findings. If one is an error, refuse with the message `why`. */
static int report_findings(const struct up *u, struct diag *n, const char *why,
                           struct err *e)
{
	if (diag_finish(n, e) < 0)
		return -1;
	for (size_t i = 0; i < n->count; i++)
		reporter_note(&u->session.events, &n->items[i]);
	if (n->errors > 0)
		return err_set(e, ERR_REFUSED, "%s; nothing was changed", why);
	return 0;
}

/* The hosts of an existing cluster get fewer checks. */
static int preflight(struct up *u, bool exists, struct err *e)
{
	static const char failed[] = "these hosts failed the checks above";
	AUTO(diag_clear) struct diag n = DIAG_INIT;

	reporter_step(&u->session.events, "hosts");
	/* This comes first, because preflight_running() reports the hosts on
	 * which it failed.  Later steps would skip them in silence. */
	if (exists && u->session.k.engine == ENGINE_KUBEADM &&
	    u->session.state.engine == ENGINE_KUBEADM)
		preflight_kubeadm_check(&u->session.fleet, &u->session.k, false,
		                        &n);
	if ((exists ? preflight_running(&u->session, &n, e)
	     : preflight_run(&u->session, false, &n, e)) < 0)
		return -1;
	return report_findings(u, &n, failed, e);
}

/* For a migration or rollback, query the cluster with its current keys. */
static int begin_migration(struct up *u, struct err *e)
{
	struct migrate *h = &u->migration;
	AUTO(diag_clear) struct diag n = DIAG_INIT;

	if (migrate_find(h, &u->session, e) < 0)
		return -1;
	if (h->way == MIGRATE_NONE)
		return 0;
	if (u->certs != UP_KEEP) {
		(void)err_set(e, ERR_REFUSED, "a migration between RKE and "
		              "kubeadm is incomplete; no key was changed");
		return err_hint(e, "run 'lifeboat cluster up' to complete it");
	}
	if (session_log_in(&u->session, u->path, e) < 0 ||
	    (migrate_is_new(h) && precheck_find(&u->session, &n, e) < 0))
		return -1;
	if (report_findings(u, &n, "the errors above block the migration to "
	                    "kubeadm", e) < 0)
		return -1;
	return migrate_begin(h, e);
}

/* The keys of a new cluster must never reach hosts that run another cluster. */
static int check_new(struct up *u, struct err *e)
{
	const struct fleet_host *found = NULL;

	if (state_file_check_new(u->session.file, e) < 0 ||
	    route_network_check_new(&u->session, e) < 0 ||
	    addons_network_check(&u->session, e) < 0)
		return -1;
	if (fleet_all(&u->session.fleet, ~0U, find_cluster, &found, e) < 0)
		return -1;
	if (found == NULL)
		return preflight(u, false, e);
	(void)err_set(e, ERR_REFUSED,
	              "a cluster is running on %s, but '%s' has no state file",
	              found->node->address, u->session.file);
	return err_hint(e, "recover the state from a snapshot with 'lifeboat "
	                "cert recover', or use 'lifeboat cluster adopt' for a "
	                "kubeadm cluster");
}

/* Certificate rotation can use the running version, even if it is
 * unsupported. */
static int check_version(const struct up *u, struct err *e)
{
	const struct k8s_release *k = &u->session.k;

	if (u->certs != UP_KEEP && !k->assumed &&
	    k->source != K8S_RELEASE_GUESS)
		return 0;
	return k8s_release_check(k, e);
}

/* Write the keys to the local disk before any host receives one. */
static int settle_keys(struct up *u, struct err *e)
{
	if (session_settle(&u->session, (enum cert_key)u->s->key_type, u->path,
	                   e) < 0)
		return -1;
	return session_log_in(&u->session, u->path, e);
}

static int prepare_keys(struct up *u, struct err *e)
{
	struct session *session = &u->session;
	struct version runs;

	if (check_hosts(u, e) < 0)
		return -1;
	if (session->state.count == 0) {
		if (check_new(u, e) < 0)
			return -1;
	} else if ((!session->owns && ownership_check(session, e) < 0) ||
	           preflight(u, true, e) < 0) {
		return -1;
	}
	if (check_version(u, e) < 0 ||
	    up_upgrade_check(session, &runs, e) < 0 ||
	    up_upgrade_check_etcd(session, &u->etcd_via, e) < 0 ||
	    custom_files_collect(session, &u->new_files, e) < 0 ||
	    begin_migration(u, e) < 0 ||
	    file_sync_check_secrets_keys(session, e) < 0)
		return -1;
	if (u->new_files)
		u->path[0] = '\0';      /* session_settle() must write it */
	if (up_rotate_change(session, u->s, u->certs, u->path, e) < 0 ||
	    settle_keys(u, e) < 0)
		return -1;
	up_upgrade_warn(session, &runs);
	return 0;
}

/* ---- the cluster ---- */

static int step(struct rollout *r, const char *name,
                int (*run)(struct rollout *r, struct err *e), struct err *e)
{
	reporter_step(&r->session->events, name);
	return run(r, e);
}

/* Addons are applied even when the load balancer fails. */
static int add_rest(struct rollout *r, struct err *e)
{
	struct err why = ERR_INIT;
	int rc = load_balancer_rollout(r, e);

	/* Remove nodes only after the load balancer has stopped forwarding to
	 * them. */
	if (rc == 0)
		rc = node_remove_rollout(r, e);
	if (step(r, "addons", addons_rollout, &why) == 0)
		return rc < 0 || rke_state_remove(r, e) < 0 ? -1
		       : rollout_steps_network_ready(r, e);
	if (rc < 0)
		reporter_warn(&r->session->events, "addons", "%s",
		              ERR_TEXT(&why));
	else
		*e = why;
	return -1;
}

/* Authorize the API server's kubelet client certificate early: in an adopted
 * cluster, the API server presents it as soon as the file is on the host. A
 * failure is safe to ignore: the API may be down now, and rollout_steps_nodes()
 * repeats the call and checks it. */
static void grant_early(struct up *u)
{
	struct err ignored = ERR_INIT;

	if (engine_traits(u->session.k.engine)->uses_kubeadm_settings &&
	    kubeadm_is_plain(&u->session.c))
		(void)!kubelet_rbac_put(&u->session, &u->rollout.changed,
		                        &ignored);
}

/* An alarm would make the later steps time out.  It is checked after the etcd
 * step, which may have to raise the quota or renew certificates first. */
static int roll_out_control_plane(struct rollout *r, struct err *e)
{
	return step(r, "etcd", rollout_steps_etcd, e) < 0 ||
	       quorum_check_alarms(r->session, e) < 0 ||
	       step(r, "control plane", rollout_steps_control, e) < 0 ? -1
	       : step(r, "snapshots", rollout_steps_snapshots, e);
}

static int roll_out(struct up *u, struct err *e)
{
	struct rollout *r = &u->rollout;

	*r = (struct rollout){ .session = &u->session };
	grant_early(u);
	if (step(r, "images", rollout_steps_images, e) < 0 ||
	    step(r, "files", rollout_steps_files, e) < 0 ||
	    migrate_kubelets(&u->migration, r, e) < 0 ||
	    (u->etcd_via != NULL &&
	     up_upgrade_etcd_via(r, u->etcd_via, e) < 0) ||
	    roll_out_control_plane(r, e) < 0 ||
	    step(r, "nodes", rollout_steps_workers, e) < 0 ||
	    step(r, "ready", rollout_steps_ready, e) < 0 ||
	    add_rest(r, e) < 0 || kubeadm_objects_wait_proxy(r, e) < 0)
		return -1;
	return migrate_end(&u->migration, r, e);
}

static int restrict_etcd(struct up *u, struct err *e)
{
	struct rollout *r = &u->rollout;

	if (u->certs != UP_KEEP || !up_rotate_close_etcd(&u->session, u->path))
		return 0;
	if (settle_keys(u, e) < 0 ||
	    step(r, "files", rollout_steps_files, e) < 0)
		return -1;
	return roll_out_control_plane(r, e);
}

/* All API servers now have the state's encryption keys. A point-in-time restore
 * uses the state of the preceding snapshot, so a snapshot must contain the new
 * key before any Secret is encrypted with it. */
static int finish_secrets(struct up *u, struct err *e)
{
	struct session *session = &u->session;

	if (u->certs == UP_LEARN_SECRETS &&
	    config_count(&session->c, CONFIG_ETCD) > 0) {
		reporter_change(&session->events, NULL, "snapshot",
		                "taking one with "
		                "the new key");
		snapshots_take(session, NULL, true, NULL);
		return fleet_failure(&session->fleet, CONFIG_ETCD, e);
	}
	if (u->certs != UP_WRITE_SECRETS)
		return 0;
	if (secrets_reencrypt_rewrite(session, e) < 0)
		return err_hint(e, "all Secrets are still readable; run the "
		                "command again to re-encrypt the rest");
	encryption_rotate_end(&session->state);
	return session_save(session, e) < 0 ? -1
	       : rollout_steps_files(&u->rollout, e);
}

/* Take a snapshot if the state has new custom files, because earlier snapshots
 * contain the state without them. */
static int back_up_files(struct up *u, struct err *e)
{
	struct session *session = &u->session;
	size_t failed = 0;

	if (!u->new_files || config_count(&session->c, CONFIG_ETCD) == 0 ||
	    !config_bool(&session->c, "services.etcd.snapshot"))
		return 0;
	reporter_change(&session->events, NULL, "snapshot",
	                "taking one with the "
	                "current custom files");
	snapshots_take(session, NULL, true, NULL);
	/* Hosts that are down are reported at the end. */
	for (size_t i = 0; i < session->fleet.count; i++)
		failed += session->fleet.hosts[i].up &&
		          session->fleet.hosts[i].err.kind != ERR_NONE;
	if (failed == 0 || fleet_failure(&session->fleet, ~0U, e) == 0)
		return 0;
	(void)err_wrap(e, "cannot take a snapshot with the current custom "
	               "files");
	return err_hint(e, "run 'lifeboat snapshot save --cluster %s'",
	                session->file);
}

/* ---- the result ---- */

static int print_next_step(const struct rollout *r, struct err *e)
{
	char path[STATE_FILE_PATH];

	if (state_file_admin_path(r->session->file, path, e) < 0)
		return -1;
	(void)printf("the cluster is up, but has no pod network "
	             "(network.plugin is %s); the nodes become Ready once you "
	             "apply one:\n  kubectl --kubeconfig %s apply -f FILE\n",
	             config_text(&r->session->c, "network.plugin"), path);
	return 0;
}

int up_report(const struct rollout *r, struct err *e)
{
	const struct fleet *f = &r->session->fleet;
	const size_t down = f->count - fleet_count(f, ~0U);

	for (size_t i = 0; i < f->count; i++)
		if (!f->hosts[i].up)
			(void)fprintf(stderr, "%s\n",
			              ERR_TEXT(&f->hosts[i].err));
	if (down > 0) {
		(void)err_set(e, ERR_REMOTE, "%zu of %zu hosts could not be "
		              "reached; the others are up to date", down,
		              f->count);
		return err_hint(e, "run 'lifeboat cluster up' again when they "
		                "are reachable");
	}
	if (r->no_place) {
		(void)err_set(e, ERR_REMOTE, "the cluster is running, but no "
		              "node can start pods");
		return err_hint(e, "run 'lifeboat cluster status' for details");
	}
	if (r->session->events.json)
		reporter_end(&r->session->events,
		             r->wants_network ? "no pod network" : NULL,
		             r->changed == 0 ? "unchanged" : "done");
	else if (r->wants_network)
		return print_next_step(r, e);
	else
		(void)printf(r->changed == 0 ?
		             "the cluster is up to date; nothing was changed\n"
		             : "the cluster is up\n");
	return 0;
}

/* ---- the command ---- */

static void close_up(struct up *u)
{
	migrate_clear(&u->migration);
	session_close(&u->session);
	lock_drop(&u->lock);
}

int up_run(const struct up_flags *s, enum up_certs certs, struct err *e)
{
	const char *file = s->cluster.file;
	AUTO(close_up) struct up u = {
		.s = s, .certs = certs, .lock = LOCK_INIT,
		.session = SESSION_INIT, .migration = MIGRATE_INIT,
	};
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, true);

	u.session.events.json = s->json;
	u.session.may_migrate = certs == UP_KEEP;
	u.session.removes_flags = certs == UP_KEEP;
	if (session_read(&u.session, file, e) < 0)
		return -1;
	if (u.session.c.warnings > 0)
		reporter_warn(&u.session.events, file,
		              "the file has %zu warning%s; run 'lifeboat "
		              "cluster check' for details",
		              u.session.c.warnings,
		              u.session.c.warnings == 1 ? "" : "s");
	if (state_file_lock(file, &u.lock, e) < 0)
		return -1;
	/* A new cluster has no state file. */
	if (state_file_read(file, &u.session.state, u.path, e) < 0) {
		if (e->kind != ERR_MISSING)
			return -1;
		u.path[0] = '\0';
	}
	/* A new cluster has no running version to fall back on. */
	if (u.session.state.count == 0 &&
	    k8s_release_check(&u.session.k, e) < 0)
		return -1;
	if (session_connect(&u.session, &o, e) < 0 || prepare_keys(&u, e) < 0 ||
	    roll_out(&u, e) < 0 || finish_secrets(&u, e) < 0 ||
	    restrict_etcd(&u, e) < 0) {
		if (u.new_files)
			reporter_warn(&u.session.events, "custom files",
			              "no snapshot has their current version; "
			              "run 'lifeboat snapshot save --cluster "
			              "%s' after the next successful 'up'",
			              file);
		return -1;
	}
	if (back_up_files(&u, e) < 0)
		return -1;
	if (certs == UP_PREPARE || certs == UP_LEARN_TOKENS ||
	    certs == UP_LEARN_SECRETS)
		return 0;
	return up_report(&u.rollout, e);
}

static int cmd_up(struct cli *cli, struct err *e)
{
	return up_run(cli->options, UP_KEEP, e);
}

const struct cli_cmd provision_cmd_up = {
	.name = "cluster up",
	.help = "create or update a cluster to match cluster.yml",
	.example = "lifeboat cluster up --cluster prod/cluster.yml",
	.text = "The command connects to all hosts over SSH and applies the "
	"differences one step at a time, checking every etcd member after each "
	"step. It is safe to run at any time, and it resumes an interrupted "
	"run. Keys are saved to cluster.lifeboat, next to cluster.yml, before "
	"any host receives them.\n\n"
	"With 'engine: kubeadm' in cluster.yml, it migrates a running cluster "
	"to kubeadm while the API and all pods keep running. Removing that "
	"line rolls the migration back.",
	.opts = opts, .size = sizeof(struct up_flags), .run = cmd_up,
};
