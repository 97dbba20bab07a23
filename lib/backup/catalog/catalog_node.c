/* catalog_node.c - describes the node files of a snapshot. */
#include "backup/catalog/catalog_node.h"

#include "util/formats/jsonout.h"
#include "util/pack/tar_entry.h"

static void copy(char *out, size_t size, const char *text)
{
	if (snprintf(out, size, "%s", text != NULL ? text : "") >= (int)size)
		(void)memcpy(out + size - 4, "...", 4);
}

void catalog_node_read(struct catalog_node *out, const struct manifest *m)
{
	const char *name = m->files_node != NULL ? m->files_node : m->node;

	if (manifest_find_part(m, TAR_ENTRY_NAME_NODE_FILES) == NULL)
		name = NULL;
	copy(out->name, sizeof(out->name), name);
	copy(out->address, sizeof(out->address), m->files_address);
	copy(out->missing, sizeof(out->missing), m->files_missing);
}

/* The kubelet converts the host name to lower case. */
bool catalog_node_is(const struct catalog_node *n, const char *wanted)
{
	return n->name[0] != '\0' && wanted[0] != '\0' &&
	       (strcasecmp(n->name, wanted) == 0 ||
	        strcasecmp(n->address, wanted) == 0);
}

const char *catalog_node_label(const struct catalog_node *n,
                               char out[ESCAPE_MAX])
{
	char both[sizeof(*n)];

	(void)snprintf(both, sizeof(both), "%s (%s)", n->name, n->address);
	return escape_name(n->address[0] != '\0' ? both : n->name, out);
}

void catalog_node_print(const struct catalog_node *n, struct jsonout *o)
{
	if (n->name[0] == '\0') {
		jsonout_str(o, "nodeFiles", NULL);
		return;
	}
	jsonout_object(o, "nodeFiles");
	jsonout_str(o, "node", n->name);
	jsonout_str(o, "address", n->address[0] != '\0' ? n->address : NULL);
	jsonout_str(o, "missing", n->missing[0] != '\0' ? n->missing : NULL);
	jsonout_end(o);
}
