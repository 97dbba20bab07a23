/* distro.h - finds the etcd of this host in its distribution's configuration.
 *
 * The search reads files and, on an RKE node, asks Docker for the container
 * `etcd`.  It never contacts etcd, so it also finds a member that is down. */
#pragma once

#include "db/distro/launch.h"
#include "util/base/err.h"

#define DISTRO_ROOT_ENV "LIFEBOAT_HOST_ROOT"
#define DISTRO_MANIFESTS "/etc/kubernetes/manifests/"
/* A restore stops a static pod by giving its manifest this prefix, because the
 * kubelet ignores hidden files.  The search still finds such a manifest. */
#define DISTRO_STOPPED ".lifeboat-stopped-"

enum { DISTRO_TEXT = 1024 };

/* Values that are unknown or do not apply are "". Paths are prefixed with
 * distro_root(), so this process can open them. */
struct distro_etcd {
	/* "kubeadm", "kubespray", "RKE", "k3s", "RKE2", "k0s", "OpenShift" or
	 * "package". */
	const char *distribution;
	char source[DISTRO_TEXT];       /* where the settings were read */
	char name[DISTRO_TEXT];         /* the member's name */
	char endpoint[DISTRO_TEXT];     /* several for an external etcd */
	char cacert[DISTRO_TEXT], cert[DISTRO_TEXT], key[DISTRO_TEXT];
	char peer_cacert[DISTRO_TEXT], peer_cert[DISTRO_TEXT],
	     peer_key[DISTRO_TEXT];
	char server_cert[DISTRO_TEXT];
	char api_cert[DISTRO_TEXT];     /* the API server's, for etcd */
	char data_dir[DISTRO_TEXT], wal_dir[DISTRO_TEXT];
	uint64_t quota_bytes;           /* 0: unknown or disabled */
	char encryption_config[DISTRO_TEXT];    /* the API server's keys */
	/* Why encryption_config is unknown; ERR_NONE if it is known. */
	struct err encryption_error;
	/* The server directory of k3s or RKE2, which holds the cluster
	 * token. */
	char server_dir[DISTRO_TEXT];
};

/* Return the directory at which the host's "/" is visible: `option` unless it
 * is NULL, then $LIFEBOAT_HOST_ROOT, then "/".  Return NULL for "off". */
const char *distro_root(const char *option);
/* Search below distro_root(root). Return 1 if there is one etcd, and 0 if there
 * is none or the search is off. Return -1 if there are several, if the
 * distribution uses another datastore, or if its configuration is unreadable. A
 * stopped container or disabled service is chosen only if no other etcd is
 * found. */
int distro_find(const char *root, struct distro_etcd *out,
                struct err *e) MUST_USE;
/* Like distro_find(), and also get etcd's settings, which are empty for an
 * external etcd.  Call launch_clear() if the result is 1. */
int distro_find_launch(const char *root, struct distro_etcd *out,
                       struct launch *out_launch, struct err *e) MUST_USE;
/* Check that this process can read the CA, client certificate and key. */
int distro_check_access(const struct distro_etcd *d, struct err *e) MUST_USE;
