#include "certs/encryption.h"

#include <string.h>

#include "base/base64.h"
#include "base/cut.h"
#include "certs/decrypt.h"
#include "certs/state.h"
#include "files/file.h"
#include "formats/yaml.h"

static const char *text_of(const struct yaml_node *n, const char *key)
{
	const struct yaml_node *v = yaml_get(n, key);

	return v == NULL || v->kind != YAML_SCALAR ? "" : v->text;
}

static int take_key(struct encryption *x, const char *provider,
                    const struct yaml_node *n, struct err *e)
{
	struct encryption_key *k = &x->keys[x->count];
	const char *secret = text_of(n, "secret");

	if (x->count == ENCRYPTION_KEYS)
		return err_set(e, ERR_LIMIT, "there are too many keys in it");
	cut_copy(k->provider, sizeof(k->provider), provider, strlen(provider));
	cut_copy(k->name, sizeof(k->name), text_of(n, "name"),
	         strlen(text_of(n, "name")));
	if (!base64_take(secret, strcspn(secret, "="), k->key, sizeof(k->key),
	                 &k->len))
		return err_set(e, ERR_USAGE, "the key '%s' is not in base64, "
		               "or too long", k->name);
	x->count++;
	return 0;
}

static int take_providers(struct encryption *x, const struct yaml_node *list,
                          struct err *e)
{
	const struct yaml_node *p, *keys, *k;

	for (p = list == NULL ? NULL : list->first; p != NULL; p = p->next) {
		if (p->kind != YAML_MAP || p->first == NULL ||
		    p->first->kind != YAML_MAP)
			continue;
		keys = yaml_get(p->first, "keys");
		for (k = keys == NULL ? NULL : keys->first; k != NULL;
		     k = k->next)
			if (k->kind == YAML_MAP &&
			    take_key(x, p->first->key, k, e) < 0)
				return -1;
	}
	return 0;
}

int encryption_parse(struct encryption *x, const char *path,
                     const struct buf *text, struct err *e)
{
	const struct yaml_notes nobody = { .tell = NULL };
	const struct yaml_node *all, *r;
	struct yaml *c = NULL;
	int rc = yaml_parse_loose(&c, path, text->data, text->len, &nobody, e);

	x->count = 0;
	if (rc < 0)
		return -1;
	all = yaml_get(yaml_root(c), "resources");
	for (r = all == NULL ? NULL : all->first; rc == 0 && r != NULL;
	     r = r->next)
		if (r->kind == YAML_MAP)
			rc = take_providers(x, yaml_get(r, "providers"), e);
	yaml_free(c);
	return rc < 0 || x->count > 0 ? rc
	       : err_set(e, ERR_MISSING, "'%s' has no key that opens Secrets",
	                 path);
}

int encryption_read(struct encryption *x, const char *path, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct state s = STATE_INIT;
	struct err ignored = ERR_INIT;
	int rc = file_read(path, &text, e);

	x->count = 0;
	if (rc == 0 && state_parse(&s, &text, &ignored) == 0 &&
	    s.encryption.len > 0)
		rc = encryption_parse(x, path, &s.encryption, e);
	else if (rc == 0)
		rc = encryption_parse(x, path, &text, e);
	state_clear(&s);
	file_wipe(&text);
	return rc;
}

void encryption_clear(struct encryption *x)
{
	explicit_bzero(x, sizeof(*x));
}

/* ---- opening what it closed ---- */

static _Bool try_key(const struct encryption_key *k, const struct decrypt *d,
                     struct buf *out)
{
	unsigned char *room = buf_reserve(out, d->len + DECRYPT_MORE);
	size_t n = 0;

	if (room == NULL ||
	    !(strcmp(k->provider, "secretbox") == 0
	      ? decrypt_secretbox(d, k->key, k->len, room, &n)
	      : strcmp(k->provider, "aesgcm") == 0
	      ? decrypt_aes_gcm(d, k->key, k->len, room, &n)
	      : decrypt_aes_cbc(d, k->key, k->len, room, &n)))
		return 0;
	out->len += n;
	return 1;
}

/* "k8s:enc:aescbc:v1:key1:" and the rest. */
int encryption_open(const struct encryption *x, const void *key, size_t key_len,
                    const void *value, size_t len, struct buf *out,
                    struct err *e)
{
	const char *part[5], *at = value, *end = at + len;
	struct decrypt c = { .vouched = key, .vouched_len = key_len };
	char provider[16], name[64];

	for (int i = 0; i < 5; i++) {
		part[i] = at;
		at = memchr(at, ':', (size_t)(end - at));
		if (at++ == NULL)
			return err_set(e, ERR_REFUSED, "it is encrypted in an "
			               "unknown way");
	}
	cut_copy(provider, sizeof(provider), part[2],
	         (size_t)(part[3] - part[2]) - 1);
	cut_copy(name, sizeof(name), part[4], (size_t)(at - part[4]) - 1);
	if (strcmp(provider, "kms") == 0)
		return err_set(e, ERR_REFUSED, "only the key service of the "
		               "cluster (KMS) can decrypt it");
	c.data = (const unsigned char *)at;
	c.len = (size_t)(end - at);
	for (size_t i = 0; i < x->count; i++)
		if (strcmp(x->keys[i].provider, provider) == 0 &&
		    strcmp(x->keys[i].name, name) == 0 &&
		    try_key(&x->keys[i], &c, out))
			return 0;
	return err_set(e, ERR_REFUSED, "it is encrypted with the key '%s' of "
	               "%s, which is not at hand", name, provider);
}
