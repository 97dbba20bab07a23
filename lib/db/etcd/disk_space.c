/* disk_space.c - finds out who shares a disk, and how much space they need. */
#include "db/etcd/disk_space.h"

#include <linux/magic.h>
#include <sys/statfs.h>

#include "util/base/env.h"
#include "util/base/shown.h"
#include "util/files/rooted.h"

enum {
	MINIMUM_BYTES = 64 << 20,
	WAL_BYTES = 64 << 20,           /* one segment, rounded up */
	/* etcd keeps five segments and a spare one, and purges them late. */
	ETCD_BYTES = 8 * WAL_BYTES,
	EVICTION_MARGIN_BYTES = 256 << 20,
	/* The kubelet's default hard eviction thresholds. */
	NODEFS_PERCENT = 10, IMAGEFS_PERCENT = 15, RANCHER_PERCENT = 5,
};

#define KUBELET_PODS "/var/lib/kubelet/pods"
/* Older kernel headers lack these file system types. */
#define TYPE_ZFS 0x2fc12fc1U
#define TYPE_CIFS 0xff534d42U
#define TYPE_SMB2 0xfe534d42U

struct disk {
	struct statfs fs;
	uint32_t type;
	dev_t device;
};

static bool find_disk(const char *path, struct disk *out)
{
	struct stat st;

	if (path == NULL || stat(path, &st) < 0 || statfs(path, &out->fs) < 0)
		return false;
	out->type = (uint32_t)out->fs.f_type;
	out->device = st.st_dev;
	return true;
}

/* The volumes of a btrfs or ZFS pool have their own device numbers, but share
 * their free space.  ZFS does not show which pool a volume belongs to. */
static bool holds(const struct disk *d, const char *path)
{
	struct disk other;

	if (!find_disk(path, &other) || other.type != d->type)
		return false;
	return other.device == d->device || d->type == TYPE_ZFS ||
	       (d->type == BTRFS_SUPER_MAGIC &&
	        other.fs.f_blocks == d->fs.f_blocks);
}

static bool may_hold_etcd(const struct disk *d,
                          const struct disk_space_rule *rule)
{
	if (rule->data_dir != NULL && access(rule->data_dir, F_OK) == 0)
		return holds(d, rule->data_dir) || holds(d, rule->wal_dir);
	return d->type != NFS_SUPER_MAGIC && d->type != TYPE_CIFS &&
	       d->type != TYPE_SMB2;
}

static bool host_has(const char *root, const char *path)
{
	char seen[PATH_MAX];

	rooted_path(root, path, seen);
	return access(seen, F_OK) == 0;
}

static bool holds_on_host(const struct disk *d, const char *root,
                          const char *path)
{
	char seen[PATH_MAX];

	rooted_path(root, path, seen);
	return holds(d, seen);
}

/* A pod, and the daemon of a cluster.yml, cannot see the kubelet's files. */
static bool is_confined_on_node(void)
{
	return env_get("KUBERNETES_SERVICE_HOST") != NULL ||
	       access("/etc/kubernetes/lifeboat", F_OK) == 0;
}

/* Return the share of the disk that a kubelet requires to be free, or 0. */
static unsigned eviction_percent(const struct disk *d, const char *root)
{
	static const char *const rancher[] = {
		"/var/lib/rancher/k3s/agent/containerd",
		"/var/lib/rancher/rke2/agent/containerd", NULL,
	};
	static const char *const images[] = {
		"/var/lib/containerd", "/var/lib/docker", "/var/lib/containers",
		NULL,
	};

	for (const char *const *p = rancher; *p != NULL; p++)
		if (host_has(root, *p))
			return holds_on_host(d, root, *p) ||
			       holds_on_host(d, root, KUBELET_PODS)
			       ? RANCHER_PERCENT : 0;
	if (holds_on_host(d, root, "/var/lib/k0s/kubelet/pods"))
		return IMAGEFS_PERCENT;
	/* A container gets /etc/hosts from the kubelet or the runtime. */
	if (!host_has(root, KUBELET_PODS))
		return is_confined_on_node() && holds(d, "/etc/hosts")
		       ? IMAGEFS_PERCENT : 0;
	for (const char *const *p = images; *p != NULL; p++)
		if (holds_on_host(d, root, *p))
			return IMAGEFS_PERCENT;
	return holds_on_host(d, root, KUBELET_PODS) ? NODEFS_PERCENT : 0;
}

static void raise_reserve(struct disk_space *s, uint64_t bytes,
                          const char *purpose)
{
	if (bytes < s->reserve_bytes)
		return;
	s->reserve_bytes = bytes;
	s->purpose = purpose;
}

int disk_space_read(const struct disk_space_rule *rule, const char *dir,
                    struct disk_space *out, struct err *e)
{
	unsigned percent = 0;
	struct disk d;

	*out = (struct disk_space){ .purpose = "as configured" };
	if (!find_disk(dir, &d))
		return err_sys(e, "cannot determine the free space in '%s'",
		               dir);
	out->free_bytes = d.fs.f_bavail * (uint64_t)d.fs.f_frsize;
	out->total_bytes = d.fs.f_blocks * (uint64_t)d.fs.f_frsize;
	if (!rule->automatic) {
		out->reserve_bytes = rule->bytes;
		return 0;
	}
	raise_reserve(out, MINIMUM_BYTES, "by default");
	/* A member that lags behind receives a second database. */
	if (may_hold_etcd(&d, rule))
		raise_reserve(out, ETCD_BYTES + rule->db_bytes, "for etcd");
	if (rule->host_root != NULL)
		percent = eviction_percent(&d, rule->host_root);
	if (percent > 0)
		raise_reserve(out, out->total_bytes / 100 * percent +
		              EVICTION_MARGIN_BYTES, "to avoid pod evictions");
	return 0;
}

bool disk_space_fits(const struct disk_space *s, uint64_t bytes)
{
	return s->free_bytes >= s->reserve_bytes &&
	       s->free_bytes - s->reserve_bytes >= bytes;
}

int disk_space_check(const struct disk_space_rule *rule, const char *dir,
                     uint64_t bytes, struct err *e)
{
	struct disk_space s;

	if (disk_space_read(rule, dir, &s, e) < 0)
		return -1;
	if (disk_space_fits(&s, bytes))
		return 0;
	(void)err_set(e, ERR_REFUSED, "not enough space in '%s': %" PRIu64
	              " bytes are free, up to %" PRIu64 " are needed", dir,
	              s.free_bytes, bytes + s.reserve_bytes);
	(void)err_because(e, ERR_CAUSE_FULL, dir);
	e->detail = ERR_DETAIL_RESERVE;
	return err_hint(e, "%s must stay free %s; free some space, shorten the "
	                "retention, use another disk, or set 'reserve'",
	                SHOWN_BYTES(s.reserve_bytes), s.purpose);
}

bool disk_space_was_short(const struct err *e)
{
	return e->kind == ERR_REFUSED && e->detail == ERR_DETAIL_RESERVE;
}

/* The alert LifeboatFolderLow has the same threshold. */
bool disk_space_warns(const struct disk_space *s, uint64_t snapshot_bytes,
                      char out[DISK_SPACE_TEXT])
{
	out[0] = '\0';
	if (disk_space_fits(s, s->reserve_bytes / 4 + 3 * snapshot_bytes))
		return false;
	(void)snprintf(out, DISK_SPACE_TEXT, "%s: the snapshot directory has "
	               "%s free, and %s must stay free %s",
	               disk_space_fits(s, snapshot_bytes)
	               ? "disk space for backups is running low"
	               : "there is no disk space for backups",
	               SHOWN_BYTES(s->free_bytes),
	               SHOWN_BYTES(s->reserve_bytes), s->purpose);
	return true;
}

uint64_t disk_space_for_repair(uint64_t db_bytes)
{
	return db_bytes + UINT64_C(2) * WAL_BYTES;
}
