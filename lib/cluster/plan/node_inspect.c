/* node_inspect.c - finds the owner and the essential files of a node_tar. */
#include "cluster/plan/node_inspect.h"

#include "cluster/config/config.h"
#include "cluster/plan/custom_files_scan.h"
#include "db/distro/distro.h"
#include "db/distro/launch_read.h"
#include "util/base/str.h"

#define PKI "/etc/kubernetes/pki/"
#define ETCD_ENV "/etc/etcd.env"
#define API_SERVER "kube-apiserver"

static const char *const control_plane[] = {
	API_SERVER ".yaml", "kube-controller-manager.yaml",
	"kube-scheduler.yaml", NULL,
};

const char *const node_inspect_pods[] = {
	"etcd", API_SERVER, "kube-controller-manager", "kube-scheduler", NULL,
};

const char *node_inspect_stray_pod(const struct yaml *manifest,
                                   const char *file_name)
{
	const struct yaml_node *spec = yaml_get(yaml_root(manifest), "spec");

	for (const struct yaml_node *c = yaml_first(spec, "containers");
	     c != NULL; c = c->next) {
		const char *name = config_text_in(c, "name", "");
		const char *suffix = str_skip_prefix(file_name, name);

		if (str_is_one_of(name, node_inspect_pods) &&
		    (suffix == NULL || strcmp(suffix, ".yaml") != 0))
			return name;
	}
	return NULL;
}

static int read_pod(const struct node_tar *t, const char *path,
                    const char *container, struct launch *out, struct err *e)
{
	const struct node_tar_file *f = node_tar_find(t, path);

	if (f == NULL)
		return 0;
	if (launch_read_pod_text(out, path, &f->data, container, e) == 1)
		return launch_check(out, e) < 0 ? -1 : 1;
	if (e->kind == ERR_SYS)
		return -1;
	return err_set(e, ERR_CORRUPT, "'%s' is not a valid manifest", path);
}

int node_inspect_pod(const struct node_tar *t, const char *component,
                     struct launch *out, struct err *e)
{
	char path[NODE_TAR_PATH];

	(void)snprintf(path, sizeof(path), DISTRO_MANIFESTS "%s.yaml",
	               component);
	return read_pod(t, path, component, out, e);
}

static void read_env(const struct node_tar *t, const char *path,
                     struct launch *out)
{
	const struct node_tar_file *f = node_tar_find(t, path);

	if (f != NULL)
		launch_add_env_file(out, f->data.data);
}

void node_inspect_kubelet_flags(struct launch *out, const struct node_tar *t)
{
	read_env(t, NODE_INSPECT_KUBELET_DIR "/kubeadm-flags.env", out);
	read_env(t, "/etc/kubernetes/kubelet.env", out);
	read_env(t, "/etc/default/kubelet", out);
	read_env(t, "/etc/sysconfig/kubelet", out);
	launch_add_command(out, "kubelet $KUBELET_KUBEADM_ARGS "
	                   "$KUBELET_HOSTNAME $KUBELET_EXTRA_ARGS");
}

/* ---- the owner ---- */

/* Set an empty `out` to `value`, up to any of the characters `ends`. */
static void set_once(char out[256], const char *value, const char *ends)
{
	if (out[0] == '\0' && value != NULL)
		str_copy_upto(out, 256, value, strcspn(value, ends));
}

void node_inspect_owner(const struct node_tar *t,
                        struct node_inspect_owner *out)
{
	AUTO(launch_clear) struct launch kubelet = LAUNCH_INIT;
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	AUTO(launch_clear) struct launch etcd = LAUNCH_INIT;
	struct err ignored = ERR_INIT;  /* the values stay unknown */
	const char *host;

	(void)memset(out, 0, sizeof(*out));
	node_inspect_kubelet_flags(&kubelet, t);
	set_once(out->name, launch_flag(&kubelet, "hostname-override"), "");
	if (node_inspect_pod(t, API_SERVER, &api, &ignored) == 1)
		set_once(out->address, launch_flag(&api, "advertise-address"),
		         "");
	/* kubeadm names a member after its node, and kubespray does not. */
	if (node_inspect_pod(t, "etcd", &etcd, &ignored) == 1)
		set_once(out->name, launch_flag(&etcd, "name"), "");
	else
		read_env(t, ETCD_ENV, &etcd);
	host = strstr(launch_setting(&etcd, "initial-advertise-peer-urls"),
	              "://");
	if (host != NULL && host[3] == '[')
		set_once(out->address, host + 4, "]");
	else if (host != NULL)
		set_once(out->address, host + 3, ":,/");
}

/* ---- essential files ---- */

bool node_inspect_has(const struct node_tar *t, const char *path)
{
	char real[NODE_TAR_PATH];

	if (!node_tar_resolve(t, path, real))
		return false;
	for (size_t i = 0; i < t->count; i++) {
		const char *rest = str_skip_prefix(t->list[i].path, real);

		if (rest != NULL && (rest[0] == '\0' || rest[0] == '/'))
			return true;
	}
	return false;
}

/* A full disk leaves empty files.  Some, such as a token list, may be empty. */
static bool is_truncated(const struct node_tar *t, const char *path)
{
	const struct node_tar_file *f = node_tar_find(t, path);

	return f != NULL && f->type == NODE_TAR_FILE && f->data.len == 0 &&
	       str_list_has(".crt .key .pem .pub .conf .yaml .yml", " ",
	                    strrchr(path, '.') ? strrchr(path, '.') : "/");
}

static void require(const struct node_tar *t, const char *path,
                    struct strvec *out)
{
	if (out->count < NODE_TAR_ENTRIES && !strvec_has(out, path) &&
	    (!node_inspect_has(t, path) || is_truncated(t, path)))
		strvec_add(out, "%s", path);
}

/* Does the flag name a file that its program reads? */
static bool is_input_flag(const char *name)
{
	static const char *const endings[] = {
		"file", "config", "-key", "-cert", "-certificate", "-authority",
	};

	/* The value of --tls-sni-cert-key is a list. */
	if (name[0] != '-' || strstr(name, "-log") != NULL ||
	    strstr(name, "-sni-") != NULL)
		return false;
	for (size_t i = 0; i < COUNT(endings); i++)
		if (str_has_suffix(name, endings[i]))
			return true;
	return false;
}

/* Require the host files that start with `prefix` and that a flag names. */
static void require_flags(const struct node_tar *t, const struct launch *l,
                          const char *prefix, struct strvec *out)
{
	for (size_t i = 0; l->mounts.count > 0 && i < l->args.count; i++) {
		const char *word = l->args.list[i];
		size_t len = strcspn(word, "=");
		const char *value = word[len] == '=' ? word + len + 1
		                                     : l->args.list[i + 1];
		char name[128], path[PATH_MAX];

		str_copy_upto(name, sizeof(name), word, len);
		if (value != NULL && is_input_flag(name) &&
		    launch_host_path(l, value, path) &&
		    str_has_prefix(path, prefix) &&
		    !custom_files_scan_excludes(path))
			require(t, path, out);
	}
}

static void require_for_api_server(const struct node_tar *t,
                                   const struct launch *l, struct strvec *out)
{
	const char *etcd = launch_flag(l, "etcd-servers");

	if (launch_flag(l, "client-ca-file") == NULL)
		require(t, PKI "ca.crt", out);
	if (launch_flag(l, "service-account-signing-key-file") == NULL)
		require(t, PKI "sa.key", out);
	/* kubeadm's own etcd. */
	if (etcd != NULL && strcmp(etcd, "https://127.0.0.1:2379") == 0 &&
	    node_inspect_has(t, PKI "etcd/peer.key") &&
	    !node_inspect_has(t, ETCD_ENV))
		require(t, DISTRO_MANIFESTS "etcd.yaml", out);
}

static int require_for_pod(const struct node_tar *t, const char *name,
                           struct strvec *out, struct err *e)
{
	bool is_core = str_is_one_of(name, control_plane) ||
	               strcmp(name, "etcd.yaml") == 0;
	char path[2 * NODE_TAR_PATH], container[NODE_TAR_PATH];
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	int found;

	(void)snprintf(path, sizeof(path), DISTRO_MANIFESTS "%s", name);
	str_copy_upto(container, sizeof(container), name, strcspn(name, "."));
	found = read_pod(t, path, container, &l, e);
	/* Outside /etc, another pod's flag may name a file that it creates. */
	if (found == 1 && !is_truncated(t, path))
		require_flags(t, &l, is_core ? "/" : "/etc/", out);
	else if (is_core && !strvec_has(out, path))
		strvec_add(out, "%s", path);
	if (found == 1 && strcmp(name, API_SERVER ".yaml") == 0)
		require_for_api_server(t, &l, out);
	return found < 0 && e->kind == ERR_SYS ? -1 : 0;
}

static int require_for_service(const struct node_tar *t, struct strvec *out,
                               struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;

	read_env(t, ETCD_ENV, &l);
	for (size_t i = 0; i < l.env.count; i++) {
		const char *end = strstr(l.env.list[i], "_FILE=/");

		if (end != NULL && str_has_prefix(l.env.list[i], "ETCD_"))
			require(t, end + strlen("_FILE="), out);
	}
	return l.env.failed ? err_nomem(e) : 0;
}

static void require_for_roles(const struct node_tar *t, struct strvec *out)
{
	bool is_control_plane = node_inspect_has(t, PKI "sa.key");
	char paths[3][NODE_TAR_PATH];

	for (size_t i = 0; i < 3; i++) {
		(void)snprintf(paths[i], sizeof(paths[i]),
		               DISTRO_MANIFESTS "%s", control_plane[i]);
		is_control_plane |= node_inspect_has(t, paths[i]);
	}
	for (size_t i = 0; is_control_plane && i < 3; i++)
		require(t, paths[i], out);
	if (is_control_plane &&
	    !node_inspect_has(t, "/etc/kubernetes/kubelet-config.yaml"))
		require(t, NODE_INSPECT_KUBELET_CONFIG, out);
}

int node_inspect_missing(const struct node_tar *t, struct strvec *out,
                         struct err *e)
{
	char manifests[NODE_TAR_PATH];
	bool has_pods = node_tar_resolve(t, DISTRO_MANIFESTS, manifests);

	for (size_t i = 0; has_pods && i < t->count; i++) {
		const char *rest = str_skip_prefix(t->list[i].path, manifests);

		if (rest != NULL && strrchr(rest, '/') == rest &&
		    rest[1] != '.' && require_for_pod(t, rest + 1, out, e) < 0)
			return -1;
	}
	if (require_for_service(t, out, e) < 0)
		return -1;
	require_for_roles(t, out);
	return strvec_check(out, e);
}
