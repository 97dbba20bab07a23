/* doc_hint.c - locates the installed emergency runbook. */
#include "util/base/doc_hint.h"

#define PAGE "runbook.md"

const char *doc_hint_path(char out[PATH_MAX])
{
	/* The locations after `make install` and in the source tree. */
	static const char *const locations[] = {
		"../share/doc/lifeboat/" PAGE, "../docs/" PAGE,
	};
	char self[PATH_MAX], path[PATH_MAX + 64];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char *slash;

	self[n < 0 ? 0 : n] = '\0';
	slash = strrchr(self, '/');
	for (size_t i = 0; slash != NULL && i < COUNT(locations); i++) {
		slash[1] = '\0';
		(void)snprintf(path, sizeof(path), "%s%s", self, locations[i]);
		if (realpath(path, out) != NULL)
			return out;
	}
	return PAGE " in the Lifeboat manual";
}

int doc_hint_add(struct err *e)
{
	if (!err_is_tls(e->detail))
		return err_hint(e, "if etcd is down, see %s", SHOWN_RUNBOOK());
	/* A TLS failure shows that etcd is running, so do not refer to the
	 * runbook. Keep the error's own hint if it has one. */
	if (err_has_hint(e))
		return -1;
	return err_hint(e, "check the endpoints, CA, client certificate and "
	                "key");
}
