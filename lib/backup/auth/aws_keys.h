/* aws_keys.h - find credentials as the AWS tools do: in the environment,
 * through a web identity token, or in a profile in ~/.aws. */
#ifndef AUTH_AWS_KEYS_H
#define AUTH_AWS_KEYS_H

#include "backup/auth/aws_role.h"
#include "backup/auth/s3_sign.h"

struct aws_keys {
	struct buf file, config;        /* storage for the strings */
	struct s3_keys keys;
	/* The settings of the profile that supplied the keys, or NULL. */
	const char *endpoint, *region, *ca_file;
};
#define AWS_KEYS_INIT \
	{ .file = BUF_INIT(BUF_MAX_TEXT), .config = BUF_INIT(BUF_MAX_TEXT) }

struct aws_keys_from {
	/* If set, use only this file, which must be private to its owner. */
	const char *file;
	bool machine;                   /* use only the instance role */
	struct aws_role_sts sts;
};

/* Find credentials. ERR_USAGE lists the sources that were tried. Call
 * aws_keys_clear() afterwards. */
int aws_keys_find(struct aws_keys *k, const struct aws_keys_from *o,
                  struct err *e) MUST_USE;
void aws_keys_clear(struct aws_keys *k);

#endif
