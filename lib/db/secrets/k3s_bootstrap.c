/* k3s_bootstrap.c - the server token and the bootstrap data of k3s and RKE2. */
#include "db/secrets/k3s_bootstrap.h"

#include "db/secrets/secret_decrypt.h"
#include "util/age/age_crypt.h"
#include "util/base/base64.h"
#include "util/base/digest.h"
#include "util/base/utf8.h"
#include "util/files/file.h"
#include "util/formats/json.h"

#define TOKEN_PREFIX "K10"

enum {
	PREFIX_LEN = sizeof(K3S_BOOTSTRAP_PREFIX) - 1,
	KEY_DIGITS = 12,
	KEY_LEN = PREFIX_LEN + KEY_DIGITS,
	SALT_MAX = 256,
	ITERATIONS = 4096,
	AES_KEY = 32,
};

/* ---- the token ---- */

static int bad_token(const char *path, const char *why, struct err *e)
{
	(void)err_set(e, ERR_USAGE, "'%.200s' is not a server token: %s", path,
	              why);
	return err_hint(e, "use a copy of /var/lib/rancher/k3s/server/token or "
	                "/var/lib/rancher/rke2/server/token");
}

/* Find the password in "K10[HASH::]USER:PASSWORD". */
static int split_token(struct k3s_bootstrap_token *t, struct err *e)
{
	const char *user = t->text + strlen(TOKEN_PREFIX);
	const char *hash_end = strstr(user, "::"), *colon;

	if (hash_end != NULL && hash_end != user &&
	    hash_end - user != DIGEST_HEX)
		return bad_token(t->path, "its CA hash has the wrong length",
		                 e);
	if (hash_end != NULL)
		user = hash_end + 2;
	colon = strchr(user, ':');
	if (colon == NULL || colon[1] == '\0')
		return bad_token(t->path, "it has no password", e);
	t->is_agent = strncmp(user, "node:", 5) == 0;
	t->password_at = (size_t)(colon + 1 - t->text);
	return 0;
}

int k3s_bootstrap_parse_token(struct k3s_bootstrap_token *out, const char *path,
                              const char *text, size_t len, struct err *e)
{
	*out = (struct k3s_bootstrap_token){ .path = path };
	if (utf8_is_utf16(text, len))
		return bad_token(path, "it is encoded as UTF-16", e);
	if (len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
		text += 3;
		len -= 3;
	}
	for (; len > 0 && isspace((unsigned char)text[0]); len--)
		text++;
	while (len > 0 && isspace((unsigned char)text[len - 1]))
		len--;
	if (len == 0)
		return bad_token(path, "it is empty", e);
	if (len >= sizeof(out->text) || memchr(text, '\n', len) != NULL ||
	    memchr(text, '\0', len) != NULL)
		return bad_token(path, "it is not a single line of text", e);
	(void)memcpy(out->text, text, len);
	if (strncmp(out->text, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) != 0)
		return 0;
	return split_token(out, e);
}

int k3s_bootstrap_read_token(struct k3s_bootstrap_token *out, const char *path,
                             struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (file_read_secret(path, &text, e) < 0)
		return err_wrap(e, "server token");
	return k3s_bootstrap_parse_token(out, path, text.len > 0
	                                 ? text.data : "", text.len, e);
}

void k3s_bootstrap_clear_token(struct k3s_bootstrap_token *t)
{
	explicit_bzero(t, sizeof(*t));
}

/* ---- the data ---- */

static int invalid(const char *why, struct err *e)
{
	return err_set(e, ERR_CORRUPT, "the bootstrap data is invalid: %s",
	               why);
}

static int decode(const char *text, size_t len, struct buf *out, struct err *e)
{
	unsigned char *at = buf_reserve(out, len);
	size_t n;

	if (at == NULL)
		return buf_check(out, e);
	for (int i = 0; i < 2 && len > 0 && text[len - 1] == '='; i++)
		len--;
	if (!base64_decode(text, len, at, len, &n))
		return invalid("it is not base64", e);
	at[n] = '\0';
	out->len += n;
	return 0;
}

static int unseal(const unsigned char key[AES_KEY], const struct buf *sealed,
                  struct buf *plain, struct err *e)
{
	const struct secret_decrypt d = {
		.data = (const unsigned char *)sealed->data, .len = sealed->len,
		.aad = "",
	};
	unsigned char *at = buf_reserve(plain, d.len + SECRET_DECRYPT_MORE);
	size_t n = 0;

	if (at == NULL)
		return buf_check(plain, e);
	if (!secret_decrypt_aes_gcm(&d, key, AES_KEY, at, &n))
		return invalid("it cannot be decrypted", e);
	at[n] = '\0';
	plain->len += n;
	return 0;
}

int k3s_bootstrap_decrypt(const char *password, const void *value, size_t len,
                          struct buf *plain, struct err *e)
{
	const char *colon = memchr(value, ':', len < SALT_MAX ? len : SALT_MAX);
	AUTO(buf_close) struct buf sealed = BUF_INIT(BUF_MAX_RPC);
	AUTO_KEY unsigned char key[AES_KEY] = {};
	size_t salt_len;

	if (colon == NULL)
		return invalid("it has no salt", e);
	salt_len = (size_t)(colon - (const char *)value);
	if (decode(colon + 1, len - salt_len - 1, &sealed, e) < 0)
		return -1;
	if (!secret_decrypt_derive(password, value, salt_len, ITERATIONS, key,
	                           sizeof(key)))
		return err_set(e, ERR_SYS, "cannot decrypt the bootstrap data: "
		               "OpenSSL refuses PBKDF2 with SHA-1");
	return unseal(key, &sealed, plain, e);
}

int k3s_bootstrap_file(const struct buf *plain, const char *name,
                       struct buf *out, struct err *e)
{
	AUTO_JSON struct json *all = NULL;
	const struct json *file;

	if (json_parse(&all, plain->data, plain->len, BUF_MAX_RPC, e) < 0)
		return err_wrap(e, "the bootstrap data is invalid");
	/* Early releases store the content alone, without a timestamp. */
	file = json_member(all, name);
	if (file != NULL && json_text(file) == NULL)
		file = json_member(file, "Content");
	if (json_text_len(file) == 0)
		return 0;
	return decode(json_text(file), json_text_len(file), out, e);
}

/* ---- the keys in etcd ---- */

static bool is_bootstrap_key(const struct record *r)
{
	if (r->key_len != KEY_LEN)
		return false;
	for (size_t i = PREFIX_LEN; i < KEY_LEN; i++)
		if (!isxdigit(r->key[i]))
			return false;
	return memcmp(r->key, K3S_BOOTSTRAP_PREFIX, PREFIX_LEN) == 0;
}

bool k3s_bootstrap_exists(const struct keyspace *v)
{
	/* '0' follows '/', so this is the end of the prefix. */
	const size_t end = keyspace_from(v, "/bootstrap0", PREFIX_LEN);
	struct record r;

	for (size_t i = keyspace_from(v, K3S_BOOTSTRAP_PREFIX, PREFIX_LEN);
	     i < end; i++) {
		keyspace_get(v, i, &r);
		if (is_bootstrap_key(&r))
			return true;
	}
	return false;
}

static int wrong_token(const struct k3s_bootstrap_token *t, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "the token in '%.160s' does not match "
	              "the snapshot's bootstrap data", t->path);
	if (t->is_agent)
		return err_hint(e, "it is an agent token; give the server "
		                "token with --token-file");
	return err_hint(e, "--token-file must have the server token that was "
	                "valid at that time, before any later rotation");
}

int k3s_bootstrap_open(const struct keyspace *v,
                       const struct k3s_bootstrap_token *t, struct buf *plain,
                       struct err *e)
{
	/* Early releases used the whole token or an empty password, and later
	 * ones still accept such data. */
	const char *const passwords[] = {
		t->text + t->password_at, t->text, "",
	};
	char hex[DIGEST_HEX + 1], key[KEY_LEN + 1];
	struct record r;

	if (!k3s_bootstrap_exists(v))
		return err_set(e, ERR_REFUSED, "the snapshot has no bootstrap "
		               "data, so it is not from k3s or RKE2 and "
		               "--token-file does not apply");
	for (size_t i = 0; i < COUNT(passwords); i++) {
		size_t found;

		if (digest_of_hex(passwords[i], strlen(passwords[i]), hex,
		                  e) < 0)
			return -1;
		(void)snprintf(key, sizeof(key), K3S_BOOTSTRAP_PREFIX "%.*s",
		               KEY_DIGITS, hex);
		found = keyspace_find(v, key, KEY_LEN);
		if (found == v->count)
			continue;
		keyspace_get(v, found, &r);
		return k3s_bootstrap_decrypt(passwords[i], r.value_len > 0
		                             ? r.value : (const void *)"",
		                             r.value_len, plain, e);
	}
	return wrong_token(t, e);
}
