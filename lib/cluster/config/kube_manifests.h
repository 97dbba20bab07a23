/* kube_manifests.h - Kubernetes objects in multi-document YAML manifests. */
#pragma once

#include "util/base/arena.h"
#include "util/base/buf.h"

struct kube_object {
	char api[160], kind[80];        /* "apps/v1", "Deployment" */
	char space[80];                 /* its namespace, or "" */
	char name[254];
	const char *text;               /* its document */
	size_t len;
};

struct kube_manifests {
	struct kube_object *list;
	size_t count, room;
	struct arena texts;             /* storage for generated documents */
};
#define KUBE_MANIFESTS_INIT { .list = NULL }

/* Add the objects in `text`, which must outlive `m`. A List is expanded to its
 * items. An invalid object causes ERR_USAGE, with `source` in the message. Call
 * kube_manifests_clear() even on failure. */
int kube_manifests_add(struct kube_manifests *m, const char *source,
                       const char *text, struct err *e) MUST_USE;
/* An ID is "apps/v1 Deployment kube-system coredns"; "-" means no namespace. */
enum { KUBE_MANIFESTS_ID = 600 };
void kube_manifests_id(const struct kube_object *o,
                       char out[KUBE_MANIFESTS_ID]);
/* Parse an ID into an object without a document. Return false if invalid. */
bool kube_manifests_parse_id(const char *line, struct kube_object *out);
/* Convert the document to JSON. */
int kube_manifests_json(const struct kube_object *o, struct buf *out,
                        struct err *e) MUST_USE;
bool kube_manifests_has(const struct kube_manifests *m, const char *id);
void kube_manifests_clear(struct kube_manifests *m);
