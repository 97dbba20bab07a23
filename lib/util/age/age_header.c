/* age_header.c - writes and parses age headers. */
#include "util/age/age_header.h"

#include "util/age/age_signer.h"
#include "util/base/base64.h"
#include "util/base/digest.h"

#define VERSION "age-encryption.org/v1\n"
#define END "---"
#define SIGNATURE "lifeboat-signature"
#define X25519_LABEL "age-encryption.org/v1/X25519"

enum {
	LINE = 64,                      /* base64 columns of a full line */
	BYTES = LINE / 4 * 3,
	FETCH = 4096,
	SEALED = AGE_HEADER_KEY + AGE_CRYPT_TAG,
};

/* A recipient stanza: its type and arguments, and its body. */
struct stanza {
	const char *args;
	size_t len;
	unsigned char body[SEALED];
	size_t body_len;                /* above SEALED only for other types */
};

static int fail(const char *why, struct err *e)
{
	return err_set(e, ERR_CORRUPT,
	               "the header of the encrypted file is damaged: %s", why);
}

/* ---- X25519 stanzas ---- */

/* Derive the key that wraps the file key. The sender and the recipient get the
 * same result, each from its own `secret` and the other's public key `peer`. */
static int wrap_key(const unsigned char secret[AGE_CRYPT_KEY],
                    const unsigned char peer[AGE_CRYPT_KEY],
                    const unsigned char share[AGE_CRYPT_KEY],
                    const unsigned char recipient[AGE_CRYPT_KEY],
                    unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	AUTO_KEY unsigned char common[AGE_CRYPT_KEY] = {};
	unsigned char salt[2 * AGE_CRYPT_KEY];

	(void)memcpy(salt, share, AGE_CRYPT_KEY);
	(void)memcpy(salt + AGE_CRYPT_KEY, recipient, AGE_CRYPT_KEY);
	if (age_crypt_share(secret, peer, common, e) < 0)
		return -1;
	return age_crypt_derive(common, sizeof(common), salt, sizeof(salt),
	                        X25519_LABEL, out, e);
}

static void append_bytes(struct buf *out, const void *data, size_t len)
{
	base64_encode(out, data, len, false);
	while (out->len > 0 && out->data[out->len - 1] == '=')
		out->data[--out->len] = '\0';
}

static int write_stanza(const unsigned char recipient[AGE_CRYPT_KEY],
                        const unsigned char key[AGE_HEADER_KEY],
                        struct buf *out, struct err *e)
{
	static const unsigned char nonce[AGE_CRYPT_NONCE];
	AUTO_KEY unsigned char secret[AGE_CRYPT_KEY] = {};
	AUTO_KEY unsigned char wrap[AGE_CRYPT_KEY] = {};
	AUTO(age_crypt_close) struct age_crypt c = AGE_CRYPT_INIT;
	unsigned char share[AGE_CRYPT_KEY], sealed[SEALED];

	if (digest_random(secret, sizeof(secret), e) < 0 ||
	    age_crypt_public(secret, share, e) < 0 ||
	    wrap_key(secret, recipient, share, recipient, wrap, e) < 0 ||
	    age_crypt_open(&c, wrap, true, e) < 0 ||
	    age_crypt_seal(&c, nonce, key, AGE_HEADER_KEY, sealed, e) < 0)
		return -1;
	buf_puts(out, "-> X25519 ");
	append_bytes(out, share, sizeof(share));
	buf_puts(out, "\n");
	append_bytes(out, sealed, sizeof(sealed));
	buf_puts(out, "\n");
	return 0;
}

/* Try to unwrap the file key with the identity `own`, and set `*out_found`. */
static int unwrap_stanza(const struct stanza *s, const unsigned char *own,
                         unsigned char out[AGE_HEADER_KEY], bool *out_found,
                         struct err *e)
{
	static const unsigned char nonce[AGE_CRYPT_NONCE];
	unsigned char share[AGE_CRYPT_KEY], recipient[AGE_CRYPT_KEY];
	AUTO_KEY unsigned char wrap[AGE_CRYPT_KEY] = {};
	AUTO(age_crypt_close) struct age_crypt c = AGE_CRYPT_INIT;
	size_t n = 0;

	if (!base64_decode(s->args + 7, s->len - 7, share, sizeof(share), &n) ||
	    n != sizeof(share) || s->body_len != SEALED)
		return fail("a recipient stanza has the wrong length", e);
	if (age_crypt_public(own, recipient, e) < 0 ||
	    wrap_key(own, share, share, recipient, wrap, e) < 0 ||
	    age_crypt_open(&c, wrap, false, e) < 0)
		return -1;
	*out_found = age_crypt_unseal(&c, nonce, s->body, SEALED, out);
	return 0;
}

/* ---- the header ---- */

/* A stanza body consists of full lines and always ends with a shorter one. */
static void print_note(const struct age_note *n, struct buf *out)
{
	const char *data = n->data;

	buf_printf(out, "-> %s %s\n", n->name, n->word);
	for (size_t at = 0; at <= n->len; at += BYTES) {
		append_bytes(out, data + at, n->len - at < BYTES ? n->len - at
		                          : BYTES);
		buf_puts(out, "\n");
	}
}

int age_header_begin(const struct age_keys *to,
                     const unsigned char key[AGE_HEADER_KEY], struct buf *out,
                     struct err *e)
{
	buf_puts(out, VERSION);
	for (size_t i = 0; i < to->count; i++)
		if (write_stanza(to->list[i], key, out, e) < 0)
			return -1;
	return buf_check(out, e);
}

static int compute_mac(const unsigned char key[AGE_HEADER_KEY],
                       const char *text, size_t len,
                       unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	AUTO_KEY unsigned char by[AGE_CRYPT_KEY] = {};

	if (age_crypt_derive(key, AGE_HEADER_KEY, NULL, 0, "header", by, e) < 0)
		return -1;
	return digest_hmac(by, sizeof(by), text, len, out, e);
}

/* The message names its purpose, because the key also signs other data. */
enum { MESSAGE = sizeof(SIGNATURE) + DIGEST_LEN };

static int put_message(const char *text, size_t len, unsigned char out[MESSAGE],
                       struct err *e)
{
	(void)memcpy(out, SIGNATURE, sizeof(SIGNATURE));
	return digest_of(text, len, out + sizeof(SIGNATURE), e);
}

static int print_signature(const struct age_signer *signer, struct buf *out,
                           struct err *e)
{
	unsigned char message[MESSAGE], signature[AGE_CRYPT_SIGNATURE];

	if (put_message(out->data, out->len, message, e) < 0 ||
	    age_crypt_sign(signer->secret, message, MESSAGE, signature, e) < 0)
		return -1;
	print_note(&(struct age_note){
		SIGNATURE, SHOWN_SIGNER(signer->public), signature,
		sizeof(signature),
	}, out);
	return 0;
}

/* The stanza must be the last one.  Otherwise another recipient, with another
 * file key, could follow it. */
int age_header_signer(const char *text, size_t len,
                      unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	enum {
		STANZA = sizeof("-> " SIGNATURE " ") + 72 + LINE + 1 + 22 + 1,
		REST = STANZA + sizeof(END " ") + 43,
	};
	AUTO(buf_close) struct buf signature = BUF_INIT(REST);
	unsigned char message[MESSAGE];
	char name[AGE_HEADER_WORD];
	size_t at = 0;

	if (len < REST ||
	    age_header_note(text + len - REST, STANZA, SIGNATURE, name,
	                    &signature, &at, e) < 0 || at != 0)
		return err_set(e, ERR_MISSING, "the file is not signed");
	if (put_message(text, len - REST, message, e) < 0)
		return -1;
	if (!age_signer_scan(name, strlen(name), out) ||
	    signature.len != AGE_CRYPT_SIGNATURE ||
	    !age_crypt_verify(out, message, MESSAGE,
	                      (const unsigned char *)signature.data))
		return fail("it does not match its signature", e);
	return 0;
}

int age_header_end(const struct age_note *note, const struct age_signer *signer,
                   const unsigned char key[AGE_HEADER_KEY], struct buf *out,
                   struct err *e)
{
	unsigned char mac[AGE_CRYPT_KEY];

	if (note != NULL)
		print_note(note, out);
	if (signer != NULL && print_signature(signer, out, e) < 0)
		return -1;
	buf_puts(out, END);
	if (buf_check(out, e) < 0 ||
	    compute_mac(key, out->data, out->len, mac, e) < 0)
		return -1;
	buf_puts(out, " ");
	append_bytes(out, mac, sizeof(mac));
	buf_puts(out, "\n");
	return buf_check(out, e);
}

/* A header is mostly base64, which has no '-', so this is many times faster
 * than memmem().  `len` is at least 1. */
static const char *find_last_line(const char *text, size_t len)
{
	const char *const end = text + len;

	for (const char *at = text + 1;
	     (at = memchr(at, END[0], (size_t)(end - at))) != NULL; at++)
		if (at[-1] == '\n' && (size_t)(end - at) >= strlen(END) &&
		    memcmp(at, END, strlen(END)) == 0)
			return at;
	return NULL;
}

size_t age_header_length(const char *text, size_t len)
{
	const char *end = len < sizeof(VERSION) ||
	                  memcmp(text, VERSION, sizeof(VERSION) - 1) != 0 ? NULL
	                  : find_last_line(text, len);

	end = end == NULL ? NULL
	      : memchr(end + 1, '\n', len - (size_t)(end + 1 - text));
	return end == NULL ? 0 : (size_t)(end + 1 - text);
}

int age_header_fetch(struct buf *head, age_header_input read, void *arg,
                     size_t *out_len, struct err *e)
{
	size_t n = 1;

	while ((*out_len = age_header_length(head->data, head->len)) == 0 &&
	       n > 0 && head->len < AGE_HEADER_MAX) {
		char *to = buf_reserve(head, FETCH);

		if (to == NULL)
			return buf_check(head, e);
		if (read(arg, to, FETCH, &n, e) < 0)
			return -1;
		head->len += n;
	}
	return 0;
}

/* Get the next line without its newline. Returns false if there is none. */
static bool next_line(const char **at, const char *end, const char **out,
                      size_t *out_len)
{
	const char *n = memchr(*at, '\n', (size_t)(end - *at));

	if (n == NULL)
		return false;
	*out = *at;
	*out_len = (size_t)(n - *at);
	*at = n + 1;
	return true;
}

/* Check for printable ASCII arguments separated by single spaces. */
static bool valid_args(const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (text[i] == ' ' ? i == 0 || i + 1 == len ||
		                     text[i - 1] == ' '
		    : text[i] < '!' || text[i] > '~')
			return false;
	return len > 0;
}

/* Read a stanza body, which ends with the first line that is not full. */
static bool read_body(const char **at, const char *end, struct stanza *s)
{
	unsigned char part[LINE];
	const char *line;
	size_t len, n;

	s->body_len = 0;
	do {
		if (!next_line(at, end, &line, &len) || len > LINE ||
		    !base64_decode(line, len, part, sizeof(part), &n))
			return false;
		if (s->body_len + n <= SEALED)
			(void)memcpy(s->body + s->body_len, part, n);
		s->body_len += n;
	} while (len == LINE);
	return true;
}

static int try_identities(const struct stanza *s, const struct age_keys *own,
                          unsigned char out[AGE_HEADER_KEY], bool *found,
                          struct err *e)
{
	unsigned char key[AGE_HEADER_KEY];
	bool fits = false;

	if (s->len < 6 || memcmp(s->args, "X25519", 6) != 0 ||
	    (s->len > 6 && s->args[6] != ' '))
		return 0;               /* another recipient type */
	if (s->len == 6 || memchr(s->args + 7, ' ', s->len - 7) != NULL)
		return fail("a recipient stanza has invalid arguments", e);
	for (size_t i = 0; i < own->count; i++) {
		if (unwrap_stanza(s, own->list[i], key, &fits, e) < 0)
			return -1;
		if (fits && !*found)
			(void)memcpy(out, key, sizeof(key));
		*found = *found || fits;
	}
	explicit_bzero(key, sizeof(key));
	return 0;
}

static bool read_mac(const char *line, size_t len,
                     unsigned char mac[AGE_CRYPT_KEY])
{
	size_t n = 0;

	return len > sizeof(END) && memcmp(line, END " ", sizeof(END)) == 0 &&
	       base64_decode(line + sizeof(END), len - sizeof(END), mac,
	                     AGE_CRYPT_KEY, &n) &&
	       n == AGE_CRYPT_KEY;
}

int age_header_read(const char *text, size_t len, const struct age_keys *own,
                    unsigned char out[AGE_HEADER_KEY], struct err *e)
{
	const char *at = text + sizeof(VERSION) - 1, *end = text + len;
	const char *line = "";
	unsigned char mac[AGE_CRYPT_KEY], want[AGE_CRYPT_KEY];
	bool found = false;
	size_t n = 0;

	if (len < sizeof(VERSION) ||
	    memcmp(text, VERSION, sizeof(VERSION) - 1) != 0)
		return fail("not an age file, or an unsupported version", e);
	if (own->admit != NULL && own->admit(own->admit_arg, text, len, e) < 0)
		return -1;
	while (next_line(&at, end, &line, &n) && n > 3 &&
	       memcmp(line, "-> ", 3) == 0) {
		struct stanza s = { .args = line + 3, .len = n - 3 };

		if (!valid_args(s.args, s.len) || !read_body(&at, end, &s))
			return fail("a recipient stanza is truncated", e);
		if (try_identities(&s, own, out, &found, e) < 0)
			return -1;
	}
	if (at != end || !read_mac(line, n, mac))
		return fail("the MAC is missing", e);
	if (!found) {
		(void)err_set(e, ERR_REFUSED, "the file is not encrypted to "
		              "any of the given keys");
		e->cause = ERR_CAUSE_DENIED;
		e->detail = ERR_DETAIL_WRONG_KEY;
		return err_hint(e, "use the key file of one of its recipients; "
		                "'age-keygen -y FILE' shows the public key of "
		                "a key file");
	}
	if (compute_mac(out, text, (size_t)(line - text) + strlen(END), want,
	                e) < 0)
		return -1;
	if (memcmp(mac, want, sizeof(mac)) != 0)
		return fail("MAC mismatch", e);
	return 0;
}

int age_header_note(const char *text, size_t len, const char *name,
                    char word[AGE_HEADER_WORD], struct buf *out, size_t *out_at,
                    struct err *e)
{
	const char *at = text, *end = text + len, *line;
	unsigned char part[LINE];
	char begin[AGE_HEADER_WORD + 8];
	size_t n = 0, m;

	m = (size_t)snprintf(begin, sizeof(begin), "-> %s ", name);
	while (next_line(&at, end, &line, &n) &&
	       (n < 3 || memcmp(line, END, 3) != 0)) {
		if (n < m || n - m >= AGE_HEADER_WORD ||
		    memcmp(line, begin, m) != 0)
			continue;
		*out_at = (size_t)(line - text);
		(void)snprintf(word, AGE_HEADER_WORD, "%.*s", (int)(n - m),
		               line + m);
		do {
			if (!next_line(&at, end, &line, &n) || n > LINE ||
			    !base64_decode(line, n, part, sizeof(part), &m))
				return fail("a metadata stanza is truncated",
				            e);
			buf_append(out, part, m);
		} while (n == LINE);
		return buf_check(out, e);
	}
	return err_set(e, ERR_MISSING,
	               "the header of the encrypted file has no '%s' stanza",
	               name);
}
