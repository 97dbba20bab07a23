/* api_convert.h - converts an object to an API version that is still served.
 *
 * etcd keeps objects in the version in which they were written, possibly years
 * ago and no longer served. CustomResourceDefinitions are stored as v1beta1
 * even today. A field that a conversion does not know is copied, so that the
 * API server either accepts it or reports it. */
#pragma once

#include "util/formats/json.h"

/* Convert an object for Kubernetes 1.MINOR, or for current versions if `minor`
 * is 0. *out is NULL if no conversion is needed or possible; otherwise free it
 * with json_free(). */
int api_convert_object(const struct json *j, unsigned minor, struct json **out,
                       struct err *e) MUST_USE;
/* Return whether the object's API version has been removed from current
 * Kubernetes, but Kubernetes 1.MINOR is too old to serve its replacement. */
bool api_convert_is_old(const struct json *j, unsigned minor);
