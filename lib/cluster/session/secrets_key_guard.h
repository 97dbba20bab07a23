/* secrets_key_guard.h - keep an outdated state from replacing newer keys. */
#pragma once

#include "cluster/session/session.h"

/* Fail with ERR_REFUSED if the state provides the encryption configuration, and
 * lacks a key that a reachable API server has. */
int secrets_key_guard_check(struct session *session, struct err *e) MUST_USE;
