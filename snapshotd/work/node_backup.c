/* node_backup.c - collects the node files, and keeps them off destinations. */
#include "snapshotd/work/node_backup.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/manifest_parse.h"
#include "cluster/plan/custom_files_scan.h"
#include "snapshotd/conf/discovery.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

enum {
	WARNINGS_MAX = 5,
	/* Equal files must give an equal tar, whose checksum node_changes.c
	 * compares.  This is the year 2000, because tar warns about 1970. */
	MTIME = 946684800,
};

/* The keys come first, so that the size limit never excludes them. */
static const char *const request[] = {
	CUSTOM_FILES_SCAN_PATH "/etc/kubernetes/pki",
	CUSTOM_FILES_SCAN_PATH "/etc/kubernetes/ssl",
	CUSTOM_FILES_SCAN_PATH "/etc/ssl/etcd/ssl",
	CUSTOM_FILES_SCAN_PATH "/etc/etcd.env",
	CUSTOM_FILES_SCAN_PATH "/etc/kubernetes/admin.conf",
	CUSTOM_FILES_SCAN_PATH "/etc/kubernetes/kubeadm-config.yaml",
	CUSTOM_FILES_SCAN_PATH "/var/lib/kubelet/config.yaml",
	CUSTOM_FILES_SCAN_PATH "/var/lib/kubelet/instance-config.yaml",
	CUSTOM_FILES_SCAN_PATH "/var/lib/kubelet/kubeadm-flags.env",
	CUSTOM_FILES_SCAN_ALL_PODS, NULL,
};

static int add_entry(struct memtar *out, const char *name, unsigned type,
                     const struct state_file_access *access,
                     const struct buf *text, struct err *e)
{
	const struct tar_entry entry = {
		.mode = type | access->mode, .uid = access->uid,
		.gid = access->gid, .mtime = MTIME,
	};

	return memtar_add(out, name, &entry, text->len > 0 ? text->data : "",
	                  text->len, e);
}

/* Add the file's directory too, if it is what keeps other users out.  `dir` is
 * that of the previous file. */
static int add_file(struct memtar *out, const struct state_file *f,
                    const struct buf *text, char dir[STATE_CUSTOM_FILES_PATH],
                    struct err *e)
{
	size_t len = (size_t)(strrchr(f->path, '/') - f->path) + 1;
	_Bool same = strlen(dir) == len && strncmp(dir, f->path, len) == 0;
	const char *hidden = str_skip_prefix(f->path + len, DISTRO_STOPPED);
	char name[2 * STATE_CUSTOM_FILES_PATH];

	(void)memcpy(dir, f->path, len);
	dir[len] = '\0';
	if (!same && len > 1 && (f->directory.mode & S_IXOTH) == 0 &&
	    add_entry(out, dir + 1, S_IFDIR, &f->directory,
	              &(struct buf){ .len = 0 }, e) < 0)
		return -1;
	(void)snprintf(name, sizeof(name), "%s%s", dir + 1,
	               hidden != NULL ? hidden : f->path + len);
	return add_entry(out, name, 0, &f->access, text, e);
}

static int add_all(const char *root, const struct custom_files_scan *found,
                   struct memtar *out, struct manifest *m, struct err *e)
{
	char dir[STATE_CUSTOM_FILES_PATH] = "";
	size_t problems = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < found->count; i++) {
		const struct custom_files_scan_item *item = &found->list[i];
		struct buf text = BUF_INIT(STATE_CUSTOM_FILES_BYTES);
		const char *problem = item->problem;
		struct err why = ERR_INIT;
		char path[PATH_MAX];

		rooted_path(root, item->file.path, path);
		if (item->target[0] != '\0' && file_read(path, &text, &why) < 0)
			problem = "cannot be read";
		else if (item->target[0] != '\0')
			rc = add_file(out, &item->file, &text, dir, e);
		file_wipe(&text);
		if (problem[0] != '\0' && problems++ < WARNINGS_MAX)
			manifest_warn(m, "the node files are incomplete: '%s' "
			              "%s", item->file.path, problem);
	}
	if (problems > WARNINGS_MAX)
		manifest_warn(m, "the node files lack %zu more files",
		              problems - WARNINGS_MAX);
	return rc;
}

int node_backup_collect(const struct settings *s, struct memtar *out,
                        struct manifest *m, struct err *e)
{
	struct custom_files_scan found = CUSTOM_FILES_SCAN_INIT;
	const char *root = distro_root(s->host_root);
	struct err why = ERR_INIT;
	int rc;

	if (!discovery_wants_node_files(s))
		return 0;
	if (root == NULL || strcmp(root, "/") == 0)
		root = "";
	if (custom_files_scan_run(root, request, &found, &why) < 0)
		manifest_warn(m, "the node files are incomplete: %s", why.text);
	else if (found.count == 0)
		manifest_warn(m, "this host has no node files to save");
	rc = add_all(root, &found, out, m, e);
	custom_files_scan_clear(&found);
	return rc < 0 || out->tar.len == 0 ? rc : memtar_finish(out, e);
}

/* The content decides, because a renamed archive is copied like any other. */
static int has_plaintext_keys(int fd, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct manifest m = MANIFEST_INIT;
	enum file_type form;
	int rc;

	if (file_type_recognise(fd, &form, e) < 0)
		return -1;
	if (form != FILE_TYPE_TAR_ZSTD)
		return 0;
	rc = archive_in_manifest_fast(fd, &text, e);
	if (rc == 0)
		rc = manifest_parse(&m, text.data, text.len, e);
	for (size_t i = 0; rc == 0 && i < m.part_count; i++)
		rc = tar_entry_role(m.parts[i].name) == TAR_ENTRY_NODE_FILES;
	manifest_clear(&m);
	buf_close(&text);
	return rc;
}

int node_backup_is_withheld(const struct settings *s, struct store *store,
                            const char *name, struct err *e)
{
	int fd, rc;

	if (settings_node_files(s) == SETTINGS_NODE_FILES_PLAINTEXT)
		return 0;
	if (store_open(store, name, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = has_plaintext_keys(fd, e);
	(void)close(fd);
	return rc < 0 ? err_wrap(e, "'%s'", name) : rc;
}
