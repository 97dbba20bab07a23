/* engine.h - the interface for running etcd, the control plane and the kubelet.
 *
 * An engine has no connection of its own: it uses the host's transport and
 * service manager.  component.h finds the engine that runs a component now, and
 * describes the operations that have no comment here. */
#pragma once

#include "cluster/config/engine_traits.h"
#include "cluster/engine/file_contents.h"
#include "cluster/hosts/fleet.h"
#include "cluster/hosts/reporter.h"
#include "cluster/plan/drift.h"

/* The parts of a session that an engine needs; see session_for_engine(). */
struct engine_cluster {
	const struct config *c;
	const struct k8s_release *k;
	const struct file_contents *contents;
	const struct reporter *events;
};

/* The change that brings one component to its desired state. */
struct engine_change {
	struct engine_cluster cluster;
	struct fleet_host *h;
	const struct desired_container *want;
	const char *digest;             /* of the files that it reads */
	enum drift_verdict verdict;     /* of the existing component */
	const struct engine *from;      /* the engine that runs it now */
	unsigned grace_s;               /* for stopping it */
	int (*wait_healthy)(const struct engine_change *c, struct err *e);
	/* Called when the old component has been started again. */
	void (*wait_reverted)(const struct engine_change *c);
	const void *arg;
};

enum engine_presence { ENGINE_ABSENT, ENGINE_STOPPED, ENGINE_ACTIVE };

struct engine {
	unsigned poll_ms;               /* between two checks for a crash */
	const char *takeover;           /* reports a change to this engine */
	/* A component is active if it runs or will be restarted. */
	MUST_USE int (*find)(struct fleet_host *h, const char *name,
	                     enum engine_presence *out, struct err *e);
	MUST_USE int (*has)(struct fleet_host *h, const char *name, bool *out,
	                    struct err *e);
	/* Prepare the change while the old component still runs; or NULL. */
	MUST_USE int (*stage)(const struct engine_change *c, struct err *e);
	/* Apply the change and wait until the component is healthy.  If it is
	 * not, put the old one back, and fail. */
	MUST_USE int (*apply)(const struct engine_change *c, struct err *e);
	/* Optional: record the component's state for undo(), which must work
	 * even if the request to replace or remove it never arrives. */
	MUST_USE int (*keep)(struct fleet_host *h, const char *name,
	                     struct err *e);
	/* Bring back the component that was last replaced or removed. */
	MUST_USE int (*undo)(struct fleet_host *h, const char *name,
	                     struct err *e);
	MUST_USE int (*read)(struct fleet_host *h, const char *name,
	                     struct observed *out, struct err *e);
	/* If the component has exited or keeps crashing, append the end of its
	 * log, which is at least one line. */
	MUST_USE int (*crash_log)(struct fleet_host *h, const char *name,
	                          struct buf *out, struct err *e);
	MUST_USE int (*start)(struct fleet_host *h, const char *name,
	                      struct err *e);
	MUST_USE int (*stop)(struct fleet_host *h, const char *name,
	                     unsigned grace_s, struct err *e);
	MUST_USE int (*pause)(struct fleet_host *h, const char *name,
	                      unsigned grace_s, struct err *e);
	MUST_USE int (*remove)(struct fleet_host *h, const char *name,
	                       struct err *e);
};

extern const struct engine engine_rke, engine_kubeadm;

static inline const struct engine *engine_of(enum engine_id id)
{
	return id == ENGINE_KUBEADM ? &engine_kubeadm : &engine_rke;
}
