/* legacy_provision.c - the frozen command line of lifeboat-provision. */
#include "lifeboat/legacy.h"

#include "cluster/session/cluster_flags.h"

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
	const struct cli_cmd *target;
	const char *refused;            /* the options of other actions */
} actions[] = {
	{ "cert", "list", &provision_cmd_cert_list, CREATE ROTATE "snapshot" },
	{ "cert", "create", &provision_cmd_cert_create, ROTATE "snapshot" },
	{ "cert", "recover", &provision_cmd_cert_recover, CREATE ROTATE },
	{ "cert", "rotate", &provision_cmd_cert_rotate, CREATE "snapshot" },
	{ "snapshot", "save", &provision_cmd_save, "output" },
	{ "snapshot", "list", &provision_cmd_list, "name accept-reset output" },
	{ "snapshot", "fetch", &provision_cmd_fetch, "name accept-reset" },
	{ .name = NULL },
};

/* Return the number of arguments between the action and FILE. */
static int count_names(const struct cli *cli)
{
	return cli->target == &provision_cmd_fetch;
}

static int choose_action(struct cli *cli, struct err *e)
{
	const char *group = cli->cmd->name, *name = cli->args[0], *wrong;
	const struct action *a = actions;

	while (a->name != NULL &&
	       (strcmp(a->group, group) != 0 || strcmp(a->name, name) != 0))
		a++;
	if (a->name == NULL)
		return err_set(e, ERR_USAGE, "unknown command '%s %s'", group,
		               name);
	cli->target = a->target;
	wrong = cli_first_typed(cli, a->refused);
	if (wrong != NULL)
		return err_set(e, ERR_USAGE, "'%s %s' does not accept --%s",
		               group, name, wrong);
	if (cli->n_args <= count_names(cli))
		return err_set(e, ERR_USAGE, "no snapshot given: specify "
		               "'latest' or a name");
	if (cli->n_args > count_names(cli) + 2)
		return err_set(e, ERR_USAGE, "unexpected argument '%s'",
		               cli->args[count_names(cli) + 2]);
	return 0;
}

/* The target gets FILE as --cluster, and only NAME as an argument. */
static int run_action(struct cli *cli, struct err *e)
{
	const char *file = cli->args[count_names(cli) + 1];

	if (cli_set(cli, "cluster", file != NULL ? file : CLUSTER_FLAGS_FILE,
	            e) < 0)
		return -1;
	cli->n_args = count_names(cli);
	cli->args[0] = cli->args[1];
	cli->args[cli->n_args] = NULL;
	return cli->target->run(cli, e);
}

static const struct cli_cmd *const commands[] = {
	LEGACY("init", LEGACY_FOR("cluster init"), ON_FILE,
	  .targets = { &provision_cmd_init }, .frozen = ""),
	LEGACY("check", LEGACY_FOR("cluster check"), ON_FILE,
	  .targets = { &provision_cmd_check }, .frozen = HOSTS "hosts"),
	LEGACY("plan", LEGACY_FOR("cluster plan"), ON_FILE,
	  .targets = { &provision_cmd_plan },
	  .frozen = HOSTS "node-size running"),
	LEGACY("up", LEGACY_FOR("cluster up"), ON_FILE,
	  .targets = { &provision_cmd_up }, .frozen = HOSTS "key-type"),
	LEGACY("cleanup", LEGACY_FOR("cluster finish-migration"), ON_FILE,
	  .implies = "force", .targets = { &provision_cmd_finish_migration },
	  .frozen = HOSTS "dry-run"),
	LEGACY("adopt", LEGACY_FOR("cluster adopt"), ON_FILE,
	  .targets = { &provision_cmd_adopt },
	  .frozen = LEGACY_HOSTS "kubeconfig ssh-user"),
	LEGACY("status", LEGACY_FOR("cluster status"), ON_FILE,
	  .targets = { &provision_cmd_status }, .frozen = HOSTS),
	LEGACY("defrag", LEGACY_FOR("defrag"), ON_FILE,
	  .targets = { &provision_cmd_defrag },
	  .frozen = HOSTS "dry-run skip-snapshot"),
	LEGACY("remove", LEGACY_FOR("cluster remove"), ON_FILE,
	  .targets = { &provision_cmd_remove }, .frozen = HOSTS "force purge"),
	LEGACY("cert", LEGACY_FOR("cert"),
	  .args = "list|create|recover|rotate [FILE]", .min_args = 1,
	  .max_args = 2, .choose = choose_action, .run = run_action,
	  .targets = { &provision_cmd_cert_list, &provision_cmd_cert_create,
	               &provision_cmd_cert_recover,
	               &provision_cmd_cert_rotate },
	  .frozen = CREATE ROTATE "json key-type snapshot identity"),
	LEGACY("kubeconfig", LEGACY_FOR("cluster kubeconfig"), ON_FILE,
	  .targets = { &provision_cmd_kubeconfig },
	  .frozen = "user group days"),
	LEGACY("snapshot", LEGACY_FOR("snapshot"),
	  .args = "save|list|fetch [NAME] [FILE]", .min_args = 1, .max_args = 3,
	  .choose = choose_action, .run = run_action,
	  .targets = { &provision_cmd_save, &provision_cmd_list,
	               &provision_cmd_fetch },
	  .frozen = HOSTS "name accept-reset output " LEGACY_S3),
	LEGACY("lb", LEGACY_FOR("cluster lb"), ON_FILE,
	  .targets = { &provision_cmd_lb },
	  .frozen = "port weight max-fails fail-timeout connect-timeout "
	  "timeout"),
	NULL,
};

const struct cli_program legacy_provision = {
	LEGACY_PROGRAM("lifeboat-provision",
	               "manage a Kubernetes cluster from a cluster.yml"),
	.cmds = commands, .opts = opts,
};
