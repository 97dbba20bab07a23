/* settings.c - helpers for the restore and inspection commands. */
#include "restore/conf/settings.h"

#include <unistd.h>

int settings_check_ssh(const struct settings *s, struct err *e)
{
	if (s->ssh != NULL)
		return 0;
	if (s->lost != NULL)
		return err_set(e, ERR_USAGE, "--lost needs --ssh; with a "
		               "cluster.yml, remove lost hosts from that file");
	if (s->workers != NULL || s->addresses != NULL || s->endpoint != NULL)
		return err_set(e, ERR_USAGE, "--advertise-addresses, "
		               "--control-plane-endpoint and --workers need "
		               "--ssh");
	return 0;
}

int settings_check_cluster(const struct settings *s, struct err *e)
{
	if (!cli_typed(s->cli, "cluster") || access(s->cluster_yml, F_OK) == 0)
		return 0;
	return err_set(e, ERR_MISSING, "cluster.yml '%.300s' not found",
	               s->cluster_yml);
}

int restore_fail(const struct err *e)
{
	return cli_fail(e);
}
