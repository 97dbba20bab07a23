/* endpoint.c - put a new control plane endpoint in kubeadm's ConfigMaps. */
#include "cluster/rebuild/endpoint.h"

#include "cluster/kube/kube_api.h"
#include "cluster/rebuild/word_map.h"
#include "util/base/str.h"

#define SCHEME "https://"
#define SETTING "controlPlaneEndpoint:"

int endpoint_parse(struct url_list_item *out, const char *text,
                   const char *port, struct err *e)
{
	const char *bare = str_has_prefix(text, SCHEME) ? text + strlen(SCHEME)
	                                                : text;
	char url[sizeof(out->url)], host[CONFIG_URL_HOST], *end;
	const char *at = url;
	unsigned long number;

	config_url_host(config_is_address(bare) ? bare : "", host);
	(void)snprintf(url, sizeof(url), SCHEME "%.300s",
	               host[0] != '\0' ? host : bare);
	if (strpbrk(bare, ",=/ ") == NULL && url_list_next(&at, out) &&
	    config_is_host(out->host)) {
		number = strtoul(out->port[0] != '\0' ? out->port : port, &end,
		                 10);
		config_url_host(out->host, host);
		(void)snprintf(out->url, sizeof(out->url), SCHEME "%.260s:%lu",
		               host, number);
		if (*end == '\0' && number > 0 && number <= UINT16_MAX &&
		    str_has_prefix(out->url, url))
			return 0;
	}
	return err_set(e, ERR_USAGE, "--control-plane-endpoint: '%.100s' is "
	               "not of the form HOST[:PORT]", text);
}

static int edit_kubeconfig(const char *old, const char *from, const char *to,
                           struct buf *out, struct err *e)
{
	buf_puts(out, old);
	if (buf_check(out, e) < 0)
		return -1;
	return word_map_replace(out, from, to, e) < 0 ? -1 : 0;
}

/* A cluster that began with a single node may not have the setting. */
static int edit_configuration(const char *old, const char *, const char *to,
                              struct buf *out, struct err *e)
{
	while (*old != '\0') {
		const size_t len = strcspn(old, "\n");

		if (!str_has_prefix(old, SETTING))
			buf_printf(out, "%.*s\n", (int)len, old);
		old += len + (old[len] == '\n');
	}
	buf_printf(out, SETTING " '%s'\n", to + strlen(SCHEME));
	return buf_check(out, e);
}

static const struct config_map {
	const char *path, *key;
	int (*edit)(const char *old, const char *from, const char *to,
	            struct buf *out, struct err *e);
} config_maps[] = {
	{ KUBE_API_SYSTEM "configmaps/kubeadm-config", "ClusterConfiguration",
	  edit_configuration },
	{ "/api/v1/namespaces/kube-public/configmaps/cluster-info",
	  "kubeconfig", edit_kubeconfig },
	{ KUBE_API_SYSTEM "configmaps/kube-proxy", "kubeconfig.conf",
	  edit_kubeconfig },
	{ NULL, NULL, NULL },
};

/* A cluster whose pod network replaces kube-proxy lacks that ConfigMap. */
static int update(const struct session *s, const struct config_map *m,
                  const char *from, const char *to, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *object = NULL;
	const char *name = strrchr(m->path, '/') + 1, *old;

	if (kube_api_get(s, m->path, &object, e) < 0)
		return -1;
	old = json_text(json_member(json_find(object, "data"), m->key));
	if (old == NULL)
		return 0;
	if (m->edit(old, from, to, &text, e) < 0)
		return -1;
	if (text.len == 0)
		return 0;
	if (strcmp(old, text.data) != 0) {
		reporter_change(&s->events, NULL, name, "setting the endpoint");
		return kube_api_set_data(s, m->path, m->key, text.data, e);
	}
	if (!word_map_occurs(&text, to + strlen(SCHEME)))
		reporter_warn(&s->events, name, "this ConfigMap is unchanged, "
		              "because its server is not %s", from);
	return 0;
}

/* The DaemonSet replaces the Pods, and their rules stay in place meanwhile. */
int endpoint_update(const struct session *s, const char *from, const char *to,
                    struct err *e)
{
	for (const struct config_map *m = config_maps; m->path != NULL; m++)
		if (update(s, m, from, to, e) < 0)
			return -1;
	reporter_change(&s->events, NULL, "kube-proxy", "restarting");
	return kube_api_delete(s, KUBE_API_SYSTEM "pods?labelSelector="
	                       "k8s-app%3Dkube-proxy", NULL, e);
}
