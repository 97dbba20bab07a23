/* controller_owned.h - detect objects that undelete does not need to restore,
 * because one of Kubernetes' own controllers recreates them or they have
 * finished.  What users or operators created is restored. */
#pragma once

#include "restore/objects/deleted_objects.h"
#include "util/formats/json.h"

enum controller_owned {
	CONTROLLER_OWNED_NOT,
	CONTROLLER_OWNED_BY_CLUSTER,
	CONTROLLER_OWNED_ENDED,         /* restoring it would run it again */
};

int controller_owned_look(struct deleted_objects *m, const struct document *one,
                          enum controller_owned *out, struct err *e) MUST_USE;
/* Does it have a controller that recreates it without any loss? */
bool controller_owned_is_recreated(const struct document *one);
/* Does Kubernetes maintain it, with or without an owner reference? */
bool controller_owned_is_system(const struct deleted_objects *m,
                                const struct document *one);
/* Return the owner reference of the object's controller, or NULL. */
const struct json *controller_owned_owner(const struct json *j);
/* Up to Kubernetes 1.23, a controller creates a token Secret such as
 * "web-token-x7k2p" for each ServiceAccount. These test a name and a Secret. */
bool controller_owned_is_token_name(const char *name);
bool controller_owned_is_token(const struct document *secret);
