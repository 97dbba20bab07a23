/* recipients.c - summarise a list of age public keys. */
#include "backup/catalog/recipients.h"

#include "util/age/age_signer.h"
#include "util/base/crc32c.h"

enum { SHOWN = 12 };                    /* characters of each key */

static void add(struct recipients *r, const char *key)
{
	const size_t len = strlen(r->label);

	r->encrypted = true;
	r->crc += crc32c_update(0, key, strlen(key));
	if (len + SHOWN + 1 < sizeof(r->label))
		(void)snprintf(r->label + len, sizeof(r->label) - len, "%s%.*s",
		               len > 0 ? "," : "", SHOWN, key);
}

static uint32_t summarise(const char *signer)
{
	return crc32c_update(0, signer, strlen(signer)) | 1;
}

void recipients_from_manifest(struct recipients *out, const struct manifest *m,
                              bool encrypted)
{
	*out = (struct recipients){ .encrypted = encrypted };
	/* A file that was decrypted with `age -d` keeps its manifest. */
	for (size_t i = 0; encrypted && i < m->recipient_count; i++)
		add(out, m->recipients[i]);
	if (encrypted && m->signer != NULL)
		out->signer = summarise(m->signer);
}

void recipients_from_list(struct recipients *out, const char *list,
                          const char *signing_key_file)
{
	AUTO(age_signer_clear) struct age_signer own = { .public = {} };
	struct age_keys keys = AGE_KEYS_INIT;
	struct err invalid = ERR_INIT;  /* the keys then stay unknown */
	char key[AGE_KEY_TEXT];

	*out = (struct recipients){ .encrypted = list != NULL && list[0] != 0 };
	if (out->encrypted && age_key_add_all(&keys, list, &invalid) == 0 &&
	    keys.count <= MANIFEST_RECIPIENTS)
		for (size_t i = 0; i < keys.count; i++) {
			age_key_format(keys.list[i], key);
			add(out, key);
		}
	age_key_clear(&keys);
	if (signing_key_file != NULL &&
	    age_signer_read(&own, signing_key_file, &invalid) == 0)
		out->signer = summarise(age_signer_format(own.public, key));
}

bool recipients_differ(const struct recipients *a, const struct recipients *b)
{
	return a->encrypted != b->encrypted ||
	       (a->crc != 0 && b->crc != 0 && a->crc != b->crc);
}

const char *recipients_describe(const struct recipients *r)
{
	if (!r->encrypted)
		return "none";
	return r->crc != 0 ? r->label : "unknown";
}
