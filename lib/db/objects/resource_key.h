/* resource_key.h - maps etcd keys to the resource, namespace and name that
 * kubectl uses. */
#pragma once

#include "util/base/macro.h"

struct resource_key {
	char resource[200];             /* "deployments", "boats.example.org" */
	char space[256];                /* namespace; "" if cluster-scoped */
	char name[512];
};

/* Split a key such as "/registry/deployments/shop/web".  Returns false, with
 * all names empty, if the key does not have the form of an object key. */
bool resource_key_parse(struct resource_key *out, const void *key, size_t len);
/* Return the length of the key's --etcd-prefix without a final slash, or 0 if
 * it has none.  The prefix ends before the first API group or built-in resource
 * that fits the rest of the key, or else after its first part. */
size_t resource_key_prefix_len(const void *key, size_t len);
/* Return whether an API group or a built-in resource fits the key. */
bool resource_key_has_known_layout(const void *key, size_t len);
void resource_key_clear(struct resource_key *n);
/* Return whether the key is under the default --etcd-prefix of Kubernetes or
 * OpenShift. */
bool resource_key_has_default_prefix(const void *key, size_t len);
/* Return whether `word`, such as "deploy", "deployment", "deployments.apps" or
 * "Deployment", refers to `resource`. */
bool resource_key_matches(const char *word, const char *resource);
/* Return whether `word` refers to a resource of Kubernetes itself. */
bool resource_key_is_builtin(const char *word);
