/* ca_rotate.c - CA rotation with cross-signed certificates. */
#include "cluster/certs/ca_rotate.h"

#include "cluster/certs/pki.h"
#include "util/base/clock.h"

/* The state entry "kube-ca-proof" is the new CA's certificate, cross-signed by
 * the old CA. */
#define CROSS "-proof"

static const char *const ca_names[] = {
	PKI_CA, PKI_FRONT_CA, PKI_ETCD_CA,
};

enum { CAS = COUNT(ca_names) };

static const struct cert_pair *cross_cert_of(const struct state *s,
                                             const char *ca)
{
	char name[STATE_NAME];

	(void)snprintf(name, sizeof(name), "%s" CROSS, ca);
	return state_get(s, name);
}

bool ca_rotate_is_ca(const char *name)
{
	for (int i = 0; i < CAS; i++) {
		size_t n = strlen(ca_names[i]);

		if (strncmp(name, ca_names[i], n) == 0 &&
		    (name[n] == '\0' || strcmp(name + n, CROSS) == 0))
			return true;
	}
	return false;
}

bool ca_rotate_has_old(const struct state *s)
{
	for (int i = 0; i < CAS; i++)
		if (cross_cert_of(s, ca_names[i]) != NULL)
			return true;
	return false;
}

void ca_rotate_add_cross_cert(const struct state *s, const char *ca,
                              int64_t now, struct buf *cert)
{
	const struct cert_pair *p = cross_cert_of(s, ca);
	struct err ignored = ERR_INIT;
	struct cert_info i;

	if (p != NULL &&
	    cert_read(p->cert.data, p->cert.len, &i, &ignored) == 0 &&
	    i.until > now)
		buf_append(cert, p->cert.data, p->cert.len);
}

/* Create a self-signed CA, and a second certificate for the same key that is
 * signed by the old CA. */
static int make_ca(const struct cert_pair *old, const struct cert_spec *spec,
                   struct cert_pair *out_new, struct cert_pair *out_cross,
                   struct err *e)
{
	struct cert_spec same = *spec;

	if (cert_issue(spec, NULL, out_new, e) < 0)
		return -1;
	same.keep = &out_new->key;
	same.from = 0;                  /* the old CA may have expired */
	return cert_issue(&same, old, out_cross, e);
}

/* Create the CA `ca` as the successor of `before`. The two names may be the
 * same. */
static int renew(struct state *s, const char *ca, const char *before,
                 enum cert_key key, int64_t now, struct err *e)
{
	AUTO(cert_pair_clear) struct cert_pair made = CERT_PAIR_INIT;
	AUTO(cert_pair_clear) struct cert_pair cross = CERT_PAIR_INIT;
	const struct cert_pair *old = state_get(s, before);
	char cn[STATE_NAME], name[STATE_NAME], time[CLOCK_TEXT];
	struct cert_spec spec = { .name = cn, .authority = true, .key = key };
	struct cert_pair *at;

	if (old == NULL || old->key.len == 0)
		return err_set(e, ERR_REFUSED, "CA '%s': the state file has no "
		               "private key for the current CA, which must "
		               "sign the new one", ca);
	/* Clients look up an issuer by name, so each new CA gets its own. */
	clock_format_compact(now * CLOCK_NS, time);
	(void)snprintf(cn, sizeof(cn), "%s-%.20s", ca, time);
	(void)snprintf(name, sizeof(name), "%s" CROSS, ca);
	pki_set_validity(&spec, now);
	if (make_ca(old, &spec, &made, &cross, e) < 0 ||
	    buf_collect(&made.cert, old->cert.data, old->cert.len, e) < 0 ||
	    (at = state_add(s, name, e)) == NULL ||
	    state_put(s, ca, &made, e) < 0)
		return err_wrap(e, "CA '%s'", ca);
	return buf_collect(&at->cert, cross.cert.data, cross.cert.len, e);
}

int ca_rotate_renew(struct state *s, enum cert_key key, int64_t now,
                    struct err *e)
{
	for (int i = 0; i < CAS; i++)
		if ((strcmp(ca_names[i], PKI_ETCD_CA) != 0 ||
		     state_get(s, PKI_ETCD_CA) != NULL) &&
		    renew(s, ca_names[i], ca_names[i], key, now, e) < 0)
			return -1;
	return 0;
}

int ca_rotate_split_etcd(struct state *s, enum cert_key key, int64_t now,
                         struct err *e)
{
	if (renew(s, PKI_ETCD_CA, PKI_CA, key, now, e) < 0)
		return -1;
	pki_retire(s, "etcd");
	return 0;
}

static void truncate_to(struct buf *b, size_t len)
{
	b->len = len;
	b->data[len] = '\0';
}

/* Remove the cross-signed certificate from every chain that ends with it. */
static void drop_cross_cert(struct state *s, const struct buf *cross)
{
	for (size_t i = 0; i < s->count; i++) {
		struct buf *b = &s->list[i]->pair.cert;

		if (b->len > cross->len &&
		    memcmp(b->data + b->len - cross->len, cross->data,
		           cross->len) == 0)
			truncate_to(b, b->len - cross->len);
	}
}

static void drop_old(struct state *s, const char *authority)
{
	const struct cert_pair *cross = cross_cert_of(s, authority);
	char name[STATE_NAME];
	struct cert_pair *ca;
	const char *at, *text;
	struct err e = ERR_INIT;
	size_t len;

	ca = cross == NULL ? NULL : state_add(s, authority, &e);
	if (ca == NULL)
		return;
	at = ca->cert.data;
	if (cert_next(&at, &text, &len))
		truncate_to(&ca->cert,
		            (size_t)(at - ca->cert.data) + (*at == '\n'));
	drop_cross_cert(s, &cross->cert);
	(void)snprintf(name, sizeof(name), "%s" CROSS, authority);
	state_remove(s, name);
}

void ca_rotate_drop_old(struct state *s)
{
	for (int i = 0; i < CAS; i++)
		drop_old(s, ca_names[i]);
}

bool ca_rotate_etcd_has_old(const struct state *s)
{
	return cross_cert_of(s, PKI_ETCD_CA) != NULL;
}

void ca_rotate_etcd_drop_old(struct state *s)
{
	drop_old(s, PKI_ETCD_CA);
}
