/* local_etcd.c - connects the member commands to the etcd of this host. */
#include "restore/member/local_etcd.h"

#include <err.h>

static int check_unmanaged(const struct distro_etcd *d, struct err *e)
{
	if (cli_has_word("kubeadm kubespray package", d->distribution))
		return 0;
	(void)err_set(e, ERR_USAGE, "the etcd members of this host's cluster "
	              "are managed by %s", d->distribution);
	return err_hint(e, "replace the node with the tools of %s, or give "
	                "--cluster or --endpoints", d->distribution);
}

int local_etcd_connect(struct etcd_flags *f, struct distro_etcd *d,
                       bool changes_members, struct err *e)
{
	int found = f->cacert || f->cert || f->key ? 0
	                                           : distro_find(NULL, d, e);

	if (found != 1)
		return found;
	if ((changes_members && check_unmanaged(d, e) < 0) ||
	    distro_check_access(d, e) < 0)
		return -1;
	warnx("found etcd at %s (%s, from %s)", d->endpoint, d->distribution,
	      d->source);
	f->endpoints = d->endpoint;
	f->cacert = d->cacert[0] != '\0' ? d->cacert : NULL;
	f->cert = d->cert[0] != '\0' ? d->cert : NULL;
	f->key = d->key[0] != '\0' ? d->key : NULL;
	return 1;
}
