/* distro.c - the table of distributions, and the search through it. */
#include "db/distro/distro.h"

#include "db/distro/launch_read.h"
#include "db/distro/rancher_server.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/etcd/etcd_quota.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

#define API_SERVER "kube-apiserver.yaml"
#define KUBESPRAY_ENV "/etc/etcd.env"
#define ENCRYPTION_FLAG "encryption-provider-config"

/* How likely a candidate is to be the etcd that the host runs. */
enum rank {
	RANK_NONE,
	RANK_ELSEWHERE,                 /* the data is not in a local etcd */
	RANK_INACTIVE,                  /* stopped, disabled or unknown */
	RANK_ACTIVE,
};

struct candidate {
	const struct distro *distro;
	const char *root;
	struct launch launch;           /* of etcd */
	enum rank rank;
	struct distro_etcd etcd;
	bool failed;
	struct err why;
};

struct distro {
	const char *name;
	/* Fill in `launch`, and what only this distribution knows.  Return 1,
	 * 0 if the host does not run the distribution, or -1. */
	int (*read)(struct candidate *c, struct err *e);
	const char *program;            /* its name in paths */
	/* The client certificate and key, without suffix, relative to the
	 * directory of the CA; or NULL. */
	const char *client;
	bool loopback;                  /* etcd's certificate is valid for it */
};

/* ---- paths ---- */

static void set_text(char out[DISTRO_TEXT], const char *text)
{
	(void)snprintf(out, DISTRO_TEXT, "%.*s", DISTRO_TEXT - 1, text);
}

static void set_host_path(const struct candidate *c, char out[DISTRO_TEXT],
                          const char *path)
{
	char local[PATH_MAX];

	rooted_path(c->root, path, local);
	set_text(out, local);
}

/* Set a path as the server `l` sees it, unless the host has no such path. */
static void set_path(const struct candidate *c, const struct launch *l,
                     char out[DISTRO_TEXT], const char *path)
{
	char host[PATH_MAX];

	if (path != NULL && launch_host_path(l, path, host))
		set_host_path(c, out, host);
}

static void set_below(const struct candidate *c, char out[DISTRO_TEXT],
                      const char *directory, const char *name)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%.3000s/%s", directory, name);
	set_host_path(c, out, path);
}

/* ---- Kubernetes in static pods ---- */

/* Get the path of the manifest `name`, which a restore may have hidden. */
static void find_manifest(const struct candidate *c, const char *name,
                          char out[PATH_MAX])
{
	char live[DISTRO_TEXT], stopped[DISTRO_TEXT];

	(void)snprintf(out, PATH_MAX, DISTRO_MANIFESTS DISTRO_STOPPED "%s",
	               name);
	set_host_path(c, stopped, out);
	set_below(c, live, DISTRO_MANIFESTS, name);
	if (!file_is_absent(live) || file_is_absent(stopped))
		(void)snprintf(out, PATH_MAX, DISTRO_MANIFESTS "%s", name);
}

static int read_etcd_pod(struct candidate *c, const char *name, struct err *e)
{
	char manifest[PATH_MAX];

	find_manifest(c, name, manifest);
	set_host_path(c, c->etcd.source, manifest);
	return launch_read_pod(&c->launch, c->root, manifest, "etcd", e);
}

/* `usual` is the path in the container if no flag names one, or NULL.  A broken
 * API server must not stop the backups of etcd. */
static void read_api_server(struct candidate *c, const char *name,
                            const char *usual)
{
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	char *out = c->etcd.encryption_config, manifest[PATH_MAX];
	const char *named;
	int rc;

	find_manifest(c, name, manifest);
	rc = launch_read_pod(&api, c->root, manifest, "kube-apiserver",
	                     &c->etcd.encryption_error);
	named = launch_flag(&api, ENCRYPTION_FLAG);
	if (rc == 1)
		set_path(c, &api, out, named != NULL ? named : usual);
	set_path(c, &api, c->etcd.api_cert, launch_flag(&api, "etcd-certfile"));
	if (named == NULL && file_is_absent(out))
		out[0] = '\0';
}

static int read_openshift(struct candidate *c, struct err *e)
{
	int found = read_etcd_pod(c, "etcd-pod.yaml", e);

	if (found == 1)
		read_api_server(c, "kube-apiserver-pod.yaml",
		                "/etc/kubernetes/static-pod-resources/secrets/"
		                "encryption-config/encryption-config");
	return found;
}

static int read_kubeadm(struct candidate *c, struct err *e)
{
	int found = read_etcd_pod(c, "etcd.yaml", e);

	if (found == 1)
		read_api_server(c, API_SERVER, NULL);
	return found;
}

static int read_external_etcd(struct candidate *c, struct err *e)
{
	const char *servers;
	struct launch *l = &c->launch;
	struct distro_etcd *d = &c->etcd;
	char manifest[PATH_MAX];
	int found;

	find_manifest(c, API_SERVER, manifest);
	found = launch_read_pod(l, c->root, manifest, "kube-apiserver", e);
	c->rank = RANK_ELSEWHERE;
	set_host_path(c, d->source, manifest);
	servers = launch_flag(l, "etcd-servers");
	if (found <= 0 || servers == NULL)
		return found < 0 ? -1 : 0;
	set_text(d->endpoint, servers);
	set_path(c, l, d->cacert, launch_flag(l, "etcd-cafile"));
	set_path(c, l, d->cert, launch_flag(l, "etcd-certfile"));
	set_path(c, l, d->key, launch_flag(l, "etcd-keyfile"));
	set_path(c, l, d->encryption_config, launch_flag(l, ENCRYPTION_FLAG));
	launch_clear(l);
	return 1;
}

/* ---- etcd as a service ---- */

/* Rank a service whose settings were read from `source`.  Returns `found`. */
static int finish_service(struct candidate *c, const char *source, int found)
{
	struct err ignored = ERR_INIT;  /* the service then counts as enabled */

	set_host_path(c, c->etcd.source, source);
	if (launch_read_exists(c->root, "/etc/systemd/system/multi-user.target."
	                       "wants/etcd.service", &ignored) == 0)
		c->rank = RANK_INACTIVE;
	if (found == 1)
		read_api_server(c, API_SERVER, NULL);
	return found;
}

static int read_kubespray(struct candidate *c, struct err *e)
{
	int found = launch_read_env_file(&c->launch, c->root, KUBESPRAY_ENV, e);

	return finish_service(c, KUBESPRAY_ENV, found);
}

static int read_package(struct candidate *c, struct err *e)
{
	char unit[PATH_MAX] = "";
	int found = launch_read_exists(c->root, KUBESPRAY_ENV, e);

	/* kubespray's service has the same name. */
	if (found != 0)
		return found < 0 ? -1 : 0;
	found = launch_read_unit(&c->launch, c->root, "etcd", unit, e);
	return finish_service(c, unit, found);
}

/* ---- RKE ---- */

/* Connecting to its socket can start Docker, so look for RKE's files first. */
static int is_rke_node(const char *root, struct err *e)
{
	static const char *const signs[] = {
		"/etc/kubernetes/ssl/kube-ca.pem",
		"/opt/rke/etc/kubernetes/ssl/kube-ca.pem",
		"/var/lib/rancher/rke/log",
	};
	int found = 0;

	for (size_t i = 0; found == 0 && i < COUNT(signs); i++)
		found = launch_read_exists(root, signs[i], e);
	return found;
}

static int read_rke(struct candidate *c, struct err *e)
{
	char *keys = c->etcd.encryption_config;
	bool running = false;
	int found = is_rke_node(c->root, e);

	if (found == 1)
		found = launch_read_docker(&c->launch, c->root, "etcd",
		                           &running, e);
	set_text(c->etcd.source, "the Docker container 'etcd'");
	if (!running)
		c->rank = found < 0 ? RANK_ELSEWHERE : RANK_INACTIVE;
	set_path(c, &c->launch, keys, "/etc/kubernetes/ssl/encryption.yaml");
	if (file_is_absent(keys))
		keys[0] = '\0';
	return found;
}

/* ---- k3s, RKE2 and k0s ---- */

static int read_k0s_data_dir(const struct candidate *c, char out[PATH_MAX],
                             struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	char unit[PATH_MAX];
	const char *dir;

	if (launch_read_unit(&l, c->root, "k0scontroller", unit, e) < 0 ||
	    launch_check(&l, e) < 0)
		return -1;
	dir = launch_flag(&l, "data-dir");
	if (dir != NULL)
		(void)snprintf(out, PATH_MAX, "%s", dir);
	return 0;
}

/* Return 0 unless the directory has the SQLite database of kine. */
static int refuse_sqlite(struct candidate *c, const char *directory,
                         struct err *e)
{
	set_below(c, c->etcd.source, directory, "db/state.db");
	if (file_is_absent(c->etcd.source))
		return 0;
	c->rank = RANK_ELSEWHERE;
	(void)err_set(e, ERR_REFUSED, "%s stores its data in SQLite "
	              "('%.200s'), not in etcd", c->distro->name,
	              c->etcd.source);
	return err_hint(e, "Lifeboat backs up only etcd; see the %s manual for "
	                "how to back up SQLite or switch to etcd",
	                c->distro->name);
}

static int read_rancher(struct candidate *c, struct err *e)
{
	struct rancher_server s;
	char config[PATH_MAX], server[PATH_MAX];
	char *keys = c->etcd.encryption_config;
	int found;

	rancher_server_init(&s, c->distro->program);
	found = rancher_server_read(&s, c->root, e);
	launch_clear(&s.unit);
	if (found < 0)
		return -1;
	(void)snprintf(server, sizeof(server), "%.2000s/server", s.data_dir);
	(void)snprintf(config, sizeof(config), "%.3000s/db/etcd/config",
	               server);
	set_host_path(c, c->etcd.source, config);
	found = launch_read_yaml(&c->launch, c->root, config, e);
	if (found <= 0)
		return found < 0 ? -1 : refuse_sqlite(c, server, e);
	set_host_path(c, c->etcd.server_dir, server);
	set_below(c, keys, server, "cred/encryption-config.json");
	if (file_is_absent(keys))
		keys[0] = '\0';
	return 1;
}

/* k0s passes fixed flags to etcd, and writes them to no file. */
static int read_k0s(struct candidate *c, struct err *e)
{
	static const char *const paths[][2] = {
		{ "data-dir", "etcd" },
		{ "trusted-ca-file", "pki/etcd/ca.crt" },
		{ "peer-trusted-ca-file", "pki/etcd/ca.crt" },
		{ "peer-cert-file", "pki/etcd/peer.crt" },
		{ "peer-key-file", "pki/etcd/peer.key" },
	};
	char dir[PATH_MAX] = "/var/lib/k0s", member[DISTRO_TEXT];

	if (read_k0s_data_dir(c, dir, e) < 0)
		return -1;
	set_below(c, member, dir, "etcd/member");
	if (file_is_absent(member))
		return refuse_sqlite(c, dir, e);
	set_host_path(c, c->etcd.source, dir);
	(void)gethostname(c->etcd.name, DISTRO_TEXT - 1);
	strvec_add(&c->launch.args,
	           "--listen-client-urls=https://127.0.0.1:2379");
	for (size_t i = 0; i < COUNT(paths); i++)
		strvec_add(&c->launch.args, "--%s=%s/%s", paths[i][0], dir,
		           paths[i][1]);
	return 1;
}

static const struct distro distros[] = {
	{ "OpenShift", read_openshift, NULL, NULL, false },
	{ "kubeadm", read_kubeadm, NULL, "healthcheck-client", true },
	{ "kubespray", read_kubespray, NULL, NULL, true },
	{ "RKE", read_rke, NULL, NULL, false },
	{ "k3s", read_rancher, "k3s", "client", true },
	{ "RKE2", read_rancher, "rke2", "client", true },
	{ "k0s", read_k0s, NULL, "../apiserver-etcd-client", true },
	{ "package", read_package, NULL, NULL, false },
	{ "kubeadm", read_external_etcd, NULL, NULL, false },
};

/* ---- etcd's own settings ---- */

/* With a configuration file, etcd ignores its flags and ETCD_ variables. */
static int read_config_file(struct candidate *c, struct err *e)
{
	const char *named = launch_setting(&c->launch, "config-file");
	char path[PATH_MAX];
	int found = 0;

	if (named[0] == '\0')
		return 0;
	if (launch_host_path(&c->launch, named, path))
		found = launch_read_exists(c->root, path, e);
	if (found == 0)
		return err_set(e, ERR_MISSING, "etcd's configuration file "
		               "'%.200s' does not exist on the host", named);
	strvec_clear(&c->launch.args);
	strvec_clear(&c->launch.env);
	set_host_path(c, c->etcd.source, path);
	return found < 0 ? -1 : launch_read_yaml(&c->launch, c->root, path, e);
}

/* An etcd that listens on all addresses without TLS also serves loopback. */
static void replace_wildcard(char url[DISTRO_TEXT])
{
	const char *port = str_skip_prefix(url, "http://0.0.0.0:");

	if (port == NULL)
		port = str_skip_prefix(url, "http://[::]:");
	if (port != NULL)
		(void)snprintf(url, DISTRO_TEXT, "http://127.0.0.1:%ld",
		               strtol(port, NULL, 10));
}

/* Set the endpoint to the first suitable URL in the setting `name`. */
static bool choose_url(struct candidate *c, const char *name, bool loopback)
{
	const char *list = launch_setting(&c->launch, name), *item;
	char url[DISTRO_TEXT];
	size_t len;

	while (str_list_next(&list, ",", &item, &len)) {
		(void)snprintf(url, sizeof(url), "%.*s", (int)len, item);
		replace_wildcard(url);
		if (strncmp(url, "http", 4) != 0 ||
		    (loopback && !etcd_endpoints_is_loopback(url)) ||
		    (loopback && url[4] == 's' && !c->distro->loopback))
			continue;
		set_text(c->etcd.endpoint, url);
		return true;
	}
	return false;
}

static void choose_client(struct candidate *c)
{
	const struct launch *l = &c->launch;
	const char *ca = launch_setting(l, "trusted-ca-file");
	const char *slash = strrchr(ca, '/');
	struct distro_etcd *d = &c->etcd;
	char path[PATH_MAX];

	set_path(c, l, d->cacert, ca);
	set_path(c, l, d->cacert, strvec_get(&l->env, "ETCDCTL_CACERT"));
	set_path(c, l, d->cert, strvec_get(&l->env, "ETCDCTL_CERT"));
	set_path(c, l, d->key, strvec_get(&l->env, "ETCDCTL_KEY"));
	/* Without a CA, etcd does not ask for a client certificate. */
	if (slash == NULL)
		return;
	for (int i = 0; i < 2 && c->distro->client != NULL; i++) {
		(void)snprintf(path, sizeof(path), "%.*s/%s.%s",
		               (int)(slash - ca), ca, c->distro->client,
		               i == 0 ? "crt" : "key");
		set_path(c, l, i == 0 ? d->cert : d->key, path);
	}
	if (!file_is_absent(d->cert) ||
	    launch_setting(l, "cert-file")[0] == '\0')
		return;
	/* etcd uses its server certificate as a client certificate, too. */
	set_path(c, l, d->cert, launch_setting(l, "cert-file"));
	set_path(c, l, d->key, launch_setting(l, "key-file"));
}

static int describe(struct candidate *c, struct err *e)
{
	const struct launch *l = &c->launch;
	struct distro_etcd *d = &c->etcd;

	if (read_config_file(c, e) < 0 || launch_check(l, e) < 0)
		return -1;
	if (d->endpoint[0] != '\0')
		return 1;
	if (d->name[0] == '\0')
		set_text(d->name, launch_setting(l, "name"));
	set_path(c, l, d->data_dir, launch_setting(l, "data-dir"));
	set_path(c, l, d->wal_dir, launch_setting(l, "wal-dir"));
	/* k0s may pass further flags, which are in none of its files. */
	if (c->distro->read != read_k0s)
		d->quota_bytes = etcd_quota_of_setting(
			launch_setting(l, "quota-backend-bytes"));
	set_path(c, l, d->server_cert, launch_setting(l, "cert-file"));
	set_path(c, l, d->peer_cacert,
	         launch_setting(l, "peer-trusted-ca-file"));
	set_path(c, l, d->peer_cert, launch_setting(l, "peer-cert-file"));
	set_path(c, l, d->peer_key, launch_setting(l, "peer-key-file"));
	if (!choose_url(c, "listen-client-urls", true) &&
	    !choose_url(c, "advertise-client-urls", false)) {
		/* Only a bare service runs with etcd's default address. */
		if (c->distro->read != read_package)
			return err_set(e, ERR_USAGE, "%.200s has no client URL",
			               d->source);
		set_text(d->endpoint, "http://127.0.0.1:2379");
	}
	if (strncmp(d->endpoint, "https:", 6) == 0)
		choose_client(c);
	return 1;
}

/* ---- the search ---- */

static void explain_denied(struct err *e)
{
	if (e->sys == EACCES)
		(void)err_hint(e, "run the command as root, or give "
		               "--endpoints and a client certificate that you "
		               "can read");
}

static void examine(struct candidate *c)
{
	int found = c->distro->read(c, &c->why);

	if (found == 1)
		found = describe(c, &c->why);
	c->failed = found < 0;
	if (found == 0)
		c->rank = RANK_NONE;
	if (c->failed && c->why.kind != ERR_REFUSED) {
		(void)err_wrap(&c->why, "cannot read etcd's configuration");
		explain_denied(&c->why);
	}
}

static int refuse_two(const struct candidate *a, const struct candidate *b,
                      struct err *e)
{
	if (a->failed || b->failed)
		return err_copy(e, a->failed ? &a->why : &b->why);
	(void)err_set(e, ERR_USAGE, "this host has more than one etcd: %.60s "
	              "(%s, %.100s) and %.60s (%s, %.100s)", a->etcd.endpoint,
	              a->distro->name, a->etcd.source, b->etcd.endpoint,
	              b->distro->name, b->etcd.source);
	return err_hint(e, "choose one with --endpoints, --cacert, --cert and "
	                "--key");
}

const char *distro_root(const char *option)
{
	const char *root = option != NULL ? option : env_get(DISTRO_ROOT_ENV);

	if (root == NULL || root[0] == '\0')
		return "/";
	return strcmp(root, "off") == 0 ? NULL : root;
}

int distro_find_launch(const char *root, struct distro_etcd *out,
                       struct launch *out_launch, struct err *e)
{
	struct candidate best = { .rank = RANK_NONE };
	struct err tie = ERR_INIT;

	root = distro_root(root);
	for (size_t i = 0; root != NULL && i < COUNT(distros); i++) {
		struct candidate c = {
			.distro = &distros[i], .root = root,
			.rank = RANK_ACTIVE,
			.etcd.distribution = distros[i].name,
		};

		examine(&c);
		if (c.rank > best.rank) {
			launch_clear(&best.launch);
			best = c;
			tie.kind = ERR_NONE;
			continue;
		}
		if (c.rank == best.rank && c.rank != RANK_NONE)
			(void)refuse_two(&best, &c, &tie);
		launch_clear(&c.launch);
	}
	if (best.rank == RANK_NONE)
		return 0;
	if (best.failed || tie.kind != ERR_NONE) {
		launch_clear(&best.launch);
		return err_copy(e, best.failed ? &best.why : &tie);
	}
	*out = best.etcd;
	*out_launch = best.launch;
	return 1;
}

int distro_find(const char *root, struct distro_etcd *out, struct err *e)
{
	AUTO(launch_clear) struct launch launch = LAUNCH_INIT;

	return distro_find_launch(root, out, &launch, e);
}

int distro_check_access(const struct distro_etcd *d, struct err *e)
{
	const char *const files[] = { d->cacert, d->cert, d->key };

	for (size_t i = 0; i < COUNT(files); i++) {
		AUTO_FD int fd = -1;

		if (files[i][0] != '\0' && file_open(files[i], &fd, e) < 0) {
			(void)err_wrap(e, "found etcd (%s), but cannot use its "
			               "certificates", d->distribution);
			explain_denied(e);
			return -1;
		}
	}
	return 0;
}
