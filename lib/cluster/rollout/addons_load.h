/* addons_load.h - load the manifests that cluster.yml lists. */
#pragma once

#include "cluster/config/kube_manifests.h"
#include "cluster/session/session.h"

struct addons_load {
	struct buf *list;               /* texts that `objects` points into */
	size_t count, room;
	struct kube_manifests objects;
};
#define ADDONS_LOAD_INIT { .list = NULL, .objects = KUBE_MANIFESTS_INIT }

/* Load `addons` and each file or URL of `addons_include`. Relative paths are
 * resolved from the directory of cluster.yml. Call addons_load_clear() even on
 * failure. */
int addons_load_read(struct addons_load *t, const struct session *session,
                     struct err *e) MUST_USE;
/* Append the contents of the URL or file `from`, resolved in the same way. */
int addons_load_take(const struct session *session, const char *from,
                     struct buf *out, struct err *e) MUST_USE;
bool addons_load_is_url(const char *from);
/* Add a manifest, taking ownership of `text`. */
int addons_load_add(struct addons_load *t, const char *source, struct buf *text,
                    struct err *e) MUST_USE;
void addons_load_clear(struct addons_load *t);
