/* doctor.c - `doctor`: find out why etcd does not work. */
#include "restore/cmd/commands.h"

#include <string.h>
#include <unistd.h>

#include "db/distro/distro.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"

/* The default cluster.yml is used only if it exists. */
static bool uses_cluster(const struct settings *s, int argc)
{
	if (argc > 0 || s->cluster_yml[0] == '\0' ||
	    (!s->backups.legacy && cli_typed(s->cli, "endpoints") != NULL))
		return false;
	return strcmp(s->cluster_yml, "cluster.yml") != 0 ||
	       access(s->cluster_yml, F_OK) == 0;
}

static int check_options(const struct settings *s, int argc, struct err *e)
{
	if (argc > 0 && cli_typed(s->cli, "cluster") != NULL)
		return err_set(e, ERR_USAGE, "--cluster cannot be combined "
		               "with data directories");
	if (s->etcd.endpoints == NULL &&
	    cli_first_typed(s->cli, "cacert cert key") != NULL)
		return err_set(e, ERR_USAGE, "--cacert, --cert and --key need "
		               "--endpoints");
	return settings_check_cluster(s, e);
}

int restore_cmd_doctor(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct err e = ERR_INIT;
	struct diagnosis *d = diagnosis_new(&e);
	struct distro_etcd found;
	int rc = -1;

	(void)interrupt_by_signal();
	if (d != NULL && (s->backups.legacy || check_options(s, argc, &e) == 0))
		rc = uses_cluster(s, argc)
		     ? diagnosis_hosts(d, s, &e)
		     : diagnosis_local(d, s, argv, (size_t)argc, &found, &e);
	if (rc == 0) {
		diagnosis_members(d);
		diagnosis_advice(d);
		rc = diagnosis_print(d, s->json, &e);
	}
	if (rc < 0)
		rc = restore_fail(&e);
	diagnosis_free(d);
	interrupt_end();
	return rc;
}
