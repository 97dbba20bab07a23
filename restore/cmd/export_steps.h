/* export_steps.h - the commands with which each distribution restores an
 * exported snapshot.  Lifeboat prints them and never runs them. */
#pragma once

#include "util/base/buf.h"
#include "util/formats/jsonout.h"

struct export_steps {
	unsigned origin;                /* set of enum cluster_origin */
	const char *file;               /* an absolute path */
	const char *token_file;         /* it fits the file; NULL: unchecked */
};

/* Append the steps for each distribution in the set. */
void export_steps_text(const struct export_steps *s, struct buf *out);
/* Write the same as the list "restore". */
void export_steps_json(const struct export_steps *s, struct jsonout *out);
