/* cluster_origin.h - recognise a Kubernetes distribution by its keys in
 * etcd. */
#pragma once

#include "db/mvcc/keyspace.h"

/* The distributions that have their own restore command, as bits of a set. */
enum cluster_origin {
	CLUSTER_ORIGIN_ETCD = 1,        /* kubeadm, RKE and any other etcd */
	CLUSTER_ORIGIN_K3S = 2,
	CLUSTER_ORIGIN_RKE2 = 4,
	CLUSTER_ORIGIN_TALOS = 8,
	CLUSTER_ORIGIN_OPENSHIFT = 16,
};

/* Return the set of distributions that may have written `v`, a sorted view of
 * all keys. The set is never empty. */
unsigned cluster_origin_of(const struct keyspace *v);
