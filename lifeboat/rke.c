/* rke.c - the command line of RKE, for a link named "rke". */
#include "lifeboat/rke.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/base/env.h"
#include "util/base/str.h"

/* RKE's options that Lifeboat lacks. Ignoring a NO_EFFECT option does not
 * change the outcome, so it only produces a warning. An UNSUPPORTED option is
 * refused. */
#define NO_EFFECT(option, short_name, reason) \
	{ .name = option, .letter = short_name, .type = CLI_FLAG, \
	  .help = NO_EFFECT_TEXT reason }
#define UNSUPPORTED(option, kind, value, reason) \
	{ .name = option, .type = kind, .arg = value, \
	  .help = UNSUPPORTED_TEXT reason }
#define NO_EFFECT_TEXT "has no effect"
#define UNSUPPORTED_TEXT "is not supported"
#define USE_OWN_CA "; 'lifeboat cert create --ca-cert' uses your own CA"

#define COMMON "config debug quiet trace ssh-agent-auth ignore-docker-version"
#define UP_OPTIONS COMMON " local dind dind-storage-driver dind-dns-server " \
                   "update-only disable-port-check init cert-dir custom-certs"

static const struct cli_opt opts[] = {
	{ .name = "config", .type = CLI_PATH, .arg = "FILE",
	  .help = "path to cluster.yml (default $RKE_CONFIG, then "
	  "cluster.yml)" },
	{ .name = "name", .type = CLI_TEXT, .arg = "NAME",
	  .help = "name of the snapshot" },
	{ .name = "force", .type = CLI_FLAG,
	  .help = "do not ask for confirmation" },
	NO_EFFECT("debug", 'd', ""),
	NO_EFFECT("quiet", 'q', ""),
	NO_EFFECT("trace", 0, ""),
	NO_EFFECT("ssh-agent-auth", 0, "; set ssh_agent_auth in cluster.yml"),
	NO_EFFECT("ignore-docker-version", 0, ""),
	NO_EFFECT("disable-port-check", 0, "; ports are still checked"),
	NO_EFFECT("use-local-state", 0, "; the local state is always used"),
	UNSUPPORTED("local", CLI_FLAG, NULL, "; list this machine in "
	            "cluster.yml instead"),
	UNSUPPORTED("dind", CLI_FLAG, NULL, ""),
	UNSUPPORTED("dind-storage-driver", CLI_TEXT, "NAME", ""),
	UNSUPPORTED("dind-dns-server", CLI_TEXT, "ADDRESS", ""),
	UNSUPPORTED("update-only", CLI_FLAG, NULL, "; 'up' changes only what "
	            "differs from cluster.yml"),
	UNSUPPORTED("init", CLI_FLAG, NULL, "; 'lifeboat cert create' writes "
	            "the cluster state"),
	UNSUPPORTED("custom-certs", CLI_FLAG, NULL, USE_OWN_CA),
	UNSUPPORTED("cert-dir", CLI_PATH, "DIR", USE_OWN_CA),
	{ .name = NULL },
};

static int prepare(struct invocation *inv)
{
	const char *cluster = invocation_take(inv, "config");

	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		_Bool refused = str_has_prefix(o->help, UNSUPPORTED_TEXT);

		if (!refused && !str_has_prefix(o->help, NO_EFFECT_TEXT))
			continue;
		if (invocation_take(inv, o->name) == NULL ||
		    (o->type == CLI_FLAG && !invocation_flag(inv, o->name)))
			continue;
		if (refused)
			return invocation_refuse("--%s %s", o->name, o->help);
		(void)fprintf(stderr, "rke: warning: --%s %s\n", o->name,
		              o->help);
	}
	if (cluster == NULL)
		cluster = env_get("RKE_CONFIG");
	if (cluster != NULL)
		invocation_set(inv, "cluster", cluster);
	return 0;
}

/* Like RKE, read the answer from standard input even if it is a pipe. */
static int remove_cluster(struct invocation *inv)
{
	struct err e = ERR_INIT;
	char answer[16] = "";

	if (!invocation_flag(inv, "force")) {
		(void)printf("Remove the Kubernetes cluster from its hosts? "
		             "[y/n]: ");
		(void)fflush(stdout);
		if (fgets(answer, sizeof(answer), stdin) == NULL)
			answer[0] = '\0';
		answer[strcspn(answer, "\r\n")] = '\0';
		if (strcasecmp(answer, "y") != 0) {
			(void)err_set(&e, ERR_REFUSED, "not confirmed; nothing "
			              "was removed");
			return cli_fail(&e);
		}
	}
	invocation_set(inv, "force", "true");
	return invocation_run(inv, &inv->command->route);
}

/* RKE accepts --service several times; the backend takes one per run. */
static int rotate(struct invocation *inv)
{
	int code = 0;

	if (invocation_take(inv, "service") == NULL)
		return invocation_run(inv, &inv->command->route);
	for (size_t i = 0; code == 0 && i < inv->count; i++) {
		if (strcmp(inv->options[i].name, "service") != 0)
			continue;
		inv->options[i].taken = 0;
		code = invocation_run(inv, &inv->command->route);
		inv->options[i].taken = 1;
	}
	return code;
}

static int restore(struct invocation *inv)
{
	const char *name = invocation_take(inv, "name");

	if (name == NULL || name[0] == '\0')
		return invocation_refuse("--name is required: give the name of "
		                         "the snapshot to restore");
	invocation_set(inv, "snapshot", name);
	return invocation_run(inv, &inv->command->route);
}

static const struct frontend_command commands[] = {
	{ .cmd = {
		.name = "up",
		.example = "rke up --config cluster.yml",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "up",
	  },
	  .own = UP_OPTIONS },
	{ .cmd = {
		.name = "remove",
		.example = "rke remove --force",
		.text = "The command takes a final snapshot and then removes "
		"the cluster, as 'lifeboat cluster remove --force' does. It "
		"asks for confirmation unless --force is given. The snapshots "
		"and the local cluster state are kept.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "remove",
	  },
	  .own = COMMON " force local dind", .run = remove_cluster },
	{ .cmd = {
		.name = "cert rotate",
		.help = "rotate certificates",
		.example = "rke cert rotate --service kubelet",
		.text = "This is the same as 'lifeboat cert rotate', except "
		"that --service may be repeated.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cert",
		.action = "rotate",
		.without = "dry-run ca-cert ca-key ca-passphrase-file "
		"snapshot identity",
	  },
	  .own = COMMON, .run = rotate },
	{ .cmd = {
		.name = "etcd snapshot-save",
		.help = "take a snapshot on every etcd host",
		.example = "rke etcd snapshot-save --name before-upgrade",
		.text = "This is the same as 'lifeboat snapshot save "
		"--cluster FILE'.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "snapshot",
		.action = "save",
		.without = "output",
	  },
	  .own = COMMON " name" },
	{ .cmd = {
		.name = "etcd snapshot-restore",
		.example = "rke etcd snapshot-restore --name before-upgrade",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "cluster",
		.without = "cluster snapshot",
	  },
	  .own = COMMON " name cert-dir custom-certs use-local-state",
	  .run = restore },
	{ .cmd = { .name = NULL } },
};

const struct frontend rke_frontend = {
	.program = {
		.name = "rke", .purpose = "run RKE commands with Lifeboat",
		.example = "rke up --config cluster.yml",
		.text = "This is Lifeboat, called through a link named rke. "
		"It accepts the RKE commands below, so that existing scripts "
		"keep working. Run 'lifeboat --help' for all other commands.",
	},
	.commands = commands, .opts = opts, .prepare = prepare,
};
