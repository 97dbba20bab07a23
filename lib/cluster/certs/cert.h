/* cert.h - issue and inspect the X.509 certificates of a cluster.
 *
 * Certificates and keys are PEM text. Keys are secret, so wipe them with
 * cert_pair_clear(). No function here accesses files. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum cert_key { CERT_RSA_2048, CERT_ECDSA_P256 };

struct cert_pair {
	struct buf cert, key;
};
#define CERT_PAIR_INIT { BUF_INIT(BUF_MAX_TEXT), BUF_INIT(BUF_MAX_TEXT) }

struct cert_spec {
	const char *name;               /* CN */
	const char *groups;             /* O, "a,b"; NULL: none */
	const char *const *hosts;       /* subject alternative names */
	size_t n_hosts;
	bool authority, server, client;
	enum cert_key key;
	const struct buf *keep;         /* key to use; NULL generates one */
	int64_t from, until;            /* Unix time */
};

struct cert_info {
	char name[128], group[128], signer[128];
	int64_t from, until;
	bool authority;
	unsigned bits;                  /* of the key */
	char kind[24];                  /* "RSA 2048", "ECDSA P-256" */
};

/* Create a key and a certificate, signed by `ca`, or self-signed if `ca` is
 * NULL. Initialize `out` with CERT_PAIR_INIT, and clear it even on failure.
 *
 * `ca` may be a chain from the signing CA up to the root; anything after the
 * root is ignored. The certificate expires no later than any CA in the chain,
 * and must satisfy their constraints (otherwise ERR_REFUSED). The intermediate
 * CAs are appended, so clients need to trust only the root. */
int cert_issue(const struct cert_spec *spec, const struct cert_pair *ca,
               struct cert_pair *out, struct err *e) MUST_USE;
/* Append a copy of the certificate `old`, with the same key, subject and
 * extensions, that `ca` has signed again.  Only the validity period of `spec`
 * is used, and its hosts, which are added to the existing ones. */
int cert_renew(const struct buf *old, const struct cert_spec *spec,
               const struct cert_pair *ca, struct buf *out,
               struct err *e) MUST_USE;
void cert_pair_clear(struct cert_pair *p);
/* Generate a private key, for use as `keep`, and append it to `out`. */
int cert_generate_key(enum cert_key kind, struct buf *out,
                      struct err *e) MUST_USE;

/* Find the next certificate's PEM block and advance `*at` past it. Return false
 * if there are no more. */
bool cert_next(const char **at, const char **out, size_t *out_len);
/* Count the certificates in a PEM text. */
size_t cert_count(const struct buf *pem);
/* Describe the first certificate in `pem`. `until` is the earliest expiry in
 * the chain up to the root. Fails with ERR_CORRUPT if the certificate cannot be
 * parsed. */
int cert_read(const char *pem, size_t len, struct cert_info *out,
              struct err *e) MUST_USE;
/* Return true if the certificate is valid for this DNS name or IP address. */
bool cert_is_for(const char *pem, size_t len, const char *host);
/* Return true if the subject has exactly this common name and includes this
 * organization.  A NULL `group` is not checked. */
bool cert_has_subject(const struct buf *cert, const char *name,
                      const char *group);
/* Return true if the first certificate of `ca` has signed `cert`. */
bool cert_is_signed_by(const struct buf *cert, const struct buf *ca);
/* Return true if both chains begin with the same certificate. */
bool cert_is_same(const struct buf *a, const struct buf *b);
/* Return true if any certificate in `a` has the same key as one in `b`. */
bool cert_share_key(const struct buf *a, const struct buf *b);
/* Return true if the private key matches the certificate. */
bool cert_matches(const struct cert_pair *p);
