/* aws_keys.h - resolve settings and credentials as the AWS CLI does. */
#pragma once

#include "backup/auth/login.h"

/* For login_open(): complete `l->o`, and set the credentials or `l->fetch`. */
int aws_keys_choose(struct login *l, struct err *e) MUST_USE;
