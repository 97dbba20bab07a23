/* kubeadm_facts.c - the "kubeadm look" and "kubeadm programs" commands. */
#include "agent/onhost/kubeadm_facts.h"

#include <stdio.h>
#include <string.h>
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
#include "util/base/str.h"
#include "util/files/file.h"

static int print(struct buf *text, struct err *e)
{
	int rc = buf_check(text, e);

	if (rc == 0 && fwrite(text->data, 1, text->len, stdout) != text->len)
		rc = err_sys(e, "cannot print the result");
	buf_close(text);
	return rc;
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
	return json_text(json_count(list) > 0 ? json_item(list, 0)
	                 : json_find(all, "cni.binDir"));
}

static void put_settings(struct jsonout *o, const struct json *all)
{
	const char *plugins = plugin_directory(all);
	const char *pause = json_text(json_member(all, "sandboxImage"));

	jsonout_bool(o, "systemd", containerd_uses_systemd(all));
	if (plugins != NULL && plugins[0] != '\0')
		jsonout_str(o, "plugins", plugins);
	/* Not every release of containerd 2 reports its pause image. */
	if (pause != NULL && pause[0] != '\0')
		jsonout_str(o, "pause", pause);
}

static void put_containerd(struct jsonout *o)
{
	struct json *settings = NULL;
	struct err why = ERR_INIT;
	struct cri c = CRI_INIT;

	jsonout_object(o, "containerd");
	if (cri_open(&c, KUBEADM_CONTAINERD, &why) < 0 ||
	    cri_settings(&c, &settings, &why) < 0)
		jsonout_str(o, "error", why.text);
	else if (settings != NULL)
		put_settings(o, settings);
	jsonout_end(o);
	json_free(settings);
	cri_close(&c);
}

/* Report the certificates in kubeadm's directory, by path. A file that cannot
 * be read is reported as empty, so that only `status` fails on it. */
static void put_certificates(struct jsonout *o)
{
	struct strvec paths = STRVEC_INIT;

	node_files_kubeadm_list(&paths);
	jsonout_object(o, "certificates");
	for (size_t i = 0; i < paths.count; i++) {
		struct buf text = BUF_INIT(BUF_MAX_TEXT);
		struct err ignored = ERR_INIT;

		if (!str_has_suffix(paths.list[i], ".crt") ||
		    !host_ns_has(paths.list[i]))
			continue;
		jsonout_str(o, paths.list[i],
		            file_read(paths.list[i], &text, &ignored) == 0 &&
		            text.len > 0 ? text.data : "");
		buf_close(&text);
	}
	jsonout_end(o);
	o->b->failed |= paths.failed;
	strvec_clear(&paths);
}

int kubeadm_facts_run(int argc, char **argv, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	(void)argc;
	(void)argv;
	jsonout_object(&o, NULL);
	jsonout_bool(&o, "resolved",
	             host_ns_has("/run/systemd/resolve/resolv.conf"));
	if (node_facts_put_ca(&o, "authority", e) < 0) {
		buf_close(&text);
		return -1;
	}
	put_certificates(&o);
	put_containerd(&o);
	jsonout_list(&o, "components");
	kubelet_describe(&o);
	for (const char *const *pod = desired_components + 1; *pod != NULL;
	     pod++)
		if (static_pod_describe(*pod, &o, e) < 0) {
			buf_close(&text);
			return -1;
		}
	jsonout_end(&o);
	jsonout_end(&o);
	return print(&text, e);
}

/* ---- installed programs ---- */

/* Both kubeadm and kubelet print the version as the last word. */
static void put_version(struct jsonout *o, const char *const *argv)
{
	struct buf output = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;
	const char *at;

	if (host_ns_call(argv, &output, &ignored) == 0 && output.data != NULL &&
	    (at = strstr(output.data, "v1.")) != NULL)
		jsonout_text(o, argv[0], at, strcspn(at, " \n"));
	buf_close(&output);
}

/* The output is "containerd PACKAGE VERSION COMMIT". */
static void put_containerd_version(struct jsonout *o)
{
	static const char *const argv[] = { "containerd", "--version", NULL };
	struct buf output = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;
	char version[64];

	if (host_ns_call(argv, &output, &ignored) == 0 && output.data != NULL &&
	    sscanf(output.data, "containerd %*s %63[v0-9.]", version) == 1)
		jsonout_str(o, "containerd", version);
	buf_close(&output);
}

static _Bool has_unit(const char *name, const char *with)
{
	const char *const argv[] = { "systemctl", "cat", name, NULL };
	struct buf output = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;
	_Bool has = host_ns_call(argv, &output, &ignored) == 0 &&
	            output.data != NULL && strstr(output.data, with) != NULL;

	buf_close(&output);
	return has;
}

/* Unreadable kubelet files must not block `up`, which rewrites them. */
static _Bool uses_crio(void)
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

int kubeadm_facts_programs(int argc, char **argv, struct err *e)
{
	static const char *const kubeadm[] = {
		"kubeadm", "version", "--output=short", NULL,
	};
	static const char *const kubelet[] = { "kubelet", "--version", NULL };
	static const char *const tools[] = {
		"ctr", "docker", "flock", "ip", "iptables",
	};
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	char path[PATH_MAX];

	(void)argc;
	(void)argv;
	jsonout_object(&o, NULL);
	put_version(&o, kubeadm);
	put_version(&o, kubelet);
	put_containerd_version(&o);
	jsonout_bool(&o, "cgroup1",
	             !host_ns_has("/sys/fs/cgroup/cgroup.controllers"));
	jsonout_bool(&o, "systemd", host_ns_has("/run/systemd/system"));
	jsonout_bool(&o, "unit", has_unit("kubelet.service",
	                                  "KUBELET_KUBEADM_ARGS"));
	jsonout_bool(&o, "criDockerd", has_unit("cri-docker.socket", "Listen"));
	jsonout_bool(&o, "crio", uses_crio());
	jsonout_list(&o, "lacks");
	for (size_t i = 0; i < sizeof(tools) / sizeof(tools[0]); i++)
		if (!host_ns_find(tools[i], path))
			jsonout_str(&o, NULL, tools[i]);
	jsonout_end(&o);
	put_free_space(&o);
	jsonout_end(&o);
	return print(&text, e);
}
