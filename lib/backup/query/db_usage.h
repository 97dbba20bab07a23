/* db_usage.h - what uses the space in the database of a member or a snapshot.
 *
 * The whole database is read.  Unlike a range request, that also shows the
 * history. */
#pragma once

#include "db/etcd/etcd_client.h"

enum { DB_USAGE_LARGEST = 3, DB_USAGE_NAME = 96, DB_USAGE_TEXT = 480 };

#define DB_USAGE_UNUSED "unused pages"

struct db_usage_part {
	/* A Kubernetes resource, the first path component of other keys, or
	 * DB_USAGE_UNUSED.  It is safe to print. */
	char name[DB_USAGE_NAME];
	uint64_t bytes;                 /* including the history */
	uint64_t history_bytes;         /* old versions and deleted keys */
};

struct db_usage {
	struct db_usage_part largest[DB_USAGE_LARGEST]; /* in falling order */
	size_t count;
	uint64_t live_bytes;            /* of all current keys and values */
};

/* Read the database of the member at `endpoint`.  `spill_dir` receives the
 * temporary files of db_check.h, which are about 3% of the database's size.
 * The member cannot reuse freed pages meanwhile, so its database may grow. */
int db_usage_read(struct db_usage *out, struct etcd_client *c, size_t endpoint,
                  const char *spill_dir, struct err *e) MUST_USE;
/* Like db_usage_read(), for the local snapshot file `path`, which must not be
 * encrypted.  Its digest is not verified. */
int db_usage_read_file(struct db_usage *out, const char *path,
                       const char *spill_dir, const volatile sig_atomic_t *stop,
                       struct err *e) MUST_USE;
/* Format "secrets 1.2 GiB (75% history), unused pages 300.0 MiB", and return
 * `out`. */
const char *db_usage_format(const struct db_usage *u, char out[DB_USAGE_TEXT]);
