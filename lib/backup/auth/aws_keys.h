/* aws_keys.h - resolve settings and credentials as the AWS CLI does. */
#ifndef AUTH_AWS_KEYS_H
#define AUTH_AWS_KEYS_H

#include "backup/auth/login.h"

/* For login_open(): complete `l->o`, and set the credentials or `l->fetch`. */
int aws_keys_choose(struct login *l, struct err *e) MUST_USE;

#endif
