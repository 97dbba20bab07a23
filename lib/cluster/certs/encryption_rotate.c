/* encryption_rotate.c - add and reorder the keys that encrypt Secrets. */
#include "cluster/certs/encryption_rotate.h"

#include "db/secrets/encryption_config.h"
#include "util/base/base64.h"
#include "util/base/digest.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

static int parse(const struct state *s, struct encryption_config *x,
                 struct err *e)
{
	return encryption_config_parse(x, "the state file", &s->encryption, e);
}

/* Use the same layout as RKE. The keys of a provider are grouped, because old
 * API servers try only the first provider of each type. */
static void print_provider(const struct encryption_config *x, size_t first,
                           struct buf *out)
{
	const char *provider = x->keys[first].provider;

	for (size_t i = 0; i < first; i++)
		if (strcmp(x->keys[i].provider, provider) == 0)
			return;
	buf_printf(out, "  - %s:\n      keys:\n", provider);
	for (size_t i = first; i < x->count; i++) {
		if (strcmp(x->keys[i].provider, provider) != 0)
			continue;
		yamlout_line(out, "      - name", x->keys[i].name);
		buf_puts(out, "        secret: ");
		base64_encode(out, x->keys[i].key, x->keys[i].len, false);
		buf_puts(out, "\n");
	}
}

/* The final identity provider keeps unencrypted Secrets readable. */
static int print(const struct encryption_config *x, struct state *s,
                 struct err *e)
{
	struct buf *out = &s->encryption;

	file_wipe(out);
	buf_puts(out, "apiVersion: apiserver.config.k8s.io/v1\n"
	         "kind: EncryptionConfiguration\n"
	         "resources:\n"
	         "- resources:\n"
	         "  - secrets\n"
	         "  providers:\n");
	for (size_t i = 0; i < x->count; i++)
		print_provider(x, i, out);
	buf_puts(out, "  - identity: {}");
	return buf_check(out, e);
}

/* Append a random key that uses the same provider as the first key. */
static int add_key(struct encryption_config *x, struct err *e)
{
	/* Kubernetes uses this alphabet so that random names do not spell
	 * words. */
	static const char letters[] = "bcdfghjklmnpqrstvwxz2456789";
	struct encryption_config_key k = {
		.provider = "aescbc", .name = "k-", .len = sizeof(k.key),
	};
	unsigned char name[5];

	if (x->count == ENCRYPTION_CONFIG_KEYS)
		return err_set(e, ERR_LIMIT,
		               "the state file already has the maximum of %d "
		               "encryption keys",
		               ENCRYPTION_CONFIG_KEYS);
	if (digest_random(name, sizeof(name), e) < 0)
		return -1;
	for (size_t i = 0; i < sizeof(name); i++)
		k.name[2 + i] = letters[name[i] % (sizeof(letters) - 1)];
	if (x->count > 0)
		(void)memcpy(k.provider, x->keys[0].provider,
		             sizeof(k.provider));
	x->keys[x->count] = k;
	return digest_random(x->keys[x->count++].key, k.len, e);
}

int encryption_rotate_first(struct state *s, struct err *e)
{
	AUTO(encryption_config_clear) struct encryption_config x = {};

	if (add_key(&x, e) < 0)
		return -1;
	return print(&x, s, e);
}

int encryption_rotate_begin(struct state *s, struct err *e)
{
	AUTO(encryption_config_clear) struct encryption_config x = {};

	if (s->encryption_next[0] != '\0')
		return 0;
	if (parse(s, &x, e) < 0 || add_key(&x, e) < 0 || print(&x, s, e) < 0)
		return -1;
	STR_COPY(s->encryption_next, x.keys[x.count - 1].name);
	return 0;
}

int encryption_rotate_switch(struct state *s, struct err *e)
{
	AUTO(encryption_config_clear) struct encryption_config x = {};
	struct encryption_config_key next;
	size_t i = 0;

	if (parse(s, &x, e) < 0)
		return -1;
	while (i < x.count && strcmp(x.keys[i].name, s->encryption_next) != 0)
		i++;
	if (i == x.count)
		return err_set(e, ERR_CORRUPT, "encryption key '%s' is missing "
		               "from the state file", s->encryption_next);
	if (i == 0)
		return 0;
	next = x.keys[i];
	(void)memmove(x.keys + 1, x.keys, i * sizeof(next));
	x.keys[0] = next;
	explicit_bzero(&next, sizeof(next));
	return print(&x, s, e);
}

void encryption_rotate_end(struct state *s)
{
	s->encryption_next[0] = '\0';
}

/* A configuration that is absent or cannot be parsed provides no usable key. */
static void usable_keys(const struct buf *text, struct encryption_config *out)
{
	struct err ignored = ERR_INIT;

	if (text == NULL || text->len == 0 ||
	    encryption_config_parse(out, "the state", text, &ignored) < 0)
		out->count = 0;
}

/* Operators reuse names such as "key1", so the name alone proves nothing. */
static bool has_key(const struct encryption_config *x,
                    const struct encryption_config_key *k)
{
	for (size_t i = 0; i < x->count; i++)
		if (strcmp(x->keys[i].name, k->name) == 0 &&
		    x->keys[i].len == k->len &&
		    memcmp(x->keys[i].key, k->key, k->len) == 0)
			return true;
	return false;
}

bool encryption_rotate_drops(const struct buf *old, const struct buf *new)
{
	AUTO(encryption_config_clear) struct encryption_config old_keys = {};
	AUTO(encryption_config_clear) struct encryption_config new_keys = {};
	bool drops = false;

	usable_keys(old, &old_keys);
	usable_keys(new, &new_keys);
	for (size_t i = 0; i < old_keys.count; i++)
		drops |= !has_key(&new_keys, &old_keys.keys[i]);
	return drops;
}
