/* object_store.h - the S3 destination in RKE's `s3backupconfig` key.
 *
 * The two lists below define its settings. The schema, the command-line
 * overrides (plan/s3_flags.h) and the struct are all derived from them. */
#pragma once

#include "cluster/config/config.h"
#include "util/net/proxy.h"

#define OBJECT_STORE_KEY "services.etcd.backup_config.s3backupconfig"

#define OBJECT_STORE_TEXTS(X) \
	X(access_key) X(secret_key) X(bucket_name) X(region) X(endpoint) \
	X(custom_ca) X(folder) X(proxy) X(proxy_password)
#define OBJECT_STORE_SWITCHES(X) \
	X(machine_role) X(snapshots_only)

struct object_store {
#define X(name) const char *name;       /* "" if unset */
	OBJECT_STORE_TEXTS(X)
#undef X
#define X(name) bool name;
	OBJECT_STORE_SWITCHES(X)
#undef X
};

/* Command-line options override the file. The strings live as long as `c`. */
struct object_store object_store_of(const struct config *c);
/* The hosts' proxy, for use on this machine. */
struct proxy object_store_proxy(const struct object_store *s);
