/* ca_bundle.c - locates the system's trusted CAs. */
#include "util/net/ca_bundle.h"

#include "util/base/macro.h"

const char *const ca_bundle_paths[] = {
	"/etc/ssl/certs/ca-certificates.crt",   /* Debian, Ubuntu, Flatcar */
	"/etc/pki/tls/certs/ca-bundle.crt",     /* RHEL, Amazon Linux */
	"/etc/ssl/ca-bundle.pem",               /* SUSE */
	"/etc/ssl/cert.pem",                    /* Alpine */
	NULL,
};

const char *ca_bundle_find(const char *preferred)
{
	const char *given = getenv("SSL_CERT_FILE");

	if (given != NULL && given[0] != '\0')
		return given;
	if (preferred != NULL && access(preferred, R_OK) == 0)
		return preferred;
	for (const char *const *path = ca_bundle_paths; *path != NULL; path++)
		if (access(*path, R_OK) == 0)
			return *path;
	return NULL;
}
