/* up.h - make a cluster match its cluster.yml: `up`, and `cert rotate`. */
#pragma once

#include "cluster/rollout/rollout_steps.h"
#include "cluster/session/cluster_flags.h"

struct up_flags {
	struct cluster_flags cluster;
	int key_type;                   /* enum cert_key */
	bool json;
	const char *service;            /* for UP_ROTATE; NULL selects all */
};
extern const struct cli_group up_flags_group;

enum up_certs {
	UP_KEEP,
	UP_PREPARE,                     /* like UP_KEEP, but a second call
	                                 * follows and reports the result */
	UP_ROTATE,                      /* reissue those of s->service */
	UP_NEW_CA,                      /* reissue all, including the CAs */
	UP_DROP_OLD_CA,                 /* stop trusting the old CA */
	UP_LEARN_TOKENS,                /* also accept a new token signing
	                                 * key */
	UP_SIGN_TOKENS,                 /* sign tokens with the new key */
	UP_DROP_OLD_TOKENS,             /* stop accepting the old signing key */
	UP_LEARN_SECRETS,               /* also decrypt Secrets with a new
	                                 * key */
	UP_WRITE_SECRETS,               /* re-encrypt Secrets with the new
	                                 * key */
};

/* Apply the change `certs` to the state, then run `up`. */
int up_run(const struct up_flags *s, enum up_certs certs,
           struct err *e) MUST_USE;
/* Print the result of `up`. Fails if a host was unreachable, because that host
 * lacks the changes. */
int up_report(const struct rollout *r, struct err *e) MUST_USE;

/* ---- up_rotate.c ---- */

/* `path` is the state file. It is cleared to force session_settle() to write a
 * change that it would not detect. */
/* Apply `certs`, and create a dedicated etcd CA if one is required. */
int up_rotate_change(struct session *session, const struct up_flags *s,
                     enum up_certs certs, char *path, struct err *e) MUST_USE;
/* Once all hosts have the etcd CA, make etcd trust only that CA. Returns false
 * if there is nothing to do yet. */
bool up_rotate_close_etcd(struct session *session, char *path);

/* ---- up_upgrade.c; only up_upgrade_etcd_via() changes the cluster ---- */

/* Find the running version; its text is "" if there is none. ERR_REFUSED if
 * cluster.yml specifies an older minor version. */
int up_upgrade_check(struct session *session, struct version *out,
                     struct err *e) MUST_USE;
/* ERR_REFUSED if etcd does not support the change from its running version to
 * the planned one. *out_via receives the tag of the release to deploy first, or
 * NULL. */
int up_upgrade_check_etcd(struct session *session, const char **out_via,
                          struct err *e) MUST_USE;
/* Roll out that release to all members. */
int up_upgrade_etcd_via(struct rollout *r, const char *via,
                        struct err *e) MUST_USE;
/* Warn of the effects of upgrading from `from`, including objects that the new
 * version no longer serves. This queries the API, so `session` must be logged
 * in. */
void up_upgrade_warn(const struct session *session, const struct version *from);
