/* cmd_kubeadm.c - the "kubeadm" command and its subcommands. */
#include "agent/onhost/commands.h"

#include <sys/mount.h>
#include <sys/statvfs.h>

#include "agent/node/kubelet.h"
#include "agent/node/node_setup.h"
#include "agent/node/static_pod.h"
#include "agent/system/containerd.h"
#include "agent/system/host_ns.h"
#include "cluster/config/kubeadm.h"
#include "cluster/cri/cri.h"
#include "cluster/plan/desired.h"
#include "cluster/plan/node_files_kubeadm.h"
#include "util/base/err.h"
#include "util/base/str.h"
#include "util/files/file.h"

static bool is_kubelet(const char *name)
{
	return strcmp(name, "kubelet") == 0;
}

/* ---- running kubeadm ---- */

/* Mount `with` over `directory`, or an empty tmpfs if `with` is NULL. The mount
 * is visible only in our mount namespace. */
static int mount_over(const char *directory, const char *with, struct err *e)
{
	if (host_ns_make_dir(directory, e) < 0)
		return -1;
	return (with == NULL ? mount("none", directory, "tmpfs", 0, NULL)
	        : mount(with, directory, NULL, MS_BIND, NULL)) == 0 ? 0
	       : err_sys(e, "cannot hide '%s' from kubeadm", directory);
}

/* Keep kubeadm from changing anything that is running: redirect its output
 * directories and hide systemctl. Hide the PKI directory too, because kubeadm
 * rejects a node that has only some of the keys. */
static int confine(char kubeadm[PATH_MAX], struct err *e)
{
	if (!host_ns_find("kubeadm", kubeadm))
		return err_set(e, ERR_MISSING, "kubeadm is not installed");
	if (host_ns_make_dir(KUBEADM_NEW, e) < 0 ||
	    host_ns_make_dir(KUBEADM_PATCHES, e) < 0)
		return -1;
	if (host_ns_unshare(e) < 0)
		return -1;
	if (setenv("PATH", "/nowhere", 1) < 0)
		return err_nomem(e);
	return mount_over(KUBEADM_MANIFESTS, KUBEADM_NEW, e) < 0 ||
	       mount_over(KUBELET_DIR, KUBEADM_NEW, e) < 0 ||
	       mount_over(KUBEADM_PKI, NULL, e) < 0 ? -1 : 0;
}

static int call_phase(const char *kubeadm, const char *file, const char *phase,
                      const char *part, struct err *e)
{
	return HOST_NS_CALL(NULL, e, kubeadm, "init", "phase", phase,
	                    "--config", file, part);
}

static int stage_one(const char *kubeadm, const char *name, struct err *e)
{
	const char *file = KUBEADM_HOST_FILE;

	if (is_kubelet(name))
		return call_phase(kubeadm, file, "kubelet-start", NULL, e);
	if (strcmp(name, "etcd") == 0)
		return call_phase(kubeadm, file, "etcd", "local", e);
	return call_phase(kubeadm, file, "control-plane",
	                  name + strlen("kube-"), e);
}

static int stage(char **argv, struct err *e)
{
	char kubeadm[PATH_MAX];
	int rc = confine(kubeadm, e);

	for (int i = 0; rc == 0 && argv[i] != NULL; i++)
		rc = stage_one(kubeadm, argv[i], e);
	return rc;
}

static int phase(char **argv, struct err *e)
{
	char kubeadm[PATH_MAX];

	if (confine(kubeadm, e) < 0)
		return -1;
	return call_phase(kubeadm, KUBEADM_CLUSTER_FILE, argv[0], argv[1], e);
}

/* ---- the container runtime ---- */

static int missing_images(char **argv, struct err *e)
{
	AUTO(cri_close) struct cri c = CRI_INIT;
	int rc = cri_open(&c, argv[0], e);

	for (int i = 1; rc == 0 && argv[i] != NULL; i++) {
		bool present = true;

		rc = cri_has_image(&c, argv[i], &present, e);
		if (!present)
			(void)printf("%s\n", argv[i]);
	}
	return rc;
}

static int remove_pods(char **argv, struct err *e)
{
	return cri_remove_pods(argv[0], e);
}

/* ---- one component ---- */

#define EITHER(verb) static int verb##_one(char **argv, struct err *e) \
{ \
	return is_kubelet(argv[0]) ? kubelet_##verb(e) \
	       : static_pod_##verb(argv[0], e); \
}
EITHER(keep)
EITHER(place)
EITHER(start)
EITHER(remove)
EITHER(undo)
EITHER(why)

static int stop_one(char **argv, struct err *e)
{
	return is_kubelet(argv[0]) ? kubelet_stop(e)
	       : static_pod_stop(argv[0], (unsigned)strtoul(argv[1], NULL, 10),
	                         e);
}

static int pause_one(char **, struct err *e)
{
	return kubelet_pause(e);
}

/* ---- running components ---- */

/* containerd 2.1 replaced binDir with a list. Report the usual directory if the
 * list has it. */
static const char *plugin_directory(const struct json *all)
{
	const struct json *list = json_find(all, "cni.binDirs");

	for (size_t i = 0; i < json_count(list); i++)
		if (json_is_text(json_item(list, i), "", KUBEADM_CNI_PLUGINS))
			return KUBEADM_CNI_PLUGINS;
	return json_text_at(all, json_count(list) > 0 ? "cni.binDirs[0]"
	                                              : "cni.binDir");
}

static void put_settings(struct jsonout *o, const struct json *all)
{
	const char *plugins = plugin_directory(all);
	const char *pause = json_text_at(all, "sandboxImage");

	jsonout_bool(o, "systemd", containerd_uses_systemd(all));
	jsonout_str_if_set(o, "plugins", plugins);
	/* Not every release of containerd 2 reports its pause image. */
	jsonout_str_if_set(o, "pause", pause);
}

static void put_containerd(struct jsonout *o)
{
	AUTO_JSON struct json *settings = NULL;
	struct err why = ERR_INIT;
	AUTO(cri_close) struct cri c = CRI_INIT;

	jsonout_object(o, "containerd");
	if (cri_open(&c, KUBEADM_CONTAINERD, &why) < 0 ||
	    cri_settings(&c, &settings, &why) < 0)
		jsonout_str(o, "error", ERR_TEXT(&why));
	else if (settings != NULL)
		put_settings(o, settings);
	jsonout_end(o);
}

/* Report the certificates in kubeadm's directory, by path. A file that cannot
 * be read is reported as empty, so that only `status` fails on it. */
static void put_certificates(struct jsonout *o)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

	node_files_kubeadm_list(&paths);
	jsonout_object(o, "certificates");
	for (size_t i = 0; i < paths.count; i++) {
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
		struct err ignored = ERR_INIT;

		if (!str_has_suffix(paths.list[i], ".crt") ||
		    !host_ns_has(paths.list[i]))
			continue;
		jsonout_str(o, paths.list[i],
		            file_read(paths.list[i], &text, &ignored) == 0 &&
		            text.len > 0 ? text.data : "");
	}
	jsonout_end(o);
	o->b->failed |= paths.failed;
}

/* Print the "components" for observed_add(), the CA that they trust
 * ("authority"), the "containerd" settings, and whether systemd-resolved is in
 * use ("resolved"). */
static int look(char **, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "resolved",
	             host_ns_has("/run/systemd/resolve/resolv.conf"));
	if (node_facts_put_ca(&o, "authority", e) < 0)
		return -1;
	put_certificates(&o);
	put_containerd(&o);
	jsonout_list(&o, "components");
	kubelet_describe(&o);
	for (const char *const *pod = desired_components + 1; *pod != NULL;
	     pod++)
		if (static_pod_describe(*pod, &o, e) < 0)
			return -1;
	jsonout_end(&o);
	jsonout_end(&o);
	return cmd_print(&text, e);
}

/* ---- installed programs ---- */

/* Both kubeadm and kubelet print the version as the last word. */
static void put_version(struct jsonout *o, const char *program,
                        const char *first, const char *second)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;
	const char *at;

	if (HOST_NS_CALL(&output, &ignored, program, first, second) == 0 &&
	    output.data != NULL && (at = strstr(output.data, "v1.")) != NULL)
		jsonout_text(o, program, at, strcspn(at, " \n"));
}

/* The output is "containerd PACKAGE VERSION COMMIT". */
static void put_containerd_version(struct jsonout *o)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;
	char version[64];

	if (HOST_NS_CALL(&output, &ignored, "containerd", "--version") == 0 &&
	    output.data != NULL &&
	    sscanf(output.data, "containerd %*s %63[v0-9.]", version) == 1)
		jsonout_str(o, "containerd", version);
}

static bool has_unit(const char *name, const char *with)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;

	return HOST_NS_CALL(&output, &ignored, "systemctl", "cat", name) == 0 &&
	       output.data != NULL && strstr(output.data, with) != NULL;
}

/* Unreadable kubelet files must not block `up`, which rewrites them. */
static bool uses_crio(void)
{
	struct err ignored = ERR_INIT;
	char runtime[KUBELET_RUNTIME];

	return kubelet_runtime(runtime, &ignored) == 0 && cri_is_crio(runtime);
}

static void put_free_space(struct jsonout *o)
{
	static const char *const directories[] = {
		"/etc", "/var/lib/containerd",
	};
	struct statvfs v;

	jsonout_object(o, "freeBytes");
	for (int i = 0; i < 2; i++)
		if (statvfs(directories[i], &v) == 0)
			jsonout_u64(o, directories[i],
			            (uint64_t)v.f_bavail * v.f_frsize);
	jsonout_end(o);
}

/* Print the versions of "kubeadm" and "kubelet", and which other tools are
 * installed. This is slower. */
static int programs(char **, struct err *e)
{
	static const char *const tools[] = {
		"ctr", "docker", "flock", "ip", "iptables",
	};
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	char path[PATH_MAX];

	jsonout_object(&o, NULL);
	put_version(&o, "kubeadm", "version", "--output=short");
	put_version(&o, "kubelet", "--version", NULL);
	put_containerd_version(&o);
	jsonout_bool(&o, "cgroup1",
	             !host_ns_has("/sys/fs/cgroup/cgroup.controllers"));
	jsonout_bool(&o, "systemd", host_ns_has("/run/systemd/system"));
	jsonout_bool(&o, "unit", has_unit("kubelet.service",
	                                  "KUBELET_KUBEADM_ARGS"));
	jsonout_bool(&o, "criDockerd", has_unit("cri-docker.socket", "Listen"));
	jsonout_bool(&o, "crio", uses_crio());
	jsonout_list(&o, "lacks");
	for (size_t i = 0; i < COUNT(tools); i++)
		if (!host_ns_find(tools[i], path))
			jsonout_str(&o, NULL, tools[i]);
	jsonout_end(&o);
	put_free_space(&o);
	jsonout_end(&o);
	return cmd_print(&text, e);
}

/* ---- dispatch ---- */

int cmd_kubeadm_run(int argc, char **argv, struct err *e)
{
	static const struct {
		const char *name;
		int min_args;
		int (*run)(char **argv, struct err *e);
	} verbs[] = {
		{ "look", 0, look }, { "programs", 0, programs },
		{ "stage", 1, stage }, { "phase", 1, phase },
		{ "place", 1, place_one }, { "stop", 2, stop_one },
		{ "start", 1, start_one }, { "remove", 1, remove_one },
		{ "undo", 1, undo_one }, { "why", 1, why_one },
		{ "pause", 0, pause_one }, { "keep", 1, keep_one },
		{ "lacks", 1, missing_images }, { "empty", 1, remove_pods },
	};
	char from[] = "/stage", root[] = "/host", *files[] = { from, root };

	for (size_t i = 0; i < COUNT(verbs); i++)
		if (argc > verbs[i].min_args &&
		    strcmp(argv[0], verbs[i].name) == 0)
			return cmd_install_run(2, files, e) < 0 ||
			       host_ns_enter(e) < 0 ? -1
			       : verbs[i].run(argv + 1, e);
	return err_set(e, ERR_USAGE,
	               "unknown kubeadm subcommand or missing arguments");
}
