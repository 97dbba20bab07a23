/* aws_role.h - temporary credentials of an IAM role. */
#pragma once

#include "backup/auth/login.h"

/* Return the domain of a region's endpoints, such as ".amazonaws.com". */
const char *aws_role_domain(const char *region);
bool aws_role_is_amazon(const char *endpoint);

/* Assume AWS_ROLE_ARN with the token in AWS_WEB_IDENTITY_TOKEN_FILE. */
int aws_role_for_token(struct login *l, struct err *e) MUST_USE;
/* Get the credentials of the instance role. They carry all permissions of the
 * instance, so this is used only on request. */
int aws_role_of_machine(struct login *l, struct err *e) MUST_USE;
/* Set the credentials from a response. `token` names its session token. */
int aws_role_read(struct login *l, const struct json *j, const char *token,
                  struct err *e) MUST_USE;
