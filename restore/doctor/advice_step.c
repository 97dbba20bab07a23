/* advice_step.c - builds the steps of the advice, and their commands. */

#include "db/distro/distro.h"
#include "db/raft/raft_files.h"
#include "restore/doctor/advice.h"
#include "util/base/shell_quote.h"

static const struct advice_platform platforms[] = {
	{ .name = "kubeadm", .start = "systemctl restart kubelet",
	  .stop = "mkdir -p /root/stopped && mv --backup=numbered "
	          "/etc/kubernetes/manifests/etcd.yaml /root/stopped/",
	  .hide = "; to stop it, rename " DISTRO_MANIFESTS "etcd.yaml to "
	          DISTRO_STOPPED "etcd.yaml in that directory",
	  .supports_ssh = true },
	{ .name = "RKE", .start = "docker start etcd",
	  .stop = "docker stop etcd" },
	{ .name = "kubespray", .start = "systemctl start etcd",
	  .stop = "systemctl stop etcd", .supports_ssh = true },
	{ .name = "package", .start = "systemctl start etcd",
	  .stop = "systemctl stop etcd" },
	{ .name = "k3s", .start = "systemctl start k3s",
	  .stop = "systemctl stop k3s", .renew = "systemctl restart k3s",
	  .manages_members = true, .needs_export = true },
	{ .name = "RKE2", .start = "systemctl start rke2-server",
	  .stop = "systemctl stop rke2-server",
	  .stop_note = "; if etcd keeps running, rke2-killall.sh stops it and "
	               "all other pods on this server",
	  .renew = "systemctl restart rke2-server",
	  .manages_members = true, .needs_export = true },
	{ .name = "k0s", .start = "systemctl start k0scontroller",
	  .stop = "systemctl stop k0scontroller",
	  .renew = "systemctl restart k0scontroller", .manages_members = true },
	{ .name = "OpenShift", .manages_members = true, .needs_export = true },
	{ .name = NULL },
};

const struct advice_platform *advice_step_platform(const struct diagnosis *d)
{
	const struct advice_platform *p = platforms;

	while (p->name != NULL && (d->distribution == NULL ||
	                           strcmp(p->name, d->distribution) != 0))
		p++;
	return p;
}

/* --ssh requires an etcd with client certificates. */
bool advice_step_supports_ssh(const struct diagnosis *d)
{
	return advice_step_platform(d)->supports_ssh && d->etcd.cert != NULL;
}

struct buf *advice_step_add(struct diagnosis *d, const char *action,
                            const char *fmt, ...)
{
	struct diagnosis_step *step = &d->steps[DIAGNOSIS_STEPS_MAX - 1];
	char text[BUF_MAX_LINE];

	/* Incomplete advice must not be printed. */
	if (d->step_count == DIAGNOSIS_STEPS_MAX)
		step->text.failed = true;
	else
		step = &d->steps[d->step_count++];
	STR_FORMAT_ARGS(text, fmt);
	step->action = action;
	buf_puts(&step->text, text);
	return &step->command;
}

void advice_step_word(struct buf *command, const char *word)
{
	if (word == NULL)
		return;
	buf_puts(command, " ");
	shell_quote(command, word);
}

void advice_step_directories(struct buf *command,
                             const struct diagnosis_member *m)
{
	advice_step_word(command, m->dir);
	if (m->wal_dir != NULL && raft_files_has_wal(m->wal_dir))
		advice_step_word(command, m->wal_dir);
}

/* Append the options that etcdctl and Lifeboat have in common. */
static void put_connection(struct buf *command, const struct diagnosis *d)
{
	AUTO(buf_close) struct buf urls = BUF_INIT(BUF_MAX_TEXT);

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->url[0] == '\0' || m->learner || m->copy)
			continue;
		if (d->split_undecided ||
		    (diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE && !m->removed &&
		     (m->responds || diagnosis_responding(d) == 0)))
			buf_printf(&urls, "%s%s", urls.len > 0 ? "," : "",
			           m->url);
	}
	cli_hint_option(command, "endpoints",
	                urls.len > 0 ? urls.data : d->etcd.endpoints);
	cli_hint_option(command, "cacert", d->etcd.cacert);
	cli_hint_option(command, "cert", d->etcd.cert);
	cli_hint_option(command, "key", d->etcd.key);
	cli_hint_option(command, "user", d->etcd.user);
	command->failed |= urls.failed;
}

void advice_step_target(struct buf *command, const struct diagnosis *d)
{
	if (d->cluster_yml == NULL) {
		put_connection(command, d);
		cli_hint_option(command, "password-file",
		                d->etcd.password_file);
	} else if (strcmp(d->cluster_yml, "cluster.yml") != 0) {
		cli_hint_option(command, "cluster", d->cluster_yml);
	}
}

void advice_step_lifeboat(struct buf *command, const struct diagnosis *d,
                          const char *words)
{
	buf_printf(command, "lifeboat %s", words);
	advice_step_target(command, d);
}

void advice_step_etcdctl(struct buf *command, const struct diagnosis *d,
                         const char *words)
{
	buf_printf(command, "etcdctl %s", words);
	if (d->cluster_yml == NULL)
		put_connection(command, d);
}

const char *advice_step_etcdctl_host(const struct diagnosis *d)
{
	return d->cluster_yml != NULL ? " (run this on an etcd host)" : "";
}
