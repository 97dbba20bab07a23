/* kube_apply.h - apply or delete a Kubernetes object. */
#ifndef KUBE_KUBE_APPLY_H
#define KUBE_KUBE_APPLY_H

#include "cluster/config/kube_manifests.h"
#include "cluster/session/session.h"

/* Create or update an object. Fields that other clients set are kept unless the
 * manifest also sets them. An unknown kind gives ERR_MISSING. With
 * `is_new_kind`, wait for the kind, because the API serves it only shortly
 * after its CRD is created. */
int kube_apply(const struct session *session, const struct kube_object *o,
               _Bool is_new_kind, struct err *e) MUST_USE;
/* Delete an object. A missing object is not an error. */
int kube_apply_delete(const struct session *session,
                      const struct kube_object *o, struct err *e) MUST_USE;
/* Get the UID of the object in the cluster, or "" if it does not exist. */
enum { KUBE_APPLY_UID = 64 };
int kube_apply_uid(const struct session *session, const struct kube_object *o,
                   char out[KUBE_APPLY_UID], struct err *e) MUST_USE;

#endif
