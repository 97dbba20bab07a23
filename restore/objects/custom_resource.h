/* custom_resource.h - adapt a stored custom resource to its definition.
 *
 * The API server converts and prunes custom resources when it reads them, so
 * etcd may have a version or fields that the definition no longer accepts. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* The definition that was used last, as an apiextensions.k8s.io/v1 object. */
struct custom_resource {
	char resource[200];             /* as in struct resource_key */
	struct json *definition;        /* NULL if there is none */
	bool keeps_unknown;             /* it turns pruning off */
};

bool custom_resource_is(const struct resource_key *n);
/* Load the definition that will apply to `one`: the current one if it exists,
 * or else the snapshot's. `c` must be zeroed before its first use. */
int custom_resource_load(struct custom_resource *c, struct deleted_objects *m,
                         const struct document *one, struct err *e) MUST_USE;
/* Return the name of the version that `api_version` ("example.org/v1") names if
 * it is served, or else that of another served version, or NULL. */
const char *custom_resource_version(const struct custom_resource *c,
                                    const char *api_version);
/* Edit `object` so that the definition accepts it, and append a line to `notes`
 * for each change. The status is kept if it is plain data. Fails with
 * ERR_REFUSED if the object cannot be converted to a served version. */
int custom_resource_adapt(const struct custom_resource *c, struct json *object,
                          struct buf *notes, struct err *e) MUST_USE;
void custom_resource_clear(struct custom_resource *c);
