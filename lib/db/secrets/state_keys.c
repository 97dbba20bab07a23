/* state_keys.c - finds the EncryptionConfiguration in a cluster state file. */
#include "db/secrets/state_keys.h"

#include "util/base/base64.h"
#include "util/files/file.h"
#include "util/formats/json.h"

/* Find the newest of the nodes' own configurations, in base64. */
static int find_custom(const struct json *nodes, const char **out,
                       struct err *e)
{
	uint64_t newest = 0, generation;

	for (size_t i = 0; i < json_count(nodes); i++) {
		const struct json *f, *files = json_member(json_item(nodes, i),
		                                           "files");

		for (size_t k = 0; (f = json_item(files, k)) != NULL; k++) {
			if (json_get_u64(f, "generation", &generation, e) < 0)
				return -1;
			if (!json_is_text(f, "kind", "encryption") ||
			    (*out != NULL && generation <= newest))
				continue;
			newest = generation;
			*out = json_text_at(f, "base64");
		}
	}
	return 0;
}

int state_keys_find(const struct buf *state, struct buf *out, bool *is_custom,
                    struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	const char *custom = NULL;
	unsigned char *dest;

	if (json_parse(&j, state->data, state->len, BUF_MAX_STATE, e) < 0)
		return -1;
	if (json_member(j, "certificates") == NULL &&
	    json_member(j, "desiredState") == NULL &&
	    json_member(j, "currentState") == NULL)
		return err_set(e, ERR_CORRUPT, "it is not a cluster state");
	if (find_custom(json_member(j, "customFiles"), &custom, e) < 0)
		return -1;
	*is_custom = custom != NULL;
	if (*is_custom) {
		const size_t len = strcspn(custom, "=");

		dest = buf_reserve(out, len);
		if (dest != NULL &&
		    !base64_decode(custom, len, dest, len, &out->len))
			return err_set(e, ERR_CORRUPT, "invalid base64");
		return buf_check(out, e);
	}
	buf_puts(out, json_text_at(j, "encryption"));
	if (out->len == 0)
		buf_puts(out, json_text_at(j, "desiredState.encryptionConfig"));
	if (out->len == 0)
		buf_puts(out, json_text_at(j, "currentState.encryptionConfig"));
	return buf_check(out, e);
}

int state_keys_read(const char *path, struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf file = BUF_INIT(BUF_MAX_STATE);
	struct err no_state = ERR_INIT;
	bool is_custom;

	if (file_read(path, &file, e) < 0)
		return -1;
	if (file.len > 0 &&
	    (state_keys_find(&file, out, &is_custom, &no_state) < 0 ||
	     out->len == 0))
		return buf_collect(out, file.data, file.len, e);
	return 0;
}
