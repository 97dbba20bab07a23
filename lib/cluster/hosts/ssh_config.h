/* ssh_config.h - a node's SSH settings from cluster.yml. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/hosts/ssh.h"
#include "util/base/strvec.h"
#include "util/files/memfile.h"

enum { SSH_CONFIG_KEYS = 4 };

struct ssh_config {
	struct ssh_options options;
	struct ssh_login jump;
	struct strvec kept;             /* strings that `options` points to */
	const char *targets[SSH_FORWARDS_MAX];
	struct memfile keys[SSH_CONFIG_KEYS];
	size_t n_keys;
};
#define SSH_CONFIG_INIT { .options = { .n = 0 } }

/* Fill `l` for ssh_start(); `dir` is the directory for the host's sockets. Call
 * ssh_config_clear() only after the connection is established, because ssh
 * reads keys from `l`. */
int ssh_config_build(struct ssh_config *l, const struct config *c,
                     const struct config_node *n, const char *dir,
                     struct err *e) MUST_USE;
void ssh_config_clear(struct ssh_config *l);
/* Does the node name a Docker socket other than the default? */
bool ssh_config_has_docker_socket(const struct config_node *n);
