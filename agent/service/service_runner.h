/* service_runner.h - the two ways to run a service on a host without Docker:
 * as a systemd unit, or as a static pod.
 *
 * The unit file or manifest is derived from the service's definition, and is
 * written whenever the service is enabled or started.  All operations require
 * host_ns_enter(). */
#pragma once

#include "cluster/hosts/service_manager.h"
#include "cluster/hosts/service_spec.h"

struct service_runner {
	MUST_USE int (*status)(const struct service_spec *s,
	                       struct service_spec_status *out,
	                       struct service_state *out_state, struct err *e);
	/* Append the end of its log, or only of its standard output. */
	MUST_USE int (*log)(const struct service_spec *s, bool with_stderr,
	                    struct buf *out, struct err *e);
	MUST_USE int (*enable)(const struct service_spec *s, bool enabled,
	                       struct err *e);
	/* Return once the program has started. */
	MUST_USE int (*start)(const struct service_spec *s, struct err *e);
	MUST_USE int (*reload)(const struct service_spec *s, struct err *e);
	/* These two need no definition, and do nothing if the service has no
	 * unit or manifest.  uninstall() kills the service and removes that
	 * file. */
	MUST_USE int (*stop)(const char *name, unsigned grace_s, struct err *e);
	MUST_USE int (*uninstall)(const char *name, struct err *e);
};

extern const struct service_runner service_runner_unit, service_runner_pod;
