/* node_adapt_certs.c - renew a node's certificates, and add its new names. */

#include "cluster/rebuild/node_adapt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/file.h"

/* The validity is kubeadm's default.  Backdating allows for a slow clock. */
enum {
	DAY_S = 86400, VALIDITY_S = 365 * DAY_S, RENEW_BEFORE_S = 30 * DAY_S,
	BACKDATE_S = DAY_S,
};

static const char *const ca_names[] = {
	"ca", "etcd/ca", "front-proxy-ca", NULL,
};

static int check_ca(const struct node_adapt *a, const struct node_plan *p,
                    const char *name, struct err *e)
{
	const struct cert_pair ca = node_profile_pair(&p->files, name);
	struct cert_info is;

	if (ca.key.len == 0) {
		(void)err_set(e, ERR_REFUSED, KUBEADM_PKI "%s.key is missing, "
		              "as with an external CA, so no certificates can "
		              "be issued", name);
		if (p->in_place)
			return err_hint(e, "put that key there for this run, "
			                "or give the host its old address");
		return err_hint(e, "see rebuild.md in the manual");
	}
	if (cert_read(ca.cert.data, ca.cert.len, &is, e) < 0)
		return err_wrap(e, KUBEADM_PKI "%s.crt", name);
	if (is.until > a->now)
		return 0;
	return err_set(e, ERR_REFUSED, "the CA " KUBEADM_PKI "%s.crt expired "
	               "at %s", name, SHOWN_TIME(is.until * CLOCK_NS));
}

int node_adapt_certs_issue(const struct node_adapt *a,
                           const struct node_plan *p, const char *user,
                           const char *group, struct cert_pair *out,
                           struct err *e)
{
	const struct cert_pair ca = node_profile_pair(&p->files, "ca");
	const struct cert_spec spec = {
		.name = user, .groups = group, .client = true,
		.key = CERT_ECDSA_P256,
		.from = a->now - BACKDATE_S, .until = a->now + VALIDITY_S,
	};

	return cert_issue(&spec, &ca, out, e);
}

/* Add `to` to the NULL-terminated `hosts` if the certificate is valid for
 * `from` only, and return the number of additions. */
static size_t add_host(const struct buf *pem, const char *from, const char *to,
                       const char **hosts, size_t count)
{
	if (!cert_is_for(pem->data, pem->len, from) ||
	    cert_is_for(pem->data, pem->len, to) || str_is_one_of(to, hosts))
		return 0;
	hosts[count] = to;
	return 1;
}

static int sign_again(const struct node_plan *p, const struct cert_spec *spec,
                      struct buf *pem, struct err *e)
{
	for (size_t i = 0; ca_names[i] != NULL; i++) {
		const struct cert_pair ca =
			node_profile_pair(&p->files, ca_names[i]);
		struct buf out = BUF_INIT(BUF_MAX_TEXT);

		if (!cert_is_signed_by(pem, &ca.cert))
			continue;
		if (cert_renew(pem, spec, &ca, &out, e) < 0) {
			buf_close(&out);
			return -1;
		}
		file_wipe(pem);
		*pem = out;
		return 1;
	}
	return 0;
}

/* The old names stay, because one of them may be the control plane endpoint. */
int node_adapt_certs_renew(const struct node_adapt *a,
                           const struct node_plan *p, const char *path,
                           struct buf *pem, struct err *e)
{
	const struct node_profile *old = &p->from->is;
	const char *hosts[4] = { NULL };
	struct cert_spec s = {
		.hosts = hosts,
		.from = a->now - BACKDATE_S, .until = a->now + VALIDITY_S,
	};
	struct err not_a_certificate = ERR_INIT;
	struct cert_info is;
	bool expires;
	int rc;

	if (cert_read(pem->data, pem->len, &is, &not_a_certificate) < 0 ||
	    is.authority)
		return 0;
	s.n_hosts += add_host(pem, old->name, p->name, hosts, s.n_hosts);
	s.n_hosts += add_host(pem, old->address, p->address, hosts, s.n_hosts);
	if (a->endpoint != NULL)
		s.n_hosts += add_host(pem, "kubernetes", a->endpoint->host,
		                      hosts, s.n_hosts);
	expires = is.until < a->now + RENEW_BEFORE_S;
	if (s.n_hosts == 0 && !expires)
		return 0;
	rc = strstr(pem->data, "PRIVATE KEY") ? 0 : sign_again(p, &s, pem, e);
	if (rc == 0)
		reporter_warn(a->events, p->host, "the certificate '%.200s' "
		              "%s, and is not one that kubeadm issues: replace "
		              "it yourself", path, expires ? "has expired or "
		              "expires soon" : "lacks the new name or address");
	else if (rc == 1 && expires)
		reporter_change(a->events, p->host, path,
		                "gets a renewed certificate");
	return rc < 0 ? err_wrap(e, "'%.200s'", path) : rc;
}

int node_adapt_certs(const struct node_adapt *a, struct node_plan *p,
                     struct err *e)
{
	for (size_t i = 0; ca_names[i] != NULL; i++)
		if (check_ca(a, p, ca_names[i], e) < 0)
			return -1;
	for (size_t i = 0; i < p->files.count; i++) {
		struct node_tar_file *f = &p->files.list[i];

		if (f->type == NODE_TAR_FILE && f->data.len > 0 &&
		    str_has_prefix(f->data.data, "-----BEGIN CERTIFICATE") &&
		    node_adapt_certs_renew(a, p, f->path, &f->data, e) < 0)
			return -1;
	}
	return 0;
}
