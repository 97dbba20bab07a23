/* postcheck.h - check that the cluster still works after each migrated
 * component.
 *
 * After an etcd member, all members must be healthy. After an API server, all
 * servers must be ready, and the new one must accept an existing token and read
 * Secrets. After a kubelet, a new pod must start on the node and reach the API
 * by its DNS name. */
#pragma once

#include "cluster/rollout/deploy.h"

/* How far a probe pod gets on a node. */
enum postcheck_pod {
	POSTCHECK_NOTHING,
	POSTCHECK_STARTS,
	POSTCHECK_ADDRESS,
	POSTCHECK_NAME
};

struct postcheck {
	struct session *session;
	size_t members;                 /* etcd members that were healthy */
	bool ready[CONFIG_NODES_MAX];   /* API servers that were ready */
	struct buf token;               /* empty if none was issued */
	enum postcheck_pod *pods;       /* baseline per host, or NULL */
	/* the new kubelet ran a probe */
	bool started[CONFIG_NODES_MAX];
	struct agent_bundle image;      /* image of the probe pods */
	bool has_dns;
};
#define POSTCHECK_INIT \
	{ .token = BUF_INIT(BUF_MAX_TEXT), .image = AGENT_BUNDLE_INIT }

/* Request the token, and set *out to the checks for deploy.h.  Fails if an API
 * server is ready but issues no token.  If none is ready, or for a `rollback`,
 * the checks that need the token are skipped with a warning: the run may be
 * what repairs the cluster.  End with postcheck_clear(). */
int postcheck_open(struct postcheck *p, struct session *session, bool rollback,
                   struct deploy_check *out, struct err *e) MUST_USE;
/* Run a probe pod on each node that has RKE's kubelet. The result is the
 * baseline that the new kubelet must match. Without this call, kubelets are not
 * checked. */
int postcheck_baseline(struct postcheck *p, struct err *e) MUST_USE;
void postcheck_clear(struct postcheck *p);
