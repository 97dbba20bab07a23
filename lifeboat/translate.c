/* translate.c - adapts the commands of lifeboat to their backends. */
#include "lifeboat/translate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/catalog/catalog.h"
#include "backup/query/selector.h"
#include "backup/source/locator.h"
#include "lifeboat/fetch.h"
#include "lifeboat/frontend.h"
#include "lifeboat/local_etcd.h"
#include "lifeboat/source.h"
#include "lifeboat/source_default.h"
#include "restore/cmd/commands.h"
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

/* Withhold the options that only the front end and the locator interpret. */
static void take_location(struct invocation *inv)
{
	(void)invocation_take(inv, "config");
	(void)invocation_take(inv, "dir");
	(void)invocation_take(inv, "destination");
}

/* Like take_location(). With --cluster, also withhold --accept-new-hosts,
 * because the front end connects to the hosts, not the backend. */
static void take_source_options(struct invocation *inv)
{
	take_location(inv);
	if (has(inv, "cluster"))
		(void)invocation_take(inv, "accept-new-hosts");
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
		if (locator_config_from_env(&config, &e) < 0)
			return cli_fail(&e);
		if (config != NULL)
			invocation_set(inv, "config", config);
	}
	locator_configure(config, invocation_get(inv, "dir"));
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
	if (local || access(SOURCE_CLUSTER, F_OK) < 0)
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

int translate_fetch(struct invocation *inv)
{
	const char *output = inv->argc > 1 ? inv->argv[1] : NULL;
	struct source source = SOURCE_INIT;
	struct err e = ERR_INIT;

	if (!source_is_on_hosts(inv, inv->argv[0])) {
		if (has(inv, "cluster"))
			return invocation_refuse("--cluster cannot be combined "
			                         "with a path, a URL, --dir or "
			                         "--destination");
		/* The backend's options, such as those for S3, apply only when
		 * fetching by name from a cluster, so refuse them here. */
		for (size_t i = 0; i < inv->count; i++)
			if (backend_option(&inv->command->route,
			                   inv->options[i].name) != NULL)
				return invocation_refuse("--%s applies only to "
				                         "a snapshot name in a "
				                         "cluster",
				                         inv->options[i].name);
		if (source_locate(&source, inv, inv->argv[0], &e) < 0)
			return cli_fail_usage(&e);
		source_note_latest(inv, source.text);
		if (fetch_snapshot(source.text, output, &e) < 0)
			return cli_fail(&e);
		return 0;
	}
	source_note_latest(inv, inv->argv[0]);
	if (output != NULL)
		invocation_set(inv, "output", output);
	inv->argc = 1;
	take_location(inv);
	return run_route(inv);
}

/* Run a command of the restore backend.  Its first `count` arguments, at most
 * two, are snapshots. */
static int read_snapshots(struct invocation *inv, const struct backend_route *r,
                          int count, enum source_need need)
{
	struct source sources[2] = { SOURCE_INIT, SOURCE_INIT };
	struct err e = ERR_INIT;
	int rc = 0, code;

	/* --at applies to the first snapshot, and --until to the second. */
	for (int i = 0; rc == 0 && i < count; i++) {
		rc = source_open(&sources[i], inv, inv->argv[i], need, &e);
		inv->argv[i] = sources[i].text;
		if (need == SOURCE_AT_TIME)
			need = SOURCE_TO_TIME;
	}
	take_source_options(inv);
	code = rc < 0 ? cli_fail(&e) : invocation_run(inv, r);
	source_close(&sources[0]);
	source_close(&sources[1]);
	return code;
}

int translate_read(struct invocation *inv)
{
	return read_snapshots(inv, &inv->command->route, 1, SOURCE_AT_TIME);
}

/* An absolute path in a snapshot argument is read as a file name, unless it
 * is below /registry.  Could the user have meant an etcd key? */
static _Bool may_be_key(const char *arg)
{
	struct stat st;

	return arg[0] == '/' && strchr(strrchr(arg, '/'), '.') == NULL &&
	       !str_has_suffix(arg, "/latest") && stat(arg, &st) < 0;
}

/* Run a query that accepts a /KEY after its `count` snapshots. */
static int run_query(struct invocation *inv, int count)
{
	const char *key = NULL;
	int code;

	for (int i = 0; inv->argc == count && i < count; i++)
		if (may_be_key(inv->argv[i]))
			key = inv->argv[i];
	code = read_snapshots(inv, &inv->command->route, count, SOURCE_AT_TIME);
	if (code == err_exit_code(ERR_MISSING) && key != NULL)
		(void)fprintf(stderr, "hint: if '%s' is an etcd key, give %s "
		              "before it, such as 'latest'\n", key,
		              count == 1 ? "a snapshot" : "two snapshots");
	return code;
}

int translate_ls(struct invocation *inv)
{
	(void)source_default_apply(inv, 1);
	return run_query(inv, 1);
}

int translate_get(struct invocation *inv)
{
	(void)source_default_apply(inv, 1);
	if (inv->argc < 2 && may_be_key(inv->argv[0]))
		return invocation_refuse("'get' needs a snapshot before the "
		                         "key: 'lifeboat get latest %s'",
		                         inv->argv[0]);
	if (inv->argc < 2)
		return invocation_refuse("'get' needs an object: KIND/NAME or "
		                         "/KEY");
	return translate_read(inv);
}

static _Bool has_point_in_time(const struct invocation *inv)
{
	return has(inv, "at") || has(inv, "revision") || has(inv, "timeline");
}

int translate_diff(struct invocation *inv)
{
	if (source_default_apply(inv, 2) == 2 && !has_point_in_time(inv) &&
	    !has(inv, "until") && !has(inv, "to-revision"))
		return invocation_refuse("'diff' needs a snapshot, --at TIME "
		                         "or --revision N");
	return run_query(inv, 2);
}

struct second_snapshot {
	struct invocation *inv;
	struct source source;
};

static int open_second(void *arg, const char **name, struct err *e)
{
	struct second_snapshot *b = arg;

	if (source_open(&b->source, b->inv, *name, SOURCE_NEWEST, e) < 0)
		return -1;
	*name = b->source.text;
	return 0;
}

static int run_search(void *arg, const struct backups_hosts *hosts)
{
	restore_cmd_undelete_search(hosts);
	return run_route(arg);
}

static int search_deletion(struct invocation *inv)
{
	const struct fetch_request request = {
		.cluster = invocation_get(inv, "cluster"), .name = inv->argv[0],
		.identity = invocation_get(inv, "identity"),
		.accept_new_hosts = invocation_flag(inv, "accept-new-hosts"),
	};
	const char *kind = inv->argc > 1 ? inv->argv[1] : "";
	const char *slash = strchr(kind, '/');
	struct err e = ERR_INIT;
	int code;

	if (kind[0] == '/' ||
	    (inv->argc < 3 && (slash == NULL || slash[1] == '\0') &&
	     (!has(inv, "namespace") ||
	      invocation_flag(inv, "all-namespaces"))))
		return invocation_refuse("'undelete' needs -n NAMESPACE, "
		                         "KIND/NAME, --at TIME or a snapshot");
	if (request.cluster == NULL || !source_is_on_hosts(inv, request.name)) {
		restore_cmd_undelete_search(NULL);
		return translate_read(inv);
	}
	take_source_options(inv);
	code = fetch_backups(&request, run_search, inv, &e);
	return code < 0 ? cli_fail(&e) : code;
}

/* Check the arguments after the snapshot, and rewrite ns/NAME to -n NAME,
 * because a Namespace is of no use without its contents. */
static int prepare_selector(struct invocation *inv, struct err *e)
{
	struct selector p;

	if (selector_parse(&p, inv->argc - 1, inv->argv + 1, NULL, e) < 0)
		return -1;
	if (p.name == NULL || p.name[0] == '\0' || p.n_kinds != 1 ||
	    p.kinds[0].custom || !resource_key_matches(p.word, "namespaces"))
		return 0;
	(void)invocation_take(inv, "namespace");
	(void)invocation_take(inv, "all-namespaces");
	invocation_set(inv, "namespace", p.name);
	invocation_set(inv, "all-namespaces", "false");
	inv->argc = 1;
	return 0;
}

/* Return the only argument if it could be a namespace that lacks its -n. */
static const char *possible_namespace(const struct invocation *inv)
{
	const char *arg = inv->argv[0];

	if (inv->argc != 1 || has(inv, "namespace") || has_point_in_time(inv) ||
	    strcmp(arg, "latest") == 0 || strpbrk(arg, "/:._") != NULL)
		return NULL;
	return arg;
}

int translate_undelete(struct invocation *inv)
{
	struct second_snapshot b = { .inv = inv, .source = SOURCE_INIT };
	struct err e = ERR_INIT;
	const int inserted = source_default_apply(inv, 1);
	const char *name = possible_namespace(inv);
	int code;

	source_default_kubeconfig(inv);
	if (inserted == 1) {
		if (prepare_selector(inv, &e) < 0)
			return cli_fail(&e);
		if (!has_point_in_time(inv))
			return search_deletion(inv);
		/* --apply compares with the live cluster instead. */
		if (!invocation_flag(inv, "apply"))
			source_default_insert(inv, 1);
	}
	restore_cmd_undelete_resolve_with(open_second, &b);
	code = translate_read(inv);
	restore_cmd_undelete_resolve_with(NULL, NULL);
	source_close(&b.source);
	if (code == err_exit_code(ERR_MISSING) && name != NULL)
		(void)fprintf(stderr, "hint: if '%s' is a namespace, run "
		              "'lifeboat undelete -n %s'\n", name, name);
	return code;
}

int translate_extract(struct invocation *inv)
{
	return read_snapshots(inv, &inv->command->route, 1, SOURCE_FILE);
}

static int run_log(void *arg, const struct backups_hosts *hosts)
{
	int code;

	restore_cmd_log_read_from(hosts);
	code = run_route(arg);
	restore_cmd_log_read_from(NULL);
	return code;
}

static int log_on_hosts(struct invocation *inv)
{
	const struct fetch_request request = {
		.cluster = invocation_get(inv, "cluster"), .name = inv->argv[0],
		.identity = invocation_get(inv, "identity"),
		.accept_new_hosts = invocation_flag(inv, "accept-new-hosts"),
	};
	struct err e = ERR_INIT;
	char label[PATH_MAX];
	int code;

	(void)snprintf(label, sizeof(label), "%s", request.cluster);
	inv->argv[0] = label;
	take_source_options(inv);
	code = fetch_backups(&request, run_log, inv, &e);
	inv->argv[0] = NULL;
	return code < 0 ? cli_fail(&e) : code;
}

int translate_log(struct invocation *inv)
{
	int code;

	restore_cmd_log_merge_deletions();
	(void)source_default_apply(inv, 1);
	if (has(inv, "cluster") && source_is_on_hosts(inv, inv->argv[0]) &&
	    !str_has_suffix(inv->argv[0], ":"))
		code = log_on_hosts(inv);
	else
		code = run_query(inv, 1);
	return code;
}

static void note_latest(const struct invocation *inv)
{
	for (int i = 0; i < inv->argc; i++) {
		struct source source = SOURCE_INIT;
		struct err ignored = ERR_INIT;  /* the caller reports it */

		if (source_locate(&source, inv, inv->argv[i], &ignored) == 0)
			source_note_latest(inv, source.text);
	}
}

/* Run a command of the snapshotd backend, which accepts only bare snapshot
 * names, all in the same directory or destination. */
static int run_in_store(struct invocation *inv)
{
	struct err e = ERR_INIT;

	if (source_select_store(inv, &e) < 0)
		return cli_fail_usage(&e);
	if (has(inv, "destination") &&
	    backend_option(&inv->command->route, "destination") == NULL)
		return invocation_refuse("'%s' needs a local snapshot\nhint: "
		                         "'lifeboat snapshot fetch' downloads "
		                         "one from a destination",
		                         inv->command->cmd.name);
	return run_route(inv);
}

int translate_verify(struct invocation *inv)
{
	_Bool plain = 1;

	if (has(inv, "cluster") && inv->argc != 1)
		return invocation_refuse("with --cluster, name exactly one "
		                         "snapshot");
	if (has(inv, "cluster"))
		return read_snapshots(inv, &inv->command->cluster_route, 1,
		                      SOURCE_FILE);
	note_latest(inv);
	/* The backend resolves names and paths itself, in any mixture. */
	for (int i = 0; i < inv->argc; i++)
		if (locator_is_elsewhere(inv->argv[i]) ||
		    str_has_suffix(inv->argv[i], "/" CATALOG_LATEST))
			plain = 0;
	return plain ? run_route(inv) : run_in_store(inv);
}

int translate_pin(struct invocation *inv)
{
	note_latest(inv);
	return run_in_store(inv);
}

int translate_in_store(struct invocation *inv)
{
	return run_in_store(inv);
}

/* Pass the argument, if any, as the backend's --snapshot option. */
static int run_with_snapshot(struct invocation *inv,
                             const struct backend_route *r)
{
	struct source source = SOURCE_INIT;
	struct err e = ERR_INIT;
	const char *name = inv->argc > 0 ? inv->argv[0] : CATALOG_LATEST;

	if (source_locate(&source, inv, name, &e) < 0)
		return cli_fail(&e);
	if (inv->argc > 0 || strcmp(source.text, name) != 0)
		invocation_set(inv, "snapshot", source.text);
	inv->argc = 0;
	take_location(inv);
	return invocation_run(inv, r);
}

int translate_drill(struct invocation *inv)
{
	if (has(inv, "cluster"))
		return run_with_snapshot(inv, &inv->command->cluster_route);
	return run_in_store(inv);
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
	if (inv->argc == 0 && has(inv, "ssh"))
		source_default_insert(inv, 0);
	if (inv->argc == 0 && !has(inv, "at") && !has(inv, "revision") &&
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
	                                       access(SOURCE_CLUSTER,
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
