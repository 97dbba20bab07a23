/* adopt_pod.h - translate the static pods of a kubeadm cluster into the
 * `services` of a cluster.yml. */
#pragma once

#include "provision/cmd/adopt_api.h"
#include "util/formats/jsonout.h"

/* Find the component's pod on `node`, or on any node if that is NULL. */
const struct json *adopt_pod_find(const struct adopt_api *a,
                                  const char *component, const char *node);
/* Return the value of the flag that begins with `start`, or NULL. */
const char *adopt_pod_flag(const struct json *pod, const char *start);

/* Fails with ERR_REFUSED if a pod has a setting that cluster.yml cannot
 * express, or if a component has different images on different nodes. */
int adopt_pod_check(const struct adopt_api *a, struct err *e) MUST_USE;
/* Open the map `key`, and write the settings that all pods of the component
 * share. The caller may add more keys, and must close the map. */
void adopt_pod_begin_shared(const struct adopt_api *a, const char *key,
                            const char *component, struct jsonout *o);
/* Write the `services` key with the remaining settings of a node, if any. */
void adopt_pod_put_node(const struct adopt_api *a, const char *node,
                        struct jsonout *o);
/* Return true if `text` contains the whole IP address, which may be NULL. */
bool adopt_pod_has_address(const char *text, const char *address);
