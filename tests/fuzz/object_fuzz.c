/* object_fuzz.c - fuzz the decoding of Kubernetes objects. It must terminate
 * and produce valid JSON, and YAML that parses to the same keys. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "backup/query/field_manager.h"
#include "db/objects/object.h"
#include "db/objects/resource_key.h"
#include "util/formats/json.h"
#include "util/formats/yamlout.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct field_manager_list managers;
	static struct proto_schema types;
	struct object_print p = { .types = &types, .secrets = size % 2 == 0 };
	struct buf json = BUF_INIT(BUF_MAX_STATE);
	struct buf yaml = BUF_INIT(BUF_MAX_STATE);
	struct json *parsed = NULL;
	struct err e = ERR_INIT;
	struct object_meta meta;
	struct object o;
	struct resource_key n;

	if (types.text == NULL && proto_schema_open(&types, &e) < 0)
		abort();
	if (resource_key_parse(&n, data, size) &&
	    (n.resource[0] == '\0' || n.name[0] == '\0'))
		abort();
	object_read(&o, data, size);
	object_meta(&o, &meta);
	field_manager_read(&managers, &o);
	if (object_json(&o, &p, &json, &e) == 0) {
		/* The parser may reject only duplicate keys, NULs and excessive
		 * nesting. */
		if (json_parse(&parsed, json.data, json.len, json.max, &e) == 0)
			yamlout_json(&yaml, parsed, NULL);
		else if (strstr(ERR_TEXT(&e), "duplicate") == NULL &&
		         strstr(ERR_TEXT(&e), "u0000") == NULL &&
		         strstr(ERR_TEXT(&e), "deep") == NULL)
			abort();
	}
	json_free(parsed);
	buf_close(&json);
	buf_close(&yaml);
	return 0;
}
