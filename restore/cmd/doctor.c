/* doctor.c - `doctor`: find out why etcd does not work. */
#include <string.h>
#include <unistd.h>

#include "cluster/session/cluster_flags.h"
#include "db/distro/distro.h"
#include "db/etcd/etcd_flags.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"

struct doctor_flags {
	struct diagnosis_flags what;
	bool json;
};

static const struct cli_opt opts[] = {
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
	{ CLI_JSON(doctor_flags) },
	{ .name = NULL },
};

/* The default cluster.yml is used only if it exists. */
static bool uses_cluster(const struct diagnosis_flags *s, const struct cli *cli)
{
	if (cli->n_args > 0 || s->cluster.file[0] == '\0' ||
	    (!cli->program->is_legacy && cli_typed(cli, "endpoints") != NULL))
		return false;
	return strcmp(s->cluster.file, "cluster.yml") != 0 ||
	       access(s->cluster.file, F_OK) == 0;
}

static int check_options(const struct diagnosis_flags *s, const struct cli *cli,
                         struct err *e)
{
	if (cli->n_args > 0 && cli_typed(cli, "cluster") != NULL)
		return err_set(e, ERR_USAGE, "--cluster cannot be combined "
		               "with data directories");
	if (s->etcd.endpoints == NULL &&
	    cli_first_typed(cli, "cacert cert key") != NULL)
		return err_set(e, ERR_USAGE, "--cacert, --cert and --key need "
		               "--endpoints");
	return cluster_flags_check_file(cli, e);
}

static int cmd_doctor(struct cli *cli)
{
	const struct doctor_flags *f = cli->options;
	const struct diagnosis_flags *s = &f->what;
	struct err e = ERR_INIT;
	struct diagnosis *d = diagnosis_new(&e);
	struct distro_etcd found;
	int rc = -1;

	(void)interrupt_by_signal();
	if (d != NULL &&
	    (cli->program->is_legacy || check_options(s, cli, &e) == 0))
		rc = uses_cluster(s, cli)
		     ? diagnosis_hosts(d, s, &e)
		     : diagnosis_local(d, s, cli->args, (size_t)cli->n_args,
		                       &found, &e);
	if (rc == 0) {
		diagnosis_members(d);
		diagnosis_advice(d);
		rc = diagnosis_print(d, f->json, &e);
	}
	if (rc < 0)
		rc = cli_fail(&e);
	diagnosis_free(d);
	interrupt_end();
	return rc;
}

const struct cli_cmd restore_cmd_doctor = {
	.name = "doctor", .args = "[DIR...]", .max_args = -1,
	.help = "find out why etcd does not work, and what to do next",
	.example = "lifeboat doctor\n"
	"lifeboat doctor m1 m2 m3",
	.text = "The command checks etcd's files, disk, certificates, alarms "
	"and members. It reports the cause, what can be recovered, and the "
	"next command to run. It never changes etcd or its files.\n\n"
	"Without arguments, it examines the hosts of the cluster.yml in the "
	"current directory, or else the etcd of this host. Each DIR is the "
	"data directory of a stopped member, or a copy of one. If etcd uses "
	"--wal-dir, give each WAL directory directly after its data "
	"directory.\n\n"
	"The exit code is 3 if data is damaged or differs, and 1 for any other "
	"problem.",
	.opts = opts, .size = sizeof(struct doctor_flags), .run = cmd_doctor,
};
