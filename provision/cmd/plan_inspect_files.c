/* plan_inspect_files.c - read the saved `docker inspect` output that `cluster
 * plan --running` names, and match each file to a node. */
#include "provision/cmd/plan_inspect_files.h"

#include <dirent.h>

#include "util/base/str.h"
#include "util/files/file.h"

enum { PATH_SIZE = 4096, NO_NODE = -1 };

/* Return the value of "--NAME=VALUE" in a container's command line, or NULL. */
static const char *flag(const struct observed *r, const char *container,
                        const char *start)
{
	const struct observed_container *c = observed_find(r, container);
	size_t n = strlen(start);

	for (size_t i = 0; c != NULL && i < c->entrypoint.count; i++)
		if (strncmp(c->entrypoint.list[i], start, n) == 0)
			return c->entrypoint.list[i] + n;
	for (size_t i = 0; c != NULL && i < c->args.count; i++)
		if (strncmp(c->args.list[i], start, n) == 0)
			return c->args.list[i] + n;
	return NULL;
}

static int find_node(const struct config *c, const char *name)
{
	for (size_t i = 0; i < c->count; i++)
		if (strcasecmp(name, c->nodes[i].name) == 0 ||
		    strcmp(name, c->nodes[i].address) == 0 ||
		    strcmp(name, c->nodes[i].internal) == 0)
			return (int)i;
	return NO_NODE;
}

/* Identify the node by its containers' flags. Its name or address may have
 * changed in cluster.yml, so use the first flag that still matches. */
static int guess_node(const struct config *c, const struct observed *r)
{
	static const struct {
		const char *container, *start;
	} signs[] = {
		{ "kubelet", "--hostname-override=" },
		{ "kube-proxy", "--hostname-override=" },
		{ "etcd", "--name=etcd-" },
		{ "etcd", "--initial-advertise-peer-urls=https://" },
		{ "kube-apiserver", "--advertise-address=" },
		{ "kubelet", "--node-ip=" },
	};
	static const char *const parts[] = { "kubelet", "etcd" };
	int node = NO_NODE;

	for (size_t i = 0; i < COUNT(signs); i++) {
		const char *value = flag(r, signs[i].container, signs[i].start);
		char name[256];

		if (value == NULL)
			continue;
		STR_COPY(name, value);
		if (strstr(signs[i].start, "urls") != NULL &&
		    strrchr(name, ':') != NULL)
			*strrchr(name, ':') = '\0';
		node = find_node(c, name);
		if (node != NO_NODE)
			return node;
	}
	/* A container on the host network has the host's name. */
	for (int i = 0; i < 2 && node == NO_NODE; i++) {
		const struct observed_container *p = observed_find(r, parts[i]);

		if (p != NULL)
			node = find_node(c, p->hostname);
	}
	return node;
}

static int refuse_unknown(const char *file, const struct observed *r,
                          struct err *e)
{
	const char *name = flag(r, "kubelet", "--hostname-override=");

	if (name != NULL)
		(void)err_set(e, ERR_USAGE, "'%s' describes the node '%.80s', "
		              "which is not in cluster.yml", file, name);
	else
		(void)err_set(e, ERR_USAGE,
		              "cannot determine which node '%s' describes",
		              file);
	return err_hint(e, "specify the node: --running ADDRESS=%s", file);
}

/* Read the containers of `node`, or of the node that they identify. */
static int read_host(struct plan_host *hosts, const struct config *c, int node,
                     const char *file, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(OBSERVED_TEXT_MAX);
	AUTO(observed_clear) struct observed r = OBSERVED_INIT;

	if (file_read(file, &text, e) < 0)
		return -1;
	if (observed_read(&r, text.data, text.len, e) < 0)
		return err_wrap(e, "'%s'", file);
	if (node == NO_NODE)
		node = guess_node(c, &r);
	if (node == NO_NODE)
		return refuse_unknown(file, &r, e);
	if (hosts[node].file != NULL)
		return err_set(e, ERR_USAGE,
		               "'%s' and '%s' both describe the node %s",
		               hosts[node].file, file, c->nodes[node].address);
	hosts[node].file = strdup(file);
	if (hosts[node].file == NULL)
		return err_nomem(e);
	hosts[node].running = r;
	r = (struct observed)OBSERVED_INIT;
	return 0;
}

static int is_json(const struct dirent *d)
{
	return d->d_name[0] != '.' && str_has_suffix(d->d_name, ".json");
}

static int read_dir(struct plan_host *hosts, const struct config *c,
                    const char *dir, struct err *e)
{
	AUTO_FREE struct dirent **list = NULL;
	int n = scandir(dir, &list, is_json, alphasort), rc = 0;
	char path[PATH_SIZE + 257];

	if (n < 0)
		return err_sys(e, "cannot read '%s'", dir);
	if (n == 0)
		rc = err_set(e, ERR_MISSING, "'%s' contains no .json files",
		             dir);
	for (int i = 0; i < n; i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", dir,
		               list[i]->d_name);
		if (rc == 0)
			rc = read_host(hosts, c, NO_NODE, path, e);
		free(list[i]);
	}
	return rc;
}

/* Read one item: "FILE", "DIRECTORY" or "ADDRESS=FILE". */
static int read_item(struct plan_host *hosts, const struct config *c,
                     char *item, struct err *e)
{
	char *equals = strchr(item, '=');
	int node = NO_NODE, rc;
	struct stat st;

	if (equals != NULL) {
		*equals = '\0';
		node = find_node(c, item);
		if (node == NO_NODE)
			*equals = '=';
		else
			item = equals + 1;
	}
	if (node == NO_NODE && stat(item, &st) == 0 && S_ISDIR(st.st_mode))
		return read_dir(hosts, c, item, e);
	rc = read_host(hosts, c, node, item, e);
	if (rc < 0 && e->kind == ERR_MISSING && equals != NULL &&
	    node == NO_NODE)
		return err_hint(e, "'%.*s' is not a node in cluster.yml",
		                (int)(equals - item), item);
	return rc;
}

int plan_inspect_files_read(const char *list, const struct config *c,
                            struct plan_host **out, struct err *e)
{
	char path[PATH_SIZE];
	const char *item;
	size_t len;
	int rc = 0, items = 0;

	*out = calloc(c->count + 1, sizeof(**out));
	if (*out == NULL)
		return err_nomem(e);
	for (; rc == 0 && str_list_next(&list, ",", &item, &len); items++) {
		(void)snprintf(path, sizeof(path), "%.*s", (int)len, item);
		rc = read_item(*out, c, path, e);
	}
	if (rc == 0 && items == 0)
		return err_set(e, ERR_USAGE, "--running requires a file");
	return rc;
}

size_t
plan_inspect_files_parts(const struct plan_host *hosts, const struct config *c,
                         struct observed_container out[K8S_RELEASE_PARTS])
{
	size_t count = 0;

	for (size_t i = 0; i < K8S_RELEASE_PARTS; i++) {
		const struct observed_container *found = NULL;

		for (size_t k = 0; hosts != NULL && found == NULL &&
		     k < c->count; k++)
			found = observed_find(&hosts[k].running,
			                      k8s_release_parts[i]);
		if (found != NULL)
			out[count++] = *found;
	}
	return count;
}

void plan_inspect_files_clear(struct plan_host *hosts, const struct config *c)
{
	for (size_t i = 0; hosts != NULL && i < c->count; i++) {
		free(hosts[i].file);
		observed_clear(&hosts[i].running);
	}
	free(hosts);
}
