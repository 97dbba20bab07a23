/* kube_minor.h - detect the Kubernetes minor version of a snapshot.
 *
 * The minor version of 1.17.5 is 17. The value 0 means unknown. */
#pragma once

#include "db/mvcc/keyspace.h"
#include "db/objects/proto_schema.h"

/* Parse "1.34" or "v1.34.3". */
unsigned kube_minor_read(const char *version);
/* Parse the value of --for-version, which may be NULL. */
int kube_minor_wanted(const char *version, unsigned *out,
                      struct err *e) MUST_USE;
/* Return the first version whose API server registers the APIService `name`,
 * such as "v1.policy". */
unsigned kube_minor_of_service(const char *name);
/* Infer the version from the Nodes and APIServices under the same registry
 * prefix as `key`. The view must be sorted. */
unsigned kube_minor_in(const struct keyspace *v, const struct proto_schema *t,
                       const struct record *key);
