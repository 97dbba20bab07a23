/* cmd_health.c - the "health" command: find the components that do not work. */
#include "agent/onhost/commands.h"

#include <glob.h>

#include "agent/node/kubelet.h"
#include "agent/node/static_pod.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/system/host_ns.h"
#include "cluster/config/kubeadm.h"
#include "cluster/cri/cri.h"
#include "cluster/rollout/component_health.h"
#include "util/base/str.h"
#include "util/cli/cli.h"

static void report(struct jsonout *o, const char *code, const char *name,
                   const char *state, const char *error)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "code", code);
	jsonout_str(o, "subject", name);
	jsonout_fmt(o, "message", "%.100s %s: %.500s", name, state, error);
	jsonout_end(o);
}

static const char *unit_of(const char *runtime)
{
	if (kubeadm_is_docker(runtime))
		return "cri-docker";
	return cri_is_crio(runtime) ? "crio" : "containerd";
}

/* These two return whether the component works. */
static bool check_runtime(struct jsonout *o)
{
	AUTO(cri_close) struct cri c = CRI_INIT;
	char runtime[KUBELET_RUNTIME];
	struct cri_containers all;
	struct err why = ERR_INIT;

	if (kubelet_runtime(runtime, &why) < 0)
		report(o, "not-checked", "the static pods", "were not checked",
		       ERR_BRIEF(&why));
	else if (cri_open(&c, runtime, &why) < 0 ||
	         cri_static(&c, "etcd", &all, &why) < 0)
		report(o, "service-stopped", unit_of(runtime), "does not "
		       "respond, so no pod was checked", ERR_BRIEF(&why));
	else
		return true;
	return false;
}

static bool check_kubelet(struct jsonout *o)
{
	AUTO(buf_close) struct buf state = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;

	if (HOST_NS_CALL(&state, &why, "systemctl", "is-active",
	                 "kubelet") == 0)
		return true;
	if (state.len > 0 && str_has_prefix(state.data, "inactive")) {
		report(o, "service-stopped", "kubelet", "is stopped",
		       "no pod is started or restarted");
		return false;
	}
	kubelet_log(&log);
	report(o, "component-down", "kubelet", "exits",
	       component_health_find_error(log.data));
	return false;
}

/* Only the kubelet knows about a missing image or an invalid manifest. */
static void report_absent(struct jsonout *o, const char *name)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	const char *error = "see 'journalctl -u kubelet'", *line;

	kubelet_log(&log);
	for (char *at = log.data; (line = strsep(&at, "\n")) != NULL;)
		if (strstr(line, name) != NULL &&
		    (strstr(line, "Error syncing pod") != NULL ||
		     strstr(line, "process manifest") != NULL))
			error = line;
	report(o, "component-down", name, "has not started", error);
}

static void check_pod(struct jsonout *o, const char *name)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct static_pod_state is;
	struct err why = ERR_INIT;
	const int rc = static_pod_inspect(name, &is, &log, &why);
	const char *logged = component_health_find_error(log.data);

	if (rc < 0)
		report(o, "not-checked", name, "was not checked",
		       ERR_BRIEF(&why));
	else if (is.ended)
		report(o, "component-down", name, "has exited; the last error "
		       "in its log, which may be unrelated", logged);
	else if (!is.runs)
		report_absent(o, name);
	/* A component does not reload a certificate in its kubeconfig. */
	else if (is.is_logging && strstr(logged, ": Unauthorized") != NULL &&
	         str_list_has("kube-scheduler,kube-controller-manager", ",",
	                      name))
		report(o, "certificate-rejected", name,
		       "is rejected by the API server", logged);
}

/* The kubelet also ignores a file that it cannot parse. */
static void check_manifest(struct jsonout *o, const char *path,
                           struct strvec *seen)
{
	const struct yaml_notes quiet = { .report = NULL };
	const struct yaml_node *spec, *meta, *c = NULL;
	struct err ignored = ERR_INIT;
	AUTO_YAML struct yaml *pod = NULL;

	if (yaml_read_loose(&pod, path, &quiet, &ignored) < 0)
		return;
	spec = yaml_get(yaml_root(pod), "spec");
	meta = yaml_get(yaml_root(pod), "metadata");
	if (!strcmp(config_text_in(meta, "namespace", ""), "kube-system") &&
	    !strcmp(config_text_in(spec, "restartPolicy", "Always"), "Always"))
		c = yaml_first(spec, "containers");
	for (; c != NULL; c = c->next) {
		const char *name = config_text_in(c, "name", "");

		if (!strvec_has(seen, name))
			check_pod(o, name);
		else if (str_is_one_of(name, node_inspect_pods))
			report(o, "node-cannot-restart", name, "has a second "
			       "manifest, which the kubelet also reads", path);
		strvec_add(seen, "%s", name);
	}
}

int cmd_health_run(int, char **, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	AUTO(globfree) glob_t all = { .gl_pathc = 0 };
	AUTO(strvec_clear) struct strvec seen = STRVEC_INIT;
	bool has_runtime;

	if (glob(KUBEADM_MANIFESTS "/*", 0, NULL, &all) == GLOB_NOSPACE)
		return err_nomem(e);
	jsonout_list(&o, NULL);
	has_runtime = check_runtime(&o);
	if (check_kubelet(&o) && has_runtime)
		for (size_t i = 0; i < all.gl_pathc; i++)
			check_manifest(&o, all.gl_pathv[i], &seen);
	for (const char *const *pod = node_inspect_pods; *pod != NULL; pod++)
		if (unmanaged_pod_is_stopped(*pod))
			report(&o, "manifest-hidden", *pod, "is stopped",
			       "its manifest has a hidden name");
	jsonout_end(&o);
	return cli_print(&text, e);
}
