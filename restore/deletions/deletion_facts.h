/* deletion_facts.h - read what may explain the deletion of a Kubernetes object,
 * from its key and from the metadata of its last version. */
#pragma once

#include "restore/deletions/accidents.h"
#include "restore/objects/object_export.h"

#define DELETION_FACTS_CRDS "customresourcedefinitions.apiextensions.k8s.io"

enum { DELETION_FACTS_NAME = 256 };

/* Read the version `r`, and return whether its deletion has begun.  `labels` is
 * a selector or NULL.  `name` receives the name of the application, or "". */
bool deletion_facts_read(struct object_export *reader, const struct record *r,
                         const struct resource_key *n, const char *labels,
                         struct deletion_facts *out,
                         char name[DELETION_FACTS_NAME]);
/* Add what the key shows.  `has_begun`: the first step was not the removal. */
void deletion_facts_complete(struct deletion *d, bool has_begun);
/* Return the key as a record without a value, and parse it into `n`. */
struct record deletion_facts_key(const struct deletion *d,
                                 struct resource_key *n);
