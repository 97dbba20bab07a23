/* helm_record.h - the Secrets or ConfigMaps with a Helm release's history. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* The name of a record is this, the release's name, ".v" and its revision. */
#define HELM_RECORD_PREFIX "sh.helm.release.v1."
enum { HELM_RECORD_KEY = 1024, HELM_RECORD_SEARCH = 10000 /* revisions */ };

bool helm_record_is(const struct resource_key *n);
/* Return `r` with the key of another revision, and a mod_revision of 0. */
struct record helm_record_at(const struct record *r, uint64_t revision,
                             char key[HELM_RECORD_KEY]);
/* Is `one` a record that would be placed above those of a later installation?
 * Helm would then take its values for the current ones. */
bool helm_record_is_obsolete(struct deleted_objects *m,
                             const struct document *one);
