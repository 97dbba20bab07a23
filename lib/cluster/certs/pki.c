/* pki.c - decide which certificates a cluster needs, and issue them. */
#include "cluster/certs/pki.h"

#include "cluster/certs/ca_rotate.h"
#include "cluster/certs/cert.h"
#include "cluster/certs/encryption_rotate.h"
#include "cluster/config/cidr.h"
#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "util/age/age_signer.h"
#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/parallel.h"
#include "util/base/strvec.h"
#include "util/files/file.h"

enum { YEARS = 10 };                    /* validity of new certificates */

/* The common name of kubelet certificates that identify no particular node. */
#define ANY_NODE "system:node"

/* ---- private keys that are generated in advance on all CPUs ---- */

/* An RSA key takes a quarter of a second, and a cluster needs two per host. */
struct key_pool {
	struct buf *list;               /* PEM; empty if generation failed */
	size_t count, next;
	enum cert_key kind;
};
#define KEY_POOL_INIT { .list = NULL }

static void *make_keys(void *arg)
{
	struct key_pool *s = arg;
	struct err ignored = ERR_INIT;
	size_t i;

	while ((i = __atomic_fetch_add(&s->next, 1, __ATOMIC_RELAXED)) <
	       s->count) {
		s->list[i] = (struct buf)BUF_INIT(BUF_MAX_TEXT);
		if (cert_generate_key(s->kind, &s->list[i], &ignored) < 0)
			file_wipe(&s->list[i]);
	}
	return NULL;
}

/* Generate up to `count` keys. Free them with key_pool_clear(). */
static void key_pool_fill(struct key_pool *s, enum cert_key kind, size_t count)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);

	*s = (struct key_pool){
		.list = calloc(count + 1, sizeof(*s->list)), .kind = kind,
	};
	s->count = s->list == NULL ? 0 : count;
	parallel_run(make_keys, s, cpus > 0 && (size_t)cpus < count
	             ? (size_t)cpus : count);
	s->next = 0;
}

/* Return an unused key, or NULL if none is left. */
static const struct buf *key_pool_take(struct key_pool *s)
{
	while (s->next < s->count)
		if (s->list[s->next++].len > 0)
			return &s->list[s->next - 1];
	return NULL;
}

static void key_pool_clear(struct key_pool *s)
{
	for (size_t i = 0; i < s->count; i++)
		file_wipe(&s->list[i]);
	free(s->list);
	*s = (struct key_pool)KEY_POOL_INIT;
}

/* ---- issuing a certificate ---- */

struct issuer {
	struct state *s;
	const struct config *c;
	enum cert_key key;
	int64_t now;
	struct key_pool *keys;          /* NULL: only list the changes */
	bool etcd_ca;                   /* etcd has a dedicated CA */
	struct config_hardening hardening;
	struct pki_changes *out;
};

void pki_host_name(const char *kind, const struct config_node *n,
                   char out[STATE_NAME])
{
	(void)snprintf(out, STATE_NAME, "%s-%.60s", kind, n->internal);
	for (char *c = out; *c != '\0'; c++)
		*c = *c == '.' || *c == ':' ? '-' : *c;
}

static int add_change(struct pki_changes *o, const char *name, const char *why,
                      struct err *e)
{
	struct pki_change *n;

	if (ARRAY_RESERVE(o->list, o->count, o->room, e) < 0)
		return -1;
	n = &o->list[o->count++];
	STR_COPY(n->name, name);
	STR_COPY(n->why, why);
	return 0;
}

/* Return true if the certificate must be reissued, with the reason in `why`. */
static bool is_stale(const struct issuer *j, const char *name,
                     const struct strvec *hosts, char why[160])
{
	const struct cert_pair *p = state_get(j->s, name);
	struct cert_info i;
	struct err e = ERR_INIT;

	if (p == NULL) {
		(void)snprintf(why, 160, "it is missing");
		return true;
	}
	if (cert_read(p->cert.data, p->cert.len, &i, &e) < 0 ||
	    i.until <= j->now) {
		(void)snprintf(why, 160, "it has expired");
		return true;
	}
	for (size_t k = 0; hosts != NULL && k < hosts->count; k++)
		if (!cert_is_for(p->cert.data, p->cert.len, hosts->list[k])) {
			(void)snprintf(why, 160, "it is not valid for %.120s",
			               hosts->list[k]);
			return true;
		}
	return false;
}

/* Kubernetes grants the built-in "system:" users their rights by subject, so it
 * must match.  Other subjects carry no meaning, and RKE, kubeadm and operators
 * each choose their own. */
static bool has_wrong_subject(const struct cert_pair *p,
                              const struct cert_spec *spec, char why[160])
{
	if (strncmp(spec->name, "system:", 7) != 0 ||
	    strcmp(spec->name, ANY_NODE) == 0 ||
	    cert_has_subject(&p->cert, spec->name, spec->groups))
		return false;
	(void)snprintf(why, 160, "its subject is not CN=%.100s%s%.20s",
	               spec->name, spec->groups == NULL ? "" : ", O=",
	               spec->groups == NULL ? "" : spec->groups);
	return true;
}

/* Check that the CA `name` has its key and has not expired. */
static int check_signer(const struct issuer *j, const char *name, struct err *e)
{
	const struct cert_pair *p = state_get(j->s, name);
	struct cert_info i;
	char day[CLOCK_TEXT];

	if (p->key.len == 0) {
		(void)err_set(e, ERR_REFUSED,
		              "the state file has no private key for CA '%s'",
		              name);
		return strcmp(name, PKI_CA) != 0 ? -1
		       : err_hint(e,
		                  "supply the CA with --ca-cert and --ca-key");
	}
	if (cert_read(p->cert.data, p->cert.len, &i, e) < 0)
		return err_wrap(e, "'%s'", name);
	if (i.until > j->now)
		return 0;
	clock_format_utc(i.until * CLOCK_NS, day);
	(void)err_set(e, ERR_REFUSED,
	              "CA '%s' expired on %.10s and cannot issue certificates",
	              name, day);
	return err_hint(e, "run 'lifeboat cert rotate --rotate-ca' to replace "
	                "the CA and all certificates");
}

/* Issue the certificate `name`, replacing any existing one in the state. */
static int replace(const struct issuer *j, const char *name,
                   const struct cert_spec *spec, const char *ca,
                   struct err *e)
{
	const struct cert_pair *signer = ca == NULL ? NULL
	                                 : state_get(j->s, ca);
	AUTO(cert_pair_clear) struct cert_pair made = CERT_PAIR_INIT;

	if (ca != NULL && check_signer(j, ca, e) < 0)
		return -1;
	if (cert_issue(spec, signer, &made, e) < 0)
		return err_wrap(e, "certificate '%s'", name);
	/* Keep the whole text: it may include the previous key. */
	if (spec->keep != NULL) {
		file_wipe(&made.key);
		buf_append(&made.key, spec->keep->data, spec->keep->len);
	}
	if (ca != NULL)
		ca_rotate_add_cross_cert(j->s, ca, j->now, &made.cert);
	if (buf_check(&made.cert, e) < 0 || buf_check(&made.key, e) < 0 ||
	    state_put(j->s, name, &made, e) < 0)
		return err_wrap(e, "certificate '%s'", name);
	return 0;
}

void pki_set_validity(struct cert_spec *spec, int64_t now)
{
	/* Backdate the certificate in case host clocks are behind. */
	spec->from = now - 3600;
	spec->until = now + YEARS * INT64_C(31557600);
}

static int ensure(const struct issuer *j, const char *name,
                  struct cert_spec spec,
                  const char *ca, const struct strvec *hosts, struct err *e)
{
	const struct cert_pair *old = state_get(j->s, name);
	char why[160];

	if (hosts != NULL && strvec_check(hosts, e) < 0)
		return -1;
	if (!is_stale(j, name, hosts, why) &&
	    !has_wrong_subject(old, &spec, why))
		return 0;
	if (add_change(j->out, name, why, e) < 0)
		return -1;
	if (j->keys == NULL)
		return 0;
	spec.key = j->key;
	/* A new key would invalidate the service account tokens of all pods. */
	if (strcmp(name, PKI_TOKENS) == 0 && old != NULL && old->key.len > 0)
		spec.keep = &old->key;
	else
		spec.keep = key_pool_take(j->keys);
	pki_set_validity(&spec, j->now);
	if (hosts != NULL) {
		spec.hosts = (const char *const *)hosts->list;
		spec.n_hosts = hosts->count;
	}
	return replace(j, name, &spec, ca, e);
}

/* ---- required certificates ---- */

/* Never replace a lost CA, because running components trust only the old
 * one. */
static int check_ca(const struct state *s, struct err *e)
{
	if (s->count == 0 || state_get(s, PKI_CA) != NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the state file has certificates, but "
	              "their CA '" PKI_CA "' is missing");
	return err_hint(e, "restore the state file from a backup");
}

int pki_adopt(struct state *s, const struct cert_pair *ca,
              struct pki_changes *out, struct err *e)
{
	const struct cert_pair *have = state_get(s, PKI_CA);
	struct cert_pair *to;

	if (check_ca(s, e) < 0)
		return -1;
	if (have != NULL && !cert_is_same(&have->cert, &ca->cert)) {
		(void)err_set(e, ERR_REFUSED,
		              "the cluster already has a different CA, and its "
		              "nodes trust only that one");
		return err_hint(e, "omit --ca-cert and --ca-key to use the CA "
		                "in the state file");
	}
	if (have != NULL && have->key.len > 0)
		return 0;
	if (add_change(out, PKI_CA,
	               have == NULL ? "it was supplied with --ca-cert"
	                            : "its key was missing", e) < 0)
		return -1;
	to = state_add(s, PKI_CA, e);
	if (to == NULL)
		return -1;
	if (to->cert.len == 0)
		buf_append(&to->cert, ca->cert.data, ca->cert.len);
	buf_append(&to->key, ca->key.data, ca->key.len);
	return buf_check(&to->cert, e) < 0 ? -1 : buf_check(&to->key, e);
}

static int ensure_cas(const struct issuer *j, struct err *e)
{
	static const char *const names[] = {
		PKI_CA, PKI_FRONT_CA, PKI_ETCD_CA,
	};

	if (check_ca(j->s, e) < 0)
		return -1;
	for (int i = 0; i < (j->etcd_ca ? 3 : 2); i++) {
		const struct cert_spec w = { .name = names[i],
		                             .authority = true };

		/* ca_rotate_renew() replaces an expired CA. */
		if (state_get(j->s, names[i]) == NULL &&
		    ensure(j, names[i], w, NULL, NULL, e) < 0)
			return -1;
	}
	return 0;
}

static int ensure_clients(const struct issuer *j, struct err *e)
{
	static const struct {
		const char *name, *cn, *group, *ca;
	} all[] = {
		{ "kube-apiserver-proxy-client", "kube-apiserver-proxy-client",
		  NULL, PKI_FRONT_CA },
		{ "kube-controller-manager", "system:kube-controller-manager",
		  NULL, PKI_CA },
		{ "kube-scheduler", "system:kube-scheduler", NULL, PKI_CA },
		{ "kube-proxy", "system:kube-proxy", NULL, PKI_CA },
		{ "kube-admin", "kube-admin", "system:masters", PKI_CA },
		{ PKI_TOKENS, PKI_TOKENS, NULL, PKI_CA },
		{ PKI_ETCD_CLIENT, PKI_ETCD_CLIENT, NULL, PKI_ETCD_CA },
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		const struct cert_spec w = {
			.name = all[i].cn, .groups = all[i].group,
			.client = true,
		};

		if ((j->etcd_ca || strcmp(all[i].ca, PKI_ETCD_CA) != 0) &&
		    ensure(j, all[i].name, w, all[i].ca, NULL, e) < 0)
			return -1;
	}
	return 0;
}

static void add_host(struct strvec *hosts, const char *host)
{
	if (!strvec_has(hosts, host) && config_is_host(host))
		strvec_add(hosts, "%s", host);
}

static void add_node(struct strvec *hosts, const struct config_node *n)
{
	add_host(hosts, n->address);
	add_host(hosts, n->internal);
	add_host(hosts, n->name);
}

/* List all names and addresses that clients may use for the API server. */
static void api_hosts(const struct config *c, struct strvec *hosts)
{
	static const char *const always[] = {
		"127.0.0.1", "localhost", "kubernetes", "kubernetes.default",
		"kubernetes.default.svc",
	};
	const struct yaml_node *san = config_first(c, "authentication.sans");
	char text[320];

	for (size_t i = 0; i < c->count; i++)
		if ((c->nodes[i].roles & CONFIG_CONTROL) != 0)
			add_node(hosts, &c->nodes[i]);
	for (; san != NULL; san = san->next)
		if (san->kind == YAML_SCALAR)
			add_host(hosts, san->text);
	add_host(hosts, config_text(c, "load_balancer.host"));
	kubeadm_endpoint_host(c, text);
	add_host(hosts, text);
	for (size_t i = 0; i < COUNT(always); i++)
		add_host(hosts, always[i]);
	(void)snprintf(text, sizeof(text), "kubernetes.default.svc.%.250s",
	               config_text(c, "services.kubelet.cluster_domain"));
	add_host(hosts, text);
	if (cidr_address(config_text(
	    c, "services.kube-api.service_cluster_ip_range"), 1, text))
		add_host(hosts, text);
}

static int ensure_api(const struct issuer *j, struct err *e)
{
	const struct cert_spec w = {
		.name = "kube-apiserver", .server = true, .client = true,
	};
	AUTO(strvec_clear) struct strvec hosts = STRVEC_INIT;

	api_hosts(j->c, &hosts);
	return ensure(j, "kube-apiserver", w, PKI_CA, &hosts, e);
}

static int ensure_member(const struct issuer *j, const struct config_node *n,
                         struct err *e)
{
	const struct cert_spec w = {
		.name = "kube-etcd", .server = true, .client = true,
	};
	AUTO(strvec_clear) struct strvec hosts = STRVEC_INIT;
	char name[STATE_NAME];

	add_node(&hosts, n);
	add_host(&hosts, "127.0.0.1");
	add_host(&hosts, "localhost");
	pki_host_name("kube-etcd", n, name);
	return ensure(j, name, w, j->etcd_ca ? PKI_ETCD_CA : PKI_CA, &hosts, e);
}

/* RKE uses one certificate for all kubelets. Keep it while it is valid, because
 * replacing it restarts every kubelet. kubeadm restarts them anyway. */
static bool is_shared(const struct issuer *j, const char *own)
{
	char why[160];

	return engine_traits(j->s->engine)->shares_kubelet_cert &&
	       state_get(j->s, own) == NULL &&
	       state_get(j->s, "kube-node") != NULL &&
	       !is_stale(j, "kube-node", NULL, why);
}

/* If the cloud provider assigns node names, they are not known here, and a
 * kubelet may not modify a node of another name. Such kubelets share a
 * certificate without a node name. */
static int ensure_shared(const struct issuer *j, struct err *e)
{
	const struct cert_spec w = {
		.name = ANY_NODE, .groups = "system:nodes", .client = true,
	};
	char own[STATE_NAME];

	for (size_t i = 0; config_cloud_names(j->c) && i < j->c->count; i++) {
		pki_host_name("kube-node", &j->c->nodes[i], own);
		if (state_get(j->s, own) == NULL)
			return ensure(j, "kube-node", w, PKI_CA, NULL, e);
	}
	return 0;
}

static int ensure_node(const struct issuer *j, const struct config_node *n,
                       struct err *e)
{
	char cn[300], name[STATE_NAME];
	const struct cert_spec w = {
		.name = cn, .groups = "system:nodes", .client = true,
	};

	pki_host_name("kube-node", n, name);
	if (is_shared(j, name) ||
	    (config_cloud_names(j->c) && state_get(j->s, name) == NULL))
		return 0;
	(void)snprintf(cn, sizeof(cn), "system:node:%s", n->name);
	return ensure(j, name, w, PKI_CA, NULL, e);
}

/* Ensure that the kubelet has a serving certificate. */
static int ensure_serving(const struct issuer *j, const struct config_node *n,
                          struct err *e)
{
	const struct cert_spec w = {
		.name = ANY_NODE, .groups = "system:nodes", .server = true,
		.client = true,
	};
	AUTO(strvec_clear) struct strvec hosts = STRVEC_INIT;
	char name[STATE_NAME];

	if (!config_kubelet_certs(j->c, &j->hardening))
		return 0;
	add_node(&hosts, n);
	pki_host_name("kube-kubelet", n, name);
	return ensure(j, name, w, PKI_CA, &hosts, e);
}

static int ensure_encryption(const struct issuer *j, struct err *e)
{
#define AT "services.kube-api.secrets_encryption_config."
	if (!config_bool(j->c, AT "enabled") ||
	    config_find(j->c, AT "custom_config") != NULL ||
	    j->s->encryption.len > 0)
		return 0;
#undef AT
	if (add_change(j->out, PKI_ENCRYPTION, "it is missing", e) < 0)
		return -1;
	return j->keys != NULL ? encryption_rotate_first(j->s, e) : 0;
}

static int ensure_signing_key(const struct issuer *j, struct err *e)
{
	AUTO(file_wipe) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	const bool is_wanted = j->hardening.signs_backups;

	if (is_wanted == (j->s->signing_key.len > 0))
		return 0;
	if (add_change(j->out, PKI_SIGNING,
	               is_wanted ? "it is missing" : "it is not used", e) < 0)
		return -1;
	if (j->keys == NULL)
		return 0;
	if (is_wanted && age_signer_generate(&pem, e) < 0)
		return -1;
	return state_set_signing_key(j->s, is_wanted ? pem.data : "", e);
}

/* The state of a new cluster contains at most a user-supplied CA. */
static bool is_new(const struct state *s)
{
	return s->count == 0 || (s->count == 1 && state_get(s, PKI_CA) != NULL);
}

bool pki_has_etcd_ca(const struct state *s, const struct config *c)
{
	return state_get(s, PKI_ETCD_CA) != NULL ||
	       (is_new(s) && config_find(c, "services.etcd.external_urls") ==
	        NULL);
}

/* Without encryption, every snapshot would reveal the key. */
static bool signs_backups(const struct state *s, const struct config *c)
{
	if (config_first(c, "services.etcd.recipients") == NULL)
		return false;
	if (config_find(c, "services.etcd.sign") != NULL)
		return config_bool(c, "services.etcd.sign");
	return is_new(s) || s->signing_key.len > 0;
}

/* Choose the hardening for a new cluster; an existing one keeps its own.
 * Kubelets get serving certificates only if all node IP addresses are known,
 * because API servers connect to kubelets by IP. For a node that is given by
 * name, only the host or its cloud provider knows the address. */
static struct config_hardening hardening_of(const struct state *s,
                                            const struct config *c)
{
	struct config_hardening d = {
		.loopback = true, .kubelet_certs =
		config_text(c, "cloud_provider.name")[0] == '\0',
	};

	for (size_t i = 0; i < c->count; i++)
		d.kubelet_certs &= config_is_address(c->nodes[i].internal);
	if (!is_new(s))
		d = s->hardening;
	d.signs_backups = signs_backups(s, c);
	return d;
}

static enum config_ca kind_of(const struct cert_pair *ca)
{
	if (ca == NULL)
		return CONFIG_CA_ALONE;
	if (ca->key.len == 0)
		return CONFIG_CA_NO_KEY;
	return cert_count(&ca->cert) > 1 ? CONFIG_CA_CHAIN : CONFIG_CA_ALONE;
}

void pki_configure(const struct state *s, struct config *c)
{
	c->ca = kind_of(state_get(s, PKI_CA));
	c->etcd_ca = pki_has_etcd_ca(s, c);
	c->hardening = hardening_of(s, c);
}

static int ensure_all(const struct issuer *j, struct err *e)
{
	const struct config *c = j->c;

	if (ensure_cas(j, e) < 0 || ensure_api(j, e) < 0 ||
	    ensure_clients(j, e) < 0 || ensure_encryption(j, e) < 0 ||
	    ensure_signing_key(j, e) < 0 || ensure_shared(j, e) < 0)
		return -1;
	for (size_t i = 0; i < c->count; i++)
		if (((c->nodes[i].roles & CONFIG_ETCD) != 0 &&
		     ensure_member(j, &c->nodes[i], e) < 0) ||
		    ensure_node(j, &c->nodes[i], e) < 0 ||
		    ensure_serving(j, &c->nodes[i], e) < 0)
			return -1;
	return 0;
}

/* The first pass counts the keys that the second pass needs. */
int pki_update(struct state *s, const struct config *c, enum cert_key key,
               int64_t now, bool make, struct pki_changes *out, struct err *e)
{
	AUTO(key_pool_clear) struct key_pool keys = KEY_POOL_INIT;
	struct issuer j = {
		.s = s, .c = c, .key = key, .now = now, .out = out,
		.etcd_ca = pki_has_etcd_ca(s, c),
		.hardening = hardening_of(s, c),
	};
	size_t before = out->count;
	int rc;

	if (make)
		s->hardening = j.hardening;
	rc = ensure_all(&j, e);
	if (rc < 0 || !make || out->count == before)
		return rc;
	key_pool_fill(&keys, key, out->count - before);
	out->count = before;
	j.keys = &keys;
	return ensure_all(&j, e);
}

/* ---- rotation ---- */

static bool is_for(const char *name, const char *service)
{
	static const struct {
		const char *service, *name;
	} all[] = {
		{ "etcd", "kube-etcd-" },
		{ "kube-apiserver", "kube-apiserver" },
		{ "kube-controller-manager", "kube-controller-manager" },
		{ "kube-scheduler", "kube-scheduler" },
		{ "kubelet", "kube-node" }, { "kubelet", "kube-kubelet-" },
		{ "kube-proxy", "kube-proxy" },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (strcmp(all[i].service, service) == 0 &&
		    strncmp(name, all[i].name, strlen(all[i].name)) == 0)
			return true;
	return false;
}

void pki_retire(struct state *s, const char *service)
{
	size_t i = 0;

	while (i < s->count) {
		struct state_entry *n = s->list[i];

		if (ca_rotate_is_ca(n->name) ||
		    strcmp(n->name, PKI_TOKENS_NEXT) == 0 ||
		    (service != NULL && !is_for(n->name, service)))
			i++;
		else if (strcmp(n->name, PKI_TOKENS) == 0)
			buf_clear(&s->list[i++]->pair.cert);
		else
			state_remove(s, n->name);
	}
}

void pki_changes_put(const struct pki_changes *c, const char *key,
                     struct jsonout *o)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < c->count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "name", c->list[i].name);
		jsonout_str(o, "reason", c->list[i].why);
		jsonout_end(o);
	}
	jsonout_end(o);
}

void pki_changes_clear(struct pki_changes *c)
{
	free(c->list);
	*c = (struct pki_changes)PKI_CHANGES_INIT;
}
