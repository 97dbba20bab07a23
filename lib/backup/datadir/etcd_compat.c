/* etcd_compat.c - check that an etcd version can start from restored data. */
#include "backup/datadir/etcd_compat.h"

/* The range of etcd versions that restores were tested with. */
enum { OLDEST = 304, NEWEST = 307 };

/* Return major * 100 + minor for "3.5" or "3.5.16", or 0 if `text` is
 * invalid. */
static unsigned parse(const char *text)
{
	unsigned major, minor, patch;
	char rest;
	int n = sscanf(text, "%2u.%2u.%4u%c", &major, &minor, &patch, &rest);

	if (n == 3)
		return major * 100 + minor;
	n = sscanf(text, "%2u.%2u%c", &major, &minor, &rest);
	return n == 2 ? major * 100 + minor : 0;
}

int etcd_compat_check(const char *storage, const char *cluster,
                      const char *server, char *text, struct err *e)
{
	unsigned from = parse(storage), to;

	if (storage[0] != '\0' && (from == 0 || from > NEWEST))
		return err_set(e, ERR_REFUSED, "unsupported storage version "
		               "'%s': the newest supported version is 3.%d",
		               storage, NEWEST % 100);
	if (server == NULL)
		return 0;
	to = parse(server);
	if (to == 0)
		return err_set(e, ERR_USAGE, "invalid etcd version '%s' "
		               "(examples: 3.5, 3.5.16)", server);
	if (to < OLDEST)
		return err_set(e, ERR_REFUSED, "etcd %s cannot start from a "
		               "restored data directory; use 3.%d or later",
		               server,
		               OLDEST % 100);
	if (from == 0)
		from = parse(cluster);
	if (from > to)
		(void)snprintf(text, ETCD_COMPAT_TEXT,
		               "the snapshot is from etcd %u.%u, and the "
		               "server is older (%s): it will start, but etcd "
		               "does not support this downgrade",
		               from / 100, from % 100, server);
	else if (to > NEWEST)
		(void)snprintf(text, ETCD_COMPAT_TEXT,
		               "etcd %s is newer than any version that "
		               "Lifeboat was tested with",
		               server);
	return 0;
}
