/* desired_builder.h - build a node's containers; internal to desired_*.c. */
#pragma once

#include "cluster/plan/desired.h"

#define DESIRED_SSL "/etc/kubernetes/ssl/"

struct desired_builder {
	const struct config *c;
	const struct k8s_release *k;
	const struct config_node *node;
	struct desired *out;
	bool shared;                    /* ignore the node's own `services` */
};

/* Append an empty container that always runs and uses the host network. */
struct desired_container *desired_builder_add(const struct desired_builder *p,
                                              const char *name,
                                              enum k8s_release_image image);
/* Append a Kubernetes component, with its entrypoint and /etc/kubernetes. */
struct desired_container *desired_builder_kube(const struct desired_builder *p,
                                               const char *name);
/* Set the default flags of a component. */
void desired_builder_flags(const struct desired_builder *p,
                           const char *component, struct strvec *flags);
/* Append `flags` and the user's extra flags for `service` to `to`, and add the
 * user's binds and environment to `d`. Clears `flags`. */
void desired_builder_finish(const struct desired_builder *p,
                            struct desired_container *d, const char *service,
                            struct strvec *flags, struct strvec *to);
void desired_builder_bind(const struct desired_builder *p,
                          struct desired_container *d, const char *bind);
/* Add a bind whose host path `from` is under `prefix_path`. */
void desired_builder_bind_prefixed(const struct desired_builder *p,
                                   struct desired_container *d,
                                   const char *from, const char *to);
/* Return the path of the CA certificate that etcd trusts. */
const char *desired_builder_etcd_ca(const struct config *c);
/* Build the path of a member's certificate, without ".pem". */
void desired_builder_etcd_cert(const struct config_node *n, char out[160]);
/* Set --initial-cluster to all members: "PREFIXm1=https://10.0.0.11:2380". */
void desired_builder_members(const struct config *c, const char *prefix,
                             struct strvec *flags);
/* Set the cloud provider flags. */
void desired_builder_cloud(const struct desired_builder *p,
                           struct strvec *flags);
/* Return true for Kubernetes 1.`minor` or later. */
bool desired_builder_since(const struct desired_builder *p, unsigned minor);

/* Each appends the containers of a role to p->out. The etcd role includes the
 * snapshot daemon. */
void desired_etcd(const struct desired_builder *p);
void desired_control(const struct desired_builder *p);
void desired_worker(const struct desired_builder *p);
/* The contents of DESIRED_GROUPS. */
const char *desired_worker_groups(void);
