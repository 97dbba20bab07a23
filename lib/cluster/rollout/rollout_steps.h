/* rollout_steps.h - the steps that turn hosts into a running cluster. Each
 * step checks the health of what it deployed.
 *
 * All steps are idempotent: whatever is up to date is left alone, and the next
 * run finishes an interrupted one. */
#pragma once

#include "cluster/rollout/deploy.h"
#include "cluster/rollout/images.h"
#include "cluster/session/file_sync.h"
#include "cluster/session/session.h"

struct rollout {
	struct session *session;
	struct deploy_check check;      /* checks for replaced components */
	size_t changed;                 /* containers, files and images */
	bool bare;                      /* all hosts are new, even if restored
	                                 * Node objects show them as ready */
	/* Set for a new cluster whose network plugin comes from the user or
	 * with the addons. Nodes cannot become Ready without it. */
	bool wants_network;
	bool no_manifest;               /* its manifest is unavailable */
	bool unmade;                    /* kubelets must create the Nodes */
	bool no_place;                  /* no node accepts pods */
	bool proxy_changed;             /* kube-proxy's pods are restarting */
};

int rollout_steps_images(struct rollout *r, struct err *e) MUST_USE;
int rollout_steps_files(struct rollout *r, struct err *e) MUST_USE;
/* On success, all members are healthy and form one cluster with one leader. */
int rollout_steps_etcd(struct rollout *r, struct err *e) MUST_USE;
int rollout_steps_control(struct rollout *r, struct err *e) MUST_USE;
/* Set up the Nodes, their labels and taints, and the pod network. The first
 * function does what is possible before the kubelets start; the second does the
 * rest. */
int rollout_steps_nodes(struct rollout *r, struct err *e) MUST_USE;
int rollout_steps_nodes_rest(struct rollout *r, struct err *e) MUST_USE;
/* Run both functions, and deploy the kubelets in between. */
int rollout_steps_workers(struct rollout *r, struct err *e) MUST_USE;
int rollout_steps_ready(struct rollout *r, struct err *e) MUST_USE;
/* Call this after the addons, which may include the pod network. */
int rollout_steps_network_ready(struct rollout *r, struct err *e) MUST_USE;
int rollout_steps_snapshots(struct rollout *r, struct err *e) MUST_USE;
