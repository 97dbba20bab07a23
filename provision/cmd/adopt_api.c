/* adopt_api.c - read the configuration of a kubeadm cluster from its API. */
#include "provision/cmd/adopt.h"

#include "cluster/kube/kube_api.h"
#include "util/base/interrupt.h"
#include "util/base/wait.h"
#include "util/files/memfile.h"
#include "util/net/http.h"

enum { BODY_MAX = 256 << 20 };

struct client {
	const char *file;               /* the kubeconfig */
	struct yaml *yaml;
	const char *server;
	struct memfile data[3];         /* CA, certificate, key */
	char paths[3][4200];
	struct http *http;
};

/* Find an entry by name: for kind "user", the `user` of an item of "users". */
static const struct yaml_node *find(const struct client *j, const char *kind,
                                    const char *name)
{
	const struct yaml_node *n;
	char key[16];

	(void)snprintf(key, sizeof(key), "%ss", kind);
	for (n = yaml_first(yaml_root(j->yaml), key); n != NULL; n = n->next)
		if (strcmp(config_text_in(n, "name", ""), name) == 0)
			return yaml_get(n, kind);
	return NULL;
}

/* The PEM data is either embedded as base64, which http.h accepts, or in a file
 * relative to the kubeconfig. */
static int find_pem(struct client *j, int i, const struct yaml_node *map,
                    const char *key, struct err *e)
{
	const char *path = config_text_in(map, key, NULL), *text;
	const char *slash = strrchr(j->file, '/');
	char data[40];

	(void)snprintf(data, sizeof(data), "%s-data", key);
	text = config_text_in(map, data, NULL);
	if (text == NULL && path == NULL) {
		(void)err_set(e, ERR_USAGE, "'%s' has no %s for its current "
		              "context", j->file, key);
		return err_hint(e, "use /etc/kubernetes/admin.conf from a "
		                "control plane node");
	}
	if (text != NULL) {
		if (memfile_open(&j->data[i], text, strlen(text), e) < 0)
			return -1;
		path = j->data[i].path;
	}
	(void)snprintf(j->paths[i], sizeof(j->paths[i]), "%.*s%s",
	               path[0] == '/' || slash == NULL ? 0
	               : (int)(slash + 1 - j->file), j->file, path);
	return 0;
}

static int log_in(struct client *j, struct err *e)
{
	const struct http_options o = {
		.ca_file = j->paths[0], .cert_file = j->paths[1],
		.key_file = j->paths[2],
	};
	const struct yaml_node *context, *cluster, *user;

	if (yaml_read_loose(&j->yaml, j->file, &(struct yaml_notes){ 0 },
	                    e) < 0)
		return -1;
	context = find(j, "context", config_text_in(yaml_root(j->yaml),
	                                            "current-context", ""));
	cluster = find(j, "cluster", config_text_in(context, "cluster", ""));
	user = find(j, "user", config_text_in(context, "user", ""));
	j->server = config_text_in(cluster, "server", "");
	if (strncmp(j->server, "https://", 8) != 0)
		return err_set(e, ERR_USAGE, "'%s' is not a kubeconfig, or has "
		               "no server for its current context", j->file);
	if (find_pem(j, 0, cluster, "certificate-authority", e) < 0 ||
	    find_pem(j, 1, user, "client-certificate", e) < 0 ||
	    find_pem(j, 2, user, "client-key", e) < 0)
		return -1;
	j->http = http_new(&o, e);
	return j->http == NULL ? -1 : 0;
}

/* *out stays NULL when there is no such object. */
static int get(const struct client *j, const char *path, struct json **out,
               struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BODY_MAX);
	char url[1200];
	struct http_call c = {
		.url = url, .on_data = buf_collect, .arg = &body,
		.idle_ms = wait_ms(WAIT_API_CHANGE),
	};

	(void)snprintf(url, sizeof(url), "%.*s%s",
	               8 + (int)strcspn(j->server + 8, "/"), j->server, path);
	if (http_run(j->http, &c, interrupt_by_signal(), e) < 0)
		return -1;
	if (c.status == 200)
		return json_parse(out, body.len == 0 ? "" : body.data, body.len,
		                  body.max, e);
	if (c.status == 404)
		return 0;
	return err_set(e, ERR_REMOTE, "%.100s returned HTTP %d for %s: check "
	               "that '%s' has administrator rights", j->server,
	               c.status, path, j->file);
}

static int get_yaml(const struct client *j, const char *name, const char *key,
                    struct yaml **out, struct err *e)
{
	AUTO_JSON struct json *map = NULL;
	const char *text;
	char path[100];

	(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "configmaps/%s",
	               name);
	if (get(j, path, &map, e) < 0)
		return -1;
	text = json_text(json_member(json_member(map, "data"), key));
	return text == NULL ? 0 : yaml_parse(out, name, text, strlen(text), e);
}

static int read_all(const struct client *j, struct adopt_api *out,
                    struct err *e)
{
	const char *host = j->server + 8 + (j->server[8] == '[');

	(void)snprintf(out->host, sizeof(out->host), "%.*s",
	               (int)strcspn(host, host[-1] == '[' ? "]" : ":/"), host);
	if (get_yaml(j, "kubeadm-config", "ClusterConfiguration", &out->cluster,
	             e) < 0 ||
	    get_yaml(j, "kubelet-config", "kubelet", &out->kubelet, e) < 0 ||
	    get_yaml(j, "kube-proxy", "config.conf", &out->proxy, e) < 0)
		return -1;
	if (out->cluster == NULL || out->kubelet == NULL)
		return err_set(e, ERR_REFUSED, "%.100s lacks the "
		               "kubeadm-config or kubelet-config ConfigMap: "
		               "this is not a kubeadm cluster", j->server);
	return get(j, "/api/v1/nodes", &out->nodes, e) < 0 ? -1
	       : get(j, KUBE_API_SYSTEM "pods?labelSelector=tier%3D"
	             "control-plane", &out->pods, e);
}

int adopt_api_read(struct adopt_api *out, const char *kubeconfig, struct err *e)
{
	struct client j = {
		.file = kubeconfig,
		.data = { MEMFILE_INIT, MEMFILE_INIT, MEMFILE_INIT },
	};
	int rc = log_in(&j, e) < 0 ? -1 : read_all(&j, out, e);

	http_free(j.http);
	for (int i = 0; i < 3; i++)
		memfile_close(&j.data[i]);
	yaml_free(j.yaml);
	return rc;
}

void adopt_api_clear(struct adopt_api *a)
{
	json_free(a->nodes);
	json_free(a->pods);
	yaml_free(a->cluster);
	yaml_free(a->kubelet);
	yaml_free(a->proxy);
}
