/* cert_renewal.h - renew the certificates on the hosts of --ssh.
 *
 * Every run renews and restarts everything, so it also finishes a killed run.
 * etcd reads its certificates for each new connection and is never restarted,
 * so the hosts may be any part of a cluster without risk to its quorum. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/kube/node_certs.h"
#include "provision/cmd/up.h"

struct cert_renewal_flags {
	char *hosts, *kubeconfig;
	bool dry_run;
};

/* A step for fleet_each().  `arg` is a struct node_certs for each host. */
int cert_renewal_list(struct fleet_host *h, void *arg, struct err *e) MUST_USE;
int cert_renewal_run(const struct cert_renewal_flags *s,
                     const struct up_flags *up, struct err *e) MUST_USE;
