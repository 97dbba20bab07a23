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
