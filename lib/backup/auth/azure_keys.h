/* azure_keys.h - find the account and the credentials for Azure Blob. */
#pragma once

#include "backup/auth/login.h"

/* The Azure CLI's variables, which a credentials file sets as well. */
#define AZURE_KEYS_SAS "AZURE_STORAGE_SAS_TOKEN"
#define AZURE_KEYS_KEY "AZURE_STORAGE_KEY"

/* For login_open(): complete `l->o`, and set `l->fetch`. */
int azure_keys_choose(struct login *l, struct err *e) MUST_USE;
