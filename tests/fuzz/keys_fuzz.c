/* keys_fuzz.c - fuzz the sources of keys, and the values that they decrypt. */
#include "backup/keys/key_check.h"
#include "db/secrets/state_keys.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char keys[] = "resources: [providers: [aescbc: {keys: "
		"[{name: k, secret: MDEyMzQ1Njc4OWFiY2RlZg==}]}]]";
	const struct record r = { .value = data, .value_len = size };
	struct buf tar = BUF_INIT(BUF_MAX_TEXT), own = BUF_INIT(BUF_MAX_TEXT);
	struct key_set k;
	struct key_check c = { .keys = &k };
	struct err e = ERR_INIT;
	char text[KEY_CHECK_TEXT];
	bool is_custom;

	key_set_init(&k, "input");
	key_set_from_text(&k, (const char *)data, size);
	buf_append(&tar, data, size);
	key_set_from_node_files(&k, &tar);
	if (state_keys_find(&tar, &own, &is_custom, &e) == 0)
		key_set_from_cluster(&k, &own, is_custom, NULL);
	buf_close(&own);
	buf_close(&tar);

	key_set_init(&k, "constant");
	key_set_from_text(&k, keys, sizeof(keys) - 1);
	if (key_check_record(&c, &r, &e) == 0)
		(void)key_check_describe(&c, text);
	return 0;
}
