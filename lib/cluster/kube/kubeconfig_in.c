/* kubeconfig_in.c - reading the server and credentials from a kubeconfig. */
#include "cluster/kube/kubeconfig_in.h"

#include "cluster/config/config.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/yaml_json.h"
#include "db/distro/distro.h"
#include "util/base/base64.h"
#include "util/base/env.h"
#include "util/base/escape.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/files/file.h"
#include "util/files/rooted.h"
#include "util/formats/yaml.h"
#include "util/net/http_errors.h"
#include "util/net/pem.h"
#include "util/net/proxy.h"
#include "util/net/url.h"

#define ADMIN_HINT "pass --kubeconfig FILE with a client certificate or a " \
	"token, such as /etc/kubernetes/admin.conf of a control plane node"

enum { FILES_MAX = 64, TOKEN_MAX = 64 << 10, PROXY_MAX = 2048 };

/* Several files are merged: the first one that defines a name wins. */
struct files {
	struct yaml *yaml[FILES_MAX];
	struct strvec paths;
	const char *root;               /* set for a node's admin.conf */
};

/* A context, cluster or user. */
struct entry {
	const struct yaml_node *map;
	const char *file, *root;
};

/* ---- files ---- */

static int add_file(struct files *f, const char *path, struct err *e)
{
	const struct yaml_notes quiet = { .report = NULL };
	struct yaml *yaml;

	if (f->paths.count == FILES_MAX)
		return err_set(e, ERR_LIMIT, "KUBECONFIG names more than %d "
		               "files", FILES_MAX);
	if (yaml_read_loose(&yaml, path, &quiet, e) < 0)
		return -1;
	f->yaml[f->paths.count] = yaml;
	strvec_add(&f->paths, "%s", path);
	return strvec_check(&f->paths, e);
}

static bool find_node_file(struct files *f, char out[PATH_MAX])
{
	const char *root = distro_root(NULL);
	char path[PATH_MAX];

	if (root == NULL || geteuid() != 0)
		return false;
	rooted_path(root, KUBEADM_DIR "admin.conf", path);
	if (access(path, F_OK) < 0 && errno == ENOENT)
		return false;
	f->root = root;
	(void)snprintf(out, PATH_MAX, "%s", path);
	return true;
}

/* Like kubectl, skip the files that do not exist. */
static int add_default_files(struct files *f, char node_file[PATH_MAX],
                             struct err *e)
{
	const char *list = env_get("KUBECONFIG"), *home = env_get("HOME");
	const char *at, *item;
	char standard[PATH_MAX], path[PATH_MAX];
	size_t len;

	(void)snprintf(standard, sizeof(standard), "%s/.kube/config",
	               home != NULL ? home : "~");
	at = list != NULL ? list : standard;
	while (str_list_next(&at, list != NULL ? ":" : "", &item, &len)) {
		str_copy_upto(path, sizeof(path), item, len);
		if ((access(path, F_OK) == 0 || errno != ENOENT) &&
		    add_file(f, path, e) < 0)
			return -1;
	}
	if (f->paths.count > 0)
		return 0;
	/* A mistyped $KUBECONFIG must not select another cluster. */
	if (list == NULL && find_node_file(f, node_file))
		return add_file(f, node_file, e);
	(void)err_set(e, ERR_USAGE, "kubeconfig '%.200s' does not exist",
	              list != NULL ? list : standard);
	return err_hint(e, ADMIN_HINT);
}

/* For the kind "user", find the `user` of the named item of "users". */
static int find(const struct files *f, const char *kind, const char *name,
                struct entry *out, struct err *e)
{
	char key[16], shown[ESCAPE_MAX];

	(void)snprintf(key, sizeof(key), "%ss", kind);
	for (size_t i = 0; i < f->paths.count; i++) {
		const struct yaml_node *root = yaml_root(f->yaml[i]), *n;

		for (n = yaml_first(root, key); n != NULL; n = n->next) {
			if (strcmp(config_text_in(n, "name", ""), name) != 0)
				continue;
			*out = (struct entry){
				yaml_get(n, kind), f->paths.list[i], f->root,
			};
			return 0;
		}
	}
	return err_set(e, ERR_USAGE, "kubeconfig '%.200s' has no %s '%.100s'",
	               f->paths.list[0], kind, escape_name(name, shown));
}

/* ---- entries ---- */

static const char *text_of(const struct entry *from, const char *key)
{
	return config_text_in(from->map, key, "");
}

static bool is_true(const struct entry *from, const char *key)
{
	static const char *const spellings[] = { "true", "True", "TRUE", NULL };

	return str_is_one_of(text_of(from, key), spellings);
}

static int refuse_unsupported(const struct entry *from, struct err *e)
{
	static const char *const all[][2] = {
		{ "auth-provider", "an auth provider" },
		{ "password", "basic authentication" },
		{ "as", "impersonation" },
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		const struct yaml_node *n = yaml_get(from->map, all[i][0]);

		if (n == NULL || (n->first == NULL &&
		                  text_of(from, all[i][0])[0] == '\0'))
			continue;
		(void)err_set(e, ERR_USAGE, "kubeconfig '%.200s' uses %s, "
		              "which Lifeboat does not support", from->file,
		              all[i][1]);
		return err_hint(e, ADMIN_HINT);
	}
	return 0;
}

/* A relative path starts at the directory of the kubeconfig. */
static void resolve(const struct entry *from, const char *path,
                    char out[PATH_MAX])
{
	const char *slash = strrchr(from->file, '/');
	const bool relative = path[0] != '/' && path[0] != '\0' &&
	                      slash != NULL;
	char on_host[PATH_MAX];

	if (from->root != NULL && path[0] != '\0') {
		(void)snprintf(on_host, sizeof(on_host), "%s%s",
		               relative ? KUBEADM_DIR : "", path);
		rooted_path(from->root, on_host, out);
		if (out[0] != '\0')
			return;
	}
	(void)snprintf(out, PATH_MAX, "%.*s%s",
	               relative ? (int)(slash + 1 - from->file) : 0, from->file,
	               path);
}

static int read_pem(const struct entry *from, const char *key,
                    struct kubeconfig_in_pem *out, struct err *e)
{
	const char *text;
	char data[40];

	(void)snprintf(data, sizeof(data), "%s-data", key);
	text = text_of(from, data);
	if (text[0] != '\0' &&
	    memfile_open(&out->data, text, strlen(text), e) < 0)
		return -1;
	resolve(from, text[0] != '\0' ? out->data.path : text_of(from, key),
	        out->path);
	return 0;
}

static int read_proxy(struct kubeconfig_in *k, const struct entry *cluster,
                      struct err *e)
{
	const char *url = text_of(cluster, "proxy-url");

	if (url[0] == '\0')
		return 0;
	buf_puts(&k->proxy, url);
	if (!k->proxy.failed && proxy_is_url(url))
		return 0;
	(void)err_set(e, ERR_USAGE, "kubeconfig '%.200s' has an invalid "
	              "proxy-url", cluster->file);
	return err_hint(e, "use SCHEME://[USER:PASSWORD@]HOST[:PORT] with the "
	                "scheme http, https or socks5");
}

static int read_server_name(struct kubeconfig_in *k,
                            const struct entry *cluster, struct err *e)
{
	const char *name = text_of(cluster, "tls-server-name");
	const size_t len = strlen(name);

	if (len >= sizeof(k->server_name) || !url_is_one_word(name) ||
	    strpbrk(name, "/?#@[]\\%") != NULL)
		return err_set(e, ERR_USAGE, "kubeconfig '%.200s' has an "
		               "invalid tls-server-name", cluster->file);
	str_copy_upto(k->server_name, sizeof(k->server_name), name, len);
	return 0;
}

static int read_cluster(struct kubeconfig_in *k, const struct entry *cluster,
                        struct err *e)
{
	const char *server = text_of(cluster, "server");
	size_t len = strlen(server);

	if (!str_has_prefix(server, "https://") || !url_is_one_word(server) ||
	    len >= sizeof(k->server))
		return err_set(e, ERR_USAGE, "kubeconfig '%.200s' has no valid "
		               "https server for the selected context",
		               cluster->file);
	while (server[len - 1] == '/')
		len--;
	str_copy_upto(k->server, sizeof(k->server), server, len);
	k->insecure = is_true(cluster, "insecure-skip-tls-verify");
	if (read_proxy(k, cluster, e) < 0 ||
	    read_server_name(k, cluster, e) < 0 ||
	    read_pem(cluster, "certificate-authority", &k->ca, e) < 0)
		return -1;
	if (!k->insecure || k->ca.path[0] == '\0')
		return 0;
	(void)err_set(e, ERR_USAGE, "kubeconfig '%.200s' has both a CA and "
	              "insecure-skip-tls-verify", cluster->file);
	return err_hint(e, "remove insecure-skip-tls-verify, so that the "
	                "server is verified with the CA");
}

static int read_user(struct kubeconfig_in *k, const struct entry *user,
                     struct err *e)
{
	char path[PATH_MAX];

	if (refuse_unsupported(user, e) < 0 ||
	    read_pem(user, "client-certificate", &k->cert, e) < 0 ||
	    read_pem(user, "client-key", &k->key, e) < 0)
		return -1;
	STR_COPY(k->user_file, user->file);
	resolve(user, text_of(user, "tokenFile"), path);
	if (path[0] == '\0')
		buf_puts(&k->token, text_of(user, "token"));
	else if (file_read_secret(path, &k->token, e) < 0)
		return -1;
	/* The token becomes part of an HTTP header. */
	if (k->token.failed ||
	    (k->token.len > 0 && !url_is_one_word(k->token.data)))
		return err_set(e, ERR_USAGE, "kubeconfig '%.200s' has an "
		               "invalid token", user->file);
	return 0;
}

/* ---- exec credential plugins ---- */

static int put_ca(struct jsonout *o, const struct kubeconfig_in *k,
                  const struct entry *cluster, struct err *e)
{
	static const char key[] = "certificate-authority-data";
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);

	if (k->ca.path[0] == '\0')
		return 0;
	if (k->ca.data.fd >= 0) {
		jsonout_str(o, key, text_of(cluster, key));
		return 0;
	}
	if (pem_read_certs(k->ca.path, "CA", &pem, e) < 0)
		return -1;
	base64_encode(&text, pem.data, pem.len, false);
	jsonout_str(o, key, text.data);
	return buf_check(&text, e);
}

static void put_plugin_config(struct jsonout *o, const struct entry *cluster)
{
	for (const struct yaml_node *n = yaml_first(cluster->map, "extensions");
	     n != NULL; n = n->next)
		if (strcmp(config_text_in(n, "name", ""),
		           "client.authentication.k8s.io/exec") == 0 &&
		    yaml_get(n, "extension") != NULL) {
			yaml_json_put(o, "config", yaml_get(n, "extension"));
			return;
		}
	jsonout_str(o, "config", NULL);
}

/* The plugin receives this in its environment, so the proxy's password is
 * omitted. */
static int describe_cluster(struct kubeconfig_in *k,
                            const struct entry *cluster, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(&k->plugin.cluster, 0);
	char proxy[HTTP_ERRORS_ORIGIN_MAX];

	jsonout_object(&o, NULL);
	jsonout_str(&o, "server", text_of(cluster, "server"));
	jsonout_str_if_set(&o, "tls-server-name", k->server_name);
	if (k->insecure)
		jsonout_bool(&o, "insecure-skip-tls-verify", true);
	if (put_ca(&o, k, cluster, e) < 0)
		return -1;
	if (k->proxy.len > 0) {
		http_errors_origin(k->proxy.data, NULL, proxy, sizeof(proxy));
		jsonout_str(&o, "proxy-url", proxy);
	}
	if (is_true(cluster, "disable-compression"))
		jsonout_bool(&o, "disable-compression", true);
	put_plugin_config(&o, cluster);
	jsonout_end(&o);
	return buf_check(&k->plugin.cluster, e);
}

static int read_plugin(struct kubeconfig_in *k, const struct entry *user,
                       const struct entry *cluster, struct err *e)
{
	const struct entry exec = {
		yaml_get(user->map, "exec"), user->file, user->root,
	};
	const char *command = text_of(&exec, "command");
	char path[PATH_MAX];

	if (exec.map == NULL || yaml_is_null(exec.map) || k->token.len > 0 ||
	    k->cert.path[0] != '\0')
		return 0;
	/* A name without a slash is searched in PATH. */
	if (strchr(command, '/') != NULL) {
		resolve(&exec, command, path);
		command = path;
	}
	if (exec_plugin_read(&k->plugin, exec.map, command, e) < 0)
		return err_wrap(e, "kubeconfig '%.200s' has an invalid exec "
		                "credential plugin", user->file);
	if (!is_true(&exec, "provideClusterInfo"))
		return 0;
	return describe_cluster(k, cluster, e);
}

/* ---- contexts ---- */

static int read_context(struct kubeconfig_in *k, const struct files *f,
                        const char *name, struct err *e)
{
	struct entry context = { .file = "" }, cluster = context;
	struct entry user = context;

	for (size_t i = 0; name[0] == '\0' && i < f->paths.count; i++)
		name = config_text_in(yaml_root(f->yaml[i]), "current-context",
		                      "");
	if (name[0] == '\0')
		return err_set(e, ERR_USAGE, "'%.200s' is not a kubeconfig, or "
		               "has no current context", f->paths.list[0]);
	str_copy_upto(k->context, sizeof(k->context), name, strlen(name));
	if (find(f, "context", name, &context, e) < 0 ||
	    find(f, "cluster", text_of(&context, "cluster"), &cluster, e) < 0 ||
	    find(f, "user", text_of(&context, "user"), &user, e) < 0 ||
	    read_cluster(k, &cluster, e) < 0 || read_user(k, &user, e) < 0)
		return -1;
	return read_plugin(k, &user, &cluster, e);
}

int kubeconfig_in_read(struct kubeconfig_in *k, const char *file,
                       const char *context, struct err *e)
{
	const struct kubeconfig_in_pem none = { .data = MEMFILE_INIT };
	struct files f = { .paths = STRVEC_INIT };
	int rc;

	*k = (struct kubeconfig_in){
		.ca = none, .cert = none, .key = none,
		.token = BUF_INIT(TOKEN_MAX), .proxy = BUF_INIT(PROXY_MAX),
	};
	rc = file != NULL ? add_file(&f, file, e)
	     : add_default_files(&f, k->node_file, e);
	if (rc == 0)
		rc = read_context(k, &f, context != NULL ? context : "", e);
	for (size_t i = 0; i < FILES_MAX; i++)
		yaml_free(f.yaml[i]);
	strvec_clear(&f.paths);
	return rc;
}

void kubeconfig_in_close(struct kubeconfig_in *k)
{
	memfile_close(&k->ca.data);
	memfile_close(&k->cert.data);
	memfile_close(&k->key.data);
	file_wipe(&k->token);
	file_wipe(&k->proxy);
	exec_plugin_close(&k->plugin);
}
