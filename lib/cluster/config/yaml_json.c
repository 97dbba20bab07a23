/* yaml_json.c - print YAML nodes as JSON. */
#include "cluster/config/yaml_json.h"

#include "cluster/config/type_check.h"

/* Use 17 digits only if 15 do not reproduce the number. */
static void print_fraction(double v, char out[32])
{
	(void)snprintf(out, 32, "%.15g", v);
	if (strtod(out, NULL) != v)
		(void)snprintf(out, 32, "%.17g", v);
}

void yaml_json_put(struct jsonout *o, const char *key,
                   const struct yaml_node *n)
{
	char text[32];
	double fraction;
	long long number;
	bool yes;

	if (n->kind != YAML_SCALAR) {
		if (n->kind == YAML_LIST)
			jsonout_list(o, key);
		else
			jsonout_object(o, key);
		for (const struct yaml_node *i = n->first; i != NULL;
		     i = i->next)
			yaml_json_put(o, i->key, i);
		jsonout_end(o);
	} else if (yaml_is_null(n)) {
		jsonout_str(o, key, NULL);
	} else if (type_check_bool(n, &yes)) {
		jsonout_bool(o, key, yes);
	} else if (type_check_whole(n, &number)) {
		jsonout_i64(o, key, number);
	} else if (type_check_fraction(n, &fraction)) {
		print_fraction(fraction, text);
		jsonout_raw(o, key, text);
	} else {
		jsonout_str(o, key, n->text);
	}
}

void yaml_json_put_fields(struct jsonout *o, const struct yaml_node *map)
{
	for (const struct yaml_node *n = map == NULL ? NULL : map->first;
	     n != NULL; n = n->next)
		if (n->key != NULL && strcmp(n->key, "apiVersion") != 0 &&
		    strcmp(n->key, "kind") != 0)
			yaml_json_put(o, n->key, n);
}

void yaml_json_print(const struct yaml_node *n, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	yaml_json_put(&o, NULL, n);
}
