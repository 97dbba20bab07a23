/* state_nodes.c - the list of current and former nodes in the state file. */
#include "cluster/certs/state_nodes.h"

#include "util/base/array.h"

static struct state_node *find(const struct state_nodes *s, const char *name)
{
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i].name, name) == 0)
			return &s->list[i];
	return NULL;
}

const struct state_node *state_nodes_find(const struct state_nodes *s,
                                          const char *name)
{
	return find(s, name);
}

const struct state_node *state_nodes_at(const struct state_nodes *s,
                                        const char *address)
{
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i].address, address) == 0)
			return &s->list[i];
	return NULL;
}

/* Add a node, or replace the one with the same name. */
static int set_node(struct state_nodes *s, const struct state_node *n,
                    struct err *e)
{
	struct state_node *to = find(s, n->name);

	if (to == NULL) {
		if (ARRAY_RESERVE(s->list, s->count, s->room, e) < 0)
			return -1;
		to = &s->list[s->count++];
	}
	*to = *n;
	return 0;
}

void state_nodes_clear(struct state_nodes *s)
{
	free(s->list);
	*s = (struct state_nodes)STATE_NODES_INIT;
}

static void copy_text(const struct json *j, const char *key,
                      const char *missing, char *out, size_t size)
{
	const char *text = json_text(json_member(j, key));

	(void)snprintf(out, size, "%s", text == NULL || text[0] == '\0'
	               ? missing : text);
}

static void read_one(const struct json *j, struct state_node *n)
{
	const struct json *roles = json_member(j, "role");

	*n = (struct state_node){ .roles = 0 };
	copy_text(j, "address", "", n->address, sizeof(n->address));
	copy_text(j, "internalAddress", n->address, n->internal,
	          sizeof(n->internal));
	copy_text(j, "hostnameOverride", n->address, n->name, sizeof(n->name));
	for (char *c = n->name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	copy_text(j, "user", "", n->user, sizeof(n->user));
	copy_text(j, "port", "", n->port, sizeof(n->port));
	for (size_t i = 0; i < json_count(roles); i++)
		n->roles |= config_role(json_text_at(json_item(roles, i), ""));
}

int state_nodes_read(struct state_nodes *s, const struct json *list,
                     struct err *e)
{
	struct state_node n;

	s->known |= list != NULL;
	for (size_t i = 0; i < json_count(list); i++) {
		read_one(json_item(list, i), &n);
		if (n.address[0] != '\0' && set_node(s, &n, e) < 0)
			return -1;
	}
	return 0;
}

void state_nodes_put_roles(struct jsonout *o, const char *key, unsigned roles)
{
	jsonout_list(o, key);
	for (unsigned r = 0; r < CONFIG_ROLES; r++)
		if ((roles & 1U << r) != 0)
			jsonout_str(o, NULL, config_role_word(r));
	jsonout_end(o);
}

void state_nodes_print(const struct state_nodes *s, struct jsonout *o)
{
	jsonout_list(o, "nodes");
	for (size_t i = 0; i < s->count; i++) {
		const struct state_node *n = &s->list[i];

		jsonout_object(o, NULL);
		jsonout_str(o, "hostnameOverride", n->name);
		jsonout_str(o, "address", n->address);
		jsonout_str(o, "internalAddress", n->internal);
		jsonout_str(o, "user", n->user);
		jsonout_str(o, "port", n->port);
		state_nodes_put_roles(o, "role", n->roles);
		jsonout_end(o);
	}
	jsonout_end(o);
}

/* RKE records its default user and port if cluster.yml sets none. */
static bool is_same(const struct state_node *old, const struct state_node *n)
{
	return strcmp(old->address, n->address) == 0 &&
	       strcmp(old->internal, n->internal) == 0 &&
	       old->roles == n->roles &&
	       (n->user[0] == '\0' || strcmp(old->user, n->user) == 0) &&
	       (n->port[0] == '\0' || strcmp(old->port, n->port) == 0);
}

int state_nodes_update(struct state_nodes *s, const struct config *c,
                       bool *out_changed, struct err *e)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct config_node *node = &c->nodes[i];
		const struct state_node *old = find(s, node->name);
		struct state_node n = { .roles = node->roles };

		STR_COPY(n.name, node->name);
		STR_COPY(n.address, node->address);
		STR_COPY(n.internal, node->internal);
		STR_COPY(n.user, node->user);
		STR_COPY(n.port, node->port == NULL ? "" : node->port);
		if (old != NULL && is_same(old, &n))
			continue;
		if (set_node(s, &n, e) < 0)
			return -1;
		*out_changed = true;
	}
	return 0;
}
