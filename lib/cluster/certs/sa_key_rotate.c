/* sa_key_rotate.c - the steps of a service account key rotation. */
#include "cluster/certs/sa_key_rotate.h"

#include "cluster/certs/pki.h"
#include "util/files/file.h"

#define END "-----END "

/* Return the length of the first key in PEM text that may contain two. */
static size_t first_key(const struct buf *key)
{
	const char *at = strstr(key->data, END);

	at = at == NULL ? NULL : strchr(at, '\n');
	return at == NULL ? key->len : (size_t)(at + 1 - key->data);
}

static int make_next(struct state *s, enum cert_key key, int64_t now,
                     struct err *e)
{
	/* A state entry needs a certificate, although this one is never
	 * used. */
	struct cert_spec w = {
		.name = PKI_TOKENS_NEXT, .client = true, .key = key,
	};
	AUTO(cert_pair_clear) struct cert_pair made = CERT_PAIR_INIT;

	pki_set_validity(&w, now);
	if (cert_issue(&w, NULL, &made, e) < 0)
		return -1;
	return state_put(s, PKI_TOKENS_NEXT, &made, e);
}

int sa_key_rotate_begin(struct state *s, enum cert_key key, int64_t now,
                        struct err *e)
{
	struct cert_pair *tokens;
	const struct cert_pair *next;

	if (state_get(s, PKI_TOKENS_NEXT) != NULL || sa_key_rotate_has_old(s))
		return 0;
	if (state_get(s, PKI_TOKENS) == NULL ||
	    state_get(s, PKI_TOKENS)->key.len == 0)
		return err_set(e, ERR_MISSING, "the state file has no service "
		               "account signing key");
	if (make_next(s, key, now, e) < 0)
		return -1;
	tokens = state_add(s, PKI_TOKENS, e);
	next = state_get(s, PKI_TOKENS_NEXT);
	if (tokens == NULL)
		return -1;
	return buf_collect(&tokens->key, next->key.data, next->key.len, e);
}

int sa_key_rotate_switch(struct state *s, struct err *e)
{
	const struct cert_pair *next = state_get(s, PKI_TOKENS_NEXT);
	struct buf both = BUF_INIT(BUF_MAX_TEXT);
	struct cert_pair *tokens;

	if (next == NULL)
		return 0;
	tokens = state_add(s, PKI_TOKENS, e);
	if (tokens == NULL)
		return -1;
	buf_append(&both, next->key.data, next->key.len);
	buf_append(&both, tokens->key.data, first_key(&tokens->key));
	if (buf_check(&both, e) < 0) {
		file_wipe(&both);
		return -1;
	}
	/* The certificate belongs to the old key and will be reissued. */
	buf_clear(&tokens->cert);
	file_wipe(&tokens->key);
	tokens->key = both;
	state_remove(s, PKI_TOKENS_NEXT);
	return 0;
}

bool sa_key_rotate_has_old(const struct state *s)
{
	const struct cert_pair *tokens = state_get(s, PKI_TOKENS);

	return state_get(s, PKI_TOKENS_NEXT) == NULL && tokens != NULL &&
	       tokens->key.len > 0 && first_key(&tokens->key) < tokens->key.len;
}

void sa_key_rotate_drop_old(struct state *s)
{
	const struct cert_pair *tokens = state_get(s, PKI_TOKENS);
	struct err ignored = ERR_INIT;
	struct buf *key;
	size_t n;

	if (!sa_key_rotate_has_old(s))
		return;
	key = &state_add(s, PKI_TOKENS, &ignored)->key;
	n = first_key(&tokens->key);
	memset(key->data + n, 0, key->len - n);
	key->len = n;
}
