/* external_ca.c - load and validate a CA that the user supplies. */
#include "cluster/certs/external_ca.h"

#include <openssl/decoder.h>
#include <openssl/x509_vfy.h>

#include "cluster/certs/cert_pem.h"
#include "util/base/clock.h"
#include "util/files/file.h"
#include "util/net/pem.h"

enum { CERTS_MAX = 64 };

struct entry {
	X509 *x;
	bool authority;
};

struct ca {
	const char *cert_file, *key_file;
	struct entry all[CERTS_MAX];    /* in file order */
	int count;
	const struct entry *chain[CERTS_MAX];   /* the signing CA first */
	int length;
	EVP_PKEY *key;
};

/* ---- the key ---- */

struct prompt {
	const struct external_ca_passphrase *phrase;
	const char *file;
	struct buf passphrase;
	bool asked;
	int rc;
	struct err *e;
};

/* OpenSSL may call this once for each key format that it tries. */
static int on_phrase(char *to, int size, int, void *arg)
{
	struct prompt *q = arg;

	if (!q->asked)
		q->rc = q->phrase->get(q->phrase->arg, q->file, &q->passphrase,
		                       q->e);
	q->asked = true;
	if (q->rc < 0 || q->passphrase.len > (size_t)size)
		return -1;
	if (q->passphrase.len > 0)
		(void)memcpy(to, q->passphrase.data, q->passphrase.len);
	return (int)q->passphrase.len;
}

static EVP_PKEY *decode(const struct buf *text, struct prompt *q)
{
	EVP_PKEY *key = NULL;
	const unsigned char *at = (const unsigned char *)text->data;
	size_t len = text->len;
	OSSL_DECODER_CTX *c = OSSL_DECODER_CTX_new_for_pkey(
		&key, NULL, NULL, NULL, EVP_PKEY_KEYPAIR, NULL, NULL);

	if (c != NULL && OSSL_DECODER_CTX_set_pem_password_cb(c, on_phrase, q))
		(void)OSSL_DECODER_from_data(c, &at, &len);
	OSSL_DECODER_CTX_free(c);
	return key;
}

/* Try to read the key as an encrypted one. pem_read_key() has already failed
 * and set `e`; keep its more precise error unless a passphrase was
 * requested. */
static int unlock(struct ca *ca, const struct external_ca_passphrase *phrase,
                  struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err other = ERR_INIT;
	struct prompt q = {
		.phrase = phrase, .file = ca->key_file,
		.passphrase = BUF_INIT(BUF_MAX_LINE), .e = &other,
	};

	if (file_read(ca->key_file, &text, &other) == 0 && text.len > 0)
		ca->key = decode(&text, &q);
	file_wipe(&text);
	file_wipe(&q.passphrase);
	if (ca->key != NULL)
		return 0;
	if (q.asked && q.rc < 0)
		*e = other;
	else if (q.asked)
		(void)err_set(e, ERR_USAGE, "wrong passphrase for key '%s'",
		              ca->key_file);
	return -1;
}

static int read_key(struct ca *ca, const struct external_ca_passphrase *phrase,
                    struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	if (pem_read_key(ca->key_file, &text, e) < 0)
		return unlock(ca, phrase, e);
	ca->key = cert_pem_read_key(text.data, text.len);
	return ca->key != NULL ? 0 : err_set(e, ERR_USAGE,
		"key '%s' has an unsupported type", ca->key_file);
}

/* ---- the certificates ---- */

static int add(struct ca *ca, const char *block, size_t len, struct err *e)
{
	struct cert_info i;
	struct entry new = { .x = NULL };

	if (ca->count == CERTS_MAX)
		return err_set(e, ERR_USAGE, "there are more than %d "
		               "certificates in '%s'", CERTS_MAX,
		               ca->cert_file);
	new.x = cert_pem_read(block, len);
	if (new.x == NULL || cert_read(block, len, &i, e) < 0) {
		X509_free(new.x);
		return err_set(e, ERR_USAGE, "certificate %d in '%s' is "
		               "damaged", ca->count + 1, ca->cert_file);
	}
	new.authority = i.authority;
	ca->all[ca->count++] = new;
	return 0;
}

static int read_certs(struct ca *ca, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	const char *at, *block;
	size_t len;
	int rc = pem_read_certs(ca->cert_file, "CA", &text, e);

	at = text.data;
	while (rc == 0 && cert_next(&at, &block, &len))
		rc = add(ca, block, len, e);
	return rc;
}

static bool signed_by(X509 *x, X509 *by)
{
	return X509_NAME_cmp(X509_get_issuer_name(x),
	                     X509_get_subject_name(by)) == 0 &&
	       X509_verify(x, X509_get0_pubkey(by)) == 1;
}

/* Find the issuer of `x`. If several certificates have the issuer's key, prefer
 * the self-signed one to a cross-signed one. */
static const struct entry *find_issuer(const struct ca *ca, X509 *x)
{
	const struct entry *found = NULL;

	for (int i = 0; i < ca->count; i++) {
		if (!signed_by(x, ca->all[i].x))
			continue;
		if (found == NULL || X509_self_signed(ca->all[i].x, 0) == 1)
			found = &ca->all[i];
	}
	for (int i = 0; i < ca->length; i++)
		if (found == ca->chain[i])
			return NULL;    /* a cross-signing loop */
	return found;
}

static int build_chain(struct ca *ca, struct err *e)
{
	const struct entry *at = NULL;

	for (int i = 0; i < ca->count && at == NULL; i++)
		if (X509_check_private_key(ca->all[i].x, ca->key) == 1)
			at = &ca->all[i];
	if (at == NULL)
		return pem_refuse_pair(ca->cert_file, ca->key_file, e);
	for (; at != NULL; at = X509_self_signed(at->x, 0) == 1 ? NULL
	                        : find_issuer(ca, at->x))
		ca->chain[ca->length++] = at;
	return 0;
}

/* ---- validation ---- */

static const char *name_of(const X509_NAME *n, char out[128])
{
	out[0] = '\0';
	if (X509_NAME_get_text_by_NID(n, NID_commonName, out, 128) < 0)
		(void)X509_NAME_oneline(n, out, 128);
	return out;
}

static int check_time(const struct ca *ca, X509 *x, int64_t now, struct err *e)
{
	const ASN1_TIME *from = X509_get0_notBefore(x);
	const ASN1_TIME *until = X509_get0_notAfter(x);
	bool early = ASN1_TIME_cmp_time_t(from, (time_t)now) > 0;
	char name[128], day[CLOCK_TEXT] = "";
	struct tm tm;

	if (!early && ASN1_TIME_cmp_time_t(until, (time_t)now) > 0)
		return 0;
	if (ASN1_TIME_to_tm(early ? from : until, &tm) == 1)
		(void)strftime(day, sizeof(day), "%Y-%m-%d", &tm);
	(void)err_set(e, ERR_USAGE, "CA '%s' in '%s' %s %s",
	              name_of(X509_get_subject_name(x), name), ca->cert_file,
	              early ? "is not valid before" : "expired on", day);
	return early ? err_hint(e, "check the system clock")
	             : err_hint(e, "renew the CA certificate and pass the new "
	                        "file");
}

static int check_chain(const struct ca *ca, int64_t now, struct err *e)
{
	X509 *last = ca->chain[ca->length - 1]->x;
	char name[128], signer[128];

	for (int i = 0; i < ca->length; i++) {
		X509 *x = ca->chain[i]->x;

		if (!ca->chain[i]->authority) {
			(void)name_of(X509_get_subject_name(x), name);
			(void)err_set(e, ERR_USAGE,
			              "'%s' in '%s' is not a CA certificate",
			              name, ca->cert_file);
			return err_hint(e, "for a CA, 'openssl x509 -noout "
			                "-text' shows CA:TRUE");
		}
		if (check_time(ca, x, now, e) < 0)
			return -1;
	}
	if (X509_self_signed(last, 1) == 1)
		return 0;
	(void)err_set(e, ERR_USAGE, "'%s' is missing the certificate of '%s', "
	              "the issuer of '%s'", ca->cert_file, name_of(
	              X509_get_issuer_name(last), signer), name_of(
	              X509_get_subject_name(last), name));
	return err_hint(e, "append it: the file must contain the whole chain "
	                "up to the root");
}

/* ---- result ---- */

static int print(const struct ca *ca, struct cert_pair *out, struct err *e)
{
	for (int i = 0; i < ca->length; i++)
		if (cert_pem_print(ca->chain[i]->x, &out->cert, e) < 0)
			return -1;
	return cert_pem_print_key(ca->key, &out->key, e);
}

int external_ca_read(const char *cert_file, const char *key_file,
                     const struct external_ca_passphrase *phrase, int64_t now,
                     struct cert_pair *out, struct err *e)
{
	struct ca ca = { .cert_file = cert_file, .key_file = key_file };
	int rc = -1;

	if (read_certs(&ca, e) == 0 && read_key(&ca, phrase, e) == 0 &&
	    build_chain(&ca, e) == 0 && check_chain(&ca, now, e) == 0)
		rc = print(&ca, out, e);
	for (int i = 0; i < ca.count; i++)
		X509_free(ca.all[i].x);
	EVP_PKEY_free(ca.key);
	return rc;
}
