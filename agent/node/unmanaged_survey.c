/* unmanaged_survey.c - collect a host's settings, members and certificates. */
#include "agent/node/unmanaged_survey.h"

#include "agent/node/node_setup.h"
#include "agent/node/unmanaged_pod.h"
#include "agent/node/unmanaged_unit.h"
#include "agent/system/host_ns.h"
#include "backup/source/location.h"
#include "cluster/config/kubeadm.h"
#include "cluster/kube/kubeconfig_in.h"
#include "db/bolt/live_bucket.h"
#include "db/distro/launch_read.h"
#include "db/mvcc/stored_members.h"
#include "db/raft/raft_roles.h"
#include "util/base/base64.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* ---- certificates and keys ---- */

/* With `base64`, the file has the data that a kubeconfig embeds. */
static int put_file(struct jsonout *o, const char *key, const char *path,
                    bool base64, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(file_wipe) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	const struct buf *out = base64 ? &pem : &text;
	unsigned char *room;

	if (path[0] == '\0')
		return 0;
	if (file_read(path, &text, e) < 0)
		return -1;
	if (text.len == 0)
		return err_set(e, ERR_REFUSED, "'%.200s' is empty", path);
	if (base64 &&
	    ((room = buf_reserve(&pem, text.len)) == NULL ||
	     !base64_decode(text.data, strcspn(text.data, "="), room, text.len,
	                    &pem.len)))
		return err_set(e, ERR_CORRUPT,
		               "cannot decode the base64 data for '%s'", key);
	jsonout_text(o, key, out->data, out->len);
	return 0;
}

static int put_pem(struct jsonout *o, const char *key,
                   const struct kubeconfig_in_pem *pem, struct err *e)
{
	return put_file(o, key, pem->path, pem->data.fd >= 0, e);
}

static int put_admin(struct jsonout *o, struct err *e)
{
	static const char path[] = KUBEADM_DIR "admin.conf";
	struct kubeconfig_in k;
	int rc;

	if (!host_ns_has(path))
		return 0;
	rc = kubeconfig_in_read(&k, path, NULL, e);
	jsonout_object(o, "admin");
	if (rc == 0 && (put_pem(o, "ca", &k.ca, e) < 0 ||
	                put_pem(o, "cert", &k.cert, e) < 0 ||
	                put_pem(o, "key", &k.key, e) < 0))
		rc = -1;
	jsonout_end(o);
	kubeconfig_in_close(&k);
	return rc;
}

static int put_kubeconfig_cert(struct jsonout *o, const char *path,
                               struct err *e)
{
	struct kubeconfig_in k;
	int rc;

	if (!host_ns_has(path))
		return 0;
	rc = kubeconfig_in_read(&k, path, NULL, e);
	if (rc == 0)
		rc = put_pem(o, path, &k.cert, e);
	kubeconfig_in_close(&k);
	return rc;
}

static void add_path(struct strvec *paths, const char *path)
{
	if (path[0] != '\0' && !strvec_has(paths, path))
		strvec_add(paths, "%s", path);
}

static int put_certificates(struct jsonout *o, const struct distro_etcd *etcd,
                            const struct launch *api, struct err *e)
{
	static const char *const flags[] = {
		"tls-cert-file", "client-ca-file", "etcd-certfile", NULL,
	};
	static const char *const kubeconfigs[] = {
		KUBEADM_DIR "admin.conf", KUBEADM_DIR "controller-manager.conf",
		KUBEADM_DIR "scheduler.conf", NULL,
	};
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;
	char path[PATH_MAX];
	int rc;

	add_path(&paths, etcd->cacert);
	add_path(&paths, etcd->server_cert);
	add_path(&paths, etcd->peer_cert);
	add_path(&paths, etcd->cert);
	for (size_t i = 0; flags[i] != NULL; i++) {
		const char *named = launch_flag(api, flags[i]);

		if (named != NULL && launch_host_path(api, named, path))
			add_path(&paths, path);
	}
	rc = strvec_check(&paths, e);
	jsonout_object(o, "certificates");
	for (size_t i = 0; rc == 0 && i < paths.count; i++)
		rc = put_file(o, paths.list[i], paths.list[i], false, e);
	for (size_t i = 0; rc == 0 && api->args.count > 0 &&
	     kubeconfigs[i] != NULL; i++)
		rc = put_kubeconfig_cert(o, kubeconfigs[i], e);
	jsonout_end(o);
	return rc;
}

/* ---- etcd ---- */

static bool is_true(const char *value)
{
	static const char *const words[] = {
		"1", "t", "T", "true", "TRUE", "True", NULL,
	};

	return value != NULL && str_is_one_of(value, words);
}

bool unmanaged_survey_forces_new_cluster(const struct launch *l)
{
	return strvec_has(&l->args, "--force-new-cluster") ||
	       strvec_has(&l->args, "-force-new-cluster") ||
	       is_true(launch_setting(l, "force-new-cluster"));
}

/* Damaged data is what a restore repairs, so it is only reported. */
static void put_data(struct jsonout *o, const struct unmanaged_etcd *etcd)
{
	AUTO(buf_close) struct buf members = BUF_INIT(BUF_MAX_TEXT);
	AUTO(raft_roles_close) struct raft_roles roles = { .file.len = 0 };
	AUTO(raft_log_close) struct raft_log log = RAFT_LOG_INIT;
	struct err why = ERR_INIT;
	char path[PATH_MAX];
	AUTO_FD int fd = -1;

	unmanaged_etcd_database(etcd, path);
	if (file_open(path, &fd, &why) == 0 &&
	    live_bucket_copy(&fd, "members", &why) == 0 &&
	    stored_members_read(fd, &members, &why) == 0)
		jsonout_str(o, "members", members.data);
	else if (why.kind != ERR_MISSING)
		jsonout_str(o, "membersError", ERR_TEXT(&why));
	/* Without the ID, the member lists identify the cluster. */
	unmanaged_etcd_wal(etcd, path);
	(void)!raft_log_read(&log, path, ".wal", &why);
	jsonout_hex(o, "clusterId", log.cluster_id);
	(void)snprintf(path, sizeof(path), "%.3000s/member/snap", etcd->data);
	if (raft_roles_read(&roles, path, &why) == 0)
		jsonout_u64(o, "voters", raft_roles_count(&roles, &log));
}

static int put_etcd(struct jsonout *o, const struct unmanaged_etcd *etcd,
                    struct err *e)
{
	const struct distro_etcd *found = &etcd->found;
	const struct launch *l = &etcd->launch;

	jsonout_object(o, "etcd");
	jsonout_str(o, "source", found->source);
	jsonout_str(o, "name", found->name);
	jsonout_str(o, "peerUrls",
	            launch_setting(l, "initial-advertise-peer-urls"));
	jsonout_str(o, "clientUrls",
	            launch_setting(l, "advertise-client-urls"));
	jsonout_str(o, "initialCluster", launch_setting(l, "initial-cluster"));
	jsonout_bool(o, "forceNewCluster",
	             unmanaged_survey_forces_new_cluster(l));
	put_data(o, etcd);
	if (put_file(o, "ca", found->cacert, false, e) < 0 ||
	    put_file(o, "cert", found->cert, false, e) < 0 ||
	    put_file(o, "key", found->key, false, e) < 0)
		return -1;
	jsonout_end(o);
	return 0;
}

/* ---- Kubernetes ---- */

/* An unreadable file must not prevent a restore, so it is only reported. */
static void put_encryption(struct jsonout *o, const struct launch *api)
{
	const char *named = launch_flag(api, "encryption-provider-config");
	struct err why = ERR_INIT;
	char path[PATH_MAX];

	if (named == NULL || named[0] == '\0')
		return;
	if (!launch_host_path(api, named, path)) {
		jsonout_fmt(o, "encryptionError", "'%.200s' is not mounted "
		            "from the host", named);
		return;
	}
	jsonout_str(o, "encryptionPath", path);
	if (put_file(o, "encryption", path, false, &why) < 0)
		jsonout_str(o, "encryptionError", ERR_TEXT(&why));
}

static int put_api(struct jsonout *o, const struct launch *api, struct err *e)
{
	jsonout_object(o, "api");
	jsonout_str(o, "bindAddress", launch_flag(api, "bind-address"));
	jsonout_str(o, "port", launch_flag(api, "secure-port"));
	jsonout_str(o, "address", launch_flag(api, "advertise-address"));
	jsonout_str(o, "etcdServers", launch_flag(api, "etcd-servers"));
	put_encryption(o, api);
	jsonout_end(o);
	return put_admin(o, e);
}

bool unmanaged_survey_has_kubelet(void)
{
	return host_ns_has(KUBEADM_DIR "kubelet.conf");
}

bool unmanaged_survey_has_stopped(void)
{
	for (size_t i = 0; node_inspect_pods[i] != NULL; i++)
		if (unmanaged_pod_is_stopped(node_inspect_pods[i]))
			return true;
	return unmanaged_unit_is_stopped();
}

/* ---- the backup daemon ---- */

int unmanaged_survey_daemon(char program[PATH_MAX], char config[PATH_MAX],
                            struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	int found = launch_read_unit(&l, "/", "lifeboat-snapshotd", program, e);
	const char *named = launch_flag(&l, "config");

	if (found == 1 && l.args.count == 0)
		found = 0;
	if (found == 1)
		(void)snprintf(program, PATH_MAX, "%s", l.args.list[0]);
	(void)snprintf(config, PATH_MAX, "%s",
	               named != NULL ? named : LOCATION_CONFIG);
	return found;
}

int unmanaged_survey_snapshot_dir(char out[PATH_MAX], struct err *e)
{
	char program[PATH_MAX], config[PATH_MAX];
	const char *dir = LOCATION_DIR;
	AUTO_YAML struct yaml *settings = NULL;

	if (unmanaged_survey_daemon(program, config, e) < 0 ||
	    (host_ns_has(config) && yaml_read(&settings, config, e) < 0))
		return -1;
	if (settings != NULL)
		dir = config_text_in(yaml_root(settings), "dir", dir);
	if (realpath(dir, out) != NULL)
		return 0;
	out[0] = '\0';
	return errno == ENOENT ? 0 : err_sys(e, "cannot resolve '%s'", dir);
}

static int put_daemon(struct jsonout *o, struct err *e)
{
	char program[PATH_MAX], config[PATH_MAX];
	const int found = unmanaged_survey_daemon(program, config, e);

	jsonout_bool(o, "daemon", found == 1);
	return found < 0 ? -1 : 0;
}

int unmanaged_survey_put(struct jsonout *o, const struct unmanaged_etcd *etcd,
                         struct err *e)
{
	static const char ca[] = KUBEADM_PKI "ca.crt";
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	char path[PATH_MAX], name[256] = "";

	if (unmanaged_pod_check_unique(e) < 0)
		return -1;
	if (unmanaged_pod_manifest("kube-apiserver", path) &&
	    (launch_read_pod(&api, "/", path, "kube-apiserver", e) < 0 ||
	     launch_check(&api, e) < 0))
		return -1;
	(void)gethostname(name, sizeof(name) - 1);
	jsonout_object(o, NULL);
	jsonout_str(o, "hostname", name);
	jsonout_bool(o, "kubelet", unmanaged_survey_has_kubelet());
	jsonout_bool(o, "stopped", unmanaged_survey_has_stopped());
	if ((etcd->exists && put_etcd(o, etcd, e) < 0) ||
	    (api.args.count > 0 && put_api(o, &api, e) < 0) ||
	    (host_ns_has(ca) && put_file(o, "clusterCa", ca, false, e) < 0) ||
	    put_certificates(o, &etcd->found, &api, e) < 0 ||
	    put_daemon(o, e) < 0 || node_facts_put_record(o, e) < 0)
		return -1;
	jsonout_end(o);
	return 0;
}
