/* diagnosis_select.c - chooses the data directories and the endpoints to
 * examine: those on the command line, or those of this host's etcd. */
#include <err.h>

#include "db/distro/local_member.h"
#include "db/raft/raft_files.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

static char *unless_empty(char *text)
{
	return text[0] != '\0' ? text : NULL;
}

static int add_local_member(struct diagnosis *d, struct distro_etcd *found,
                            struct err *e)
{
	struct diagnosis_member *m;

	d->distribution = found->distribution;
	d->has_hidden_manifest = strstr(found->source, DISTRO_STOPPED) != NULL;
	if (found->data_dir[0] == '\0')
		return 0;
	m = diagnosis_add_member(d, e);
	if (m == NULL)
		return -1;
	str_copy_upto(m->name, sizeof(m->name), found->name,
	              strlen(found->name));
	m->dir = found->data_dir;
	m->wal_dir = unless_empty(found->wal_dir);
	return 0;
}

/* Data that has outlasted its configuration may be newer than any backup. */
static int explain_no_etcd(struct err *e)
{
	const char *root = distro_root(NULL);
	char member[PATH_MAX] = "";

	if (root != NULL)
		rooted_path(root, "/var/lib/etcd/member", member);
	(void)err_set(e, ERR_MISSING, "no etcd was found on this host");
	if (access(member, F_OK) == 0 || errno == EACCES) {
		(void)err_hint(e, "the host may still have etcd's data; run "
		               "'lifeboat doctor /var/lib/etcd' there as root");
	} else {
		(void)err_hint(e, "run it as root on an etcd or control plane "
		               "node, or name those nodes with --ssh");
		(void)err_hint(e, "if all control plane nodes of a kubeadm "
		               "cluster are lost, run '" DIAGNOSIS_REBUILD
		               "'; see rebuild.md in the manual");
		(void)err_hint(e, "if the other members have quorum, run '"
		               DIAGNOSIS_REPLACE "THIS_HOST'");
	}
	return err_hint(e, "to examine another etcd, give a data directory, "
	                "--endpoints, or a cluster.yml with --cluster");
}

/* Without etcd's configuration, only kubeadm's default directory is known. */
static int add_leftover_data(struct diagnosis *d, struct distro_etcd *found,
                             struct err *e)
{
	const bool has_data = access("/var/lib/etcd/member", F_OK) == 0;

	if (!d->has_node && has_data)
		diagnosis_add(d, NULL, CAUSE_FILES, "the host has etcd's data, "
		              "but no configuration");
	else if (!d->has_node)
		diagnosis_add(d, NULL, CAUSE_EMPTY, "the host has no node "
		              "files, and no data in /var/lib/etcd; if it is "
		              "elsewhere, run 'lifeboat restore files'");
	if (!has_data || diagnosis_find(d, CAUSE_FILES) == NULL)
		return 0;
	*found = (struct distro_etcd){
		.distribution = "kubeadm", .data_dir = "/var/lib/etcd",
	};
	return add_local_member(d, found, e);
}

/* An etcd that is not discovered may still be the one that the daemon saves. */
static int use_configured(struct diagnosis *d, struct err *e)
{
	struct err why = ERR_INIT;

	if (etcd_config_apply(&d->config, cli_typed(d->cli, "config"), d->cli,
	                      &d->etcd, &why) < 0)
		warnx("warning: %s", ERR_TEXT(&why));
	if (d->etcd.endpoints == NULL)
		return explain_no_etcd(e);
	warnx("using the endpoints of snapshotd.yml");
	return 0;
}

/* Return 1 if `found` has usable settings. */
static int discover(struct diagnosis *d, struct distro_etcd *found,
                    struct err *e)
{
	const int rc = distro_find(NULL, found, e);
	struct err why = ERR_INIT;
	/* As for `member replace`, the kubelet's other files do not count. */
	const bool is_empty = rc == 0 && access("/var/lib/etcd/member", F_OK) &&
		access("/etc/kubernetes/kubelet.conf", F_OK) &&
		access(DISTRO_MANIFESTS "kube-apiserver.yaml", F_OK);
	bool is_broken;

	if (!is_empty &&
	    diagnosis_node(d, rc == 1 ? found->distribution : "kubeadm",
	                   &why) < 0)
		return err_from(e, why.kind, &why, "cannot check this node");
	is_broken = diagnosis_find(d, CAUSE_FILES) != NULL ||
	            (rc < 0 && diagnosis_find(d, CAUSE_COMPONENT) != NULL);
	if ((rc <= 0 && is_broken) || (rc == 0 && d->is_host_report))
		return add_leftover_data(d, found, e);
	if (rc == 0)
		return use_configured(d, e);
	if (rc < 0 || distro_check_access(found, e) < 0)
		return is_broken ? add_local_member(d, found, e) : -1;
	d->etcd.endpoints = found->endpoint;
	d->etcd.cacert = unless_empty(found->cacert);
	d->etcd.cert = unless_empty(found->cert);
	d->etcd.key = unless_empty(found->key);
	return add_local_member(d, found, e) < 0 ? -1 : 1;
}

/* A shell profile often exports the variable, so it does not mean that only the
 * endpoints are of interest.  Return 1 if it names the etcd of this host. */
static int discover_named(struct diagnosis *d, struct distro_etcd *found,
                          struct err *e)
{
	const char *variable = env_get("ETCDCTL_ENDPOINTS");
	struct err why = ERR_INIT;
	bool named;
	int rc;

	if (variable == NULL || strcmp(variable, d->etcd.endpoints) != 0)
		return 0;
	rc = local_member_find(NULL, variable, found, &named, &why);
	if (named && diagnosis_node(d, found->distribution, e) < 0)
		return -1;
	if (named)
		return add_local_member(d, found, e) < 0 ? -1 : 1;
	if (rc != 0)
		warnx("warning: this host's etcd files are not examined: %s",
		      rc < 0 ? ERR_TEXT(&why) : "ETCDCTL_ENDPOINTS names other "
		      "addresses; unset it to examine them");
	return 0;
}

static int add_wal_directory(struct diagnosis *d, const char *dir,
                             struct err *e)
{
	const size_t count = d->member_count;

	if (count == 0 || d->members[count - 1].wal_dir != NULL) {
		(void)err_set(e, ERR_USAGE, "the WAL directory '%.300s' has no "
		              "data directory", dir);
		return err_hint(e, "give each WAL directory directly after its "
		                "data directory");
	}
	d->members[count - 1].wal_dir = dir;
	return 0;
}

static int add_directory(struct diagnosis *d, const struct diagnosis_flags *s,
                         const char *dir, struct err *e)
{
	struct diagnosis_member *m;
	struct stat st;

	if (stat(dir, &st) < 0)
		return errno == ENOENT
		       ? err_set(e, ERR_MISSING, "data directory '%.300s' does "
		                 "not exist", dir)
		       : err_sys(e, "cannot stat '%.300s'", dir);
	if (!S_ISDIR(st.st_mode)) {
		(void)err_set(e, ERR_USAGE, "'%.300s' is not a directory", dir);
		return err_hint(e, "unpack an archive of a data directory "
		                "first; use --cluster for a cluster.yml, and "
		                "'lifeboat snapshot verify' for a snapshot");
	}
	if (raft_files_has_wal(dir))
		return add_wal_directory(d, dir, e);
	m = diagnosis_add_member(d, e);
	if (m == NULL)
		return -1;
	m->dir = dir;
	m->wal_dir = s->wal_dir;
	return 0;
}

/* If a directory without a WAL belongs to this host's etcd, its configuration
 * shows where the WAL is.  If the search fails, the WAL is reported as missing,
 * with a reference to --wal-dir. */
static void find_wal_directory(struct diagnosis_member *m,
                               struct distro_etcd *found)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;
	struct distro_etcd local;

	if (m->wal_dir != NULL ||
	    diagnosis_files_paths(m, &paths, &ignored) < 0 ||
	    raft_files_has_wal(paths.wal) ||
	    distro_find(NULL, &local, &ignored) != 1 ||
	    !file_is_same(m->dir, local.data_dir))
		return;
	*found = local;
	m->wal_dir = unless_empty(found->wal_dir);
}

int diagnosis_select(struct diagnosis *d, const struct diagnosis_flags *s,
                     char *const *dirs, size_t count, struct distro_etcd *found,
                     struct err *e)
{
	int discovers = d->is_host_report ||
	                (count == 0 && s->etcd.endpoints == NULL);

	d->etcd = s->etcd;
	if (s->wal_dir != NULL && count != 1) {
		(void)err_set(e, ERR_USAGE, "--wal-dir needs exactly one data "
		              "directory");
		return err_hint(e, "for several members, give each WAL "
		                "directory directly after its data directory");
	}
	if (discovers)
		discovers = discover(d, found, e);
	else if (count == 0)
		discovers = discover_named(d, found, e);
	if (discovers < 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		if (add_directory(d, s, dirs[i], e) < 0)
			return -1;
	for (size_t i = 0; count > 0 && i < d->member_count; i++)
		find_wal_directory(&d->members[i], found);
	return discovers;
}
