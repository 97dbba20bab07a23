/* cert.c - issue and inspect X.509 certificates with OpenSSL. */
#include "cluster/certs/cert.h"

#include <openssl/x509v3.h>

#include "cluster/certs/cert_pem.h"
#include "cluster/config/config.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/net/pem.h"

enum { SERIAL_BITS = 63, CHAIN_MAX = 16 };

/* The signing CA: its certificate, its issuers and its key. */
struct signer {
	X509 *chain[CHAIN_MAX];
	int count;
	EVP_PKEY *key;
};

/* OpenSSL fails here only if it runs out of memory or entropy. */
static int fail(const char *what, struct err *e)
{
	return err_set(e, ERR_SYS, "cannot %s", what);
}

#define AUTO_X509 AUTO(free_x509)
static void free_x509(X509 **x)
{
	X509_free(*x);
}

static void free_key(EVP_PKEY **key)
{
	EVP_PKEY_free(*key);
}

/* ---- PEM ---- */

bool cert_next(const char **at, const char **out, size_t *out_len)
{
	static const char begin[] = "-----BEGIN ", end[] = "-----END ";
	const char *from = *at, *to, *line;

	while ((from = strstr(from, begin)) != NULL) {
		to = strstr(from, end);
		line = to == NULL ? NULL : strstr(to + strlen(end), "-----");
		if (line == NULL)
			return false;
		*out = from;
		*out_len = (size_t)(line + 5 - from);
		from = *at = line + 5;
		if (memmem(*out, *out_len, "CERTIFICATE-----", 16) != NULL)
			return true;
	}
	return false;
}

size_t cert_count(const struct buf *pem)
{
	const char *at = pem->data, *text;
	size_t len, count = 0;

	while (pem->len > 0 && cert_next(&at, &text, &len))
		count++;
	return count;
}

/* ---- building a certificate ---- */

static EVP_PKEY *make_key(enum cert_key kind)
{
	return kind == CERT_ECDSA_P256 ? EVP_EC_gen("P-256")
	                               : EVP_RSA_gen(2048);
}

int cert_generate_key(enum cert_key kind, struct buf *out, struct err *e)
{
	AUTO(free_key) EVP_PKEY *key = make_key(kind);

	if (key == NULL)
		return fail("generate a key", e);
	return cert_pem_print_key(key, out, e);
}

static bool set_serial(X509 *x)
{
	BIGNUM *n = BN_new();
	bool ok = n != NULL && BN_rand(n, SERIAL_BITS, BN_RAND_TOP_ANY,
	                               BN_RAND_BOTTOM_ANY) == 1 &&
	          BN_to_ASN1_INTEGER(n, X509_get_serialNumber(x)) != NULL;

	BN_free(n);
	return ok;
}

/* Passing the text as a UTF8String bypasses the standard's limit of 64
 * characters, which node names can exceed. Go accepts such names. */
static bool add_name(X509_NAME *n, const char *field, const char *text)
{
	return text == NULL ||
	       X509_NAME_add_entry_by_txt(n, field, V_ASN1_UTF8STRING,
	                                  (const unsigned char *)text, -1, -1,
	                                  0) == 1;
}

static bool add_groups(X509_NAME *n, const char *groups)
{
	const char *at = groups == NULL ? "" : groups, *one;
	char group[128];
	size_t len;

	while (str_list_next(&at, ",", &one, &len)) {
		if (len >= sizeof(group))
			return false;
		(void)snprintf(group, sizeof(group), "%.*s", (int)len, one);
		if (!add_name(n, "O", group))
			return false;
	}
	return true;
}

static bool add_extension(X509 *x, X509V3_CTX *c, int nid, const char *text)
{
	X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, c, nid, text);
	bool ok = ext != NULL && X509_add_ext(x, ext, -1) == 1;

	X509_EXTENSION_free(ext);
	return ok;
}

static bool add_hosts(X509 *x, X509V3_CTX *c, const struct cert_spec *w)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	for (size_t i = 0; i < w->n_hosts; i++) {
		bool address = config_is_address(w->hosts[i]);

		/* A comma would inject another entry of any type. */
		if (!address && !config_is_host(w->hosts[i]))
			return false;
		buf_printf(&text, "%s%s:%s", i > 0 ? "," : "",
		           address ? "IP" : "DNS", w->hosts[i]);
	}
	return text.len == 0 ||
	       (buf_check(&text, &e) == 0 &&
	        add_extension(x, c, NID_subject_alt_name, text.data));
}

static bool add_uses(X509 *x, X509V3_CTX *c, const struct cert_spec *w)
{
	const char *usage = "clientAuth";

	if (w->authority)
		return add_extension(x, c, NID_basic_constraints,
				     "critical,CA:TRUE") &&
		       add_extension(x, c, NID_key_usage,
				     "critical,digitalSignature,"
				     "keyEncipherment,keyCertSign,cRLSign") &&
		       add_extension(x, c, NID_subject_key_identifier, "hash");
	if (w->server)
		usage = w->client ? "serverAuth,clientAuth" : "serverAuth";
	return add_extension(x, c, NID_key_usage,
			     "critical,digitalSignature,keyEncipherment") &&
	       add_extension(x, c, NID_ext_key_usage, usage);
}

/* Strict clients require an authority key identifier, but not every CA has a
 * subject key identifier to copy it from. */
static bool add_signer(X509 *x, X509V3_CTX *c, X509 *ca)
{
	return ca == NULL || X509_get0_subject_key_id(ca) == NULL ||
	       add_extension(x, c, NID_authority_key_identifier, "keyid");
}

static bool set_period(X509 *x, const struct cert_spec *w)
{
	return ASN1_TIME_set(X509_getm_notBefore(x), (time_t)w->from) != NULL &&
	       ASN1_TIME_set(X509_getm_notAfter(x), (time_t)w->until) != NULL;
}

static bool fill(X509 *x, EVP_PKEY *key, X509 *ca, const struct cert_spec *w)
{
	X509V3_CTX c;

	X509V3_set_ctx(&c, ca == NULL ? x : ca, x, NULL, NULL, 0);
	return X509_set_version(x, X509_VERSION_3) == 1 && set_serial(x) &&
	       set_period(x, w) && X509_set_pubkey(x, key) == 1 &&
	       add_groups(X509_get_subject_name(x), w->groups) &&
	       add_name(X509_get_subject_name(x), "CN", w->name) &&
	       X509_set_issuer_name(x, X509_get_subject_name(
	                            ca == NULL ? x : ca)) == 1 &&
	       add_signer(x, &c, ca) && add_uses(x, &c, w) &&
	       add_hosts(x, &c, w);
}

/* ---- signing ---- */

static int64_t seconds(const ASN1_TIME *t)
{
	struct tm tm;

	return ASN1_TIME_to_tm(t, &tm) == 1 ? (int64_t)timegm(&tm) : 0;
}

static int open_signer(struct signer *s, const struct cert_pair *ca,
                       struct err *e)
{
	const char *at = ca->cert.len > 0 ? ca->cert.data : "", *text;
	size_t len;

	while (s->count < CHAIN_MAX && cert_next(&at, &text, &len)) {
		s->chain[s->count] = cert_pem_read(text, len);
		if (s->chain[s->count] == NULL)
			break;
		if (X509_self_signed(s->chain[s->count++], 0) == 1)
			break;
	}
	s->key = cert_pem_read_key(ca->key.data, ca->key.len);
	if (s->count == 0 || s->key == NULL)
		return err_set(e, ERR_CORRUPT,
		               "cannot parse the CA certificate or key");
	return 0;
}

static void close_signer(struct signer *s)
{
	for (int i = 0; i < s->count; i++)
		X509_free(s->chain[i]);
	EVP_PKEY_free(s->key);
}

/* Limit the validity period to that of every CA in the chain. */
static int fit_time(const struct signer *s, struct cert_spec *w, struct err *e)
{
	for (int i = 0; i < s->count; i++) {
		int64_t from = seconds(X509_get0_notBefore(s->chain[i]));
		int64_t until = seconds(X509_get0_notAfter(s->chain[i]));

		w->from = w->from < from ? from : w->from;
		w->until = w->until > until ? until : w->until;
	}
	return w->from < w->until ? 0 :
	       err_set(e, ERR_REFUSED,
	               "the CA is not valid during the requested period");
}

/* Corporate CAs may be constrained to certain names or key usages. Time is not
 * checked: fit_time() has done that, and the period need not include now. */
static int verify(X509 *x, const struct signer *s, int purpose)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *c = X509_STORE_CTX_new();
	STACK_OF(X509) *untrusted = sk_X509_new_null();
	int result = X509_V_ERR_OUT_OF_MEM;
	bool ok = store != NULL && c != NULL && untrusted != NULL &&
	          X509_STORE_add_cert(store, s->chain[s->count - 1]) == 1;

	for (int i = 0; ok && i + 1 < s->count; i++)
		ok = sk_X509_push(untrusted, s->chain[i]) > 0;
	if (ok && X509_STORE_CTX_init(c, store, x, untrusted) == 1) {
		X509_STORE_CTX_set_flags(c, X509_V_FLAG_PARTIAL_CHAIN |
		                         X509_V_FLAG_NO_CHECK_TIME);
		(void)X509_STORE_CTX_set_purpose(c, purpose);
		result = X509_verify_cert(c) == 1 ? X509_V_OK
		      : X509_STORE_CTX_get_error(c);
	}
	sk_X509_free(untrusted);
	X509_STORE_CTX_free(c);
	X509_STORE_free(store);
	return result;
}

static int check_usages(X509 *x, const struct signer *s,
                        const struct cert_spec *w, struct err *e)
{
	int result = X509_V_OK;

	if (w->server)
		result = verify(x, s, X509_PURPOSE_SSL_SERVER);
	if (result == X509_V_OK && w->client)
		result = verify(x, s, X509_PURPOSE_SSL_CLIENT);
	if (result == X509_V_OK)
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "the CA is not allowed to issue this certificate: %s",
	              X509_verify_cert_error_string(result));
	return err_hint(e, "check the CA's name constraints and key usages "
	                "with 'openssl x509 -noout -text'");
}

/* Sign the certificate and append the intermediate CAs. */
static int sign(X509 *x, const struct signer *s, const struct cert_spec *w,
                struct buf *out, struct err *e)
{
	/* Ed25519 has a built-in digest. */
	const EVP_MD *md = EVP_PKEY_is_a(s->key, "ED25519") ? NULL
	                   : EVP_sha256();

	if (X509_sign(x, s->key, md) <= 0)
		return fail("sign a certificate", e);
	if ((s->count > 0 && check_usages(x, s, w, e) < 0) ||
	    cert_pem_print(x, out, e) < 0)
		return -1;
	for (int i = 0; i < s->count; i++)
		if (X509_self_signed(s->chain[i], 0) != 1 &&
		    cert_pem_print(s->chain[i], out, e) < 0)
			return -1;
	return 0;
}

int cert_issue(const struct cert_spec *spec, const struct cert_pair *ca,
               struct cert_pair *out, struct err *e)
{
	struct cert_spec w = *spec;
	AUTO(close_signer) struct signer s = { .count = 0 };
	AUTO(free_key) EVP_PKEY *key = NULL;
	AUTO_X509 X509 *x = X509_new();

	if (ca != NULL &&
	    (open_signer(&s, ca, e) < 0 || fit_time(&s, &w, e) < 0))
		return -1;
	key = w.keep == NULL ? make_key(w.key)
	      : cert_pem_read_key(w.keep->data, w.keep->len);
	if (x == NULL || key == NULL ||
	    !fill(x, key, ca == NULL ? NULL : s.chain[0], &w))
		return fail("create a certificate", e);
	if (ca == NULL && EVP_PKEY_up_ref(key) == 1)
		s.key = key;
	if (sign(x, &s, &w, &out->cert, e) < 0)
		return -1;
	return cert_pem_print_key(key, &out->key, e);
}

static bool extend_hosts(X509 *x, const struct cert_spec *w)
{
	GENERAL_NAMES *all = X509_get_ext_d2i(x, NID_subject_alt_name, NULL,
	                                      NULL);
	bool ok = all != NULL || (all = GENERAL_NAMES_new()) != NULL;

	for (size_t i = 0; ok && i < w->n_hosts; i++) {
		GENERAL_NAME *one = a2i_GENERAL_NAME(NULL, NULL, NULL,
			config_is_address(w->hosts[i]) ? GEN_IPADD : GEN_DNS,
			w->hosts[i], 0);

		ok = one != NULL && sk_GENERAL_NAME_push(all, one) > 0;
		if (!ok)
			GENERAL_NAME_free(one);
	}
	ok = ok && X509_add1_ext_i2d(x, NID_subject_alt_name, all, 0,
	                             X509V3_ADD_REPLACE) == 1;
	GENERAL_NAMES_free(all);
	return ok;
}

int cert_renew(const struct buf *old, const struct cert_spec *spec,
               const struct cert_pair *ca, struct buf *out, struct err *e)
{
	struct cert_spec w = *spec;
	AUTO(close_signer) struct signer s = { .count = 0 };
	AUTO_X509 X509 *x = cert_pem_read(old->data, old->len);

	if (open_signer(&s, ca, e) < 0 || fit_time(&s, &w, e) < 0)
		return -1;
	if (x == NULL || !set_serial(x) || !set_period(x, &w) ||
	    (w.n_hosts > 0 && !extend_hosts(x, &w)))
		return fail("copy a certificate", e);
	return sign(x, &s, &w, out, e);
}

void cert_pair_clear(struct cert_pair *p)
{
	buf_close(&p->cert);
	file_wipe(&p->key);
}

/* ---- inspecting a certificate ---- */

/* Return the earliest expiry in the chain, up to the first root. */
static int64_t chain_expiry(const char *pem, size_t len, int64_t until)
{
	const char *at = pem, *text;
	bool root = false;
	size_t n;

	while (!root && cert_next(&at, &text, &n) && text + n <= pem + len) {
		AUTO_X509 X509 *x = cert_pem_read(text, n);
		int64_t end = x == NULL ? until
		              : seconds(X509_get0_notAfter(x));

		until = end < until ? end : until;
		root = x != NULL && X509_self_signed(x, 0) == 1;
	}
	return until;
}

static const char *curve_name(const char *openssl_name)
{
	if (strcmp(openssl_name, "prime256v1") == 0)
		return "P-256";
	if (strcmp(openssl_name, "secp384r1") == 0)
		return "P-384";
	if (strcmp(openssl_name, "secp521r1") == 0)
		return "P-521";
	return openssl_name;
}

static void read_key(EVP_PKEY *k, struct cert_info *i)
{
	char curve[16] = "";

	i->bits = (unsigned)EVP_PKEY_get_bits(k);
	if (EVP_PKEY_is_a(k, "RSA"))
		(void)snprintf(i->kind, sizeof(i->kind), "RSA %u", i->bits);
	else if (EVP_PKEY_is_a(k, "EC") && EVP_PKEY_get_group_name(
	         k, curve, sizeof(curve), NULL) == 1)
		(void)snprintf(i->kind, sizeof(i->kind), "ECDSA %s",
			       curve_name(curve));
	else
		(void)snprintf(i->kind, sizeof(i->kind), "%.20s",
		               EVP_PKEY_get0_type_name(k));
}

int cert_read(const char *pem, size_t len, struct cert_info *out, struct err *e)
{
	struct cert_info i = { .bits = 0 };
	AUTO_X509 X509 *x = cert_pem_read(pem, len);
	X509_NAME *name;

	if (x == NULL)
		return err_set(e, ERR_CORRUPT, "not a valid certificate");
	name = X509_get_subject_name(x);
	(void)X509_NAME_get_text_by_NID(name, NID_commonName, i.name,
	                                sizeof(i.name));
	(void)X509_NAME_get_text_by_NID(name, NID_organizationName, i.group,
	                                sizeof(i.group));
	(void)X509_NAME_get_text_by_NID(X509_get_issuer_name(x),
	                                NID_commonName, i.signer,
	                                sizeof(i.signer));
	i.from = seconds(X509_get0_notBefore(x));
	i.until = chain_expiry(pem, len, seconds(X509_get0_notAfter(x)));
	i.authority = X509_check_ca(x) == 1;
	if (X509_get0_pubkey(x) != NULL)
		read_key(X509_get0_pubkey(x), &i);
	*out = i;
	return 0;
}

bool cert_is_for(const char *pem, size_t len, const char *host)
{
	AUTO_X509 X509 *x = cert_pem_read(pem, len);

	return x != NULL &&
	       (config_is_address(host) ? X509_check_ip_asc(x, host, 0)
	        : X509_check_host(x, host, 0, 0, NULL)) == 1;
}

static bool has_attribute(const X509 *x, int nid, const char *value)
{
	const X509_NAME *subject = X509_get_subject_name(x);
	int i = -1;

	while ((i = X509_NAME_get_index_by_NID(subject, nid, i)) >= 0) {
		const ASN1_STRING *s = X509_NAME_ENTRY_get_data(
			X509_NAME_get_entry(subject, i));

		if ((size_t)ASN1_STRING_length(s) == strlen(value) &&
		    memcmp(ASN1_STRING_get0_data(s), value, strlen(value)) == 0)
			return true;
	}
	return false;
}

bool cert_has_subject(const struct buf *cert, const char *name,
                      const char *group)
{
	AUTO_X509 X509 *x = cert_pem_read(cert->data, cert->len);

	return x != NULL && has_attribute(x, NID_commonName, name) &&
	       (group == NULL || has_attribute(x, NID_organizationName, group));
}

bool cert_is_signed_by(const struct buf *cert, const struct buf *ca)
{
	AUTO_X509 X509 *x = cert_pem_read(cert->data, cert->len);
	AUTO_X509 X509 *issuer = cert_pem_read(ca->data, ca->len);

	return x != NULL && issuer != NULL &&
	       X509_verify(x, X509_get0_pubkey(issuer)) == 1;
}

bool cert_is_same(const struct buf *a, const struct buf *b)
{
	AUTO_X509 X509 *x = cert_pem_read(a->data, a->len);
	AUTO_X509 X509 *y = cert_pem_read(b->data, b->len);

	return x != NULL && y != NULL && X509_cmp(x, y) == 0;
}

static bool has_key(const struct buf *all, X509 *x)
{
	const char *at = all->data, *text;
	bool same = false;
	size_t len;

	while (!same && cert_next(&at, &text, &len)) {
		AUTO_X509 X509 *y = cert_pem_read(text, len);

		same = y != NULL && EVP_PKEY_eq(X509_get0_pubkey(x),
		                                X509_get0_pubkey(y)) == 1;
	}
	return same;
}

bool cert_share_key(const struct buf *a, const struct buf *b)
{
	const char *at = a->data, *text;
	bool same = false;
	size_t len;

	while (!same && cert_next(&at, &text, &len)) {
		AUTO_X509 X509 *x = cert_pem_read(text, len);

		same = x != NULL && has_key(b, x);
	}
	return same;
}

bool cert_matches(const struct cert_pair *p)
{
	return pem_match(&p->cert, &p->key);
}
