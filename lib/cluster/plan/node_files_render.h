/* node_files_render.h - the contents of the files that containers read;
 * internal to node_files.c. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/plan/k8s_release.h"
#include "util/base/buf.h"

#define NODE_FILES_SIGNING_PATH "/etc/kubernetes/lifeboat/signing.key"

struct node_files_render {
	const struct config *c;
	const struct k8s_release *k;
	const struct config_node *node;
};

/* Each function appends to `out`. Check it for errors with buf_check(). */
void node_files_render_groups(const struct node_files_render *t,
                              struct buf *out);
void node_files_render_snapshotd(const struct node_files_render *t,
                                 struct buf *out);
void node_files_render_audit(const struct node_files_render *t,
                             struct buf *out);
void node_files_render_admission(const struct node_files_render *t,
                                 struct buf *out);
void node_files_render_webhook(const struct node_files_render *t,
                               struct buf *out);
/* Return false if cluster.yml has no custom_config. */
bool node_files_render_encryption(const struct node_files_render *t,
                                  struct buf *out);
/* Append the credentials of `private_registries` in Docker's config.json
 * format, which kubelets read. Return false if no registry has a user. */
bool node_files_render_registries(const struct config *c, struct buf *out);
/* Append the kubeconfig of the component `name` ("kube-proxy"). */
void node_files_render_kubeconfig(const char *name, struct buf *out);
