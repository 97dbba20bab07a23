/* node_preflight.c - check that a node's files can work on this host. */
#include <dirent.h>
#include <netdb.h>

#include "agent/node/node_setup.h"
#include "agent/system/containerd.h"
#include "agent/system/systemd.h"
#include "backup/query/kube_minor.h"
#include "cluster/cri/cri.h"
#include "cluster/kube/node_certs.h"
#include "cluster/plan/node_collect.h"
#include "cluster/rebuild/node_needs.h"
#include "cluster/rebuild/node_start.h"
#include "db/etcd/disk_space.h"
#include "util/base/clock.h"
#include "util/base/shown.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* ---- programs ---- */

static int check_versions(const struct node_needs *n, struct err *e)
{
	const unsigned long kubelet = node_start_minor("kubelet", "--version");

	if (n->minor == 0)
		(void)printf("the kubelet's version was not checked, because "
		             "the API server's image has no version tag\n");
	if (kubelet == 0 || SYSTEMCTL(e, "cat", "kubelet.service") < 0)
		(void)err_set(e, ERR_REFUSED, "the kubelet is not installed as "
		              "a systemd service");
	else if (n->minor != 0 && kubelet != n->minor)
		(void)err_set(e, ERR_REFUSED, "the kubelet has version 1.%lu, "
		              "but the control plane has 1.%lu", kubelet,
		              n->minor);
	else if (node_start_minor("kubeadm", "version") == 0)
		(void)err_set(e, ERR_REFUSED, "kubeadm is not installed");
	else
		return 0;
	return err_hint(e, "install the kubelet and kubeadm packages that "
	                "match %.200s", n->api_image);
}

static int check_path(const char *path, struct err *e)
{
	if (host_ns_has(path))
		return 0;
	(void)err_set(e, ERR_REFUSED, "the kubelet or a static pod needs "
	              "'%.200s', which is neither on the host nor among the "
	              "node files", path);
	return err_hint(e, "create it, or install the service that provides "
	                "it");
}

/* ---- the container runtime ---- */

static int check_image(struct cri *c, const char *image, bool pulls,
                       struct err *e)
{
	bool has = false;

	if (cri_has_image(c, image, &has, e) < 0)
		return -1;
	if (!has && !pulls)
		(void)printf("the image %s is missing; a dry run does not "
		             "test whether it can be pulled\n", image);
	if (has || !pulls || cri_pull_image(c, image, "", "", e) == 0)
		return 0;
	e->kind = ERR_REFUSED;
	(void)err_wrap(e, "the image %.100s is missing and cannot be pulled",
	               image);
	return err_hint(e, "pull or import it on the host");
}

/* With two drivers, the pods start, but are killed again within minutes. */
static int check_cgroups(const struct node_needs *n,
                         const struct json *settings, struct err *e)
{
	if (json_find(settings, "containerd.runtimes") == NULL ||
	    containerd_uses_systemd(settings) == n->uses_systemd_cgroups)
		return 0;
	(void)err_set(e, ERR_REFUSED, "containerd and the kubelet's "
	              "configuration use different cgroup drivers");
	return err_hint(e, "set 'SystemdCgroup = %s' in "
	                "/etc/containerd/config.toml, and restart containerd",
	                n->uses_systemd_cgroups ? "true" : "false");
}

static int check_runtime(const struct node_needs *n, bool pulls, struct err *e)
{
	AUTO_JSON struct json *settings = NULL;
	AUTO(cri_close) struct cri c = CRI_INIT;
	const char *pause;
	int rc;

	if (cri_open(&c, n->runtime, e) < 0 ||
	    cri_settings(&c, &settings, e) < 0) {
		e->kind = ERR_REFUSED;
		(void)err_wrap(e, "the node's container runtime, %.100s, does "
		               "not respond", n->runtime);
		return err_hint(e, "install and start it, with CRI enabled");
	}
	rc = check_cgroups(n, settings, e);
	pause = json_text_at(settings, "sandboxImage");
	if (rc == 0 && pause[0] != '\0')
		rc = check_image(&c, pause, pulls, e);
	for (size_t i = 0; rc == 0 && i < n->images.count; i++)
		rc = check_image(&c, n->images.list[i], pulls, e);
	return rc;
}

/* ---- disks and ports ---- */

static int is_content(const struct dirent *entry)
{
	return entry->d_name[0] != '.' &&
	       strcmp(entry->d_name, "lost+found") != 0;
}

static int check_empty(const char *dir, struct err *e)
{
	struct dirent **names;
	const int count = scandir(dir, &names, is_content, NULL);

	if (count < 0)
		return errno == ENOENT ? 0
		       : err_sys(e, "cannot list '%s'", dir);
	for (int i = 0; i < count; i++)
		free(names[i]);
	free(names);
	if (count == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd's directory '%.100s' is not empty",
	              dir);
	(void)err_hint(e, "if only the node's files were deleted, "
	               NODE_INSPECT_RESTORE_HINT ", which keeps this data");
	return err_hint(e, "otherwise, move its contents elsewhere and keep "
	                "them: they may be newer than any backup; see "
	                "'lifeboat rescue'");
}

static int check_space(const char *dir, uint64_t database_bytes, struct err *e)
{
	const uint64_t needed = disk_space_for_repair(database_bytes);
	char path[PATH_MAX], *slash;
	struct disk_space disk;

	(void)snprintf(path, sizeof(path), "/%.4000s", dir);
	while (!host_ns_has(path) && (slash = strrchr(path, '/')) != NULL)
		*slash = '\0';
	if (disk_space_read(&(struct disk_space_rule){ .bytes = 0 }, path,
	                    &disk, e) < 0)
		return -1;
	if (disk.free_bytes >= needed)
		return 0;
	return err_set(e, ERR_REFUSED, "not enough disk space: %s free for "
	               "'%.200s', but %s needed", SHOWN_BYTES(disk.free_bytes),
	               dir, SHOWN_BYTES(needed));
}

int node_preflight_copy(const struct node_tar *files, struct err *e)
{
	struct node_profile is;
	char path[PATH_MAX];
	struct stat db;

	if (node_profile_read(&is, files, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%.4000s/member/snap/db",
	               is.data_dir);
	return check_space(is.data_dir,
	                   stat(path, &db) == 0 ? (uint64_t)db.st_size : 0, e);
}

static int check_port(const char *address, const char *port, struct err *e)
{
	const struct addrinfo hints = {
		.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM,
	};
	struct addrinfo *a;
	const int on = 1;
	AUTO_FD int fd = -1;
	int rc = 0;

	if (getaddrinfo(address, port, &hints, &a) != 0)
		return err_set(e, ERR_REFUSED, "invalid port '%s'", port);
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, a->ai_addr, a->ai_addrlen) < 0) {
		rc = err_sys(e, "cannot listen on port %s of %s", port,
		             address);
		e->kind = ERR_REFUSED;
	}
	freeaddrinfo(a);
	return rc;
}

/* An interrupted setup has passed these checks, and may have staged data. */
static int check_unused(const struct node_profile *p, uint64_t database_bytes,
                        struct err *e)
{
	if (host_ns_has(NODE_SETUP_BEGUN))
		return 0;
	if (check_empty(p->data_dir, e) < 0 || check_empty(p->wal_dir, e) < 0 ||
	    check_space(p->data_dir, database_bytes, e) < 0 ||
	    check_port(p->address, p->client.port, e) < 0 ||
	    check_port(p->address, p->peer.port, e) < 0)
		return -1;
	return check_port(p->address, p->api_port, e);
}

/* The control plane itself can start without these. */
static void warn_of_network(const struct node_profile *p)
{
	char off[] = "0\n";
	struct err why = ERR_INIT;

	if (!config_is_address(p->endpoint.host) &&
	    HOST_NS_CALL(NULL, &why, "getent", "hosts", "--",
	                 p->endpoint.host) < 0)
		(void)printf("the host cannot resolve the control plane "
		             "endpoint %s; add it to DNS or /etc/hosts\n",
		             p->endpoint.host);
	if (strchr(p->address, ':') == NULL &&
	    file_has_text("/proc/sys/net/ipv4/ip_forward",
	                  &(struct buf){ .data = off, .len = strlen(off) }))
		(void)printf("net.ipv4.ip_forward is 0, but most pod networks "
		             "need it to be 1; set it in /etc/sysctl.d, and "
		             "run 'sysctl --system'\n");
}

/* Keep the first failure in `e`, and print the others. */
static void note(int rc, struct err *why, struct err *e)
{
	if (rc == 0)
		return;
	if (e->kind == ERR_NONE) {
		*e = *why;
		return;
	}
	err_join_hints(why);
	(void)printf("%s\n", why->text);
}

static int check_start(const struct node_tar *files, const struct launch *etcd,
                       const char *source, struct err *e)
{
	struct err why = ERR_INIT;

	note(node_start_etcd(etcd, source, &why), &why, e);
	for (const node_start_check *c = node_start_checks; *c != NULL; c++)
		note((*c)("/", files, &why), &why, e);
	return e->kind == ERR_NONE ? 0 : -1;
}

int node_preflight_run(const struct node_tar *files, uint64_t database_bytes,
                       bool pulls, struct err *e)
{
	AUTO(node_needs_clear) struct node_needs needs = { .minor = 0 };
	AUTO(launch_clear) struct launch etcd = LAUNCH_INIT;
	struct node_profile is;
	struct err why = ERR_INIT;

	if (node_profile_read(&is, files, e) < 0 ||
	    node_needs_read(&needs, files, e) < 0 ||
	    node_inspect_pod(files, "etcd", &etcd, e) < 0)
		return -1;
	*e = why;
	if (database_bytes > 0) {
		note(check_unused(&is, database_bytes, &why), &why, e);
		note(check_versions(&needs, &why), &why, e);
		for (size_t i = 0; i < needs.paths.count; i++)
			note(check_path(needs.paths.list[i], &why), &why, e);
		note(check_runtime(&needs, pulls, &why), &why, e);
	}
	warn_of_network(&is);
	return check_start(files, &etcd, "etcd.yaml", e);
}

/* With a bootstrap token, the kubelet requests a new certificate. */
static int check_kubelet_certificate(struct err *e)
{
	AUTO(node_certs_clear) struct node_certs all = { .count = 0 };
	const int64_t now = clock_wall_ns() / CLOCK_NS;

	if (!host_ns_has(KUBEADM_DIR "bootstrap-kubelet.conf"))
		node_certs_read(&all, "");
	for (struct node_cert *c = all.list; c < all.list + all.count; c++)
		if (c->kind == NODE_CERT_KUBELET &&
		    (c->error[0] != '\0' || c->is.until <= now))
			return err_set(e, ERR_REFUSED, "the kubelet cannot "
			               "start: %s", NODE_CERTS_TEXT(c, now));
	return 0;
}

int node_preflight_own(const struct launch *etcd, const char *source,
                       struct err *e)
{
	AUTO(node_collect_clear) struct node_collect own = NODE_COLLECT_INIT;

	if (check_kubelet_certificate(e) < 0 ||
	    node_collect_run("", &own, e) < 0)
		return -1;
	*e = (struct err)ERR_INIT;
	return check_start(&own.files, etcd, source, e);
}

int node_preflight_images(const struct node_tar *files, bool pulls,
                          struct err *e)
{
	AUTO(node_needs_clear) struct node_needs needs = { .minor = 0 };

	if (node_needs_read(&needs, files, e) < 0 ||
	    node_preflight_run(files, 0, pulls, e) < 0)
		return -1;
	return check_runtime(&needs, pulls, e);
}

void node_preflight_packages(const char *version)
{
	const unsigned minor = kube_minor_read(version);

	if (minor != 0 && node_start_minor("kubelet", "--version") > minor)
		(void)printf("downgrade the package kubelet to %s and restart "
		             "it: it must not be newer than the API server\n",
		             version);
	if (minor != 0 && node_start_minor("kubeadm", "version") > minor)
		(void)printf("downgrade the package kubeadm to %s, unless you "
		             "repeat the upgrade next\n", version);
}
