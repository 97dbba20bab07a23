/* cmd_kubeadm.c - the "kubeadm" command and its subcommands. */
#include "agent/onhost/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

#include "agent/node/kubelet.h"
#include "agent/node/static_pod.h"
#include "agent/onhost/kubeadm_facts.h"
#include "agent/system/host_ns.h"
#include "cluster/config/kubeadm.h"
#include "cluster/cri/cri.h"

static _Bool is_kubelet(const char *name)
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
	const char *const argv[] = {
		kubeadm, "init", "phase", phase, "--config", file, part, NULL,
	};

	return host_ns_call(argv, NULL, e);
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

static int stage(int argc, char **argv, struct err *e)
{
	char kubeadm[PATH_MAX];
	int rc = confine(kubeadm, e);

	for (int i = 0; rc == 0 && i < argc; i++)
		rc = stage_one(kubeadm, argv[i], e);
	return rc;
}

static int phase(int argc, char **argv, struct err *e)
{
	char kubeadm[PATH_MAX];

	if (confine(kubeadm, e) < 0)
		return -1;
	return call_phase(kubeadm, KUBEADM_CLUSTER_FILE, argv[0],
	                  argc > 1 ? argv[1] : NULL, e);
}

/* ---- the container runtime ---- */

static int missing_images(int argc, char **argv, struct err *e)
{
	struct cri c = CRI_INIT;
	int rc = cri_open(&c, argv[0], e);

	for (int i = 1; rc == 0 && i < argc; i++) {
		_Bool present = 1;

		rc = cri_has_image(&c, argv[i], &present, e);
		if (!present)
			(void)printf("%s\n", argv[i]);
	}
	cri_close(&c);
	return rc;
}

static int remove_pods(int argc, char **argv, struct err *e)
{
	struct strvec all = STRVEC_INIT;
	struct cri c = CRI_INIT;
	int rc = cri_open(&c, argv[0], e) < 0 ? -1
	         : cri_pods(&c, NULL, &all, e);

	(void)argc;
	/* Go in reverse order, so that the pod network is removed last. */
	for (size_t i = all.count; i-- > 0;)
		if (cri_stop_pod(&c, all.list[i], 1, e) < 0)
			rc = -1;
	strvec_clear(&all);
	cri_close(&c);
	return rc;
}

/* ---- one component ---- */

#define EITHER(verb) static int verb##_one(int argc, char **argv, \
                                           struct err *e) \
{ \
	(void)argc; \
	return is_kubelet(argv[0]) ? kubelet_##verb(e) \
	       : static_pod_##verb(argv[0], e); \
}
EITHER(keep)
EITHER(place)
EITHER(start)
EITHER(remove)
EITHER(undo)
EITHER(why)

static int stop_one(int argc, char **argv, struct err *e)
{
	(void)argc;
	return is_kubelet(argv[0]) ? kubelet_stop(e)
	       : static_pod_stop(argv[0], (unsigned)strtoul(argv[1], NULL, 10),
	                         e);
}

static int pause_one(int argc, char **argv, struct err *e)
{
	(void)argc;
	(void)argv;
	return kubelet_pause(e);
}

/* ---- dispatch ---- */

int cmd_kubeadm_run(int argc, char **argv, struct err *e)
{
	static const struct {
		const char *name;
		int min_args;
		int (*run)(int argc, char **argv, struct err *e);
	} verbs[] = {
		{ "look", 0, kubeadm_facts_run },
		{ "programs", 0, kubeadm_facts_programs },
		{ "stage", 1, stage }, { "phase", 1, phase },
		{ "place", 1, place_one }, { "stop", 2, stop_one },
		{ "start", 1, start_one }, { "remove", 1, remove_one },
		{ "undo", 1, undo_one }, { "why", 1, why_one },
		{ "pause", 0, pause_one }, { "keep", 1, keep_one },
		{ "lacks", 1, missing_images }, { "empty", 1, remove_pods },
	};
	char from[] = "/stage", root[] = "/host", *files[] = { from, root };

	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (argc > verbs[i].min_args &&
		    strcmp(argv[0], verbs[i].name) == 0)
			return cmd_install_run(2, files, e) < 0 ||
			       host_ns_enter(e) < 0 ? -1
			       : verbs[i].run(argc - 1, argv + 1, e);
	return err_set(e, ERR_USAGE,
	               "unknown kubeadm subcommand or missing arguments");
}
