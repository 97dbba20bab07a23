/* object_store.c - merge s3backupconfig with its command-line overrides. */
#include "cluster/config/object_store.h"

#include "cluster/config/type_check.h"

static const char *text_of(const struct config *c, const char *key)
{
	const char *text = config_text_in(config_find(c, OBJECT_STORE_KEY), key,
	                                  "");

	return c->store == NULL ? text
	       : config_text_in(yaml_root(c->store), key, text);
}

static bool is_on(const struct config *c, const char *key)
{
	const struct yaml_node *n = yaml_get(config_find(c, OBJECT_STORE_KEY),
	                                     key);
	bool on = false;

	return n != NULL && type_check_bool(n, &on) && on;
}

struct object_store object_store_of(const struct config *c)
{
	return (struct object_store){
#define X(name) .name = text_of(c, #name),
		OBJECT_STORE_TEXTS(X)
#undef X
#define X(name) .name = is_on(c, #name),
		OBJECT_STORE_SWITCHES(X)
#undef X
	};
}

struct proxy object_store_proxy(const struct object_store *s)
{
	return (struct proxy){
		.url = s->proxy[0] ? s->proxy : NULL, .is_optional = true,
		.password = s->proxy_password[0] ? s->proxy_password : NULL,
	};
}
