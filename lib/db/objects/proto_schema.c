/* proto_schema.c - loads and searches the built-in Kubernetes type table. */
#include "db/objects/proto_schema.h"

#include "util/base/embed.h"

EMBED_FILE(types_table, "share/kubernetes/types.tsv");
EMBED_FILE(types_dropped, "share/kubernetes/dropped.tsv");

enum { NAME_SIZE = 200 };

static int allocate(struct proto_schema *t, struct err *e)
{
	size_t messages = 0, fields = 0;

	t->text = strdup(types_table);
	for (const char *at = t->text; at != NULL && *at != '\0';
	     at = strchr(at, '\n') + 1)
		*(*at == '\t' ? &fields : &messages) += 1;
	t->messages = calloc(messages + 1, sizeof(*t->messages));
	t->fields = calloc(fields + 1, sizeof(*t->fields));
	return t->text == NULL || t->messages == NULL || t->fields == NULL
	       ? err_nomem(e) : 0;
}

static enum proto_schema_kind kind_of(const char *type)
{
	static const char *const names[] = {
		"string", "int", "bool", "bytes", "double",
	};

	for (unsigned i = 0; i < PROTO_SCHEMA_MESSAGE; i++)
		if (strcmp(type, names[i]) == 0)
			return (enum proto_schema_kind)i;
	return PROTO_SCHEMA_MESSAGE;
}

/* "NUMBER<tab>NAME<tab>TYPE<tab>FLAGS" */
static void read_field(struct proto_schema *t, char *line, const char **type)
{
	struct proto_schema_field *f = &t->fields[t->n_fields++];
	const char *flags;

	f->number = (uint32_t)strtoul(strsep(&line, "\t"), NULL, 10);
	f->name = strsep(&line, "\t");
	*type = strsep(&line, "\t");
	flags = strsep(&line, "\t");
	f->kind = kind_of(*type);
	f->list = strchr(flags, 'r') != NULL;
	f->map = strchr(flags, 'm') != NULL;
	f->omit_empty = strchr(flags, 'o') != NULL;
	f->pointer = strchr(flags, 'p') != NULL;
	f->inlined = strchr(flags, 'i') != NULL;
}

static void read_lines(struct proto_schema *t, const char **types)
{
	char *next = t->text, *line;

	while ((line = strsep(&next, "\n")) != NULL && line[0] != '\0') {
		if (line[0] == '\t') {
			read_field(t, line + 1, &types[t->n_fields]);
			t->messages[t->count - 1].count++;
			continue;
		}
		t->messages[t->count++] = (struct proto_schema_message){
			.name = line, .fields = t->fields + t->n_fields,
		};
	}
}

static int by_name(const void *name, const void *message)
{
	return strcmp(name,
	              ((const struct proto_schema_message *)message)->name);
}

/* Find a message by a name such as "apps/v1.Deployment", or return NULL. */
static const struct proto_schema_message *find_message(
	const struct proto_schema *t, const char *name)
{
	return bsearch(name, t->messages, t->count, sizeof(*t->messages),
	               by_name);
}

int proto_schema_open(struct proto_schema *t, struct err *e)
{
	AUTO_FREE const char **types = NULL;

	*t = (struct proto_schema)PROTO_SCHEMA_INIT;
	if (allocate(t, e) < 0)
		return -1;
	types = calloc(strlen(types_table) / 8, sizeof(*types));
	if (types == NULL)
		return err_nomem(e);
	read_lines(t, types);
	for (size_t i = 0; i < t->n_fields; i++)
		if (t->fields[i].kind == PROTO_SCHEMA_MESSAGE)
			t->fields[i].message = find_message(t, types[i]);
	return 0;
}

void proto_schema_close(struct proto_schema *t)
{
	free(t->text);
	free(t->messages);
	free(t->fields);
	*t = (struct proto_schema)PROTO_SCHEMA_INIT;
}

/* Build a message name such as "apps/v1.Deployment". The API version
 * "rbac.authorization.k8s.io/v1" maps to rbac/v1, and "v1" to core/v1. The
 * types that all groups share are in meta/v1 instead. */
static void name_of(const char *api_version, const char *kind,
                    char out[NAME_SIZE])
{
	const char *slash = strchr(api_version, '/');
	int group = slash == NULL ? 0 : (int)strcspn(api_version, "./");

	if (strncmp(api_version, "internal.apiserver.", 19) == 0)
		(void)snprintf(out, NAME_SIZE, "apiserverinternal%s.%s",
		               slash == NULL ? "" : slash, kind);
	else if (slash == NULL)
		(void)snprintf(out, NAME_SIZE, "core/%s.%s", api_version, kind);
	else
		(void)snprintf(out, NAME_SIZE, "%.*s%s.%s", group, api_version,
		               slash, kind);
}

unsigned proto_schema_dropped_in(const char *api_version, const char *kind)
{
	char name[NAME_SIZE];
	size_t len;

	name_of(api_version, kind, name);
	len = strlen(name);
	for (const char *at = types_dropped; *at != '\0';
	     at = strchr(at, '\n') + 1)
		if (strncmp(at, name, len) == 0 && at[len] == '\t')
			return (unsigned)strtoul(at + len, NULL, 10);
	return 0;
}

const struct proto_schema_message *proto_schema_of_kind(
	const struct proto_schema *t, const char *api_version, const char *kind)
{
	const char *slash = strchr(api_version, '/');
	const struct proto_schema_message *m;
	char name[NAME_SIZE];

	name_of(api_version, kind, name);
	m = find_message(t, name);
	if (m != NULL || slash != NULL)
		return m;
	(void)snprintf(name, sizeof(name), "meta/%s.%s", api_version, kind);
	return find_message(t, name);
}

const struct proto_schema_field *proto_schema_field(
	const struct proto_schema_message *m, uint32_t number)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->fields[i].number == number)
			return &m->fields[i];
	return NULL;
}
