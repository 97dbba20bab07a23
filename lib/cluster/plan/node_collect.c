/* node_collect.c - copies a host's keys and static pods into a node_tar. */
#include "cluster/plan/node_collect.h"

#include "cluster/plan/custom_files_scan.h"
#include "cluster/plan/node_inspect.h"
#include "db/distro/distro.h"
#include "util/base/str.h"
#include "util/files/file.h"

#define SAVE CUSTOM_FILES_SCAN_PATH
#define KUBERNETES "/etc/kubernetes/"
#define ETCD_SSL "/etc/ssl/etcd/ssl"

/* The order decides what the limits exclude. */
static const char *const request[] = {
	CUSTOM_FILES_SCAN_SKIP ETCD_SSL,
	CUSTOM_FILES_SCAN_ALL_PODS,
	SAVE KUBERNETES "pki/ca.key",
	SAVE KUBERNETES "pki/front-proxy-ca.key",
	SAVE KUBERNETES "pki/etcd/ca.key",
	SAVE ETCD_SSL "/ca-key.pem",
	SAVE "/etc/etcd.env",
	SAVE KUBERNETES "admin.conf",
	SAVE KUBERNETES "super-admin.conf",
	SAVE KUBERNETES "controller-manager.conf",
	SAVE KUBERNETES "scheduler.conf",
	SAVE KUBERNETES "kubeadm-config.yaml",
	SAVE KUBERNETES "kubelet.conf",
	SAVE KUBERNETES "kubelet.env",
	SAVE KUBERNETES "kubelet-config.yaml",
	SAVE NODE_INSPECT_KUBELET_CONFIG,
	SAVE NODE_INSPECT_KUBELET_DIR "/instance-config.yaml",
	SAVE NODE_INSPECT_KUBELET_DIR "/kubeadm-flags.env",
	SAVE "/etc/default/kubelet",
	SAVE "/etc/sysconfig/kubelet",
	SAVE KUBERNETES "pki",
	SAVE KUBERNETES "ssl",
	CUSTOM_FILES_SCAN_POD_DIRECTORIES,
	/* kubespray may keep a certificate for every worker here. */
	SAVE ETCD_SSL,
	NULL,
};

/* ---- one file ---- */

/* The resolution of one path.  A function that takes it returns why the file
 * cannot be saved, or NULL. */
struct walk {
	const char *root;
	struct node_tar *files;
	char path[NODE_TAR_PATH];       /* so far; it contains no links */
	char local[PATH_MAX];           /* the same, below the root */
	struct stat st;
	int links;
};

static const char *add_entry(const struct walk *w, enum node_tar_type type,
                             const struct buf *data)
{
	char path[NODE_TAR_PATH];
	const struct node_tar_file f = {
		.path = path, .type = type, .mode = w->st.st_mode,
		.uid = w->st.st_uid, .gid = w->st.st_gid, .data = *data,
	};
	const char *name = strrchr(w->path, '/') + 1;
	const char *hidden = str_skip_prefix(name, DISTRO_STOPPED);
	struct err why = ERR_INIT;

	(void)snprintf(path, sizeof(path), "%.*s%s", (int)(name - w->path),
	               w->path, hidden != NULL ? hidden : name);
	if (node_tar_entry(w->files, path) == NULL &&
	    node_tar_add(w->files, &f, &why) < 0)
		return "cannot be added to the archive";
	return NULL;
}

static const char *descend(struct walk *w, const char *path);

static const char *follow_link(struct walk *w)
{
	char target[NODE_TAR_PATH];
	ssize_t n = readlink(w->local, target, sizeof(target));
	const char *problem;

	if (n <= 0 || n == NODE_TAR_PATH || ++w->links > NODE_TAR_LINKS)
		return "is behind a link that cannot be followed";
	target[n] = '\0';
	problem = add_entry(w, NODE_TAR_LINK,
	                    &(struct buf){ .data = target, .len = (size_t)n });
	*(target[0] == '/' ? w->path : strrchr(w->path, '/')) = '\0';
	return problem != NULL ? problem : descend(w, target);
}

/* Add the links on the way, and the directories that keep other users out. */
static const char *descend(struct walk *w, const char *path)
{
	const char *problem = NULL;

	for (size_t len; problem == NULL &&
	     *(path += strspn(path, "/")) != '\0'; path += len) {
		size_t end = strlen(w->path);

		len = strcspn(path, "/");
		w->st.st_mode = S_IFDIR;
		if (len == 2 && strncmp(path, "..", 2) == 0 && end > 0)
			*strrchr(w->path, '/') = '\0';
		if (len <= 2 && strncmp(path, "..", len) == 0)
			continue;
		if (end + 1 + len >= NODE_TAR_PATH)
			return "has a path that is too long";
		w->path[end] = '/';
		str_copy_upto(w->path + end + 1, len + 1, path, len);
		(void)snprintf(w->local, sizeof(w->local), "%s%s", w->root,
		               w->path);
		if (lstat(w->local, &w->st) < 0)
			return errno == ENOENT ? "does not exist"
			                       : "cannot be read";
		if (S_ISLNK(w->st.st_mode))
			problem = follow_link(w);
		else if (S_ISDIR(w->st.st_mode) && !(w->st.st_mode & S_IXOTH))
			problem = add_entry(w, NODE_TAR_DIRECTORY,
			                    &(struct buf){ .len = 0 });
	}
	return problem;
}

/* One backup must not contain the key that decrypts all the others. */
static bool has_age_identity(const struct buf *text)
{
	static const char mark[] = "AGE-SECRET-KEY-";

	return text->len > 0 &&
	       memmem(text->data, text->len, mark, strlen(mark)) != NULL;
}

static const char *add_contents(const struct walk *w)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(NODE_TAR_FILE_BYTES);
	struct err why = ERR_INIT;

	if (!S_ISREG(w->st.st_mode))
		return "is not a regular file";
	if (w->st.st_size > NODE_TAR_FILE_BYTES)
		return "is larger than 1 MiB";
	if (file_read(w->local, &text, &why) < 0)
		return "cannot be read";
	if (has_age_identity(&text))
		return "contains an age secret key, which is never saved";
	return add_entry(w, NODE_TAR_FILE, &text);
}

static void add_problem(struct node_collect *c, const char *path,
                        const char *problem)
{
	char line[2 * NODE_TAR_PATH];

	(void)snprintf(line, sizeof(line), "'%.500s' %s", path, problem);
	if (!strvec_has(&c->problems, line))
		strvec_add(&c->problems, "%s", line);
}

int node_collect_file(const char *root, const char *path,
                      struct node_collect *out, struct err *e)
{
	struct walk w = { .root = root, .files = &out->files };
	const char *problem = descend(&w, path);

	if (problem == NULL)
		problem = add_contents(&w);
	if (problem != NULL)
		add_problem(out, path, problem);
	return strvec_check(&out->problems, e);
}

/* ---- all files ---- */

/* The archive alone cannot show that the host had these. */
static bool is_essential(const struct state_file *f)
{
	if (f->kind == STATE_FILE_MANIFEST)
		return strstr(f->path, DISTRO_STOPPED) == NULL;
	return str_has_suffix(f->path, "ca.key") ||
	       str_list_has("/etc/etcd.env " ETCD_SSL "/ca-key.pem", " ",
	                    f->path);
}

/* The kubelet ignores an empty manifest, but an empty key is a lost one. */
static bool is_saved(const struct node_tar *t, const struct state_file *f)
{
	const struct node_tar_file *saved = node_tar_find(t, f->path);

	return saved != NULL &&
	       (saved->data.len > 0 || f->kind == STATE_FILE_MANIFEST);
}

/* Is the file already listed as missing, possibly by the name of a link? */
static bool is_listed(const struct node_collect *c, const char *path)
{
	const struct node_tar_file *f = node_tar_find(&c->files, path);

	for (size_t i = 0; f != NULL && i < c->missing.count; i++)
		if (node_tar_find(&c->files, c->missing.list[i]) == f)
			return true;
	return strvec_has(&c->missing, path);
}

/* The scan's limits do not apply to these.  A manifest that is added in one
 * round names more files in the next. */
static int add_essential(const char *root, struct node_collect *out,
                         struct err *e)
{
	size_t before;
	int rc;

	do {
		AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

		before = out->files.count;
		strvec_clear(&out->missing);
		rc = node_inspect_missing(&out->files, &paths, e);
		for (size_t i = 0; rc == 0 && i < paths.count; i++) {
			strvec_add(&out->missing, "%s", paths.list[i]);
			rc = node_collect_file(root, paths.list[i], out, e);
		}
	} while (rc == 0 && out->files.count > before);
	return rc;
}

static int add_found(const char *root, const struct custom_files_scan *found,
                     struct node_collect *out, struct err *e)
{
	for (size_t i = 0; i < found->count; i++) {
		const struct custom_files_scan_item *item = &found->list[i];

		if (item->problem[0] != '\0')
			add_problem(out, item->file.path, item->problem);
		if (item->target[0] != '\0' &&
		    node_collect_file(root, item->file.path, out, e) < 0)
			return -1;
	}
	if (add_essential(root, out, e) < 0)
		return -1;
	for (size_t i = 0; i < found->count; i++) {
		const struct state_file *f = &found->list[i].file;

		if (is_essential(f) && !is_saved(&out->files, f) &&
		    !is_listed(out, f->path))
			strvec_add(&out->missing, "%s", f->path);
	}
	return strvec_check(&out->missing, e);
}

int node_collect_run(const char *root, struct node_collect *out, struct err *e)
{
	struct custom_files_scan found = CUSTOM_FILES_SCAN_INIT;
	struct err why = ERR_INIT;
	int rc;

	if (custom_files_scan_run(root, request, &found, &why) < 0)
		strvec_add(&out->problems, "%s", ERR_TEXT(&why));
	rc = add_found(root, &found, out, e);
	custom_files_scan_clear(&found);
	return rc < 0 ? -1 : strvec_check(&out->problems, e);
}

void node_collect_clear(struct node_collect *c)
{
	node_tar_clear(&c->files);
	strvec_clear(&c->problems);
	strvec_clear(&c->missing);
}
