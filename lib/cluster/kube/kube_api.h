/* kube_api.h - Kubernetes API requests through any reachable API server. */
#pragma once

#include "cluster/kube/kube_pager.h"
#include "cluster/session/session.h"

/* The path prefix of core objects in kube-system. */
#define KUBE_API_SYSTEM "/api/v1/namespaces/kube-system/"

/* Like tunnel_http_send(), but sets `c->way`. The next server is tried if one
 * is unreachable, but not if it returns an error. Server errors (5xx), as
 * during an etcd leader election, are retried for a while. */
int kube_api_call(const struct session *session, struct tunnel_http_call *c,
                  struct err *e) MUST_USE;
/* Read an object or a list; free *out with json_free(). *out is NULL if it does
 * not exist. */
int kube_api_get(const struct session *session, const char *path,
                 struct json **out, struct err *e) MUST_USE;
/* Check whether an object exists. */
int kube_api_has(const struct session *session, const char *path, bool *out,
                 struct err *e) MUST_USE;
/* Visit the objects of a collection, in pages of `limit`. */
int kube_api_each(const struct session *session, const char *collection,
                  unsigned limit, kube_pager_visit visit, void *arg,
                  struct err *e) MUST_USE;
/* Join the pages of a collection into one object with the key "items".  Free
 * *out with json_free(); it is NULL on failure. */
int kube_api_list(const struct session *session, const char *collection,
                  struct json **out, struct err *e) MUST_USE;
/* Send a JSON body. "PATCH" sends it as a merge patch. "POST" succeeds if the
 * object exists, because an attempt without a response may have created it. */
int kube_api_send(const struct session *session, const char *method,
                  const char *path, const char *text, struct err *e) MUST_USE;
/* Set one entry in the data of the ConfigMap at `path`. */
int kube_api_set_data(const struct session *session, const char *path,
                      const char *key, const char *text,
                      struct err *e) MUST_USE;
/* Delete an object if it exists, and increment *out_count if it did.
 * `out_count` may be NULL. */
int kube_api_delete(const struct session *session, const char *path,
                    size_t *out_count, struct err *e) MUST_USE;
/* Create the object `text` below `path` unless one named `name` exists, and
 * increment *out_count if it did not. */
int kube_api_put(const struct session *session, const char *path,
                 const char *name, const char *text, size_t *out_count,
                 struct err *e) MUST_USE;
