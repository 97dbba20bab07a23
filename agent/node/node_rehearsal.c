/* node_rehearsal.c - isolate a spare host, and remove a rehearsal from it. */

#include "agent/node/kubelet.h"
#include "agent/node/node_setup.h"
#include "agent/system/host_ns.h"
#include "cluster/cri/cri.h"
#include "cluster/rebuild/node_needs.h"
#include "util/base/embed.h"

EMBED_FILE(rehearsal_script, "share/hosts/rehearsal.sh");

#define SCRIPT "sh", "-c", rehearsal_script, "rehearsal", NODE_SETUP_REHEARSAL

static void add_tree(struct strvec *args, const struct node_tar *files,
                     const char *kind, const char *directory)
{
	char path[NODE_TAR_PATH];

	if (directory[0] != '\0' && node_tar_resolve(files, directory, path))
		strvec_add(args, "%s %s", kind, path);
}

static int run_script(const struct node_tar *files, bool begins, struct err *e)
{
	const char *const first[] = { SCRIPT, begins ? "begin" : "check" };
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct node_profile is;

	if (node_profile_read(&is, files, e) < 0)
		return -1;
	for (size_t i = 0; i < COUNT(first); i++)
		strvec_add(&args, "%s", first[i]);
	if (begins)
		strvec_add(&args, "%s,%s,%s,10250", is.api_port, is.client.port,
		           is.peer.port);
	add_tree(&args, files, "manifests", DISTRO_MANIFESTS);
	add_tree(&args, files, "tree", KUBEADM_DIR);
	add_tree(&args, files, "tree", KUBELET_DIR);
	add_tree(&args, files, "tree", is.data_dir);
	add_tree(&args, files, "tree", is.wal_dir);
	for (size_t i = 0; i < files->count; i++)
		if (!node_install_has(&files->list[i]))
			strvec_add(&args, "file %s", files->list[i].path);
	if (strvec_check(&args, e) < 0)
		return -1;
	for (size_t i = COUNT(first); i < args.count; i++)
		if (strpbrk(args.list[i], "\r\n\\") != NULL)
			return err_set(e, ERR_REFUSED, "a path in the node "
			               "files has a line break or a backslash");
	return host_ns_call((const char *const *)args.list, NULL, e);
}

/* Nothing can be pulled behind the firewall. */
static int pull_pause_image(struct cri *c, struct err *e)
{
	AUTO(buf_close) struct buf image = BUF_INIT(BUF_MAX_LINE);
	bool has = false;

	if (HOST_NS_CALL(&image, e, SCRIPT, "pause-image") < 0)
		return -1;
	if (image.len == 0)
		return 0;
	image.data[strcspn(image.data, "\n")] = '\0';
	if (cri_has_image(c, image.data, &has, e) < 0)
		return -1;
	return has ? 0 : cri_pull_image(c, image.data, "", "", e);
}

int node_rehearsal_isolate(const struct node_tar *files, bool dry_run,
                           struct err *e)
{
	AUTO(node_needs_clear) struct node_needs needs = { .minor = 0 };
	AUTO(strvec_clear) struct strvec pods = STRVEC_INIT;
	AUTO(cri_close) struct cri c = CRI_INIT;

	if (node_needs_read(&needs, files, e) < 0 ||
	    cri_open(&c, needs.runtime, e) < 0 ||
	    cri_pods(&c, NULL, &pods, e) < 0)
		return -1;
	if (pods.count > 0)
		return err_set(e, ERR_REFUSED, "the host cannot be a spare: "
		               "its container runtime has Pods");
	if (run_script(files, false, e) < 0)
		return err_set(e, ERR_REFUSED, "the host cannot be a spare: %s",
		               err_skip_context(ERR_BRIEF(e), "sh failed"));
	if (dry_run)
		return 0;
	if (pull_pause_image(&c, e) < 0)
		return -1;
	return run_script(files, true, e);
}

/* The runtime had no Pods before the rehearsal. */
int node_rehearsal_discard(struct buf *warnings, struct err *e)
{
	char runtime[KUBELET_RUNTIME];

	if (!host_ns_has(NODE_SETUP_REHEARSAL))
		return 0;
	if (kubelet_pause(e) < 0 || kubelet_runtime(runtime, e) < 0 ||
	    cri_remove_pods(runtime, e) < 0)
		return -1;
	return HOST_NS_CALL(warnings, e, SCRIPT, "discard");
}
