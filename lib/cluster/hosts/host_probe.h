/* host_probe.h - the facts that a host's login user can read without Docker,
 * sudo or the agent. */
#pragma once

#include "cluster/hosts/fleet.h"

struct host_probe {
	bool has_docker;                /* installed, but maybe not running */
	bool has_services;              /* Lifeboat's, outside of Docker */
	bool is_root;                   /* the login user */
	char architecture[32];          /* as in `uname -m` */
	int64_t now_ns;                 /* 0 if `date` is not that precise */
};

int host_probe_run(const struct fleet_host *h, struct host_probe *out,
                   struct err *e) MUST_USE;
