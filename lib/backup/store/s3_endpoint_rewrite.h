/* s3_endpoint_rewrite.h - rewrite an S3 endpoint for another region. */
#pragma once

#include "util/base/macro.h"

/* Replace the region `old` with `region` in an endpoint such as
 * "s3.us-1.example.org:443", or insert it into the global AWS endpoint. Returns
 * false, with the endpoint unchanged, if neither applies or the region is not
 * valid in a host name. */
bool s3_endpoint_rewrite(char *endpoint, size_t size, const char *old,
                         const char *region);
