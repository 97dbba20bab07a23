/* aws_role.h - temporary credentials of an IAM role.
 *
 * The credentials are appended to a buffer in the format of
 * ~/.aws/credentials. */
#ifndef AUTH_AWS_ROLE_H
#define AUTH_AWS_ROLE_H

#include <signal.h>

#include "util/base/buf.h"
#include "util/net/proxy.h"

/* How to reach the Security Token Service (STS). */
struct aws_role_sts {
	const char *endpoint;           /* of the object store, or NULL */
	const char *region, *ca_file;   /* or NULL */
	struct proxy proxy;
	const volatile sig_atomic_t *stop;
};

/* Assume the role AWS_ROLE_ARN with the token in AWS_WEB_IDENTITY_TOKEN_FILE.
 * Returns 1 on success, 0 if these are not set, or -1. */
int aws_role_for_token(struct buf *out, const struct aws_role_sts *at,
                       struct err *e) MUST_USE;
/* Get the credentials of the instance role. They carry all permissions of the
 * instance, so this is used only on request. */
int aws_role_of_machine(struct buf *out, const volatile sig_atomic_t *stop,
                        struct err *e) MUST_USE;

#endif
