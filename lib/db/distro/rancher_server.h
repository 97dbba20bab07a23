/* rancher_server.h - the paths of a k3s or RKE2 server on this host.
 *
 * The configuration file is named by $K3S_CONFIG_FILE, or else by the first
 * --config.  The data directory is set by --data-dir, or else by that file and
 * its drop-ins, or else by $K3S_DATA_DIR.  RKE2's variables begin with RKE2. */
#pragma once

#include "db/distro/launch.h"

struct rancher_server {
	const char *program;            /* "k3s" or "rke2"; borrowed */
	const char *service;
	const char *env_prefix;         /* "K3S_" or "RKE2_" */
	char config[PATH_MAX], data_dir[PATH_MAX];      /* the host's paths */
	bool is_config_from_env;
	struct launch unit;
};

/* Set the defaults of `program`. */
void rancher_server_init(struct rancher_server *s, const char *program);
/* Apply the settings below `root`.  Return 1 if the service exists, 0 if only
 * files may, or -1.  Call launch_clear() on s->unit in any case. */
int rancher_server_read(struct rancher_server *s, const char *root,
                        struct err *e) MUST_USE;
