/* cmd_unmanaged.c - the "unmanaged" command and its subcommands. */
#include "agent/onhost/commands.h"

#include "agent/node/kubelet.h"
#include "agent/node/node_setup.h"
#include "agent/node/static_pod.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/node/unmanaged_survey.h"
#include "agent/node/unmanaged_unit.h"
#include "agent/system/systemd.h"
#include "cluster/config/config.h"
#include "util/files/file.h"

static bool is_etcd(const char *name)
{
	return strcmp(name, "etcd") == 0;
}

static int survey(const struct unmanaged_etcd *etcd, char **, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	if (unmanaged_survey_put(&o, etcd, e) < 0)
		return -1;
	return cmd_print(&text, e);
}

/* ---- describing components ---- */

static void begin_component(struct jsonout *o, const char *name, bool runs,
                            bool stopped)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "name", name);
	jsonout_str(o, "state", runs ? "running" : "exited");
	jsonout_bool(o, "stopped", stopped);
}

/* Describe etcd as a container that mounts its directories at their own
 * paths. */
static void put_member(struct jsonout *o, const struct unmanaged_etcd *etcd)
{
	struct stat st;

	jsonout_list(o, "args");
	jsonout_fmt(o, NULL, "--name=%s", etcd->found.name);
	jsonout_fmt(o, NULL, "--initial-advertise-peer-urls=%s",
	            launch_setting(&etcd->launch,
	                           "initial-advertise-peer-urls"));
	jsonout_fmt(o, NULL, "--data-dir=%s", etcd->data);
	jsonout_fmt(o, NULL, "--wal-dir=%s", etcd->wal);
	jsonout_end(o);
	jsonout_list(o, "binds");
	jsonout_fmt(o, NULL, "%s:%s", etcd->data, etcd->data);
	if (etcd->wal[0] != '\0')
		jsonout_fmt(o, NULL, "%s:%s", etcd->wal, etcd->wal);
	jsonout_end(o);
	/* The new data gets the owner of the data directory, which may be
	 * missing. */
	if (stat(etcd->data, &st) == 0)
		jsonout_fmt(o, "user", "%u:%u", st.st_uid, st.st_gid);
}

static int put_image(struct jsonout *o, const char *path, struct err *e)
{
	const struct yaml_notes quiet = { .report = NULL };
	const struct yaml_node *first;
	AUTO_YAML struct yaml *manifest = NULL;

	if (yaml_read_loose(&manifest, path, &quiet, e) < 0)
		return -1;
	first = yaml_first(yaml_get(yaml_root(manifest), "spec"), "containers");
	jsonout_str(o, "image", config_text_in(first, "image", ""));
	return 0;
}

static int put_component(struct jsonout *o, const struct unmanaged_etcd *etcd,
                         const char *name, struct err *e)
{
	char manifest[PATH_MAX];
	bool runs = false;
	int rc = 0;

	if (is_etcd(name) && etcd->is_unit) {
		begin_component(o, name, systemd_is_active("etcd"),
		                unmanaged_unit_is_stopped());
	} else if (unmanaged_pod_manifest(name, manifest)) {
		if (static_pod_runs(name, &runs, e) < 0)
			return err_wrap(e, "the container runtime");
		begin_component(o, name, runs, unmanaged_pod_is_stopped(name));
		rc = put_image(o, manifest, e);
	} else {
		return 0;
	}
	if (is_etcd(name))
		put_member(o, etcd);
	jsonout_end(o);
	return rc;
}

static int look(const struct unmanaged_etcd *etcd, char **, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	jsonout_object(&o, NULL);
	jsonout_list(&o, "components");
	for (size_t i = 0; node_inspect_pods[i] != NULL; i++)
		if (put_component(&o, etcd, node_inspect_pods[i], e) < 0)
			return -1;
	if (unmanaged_survey_has_kubelet()) {
		begin_component(&o, "kubelet", kubelet_runs(), false);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	return cmd_print(&text, e);
}

static int why(const struct unmanaged_etcd *etcd, char **args, struct err *e)
{
	char manifest[PATH_MAX];

	if (is_etcd(args[0]) && etcd->is_unit)
		return unmanaged_unit_why(e);
	(void)snprintf(manifest, sizeof(manifest), DISTRO_MANIFESTS "%s.yaml",
	               args[0]);
	if (host_ns_has(manifest))
		return static_pod_why(args[0], e);
	(void)printf("'%s' does not exist\n", manifest);
	return 0;
}

/* ---- stopping and starting ---- */

static int startable(const struct unmanaged_etcd *etcd, char **, struct err *e)
{
	return node_preflight_own(&etcd->launch, etcd->found.source, e);
}

static int stop(const struct unmanaged_etcd *etcd, char **args, struct err *e)
{
	const unsigned grace_s = (unsigned)strtoul(args[1], NULL, 10);

	if (!is_etcd(args[0]))
		return unmanaged_pod_stop(args[0], grace_s, e);
	if ((etcd->is_unit ? unmanaged_unit_stop(e)
	                   : unmanaged_pod_stop("etcd", grace_s, e)) < 0)
		return -1;
	return unmanaged_etcd_wait_closed(etcd, e);
}

/* A member that would cause a split brain stays stopped, which `look` shows. */
static int start(const struct unmanaged_etcd *etcd, char **args, struct err *e)
{
	if (strcmp(args[0], "kubelet") == 0)
		return unmanaged_pod_start_kubelet(e);
	if (is_etcd(args[0]) && unmanaged_etcd_would_bootstrap(etcd))
		return 0;
	return is_etcd(args[0]) && etcd->is_unit ? unmanaged_unit_start(e)
	       : unmanaged_pod_start(args[0], e);
}

static int pause_kubelet(const struct unmanaged_etcd *, char **, struct err *e)
{
	return kubelet_pause(e);
}

/* The list is written to a manifest or a unit file, which expand `$`. */
static int join(const struct unmanaged_etcd *etcd, char **args, struct err *e)
{
	const char *members = args[0];

	if (members != NULL &&
	    members[strspn(members, "abcdefghijklmnopqrstuvwxyz0123456789"
	                   "ABCDEFGHIJKLMNOPQRSTUVWXYZ-_.,=:/[]")] != '\0')
		return err_set(e, ERR_REFUSED, "the member list '%.200s' has "
		               "special characters", members);
	return etcd->is_unit ? unmanaged_unit_join(members, e)
	                     : unmanaged_pod_join(members, e);
}

/* The daemon uploads the snapshot later. */
static int snapshot(const struct unmanaged_etcd *, char **, struct err *e)
{
	char program[PATH_MAX], config[PATH_MAX];
	int found = unmanaged_survey_daemon(program, config, e);

	if (found <= 0)
		return found < 0 ? -1 : err_set(e, ERR_MISSING, "the backup "
		                                "daemon is not installed");
	return HOST_NS_CALL(NULL, e, program, "snapshot", "save", "--config",
	                    config, "--new-cluster", "--allow-lower-revision",
	                    "--to=");
}

/* ---- dispatch ---- */

int cmd_unmanaged_run(int argc, char **argv, struct err *e)
{
	static const struct {
		const char *name;
		int args;
		int (*run)(const struct unmanaged_etcd *etcd, char **args,
		           struct err *e);
	} verbs[] = {
		{ "survey", 0, survey }, { "look", 0, look }, { "why", 1, why },
		{ "stop", 2, stop }, { "start", 1, start },
		{ "pause", 0, pause_kubelet }, { "join", 1, join },
		{ "joinable", 0, join }, { "snapshot", 0, snapshot },
		{ "startable", 0, startable },
	};
	struct unmanaged_etcd etcd;
	int rc;

	for (size_t i = 0; i < COUNT(verbs); i++) {
		if (argc != verbs[i].args + 1 ||
		    strcmp(argv[0], verbs[i].name) != 0)
			continue;
		if (host_ns_enter(e) < 0)
			return -1;
		rc = unmanaged_etcd_find(&etcd, e);
		if (rc == 0)
			rc = verbs[i].run(&etcd, argv + 1, e);
		launch_clear(&etcd.launch);
		if (rc < 0 && verbs[i].run == survey)
			return node_facts_hint_files(e);
		return rc;
	}
	return err_set(e, ERR_USAGE,
	               "unknown unmanaged subcommand or missing arguments");
}
