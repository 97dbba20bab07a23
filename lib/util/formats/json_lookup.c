/* json_lookup.c - lookups in JSON that return a default instead of an error. */
#include "util/formats/json_lookup.h"

bool json_lookup_flag(const struct json *j, const char *path)
{
	struct err ignored = ERR_INIT;
	bool flag = false;

	return json_get_bool(j, path, &flag, &ignored) == 0 && flag;
}

int64_t json_lookup_number(const struct json *j, const char *path,
                           int64_t missing)
{
	struct err ignored = ERR_INIT;
	int64_t n = 0;

	return json_get_i64(j, path, &n, &ignored) == 0 ? n : missing;
}

const struct json *json_lookup_item(const struct json *list, const char *path,
                                    const char *text)
{
	for (size_t i = 0; i < json_count(list); i++)
		if (json_is_text(json_item(list, i), path, text))
			return json_item(list, i);
	return NULL;
}
