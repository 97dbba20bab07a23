/* config.h - the values of a cluster.yml, with RKE's defaults for unset keys.
 *
 * The file is read once. Returned strings and nodes live as long as the config.
 * Values are addressed by paths such as "services.etcd.creation". Empty values
 * count as unset. */
#pragma once

#include "cluster/config/diag.h"
#include "util/formats/yaml.h"

enum { CONFIG_ETCD = 1, CONFIG_CONTROL = 2, CONFIG_WORKER = 4 };
/* The load balancer is not a cluster node. This is the role of a host that runs
 * only the load balancer. */
enum { CONFIG_BALANCER = 8 };
enum { CONFIG_ROLES = 3, CONFIG_ROLES_TEXT = 32 };
enum { CONFIG_NODES_MAX = 10000, CONFIG_URL_HOST = 260 };

/* Facts about a host that are not in cluster.yml. They are preserved when a
 * cluster is adopted, because RKE's output depended on the host and on the RKE
 * release. */
struct config_host {
	char docker_root[256];          /* Docker's data directory; "" if
	                                 * unknown, meaning the default */
	bool arm64;
	/* the API server has an admission configuration (RKE 1.4.4 and
	 * later) */
	bool admission;
	bool unnamed;                   /* the kubelet gets its node name from
	                                 * the cloud provider */
	char runtime[120];              /* the kubelet's CRI endpoint, or "" */
	/* Whether each runtime uses the systemd cgroup driver. */
	bool docker_systemd, containerd_systemd;
	bool resolved;                  /* the host uses systemd-resolved */
	/* Discovered settings that override Lifeboat's own; NULL if unset. */
	const char *peer_urls;          /* of the etcd member */
	const char *api_name;           /* in the API server's certificate */
};

struct config_node {
	const struct yaml_node *at;     /* its entry in the file */
	const char *address;            /* strings are "" if unset */
	const char *internal;           /* defaults to `address` */
	const char *user;
	const char *port;               /* SSH port; NULL if unset */
	unsigned api_port;              /* port of the API server */
	char name[254];                 /* lower case; defaults to `address` */
	unsigned roles;                 /* CONFIG_ETCD | ... */
	struct config_host host;        /* empty until the host is inspected */
};

/* Hardening that Lifeboat applies to new clusters and RKE did not. */
struct config_hardening {
	bool loopback;                  /* the controller manager and scheduler
	                                 * listen only on loopback */
	/* Kubelets get CA-signed serving certificates, unless cluster.yml
	 * overrides it. */
	bool kubelet_certs;
	bool signs_backups;             /* the state has a key for that */
};

/* How the cluster CA is stored in the state file. */
enum config_ca {
	CONFIG_CA_ALONE,                /* one certificate and its key */
	CONFIG_CA_CHAIN,                /* followed by further certificates */
	CONFIG_CA_NO_KEY,
};

struct config {
	struct yaml *file;
	/* Command-line overrides for s3backupconfig, or NULL. */
	struct yaml *store;
	struct config_node *nodes;
	size_t count;
	size_t warnings;                /* counted by validate_read() */
	/* These are copied from the cluster state by pki_configure(). */
	bool etcd_ca;
	struct config_hardening hardening;
	enum config_ca ca;
	/* True if the nodes were given with --ssh instead of a cluster.yml.
	 * Lifeboat must not modify the configuration of such nodes.  See
	 * cluster/unmanaged/. */
	bool unmanaged;
};
#define CONFIG_INIT { .file = NULL }

/* Read `path`. Errors, and warnings about keys that RKE ignores, go to `notes`;
 * `out` then holds whatever could be parsed. Fails only if the file cannot be
 * read as YAML or is a Rancher export. Free `out` with config_clear(). */
int config_read(struct config *out, const char *path, struct diag *notes,
                struct err *e) MUST_USE;
void config_clear(struct config *c);

/* Convert a role name ("controlplane") to its bit, or 0 if it is unknown, and
 * the bit number `i` to the role name. */
unsigned config_role(const char *word);
const char *config_role_word(unsigned i);
/* Format roles as "etcd, controlplane". */
void config_roles_text(unsigned roles, char out[CONFIG_ROLES_TEXT]);
/* Count the nodes that have the role. */
unsigned config_count(const struct config *c, unsigned role);

bool config_is_address(const char *text);
/* Return true if `text` is a host name or an IP address. */
bool config_is_host(const char *text);

/* Keys that have an older name, which remains valid. */
struct config_alias {
	const char *path, *old_path;
};
enum { CONFIG_ALIASES = 3 };
extern const struct config_alias config_aliases[CONFIG_ALIASES];

/* Return the value at `path`, or NULL if it is unset.  Either name of a key
 * finds the value under the other name, too, except in config_find_exact(). */
const struct yaml_node *config_find(const struct config *c, const char *path);
const struct yaml_node *config_find_exact(const struct config *c,
                                          const char *path);
/* Return the first item of the list or map at `path`, or NULL. */
const struct yaml_node *config_first(const struct config *c, const char *path);
/* Return the string at `path`, or else RKE's default, or else "". */
const char *config_text(const struct config *c, const char *path);
/* Return true if the cloud provider assigns node names, overriding the file. */
bool config_cloud_names(const struct config *c);
/* Return `prefix_path`, which is prepended to host paths; "" for "/". */
const char *config_prefix(const struct config *c);
/* Return the string under `key` in `map`, which may be NULL, or `missing` if
 * there is none. */
const char *config_text_in(const struct yaml_node *map, const char *key,
                           const char *missing);
/* Return the value at `path`, or else RKE's default, or else 0. */
long long config_number(const struct config *c, const char *path);
bool config_bool(const struct config *c, const char *path);

/* Return true if kubelets have serving certificates that API servers verify. */
bool config_kubelet_certs(const struct config *c,
                          const struct config_hardening *hardening);
/* Return the snapshot interval. */
int64_t config_snapshot_ms(const struct config *c);

struct config_login {
	char registry[256];
	const char *user, *password;    /* owned by the configuration */
};
/* Find the registry of an image, and its credentials in `private_registries`.
 * The user is "" if there are none. */
void config_find_login(const struct config *c, const char *image,
                       struct config_login *out);

/* Format an address for use in a URL, with brackets around IPv6. */
void config_url_host(const char *address, char out[CONFIG_URL_HOST]);
