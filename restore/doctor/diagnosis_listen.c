/* diagnosis_listen.c - checks that this host has etcd's listen addresses. */
#include "cluster/rebuild/node_start.h"
#include "db/distro/distro.h"
#include "restore/doctor/diagnosis.h"

int diagnosis_listen(struct diagnosis *d, struct diagnosis_member *m,
                     struct err *e)
{
	struct err why = ERR_INIT;
	struct distro_etcd etcd;
	struct launch l;
	const int found = distro_find_launch(NULL, &etcd, &l, e);

	if (found != 1)
		return found;
	if (node_start_etcd(&l, etcd.source, &why) < 0)
		diagnosis_add(d, m, CAUSE_ADDRESS, "%s", why.text);
	if (d->voters == 1 && m->peer_url[0] == '\0')
		STR_COPY(m->peer_url,
		         launch_setting(&l, "initial-advertise-peer-urls"));
	launch_clear(&l);
	return 0;
}
