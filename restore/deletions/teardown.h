/* teardown.h - recognise the steps by which Kubernetes and Helm delete objects,
 * and the deletions that happen in every cluster all the time. */
#pragma once

#include "restore/objects/object_export.h"

#define TEARDOWN_RELEASE "sh.helm.release.v1."    /* then NAME.vREVISION */

/* Do controllers delete such objects in normal operation?  A deleted key has no
 * value, so only its name can decide this. */
bool teardown_is_routine(const struct resource_key *n);
/* Is it the Secret or ConfigMap in which Helm stores a release revision? */
bool teardown_is_release(const struct resource_key *n);
/* Does this version have a deletionTimestamp, or is it a Helm release that is
 * being uninstalled?  `o` is the decrypted value of `r`, and becomes
 * invalid. */
bool teardown_has_begun(struct object_export *reader, const struct record *r,
                        const struct resource_key *n, const struct object *o);
/* Is the object a hook that Helm creates to uninstall a release? */
bool teardown_is_hook(const struct json *object);
/* Does `now` differ from `before` only as an object does when the objects
 * around it are deleted?  A volume becomes Released, for example, and a
 * workload loses its Pods.  Both documents are modified. */
bool teardown_is_side_effect(struct document *before, struct document *now);
