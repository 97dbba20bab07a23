/* s3_endpoint_rewrite.c - rewrite an S3 endpoint for another region. */
#include "backup/store/s3_endpoint_rewrite.h"

#include "util/base/macro.h"

#define GLOBAL "s3.amazonaws.com"

static bool can_be_host(const char *region)
{
	size_t n = strlen(region);

	return n > 0 && strspn(region, "abcdefghijklmnopqrstuvwxyz"
	                       "0123456789-") == n;
}

/* Find the region in an endpoint: between dots, or after the legacy "s3-". */
static char *find(char *endpoint, const char *region)
{
	size_t n = strlen(region);

	for (char *at = strstr(endpoint, region); n > 0 && at != NULL;
	     at = strstr(at + 1, region))
		if (at != endpoint && strchr(".-", at[-1]) != NULL &&
		    at[n] == '.')
			return at;
	return NULL;
}

bool s3_endpoint_rewrite(char *endpoint, size_t size, const char *old,
                         const char *region)
{
	char rest[300];
	char *at = find(endpoint, old);

	if (!can_be_host(region) || (at != NULL && strcmp(old, region) == 0))
		return false;
	if (at != NULL) {
		STR_COPY(rest, at + strlen(old));
	} else if (strncmp(endpoint, GLOBAL, strlen(GLOBAL)) == 0) {
		at = endpoint + strlen("s3.");
		(void)snprintf(rest, sizeof(rest), ".%s", at);
	} else {
		return false;
	}
	(void)snprintf(at, size - (size_t)(at - endpoint), "%s%s", region,
	               rest);
	return true;
}
