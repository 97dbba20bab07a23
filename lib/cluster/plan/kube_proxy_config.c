/* kube_proxy_config.c - map kube-proxy flags to KubeProxyConfiguration keys. */
#include "cluster/plan/kube_proxy_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/config/yaml_json.h"
#include "util/base/str.h"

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
		if (strlen(rows[i].flag) == n &&
		    strncmp(rows[i].flag, flag, n) == 0)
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

		(void)snprintf(name, sizeof(name), "%.*s", (int)n, item);
		if (r->form == LIST)
			jsonout_text(o, NULL, item, len);
		else
			jsonout_bool(o, name, n < len && is_on(item + n + 1));
	}
	jsonout_end(o);
}

static void put(struct jsonout *o, const struct row *r, const char *value)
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

static void put_flags(const struct desired_container *d,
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
		put(o, r, value);
	}
	if (open[0] != '\0')
		jsonout_end(o);
}

int kube_proxy_config_put(const struct config *c,
                          const struct desired_container *d,
                          struct jsonout *o, struct err *e)
{
	const struct yaml_node *own = config_find(c, "kubeadm.proxy_config");

	for (size_t i = 1; i < d->args.count; i++)
		if (check_known(d->args.list[i], e) < 0)
			return -1;
	jsonout_object(o, NULL);
	jsonout_str(o, "apiVersion", "kubeproxy.config.k8s.io/v1alpha1");
	jsonout_str(o, "kind", "KubeProxyConfiguration");
	put_flags(d, own, o);
	yaml_json_put_fields(o, own);
	jsonout_end(o);
	return 0;
}
