/* secrets_reencrypt.h - rewrite all Secrets so that they are encrypted with the
 * current primary key. */
#pragma once

#include "cluster/session/session.h"

/* Rewrite all Secrets without changing their contents. It is safe to run this
 * again. */
int secrets_reencrypt_rewrite(const struct session *session, struct err *e)
	MUST_USE;
