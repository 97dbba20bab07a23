/* service_addresses.c - release the addresses of a deleted Service if other
 * Services have them by now. */
#include "restore/recreate/service_addresses.h"

#include "util/formats/json_edit.h"

/* An address that the API server allocates. */
struct address {
	const char *label;              /* for messages */
	char owner[40];                 /* the path of the object that has it */
	const char *key;
	char value[64];                 /* "" if it is not set */
};

static void read_value(const struct json *service, const char *path,
                       struct address *a)
{
	const struct json *v = json_find(json_find(service, a->owner), path);
	struct err ignored = ERR_INIT;
	uint64_t port = 0;

	if (json_text(v) != NULL && strcmp(json_text(v), "None") != 0)
		STR_COPY(a->value, json_text(v));
	else if (json_opt_u64(v, "", &port, &ignored) == 0 && port != 0)
		(void)snprintf(a->value, sizeof(a->value), "%" PRIu64, port);
}

/* Read the i-th address of a Service. Returns false after the last one. */
static bool address_at(const struct json *service, size_t i, struct address *a)
{
	static const char *const fixed[][3] = {
		{ "cluster IP", "clusterIP", "clusterIP" },
		{ "cluster IP", "clusterIP", "clusterIPs[1]" },
		{ "health check node port", "healthCheckNodePort",
		  "healthCheckNodePort" },
	};
	const size_t count = COUNT(fixed);

	if (i < count) {
		*a = (struct address){
			.label = fixed[i][0], .owner = "spec",
			.key = fixed[i][1],
		};
		read_value(service, fixed[i][2], a);
		return true;
	}
	*a = (struct address){ .label = "node port", .key = "nodePort" };
	(void)snprintf(a->owner, sizeof(a->owner), "spec.ports[%zu]",
	               i - count);
	read_value(service, a->key, a);
	return json_find(service, a->owner) != NULL;
}

static void drop(struct json *service, const struct address *a)
{
	struct json *owner = json_edit_find(service, a->owner);

	json_edit_remove(owner, a->key);
	if (strcmp(a->key, "clusterIP") == 0)
		json_edit_remove(owner, "clusterIPs");
}

static void name_of(const struct json *service, char *out, size_t size)
{
	(void)snprintf(out, size, "%s/%s",
	               json_text_at(service, "metadata.namespace"),
	               json_text_at(service, "metadata.name"));
}

static void add_used(void *used, const struct json *service)
{
	struct address a;
	char name[600];

	name_of(service, name, sizeof(name));
	for (size_t i = 0; address_at(service, i, &a); i++)
		if (a.value[0] != '\0')
			strvec_set(used, a.value, "%s", name);
}

int service_addresses_adapt(struct service_addresses *a,
                            struct live_objects *now, struct json *service,
                            struct buf *notes, struct err *e)
{
	struct address one;
	char name[600];

	if (!a->loaded)
		live_objects_each_service(now, add_used, &a->used);
	a->loaded = true;
	name_of(service, name, sizeof(name));
	for (size_t i = 0; address_at(service, i, &one); i++) {
		const char *holder = strvec_get(&a->used, one.value);

		/* A Service of the same name is the old one, Terminating. */
		if (holder == NULL || strcmp(holder, name) == 0)
			continue;
		buf_printf(notes, "%s %s now belongs to Service %s; Kubernetes "
		           "allocates another\n", one.label, one.value, holder);
		drop(service, &one);
	}
	return strvec_check(&a->used, e);
}

bool service_addresses_drop_rejected(struct json *service, const char *message,
                                     struct buf *notes)
{
	struct address a;
	char field[100];

	if (strstr(message, "allocate") == NULL &&
	    strstr(message, "valid range") == NULL)
		return false;
	for (size_t i = 0; address_at(service, i, &a); i++) {
		/* This error is the only one that does not name its field. */
		if (strcmp(a.key, "healthCheckNodePort") == 0)
			(void)snprintf(field, sizeof(field),
			               "HealthCheck NodePort");
		else
			(void)snprintf(field, sizeof(field), "%s.%s", a.owner,
			               a.key);
		if (a.value[0] == '\0' || strstr(message, field) == NULL)
			continue;
		buf_printf(notes, "%s %s is not available; Kubernetes "
		           "allocates another\n", a.label, a.value);
		drop(service, &a);
		return true;
	}
	return false;
}

void service_addresses_clear(struct service_addresses *a)
{
	strvec_clear(&a->used);
	a->loaded = false;
}
