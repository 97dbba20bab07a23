/* node_files_s3.h - the S3 destination in RKE's `s3backupconfig` key. */
#pragma once

#include "backup/store/store.h"
#include "cluster/plan/node_files_render.h"

#define NODE_FILES_S3_KEYS "/etc/kubernetes/lifeboat/store.keys"
#define NODE_FILES_S3_CA "/etc/kubernetes/lifeboat/store-ca.pem"
#define NODE_FILES_S3_PROXY "/etc/kubernetes/lifeboat/proxy.password"

enum { NODE_FILES_S3_ADDRESS = 600 };

/* Format the URL, "s3://bucket/prefix"; "" if no bucket is configured. */
void node_files_s3_address(const struct config *c,
                           char out[NODE_FILES_S3_ADDRESS]);
/* Open the configured bucket from this machine. `stop` may be NULL. */
int node_files_s3_open(struct store **out, const struct config *c,
                       const volatile sig_atomic_t *stop,
                       struct err *e) MUST_USE;

/* The following append to `out`, for node_files.c. This one appends the
 * `places` list of the daemon's configuration, if a bucket is configured. */
void node_files_s3_config(const struct node_files_render *t, struct buf *out);
/* Append the credentials file and the CA file that the list refers to. */
void node_files_s3_keys(const struct node_files_render *t, struct buf *out);
void node_files_s3_proxy(const struct node_files_render *t, struct buf *out);
void node_files_s3_ca(const struct node_files_render *t, struct buf *out);
