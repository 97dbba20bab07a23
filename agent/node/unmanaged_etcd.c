/* unmanaged_etcd.c - find a host's etcd member and its directories. */
#include "agent/node/unmanaged_etcd.h"

#include <sys/file.h>

#include "db/raft/raft_files.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* The kubelet creates the missing directories of a pod.  For a service, the
 * right owner of a new directory is unknown. */
static int resolve(const struct unmanaged_etcd *etcd, const char *path,
                   char out[PATH_MAX], struct err *e)
{
	char parent[PATH_MAX];
	const char *name = strrchr(path, '/');
	struct stat st;

	if (realpath(path, out) != NULL)
		return 0;
	if (errno != ENOENT)
		return err_sys(e, "cannot resolve '%s'", path);
	(void)snprintf(parent, sizeof(parent), "%.*s/", (int)(name - path),
	               path);
	if (!etcd->is_unit && lstat(path, &st) < 0 &&
	    realpath(parent, out) != NULL) {
		const size_t len = strlen(out);

		(void)snprintf(out + len, PATH_MAX - len, "%s", name);
		return 0;
	}
	(void)err_set(e, ERR_REFUSED, "etcd's directory '%.200s' does not "
	              "exist", path);
	return err_hint(e, "mount its disk, or create it with etcd's user as "
	                "the owner");
}

/* A swap renames the entries of the data directory, which would separate such
 * an entry from its disk. */
static int check_plain(const struct unmanaged_etcd *etcd, const char *name,
                       struct err *e)
{
	char path[PATH_MAX];
	struct stat data, st;

	(void)snprintf(path, sizeof(path), "%.3000s/%s", etcd->data, name);
	if (stat(etcd->data, &data) < 0 || lstat(path, &st) < 0)
		return errno == ENOENT ? 0
		       : err_sys(e, "cannot access '%s'", path);
	if (!S_ISLNK(st.st_mode) && st.st_dev == data.st_dev)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%.200s' is a symbolic link or a mount "
	              "point", path);
	return err_hint(e, "only the data directory and --wal-dir may be one");
}

static int find_directories(struct unmanaged_etcd *etcd, struct err *e)
{
	const struct distro_etcd *found = &etcd->found;
	const char *inside;

	if (found->data_dir[0] == '\0' ||
	    (found->wal_dir[0] == '\0' &&
	     launch_setting(&etcd->launch, "wal-dir")[0] != '\0'))
		return err_set(e, ERR_REFUSED, "%.200s does not put etcd's "
		               "data at an absolute path on the host",
		               found->source);
	if (resolve(etcd, found->data_dir, etcd->data, e) < 0 ||
	    check_plain(etcd, "member", e) < 0 ||
	    check_plain(etcd, "member/snap", e) < 0 ||
	    check_plain(etcd, "member/wal", e) < 0)
		return -1;
	if (found->wal_dir[0] == '\0')
		return 0;
	if (resolve(etcd, found->wal_dir, etcd->wal, e) < 0)
		return -1;
	inside = str_skip_prefix(etcd->wal, etcd->data);
	if (inside != NULL && (inside[0] == '/' || inside[0] == '\0'))
		return err_set(e, ERR_REFUSED, "--wal-dir '%.200s' is inside "
		               "the data directory, which is not supported",
		               etcd->wal);
	return 0;
}

int unmanaged_etcd_find(struct unmanaged_etcd *out, struct err *e)
{
	static const char *const units[] = { "kubespray", "package", NULL };
	int found;

	*out = (struct unmanaged_etcd){ .launch = LAUNCH_INIT };
	found = distro_find_launch("/", &out->found, &out->launch, e);
	if (found <= 0)
		return found;
	out->is_unit = str_is_one_of(out->found.distribution, units);
	if (!out->is_unit && strcmp(out->found.distribution, "kubeadm") != 0)
		return err_set(e, ERR_REFUSED, "the host runs %s, but --ssh "
		               "supports only kubeadm and kubespray",
		               out->found.distribution);
	out->exists = out->is_unit || out->launch.args.count > 0;
	return out->exists ? find_directories(out, e) : 0;
}

void unmanaged_etcd_database(const struct unmanaged_etcd *etcd,
                             char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%.3000s/member/snap/db", etcd->data);
}

void unmanaged_etcd_wal(const struct unmanaged_etcd *etcd, char out[PATH_MAX])
{
	if (etcd->wal[0] != '\0')
		(void)snprintf(out, PATH_MAX, "%s", etcd->wal);
	else
		(void)snprintf(out, PATH_MAX, "%.3000s/member/wal", etcd->data);
}

bool unmanaged_etcd_would_bootstrap(const struct unmanaged_etcd *etcd)
{
	const struct launch *l = &etcd->launch;
	char wal[PATH_MAX];

	unmanaged_etcd_wal(etcd, wal);
	return !raft_files_has_wal(wal) &&
	       strcmp(launch_setting(l, "initial-cluster-state"),
	              "existing") != 0 &&
	       strchr(launch_setting(l, "initial-cluster"), ',') == NULL;
}

/* bbolt keeps its file locked with flock(2). */
int unmanaged_etcd_wait_closed(const struct unmanaged_etcd *etcd, struct err *e)
{
	struct wait w = wait_begin(WAIT_END);
	char path[PATH_MAX];
	AUTO_FD int fd = -1;

	unmanaged_etcd_database(etcd, path);
	if (file_open(path, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	while (flock(fd, LOCK_SH | LOCK_NB) < 0)
		if (errno != EWOULDBLOCK)
			return err_sys(e, "cannot lock '%s'", path);
		else if (!wait_more(&w))
			return err_set(e, ERR_BUSY, "etcd was stopped, but a "
			               "process still uses '%.200s'", path);
	return 0;
}
