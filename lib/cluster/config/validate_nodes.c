/* validate_nodes.c - check the addresses, names and roles of the nodes. */
#include "cluster/config/validate_parts.h"

#include "util/base/shown.h"

struct validator {
	const struct config *c;
	struct diag *notes;
};

/* Add an error about node `i`, at the position of its `key`. */
__attribute__((format(printf, 4, 5)))
static void report(const struct validator *j, size_t i, const char *key,
                   const char *fmt, ...)
{
	const struct yaml_node *node = j->c->nodes[i].at;
	const struct yaml_node *n = yaml_get(node, key);
	char path[DIAG_PATH];
	va_list ap;

	(void)snprintf(path, sizeof(path), "nodes[%zu].%s", i, key);
	va_start(ap, fmt);
	diag_addv(j->notes, DIAG_ERROR, n == NULL ? node : n, path, fmt, ap);
	va_end(ap);
}

/* Detect template placeholders: "<IP of node 1>", "{{ address }}",
 * "$ADDRESS". */
static bool is_placeholder(const char *text)
{
	return text[strcspn(text, "<>${}")] != '\0';
}

/* Check for a valid node name (RFC 1123). An IPv4 address qualifies. */
static bool is_name(const char *s)
{
	size_t len = strlen(s), label = 0;

	if (len == 0 || len > 253)
		return false;
	for (size_t i = 0; i <= len; i++) {
		bool alnum = (s[i] >= 'a' && s[i] <= 'z') ||
		             (s[i] >= '0' && s[i] <= '9');

		if (s[i] == '.' || s[i] == '\0') {
			if (label == 0 || s[i - 1] == '-')
				return false;
			label = 0;
		} else if (alnum || (s[i] == '-' && label > 0)) {
			label++;
		} else {
			return false;
		}
	}
	return true;
}

static void check_roles(const struct validator *j, size_t i)
{
	const struct yaml_node *list = yaml_get(j->c->nodes[i].at, "role");

	if (list == NULL || list->kind != YAML_LIST || list->first == NULL) {
		/* type_check_run() has reported any other type. */
		if (list == NULL || yaml_is_null(list) ||
		    list->kind == YAML_LIST)
			report(j, i, "role", "a role is required: "
			       "etcd, controlplane or worker");
		return;
	}
	for (const struct yaml_node *r = list->first; r != NULL; r = r->next)
		if (r->kind == YAML_SCALAR && config_role(r->text) == 0)
			report(j, i, "role", "invalid role "
			       "'%.40s': expected etcd, controlplane or worker",
			       r->text);
}

/* The address that other nodes use goes into URLs and configuration files.
 * A separate address for SSH may be any alias that ssh accepts. */
static void check_internal(const struct validator *j, size_t i, const char *key)
{
	const char *address = j->c->nodes[i].internal;

	if (!config_is_host(address) || address[0] == '-')
		report(j, i, key, "invalid address '%.60s': "
		       "expected an IP address or a DNS name",
		       SHOWN_NAME(address));
}

static void check_node(const struct validator *j, size_t i)
{
	const struct config_node *n = &j->c->nodes[i];
	char *end;
	unsigned long port = strtoul(n->port != NULL ? n->port : "22", &end,
	                             10);

	if (n->address[0] == '\0')
		report(j, i, "address", "the address is missing");
	else if (is_placeholder(n->address))
		report(j, i, "address", "'%.60s' is a placeholder: "
		       "replace it with the node's address",
		       SHOWN_NAME(n->address));
	else if (!is_name(n->name))
		report(j, i, yaml_get(n->at, "hostname_override") == NULL
		       ? "address" : "hostname_override",
		       "invalid node name '%.60s': use only letters, digits, "
		       "'-' and '.'", SHOWN_NAME(n->name));
	else if (strcmp(n->internal, n->address) == 0)
		check_internal(j, i, "address");
	if (strcmp(n->internal, n->address) != 0)
		check_internal(j, i, "internal_address");
	if (n->user[0] == '\0')
		report(j, i, "user", "the SSH user is missing");
	if (*end != '\0' || port == 0 || port > 65535)
		report(j, i, "port",
		       "invalid port: expected a number from 1 to 65535");
	check_roles(j, i);
}

struct entry {
	const char *text;
	size_t node;
};

static int by_text(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	int d = strcmp(x->text, y->text);

	if (d != 0)
		return d;
	return x->node < y->node ? -1 : x->node > y->node;
}

/* Addresses and names must be unique, or two nodes would be the same host. */
static void check_unique(const struct validator *j, struct entry *all, int what)
{
	static const char *const keys[] = {
		"address", "hostname_override", "internal_address",
	};
	const char *key = keys[what];

	for (size_t i = 0; i < j->c->count; i++) {
		const struct config_node *n = &j->c->nodes[i];
		const char *texts[] = { n->address, n->name, n->internal };

		all[i] = (struct entry){ texts[what], i };
	}
	qsort(all, j->c->count, sizeof(*all), by_text);
	for (size_t i = 1; i < j->c->count; i++) {
		const struct config_node *n = &j->c->nodes[all[i].node];

		if (strcmp(all[i - 1].text, all[i].text) != 0 ||
		    all[i].text[0] == '\0' || is_placeholder(all[i].text))
			continue;
		/* A value that defaults to the address was already reported. */
		if (what > 0 && yaml_get(n->at, key) == NULL)
			continue;
		report(j, all[i].node, key,
		       "%.60s is already used by nodes[%zu]",
		       all[i].text, all[i - 1].node);
	}
}

void validate_nodes(const struct config *c, struct diag *notes)
{
	const struct validator j = { .c = c, .notes = notes };
	AUTO_FREE struct entry *all = calloc(c->count + 1, sizeof(*all));

	for (size_t i = 0; i < c->count; i++)
		check_node(&j, i);
	if (all == NULL)
		notes->no_memory = true;
	for (int i = 0; all != NULL && i < 3; i++)
		check_unique(&j, all, i);
	if (c->count == 0)
		diag_add(notes, DIAG_ERROR, 0, 0, "nodes",
		         "no nodes are defined");
	else if (config_count(c, CONFIG_CONTROL) == 0)
		diag_add(notes, DIAG_ERROR, 0, 0, "nodes",
		         "no node has the controlplane role");
	else if (config_count(c, CONFIG_WORKER) == 0)
		diag_add(notes, DIAG_WARNING, 0, 0, "nodes", "no node has the "
		         "worker role: only system pods will run");
}
