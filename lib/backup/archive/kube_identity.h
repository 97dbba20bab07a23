/* kube_identity.h - identify the Kubernetes cluster that a database holds.
 *
 * The namespace kube-system cannot be deleted, and its UID is random. Unlike
 * etcd's cluster ID, the UID survives a restore, and changes when the cluster
 * is created again at the same addresses. */
#ifndef ARCHIVE_KUBE_IDENTITY_H
#define ARCHIVE_KUBE_IDENTITY_H

#include "db/mvcc/record.h"

struct kube_identity {
	int64_t revision;
	/* The CRC32C of the UID. It is 0 without Kubernetes, with another key
	 * prefix than /registry, or if namespaces are encrypted. */
	uint32_t uid_crc;
};

/* Offer a row to a struct kube_identity that starts as all zeros. The rows may
 * arrive in any order. */
void kube_identity_see(void *identity, const struct record *r);

#endif
