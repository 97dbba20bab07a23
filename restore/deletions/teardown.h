/* teardown.h - recognise the steps by which Kubernetes and Helm delete objects,
 * and the deletions that happen in every cluster all the time. */
#pragma once

#include "restore/objects/helm_record.h"

/* Do controllers delete such objects in normal operation?  A deleted key has no
 * value, so only its name can decide this. */
bool teardown_is_routine(const struct resource_key *n);
/* Does this version have a deletionTimestamp, or is it a Helm release that is
 * being uninstalled?  Returns 1 or 0, or -1 if it cannot be decrypted. */
int teardown_has_begun(struct object_export *reader, const struct record *r,
                       const struct resource_key *n, struct err *e) MUST_USE;
/* Is the object a hook that Helm creates to uninstall a release? */
bool teardown_is_hook(const struct json *object);
/* Does `now` differ from `before` only as an object does when the objects
 * around it are deleted?  A volume becomes Released, for example, and a
 * workload loses its Pods.  Both documents are modified. */
bool teardown_is_side_effect(struct document *before, struct document *now);
