/* advice_host.c - the steps that repair a host's clock, certificates, address
 * or disk. */

#include "restore/doctor/advice.h"

/* Certificates that are issued under a wrong clock are invalid elsewhere. */
void advice_host_clock(struct diagnosis *d)
{
	buf_puts(advice_step_add(d, "check-clock", "correct the clocks of this "
	                         "machine and the etcd hosts; do not renew "
	                         "certificates while a clock is wrong"),
	         "date -u");
}

void advice_host_ca(struct diagnosis *d)
{
	if (d->cluster_yml != NULL)
		advice_step_lifeboat(
			advice_step_add(d, "rotate-ca", "replace the CA and "
			                "the certificates that it signed"),
			d, "cert rotate --rotate-ca");
	else
		(void)advice_step_add(d, "rotate-ca", "if this machine's clock "
		                      "is right, replace the CA as your "
		                      "distribution's manual describes; "
		                      "renewing the certificates does not "
		                      "renew their CA");
}

static bool is_kubeadm(const struct diagnosis *d)
{
	return d->distribution != NULL && !strcmp(d->distribution, "kubeadm");
}

void advice_host_certificates(struct diagnosis *d,
                              const struct diagnosis_finding *f)
{
	const char *renew = advice_step_platform(d)->renew;
	const char *action = "renew-certificates";
	const bool is_external = f->cause != CAUSE_REJECTED && f->subject[0];

	if (!is_external && (d->has_node || is_kubeadm(d))) {
		(void)advice_step_add(d, action, "renew the certificates, and "
		                      "restart the components that use them");
		advice_ssh_lifeboat(d, "cert rotate", NULL, 0);
		return;
	}
	if (is_external)
		(void)advice_step_add(d, action, "have %s renewed by its "
		                      "issuer, and restart the components that "
		                      "use it", f->subject);
	else if (d->cluster_yml != NULL)
		advice_step_lifeboat(
			advice_step_add(d, action, "renew the certificates"),
			d, "cert rotate");
	else if (renew != NULL)
		buf_puts(advice_step_add(d, action, "renew the certificates on "
		                         "each control plane node, and make "
		                         "sure that etcd and the API server "
		                         "restart"), renew);
	else
		(void)advice_step_add(d, action, "renew the certificates with "
		                      "the tool that issued them, such as "
		                      "'kubeadm certs renew all', or 'lifeboat "
		                      "cert rotate' with a cluster.yml");
}

void advice_host_address(struct diagnosis *d)
{
	buf_puts(advice_step_add(d, "check-address", "if the host's address "
	                         "has changed by accident, restore the old "
	                         "one; if the configuration is another "
	                         "node's, do not start etcd with it"),
	         d->nodes == NULL ? "ip -brief address" : "");
	if (!is_kubeadm(d))
		return;
	(void)advice_step_add(d, "restore-addresses", "to keep the new "
	                      "addresses, move the cluster to them; --ssh must "
	                      "reach each host at its new address");
	advice_ssh_lifeboat(d, "restore addresses", NULL,
	                    ADVICE_KEY | ADVICE_LOST | ADVICE_NAMES);
}

/* Next to a damaged database, the file may be the best copy of the data. */
bool advice_host_leftover(struct diagnosis *d, const struct diagnosis_member *m)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;
	char path[2 * PATH_MAX];
	struct buf *command;

	if (!diagnosis_has(d, m, CAUSE_LEFTOVER) ||
	    diagnosis_worst(d, m) == DIAGNOSIS_DAMAGE)
		return false;
	command = advice_step_add(d, "delete-leftover", "delete the file that "
	                          "the failed defragmentation has left on %s, "
	                          "but no other file in etcd's directories",
	                          diagnosis_label(m));
	if (m->dir == NULL)
		return true;
	command->failed |= diagnosis_files_paths(m, &paths, &ignored) < 0;
	(void)snprintf(path, sizeof(path), "%s/%s", paths.snap, m->leftover);
	buf_puts(command, "rm --");
	advice_step_word(command, path);
	return true;
}

void advice_host_space(struct diagnosis *d, const struct diagnosis_member *m)
{
	struct buf *command;

	if (advice_host_leftover(d, m))
		return;
	command = advice_step_add(d, "free-space", "free space on the disk of "
	                          "%s, but delete nothing in etcd's "
	                          "directories", diagnosis_label(m));
	if (m->dir == NULL)
		return;
	buf_puts(command, "df -h");
	advice_step_word(command, m->dir);
	advice_step_word(command, m->wal_dir);
}
