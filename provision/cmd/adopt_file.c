/* adopt_file.c - generate the cluster.yml for a kubeadm cluster. */

#include "cluster/config/kubeadm.h"
#include "cluster/config/version.h"
#include "cluster/config/yaml_json.h"
#include "provision/cmd/adopt.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"
#include "util/formats/yamlout.h"

static void put_given(struct jsonout *o, const char *key, const char *value)
{
	if (value != NULL && value[0] != '\0')
		jsonout_str(o, key, value);
}

/* ---- nodes ---- */

static const char *address_of(const struct json *node)
{
	const struct json *all = json_find(node, "status.addresses");

	return json_text_at(json_lookup_item(all, "type", "InternalIP"),
	                    "address");
}

static bool has_control_taint(const struct json *node)
{
	return json_lookup_item(json_find(node, "spec.taints"), "key",
	                        KUBEADM_CONTROL_PLANE) != NULL;
}

/* A control plane node's address must be the one that its API server
 * advertises, because the other members use that. */
static int put_node(const struct adopt_api *a, const struct json *node,
                    const char *user, struct jsonout *o, struct err *e)
{
	const char *name = json_text_at(node, "metadata.name");
	const struct json *api = adopt_pod_find(a, "kube-apiserver", name);
	const char *address = adopt_pod_flag(api, "--advertise-address=");

	if (address != NULL && strcmp(address, address_of(node)) != 0)
		return err_set(e, ERR_REFUSED, "node %s has the address %s, "
		               "but its API server advertises %s: set the "
		               "kubelet's --node-ip to that address first",
		               name,
		               address_of(node), address);
	jsonout_object(o, NULL);
	jsonout_str(o, "address", address_of(node));
	jsonout_str(o, "hostname_override", name);
	jsonout_str(o, "user", user);
	jsonout_list(o, "role");
	if (api != NULL)
		jsonout_str(o, NULL, "controlplane");
	if (adopt_pod_find(a, "etcd", name) != NULL)
		jsonout_str(o, NULL, "etcd");
	if (api == NULL || !has_control_taint(node))
		jsonout_str(o, NULL, "worker");
	jsonout_end(o);
	if (has_control_taint(node))
		jsonout_raw(o, "taints",
		            "[{\"key\":\"" KUBEADM_CONTROL_PLANE "\","
		            "\"effect\":\"NoSchedule\"}]");
	adopt_pod_put_node(a, name, o);
	jsonout_end(o);
	return 0;
}

/* ---- components ---- */

/* cluster_dns_server becomes a flag, which would hide the other servers. */
static void put_more_dns(const struct yaml_node *first, struct jsonout *o)
{
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_LINE);

	for (const struct yaml_node *n = first; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR)
			buf_printf(&all, "%s%s", all.len > 0 ? "," : "",
			           n->text);
	o->b->failed |= all.failed;
	jsonout_object(o, "extra_args");
	put_given(o, "cluster-dns", all.data);
	jsonout_end(o);
}

static void put_kubelet(const struct adopt_api *a, struct jsonout *o)
{
	const struct yaml_node *all = yaml_root(a->kubelet);
	const struct yaml_node *dns = yaml_first(all, "clusterDNS");

	jsonout_object(o, "kubelet");
	put_given(o, "cluster_domain", config_text_in(all, "clusterDomain",
	                                              NULL));
	if (dns != NULL)
		put_given(o, "cluster_dns_server", dns->text);
	if (dns != NULL && dns->next != NULL)
		put_more_dns(dns, o);
	jsonout_bool(o, "fail_swap_on", strcmp(config_text_in(
		all, "failSwapOn", "true"), "true") == 0);
	jsonout_end(o);
}

static void put_services(const struct adopt_api *a, struct jsonout *o)
{
	const char *range = adopt_pod_flag(
		adopt_pod_find(a, "kube-apiserver", NULL),
		"--service-cluster-ip-range=");
	const char *pods = adopt_pod_flag(
		adopt_pod_find(a, "kube-controller-manager", NULL),
		"--cluster-cidr=");

	jsonout_object(o, "services");
	adopt_pod_begin_shared(a, "etcd", "etcd", o);
	jsonout_end(o);
	adopt_pod_begin_shared(a, "kube-api", "kube-apiserver", o);
	put_given(o, "service_cluster_ip_range", range);
	jsonout_raw(o, "audit_log", "{\"enabled\":false}");
	jsonout_end(o);
	adopt_pod_begin_shared(a, "kube-controller", "kube-controller-manager",
	                       o);
	put_given(o, "service_cluster_ip_range", range);
	put_given(o, "cluster_cidr", pods);
	jsonout_end(o);
	adopt_pod_begin_shared(a, "scheduler", "kube-scheduler", o);
	jsonout_end(o);
	put_kubelet(a, o);
	jsonout_end(o);
}

/* ---- the cluster ---- */

static void put_names(const struct adopt_api *a, struct jsonout *o)
{
	const struct yaml_node *n = yaml_first(
		yaml_get(yaml_root(a->cluster), "apiServer"), "certSANs");

	jsonout_object(o, "authentication");
	jsonout_list(o, "sans");
	jsonout_str(o, NULL, a->host);
	for (; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR && strcmp(n->text, a->host) != 0)
			jsonout_str(o, NULL, n->text);
	jsonout_end(o);
	jsonout_end(o);
}

/* kubeadm writes every key, mostly with a zero value that means the default.
 * For the few keys listed here, zero is a real value. */
static bool has_value(const struct yaml_node *n)
{
	if (n->key == NULL)
		return false;
	if (n->kind == YAML_MAP) {
		for (n = n->first; n != NULL; n = n->next)
			if (has_value(n))
				return true;
		return false;
	}
	if (yaml_is_null(n) || str_list_has("apiVersion kind", " ", n->key))
		return false;
	return n->kind == YAML_LIST ||
	       (n->text[0] != '\0' && strcmp(n->text, "0s") != 0) ||
	       str_list_has("clusterCIDR resolvConf tcpCloseWaitTimeout "
	                    "tcpEstablishedTimeout", " ", n->key);
}

static void put_settings(struct jsonout *o, const char *key,
                         const struct yaml_node *map)
{
	jsonout_object(o, key);
	for (const struct yaml_node *n = map->first; n != NULL; n = n->next) {
		if (!has_value(n))
			continue;
		if (n->kind == YAML_MAP)
			put_settings(o, n->key, n);
		else
			yaml_json_put(o, n->key, n);
	}
	jsonout_end(o);
}

/* Without controlPlaneEndpoint, all nodes use the single control plane node. */
static void put_kubeadm(const struct adopt_api *a, struct jsonout *o)
{
	const struct yaml_node *all = yaml_root(a->cluster);
	const char *endpoint = config_text_in(all, "controlPlaneEndpoint", "");
	const char *api_address = adopt_pod_flag(
		adopt_pod_find(a, "kube-apiserver", NULL),
		"--advertise-address=");
	char host[CONFIG_URL_HOST];

	config_url_host(api_address == NULL ? a->host : api_address, host);
	jsonout_object(o, "kubeadm");
	jsonout_str(o, "defaults", "kubeadm");
	put_given(o, "image_repository", config_text_in(all, "imageRepository",
	                                                NULL));
	jsonout_fmt(o, "control_plane_endpoint", "%s%s",
	            endpoint[0] != '\0' ? endpoint : host,
	            endpoint[0] != '\0' ? "" : ":6443");
	put_settings(o, "kubelet_config", yaml_root(a->kubelet));
	if (a->proxy != NULL)
		put_settings(o, "proxy_config", yaml_root(a->proxy));
	else
		jsonout_bool(o, "kube_proxy", false);
	jsonout_end(o);
}

static int check(const struct adopt_api *a, struct version *out, struct err *e)
{
	const struct json *api = adopt_pod_find(a, "kube-apiserver", NULL);
	const char *port = adopt_pod_flag(api, "--secure-port=");

	if (!version_of_image(json_text_at(api, "spec.containers[0].image"),
	                      out))
		return err_set(e, ERR_REFUSED, "cannot determine the "
		               "Kubernetes version from the API server pods");
	if (out->minor < KUBEADM_OLDEST)
		return err_set(e, ERR_REFUSED, "the cluster runs %s: upgrade "
		               "it to 1.%d first", out->text, KUBEADM_OLDEST);
	if (adopt_pod_find(a, "etcd", NULL) == NULL)
		return err_set(e, ERR_REFUSED, "clusters with an external etcd "
		               "cannot be adopted; 'lifeboat daemon run' can "
		               "back up any etcd");
	return port == NULL || strcmp(port, "6443") == 0 ? 0
	       : err_set(e, ERR_REFUSED, "the API servers listen on port "
	                 "%.10s; only 6443 is supported", port);
}

static int put_all(const struct adopt_api *a, const char *user,
                   struct jsonout *o, struct err *e)
{
	const struct json *nodes = json_member(a->nodes, "items");
	struct version v;

	if (check(a, &v, e) < 0 || adopt_pod_check(a, e) < 0)
		return -1;
	jsonout_object(o, NULL);
	jsonout_str(o, "engine", "kubeadm");
	jsonout_str(o, "kubernetes_version", v.text);
	jsonout_list(o, "nodes");
	for (size_t i = 0; i < json_count(nodes); i++)
		if (put_node(a, json_item(nodes, i), user, o, e) < 0)
			return -1;
	jsonout_end(o);
	jsonout_object(o, "system_images");
	jsonout_str(o, "etcd", json_text_at(adopt_pod_find(a, "etcd", NULL),
	                                    "spec.containers[0].image"));
	jsonout_end(o);
	/* Leave the existing addons alone. */
	jsonout_raw(o, "network", "{\"plugin\":\"none\"}");
	jsonout_raw(o, "dns", "{\"provider\":\"none\"}");
	jsonout_raw(o, "monitoring", "{\"provider\":\"none\"}");
	jsonout_raw(o, "ingress", "{\"provider\":\"none\"}");
	put_names(a, o);
	put_kubeadm(a, o);
	put_services(a, o);
	jsonout_end(o);
	return 0;
}

int adopt_file_print(const struct adopt_api *a, const char *user,
                     struct buf *out, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	AUTO_JSON struct json *j = NULL;

	if (put_all(a, user, &o, e) < 0 || buf_check(&text, e) < 0 ||
	    json_parse_buf(&j, &text, e) < 0)
		return -1;
	yamlout_json(out, j, NULL);
	return buf_check(out, e);
}
