/* kubeadm_config.c - render the documents of a kubeadm configuration file. */
#include "cluster/plan/kubeadm_config.h"

#include "cluster/config/kubeadm.h"
#include "cluster/config/yaml_json.h"
#include "cluster/plan/desired_kubeadm.h"
#include "cluster/plan/drift.h"
#include "cluster/plan/kubeadm_patch.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"
#include "util/formats/yamlout.h"

static void put_given(struct jsonout *o, const char *key, const char *value)
{
	if (value != NULL)
		jsonout_str(o, key, value);
}

static void begin(const struct kubeadm_config *t, struct jsonout *o,
                  const char *kind)
{
	jsonout_object(o, NULL);
	jsonout_fmt(o, "apiVersion", "kubeadm.k8s.io/v1beta%d",
	            kubeadm_patch_has_lists(t->k) ? 4 : 3);
	jsonout_str(o, "kind", kind);
}

/* ---- flags and volumes ---- */

/* Return true if the value of the flag differs between nodes. */
static bool is_per_node(const char *flag, const char *name)
{
	return drift_is_for_first_start(flag) ||
	       str_list_has("name advertise-address advertise-client-urls "
	                    "listen-client-urls listen-peer-urls", " ", name);
}

/* Return true if kubeadm sets the flag by itself. In a list, any entry with the
 * same name replaces kubeadm's value. */
static bool is_implied(const struct desired_container *d, size_t i, bool list)
{
	const char *flag = d->args.list[i];
	size_t n = strcspn(flag, "=") + 1;

	for (size_t k = 1; list && k < d->args.count; k++)
		if (k != i && strncmp(d->args.list[k], flag, n) == 0)
			return false;
	return desired_kubeadm_is_usual(d->name, flag);
}

static void put_flags(const struct kubeadm_config *t, struct jsonout *o,
                      const char *key, const struct desired_container *d)
{
	bool list = kubeadm_patch_has_lists(t->k);
	char name[160];

	(list ? jsonout_list : jsonout_object)(o, key);
	for (size_t i = 1; i < d->args.count; i++) {
		const char *flag = d->args.list[i], *value = strchr(flag, '=');

		(void)snprintf(name, sizeof(name), "%.*s",
		               (int)(value - flag - 2), flag + 2);
		if (is_implied(d, i, list) ||
		    (t->shared && d->kind == DESIRED_POD &&
		     is_per_node(flag, name)) ||
		    (!list && kubeadm_patch_repeats(d, i)))
			continue;
		if (list) {
			jsonout_object(o, NULL);
			jsonout_str(o, "name", name);
			jsonout_str(o, "value", value + 1);
			jsonout_end(o);
		} else {
			jsonout_str(o, name, value + 1);
		}
	}
	jsonout_end(o);
}

static void put_volumes(struct jsonout *o, const struct desired_container *d)
{
	struct kubeadm_patch_volume v;

	jsonout_list(o, "extraVolumes");
	for (size_t i = 0; i < d->binds.count; i++) {
		kubeadm_patch_volume_at(&d->binds, i, &v);
		jsonout_object(o, NULL);
		jsonout_str(o, "name", v.name);
		jsonout_str(o, "hostPath", v.from);
		jsonout_str(o, "mountPath", v.to);
		jsonout_bool(o, "readOnly", v.read_only);
		jsonout_end(o);
	}
	jsonout_end(o);
}

/* ---- the node ---- */

static int put_init(const struct kubeadm_config *t, struct jsonout *o,
                    struct err *)
{
	begin(t, o, "InitConfiguration");
	/* kubeadm always creates a token, but Lifeboat's nodes do not use
	 * it. */
	jsonout_raw(o, "bootstrapTokens", "[{\"ttl\":\"1s\"}]");
	jsonout_object(o, "localAPIEndpoint");
	if (config_is_address(t->node->internal))
		jsonout_str(o, "advertiseAddress", t->node->internal);
	jsonout_end(o);
	jsonout_object(o, "nodeRegistration");
	jsonout_str(o, "name", t->node->name);
	jsonout_str(o, "criSocket", kubeadm_runtime(t->c, t->node));
	jsonout_raw(o, "taints", "[]");
	put_flags(t, o, "kubeletExtraArgs", desired_find(t->d, "kubelet"));
	jsonout_end(o);
	jsonout_object(o, "patches");
	jsonout_str(o, "directory", KUBEADM_PATCHES);
	jsonout_end(o);
	jsonout_end(o);
	return 0;
}

/* ---- the cluster ---- */

/* kubeadm chooses etcd's flags and probes by the image tag, so pass it the tag.
 * If the image is not named "etcd", the static pod patch sets the image.
 * The shared configuration needs the tag too: `kubeadm join` and `kubeadm
 * upgrade` would otherwise pass these flags to an etcd that rejects them. */
static void put_etcd(const struct kubeadm_config *t, struct jsonout *o)
{
	const struct desired_container *d = desired_find(t->d, "etcd");
	const char *image = t->k->images[K8S_RELEASE_ETCD];
	const char *name = strstr(image, "/etcd:");
	struct version v;

	jsonout_object(o, "etcd");
	jsonout_object(o, "local");
	if (name != NULL) {
		jsonout_text(o, "imageRepository", image,
		             (size_t)(name - image));
		jsonout_str(o, "imageTag", name + strlen("/etcd:"));
	} else if (version_of_image(image, &v)) {
		jsonout_fmt(o, "imageTag", "%u.%u.%u-0", v.major, v.minor,
		            v.patch);
	}
	if (d != NULL) {
		jsonout_str(o, "dataDir", desired_flag(d, "--data-dir"));
		put_flags(t, o, "extraArgs", d);
	}
	jsonout_end(o);
	jsonout_end(o);
}

static void put_control(const struct kubeadm_config *t, struct jsonout *o,
                        const char *key, const char *name)
{
	const struct desired_container *d = desired_find(t->d, name);
	const struct yaml_node *sans = config_find(t->c, "authentication.sans");

	if (d == NULL)
		return;
	jsonout_object(o, key);
	if (sans != NULL && strcmp(name, "kube-apiserver") == 0)
		yaml_json_put(o, "certSANs", sans);
	put_flags(t, o, "extraArgs", d);
	put_volumes(o, d);
	jsonout_end(o);
}

static int put_cluster(const struct kubeadm_config *t, struct jsonout *o,
                       struct err *)
{
	const char *server = config_text(t->c,
	                                 "kubeadm.control_plane_endpoint");
	char text[128];

	begin(t, o, "ClusterConfiguration");
	k8s_release_release(t->k, text);
	jsonout_str(o, "kubernetesVersion", text);
	k8s_release_repository(t->c, text);
	jsonout_str(o, "imageRepository", text);
	jsonout_str(o, "controlPlaneEndpoint",
	            server[0] != '\0' ? server : "127.0.0.1:6443");
	jsonout_object(o, "networking");
	put_given(o, "serviceSubnet", desired_flag(
		desired_find(t->d, "kube-apiserver"),
		"--service-cluster-ip-range"));
	put_given(o, "podSubnet", desired_flag(
		desired_find(t->d, "kube-controller-manager"),
		"--cluster-cidr"));
	jsonout_str(o, "dnsDomain", desired_flag(
		desired_find(t->d, "kubelet"), "--cluster-domain"));
	jsonout_end(o);
	/* Otherwise `kubeadm upgrade` would replace Lifeboat's CoreDNS. */
	if (kubeadm_patch_has_lists(t->k) && !kubeadm_is_plain(t->c))
		jsonout_raw(o, "dns", "{\"disabled\":true}");
	if (kubeadm_patch_has_lists(t->k) &&
	    desired_find(t->d, "kube-proxy") == NULL)
		jsonout_raw(o, "proxy", "{\"disabled\":true}");
	put_etcd(t, o);
	put_control(t, o, "apiServer", "kube-apiserver");
	put_control(t, o, "controllerManager", "kube-controller-manager");
	put_control(t, o, "scheduler", "kube-scheduler");
	jsonout_end(o);
	return 0;
}

/* ---- the kubelet ---- */

/* Lifeboat's kubelet flags override this, but nodes added with `kubeadm join`
 * have no other configuration. */
static int put_kubelet(const struct kubeadm_config *t, struct jsonout *o,
                       struct err *)
{
	const struct yaml_node *own = config_find(t->c,
	                                          "kubeadm.kubelet_config");

	jsonout_object(o, NULL);
	jsonout_str(o, "apiVersion", "kubelet.config.k8s.io/v1beta1");
	jsonout_str(o, "kind", "KubeletConfiguration");
	if (yaml_get(own, "clusterDNS") == NULL) {
		jsonout_list(o, "clusterDNS");
		jsonout_str(o, NULL, config_text(t->c, "services.kubelet."
		                                 "cluster_dns_server"));
		jsonout_end(o);
	}
	yaml_json_put_fields(o, own);
	jsonout_end(o);
	return 0;
}

/* ---- kube-proxy ---- */

/* Convert kube-proxy's flags to its configuration file, which is all that it
 * reads under kubeadm. */

enum form { TEXT, NUMBER, SWITCH, LIST, GATES, HEALTH, METRICS };

/* Rows of the same map must be adjacent. */
static const struct row {
	const char *flag, *map, *key;
	enum form form;
} rows[] = {
	{ "--cluster-cidr", "", "clusterCIDR", TEXT },
	{ "--config-sync-period", "", "configSyncPeriod", TEXT },
	{ "--detect-local-mode", "", "detectLocalMode", TEXT },
	{ "--feature-gates", "", "featureGates", GATES },
	{ "--healthz-bind-address", "", "healthzBindAddress", HEALTH },
	{ "--metrics-bind-address", "", "metricsBindAddress", METRICS },
	{ "--nodeport-addresses", "", "nodePortAddresses", LIST },
	{ "--oom-score-adj", "", "oomScoreAdj", NUMBER },
	{ "--profiling", "", "enableProfiling", SWITCH },
	{ "--proxy-mode", "", "mode", TEXT },
	{ "--kube-api-burst", "clientConnection", "burst", NUMBER },
	{ "--kube-api-qps", "clientConnection", "qps", NUMBER },
	{ "--conntrack-max-per-core", "conntrack", "maxPerCore", NUMBER },
	{ "--conntrack-min", "conntrack", "min", NUMBER },
	{ "--conntrack-tcp-be-liberal", "conntrack", "tcpBeLiberal", SWITCH },
	{ "--conntrack-tcp-timeout-close-wait", "conntrack",
	  "tcpCloseWaitTimeout", TEXT },
	{ "--conntrack-tcp-timeout-established", "conntrack",
	  "tcpEstablishedTimeout", TEXT },
	{ "--iptables-masquerade-bit", "iptables", "masqueradeBit", NUMBER },
	{ "--iptables-min-sync-period", "iptables", "minSyncPeriod", TEXT },
	{ "--iptables-sync-period", "iptables", "syncPeriod", TEXT },
	{ "--masquerade-all", "iptables", "masqueradeAll", SWITCH },
	{ "--ipvs-exclude-cidrs", "ipvs", "excludeCIDRs", LIST },
	{ "--ipvs-min-sync-period", "ipvs", "minSyncPeriod", TEXT },
	{ "--ipvs-scheduler", "ipvs", "scheduler", TEXT },
	{ "--ipvs-strict-arp", "ipvs", "strictARP", SWITCH },
	{ "--ipvs-sync-period", "ipvs", "syncPeriod", TEXT },
	{ "--ipvs-tcp-timeout", "ipvs", "tcpTimeout", TEXT },
	{ "--ipvs-tcpfin-timeout", "ipvs", "tcpFinTimeout", TEXT },
	{ "--ipvs-udp-timeout", "ipvs", "udpTimeout", TEXT },
	{ "--logging-format", "logging", "format", TEXT },
	{ "--v", "logging", "verbosity", NUMBER },
};
enum { ROWS = COUNT(rows) };

static int check_known(const char *flag, struct err *e)
{
	size_t n = strcspn(flag, "=");

	for (size_t i = 0; i < ROWS; i++)
		if (str_equals(rows[i].flag, flag, n))
			return 0;
	(void)err_set(e, ERR_USAGE, "kubeadm configures kube-proxy with a "
	              "file, and the flag %.*s has no known key in it",
	              (int)n, flag);
	return err_hint(e, "move it from services.kubeproxy.extra_args to "
	                "kubeadm.proxy_config, in KubeProxyConfiguration "
	                "format");
}

/* Parse a boolean flag as Go does. */
static bool is_on(const char *text)
{
	return text[0] == 't' || text[0] == 'T' || text[0] == '1';
}

/* Write a list ("a,b") or feature gates ("A=true,B=false"). */
static void put_items(struct jsonout *o, const struct row *r, const char *value)
{
	const char *item;
	char name[120];
	size_t len;

	(r->form == LIST ? jsonout_list : jsonout_object)(o, r->key);
	while (str_list_next(&value, ",", &item, &len)) {
		size_t n = strcspn(item, "=,");

		str_copy_upto(name, sizeof(name), item, n);
		if (r->form == LIST)
			jsonout_text(o, NULL, item, len);
		else
			jsonout_bool(o, name, n < len && is_on(item + n + 1));
	}
	jsonout_end(o);
}

static void put_setting(struct jsonout *o, const struct row *r,
                        const char *value)
{
	if (r->form == NUMBER)
		jsonout_i64(o, r->key, strtoll(value, NULL, 10));
	else if (r->form == SWITCH)
		jsonout_bool(o, r->key, is_on(value));
	else if (r->form == LIST || r->form == GATES)
		put_items(o, r, value);
	else if (r->form != TEXT && config_is_address(value))
		jsonout_fmt(o, r->key, strchr(value, ':') != NULL ? "[%s]:%d"
		            : "%s:%d", value,
		            r->form == HEALTH ? 10256 : 10249);
	else
		jsonout_str(o, r->key, value);
}

static void put_proxy_flags(const struct desired_container *d,
                            const struct yaml_node *own, struct jsonout *o)
{
	const char *open = "";

	for (const struct row *r = rows; r < rows + ROWS; r++) {
		const char *value = strvec_get(&d->args, r->flag);

		if (value == NULL || yaml_get(own, r->map[0] != '\0' ? r->map
		                              : r->key) != NULL)
			continue;
		if (strcmp(open, r->map) != 0) {
			if (open[0] != '\0')
				jsonout_end(o);
			jsonout_object(o, open = r->map);
		}
		put_setting(o, r, value);
	}
	if (open[0] != '\0')
		jsonout_end(o);
}

/* Write a KubeProxyConfiguration, if the node runs kube-proxy. Keys in
 * kubeadm.proxy_config take precedence. An unknown flag causes ERR_USAGE. */
static int put_proxy(const struct kubeadm_config *t, struct jsonout *o,
                     struct err *e)
{
	const struct desired_container *d = desired_find(t->d, "kube-proxy");
	const struct yaml_node *own = config_find(t->c, "kubeadm.proxy_config");

	if (d == NULL)
		return 0;
	for (size_t i = 1; i < d->args.count; i++)
		if (check_known(d->args.list[i], e) < 0)
			return -1;
	jsonout_object(o, NULL);
	jsonout_str(o, "apiVersion", "kubeproxy.config.k8s.io/v1alpha1");
	jsonout_str(o, "kind", "KubeProxyConfiguration");
	put_proxy_flags(d, own, o);
	yaml_json_put_fields(o, own);
	jsonout_end(o);
	return 0;
}

int kubeadm_config_proxy(const struct kubeadm_config *t, struct buf *out,
                         struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, 0);

	return put_proxy(t, &o, e) < 0 ? -1 : buf_check(out, e);
}

/* ---- the whole file ---- */

int kubeadm_config_print(const struct kubeadm_config *t, struct buf *out,
                         struct err *e)
{
	static int (*const parts[])(const struct kubeadm_config *t,
	                            struct jsonout *o, struct err *e) = {
		put_init, put_cluster, put_kubelet, put_proxy,
	};

	buf_puts(out, "# Made from the cluster.yml, which is the place to "
	         "change it.\n");
	for (size_t i = 0; i < COUNT(parts); i++) {
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
		struct jsonout o = JSONOUT_INIT(&text, 0);
		AUTO_JSON struct json *j = NULL;

		if (parts[i](t, &o, e) < 0 || buf_check(&text, e) < 0)
			return -1;
		if (text.len == 0)
			continue;
		if (json_parse_buf(&j, &text, e) < 0)
			return -1;
		buf_puts(out, i > 0 ? "---\n" : "");
		yamlout_json(out, j, NULL);
	}
	return buf_check(out, e);
}
