/* cmd_certs.c - the "certs" command and its subcommands. */
#include "agent/onhost/commands.h"

#include <glob.h>
#include <sys/mount.h>

#include "agent/node/static_pod.h"
#include "agent/system/systemd.h"
#include "cluster/config/config.h"
#include "cluster/config/kubeadm.h"
#include "cluster/kube/node_certs.h"
#include "cluster/plan/node_collect.h"
#include "cluster/rebuild/client_cert.h"
#include "cluster/rebuild/node_start.h"
#include "db/distro/distro.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"

#define STAGE "/tmp/"                   /* a tmpfs that only we see */
#define DAEMON "lifeboat-snapshotd"

static int list(const struct buf *, struct buf *out, struct err *e)
{
	AUTO(node_certs_clear) struct node_certs all = { .count = 0 };
	struct jsonout o = JSONOUT_INIT(out, 0);
	struct distro_etcd etcd;

	node_certs_read(&all, "");
	/* kubeadm's files are listed even if etcd's manifest is invalid. */
	if (distro_find("/", &etcd, e) == 1) {
		node_certs_add(&all, etcd.cacert);
		node_certs_add(&all, etcd.server_cert);
		node_certs_add(&all, etcd.peer_cert);
		node_certs_add(&all, etcd.api_cert);
	}
	if (all.count == 0)
		return err_set(e, ERR_MISSING, "no certificates found in "
		               KUBEADM_DIR);
	node_certs_put(&all, &o, NULL);
	return 0;
}

/* kubeadm overwrites files in place, so it gets a copy of them.  kubespray
 * configures the directory "ssl". */
static int stage(const struct node_certs *all, struct node_certs *out,
                 struct err *e)
{
	if (host_ns_unshare(e) < 0)
		return -1;
	if (mount("none", STAGE, "tmpfs", 0, "mode=700") < 0)
		return err_sys(e, "cannot mount a tmpfs for kubeadm");
	if (HOST_NS_CALL(NULL, e, "cp", "-RL", (KUBEADM_PKI "."),
	                 (STAGE "pki")) < 0 ||
	    HOST_NS_CALL(NULL, e, "ln", "-s", "pki", (STAGE "ssl")) < 0)
		return -1;
	for (size_t i = 0; i < all->count; i++)
		if (str_has_suffix(all->list[i].path, ".conf") &&
		    HOST_NS_CALL(NULL, e, "cp", all->list[i].path, STAGE) < 0)
			return -1;
	if (mount(STAGE, KUBEADM_DIR, NULL, MS_BIND, NULL) < 0)
		return err_sys(e, "cannot hide " KUBEADM_DIR " from kubeadm");
	if (HOST_NS_CALL(NULL, e, "kubeadm", "certs", "renew", "all") < 0)
		return -1;
	node_certs_read(out, "");
	if (umount2(KUBEADM_DIR, MNT_DETACH) < 0)
		return err_sys(e, "cannot unmount the copy of " KUBEADM_DIR);
	return 0;
}

/* Copy the file `name` between two directories, with the mode and owner that it
 * has in kubeadm's. */
static int copy(const char *from, const char *to, const char *name,
                struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char path[PATH_MAX], real[PATH_MAX];
	struct stat st;

	(void)snprintf(path, sizeof(path), KUBEADM_DIR "%s", name);
	if (stat(path, &st) < 0)
		return err_sys(e, "cannot read '%s'", path);
	(void)snprintf(path, sizeof(path), "%s%s", from, name);
	if (file_read(path, &text, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s%s", to, name);
	return host_ns_write(realpath(path, real) != NULL ? real : path, &st,
	                     &text, true, e);
}

/* If this is killed between a certificate and its key, the next run replaces
 * both: kubeadm does not read the old key. */
static int copy_all(const struct node_certs *all, const char *from,
                    const char *to, struct err *e)
{
	char key[sizeof(all->list[0].path) + 4];

	for (size_t i = 0; i < all->count; i++) {
		const char *name = all->list[i].path + strlen(KUBEADM_DIR);

		if (all->list[i].kind != NODE_CERT_KUBEADM)
			continue;
		(void)snprintf(key, sizeof(key), "%.*s.key",
		               (int)strcspn(name, "."), name);
		if (copy(from, to, name, e) < 0 ||
		    (str_has_suffix(name, ".crt") &&
		     copy(from, to, key, e) < 0))
			return -1;
	}
	return 0;
}

static int renew(const struct buf *kept, struct buf *out, struct err *e)
{
	AUTO(node_certs_clear) struct node_certs old = { .count = 0 };
	AUTO(node_certs_clear) struct node_certs new = { .count = 0 };
	struct jsonout o = JSONOUT_INIT(out, 0);

	node_certs_read(&old, "");
	if (stage(&old, &new, e) < 0)
		return -1;
	node_certs_put(&new, &o, NULL);
	if (kept->len == 0)
		return 0;
	if (copy_all(&old, KUBEADM_DIR, kept->data, e) < 0)
		return -1;
	return copy_all(&old, STAGE, KUBEADM_DIR, e);
}

static int sign(const struct buf *pem, struct buf *out, struct err *e)
{
	AUTO(cert_pair_clear) struct cert_pair ca = CERT_PAIR_INIT;

	if (file_read(KUBEADM_PKI "ca.crt", &ca.cert, e) < 0 ||
	    file_read(KUBEADM_PKI "ca.key", &ca.key, e) < 0)
		return -1;
	return client_cert_sign(pem, &ca, clock_wall_ns() / CLOCK_NS, out, e);
}

static int kubelet(const struct buf *pem, struct buf *, struct err *e)
{
	return client_cert_replace(KUBEADM_DIR "kubelet.conf", pem, e);
}

static int startable(const struct buf *, struct buf *, struct err *e)
{
	AUTO(node_collect_clear) struct node_collect own = NODE_COLLECT_INIT;

	if (node_collect_run("", &own, e) < 0)
		return -1;
	return node_start_kubelet("/", &own.files, e);
}

static int await_etcd(const struct buf *, struct buf *, struct err *e)
{
	return host_ns_has(DISTRO_MANIFESTS "etcd.yaml")
	       ? static_pod_wait("etcd", e) : 0;
}

/* kube-vip, for example, mounts admin.conf or super-admin.conf.  The kubelet
 * also ignores a file that it cannot parse. */
static int restart_admin_pod(const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	const struct yaml_notes quiet = { .report = NULL };
	const struct yaml_node *root;
	AUTO_YAML struct yaml *pod = NULL;

	if (file_read(path, &text, e) < 0 || text.len == 0 ||
	    strstr(text.data, "admin.conf") == NULL ||
	    yaml_read_loose(&pod, path, &quiet, e) < 0)
		return 0;
	root = yaml_root(pod);
	if (strcmp(config_text_in(yaml_get(root, "metadata"), "namespace", ""),
	           "kube-system") != 0)
		return 0;
	return static_pod_restart(config_text_in(yaml_first(yaml_get(root,
	                                                             "spec"),
	                                                    "containers"),
	                                         "name", ""), e);
}

/* The daemon may be in a long back-off.  One that was stopped stays so. */
static int restart_clients(const struct buf *, struct buf *, struct err *e)
{
	AUTO(globfree) glob_t all = { .gl_pathc = 0 };

	(void)glob(DISTRO_MANIFESTS "*", 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++)
		if (restart_admin_pod(all.gl_pathv[i], e) < 0)
			return -1;
	if (!systemd_is_active(DAEMON) && SYSTEMCTL(e, "is-failed", DAEMON) < 0)
		return 0;
	return SYSTEMCTL(e, "restart", DAEMON);
}

int cmd_certs_run(int argc, char **argv, struct err *e)
{
	static const struct {
		const char *name;
		int (*run)(const struct buf *word, struct buf *out,
		           struct err *e);
	} verbs[] = {
		{ "list", list }, { "renew", renew }, { "sign", sign },
		{ "kubelet", kubelet }, { "await-etcd", await_etcd },
		{ "restart-clients", restart_clients },
		{ "startable", startable },
	};
	AUTO(buf_close) struct buf word = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf out = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&word, argc > 1 ? argv[1] : "");
	for (size_t i = 0; argc > 0 && i < COUNT(verbs); i++) {
		if (strcmp(argv[0], verbs[i].name) != 0)
			continue;
		if (buf_check(&word, e) < 0 || host_ns_enter(e) < 0 ||
		    verbs[i].run(&word, &out, e) < 0)
			return -1;
		return cmd_print(&out, e);
	}
	return err_set(e, ERR_USAGE, "unknown certs subcommand");
}
