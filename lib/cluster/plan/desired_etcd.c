/* desired_etcd.c - the containers of etcd and the snapshot daemon. */

#include "cluster/plan/desired_builder.h"
#include "util/net/host_dns.h"

static const char ciphers[] = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,"
                              "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

/* Return true if the etcd image's tag is older than 3.`minor`.`patch`. */
static bool is_before(const struct desired_builder *p, unsigned minor,
                      unsigned patch)
{
	struct version v;

	return version_of_image(p->k->images[K8S_RELEASE_ETCD], &v) &&
	       v.major == 3 &&
	       (v.minor < minor || (v.minor == minor && v.patch < patch));
}

static void set_flags(const struct desired_builder *p, const char *cert,
                      const char *listen, struct strvec *f)
{
	const char *own = p->node->internal;

	strvec_set(f, "name", "etcd-%s", p->node->name);
	strvec_set(f, "data-dir", "/var/lib/rancher/etcd/");
	strvec_set(f, "listen-client-urls", "https://%s:2379", listen);
	strvec_set(f, "listen-peer-urls", "https://%s:2380", listen);
	strvec_set(f, "initial-advertise-peer-urls", "https://%s:2380", own);
	strvec_set(f, "advertise-client-urls", "https://%s:2379", own);
	if (is_before(p, 4, 4))
		strvec_set(f, "advertise-client-urls",
		    "https://%s:2379,https://%s:4001", own, own);
	strvec_set(f, "initial-cluster-token", "etcd-cluster-1");
	strvec_set(f, "initial-cluster-state", "new");
	desired_builder_members(p->c, "etcd-", f);
	strvec_set(f, "trusted-ca-file", "%s", desired_builder_etcd_ca(p->c));
	strvec_set(f, "peer-trusted-ca-file", "%s",
	           desired_builder_etcd_ca(p->c));
	strvec_set(f, "cert-file", "%s.pem", cert);
	strvec_set(f, "key-file", "%s-key.pem", cert);
	strvec_set(f, "peer-cert-file", "%s.pem", cert);
	strvec_set(f, "peer-key-file", "%s-key.pem", cert);
	strvec_set(f, "client-cert-auth", "true");
	strvec_set(f, "peer-client-cert-auth", "true");
	strvec_set(f, "heartbeat-interval", "500");
	strvec_set(f, "election-timeout", "5000");
	if (!is_before(p, 4, 15))
		strvec_set(f, "cipher-suites", "%s", ciphers);
}

static void set_env(const struct desired_builder *p, const char *cert,
                    const char *listen, struct strvec *env)
{
	strvec_add(env, "ETCDCTL_API=3");
	strvec_add(env, "ETCDCTL_CACERT=%s", desired_builder_etcd_ca(p->c));
	strvec_add(env, "ETCDCTL_CERT=%s.pem", cert);
	strvec_add(env, "ETCDCTL_KEY=%s-key.pem", cert);
	if (is_before(p, 3, 0))
		strvec_add(env, "ETCDCTL_ENDPOINT=https://%s:2379", listen);
	else
		strvec_add(env, "ETCDCTL_ENDPOINTS=https://%s:2379",
		           strcmp(listen, "0.0.0.0") == 0 ? "127.0.0.1"
		           : listen);
	/* Before 3.5, etcd exits on ARM without this variable. */
	if (p->node->host.arm64 && is_before(p, 5, 0))
		strvec_add(env, "ETCD_UNSUPPORTED_ARCH=arm64");
}

static void add_etcd(const struct desired_builder *p)
{
	struct desired_container *d =
		desired_builder_add(p, "etcd", K8S_RELEASE_ETCD);
	struct strvec flags = STRVEC_INIT;
	/* A host with an internal address does not listen on its public one. */
	const char *listen = strcmp(p->node->address, p->node->internal) == 0
	                     ? "0.0.0.0" : p->node->internal;
	long long uid = config_number(p->c, "services.etcd.uid");
	long long gid = config_number(p->c, "services.etcd.gid");
	char cert[160];

	desired_builder_etcd_cert(p->node, cert);
	if (uid != 0 && gid != 0)
		(void)snprintf(d->user, sizeof(d->user), "%lld:%lld", uid, gid);
	desired_builder_bind_prefixed(p, d, "/var/lib/etcd",
	                              "/var/lib/rancher/etcd/:z");
	desired_builder_bind_prefixed(p, d, "/etc/kubernetes",
	                              "/etc/kubernetes:z");
	set_env(p, cert, listen, &d->env);
	set_flags(p, cert, listen, &flags);
	desired_builder_flags(p, "etcd", &flags);
	strvec_add(&d->args, "/usr/local/bin/etcd");
	desired_builder_finish(p, d, "etcd", &flags, &d->args);
	(void)snprintf(d->health, sizeof(d->health),
	               "https://%.50s:2379/health", p->node->internal);
}

/* This container never runs. Its volume provides the etcd binary for drills. */
static void add_programs(const struct desired_builder *p)
{
	struct desired_container *d = desired_builder_add(p, DESIRED_PROGRAMS,
	                                                  K8S_RELEASE_ETCD);

	d->host_network = d->runs = false;
	d->volume = "/usr/local/bin";
	strvec_add(&d->entrypoint, DESIRED_ETCD);
}

/* The snapshot daemon has the name of RKE's container, which it replaces. */
static void add_snapshots(const struct desired_builder *p)
{
	struct desired_container *d;

	if (!config_bool(p->c, "services.etcd.snapshot"))
		return;
	if (config_find(p->c, "services.etcd.drill") != NULL)
		add_programs(p);
	d = desired_builder_add(p, "etcd-rolling-snapshots", K8S_RELEASE_TOOLS);
	(void)snprintf(d->image, sizeof(d->image), DESIRED_OWN_IMAGE);
	strvec_add(&d->entrypoint, "/usr/bin/lifeboat-snapshotd");
	strvec_add(&d->args, "run");
	strvec_add(&d->args, "--config=" DESIRED_SNAPSHOTD);
	/* Use the same path as on the host, because it appears in messages. */
	desired_builder_bind(p, d, "/opt/rke/etcd-snapshots:"
	                     "/opt/rke/etcd-snapshots:z");
	desired_builder_bind_prefixed(p, d, "/etc/kubernetes",
	                              "/etc/kubernetes:ro,z");
	/* Never add "z" to these, which would relabel the host's files. */
	desired_builder_bind(p, d, "/etc:" HOST_DNS_ROOT "/etc:ro");
	desired_builder_bind(p, d, "/run/systemd/resolve:" HOST_DNS_ROOT
	                     "/run/systemd/resolve:ro");
	d->confined = true;
	if (config_find(p->c, "services.etcd.drill") != NULL)
		d->volumes_from = DESIRED_PROGRAMS;
	/* snapshotd.yml also has this setting, so that a change alters the
	 * file's digest and the container is replaced. */
	d->low_priority = config_bool(p->c, "services.etcd.low_priority");
	(void)snprintf(d->health, sizeof(d->health),
	               "http://127.0.0.1:9420/healthz");
}

void desired_etcd(const struct desired_builder *p)
{
	add_etcd(p);
	add_snapshots(p);
}
