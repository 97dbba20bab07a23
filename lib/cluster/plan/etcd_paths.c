/* etcd_paths.c - derive an etcd member's host paths from its container. */
#include "cluster/plan/etcd_paths.h"

/* Find "--name=x", "-name=x" or "--name" "x", or else the variable
 * ETCD_NAME. */
static const char *find(const struct strvec *args, const struct strvec *env,
                        const char *flag)
{
	char variable[64] = "ETCD_";
	size_t len = strlen(flag);

	for (size_t i = args->count; i > 0; i--) {
		const char *a = args->list[i - 1];

		a += a[0] == '-' ? 1 + (a[1] == '-') : 0;
		if (a == args->list[i - 1] || strncmp(a, flag, len) != 0)
			continue;
		if (a[len] == '=')
			return a + len + 1;
		if (a[len] == '\0' && i < args->count)
			return args->list[i];
	}
	for (size_t i = 0; i <= len; i++)
		variable[5 + i] = (char)(flag[i] == '-' ? '_'
		                         : toupper((unsigned char)flag[i]));
	return strvec_get(env, variable);
}

/* Translate a container path to a host path, using the most specific bind
 * ("FROM:TO" or "FROM:TO:z"). */
static int to_host(const struct strvec *binds, const char *path,
                   char out[ETCD_PATHS_PATH], struct err *e)
{
	size_t best = 0;

	for (size_t i = 0; i < binds->count; i++) {
		const char *from = binds->list[i], *to = strchr(from, ':');
		size_t n;

		if (to == NULL)
			continue;
		n = strcspn(to + 1, ":");
		while (n > 0 && to[n] == '/')
			n--;                    /* "/data/" is "/data" */
		if (n < best || strncmp(path, to + 1, n) != 0 ||
		    (path[n] != '/' && path[n] != '\0'))
			continue;
		best = n;
		(void)snprintf(out, ETCD_PATHS_PATH, "%.*s%s",
		               (int)(to - from), from, path + n);
	}
	if (best == 0)
		return err_set(e, ERR_REFUSED, "etcd stores '%s' inside its "
		               "container, not on the host", path);
	for (size_t n = strlen(out); n > 1 && out[n - 1] == '/'; n--)
		out[n - 1] = '\0';
	return 0;
}

static int missing_flag(const char *flag, struct err *e)
{
	return err_set(e, ERR_REFUSED, "etcd was started without --%s", flag);
}

int etcd_paths_read(struct etcd_paths *out, const struct strvec *args,
                    const struct strvec *env, const struct strvec *binds,
                    struct err *e)
{
	const char *name = find(args, env, "name");
	const char *urls = find(args, env, "initial-advertise-peer-urls");
	const char *data = find(args, env, "data-dir");
	const char *wal = find(args, env, "wal-dir");

	if (name == NULL)
		return missing_flag("name", e);
	if (data == NULL)
		return missing_flag("data-dir", e);
	if (urls == NULL)
		return missing_flag("initial-advertise-peer-urls", e);
	STR_COPY(out->name, name);
	STR_COPY(out->peer_urls, urls);
	out->wal[0] = '\0';
	if (to_host(binds, data, out->data, e) < 0)
		return -1;
	return wal == NULL || wal[0] == '\0' ? 0
	       : to_host(binds, wal, out->wal, e);
}

int etcd_paths_planned(struct etcd_paths *out, const struct config *c,
                       const struct k8s_release *k, size_t node, struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct desired_container *etcd;
	int rc = desired_node(c, k, node, &d, e);

	(void)snprintf(out->data, sizeof(out->data), "%.200s/var/lib/etcd",
	               config_prefix(c));
	etcd = rc == 0 ? desired_find(&d, "etcd") : NULL;
	if (etcd != NULL)
		rc = etcd_paths_read(out, &etcd->args, &etcd->env,
		                     &etcd->binds, e);
	return rc;
}
