/* node_working.c - compare, confirm and record the checksums of node files. */
#include "cluster/rebuild/node_working.h"

#include <glob.h>
#include <sys/param.h>

#include "backup/catalog/catalog.h"
#include "cluster/rebuild/node_components.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* Several nodes may share the directory. */
static const char *record_path(const char *dir, char out[PATH_MAX])
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	(void)snprintf(out, PATH_MAX, "%s/.%s" CATALOG_WORKING, dir, host);
	return out;
}

/* The kubelet creates a file in this directory for each container, and its
 * socket when it starts itself (`pod` is NULL).  Returns 0 if unknown. */
static int64_t started_ns(const char *root, const char *pod)
{
	char pattern[PATH_MAX];
	int64_t newest = 0;
	struct stat st;
	glob_t all;

	/* Only the UIDs of static pods have this length. */
	(void)snprintf(pattern, sizeof(pattern),
	               "%s" NODE_INSPECT_KUBELET_DIR "/%s/%s", root, pod != NULL
	               ? "pods/????????????????????????????????" "/containers"
	               : "device-plugins", pod != NULL ? pod : "kubelet.sock");
	if (glob(pattern, 0, NULL, &all) != 0)
		return 0;
	for (size_t i = 0; i < all.gl_pathc; i++)
		if (stat(all.gl_pathv[i], &st) == 0)
			newest = MAX(newest, st.st_mtim.tv_sec * CLOCK_NS +
			                     st.st_mtim.tv_nsec);
	globfree(&all);
	return newest;
}

int64_t node_working_last_start_ns(const char *root)
{
	int64_t newest = started_ns(root, NULL);

	for (const char *const *pod = node_inspect_pods; *pod != NULL; pod++) {
		const int64_t own = started_ns(root, *pod);

		newest = MAX(newest, own);
	}
	return newest;
}

/* A damaged record counts as none, so that the daemon replaces it. */
int node_working_open(struct node_working *w, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	char path[PATH_MAX];

	if ((file_read(record_path(w->dir, path), &text, e) < 0 ||
	     json_parse_buf(&w->record, &text, e) < 0) && e->kind == ERR_SYS)
		return -1;
	w->snapshot = json_text_at(w->record, "snapshot");
	return 0;
}

int node_working_compare(struct node_working *w, struct err *e)
{
	const struct node_tar *files = &w->now.files;
	const struct json *sums, *one;
	char sum[DIGEST_HEX + 1];
	const char *path;
	void *it = NULL;

	w->started_ns = node_working_last_start_ns(w->root);
	if (node_working_open(w, e) < 0 ||
	    node_collect_run(w->root, &w->now, e) < 0)
		return -1;
	sums = json_find(w->record, "files");
	/* A broken manifest no longer names its files. */
	while ((path = json_each(sums, &it, &one)) != NULL) {
		if (node_collect_file(w->root, path, &w->now, e) < 0)
			return -1;
		if (node_tar_find(files, path) == NULL)
			strvec_add(&w->changed, "%s", path);
	}
	for (size_t i = 0; sums != NULL && i < files->count; i++) {
		const struct node_tar_file *f = &files->list[i];

		one = json_member(sums, f->path);
		if (f->type != NODE_TAR_FILE ||
		    (one == NULL && node_components_defined_by(f->path) == 0))
			continue;
		if (digest_of_hex(f->data.data, f->data.len, sum, e) < 0)
			return -1;
		if (!json_is_text(one, "", sum))
			strvec_add(&w->changed, "%s", f->path);
	}
	for (size_t i = 0; i < NODE_COMPONENTS_STATEFUL; i++) {
		const char *pod = node_inspect_pods[i];
		const int64_t minor = json_lookup_number(w->record, pod, 0);

		w->is_upgraded |= minor > 0 &&
			node_components_version(files, pod).minor > minor;
	}
	return strvec_check(&w->changed, e);
}

/* A deletion has no time stamp, but it follows the starts in the record.  It
 * may break nothing that has a probe, so the API server counts as a reader. */
bool node_working_is_in_use(const struct node_working *w, const char *path)
{
	unsigned readers = node_components_readers(&w->now.files, path);
	int64_t since_ns = json_lookup_number(w->record, "startedNs", 0);
	char local[PATH_MAX];
	struct stat st;

	(void)snprintf(local, sizeof(local), "%s/%s", w->root, path);
	if (stat(local, &st) == 0)
		since_ns = st.st_ctim.tv_sec * CLOCK_NS + st.st_ctim.tv_nsec;
	else
		readers |= NODE_COMPONENTS_API;
	for (size_t i = 0; readers >> i != 0; i++)
		if ((readers >> i & 1) != 0 &&
		    started_ns(w->root, node_inspect_pods[i]) <= since_ns)
			return false;
	/* No probe uses this file.  An upgrade renews it after restarting the
	 * static pods, so the kubelet's restart must be enough. */
	return !str_has_suffix(path, "admin.conf") || w->started_ns > since_ns;
}

bool node_working_is_confirmed(const struct node_working *w)
{
	if (w->record != NULL && w->changed.count == 0)
		return true;
	if (w->now.missing.count > 0 || started_ns(w->root, "etcd") == 0)
		return false;
	for (size_t i = 0; i < w->changed.count; i++)
		if (!node_working_is_in_use(w, w->changed.list[i]))
			return false;
	return node_components_probe(&w->now.files, true) == NULL;
}

int node_working_save(const struct node_working *w, const char *snapshot,
                      struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	const struct node_tar *files = &w->now.files;
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char path[PATH_MAX], sum[DIGEST_HEX + 1];

	jsonout_object(&o, NULL);
	jsonout_str(&o, "snapshot", snapshot);
	jsonout_i64(&o, "startedNs", w->started_ns);
	for (size_t i = 0; i < NODE_COMPONENTS_STATEFUL; i++)
		jsonout_u64(&o, node_inspect_pods[i], node_components_version(
			files, node_inspect_pods[i]).minor);
	jsonout_object(&o, "files");
	for (size_t i = 0; i < files->count; i++) {
		const struct node_tar_file *f = &files->list[i];

		if (digest_of_hex(f->data.data, f->data.len, sum, e) < 0)
			return -1;
		if (f->type == NODE_TAR_FILE)
			jsonout_str(&o, f->path, sum);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	return atomic_file_save(record_path(w->dir, path), &text, 0600, true,
	                        e);
}

void node_working_clear(struct node_working *w)
{
	json_free(w->record);
	node_collect_clear(&w->now);
	strvec_clear(&w->changed);
}
