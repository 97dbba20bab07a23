/* legacy_provision.c - the frozen command line of lifeboat-provision. */
#include "lifeboat/legacy.h"

#include <string.h>

#include "provision/cmd/commands.h"
#include "provision/conf/settings.h"
#include "provision/options.h"

#define ON_FILE .args = "[FILE]", .max_args = 1, .operand = "cluster"
#define HOSTS "json " LEGACY_HOSTS
#define CREATE "dry-run ca-cert ca-key ca-passphrase-file "
#define ROTATE "service rotate-ca drop-old-ca drop-old-tokens " LEGACY_HOSTS

static const struct cli_opt opts[] = {
	LEGACY_NAME("name of the snapshot"),
	{ .name = "port", .same_as = "port", .alias = "listen",
	  .type = CLI_COUNT, .arg = "PORT",
	  .help = "port that clients connect to (default 6443)" },
	{ .name = NULL },
};

/* The first argument of 'cert' and 'snapshot' selects the command. */
static const struct action {
	const char *group, *name;
	int (*run)(void *config, int argc, char **argv);
	const char *refused;            /* the options of other actions */
} actions[] = {
	{ "cert", "list", provision_cmd_cert_list, CREATE ROTATE "snapshot" },
	{ "cert", "create", provision_cmd_cert_create, ROTATE "snapshot" },
	{ "cert", "recover", provision_cmd_cert_recover, CREATE ROTATE },
	{ "cert", "rotate", provision_cmd_cert_rotate, CREATE "snapshot" },
	{ "snapshot", "save", provision_cmd_save, "output" },
	{ "snapshot", "list", provision_cmd_list, "name accept-reset output" },
	{ "snapshot", "fetch", provision_cmd_fetch, "name accept-reset" },
	{ .name = NULL },
};

static int run_action(void *config, int argc, char **argv)
{
	struct settings s = *(const struct settings *)config;
	const char *group = s.cli->cmd->name, *wrong;
	const int names = strcmp(argv[0], "fetch") == 0;   /* before FILE */
	const struct action *a = actions;
	struct err e = ERR_INIT;

	while (a->name != NULL &&
	       (strcmp(a->group, group) != 0 || strcmp(a->name, argv[0]) != 0))
		a++;
	wrong = cli_first_typed(s.cli, a->refused);
	if (a->name == NULL)
		(void)err_set(&e, ERR_USAGE, "unknown command '%s %s'", group,
		              argv[0]);
	else if (wrong != NULL)
		(void)err_set(&e, ERR_USAGE, "'%s %s' does not accept --%s",
		              group, a->name, wrong);
	else if (argc <= names)
		(void)err_set(&e, ERR_USAGE, "no snapshot given: specify "
		              "'latest' or a name");
	else if (argc > names + 2)
		(void)err_set(&e, ERR_USAGE, "unexpected argument '%s'",
		              argv[names + 2]);
	if (e.kind != ERR_NONE)
		return cli_fail_usage(&e);
	if (argc > names + 1)
		s.cluster_yml = argv[names + 1];
	if (names > 0)
		s.backups.cluster = s.cluster_yml;
	s.backups.accept_new_hosts = s.accept_new_hosts;
	return a->run(&s, names, argv + 1);
}

static const struct cli_cmd commands[] = {
	{ .name = "init", LEGACY_FOR("cluster init"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_init, "" } },
	{ .name = "check", LEGACY_FOR("cluster check"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_check,
		HOSTS "hosts" } },
	{ .name = "plan", LEGACY_FOR("cluster plan"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_plan,
		HOSTS "node-size running" } },
	{ .name = "up", LEGACY_FOR("cluster up"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_up,
		HOSTS "key-type" } },
	{ .name = "cleanup", LEGACY_FOR("cluster finish-migration"), ON_FILE,
	  .implies = "force",
	  .handler = { &provision_schema, provision_cmd_finish_migration,
		HOSTS "dry-run" } },
	{ .name = "adopt", LEGACY_FOR("cluster adopt"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_adopt,
		LEGACY_HOSTS "kubeconfig ssh-user" } },
	{ .name = "status", LEGACY_FOR("cluster status"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_status, HOSTS } },
	{ .name = "defrag", LEGACY_FOR("defrag"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_defrag,
		HOSTS "dry-run skip-snapshot" } },
	{ .name = "remove", LEGACY_FOR("cluster remove"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_remove,
		HOSTS "force purge" } },
	{ .name = "cert", LEGACY_FOR("cert"),
	  .args = "list|create|recover|rotate [FILE]", .min_args = 1,
	  .max_args = 2,
	  .handler = { &provision_schema, run_action,
		CREATE ROTATE "json key-type snapshot identity" } },
	{ .name = "kubeconfig", LEGACY_FOR("cluster kubeconfig"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_kubeconfig,
		"user group days" } },
	{ .name = "snapshot", LEGACY_FOR("snapshot"),
	  .args = "save|list|fetch [NAME] [FILE]", .min_args = 1, .max_args = 3,
	  .handler = { &provision_schema, run_action,
		HOSTS "name accept-reset output " LEGACY_S3 } },
	{ .name = "lb", LEGACY_FOR("cluster lb"), ON_FILE,
	  .handler = { &provision_schema, provision_cmd_lb,
		"port weight max-fails fail-timeout connect-timeout "
		"timeout" } },
	{ .name = NULL },
};

const struct cli_program legacy_provision = {
	LEGACY_PROGRAM("lifeboat-provision",
	               "manage a Kubernetes cluster from a cluster.yml"),
	.cmds = commands, .opts = opts,
};
