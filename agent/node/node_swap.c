/* node_swap.c - replace the files of an existing node, and keep the old ones.
 *
 * The files that differ are staged in two archives.  A swap writes one of them,
 * and removes what only the other has, so it can be repeated or reversed. */

#include "agent/node/kubelet.h"
#include "agent/node/node_setup.h"
#include "agent/node/static_pod.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/node/unmanaged_survey.h"
#include "agent/system/host_ns.h"
#include "agent/system/systemd.h"
#include "cluster/plan/node_collect.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rebuild/node_merge.h"
#include "db/raft/raft_files.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

/* This directory has a file for each component that still needs a restart. */
#define RESTARTS "restarts"
#define PATH_OF(id, name) path_of(id, name, (char[PATH_MAX]){})

enum { GRACE_S = 5 };

struct swap {
	struct node_collect live;
	struct node_tar wanted, old, new;
	struct strvec lines, warnings;
	unsigned restarts;
};

static void clear_swap(struct swap *s)
{
	node_collect_clear(&s->live);
	node_tar_clear(&s->wanted);
	node_tar_clear(&s->old);
	node_tar_clear(&s->new);
	strvec_clear(&s->lines);
	strvec_clear(&s->warnings);
}

static char *path_of(const char *id, const char *name, char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, NODE_HOST_KEPT "/%s/%s", id, name);
	return out;
}

/* ---- planning ---- */

static int compare(struct swap *s, const struct node_tar_file *f, struct err *e)
{
	const struct node_tar_file *is = node_tar_entry(&s->live.files,
	                                                f->path);

	if (f->type == NODE_TAR_DIRECTORY)
		return node_tar_add(&s->new, f, e);
	if (is != NULL && is->mode == f->mode && is->uid == f->uid &&
	    is->gid == f->gid && is->data.len == f->data.len &&
	    memcmp(is->data.data, f->data.data, f->data.len) == 0)
		return 0;
	if (is == NULL && host_ns_has(f->path)) {
		(void)err_set(e, ERR_REFUSED, "cannot keep a copy of '%s': it "
		              "is too large, not a regular file, or behind a "
		              "new link", f->path);
		return err_hint(e, "move it away");
	}
	s->restarts |= node_components_readers(&s->wanted, f->path);
	strvec_add(&s->lines, "%s %s", is ? "replace" : "create", f->path);
	if (is != NULL && (node_tar_add(&s->old, is, e) < 0 ||
	                   node_merge_diff(is, f, &s->lines, e) < 0))
		return -1;
	return node_tar_add(&s->new, f, e);
}

/* Other new files have no effect unless a manifest names them. */
static int find_added(struct swap *s, const struct node_tar_file *f,
                      struct err *e)
{
	const unsigned defines = node_components_defined_by(f->path);

	if (f->type == NODE_TAR_DIRECTORY ||
	    node_inspect_has(&s->wanted, f->path) ||
	    strcmp(f->path, KUBEADM_DIR "kubelet.conf") == 0 ||
	    (defines == 0 && !node_profile_manifest_name(&s->live.files, f)))
		return 0;
	s->restarts |= defines;
	strvec_add(&s->lines, "remove %s", f->path);
	return node_tar_add(&s->old, f, e);
}

static bool find_wal(const struct launch *etcd, char out[PATH_MAX])
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/member/wal",
	               launch_setting(etcd, "data-dir"));
	return launch_host_path(etcd, launch_setting(etcd, "wal-dir"), out) ||
	       launch_host_path(etcd, path, out);
}

/* etcd must not start an empty cluster, or return to stale data. */
static int check_etcd(const struct swap *s, bool with_data, struct err *e)
{
	AUTO(launch_clear) struct launch want = LAUNCH_INIT, is = LAUNCH_INIT;
	char wal[PATH_MAX] = "", live[PATH_MAX];

	if (node_inspect_pod(&s->wanted, "etcd", &want, e) < 0)
		return -1;
	if (unmanaged_survey_forces_new_cluster(&want))
		return err_set(e, ERR_REFUSED, "the saved etcd.yaml sets "
		               "force-new-cluster; name another snapshot");
	if (!find_wal(&want, wal) || (!with_data && !raft_files_has_wal(wal))) {
		(void)err_set(e, ERR_REFUSED, "etcd has no data in '%.200s', "
		              "so files alone cannot repair this node", wal);
		return err_hint(e, "mount its disk, or see replace-member.md "
		                "in the manual");
	}
	if (node_inspect_pod(&s->live.files, "etcd", &is, e) != 1 ||
	    !find_wal(&is, live) || strcmp(live, wal) == 0 ||
	    (!with_data && !raft_files_has_wal(live)))
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd's data is now in '%.200s', but the "
	              "saved etcd.yaml uses '%.200s'", live, wal);
	return err_hint(e, "if the move was a mistake, correct etcd.yaml by "
	                "hand; otherwise name a later snapshot");
}

/* No backup has the kubelet's certificate, because it rotates. */
static int add_lost_certificate(struct node_tar *files, struct err *e)
{
	const struct node_adapt a = { .now = clock_wall_ns() / CLOCK_NS };
	struct node_plan p = { .files = *files };
	struct node_inspect_owner owner;
	int rc;

	if (host_ns_has(NODE_ADAPT_LINK) ||
	    strstr(node_profile_text(files, KUBEADM_DIR "kubelet.conf")->data,
	           NODE_ADAPT_LINK) == NULL)
		return 0;
	node_inspect_owner(files, &owner);
	str_copy_upto(p.name, sizeof(p.name), owner.name, strlen(owner.name));
	rc = node_adapt_kubeconfigs_kubelet(&a, &p, e);
	*files = p.files;
	return rc;
}

static int plan(struct swap *s, const struct node_tar *files, bool with_data,
                struct err *e)
{
	const struct node_tar *live = &s->live.files;
	int rc = 0;

	if (node_collect_run("", &s->live, e) < 0 ||
	    node_tar_copy(&s->wanted, files, e) < 0 ||
	    add_lost_certificate(&s->wanted, e) < 0)
		return -1;
	for (size_t i = 0; rc == 0 && i < s->wanted.count; i++)
		rc = node_collect_file("", s->wanted.list[i].path, &s->live, e);
	if (rc < 0 ||
	    node_merge_run(&s->wanted, live, with_data,
	                   clock_wall_ns() / CLOCK_NS, &s->warnings, e) < 0 ||
	    check_etcd(s, with_data, e) < 0)
		return -1;
	for (size_t i = 0; rc == 0 && i < s->wanted.count; i++)
		rc = compare(s, &s->wanted.list[i], e);
	for (size_t i = 0; rc == 0 && i < live->count; i++)
		rc = find_added(s, &live->list[i], e);
	return rc;
}

/* The kubelet restarts with any pod, which ends a crash loop back-off. */
static const char *next_restart(const struct swap *s, size_t *i)
{
	for (; 1U << *i <= NODE_COMPONENTS_KUBELET; ++*i) {
		const char *pod = node_inspect_pods[*i];
		const char *name = pod != NULL ? pod : "kubelet";

		if ((s->restarts & (pod != NULL ? 1U << *i : ~0U)) != 0 ||
		    host_ns_has(PATH_OF(RESTARTS, name)))
			return name;
	}
	return NULL;
}

int node_swap_plan(const struct node_tar *files, bool with_data,
                   struct jsonout *o, struct err *e)
{
	AUTO(clear_swap) struct swap s = { .restarts = 0 };
	const char *name;

	if (plan(&s, files, with_data, e) < 0)
		return -1;
	for (size_t i = 0; !with_data && (name = next_restart(&s, &i)); i++)
		strvec_add(&s.lines, "restart %s", name);
	jsonout_object(o, NULL);
	jsonout_strings(o, "lines", &s.lines);
	jsonout_strings(o, "warnings", &s.warnings);
	jsonout_bool(o, "restartsEtcd", (s.restarts & NODE_COMPONENTS_ETCD) ||
	             host_ns_has(PATH_OF(RESTARTS, "etcd")));
	jsonout_bool(o, "incomplete", s.live.missing.count > 0);
	jsonout_bool(o, "stopped", unmanaged_survey_has_stopped());
	jsonout_end(o);
	return strvec_check(&s.lines, e);
}

/* ---- swapping ---- */

static int save(char *path, const struct node_tar *files, struct err *e)
{
	AUTO(memtar_clear) struct memtar tar = MEMTAR_INIT;
	const struct stat file = { .st_mode = 0600 };

	if (files != NULL && node_tar_write(files, &tar, e) < 0)
		return -1;
	return host_ns_write(path, &file, &tar.tar, true, e);
}

int node_swap_read(const char *path, struct node_tar *out, struct err *e)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);

	if (file_read(path, &tar, e) < 0)
		return -1;
	return node_tar_parse(out, tar.data, tar.len, e);
}

static int write_files(const struct node_tar *from, const struct node_tar *to,
                       struct err *e)
{
	sync();                         /* the directories of the archives */
	for (size_t i = 0; i < from->count; i++) {
		const struct node_tar_file *f = &from->list[i];
		const struct node_tar_file *next = node_tar_entry(to, f->path);

		if (f->type != NODE_TAR_DIRECTORY &&
		    (next == NULL || next->type != NODE_TAR_FILE) &&
		    unlink(f->path) < 0 && errno != ENOENT)
			return err_sys(e, "cannot remove '%s'", f->path);
	}
	return node_install_write(to, e);
}

int node_swap_stage(const struct node_tar *files, const char *id, struct err *e)
{
	AUTO(clear_swap) struct swap s = { .restarts = 0 };

	if (plan(&s, files, true, e) < 0 ||
	    save(PATH_OF(id, "old.tar"), &s.old, e) < 0)
		return -1;
	return save(PATH_OF(id, "new.tar"), &s.new, e);
}

/* A completed swap is not repeated, because the operator may have corrected a
 * file before resuming the restore. */
int node_swap_run(const char *id, bool forth, struct err *e)
{
	AUTO(clear_swap) struct swap s = { .restarts = 0 };
	char *done = PATH_OF(id, "done");

	if (!host_ns_has(PATH_OF(id, "new.tar")))
		return 0;
	(void)printf("%s", PATH_OF(id, "old.tar"));
	if (forth && host_ns_has(done))
		return 0;
	if (node_swap_read(PATH_OF(id, "old.tar"), &s.old, e) < 0 ||
	    node_swap_read(PATH_OF(id, "new.tar"), &s.new, e) < 0 ||
	    host_ns_move(done, NULL, e) < 0 || kubelet_pause(e) < 0)
		return -1;
	if (!forth)
		return write_files(&s.new, &s.old, e);
	if (write_files(&s.old, &s.new, e) < 0 ||
	    kubelet_drop_removed_flag(e) < 0)
		return -1;
	return save(done, NULL, e);
}

/* The files derive from the live ones, so nothing has to be merged. */
int node_swap_plan_move(const struct node_tar *files, const char *id,
                        const struct buf *record, struct err *e)
{
	AUTO(clear_swap) struct swap s = { .restarts = 0 };

	if (node_collect_run("", &s.live, e) < 0)
		return -1;
	for (size_t i = 0; i < files->count; i++)
		if (node_collect_file("", files->list[i].path, &s.live,
		                      e) < 0 ||
		    compare(&s, &files->list[i], e) < 0)
			return -1;
	if (save(PATH_OF(id, "old.tar"), &s.old, e) < 0 ||
	    save(PATH_OF(id, "new.tar"), &s.new, e) < 0 ||
	    host_ns_move(NODE_SETUP_COMMITTED, NULL, e) < 0)
		return -1;
	sync();                         /* the directories of the archives */
	return atomic_file_save(NODE_SETUP_BEGUN, record, 0600, true, e);
}

int node_swap_move(const char *id, bool has_moved, struct err *e)
{
	const bool stops = has_moved && !host_ns_has(PATH_OF(id, "done"));

	if (host_ns_move(NODE_SETUP_BEGUN, NODE_SETUP_COMMITTED, e) < 0 ||
	    (stops && kubelet_pause(e) < 0))
		return -1;
	for (size_t i = 0; stops && node_inspect_pods[i] != NULL; i++)
		if (unmanaged_pod_stop(node_inspect_pods[i], 0, e) < 0)
			return -1;
	if (node_swap_run(id, true, e) < 0)
		return -1;
	/* The daemon may use an old address.  The pattern lets it be absent. */
	if (SYSTEMCTL(e, "try-restart", "lifeboat-snapshotd.service*") < 0)
		return -1;
	return has_moved ? 0 : unmanaged_pod_start_kubelet(e);
}

int node_swap_replace(const struct node_tar *files, const char *id,
                      struct err *e)
{
	AUTO(clear_swap) struct swap s = { .restarts = 0 };
	bool restarts = false;
	const char *name;

	if (plan(&s, files, false, e) < 0 ||
	    save(PATH_OF(id, "old.tar"), &s.old, e) < 0)
		return -1;
	for (size_t i = 0; (name = next_restart(&s, &i)) != NULL; i++) {
		restarts = true;
		if (save(PATH_OF(RESTARTS, name), NULL, e) < 0)
			return -1;
	}
	if ((restarts && kubelet_pause(e) < 0) ||
	    write_files(&s.old, &s.new, e) < 0)
		return -1;
	for (size_t i = 0; (name = next_restart(&s, &i)) != NULL; i++)
		if (node_inspect_pods[i] != NULL &&
		    static_pod_halt(name, GRACE_S, unmanaged_pod_start_kubelet,
		                    e) < 0)
			return -1;
	if (restarts && unmanaged_pod_start_kubelet(e) < 0)
		return -1;
	return host_ns_remove_tree(NODE_HOST_KEPT "/" RESTARTS, e);
}
