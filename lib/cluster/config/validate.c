/* validate.c - the cluster-wide checks of a cluster.yml. */
#include "cluster/config/validate.h"

#include "cluster/config/cidr.h"
#include "cluster/config/kubeadm.h"
#include "cluster/config/network_plugin.h"
#include "cluster/config/nginx_conf.h"
#include "cluster/config/object_store.h"
#include "cluster/config/reservations.h"
#include "cluster/config/validate_parts.h"
#include "util/age/age_key.h"
#include "util/base/str.h"
#include "util/base/units.h"
#include "util/base/wait.h"

struct validator {
	const struct config *c;
	struct diag *notes;
};

/* Add an error or warning at the position of the value at `path`. */
__attribute__((format(printf, 4, 5)))
static void report(const struct validator *j, enum diag_level level,
                   const char *path, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	diag_addv(j->notes, level, config_find(j->c, path), path, fmt, ap);
	va_end(ap);
}

/* ---- keys with two names ---- */

/* Return the name by which the file sets the key `path`, for messages. */
static const char *name_in_file(const struct validator *j, const char *path)
{
	for (size_t i = 0; i < CONFIG_ALIASES; i++)
		if (strcmp(path, config_aliases[i].path) == 0 &&
		    config_find_exact(j->c, path) == NULL)
			return config_aliases[i].old_path;
	return path;
}

static void check_aliases(const struct validator *j)
{
	for (size_t i = 0; i < CONFIG_ALIASES; i++) {
		const struct config_alias *a = &config_aliases[i];

		if (config_find_exact(j->c, a->path) != NULL &&
		    config_find_exact(j->c, a->old_path) != NULL)
			report(j, DIAG_ERROR, a->old_path, "this is an alias "
			       "of %s: set only one of them", a->path);
	}
}

/* ---- enumerated values ---- */

static void check_enums(const struct validator *j)
{
	char networks[NETWORK_PLUGIN_NAMES];
	const struct {
		enum diag_level level;
		const char *path, *words;
	} known[] = {
		{ DIAG_ERROR, "network.plugin", networks },
		{ DIAG_ERROR, "ingress.provider", "nginx none" },
		{ DIAG_ERROR, "authorization.mode", "rbac none" },
		{ DIAG_ERROR, "authentication.strategy",
		  "x509 x509|webhook webhook|x509" },
		{ DIAG_WARNING, "monitoring.provider", "metrics-server none" },
		{ DIAG_ERROR, "dns.provider", "coredns kube-dns none" },
		{ DIAG_ERROR, "engine", "rke kubeadm" },
		{ DIAG_ERROR, "kubeadm.runtime", "containerd docker" },
		{ DIAG_ERROR, "kubeadm.defaults", "rke kubeadm" },
	};

	network_plugin_names(networks);
	for (size_t i = 0; i < COUNT(known); i++) {
		const char *word = config_text(j->c, known[i].path);

		if (word[0] != '\0' && !str_list_has(known[i].words, " ", word))
			report(j, known[i].level, known[i].path,
			       "invalid value '%.60s': expected one of: %s",
			       word, known[i].words);
	}
}

/* ---- etcd and its snapshots ---- */

/* Warn that the etcd certificates in cluster.yml are ignored. RKE copies them
 * into its state file, and Lifeboat reads only that file. */
static void check_etcd_certificates(const struct validator *j, bool external)
{
	static const char *const keys[] = {
		"services.etcd.ca_cert", "services.etcd.cert",
		"services.etcd.key",
	};

	for (size_t i = 0; i < COUNT(keys); i++)
		if (config_find(j->c, keys[i]) != NULL)
			report(j, DIAG_WARNING, keys[i], "this setting is "
			       "ignored: %s", external
			       ? "the API servers use the copy that RKE saved "
			         "in the cluster state"
			       : "etcd's certificates are kept in the cluster "
			         "state");
}

static void check_duration(const struct validator *j, const char *key)
{
	struct err e = ERR_INIT;
	int64_t ms;

	if (config_find(j->c, key) != NULL &&
	    units_parse_ms(config_text(j->c, key), &ms, &e) < 0)
		report(j, DIAG_ERROR, key, "%s", ERR_TEXT(&e));
}

static void check_size(const struct validator *j, const char *key)
{
	struct err e = ERR_INIT;
	uint64_t bytes;

	if (config_find(j->c, key) != NULL &&
	    strcmp(config_text(j->c, key), "auto") != 0 &&
	    units_parse_bytes(config_text(j->c, key), &bytes, &e) < 0)
		report(j, DIAG_ERROR, key, "%s", ERR_TEXT(&e));
}

static void check_recipients(const struct validator *j)
{
	static const char key[] = "services.etcd.recipients";
	const struct yaml_node *list = config_find(j->c, key);
	struct age_keys all = AGE_KEYS_INIT;
	struct err e = ERR_INIT;

	if (list == NULL || list->first == NULL) {
		if (config_bool(j->c, "services.etcd.sign"))
			report(j, DIAG_ERROR, "services.etcd.sign", "only "
			       "encrypted backups can be signed: set %s", key);
		return;
	}
	for (const struct yaml_node *n = list->first; n != NULL; n = n->next)
		if (age_key_add(&all, n->text == NULL ? "" : n->text, &e) < 0)
			report(j, DIAG_ERROR, key, "%s", ERR_TEXT(&e));
	age_key_clear(&all);
	if (config_find(j->c, "services.etcd.drill") != NULL)
		report(j, DIAG_ERROR, "services.etcd.drill",
		       "drills cannot run with services.etcd.recipients: "
		       "control plane nodes cannot decrypt the snapshots");
}

static void check_store(const struct validator *j)
{
	static const char key[] = OBJECT_STORE_KEY;
	const struct object_store s = object_store_of(j->c);
	const struct proxy proxy = object_store_proxy(&s);
	struct err why = ERR_INIT;

	if (config_find(j->c, key) == NULL)
		return;
	if (proxy_check(&proxy, &why) < 0)
		report(j, DIAG_ERROR, key, "%s", why.text);
	if (s.endpoint[0] == '\0')
		report(j, DIAG_ERROR, key, "'endpoint' is missing");
	if (strncmp(s.endpoint, "http://", 7) == 0)
		report(j, DIAG_WARNING, key,
		       "http:// is ignored and TLS is used, as in RKE: "
		       "snapshots contain the cluster's private keys");
	if (s.bucket_name[0] == '\0')
		report(j, DIAG_ERROR, key, "'bucket_name' is missing");
	if (s.access_key[0] == '\0' && !s.machine_role)
		report(j, DIAG_WARNING, key, "snapshots cannot be uploaded: "
		       "set 'access_key' and 'secret_key', or 'machine_role: "
		       "true' to use the instance role of each host");
}

static void check_snapshots(const struct validator *j)
{
	static const char enabled[] = "services.etcd.backup_config.enabled";

	check_duration(j, "services.etcd.creation");
	check_duration(j, "services.etcd.retention");
	check_duration(j, "services.etcd.drill");
	check_duration(j, name_in_file(j, "services.etcd.pitr_window"));
	check_size(j, "services.etcd.reserve");
	check_size(j, "services.etcd.extra_snapshot_after");
	check_recipients(j);

	if (!config_bool(j->c, "services.etcd.snapshot"))
		report(j, DIAG_WARNING, "services.etcd.snapshot",
		       "scheduled snapshots are disabled%s",
		       config_bool(j->c, enabled)
		       ? ", though backup_config.enabled is true" : "");
	else if (config_find(j->c, enabled) != NULL &&
	         !config_bool(j->c, enabled))
		report(j, DIAG_WARNING, enabled, "this setting is ignored, and "
		       "snapshots are taken; to stop them, set "
		       "services.etcd.snapshot: false");
	check_store(j);
}

static void check_members(const struct validator *j)
{
	unsigned members = config_count(j->c, CONFIG_ETCD);
	bool external = config_find(j->c, "services.etcd.external_urls") !=
	                NULL;

	if (external && config_find(j->c, "services.etcd.path") == NULL)
		report(j, DIAG_ERROR, "services.etcd.external_urls",
		       "an external etcd also requires services.etcd.path");
	check_etcd_certificates(j, external);
	if (external && members > 0)
		report(j, DIAG_ERROR, "services.etcd.external_urls",
		       "etcd is external, but %u nodes have the etcd role",
		       members);
	if (!external && members == 0 && j->c->count > 0)
		report(j, DIAG_ERROR, "nodes", "no node has the etcd role");
	if (!external && members > 0 && members % 2 == 0)
		report(j, DIAG_WARNING, "nodes", "with %u etcd members, %u may "
		       "fail, the same as with %u: use an odd number", members,
		       (members - 1) / 2, members - 1);
	if (!external)
		check_snapshots(j);
}

/* ---- service and pod CIDRs ---- */

/* A flag in extra_args takes precedence over the key. */
static const char *range_of(const struct validator *j, const char *service,
                            const char *key, const char *flag)
{
	char path[80];
	const struct yaml_node *n;

	(void)snprintf(path, sizeof(path), "services.%s.extra_args.%s",
	               service, flag);
	n = config_find(j->c, path);
	if (n != NULL && n->kind == YAML_SCALAR)
		return n->text;
	(void)snprintf(path, sizeof(path), "services.%s.%s", service, key);
	return config_text(j->c, path);
}

static void check_ranges(const struct validator *j)
{
	static const char api[] = "services.kube-api.service_cluster_ip_range";
	static const char dns[] = "services.kubelet.cluster_dns_server";
	static const char pods_key[] = "services.kube-controller.cluster_cidr";
	static const char key[] = "service_cluster_ip_range";
	static const char flag[] = "service-cluster-ip-range";
	const char *services = range_of(j, "kube-api", key, flag);
	const char *other = range_of(j, "kube-controller", key, flag);
	const char *pods = network_plugin_cidr(j->c);
	const char *server = config_text(j->c, dns);

	/* Network manifests use the key even when a flag overrides it. */
	if (!cidr_is_valid(services) || !cidr_is_valid(pods) ||
	    !cidr_is_valid(config_text(j->c, pods_key))) {
		report(j, DIAG_ERROR, cidr_is_valid(services) ? pods_key : api,
		       "invalid CIDR: expected a range such as 10.43.0.0/16");
		return;
	}
	if (strcmp(services, other) != 0)
		report(j, DIAG_WARNING, api,
		       "kube-controller has a different service CIDR: %.60s",
		       other);
	if (cidr_overlap(services, pods))
		report(j, DIAG_ERROR, api,
		       "the service CIDR overlaps the pod CIDR %.60s", pods);
	/* NodeLocal DNSCache listens on a link-local address of each node. */
	if (!cidr_contains(services, server) &&
	    !cidr_contains("169.254.0.0/16", server))
		report(j, DIAG_WARNING, dns, "%.60s is outside the service "
		       "CIDR %.60s: DNS lookups in pods will fail", server,
		       services);
	for (size_t i = 0; i < j->c->count; i++)
		if (cidr_contains(services, j->c->nodes[i].internal) ||
		    cidr_contains(pods, j->c->nodes[i].internal))
			diag_add(j->notes, DIAG_ERROR,
			         j->c->nodes[i].at->line,
			         j->c->nodes[i].at->column, "nodes",
			         "node address %.60s is inside the service or "
			         "pod CIDR", j->c->nodes[i].internal);
}

/* ---- API server names and load balancer ---- */

/* Reject 10.0.0.300, which a certificate would accept as a useless DNS name. */
static bool is_host(const char *text)
{
	const char *last = strrchr(text, '.');

	last = last == NULL ? text : last + 1;
	return config_is_host(text) && text[0] != '-' &&
	       (strspn(last, "0123456789") != strlen(last) ||
	        cidr_contains("0.0.0.0/0", text));
}

static void check_sans(const struct validator *j)
{
	static const char key[] = "authentication.sans";
	const struct yaml_node *n = config_first(j->c, key);

	for (; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR && !is_host(n->text))
			diag_add(j->notes, DIAG_WARNING, n->line, n->column,
			         key, "'%.60s' is not a DNS name or IP "
			         "address, so clients cannot use it",
			         n->text);
}

static bool is_node(const struct config *c, const char *host)
{
	for (size_t i = 0; i < c->count; i++)
		if (strcmp(c->nodes[i].address, host) == 0 ||
		    strcmp(c->nodes[i].internal, host) == 0 ||
		    strcmp(c->nodes[i].name, host) == 0)
			return true;
	return false;
}

static void check_balancer(const struct validator *j)
{
	static const char key[] = "load_balancer";
	const char *host = config_text(j->c, "load_balancer.host");
	struct nginx_conf b = NGINX_CONF_INIT;
	struct err e = ERR_INIT;

	if (!nginx_conf_wanted(j->c))
		return;
	if (host[0] == '\0')
		report(j, DIAG_ERROR, key, "'host' is missing");
	else if (!config_is_host(host))
		report(j, DIAG_ERROR, "load_balancer.host",
		       "'%.60s' is not a DNS name or IP address", host);
	if (nginx_conf_read(j->c, &b, &e) < 0)
		report(j, DIAG_ERROR, key, "%s", ERR_TEXT(&e));
	if (b.listen == 6443 && is_node(j->c, host))
		report(j, DIAG_ERROR, key,
		       "port 6443 is already in use on cluster nodes: choose "
		       "another port or a dedicated host");
}

/* ---- actions that only Rancher requests from RKE ---- */

static void check_rancher_actions(const struct validator *j)
{
	static const char *const actions[] = {
		"restore.restore", "rotate_encryption_key",
	};
	static const char ignored[] = "this setting is ignored";

	for (size_t i = 0; i < 2; i++)
		if (config_bool(j->c, actions[i]))
			report(j, DIAG_WARNING, actions[i], "%s", ignored);
	if (config_find(j->c, "rotate_certificates") != NULL)
		report(j, DIAG_WARNING, "rotate_certificates", "%s", ignored);
}

/* ---- limits and the pod network ---- */

static void check_limits(const struct validator *j)
{
	struct reservations_limit all[RESERVATIONS_LIMITS];
	int n = reservations_limits_on(j->c, NULL, all);
	char path[80], text[300];

	for (int i = 0; i < n; i++) {
		(void)snprintf(path, sizeof(path),
		               "services.kubelet.extra_args.%s", all[i].flag);
		if (reservations_is_tight(&all[i], text))
			report(j, DIAG_WARNING, path, "%s", text);
	}
}

static void check_timeout_factor(const struct validator *j)
{
	const char *key = name_in_file(j, "timeout_factor");
	long long n = config_number(j->c, key);

	if (config_find(j->c, key) != NULL && (n < 1 || n > WAIT_FACTOR_MAX))
		report(j, DIAG_ERROR, key, "expected a number from 1 to %d",
		       WAIT_FACTOR_MAX);
}

static void check_mtu(const struct validator *j)
{
	const struct network_plugin *n = network_plugin_of(j->c);

	if (n != NULL && n->fixed_mtu &&
	    config_number(j->c, "network.mtu") != 0)
		report(j, DIAG_ERROR, "network.mtu",
		       "the pod network '%s' has no MTU setting", n->name);
}

/* Report if the `routes` network cannot serve this cluster. If no plugin is
 * named, that is only a warning: `routes` is the default for new clusters only,
 * and `up` refuses to create such a cluster. */
static void check_routes(const struct validator *j)
{
	static const char key[] = "network.plugin";
	struct err e = ERR_INIT;

	if (network_plugin_check_routes(j->c, &e) == 0)
		return;
	if (network_plugin_is(j->c, NETWORK_PLUGIN_ON_HOSTS))
		report(j, DIAG_ERROR, key, "%s", ERR_TEXT(&e));
	else if (config_find(j->c, key) == NULL)
		report(j, DIAG_WARNING, key, "a new cluster cannot use the "
		       "default: %s", ERR_TEXT(&e));
}

static void check_manifest(const struct validator *j)
{
	static const char key[] = "network.manifest";
	static const char sha256[] = "network.manifest.sha256";
	const struct network_plugin *n = network_plugin_of(j->c);
	const char *digest = config_text(j->c, sha256);

	if (config_find(j->c, key) == NULL)
		return;
	if (n == NULL || !network_plugin_comes_later(j->c))
		report(j, DIAG_ERROR, key, "this key requires network.plugin "
		       "canal, calico or flannel");
	if ((config_find(j->c, "network.manifest.url") == NULL) ==
	    (config_find(j->c, "network.manifest.file") == NULL))
		report(j, DIAG_ERROR, key,
		       "set exactly one of 'url' and 'file'");
	if (digest[0] != '\0' && (strlen(digest) != 64 ||
	    digest[strspn(digest, "0123456789abcdefABCDEF")] != '\0'))
		report(j, DIAG_ERROR, sha256,
		       "expected 64 hex digits, as printed by sha256sum");
}

/* ---- insecure settings ---- */

static void check_security(const struct validator *j)
{
	static const char mode[] = "authorization.mode";
	const struct yaml_node *n = config_first(j->c, "addons_include");
	const struct object_store s = object_store_of(j->c);

	if (strcmp(config_text(j->c, mode), "none") == 0)
		report(j, DIAG_WARNING, mode, "'none' gives every pod and "
		       "kubelet full access to the cluster");
	for (; n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR &&
		    strncasecmp(n->text, "http://", 7) == 0)
			diag_add(j->notes, DIAG_WARNING, n->line, n->column,
			         "addons_include", "a man-in-the-middle could "
			         "modify this manifest: use https:// or a "
			         "local file");
	if (s.bucket_name[0] != '\0' &&
	    (s.access_key[0] != '\0' || s.machine_role) &&
	    config_first(j->c, "services.etcd.recipients") == NULL)
		report(j, DIAG_WARNING, OBJECT_STORE_KEY, "snapshots in this "
		       "bucket contain the cluster's private keys and are not "
		       "encrypted: set services.etcd.recipients");
}

bool validate_security_has_secret(const struct config *c)
{
	const struct yaml_node *n = config_first(c, "private_registries");

	for (; n != NULL; n = n->next)
		if (config_text_in(n, "password", NULL) != NULL)
			return true;
	for (size_t i = 0; i < c->count; i++)
		if (config_text_in(c->nodes[i].at, "ssh_key", NULL) != NULL)
			return true;
	return config_text(c, "bastion_host.ssh_key")[0] != '\0' ||
	       object_store_of(c).proxy_password[0] != '\0' ||
	       object_store_of(c).secret_key[0] != '\0';
}

/* ---- all checks ---- */

void validate_check(const struct config *c, struct diag *notes)
{
	const struct validator j = { .c = c, .notes = notes };

	validate_nodes(c, notes);
	check_aliases(&j);
	check_enums(&j);
	check_members(&j);
	check_ranges(&j);
	check_balancer(&j);
	check_sans(&j);
	check_rancher_actions(&j);
	check_limits(&j);
	check_timeout_factor(&j);
	check_mtu(&j);
	check_routes(&j);
	validate_interpolated_values(c, notes);
	check_security(&j);
	check_manifest(&j);
	validate_removed_features(c, notes);
	kubeadm_check(c, notes);
}

int validate_read(const char *file, struct config *out, struct err *e)
{
	AUTO(diag_clear) struct diag n = DIAG_INIT;

	if (config_read(out, file, &n, e) < 0)
		return -1;
	validate_check(out, &n);
	out->warnings = n.warnings;
	if (diag_finish(&n, e) < 0)
		return -1;
	if (n.errors == 0)
		return 0;
	(void)err_set(e, ERR_USAGE, "'%s' has %zu error%s", file, n.errors,
	              n.errors == 1 ? "" : "s");
	return err_hint(e, "run 'lifeboat cluster check --cluster %s' for "
	                "details", file);
}
