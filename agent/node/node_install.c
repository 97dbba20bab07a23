/* node_install.c - write a node's files to an empty host. */

#include "agent/node/kubelet.h"
#include "agent/node/node_setup.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/system/host_ns.h"
#include "agent/system/systemd.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"

struct installation {
	const struct node_tar *files;
	char manifests[NODE_TAR_PATH];  /* that directory, without links */
	bool repeats;                   /* an interrupted setup */
	bool is_live;                   /* running pods are not stopped */
};

/* kubeadm's static pods get the names under which they are stopped. */
static void target_of(const struct installation *in,
                      const struct node_tar_file *f, char out[PATH_MAX])
{
	for (const char *const *pod = node_inspect_pods; *pod; pod++) {
		(void)snprintf(out, PATH_MAX, "%s/%s.yaml", in->manifests,
		               *pod);
		if (strcmp(out, f->path) != 0 ||
		    (in->is_live && !unmanaged_pod_is_stopped(*pod)))
			continue;
		(void)snprintf(out, PATH_MAX, "%s/" DISTRO_STOPPED "%s.yaml",
		               in->manifests, *pod);
		return;
	}
	(void)snprintf(out, PATH_MAX, "%s", f->path);
}

static bool has_link(const char *path, const struct buf *target)
{
	char text[NODE_TAR_PATH];
	const ssize_t len = readlink(path, text, sizeof(text));

	return len == (ssize_t)target->len &&
	       memcmp(text, target->data, target->len) == 0;
}

bool node_install_has(const struct node_tar_file *f)
{
	if (f->type == NODE_TAR_DIRECTORY)
		return host_ns_has(f->path);
	return f->type == NODE_TAR_LINK ? has_link(f->path, &f->data)
	                                : file_has_text(f->path, &f->data);
}

/* The first run has cleared kubeadm's directories before it wrote the record,
 * so a later run finds only Lifeboat's files there. */
static int move_aside(const struct installation *in,
                      const struct node_tar_file *f, struct err *e)
{
	const char *name = strrchr(f->path, '/') + 1;
	char aside[PATH_MAX], now[CLOCK_TEXT];
	struct stat st;

	if (f->type == NODE_TAR_DIRECTORY ||
	    (lstat(f->path, &st) < 0 && errno == ENOENT) || node_install_has(f))
		return 0;
	if (in->repeats && f->type == NODE_TAR_FILE &&
	    (str_has_prefix(f->path, KUBEADM_DIR) ||
	     str_has_prefix(f->path, NODE_PROFILE_KUBELET_DIR)))
		return 0;
	clock_format_compact(clock_wall_ns(), now);
	(void)snprintf(aside, sizeof(aside), "%.*s.%s.%s",
	               (int)(name - f->path), f->path, name, now);
	if (rename(f->path, aside) < 0)
		return err_sys(e, "cannot move '%s' aside", f->path);
	(void)printf("the host's own '%s' is kept as '%s'\n", f->path, aside);
	return 0;
}

static int create_directory(const char *path, const struct stat *want,
                            struct err *e)
{
	if (path[0] == '\0' || host_ns_has(path))
		return 0;
	if (host_ns_make_dir(path, e) < 0)
		return -1;
	if (chown(path, want->st_uid, want->st_gid) < 0 ||
	    chmod(path, want->st_mode) < 0)
		return err_sys(e, "cannot set the owner of '%s'", path);
	return 0;
}

static int create_link(const char *path, const struct buf *target,
                       struct err *e)
{
	char parent[PATH_MAX];

	str_copy_upto(parent, sizeof(parent), path,
	              (size_t)(strrchr(path, '/') - path));
	if (host_ns_make_dir(parent, e) < 0)
		return -1;
	if (!has_link(path, target) && symlink(target->data, path) < 0)
		return err_sys(e, "cannot create the link '%s'", path);
	return 0;
}

static int create_all(const struct installation *in, enum node_tar_type type,
                      struct err *e)
{
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < in->files->count; i++) {
		const struct node_tar_file *f = &in->files->list[i];
		const struct stat want = {
			.st_mode = f->mode, .st_uid = f->uid, .st_gid = f->gid,
		};

		if (f->type != type)
			continue;
		target_of(in, f, path);
		if (type == NODE_TAR_DIRECTORY)
			rc = create_directory(path, &want, e);
		else if (type == NODE_TAR_LINK)
			rc = create_link(path, &f->data, e);
		else
			rc = host_ns_write(path, &want, &f->data, true, e);
	}
	return rc;
}

static int clear_the_way(const struct installation *in, struct err *e)
{
	if (kubelet_pause(e) < 0)
		return -1;
	/* An interrupted join may have started a learner. */
	if (in->repeats && host_ns_has(DISTRO_MANIFESTS "etcd.yaml") &&
	    unmanaged_pod_stop("etcd", 0, e) < 0)
		return -1;
	for (size_t i = 0; i < in->files->count; i++)
		if (move_aside(in, &in->files->list[i], e) < 0)
			return -1;
	return 0;
}

int node_install_run(const struct node_tar *files, const struct buf *record,
                     struct err *e)
{
	const struct stat file = { .st_mode = 0600 }, dir = { .st_mode = 0700 };
	struct installation in = {
		.files = files, .repeats = host_ns_has(NODE_SETUP_BEGUN),
	};
	struct node_profile is;
	char path[PATH_MAX];

	if (node_profile_read(&is, files, e) < 0)
		return -1;
	if (!node_tar_resolve(files, DISTRO_MANIFESTS, in.manifests))
		return err_set(e, ERR_CORRUPT, "cannot resolve "
		               DISTRO_MANIFESTS " in the node files");
	(void)snprintf(path, sizeof(path), "%s/" NODE_SETUP_BEGUN_NAME,
	               in.manifests);
	(void)umask(022);
	if (clear_the_way(&in, e) < 0 ||
	    create_all(&in, NODE_TAR_DIRECTORY, e) < 0 ||
	    host_ns_write(path, &file, record, true, e) < 0 ||
	    create_all(&in, NODE_TAR_LINK, e) < 0 ||
	    create_all(&in, NODE_TAR_FILE, e) < 0 ||
	    create_directory(is.data_dir, &dir, e) < 0 ||
	    create_directory(is.wal_dir, &dir, e) < 0 ||
	    SYSTEMCTL(e, "enable", "--no-reload", "kubelet") < 0)
		return -1;
	/* This also covers the new directories and links. */
	sync();
	return 0;
}

int node_install_write(const struct node_tar *files, struct err *e)
{
	struct installation in = { .files = files, .is_live = true };
	char real[PATH_MAX];

	if (realpath(DISTRO_MANIFESTS, real) != NULL)
		str_copy_upto(in.manifests, NODE_TAR_PATH, real, strlen(real));
	(void)umask(022);
	if (create_all(&in, NODE_TAR_DIRECTORY, e) < 0 ||
	    create_all(&in, NODE_TAR_LINK, e) < 0 ||
	    create_all(&in, NODE_TAR_FILE, e) < 0)
		return -1;
	sync();
	return 0;
}
