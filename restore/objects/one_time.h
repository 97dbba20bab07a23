/* one_time.h - recognise objects that requested a single operation, such as a
 * Job or a database restore.  Creating one again would repeat the operation. */
#pragma once

#include "db/objects/resource_key.h"
#include "util/formats/json.h"

/* Does the status of `object` show that it must not run again?  Custom
 * resources have no standard for this, so the answer follows the conventions of
 * common operators. */
bool one_time_has_run(const struct resource_key *n, const struct json *object);
