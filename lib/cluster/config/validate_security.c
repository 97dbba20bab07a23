/* validate_security.c - warnings about insecure settings. */
#include "cluster/config/validate_security.h"

#include <string.h>
#include <strings.h>

#include "cluster/config/object_store.h"

static void warn(struct diag *notes, const struct yaml_node *at,
                 const char *path, const char *text)
{
	diag_add(notes, DIAG_WARNING, at == NULL ? 0 : at->line,
	         at == NULL ? 0 : at->column, path, "%s", text);
}

/* A snapshot contains the cluster's private keys as well as its data. */
static void check_copies(const struct config *c, struct diag *notes)
{
	static const char key[] = "services.etcd.recipients";
	const struct yaml_node *recipients = config_find(c, key);
	const struct object_store s = object_store_of(c);

	if (s.bucket_name[0] != '\0' &&
	    (s.access_key[0] != '\0' || s.machine_role) &&
	    (recipients == NULL || recipients->first == NULL))
		warn(notes, config_find(c, OBJECT_STORE_KEY), OBJECT_STORE_KEY,
		     "snapshots in this bucket contain the cluster's private "
		     "keys and are not encrypted: set "
		     "services.etcd.recipients");
}

static void check_includes(const struct config *c, struct diag *notes)
{
	static const char key[] = "addons_include";
	const struct yaml_node *list = config_find(c, key);

	for (const struct yaml_node *n = list == NULL ? NULL : list->first;
	     n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR &&
		    strncasecmp(n->text, "http://", 7) == 0)
			warn(notes, n, key, "a man-in-the-middle could modify "
			     "this manifest: use https:// or a local file");
}

void validate_security(const struct config *c, struct diag *notes)
{
	static const char mode[] = "authorization.mode";

	if (strcmp(config_text(c, mode), "none") == 0)
		warn(notes, config_find(c, mode), mode, "'none' gives every "
		     "pod and kubelet full access to the cluster");
	check_includes(c, notes);
	check_copies(c, notes);
}

static bool has(const struct yaml_node *map, const char *key)
{
	return config_text_in(map, key, "")[0] != '\0';
}

bool validate_security_has_secret(const struct config *c)
{
	const struct yaml_node *n = config_find(c, "private_registries");

	for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next)
		if (has(n, "password"))
			return true;
	for (size_t i = 0; i < c->count; i++)
		if (has(c->nodes[i].at, "ssh_key"))
			return true;
	return config_text(c, "bastion_host.ssh_key")[0] != '\0' ||
	       object_store_of(c).proxy_password[0] != '\0' ||
	       object_store_of(c).secret_key[0] != '\0';
}
