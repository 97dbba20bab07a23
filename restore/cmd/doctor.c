/* doctor.c - `doctor`: find out why etcd or the control plane is down. */

#include "cluster/backups/backup_flags.h"
#include "db/distro/distro.h"
#include "db/etcd/etcd_flags.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"

struct doctor_flags {
	struct diagnosis_flags what;
	struct backup_flags backups;    /* mostly repeated in the advice */
	bool json, host_report;
};

static const struct cli_opt opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(doctor_flags, what.ssh),
	  .arg = "HOST,...", .excludes = "cluster endpoints wal-dir",
	  .help = "examine these hosts, each as [USER@]HOST[:PORT]; name all "
	  "etcd and control plane nodes, even if they are down" },
	{ .name = "host-report", CLI_FIELD(doctor_flags, host_report),
	  .hidden = true, .help = "print this host's part of doctor --ssh" },
	{ .name = "wal-dir", CLI_PATH_FIELD(doctor_flags, what.wal_dir),
	  .arg = "DIR",
	  .help = "WAL directory of the given data directory, if etcd uses "
	  "--wal-dir" },
	{ .name = "skip-rescue", CLI_FIELD(doctor_flags, what.skip_rescue),
	  .hidden = true, .unlisted = true,
	  .help = "do not compute what a rescue would recover" },
	{ CLI_GROUP(cluster_flags, doctor_flags, what.cluster) },
	{ CLI_WITHOUT(doctor_flags, what.cluster.timeout_factor) },
	{ CLI_GROUP(etcd_flags, doctor_flags, what.etcd) },
	{ CLI_GROUP(backup_flags, doctor_flags, backups) },
	{ CLI_WITHOUT(doctor_flags, backups.dir) },
	{ CLI_WITHOUT(doctor_flags, backups.versions_at) },
	{ CLI_JSON(doctor_flags) },
	{ .name = NULL },
};

static bool uses_cluster(const struct diagnosis_flags *s, const struct cli *cli)
{
	if (cli->n_args > 0 || s->cluster.file[0] == '\0' ||
	    (!cli->program->is_legacy && cli_typed(cli, "endpoints") != NULL))
		return false;
	if (strcmp(s->cluster.file, CLUSTER_FLAGS_FILE) != 0)
		return true;
	return cli_typed(cli, "cluster") != NULL
	       ? access(s->cluster.file, F_OK) == 0
	       : cluster_flags_has_default();
}

static int check_options(const struct diagnosis_flags *s, const struct cli *cli,
                         struct err *e)
{
	if (cli->n_args > 0 && cli_first_typed(cli, "cluster ssh") != NULL)
		return err_set(e, ERR_USAGE, "--%s cannot be combined with "
		               "data directories",
		               cli_first_typed(cli, "cluster ssh"));
	if (s->etcd.endpoints == NULL &&
	    cli_first_typed(cli, "cacert cert key") != NULL)
		return err_set(e, ERR_USAGE, "--cacert, --cert and --key need "
		               "--endpoints");
	return cluster_flags_check_file(cli, e);
}

static int examine(struct diagnosis *d, const struct cli *cli,
                   struct distro_etcd *found, struct err *e)
{
	const struct doctor_flags *f = cli->options;

	d->cli = cli;
	d->is_host_report = f->host_report;
	if (f->what.ssh != NULL)
		return diagnosis_ssh(d, &f->what, e);
	if (!f->host_report && uses_cluster(&f->what, cli))
		return diagnosis_hosts(d, &f->what, e);
	return diagnosis_local(d, &f->what, cli->args, (size_t)cli->n_args,
	                       found, e);
}

static int cmd_doctor(struct cli *cli, struct err *e)
{
	const struct doctor_flags *f = cli->options;
	const struct diagnosis_flags *s = &f->what;
	struct diagnosis *d = diagnosis_new(e);
	struct distro_etcd found;
	int rc = -1;

	(void)interrupt_by_signal();
	if (d != NULL &&
	    (cli->program->is_legacy || check_options(s, cli, e) == 0))
		rc = examine(d, cli, &found, e);
	if (rc == 0 && !f->host_report) {
		diagnosis_members(d);
		diagnosis_advice(d);
	}
	if (rc == 0)
		rc = diagnosis_print(d, f->json || f->host_report, e);
	if (rc < 0)
		rc = cli_fail(e);
	diagnosis_free(d);
	interrupt_end();
	return rc;
}

const struct cli_cmd restore_cmd_doctor = {
	.name = "doctor", .args = "[DIR...]", .max_args = -1,
	.help = "find out why the cluster is down, and what to do next",
	.example = "lifeboat doctor --ssh cp1,cp2,cp3 --identity backup.key\n"
	"lifeboat doctor\n"
	"lifeboat doctor /mnt/disk1/etcd /mnt/disk2/etcd",
	.text = "The command checks etcd's files, disk, certificates, alarms "
	"and members. On kubeadm and kubespray, it also checks the node files, "
	"the container runtime, the kubelet, the static pods and the API "
	"server. It reports the cause, what can be recovered, and the next "
	"command to run. It changes nothing. --identity and --destination "
	"are only passed on to that command.\n\n"
	"Without arguments, it examines the hosts of the cluster.yml in the "
	"current directory, or else the etcd of this host, or else the "
	"endpoints of snapshotd.yml. Each DIR is the "
	"data directory of a stopped member, or a copy of one. If etcd uses "
	"--wal-dir, give each WAL directory directly after its data "
	"directory.\n\n"
	"The exit code is 3 if data is damaged or differs, and 1 for any other "
	"problem.",
	.opts = opts, .size = sizeof(struct doctor_flags), .run = cmd_doctor,
};
