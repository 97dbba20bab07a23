/* diagnosis_certs.c - finds certificates that are expired or not yet valid. */

#include "cluster/certs/cert.h"
#include "cluster/kube/node_certs.h"
#include "db/distro/distro.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"

bool diagnosis_certs_check(struct diagnosis *d, const char *name,
                           const struct buf *pem, bool is_bundle)
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	const char *at = pem->len > 0 ? pem->data : "", *block;
	struct cert_info is = { .until = 0 };
	struct err why = ERR_INIT;
	char time[CLOCK_TEXT];
	size_t len;

	while (cert_next(&at, &block, &len)) {
		if (cert_read(block, is_bundle ? len : strlen(block), &is,
		              &why) < 0) {
			diagnosis_add(d, NULL, CAUSE_UNCHECKED, "cannot check "
			              "the certificate %s: %s", name,
			              ERR_TEXT(&why));
			return true;
		}
		if (is.from <= now && now <= is.until)
			return false;
		if (!is_bundle)
			break;
	}
	if (is.until == 0)
		return false;
	clock_format_local((now > is.until ? is.until : is.from) * CLOCK_NS,
	                   time);
	if (now <= is.until)
		diagnosis_add(d, NULL, CAUSE_CLOCK, "the certificate %s is not "
		              "valid before %s", name, time);
	else if (is_bundle || is.authority)
		diagnosis_add(d, NULL, CAUSE_CA_EXPIRED, "the CA certificate "
		              "%s expired at %s", name, time);
	else
		diagnosis_add(d, NULL, CAUSE_CERTIFICATE, "the certificate %s "
		              "expired at %s", name, time);
	return true;
}

/* Certificates usually expire together, so one finding is enough. */
static bool check_file(struct diagnosis *d, const char *path, bool is_bundle)
{
	/* The file may also contain the private key. */
	AUTO(file_wipe) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;
	bool found = false;

	if (path == NULL || path[0] == '\0')
		return false;
	if (file_read(path, &pem, &why) == 0)
		found = diagnosis_certs_check(d, path, &pem, is_bundle);
	else
		diagnosis_add(d, NULL, CAUSE_UNCHECKED, "%s", ERR_TEXT(&why));
	/* kubeadm does not renew the certificates of an etcd service. */
	if (found && (d->has_node || d->is_host_report) &&
	    str_list_has("kubespray,package", ",", d->distribution))
		diagnosis_about(d, path);
	return found;
}

void diagnosis_certs_node(struct diagnosis *d)
{
	AUTO(node_certs_clear) struct node_certs all = { .count = 0 };
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	const struct node_cert *c;

	node_certs_read(&all, "");
	/* The kubelet's certificate is not in the backups. */
	for (c = all.list; c < all.list + all.count; c++)
		if (c->error[0] != '\0') {
			diagnosis_add(d, NULL, c->kind == NODE_CERT_KUBELET
			              ? CAUSE_UNCHECKED : CAUSE_FILES, "%s",
			              NODE_CERTS_TEXT(c, now));
			diagnosis_about(d, c->path);
		}
	c = node_certs_first(&all, now);
	if (c == NULL || !node_certs_is_due(c, now))
		return;
	if (!diagnosis_certs_check(d, c->path, &c->pem, false))
		diagnosis_add(d, NULL, CAUSE_EXPIRING, "%s",
		              NODE_CERTS_TEXT(c, now));
	if (c->kind == NODE_CERT_CA || c->kind == NODE_CERT_EXTERNAL)
		diagnosis_about(d, c->path);
}

void diagnosis_certs_files(struct diagnosis *d, const struct distro_etcd *found)
{
	if (check_file(d, d->etcd.cacert, true) ||
	    diagnosis_find(d, CAUSE_CERTIFICATE) != NULL)
		return;
	if (found != NULL && (check_file(d, found->peer_cacert, true) ||
	                      check_file(d, found->server_cert, false) ||
	                      check_file(d, found->peer_cert, false) ||
	                      check_file(d, found->api_cert, false)))
		return;
	(void)check_file(d, d->etcd.cert, false);
}
