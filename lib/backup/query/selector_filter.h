/* selector_filter.h - the rows of a snapshot that a query needs to keep.
 *
 * A filter runs before selector_learn() can, so it keeps every row that might
 * match later. It also keeps the keys that selector_is_recognized() and
 * selector_none() look at, the namespace kube-system, and the bootstrap data of
 * k3s and RKE2. */
#pragma once

#include "backup/query/selector.h"

/* Each level includes the ones before it. */
enum selector_filter_needs {
	/* The selected objects, and the Namespace that contains them. */
	SELECTOR_FILTER_MATCHES,
	/* The objects that show the Kubernetes version (kube_minor.h). */
	SELECTOR_FILTER_VERSION,
	/* Everything that can own them or conflict with them: all objects
	 * except those of other namespaces, and all Services. */
	SELECTOR_FILTER_RELATED,
};

/* Return the filter for struct keyspace_options. `p` is borrowed until the
 * database has been opened. */
struct keyspace_filter selector_filter_for(const struct selector *p,
                                           enum selector_filter_needs needs);
