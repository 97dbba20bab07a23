/* node_profile.c - read a node's name, addresses and paths from its files. */
#include "cluster/rebuild/node_profile.h"

#include "db/distro/distro.h"
#include "util/base/str.h"
#include "util/net/pem.h"

const struct buf *node_profile_text(const struct node_tar *files,
                                    const char *path)
{
	static char nothing[1];
	static const struct buf empty = { .data = nothing };
	const struct node_tar_file *f =
		path[0] == '\0' ? NULL : node_tar_find(files, path);

	return f != NULL && f->data.len > 0 ? &f->data : &empty;
}

struct cert_pair node_profile_pair(const struct node_tar *files,
                                   const char *name)
{
	char cert[64], key[64];

	(void)snprintf(cert, sizeof(cert), KUBEADM_PKI "%s.crt", name);
	(void)snprintf(key, sizeof(key), KUBEADM_PKI "%s.key", name);
	return (struct cert_pair){
		*node_profile_text(files, cert),
		*node_profile_text(files, key),
	};
}

int node_profile_yaml(struct yaml **out, const struct node_tar *files,
                      const char *path, struct err *e)
{
	const struct yaml_notes quiet = { .report = NULL };
	const struct buf *text = node_profile_text(files, path);

	if (text->len == 0)
		return err_set(e, ERR_REFUSED, "the node files lack '%.200s'",
		               path);
	return yaml_parse_loose(out, path, text->data, text->len, &quiet, e);
}

struct node_tar_file *node_profile_file(struct node_tar *files,
                                        const char *path)
{
	const struct node_tar_file *f = node_tar_find(files, path);

	return f != NULL ? &files->list[f - files->list] : NULL;
}

const char *node_profile_manifest_name(const struct node_tar *files,
                                       const struct node_tar_file *f)
{
	char directory[NODE_TAR_PATH];
	const char *name = strrchr(f->path, '/');

	if (!node_tar_resolve(files, DISTRO_MANIFESTS, directory) ||
	    str_skip_prefix(f->path, directory) != name || name[1] == '.')
		return NULL;
	return name + 1;
}

/* A kubeconfig has lists such as "users: [{name: NAME, user: ...}]". */
static const struct yaml_node *find_named(const struct yaml_node *root,
                                          const char *part, const char *name)
{
	char plural[16];

	(void)snprintf(plural, sizeof(plural), "%ss", part);
	for (const struct yaml_node *n = yaml_first(root, plural); n != NULL;
	     n = n->next)
		if (strcmp(config_text_in(n, "name", ""), name) == 0)
			return yaml_get(n, part);
	return NULL;
}

const struct yaml_node *node_profile_current(const struct yaml *kubeconfig,
                                             const char *part)
{
	const struct yaml_node *root = yaml_root(kubeconfig);
	const struct yaml_node *context = find_named(
		root, "context", config_text_in(root, "current-context", ""));

	return find_named(root, part, config_text_in(context, part, ""));
}

const char *node_profile_certificate(const struct yaml *kubeconfig,
                                     struct buf *pem)
{
	const struct yaml_node *user = node_profile_current(kubeconfig, "user");
	const char *text = config_text_in(user, "client-certificate-data", "");
	AUTO(buf_close) struct buf encoded = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&encoded, text);
	return *text == '\0' || pem_decode(&encoded, false, pem) ? text : NULL;
}

static int read_api(struct node_profile *p, const struct launch *api,
                    struct err *e)
{
	const char *address = launch_flag(api, "advertise-address");
	const char *port = launch_flag(api, "secure-port");
	const char *keys = launch_flag(api, "encryption-provider-config");

	if (address == NULL || !config_is_address(address))
		return err_set(e, ERR_REFUSED, "kube-apiserver.yaml does not "
		               "set --advertise-address to an IP address");
	STR_COPY(p->address, address);
	STR_COPY(p->api_port, port != NULL ? port : "6443");
	if (keys != NULL && keys[0] != '\0' &&
	    !launch_host_path(api, keys, p->encryption))
		return err_set(e, ERR_REFUSED, "kube-apiserver.yaml does not "
		               "mount '%.200s' from the host", keys);
	return 0;
}

static int read_etcd(struct node_profile *p, const struct launch *etcd,
                     struct err *e)
{
	const char *peers = launch_setting(etcd, "initial-advertise-peer-urls");
	const char *clients = launch_setting(etcd, "advertise-client-urls");
	const char *wal = launch_setting(etcd, "wal-dir");

	STR_COPY(p->name, launch_setting(etcd, "name"));
	if (!config_is_host(p->name) || strchr(peers, ',') != NULL ||
	    !url_list_next(&peers, &p->peer) ||
	    !url_list_next(&clients, &p->client))
		return err_set(e, ERR_REFUSED, "etcd.yaml must set --name, "
		               "--advertise-client-urls and one URL in "
		               "--initial-advertise-peer-urls");
	if (!launch_host_path(etcd, launch_setting(etcd, "data-dir"),
	                      p->data_dir) ||
	    (wal[0] != '\0' && !launch_host_path(etcd, wal, p->wal_dir)))
		return err_set(e, ERR_REFUSED, "etcd.yaml does not mount "
		               "etcd's data from the host");
	return 0;
}

static int read_endpoint(struct node_profile *p, const struct node_tar *files,
                         struct err *e)
{
	AUTO_YAML struct yaml *admin = NULL;
	const char *server;

	if (node_profile_yaml(&admin, files, KUBEADM_DIR "admin.conf", e) < 0)
		return -1;
	server = config_text_in(node_profile_current(admin, "cluster"),
	                        "server", "");
	if (url_list_next(&server, &p->endpoint))
		return 0;
	return err_set(e, ERR_REFUSED, "admin.conf has no server");
}

int node_profile_check_stacked(const struct node_tar *files, struct err *e)
{
	const bool has_api = node_tar_find(
		files, DISTRO_MANIFESTS "kube-apiserver.yaml") != NULL;

	if (has_api &&
	    node_tar_find(files, DISTRO_MANIFESTS "etcd.yaml") != NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the node files lack %s.yaml, as with an "
	              "external etcd or an etcd service",
	              has_api ? "etcd" : "kube-apiserver");
	return err_hint(e, "only nodes with kubeadm's stacked etcd can be set "
	                "up automatically; see rebuild.md in the manual");
}

int node_profile_read(struct node_profile *out, const struct node_tar *files,
                      struct err *e)
{
	AUTO(launch_clear) struct launch api = LAUNCH_INIT, etcd = LAUNCH_INIT;
	AUTO(launch_clear) struct launch kubelet = LAUNCH_INIT;

	node_inspect_kubelet_flags(&kubelet, files);
	*out = (struct node_profile){
		.overrides_hostname =
			launch_flag(&kubelet, "hostname-override") != NULL,
	};
	if (launch_check(&kubelet, e) < 0 ||
	    node_profile_check_stacked(files, e) < 0 ||
	    node_inspect_pod(files, "kube-apiserver", &api, e) < 0 ||
	    node_inspect_pod(files, "etcd", &etcd, e) < 0 ||
	    read_api(out, &api, e) < 0 || read_etcd(out, &etcd, e) < 0)
		return -1;
	return read_endpoint(out, files, e);
}
