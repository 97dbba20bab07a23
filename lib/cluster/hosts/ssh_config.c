/* ssh_config.c - a node's SSH settings from cluster.yml. */
#include "cluster/hosts/ssh_config.h"

#include "cluster/hosts/fleet.h"
#include "util/files/file.h"

#define DOCKER_SOCKET "/var/run/docker.sock"

static const char *text_at(const struct yaml_node *map, const char *key)
{
	return config_text_in(map, key, NULL);
}

static const char *keep(struct ssh_config *l, const char *text)
{
	strvec_add(&l->kept, "%s", text);
	return l->kept.failed ? "" : l->kept.list[l->kept.count - 1];
}

/* Store a key that is written inline in cluster.yml. ssh reads it from a memory
 * file, so it is never written to disk. */
static const char *keep_text(struct ssh_config *l, const char *text,
                             struct err *e)
{
	AUTO(file_wipe) struct buf whole = BUF_INIT(BUF_MAX_TEXT);
	struct memfile *m = &l->keys[l->n_keys++];

	/* ssh requires a final newline, which YAML may have stripped. */
	buf_printf(&whole, "%s\n", text);
	if (buf_check(&whole, e) < 0 ||
	    memfile_open(m, whole.data, whole.len, e) < 0)
		return NULL;
	return m->path;
}

/* Store the path of a file, expanding "~/". A file that cluster.yml names must
 * exist. RKE's default key need not, because ssh has its own defaults. */
static const char *keep_path(struct ssh_config *l, const char *path,
                             bool named, const char *what, struct err *e)
{
	const char *home = getenv("HOME");
	char full[BUF_MAX_LINE];

	if (strncmp(path, "~/", 2) == 0 && home != NULL)
		(void)snprintf(full, sizeof(full), "%s%s", home, path + 1);
	else
		STR_COPY(full, path);
	if (access(full, R_OK) == 0)
		return keep(l, full);
	if (named)
		(void)err_sys(e, "cannot read %s '%s'", what, full);
	return NULL;
}

/* Find the key and certificate of `own`, a node or the jump host. The top level
 * of cluster.yml provides the defaults. */
static int find_keys(struct ssh_config *l, const struct config *c,
                     const struct yaml_node *own, struct ssh_login *to,
                     struct err *e)
{
	const struct yaml_node *root = yaml_root(c->file);
	const char *text = text_at(own, "ssh_key");
	const char *path = text_at(own, "ssh_key_path");
	const char *cert = text_at(own, "ssh_cert");
	const char *cert_path = text_at(own, "ssh_cert_path");
	bool named = path != NULL || text_at(root, "ssh_key_path") != NULL;

	if (path == NULL)
		path = config_text(c, "ssh_key_path");
	if (cert_path == NULL)
		cert_path = text_at(root, "ssh_cert_path");
	e->kind = ERR_NONE;
	to->key_file = text != NULL ? keep_text(l, text, e)
	               : keep_path(l, path, named, "ssh_key_path", e);
	if (e->kind == ERR_NONE && cert != NULL)
		to->cert_file = keep_text(l, cert, e);
	else if (e->kind == ERR_NONE && cert_path != NULL)
		to->cert_file = keep_path(l, cert_path, true, "ssh_cert_path",
		                          e);
	return e->kind == ERR_NONE ? 0 : -1;
}

bool ssh_config_has_docker_socket(const struct config_node *n)
{
	const char *path = text_at(n->at, "docker_socket");

	return path != NULL && strcmp(path, DOCKER_SOCKET) != 0;
}

static void add_targets(struct ssh_config *l, const struct config_node *n)
{
	static const unsigned ports[FLEET_TUNNELS] = {
		[FLEET_CONTROLLER] = 10252,
		[FLEET_SCHEDULER] = 10251, [FLEET_KUBELET] = 10248,
		[FLEET_PROXY] = 10256, [FLEET_CONTROLLER_TLS] = 10257,
		[FLEET_SCHEDULER_TLS] = 10259,
	};
	const char *docker = text_at(n->at, "docker_socket");
	char host[CONFIG_URL_HOST], text[CONFIG_URL_HOST + 8];

	l->targets[FLEET_DOCKER] = docker != NULL ? docker : DOCKER_SOCKET;
	config_url_host(n->internal, host);
	(void)snprintf(text, sizeof(text), "%s:2379", host);
	l->targets[FLEET_ETCD] = keep(l, text);
	(void)snprintf(text, sizeof(text), "%s:2380", host);
	l->targets[FLEET_ETCD_PEER] = keep(l, text);
	for (int i = FLEET_API; i < FLEET_TUNNELS; i++) {
		(void)snprintf(text, sizeof(text), "127.0.0.1:%u",
		               i == FLEET_API ? n->api_port : ports[i]);
		l->targets[i] = keep(l, text);
	}
}

int ssh_config_build(struct ssh_config *l, const struct config *c,
                     const struct config_node *n, const char *dir,
                     struct err *e)
{
	const struct yaml_node *jump = config_find(c, "bastion_host");
	const char *jump_user = text_at(jump, "user");

	l->options = (struct ssh_options){
		.to = { .address = n->address, .user = n->user,
		        .port = n->port },
		.dir = dir, .targets = l->targets, .n = FLEET_TUNNELS,
	};
	add_targets(l, n);
	/* Without a cluster.yml, ssh chooses the key. */
	if (!c->unmanaged && find_keys(l, c, n->at, &l->options.to, e) < 0)
		return err_wrap(e, "%s", n->address);
	if (text_at(jump, "address") != NULL) {
		l->jump = (struct ssh_login){
			.address = text_at(jump, "address"),
			.port = text_at(jump, "port"),
			.user = jump_user != NULL ? jump_user : n->user,
		};
		l->options.jump = &l->jump;
		if (find_keys(l, c, jump, &l->jump, e) < 0)
			return err_wrap(e, "bastion_host");
	}
	return strvec_check(&l->kept, e);
}

void ssh_config_clear(struct ssh_config *l)
{
	for (size_t i = 0; i < l->n_keys; i++)
		memfile_close(&l->keys[i]);
	strvec_clear(&l->kept);
	*l = (struct ssh_config)SSH_CONFIG_INIT;
}
