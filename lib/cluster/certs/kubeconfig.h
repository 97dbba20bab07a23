/* kubeconfig.h - kubeconfig files for administrators, users and components. */
#pragma once

#include "cluster/certs/state.h"
#include "cluster/config/config.h"

struct kubeconfig_target {
	const char *cluster, *server;   /* cluster name and API server URL */
	/* The URL for `kubeadm token create --print-join-command`, if that
	 * differs from `server`; otherwise NULL or "". */
	const char *join_server;
	const char *user;
	const struct cert_pair *pair;
};

/* Append a kubeconfig with embedded certificates and key. */
int kubeconfig_print(const struct state *s, const struct kubeconfig_target *w,
                     struct buf *out, struct err *e) MUST_USE;
/* Append the admin kubeconfig, which is secret because it embeds the key. It
 * points to the load balancer, or else to the first API server. */
int kubeconfig_admin(const struct config *c, const struct state *s,
                     struct buf *out, struct err *e) MUST_USE;
/* Write the admin kubeconfig to state_file_admin_path(), unless that file is up
 * to date. */
int kubeconfig_admin_write(const char *file, const struct config *c,
                           const struct state *s, struct err *e) MUST_USE;

/* The user of a kubeconfig, as named in RBAC bindings. The certificate cannot
 * be revoked before it expires, except by rotating the CA. */
struct kubeconfig_user {
	const char *user, *groups;      /* "a,b"; or NULL */
	enum cert_key key;
	int64_t from, until;            /* Unix time */
};

/* Append a kubeconfig with a new certificate, which is stored nowhere else. */
int kubeconfig_issue(const struct config *c, const struct state *s,
                     const struct kubeconfig_user *p, struct buf *out,
                     struct err *e) MUST_USE;
