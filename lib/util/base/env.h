/* env.h - access to environment variables. */
#pragma once

#include "util/base/macro.h"

/* Returns NULL if the variable is unset or empty. */
static inline const char *env_get(const char *name)
{
	const char *value = getenv(name);

	return value == NULL || value[0] == '\0' ? NULL : value;
}
