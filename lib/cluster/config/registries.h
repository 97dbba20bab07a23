/* registries.h - the credentials in `private_registries`. */
#pragma once

#include "cluster/config/config.h"

struct registries_login {
	char registry[256];
	const char *user, *password;    /* owned by the configuration */
};

/* Find the registry of an image and its credentials.  The user is "" if
 * cluster.yml has none for that registry. */
void registries_find(const struct config *c, const char *image,
                     struct registries_login *out);
