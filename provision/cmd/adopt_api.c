/* adopt_api.c - read the configuration of a kubeadm cluster from its API. */
#include "provision/cmd/adopt.h"

#include "cluster/kube/kube_api.h"
#include "cluster/kube/kube_client.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"

enum { BODY_MAX = 256 << 20 };

/* *out stays NULL when there is no such object. */
static int get(struct kube_client *c, const char *path, struct json **out,
               struct err *e)
{
	struct kube_client_call call = {
		.path = path, .out = out, .max_bytes = BODY_MAX,
	};

	if (kube_client_send(c, &call, e) == 0 || call.status == 404)
		return 0;
	if (call.status != 401 && call.status != 403)
		return -1;
	e->kind = ERR_REMOTE;
	return err_hint(e, "use an administrator's kubeconfig, such as "
	                "/etc/kubernetes/admin.conf from a control plane node");
}

static int get_yaml(struct kube_client *c, const char *name, const char *key,
                    struct yaml **out, struct err *e)
{
	AUTO_JSON struct json *map = NULL;
	const char *text;
	char path[100];

	(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "configmaps/%s",
	               name);
	if (get(c, path, &map, e) < 0)
		return -1;
	text = json_text(json_member(json_member(map, "data"), key));
	return text == NULL ? 0 : yaml_parse(out, name, text, strlen(text), e);
}

int adopt_api_read(struct adopt_api *out, const char *kubeconfig, struct err *e)
{
	AUTO(kube_client_close) struct kube_client c = { .session = NULL };
	const char *host = c.server + strlen("https://");

	(void)interrupt_by_signal();
	if (kube_client_open(&c, kubeconfig, NULL, e) < 0 ||
	    get_yaml(&c, "kubeadm-config", "ClusterConfiguration",
	             &out->cluster, e) < 0 ||
	    get_yaml(&c, "kubelet-config", "kubelet", &out->kubelet, e) < 0 ||
	    get_yaml(&c, "kube-proxy", "config.conf", &out->proxy, e) < 0)
		return -1;
	if (out->cluster == NULL || out->kubelet == NULL)
		return err_set(e, ERR_REFUSED, "%.100s lacks the "
		               "kubeadm-config or kubelet-config ConfigMap: "
		               "this is not a kubeadm cluster", c.server);
	host += host[0] == '[';
	str_copy_upto(out->host, sizeof(out->host), host,
	              strcspn(host, host[-1] == '[' ? "]" : ":/"));
	if (get(&c, "/api/v1/nodes", &out->nodes, e) < 0)
		return -1;
	return get(&c, KUBE_API_SYSTEM "pods?labelSelector=tier%3D"
	           "control-plane", &out->pods, e);
}

void adopt_api_clear(struct adopt_api *a)
{
	json_free(a->nodes);
	json_free(a->pods);
	yaml_free(a->cluster);
	yaml_free(a->kubelet);
	yaml_free(a->proxy);
}
