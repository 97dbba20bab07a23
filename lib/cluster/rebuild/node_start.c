/* node_start.c - find what keeps a node's components from starting. */
#include "cluster/rebuild/node_start.h"

#include <net/if.h>
#include <netdb.h>
#include <sys/un.h>

#include "cluster/preflight/preflight_kubeadm.h"
#include "cluster/rebuild/word_map.h"
#include "db/distro/distro.h"
#include "db/distro/launch_read.h"
#include "util/base/proc.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

/* ---- addresses ---- */

/* Unlike the list of interfaces, binding to a free port accounts for wildcards
 * and ip_nonlocal_bind.  The servers accept no host name except localhost. */
static int check_address(const char *host, const char *source,
                         const char *setting, struct err *e)
{
	const struct addrinfo hints = {
		.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM,
	};
	struct addrinfo *a;
	AUTO_FD int fd = -1;
	bool is_missing;

	if (host == NULL || getaddrinfo(host, NULL, &hints, &a) != 0)
		return 0;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	is_missing = fd >= 0 && bind(fd, a->ai_addr, a->ai_addrlen) < 0 &&
	             errno == EADDRNOTAVAIL;
	freeaddrinfo(a);
	if (!is_missing)
		return 0;
	return err_set(e, ERR_REFUSED, "this host does not have the address "
	               "%s, which '%.250s' sets in %s", host, source, setting);
}

int node_start_etcd(const struct launch *etcd, const char *source,
                    struct err *e)
{
	static const char *const settings[] = {
		"listen-peer-urls", "listen-client-urls",
		"listen-client-http-urls", "listen-metrics-urls", NULL,
	};
	struct url_list_item url;

	for (const char *const *name = settings; *name != NULL; name++)
		for (const char *at = launch_setting(etcd, *name);
		     url_list_next(&at, &url);)
			if (check_address(url.host, source, *name, e) < 0)
				return -1;
	return 0;
}

/* ---- the kubelet ---- */

unsigned long node_start_minor(const char *program, const char *option)
{
	const char *const argv[] = { program, option, NULL };
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);
	AUTO(proc_stop) struct proc p = PROC_INIT;
	struct err missing = ERR_INIT;
	const char *at;

	if (proc_start(&p, argv, &missing) == 0 &&
	    proc_wait(&p, program, WAIT_PROGRAM, &missing) == 0)
		proc_output(&p, &output);
	at = output.len > 0 ? strstr(output.data, "v1.") : NULL;
	return at != NULL ? strtoul(at + 3, NULL, 10) : 0;
}

/* These settings are true by default.  --config-dir may override them. */
static bool is_on(const struct launch *l, const char *flag,
                  const struct yaml *config, const char *key)
{
	const char *value = launch_flag(l, flag);

	if (value == NULL && launch_flag(l, "config-dir") == NULL)
		value = config_text_in(yaml_root(config), key, "true");
	return value != NULL && strcasecmp(value, "true") == 0;
}

/* The kubelet reads this file, in which a container may hide its host's swap.
 * The first line has the titles. */
static bool has_swap(const char *root)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err unknown = ERR_INIT;
	char path[PATH_MAX];

	rooted_path(root, "/proc/swaps", path);
	return file_read(path, &text, &unknown) == 0 && text.len > 0 &&
	       strcspn(text.data, "\n") + 1 < text.len;
}

static int check_platform(const char *root, const struct launch *l,
                          const struct yaml *config, struct err *e)
{
	char program[PATH_MAX];

	if (is_on(l, "fail-swap-on", config, "failSwapOn") && has_swap(root)) {
		(void)err_set(e, ERR_REFUSED, "the host uses swap, which the "
		              "kubelet's configuration forbids");
		return err_hint(e, "run 'swapoff -a', and remove the swap "
		                "space from /etc/fstab");
	}
	rooted_path(root, l->args.list[0], program);
	if (!is_on(l, "fail-cgroupv1", config, "failCgroupV1") ||
	    launch_read_exists(root, "/sys/fs/cgroup/memory/tasks", e) != 1 ||
	    !str_has_suffix(program, "/kubelet") ||
	    node_start_minor(program, "--version") < PREFLIGHT_KUBEADM_CGROUP2)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the host uses cgroup v1, on which this "
	              "version of the kubelet does not start");
	return err_hint(e, "boot it with systemd.unified_cgroup_hierarchy=1");
}

int node_start_kubelet(const char *root, const struct node_tar *files,
                       struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	AUTO_YAML struct yaml *config = NULL;
	char unit[PATH_MAX];
	const char *path;
	int rc;

	if (node_tar_find(files, KUBEADM_DIR "kubelet.conf") == NULL)
		return 0;
	rc = launch_read_unit(&l, root, "kubelet", unit, e);
	if (rc == 0)
		return err_set(e, ERR_REFUSED, "kubelet.service is masked or "
		               "not installed");
	node_inspect_kubelet_flags(&l, files);
	if (rc < 0 || launch_check(&l, e) < 0)
		return -1;
	path = launch_flag(&l, "config");
	/* A file in an unusual directory is not among the node files. */
	if (path == NULL || (node_tar_find(files, path) == NULL &&
	                     launch_read_exists(root, path, e) != 0))
		return 0;
	if (node_profile_yaml(&config, files, path, e) < 0)
		return err_from(e, ERR_REFUSED, e, "the kubelet cannot start");
	return check_platform(root, &l, config, e);
}

/* ---- the API server ---- */

/* A plugin that is a static pod starts together with the API server. */
static bool is_mounted_by_plugin(const struct node_tar *files, const char *path)
{
	char directory[PATH_MAX];

	str_copy_upto(directory, sizeof(directory), path,
	              (size_t)(strrchr(path, '/') - path));
	for (size_t i = 0; i < files->count; i++) {
		const struct node_tar_file *f = &files->list[i];
		const char *name = node_profile_manifest_name(files, f);

		if (name != NULL && strcmp(name, "kube-apiserver.yaml") != 0 &&
		    word_map_occurs(&f->data, directory))
			return true;
	}
	return false;
}

static bool is_dead_socket(const char *root, const char *path)
{
	AUTO_FD int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC |
	                        SOCK_NONBLOCK, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	char local[PATH_MAX];

	if (fd < 0)
		return false;
	rooted_path(root, path, local);
	str_copy_upto(to.sun_path, sizeof(to.sun_path), local, strlen(local));
	return connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0 &&
	       (errno == ENOENT || errno == ECONNREFUSED);
}

/* Check the providers in and below `n`.  "/@" begins an abstract socket. */
static int check_kms(const char *root, const struct node_tar *files,
                     const struct launch *api, const struct yaml_node *n,
                     struct err *e)
{
	const char *named = str_skip_prefix(
		config_text_in(yaml_get(n, "kms"), "endpoint", ""), "unix://");
	char path[PATH_MAX];

	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		if (check_kms(root, files, api, i, e) < 0)
			return -1;
	if (named == NULL || str_has_prefix(named, "/@") ||
	    !launch_host_path(api, named, path) ||
	    is_mounted_by_plugin(files, path) || !is_dead_socket(root, path))
		return 0;
	(void)err_set(e, ERR_REFUSED, "the API server needs a KMS plugin at "
	              "'%.200s', but nothing listens on that socket", path);
	return err_hint(e, "install and start the plugin on this host");
}

/* A sidecar may be the plugin, and stops together with the API server. */
static bool has_sidecar(const struct node_tar *files)
{
	struct err unusable = ERR_INIT;
	const struct yaml_node *first;
	AUTO_YAML struct yaml *pod = NULL;

	if (node_profile_yaml(&pod, files, DISTRO_MANIFESTS
	                      "kube-apiserver.yaml", &unusable) < 0)
		return false;
	first = yaml_first(yaml_get(yaml_root(pod), "spec"), "containers");
	return first != NULL && first->next != NULL;
}

static int check_api_server(const char *root, const struct node_tar *files,
                            struct err *e)
{
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	struct err unusable = ERR_INIT; /* other checks report such files */
	AUTO_YAML struct yaml *keys = NULL;
	char path[PATH_MAX];
	const char *named;
	int rc;

	if (node_inspect_pod(files, "kube-apiserver", &api, &unusable) != 1)
		return 0;
	rc = check_address(launch_flag(&api, "bind-address"),
	                   "kube-apiserver.yaml", "bind-address", e);
	named = launch_flag(&api, "encryption-provider-config");
	if (rc == 0 && named != NULL && launch_host_path(&api, named, path) &&
	    !has_sidecar(files) &&
	    node_profile_yaml(&keys, files, path, &unusable) == 0)
		rc = check_kms(root, files, &api, yaml_root(keys), e);
	return rc;
}

/* ---- the virtual IP ---- */

/* kube-vip chooses an interface itself if it has none. */
static int check_interface(const char *name, const char *source, struct err *e)
{
	if (name == NULL || name[0] == '\0' || if_nametoindex(name) != 0 ||
	    errno != ENODEV)
		return 0;
	(void)err_set(e, ERR_REFUSED, "this host does not have the interface "
	              "'%.40s', which '%.200s' names", name, source);
	return err_hint(e, "correct that file; if the host is still empty, "
	                "create a dummy interface of that name, and correct "
	                "the file as soon as it is installed");
}

static int check_keepalived(const struct node_tar *files, const char *path,
                            struct err *e)
{
	const char *at = node_profile_text(files, path)->data, *line;
	char name[IF_NAMESIZE];
	size_t len;

	while (str_list_next(&at, "\n", &line, &len))
		if (sscanf(line, "interface%*[ \t]%15[-_.a-zA-Z0-9]",
		           name) == 1 && check_interface(name, path, e) < 0)
			return -1;
	return 0;
}

static int check_virtual_ip(const char *, const struct node_tar *files,
                            struct err *e)
{
	struct err invalid = ERR_INIT;  /* the kubelet ignores such a file */

	for (size_t i = 0; i < files->count; i++) {
		const struct node_tar_file *f = &files->list[i];
		AUTO(launch_clear) struct launch l = LAUNCH_INIT;

		if (node_profile_manifest_name(files, f) == NULL ||
		    launch_read_pod_text(&l, f->path, &f->data, "kube-vip",
		                         &invalid) != 1)
			continue;
		if (check_interface(strvec_get(&l.env, "vip_interface"),
		                    f->path, e) < 0)
			return -1;
		if (word_map_occurs(&f->data, "/etc/keepalived") &&
		    check_keepalived(files, "/etc/keepalived/keepalived.conf",
		                     e) < 0)
			return -1;
	}
	return 0;
}

const node_start_check node_start_checks[] = {
	node_start_kubelet, check_api_server, check_virtual_ip, NULL,
};
