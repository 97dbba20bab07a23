/* tar_entry.h - the entries of a snapshot archive, in any container format. */
#pragma once

#include "util/base/macro.h"

enum tar_entry_role {
	TAR_ENTRY_DATABASE,     /* etcd database, with or without its hash */
	TAR_ENTRY_CONFIG,       /* cluster.yml */
	TAR_ENTRY_STATE,        /* cluster state with the PKI: secret */
	TAR_ENTRY_MANIFEST,     /* Lifeboat's metadata for the snapshot */
	TAR_ENTRY_NODE_FILES,   /* a tar of keys and static pods: secret */
	TAR_ENTRY_OTHER,
};

/* The entry names in a Lifeboat archive. */
#define TAR_ENTRY_NAME_DATABASE "db"
#define TAR_ENTRY_NAME_CONFIG "cluster.yml"
#define TAR_ENTRY_NAME_STATE "cluster.state"
#define TAR_ENTRY_NAME_MANIFEST "manifest.json"
#define TAR_ENTRY_NAME_NODE_FILES "node-files.tar"

/* Convert between roles and names. The name of TAR_ENTRY_OTHER is NULL. */
const char *tar_entry_name(enum tar_entry_role role);
enum tar_entry_role tar_entry_role(const char *name);

enum { TAR_ENTRY_NAME_MAX = 1023 };

struct tar_entry {
	enum tar_entry_role role;
	char name[TAR_ENTRY_NAME_MAX + 1];  /* as stored in the archive */
	uint64_t size;
	mode_t mode;                    /* permission bits */
	int64_t mtime;                  /* seconds since 1970 */
	uid_t uid;                      /* 0: root */
	gid_t gid;
};
