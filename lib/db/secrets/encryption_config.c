/* encryption_config.c - parse an EncryptionConfiguration and decrypt etcd
 * values with its keys. */
#include "db/secrets/encryption_config.h"

#include "db/objects/object.h"
#include "db/secrets/secret_decrypt.h"
#include "db/secrets/state_keys.h"
#include "util/base/base64.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

static int take_key(struct encryption_config *x, const char *provider,
                    const struct yaml_node *n, struct err *e)
{
	struct encryption_config_key *k = &x->keys[x->count];
	const char *secret = yaml_text(n, "secret");

	if (x->count == ENCRYPTION_CONFIG_KEYS)
		return err_set(e, ERR_LIMIT, "the encryption configuration has "
		               "too many keys");
	STR_COPY(k->provider, provider);
	STR_COPY(k->name, yaml_text(n, "name"));
	/* A YAML block scalar ends with a newline. */
	if (!base64_decode(secret, strcspn(secret, "=\r\n"), k->key,
	                   sizeof(k->key), &k->len))
		return err_set(e, ERR_USAGE, "encryption key '%s' is too long "
		               "or not valid base64", k->name);
	x->count++;
	return 0;
}

static int take_providers(struct encryption_config *x,
                          const struct yaml_node *entry, struct err *e)
{
	const struct yaml_node *p, *k;

	for (p = yaml_first(entry, "providers"); p != NULL; p = p->next)
		for (k = yaml_first(p->first, "keys"); k != NULL; k = k->next)
			if (p->kind == YAML_MAP && k->kind == YAML_MAP &&
			    take_key(x, p->first->key, k, e) < 0)
				return -1;
	return 0;
}

static bool covers_secrets(const struct yaml_node *entry)
{
	for (const struct yaml_node *n = yaml_first(entry, "resources");
	     n != NULL; n = n->next)
		if (n->kind == YAML_SCALAR &&
		    str_list_has("secrets *. *.*", " ", n->text))
			return true;
	return false;
}

static bool has_identity(const struct yaml_node *entry)
{
	for (const struct yaml_node *n = yaml_first(entry, "providers");
	     n != NULL; n = n->next)
		if (yaml_get(n, "identity") != NULL)
			return true;
	return false;
}

int encryption_config_load(struct encryption_config *x,
                           const struct yaml_node *root, struct err *e)
{
	bool covered = false, identity = false;

	x->count = 0;
	for (const struct yaml_node *r = yaml_first(root, "resources");
	     r != NULL; r = r->next) {
		if (take_providers(x, r, e) < 0)
			return -1;
		covered |= covers_secrets(r);
		identity |= covers_secrets(r) && has_identity(r);
	}
	x->rejects_plaintext = covered && !identity;
	return 0;
}

int encryption_config_parse(struct encryption_config *x, const char *path,
                            const struct buf *text, struct err *e)
{
	const struct yaml_notes silent = { .report = NULL };
	AUTO_YAML struct yaml *c = NULL;

	x->count = 0;
	if (yaml_parse_loose(&c, path, text->data, text->len, &silent, e) < 0 ||
	    encryption_config_load(x, yaml_root(c), e) < 0)
		return -1;
	return x->count > 0 ? 0 : err_set(e, ERR_MISSING, "'%s' contains no "
	                                  "encryption key for Secrets", path);
}

int encryption_config_read(struct encryption_config *x, const char *path,
                           struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	x->count = 0;
	if (state_keys_read(path, &text, e) < 0)
		return -1;
	return encryption_config_parse(x, path, &text, e);
}

void encryption_config_clear(struct encryption_config *x)
{
	explicit_bzero(x, sizeof(*x));
}

/* aescbc has no authentication: one wrong key in 256 gives valid padding. */
static bool is_object(const unsigned char *plain, size_t len)
{
	struct object o;

	object_read(&o, plain, len);
	return o.form != OBJECT_OTHER ||
	       (len >= 2 && memcmp(plain, "{\"", 2) == 0);
}

static bool try_key(const struct encryption_config_key *k,
                    const struct secret_decrypt *d, struct buf *out)
{
	unsigned char *dest = buf_reserve(out, d->len + SECRET_DECRYPT_MORE);
	size_t n = 0;
	bool ok;

	if (dest == NULL)
		return false;
	if (strcmp(k->provider, "secretbox") == 0)
		ok = secret_decrypt_secretbox(d, k->key, k->len, dest, &n);
	else if (strcmp(k->provider, "aesgcm") == 0)
		ok = secret_decrypt_aes_gcm(d, k->key, k->len, dest, &n);
	else
		ok = secret_decrypt_aes_cbc(d, k->key, k->len, dest, &n) &&
		     is_object(dest, n);
	if (!ok)
		return false;
	out->len += n;
	return true;
}

/* Only for messages.  A key name may contain colons, so it extends to the last
 * colon before the text stops looking like a name. */
static size_t guess_name_len(const char *name, const char *end)
{
	size_t len = 0;

	for (const char *at = name; at < end; at++) {
		if (*at == ':')
			len = (size_t)(at - name);
		else if (len > 0 && !isalnum((unsigned char)*at) &&
		         *at != '-' && *at != '+' && *at != '.' && *at != '_')
			break;
	}
	return len;
}

/* Find the first five colon-separated fields. */
static bool split(const char *at, const char *end, const char *part[5])
{
	for (int i = 0; i < 5; i++) {
		part[i] = at;
		at = memchr(at, ':', (size_t)(end - at));
		if (at == NULL)
			return false;
		at++;
	}
	return true;
}

void encryption_config_key_of(const void *value, size_t len,
                              struct encryption_config_key *out)
{
	const char *part[5], *end = (const char *)value + len;

	out->provider[0] = out->name[0] = '\0';
	if (!split(value, end, part))
		return;
	str_copy_upto(out->provider, sizeof(out->provider), part[2],
	              (size_t)(part[3] - part[2]) - 1);
	str_copy_upto(out->name, sizeof(out->name), part[4],
	              guess_name_len(part[4], end));
}

/* The value is "k8s:enc:PROVIDER:v1:NAME:" followed by the ciphertext.  Like
 * the API server, match each key's whole name: k3s and RKE2 put a timestamp
 * with colons into it. */
int encryption_config_decrypt(const struct encryption_config *x,
                              const void *key, size_t key_len,
                              const void *value, size_t len, struct buf *out,
                              struct err *e)
{
	const char *part[5], *end = (const char *)value + len;
	struct secret_decrypt c = { .aad = key, .aad_len = key_len };
	struct encryption_config_key wanted;
	const char *provider = wanted.provider, *tried = NULL;

	if (!split(value, end, part))
		return err_set(e, ERR_REFUSED, "unknown encryption format");
	encryption_config_key_of(value, len, &wanted);
	if (strcmp(provider, "kms") == 0)
		return err_set(e, ERR_REFUSED, "only the cluster's KMS "
		               "provider can decrypt it");
	for (size_t i = 0; i < x->count; i++) {
		const struct encryption_config_key *k = &x->keys[i];
		const size_t n = strlen(k->name);

		if (strcmp(k->provider, provider) != 0 ||
		    n >= (size_t)(end - part[4]) || part[4][n] != ':' ||
		    memcmp(part[4], k->name, n) != 0)
			continue;
		c.data = (const unsigned char *)part[4] + n + 1;
		c.len = (size_t)(end - part[4]) - n - 1;
		if (try_key(k, &c, out))
			return 0;
		if (buf_check(out, e) < 0)
			return -1;
		tried = k->name;
	}
	if (tried != NULL)
		return err_set(e, ERR_REFUSED, "the key '%s' of %s does not "
		               "decrypt it: the secret differs, or the value "
		               "is damaged", tried, provider);
	return err_set(e, ERR_REFUSED, "it is encrypted with the key '%s' of "
	               "%s; use --encryption-config with a file that has this "
	               "key", wanted.name, provider);
}
