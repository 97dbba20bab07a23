/* translate.c - adapts the commands of lifeboat to their backends. */
#include "lifeboat/translate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/catalog/catalog.h"
#include "backup/source/location.h"
#include "cluster/backups/backup_flags.h"
#include "lifeboat/frontend.h"
#include "lifeboat/local_etcd.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/cli/cli_timeouts.h"
#include "util/formats/yaml.h"

static _Bool has(const struct invocation *inv, const char *option)
{
	return invocation_get(inv, option) != NULL;
}

static int run_route(const struct invocation *inv)
{
	return invocation_run(inv, &inv->command->route);
}

static int run_on_cluster(const struct invocation *inv)
{
	return invocation_run(inv, &inv->command->cluster_route);
}

static int run_either(const struct invocation *inv)
{
	return has(inv, "cluster") ? run_on_cluster(inv) : run_route(inv);
}

static void pass(struct invocation *inv, const char *option, const char *as)
{
	if (has(inv, option))
		invocation_set(inv, as, invocation_take(inv, option));
}

static void take_location(struct invocation *inv)
{
	pass(inv, "config", "backups-config");
	pass(inv, "dir", "backups-dir");
	pass(inv, "destination", "backups-destination");
}

/* ---- options of all commands ---- */

/* lifeboat-restore and RKE take the cluster.yml as --config.  Ignoring such a
 * file would run the command on the cluster in the current directory. */
static int check_config(const char *path, struct err *e)
{
	struct yaml *file = NULL;
	_Bool has_nodes;

	if (yaml_read(&file, path, e) < 0)
		return -1;
	has_nodes = yaml_get(yaml_root(file), "nodes") != NULL;
	yaml_free(file);
	if (!has_nodes)
		return 0;
	(void)err_set(e, ERR_USAGE, "--config expects a snapshotd.yml, but "
	              "'%.300s' is a cluster.yml", path);
	return err_hint(e, "use --cluster for a cluster.yml");
}

int translate_prepare(struct invocation *inv)
{
	const char *config = invocation_get(inv, "config");
	const char *factor = invocation_get(inv, CLI_TIMEOUTS);
	struct err e = ERR_INIT;

	/* A download from the hosts runs before the backend sets the factor.
	 * The parser has checked the value. */
	if (factor != NULL)
		wait_set_factor((unsigned)strtoul(factor, NULL, 10));
	if (config != NULL && check_config(config, &e) < 0)
		return cli_fail(&e);
	if (config == NULL && !has(inv, "cluster") &&
	    inv->command->route.backend == BACKEND_SNAPSHOTD) {
		if (location_config_from_env(&config, &e) < 0)
			return cli_fail(&e);
		if (config != NULL)
			invocation_set(inv, "config", config);
	}
	invocation_set(inv, "backups-legacy", "false");
	return 0;
}

/* ---- status and the daemon ---- */

int translate_local_or_cluster(struct invocation *inv)
{
	_Bool local = inv->print_config;

	/* Use the local machine if the user gave an option that the command
	 * does not accept for a cluster. */
	for (size_t i = 0; i < inv->count; i++)
		if (!inv->options[i].internal &&
		    backend_option(&inv->command->cluster_route,
		                   inv->options[i].name) == NULL)
			local = 1;
	if (has(inv, "cluster"))
		return run_on_cluster(inv);
	if (local || access(BACKUP_FLAGS_CLUSTER, F_OK) < 0)
		return run_route(inv);
	(void)invocation_take(inv, "config");
	return run_on_cluster(inv);
}

int translate_daemon_check(struct invocation *inv)
{
	invocation_set(inv, "check", "true");
	return run_route(inv);
}

/* ---- snapshots ---- */

static _Bool is_file_name(const char *text)
{
	static const char *const suffixes[] = {
		".db", ".snap", ".snapshot", ".bak", ".zip", ".tar", ".gz",
		".tgz", ".zst",
	};

	for (size_t i = 0; i < sizeof(suffixes) / sizeof(suffixes[0]); i++)
		if (str_has_suffix(text, suffixes[i]))
			return 1;
	return strchr(text, '/') != NULL;
}

/* Explain how to get what 'etcdctl snapshot save FILE' does. */
static int refuse_file(const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	const char *dir = slash != NULL ? path : ".";
	int dir_len = slash != NULL && slash > path ? (int)(slash - path) : 1;
	int name_len = (int)strcspn(name, ".");

	return invocation_refuse(
		"'snapshot save' takes a snapshot name, not a file name\n"
		"hint: 'lifeboat snapshot save %.*s --dir %.*s' saves an "
		"archive in that directory\n"
		"hint: 'lifeboat snapshot extract' gets the plain etcd "
		"database from an archive", name_len, name, dir_len, dir);
}

int translate_save(struct invocation *inv)
{
	if (inv->argc > 0 && has(inv, "name"))
		return invocation_refuse("give the name either as an argument "
		                         "or with --name");
	if (inv->argc > 0 && is_file_name(inv->argv[0]))
		return refuse_file(inv->argv[0]);
	if (inv->argc > 0)
		invocation_set(inv, "name", inv->argv[0]);
	inv->argc = 0;
	return run_either(inv);
}

int translate_list(struct invocation *inv)
{
	char *where = inv->argv[0];
	struct stat st;

	pass(inv, "ssh", "backups-ssh");
	if (inv->argc == 0)
		return run_either(inv);
	if (has(inv, "cluster") || has(inv, "dir") || has(inv, "destination"))
		return invocation_refuse("'%s' cannot be combined with --dir, "
		                         "--destination or --cluster", where);
	if (str_has_suffix(where, ":")) {
		where[strlen(where) - 1] = '\0';
		invocation_set(inv, "destination", where);
	} else if (stat(where, &st) == 0 && S_ISDIR(st.st_mode)) {
		invocation_set(inv, "dir", where);
	} else {
		invocation_set(inv, "destination", where);
	}
	inv->argc = 0;
	return run_route(inv);
}

int translate_in_store(struct invocation *inv)
{
	pass(inv, "cluster", "backups-cluster");
	pass(inv, "ssh", "backups-ssh");
	pass(inv, "accept-new-hosts", "backups-accept_new_hosts");
	return run_route(inv);
}

int translate_read(struct invocation *inv)
{
	take_location(inv);
	return translate_in_store(inv);
}

int translate_fetch(struct invocation *inv)
{
	if (inv->argc > 1)
		invocation_set(inv, "output", inv->argv[1]);
	inv->argc = 1;
	return translate_read(inv);
}

/* Pass the argument, if any, as the backend's --snapshot option. */
static int run_with_snapshot(struct invocation *inv,
                             const struct backend_route *r)
{
	if (inv->argc > 0)
		invocation_set(inv, "snapshot", inv->argv[0]);
	inv->argc = 0;
	take_location(inv);
	return invocation_run(inv, r);
}

int translate_drill(struct invocation *inv)
{
	if (has(inv, "cluster"))
		return run_with_snapshot(inv, &inv->command->cluster_route);
	return run_route(inv);
}

/* ---- restores and members ---- */

/* --ssh replaces every other way to name the cluster. */
static int check_ssh(const struct invocation *inv)
{
	static const char *const others[] = {
		"cluster", "endpoints", "start", "cacert", "cert", "key", NULL,
	};

	for (size_t i = 0; has(inv, "ssh") && others[i] != NULL; i++)
		if (has(inv, others[i]))
			return invocation_refuse("--ssh cannot be combined "
			                         "with --%s", others[i]);
	return 0;
}

int translate_cleanup(struct invocation *inv)
{
	const int code = check_ssh(inv);

	return code != 0 ? code : run_route(inv);
}

int translate_restore(struct invocation *inv)
{
	const struct backend_route *r = &inv->command->route;
	const int code = check_ssh(inv);

	if (code != 0)
		return code;
	/* This default is safe, because it is refused while etcd has quorum. */
	if (inv->argc == 0 && !has(inv, "ssh") &&
	    !has(inv, "at") && !has(inv, "revision") &&
	    !has(inv, "timeline") && !invocation_flag(inv, "abort"))
		return invocation_refuse("'%s' needs a target: a snapshot, "
		                         "'latest', --at TIME or --revision N",
		                         inv->command->cmd.name);
	if (strcmp(r->command, "cluster") == 0)
		invocation_set(inv, "explicit-target", "true");
	return run_with_snapshot(inv, r);
}

/* Choose between a cluster.yml and --endpoints. The order of precedence is an
 * option, then the cluster.yml in the current directory, then
 * $ETCDCTL_ENDPOINTS, then the etcd of this host. */
static int choose_members(struct invocation *inv, _Bool changes_members,
                          _Bool *use_cluster)
{
	static const char *const direct[] = {
		"start", "cacert", "cert", "key", NULL,
	};
	struct err e = ERR_INIT;
	int found;

	*use_cluster = has(inv, "cluster") || (!has(inv, "endpoints") &&
	                                       access(BACKUP_FLAGS_CLUSTER,
	                                              F_OK) == 0);
	if (has(inv, "cluster") && has(inv, "endpoints"))
		return invocation_refuse("--endpoints cannot be combined with "
		                         "--cluster");
	for (size_t i = 0; *use_cluster && direct[i] != NULL; i++)
		if (has(inv, direct[i]))
			return invocation_refuse("--%s needs --endpoints; "
			                         "without it, the cluster.yml "
			                         "is used", direct[i]);
	if (*use_cluster || has(inv, "endpoints") ||
	    env_get("ETCDCTL_ENDPOINTS") != NULL)
		return 0;
	found = local_etcd_connect(inv, changes_members, &e);
	if (found != 0)
		return found < 0 ? cli_fail(&e) : 0;
	return invocation_refuse("cluster.yml not found in the current "
	                         "directory\nhint: name it with --cluster, or "
	                         "give the --endpoints of running members, "
	                         "with --cacert, --cert and --key");
}

int translate_member_list(struct invocation *inv)
{
	_Bool use_cluster;
	int code = choose_members(inv, 0, &use_cluster);

	if (code != 0)
		return code;
	if (use_cluster)
		return run_on_cluster(inv);
	/* Keep the backend from using a cluster.yml that happens to be here. */
	invocation_set(inv, "cluster", "");
	return run_route(inv);
}

int translate_doctor(struct invocation *inv)
{
	const char *file = invocation_get(inv, "cluster");
	const _Bool direct = inv->argc > 0 || has(inv, "endpoints");
	struct err e = ERR_INIT;

	if (file != NULL && direct)
		return invocation_refuse("--cluster cannot be combined with "
		                         "data directories or --endpoints");
	if (!has(inv, "endpoints") && env_get("ETCDCTL_ENDPOINTS") == NULL &&
	    (has(inv, "cacert") || has(inv, "cert") || has(inv, "key")))
		return invocation_refuse("--cacert, --cert and --key need "
		                         "--endpoints");
	if (file != NULL && access(file, F_OK) < 0) {
		(void)err_set(&e, ERR_MISSING, "cluster.yml '%.300s' not found",
		              file);
		return cli_fail(&e);
	}
	if (direct)
		invocation_set(inv, "cluster", "");
	return run_route(inv);
}

int translate_member_replace(struct invocation *inv)
{
	const char *file = invocation_get(inv, "cluster");
	struct err e = ERR_INIT;
	_Bool use_cluster;
	int code = check_ssh(inv);

	if (code == 0 && (has(inv, "ssh") || has(inv, "lost")))
		return run_route(inv);
	if (code == 0)
		code = choose_members(inv, 1, &use_cluster);
	if (code != 0)
		return code;
	/* If the cluster.yml were missing, the backend would fall back to
	 * $ETCDCTL_ENDPOINTS, which may be a different cluster. */
	if (file != NULL && access(file, F_OK) < 0) {
		(void)err_set(&e, ERR_MISSING, "cluster.yml '%.300s' not found",
		              file);
		return cli_fail(&e);
	}
	if (use_cluster) {
		invocation_set(inv, "host", inv->argv[0]);
		inv->argc = 0;
	}
	return run_route(inv);
}

/* ---- clusters and certificates ---- */

int translate_finish_migration(struct invocation *inv)
{
	struct err e = ERR_INIT;

	(void)invocation_take(inv, "force");
	if (invocation_flag(inv, "force") || invocation_flag(inv, "dry-run"))
		return run_route(inv);
	(void)err_set(&e, ERR_REFUSED, "after 'cluster finish-migration', the "
	              "migration to kubeadm cannot be rolled back");
	(void)err_hint(&e, "--dry-run shows what would be removed, and --force "
	               "removes it");
	return cli_fail(&e);
}

int translate_cert_recover(struct invocation *inv)
{
	return run_with_snapshot(inv, &inv->command->route);
}
