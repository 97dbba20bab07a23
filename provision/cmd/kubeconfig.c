/* kubeconfig.c - `cluster kubeconfig`: print a kubeconfig for an administrator
 * or user. */

#include "cluster/certs/kubeconfig.h"
#include "cluster/certs/state_file.h"
#include "cluster/config/validate.h"
#include "cluster/session/cluster_flags.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"

struct kubeconfig_flags {
	struct cluster_flags cluster;
	char *user, *group;
	uint64_t days;
};

static const struct cli_opt opts[] = {
	{ CLI_PART(cluster_flags, kubeconfig_flags, cluster, file) },
	{ .name = "user", CLI_FIELD(kubeconfig_flags, user), .arg = "NAME",
	  .help = "create a kubeconfig for this user, as named in RBAC "
	  "bindings, instead of the administrator's" },
	{ .name = "group", CLI_LIST_FIELD(kubeconfig_flags, group),
	  .arg = "NAME,...", .help = "groups of that user" },
	{ .name = "days", CLI_FIELD(kubeconfig_flags, days), .dflt = "30",
	  .arg = "N", .min = 1, .max = 3650,
	  .help = "validity of the user's certificate, in days" },
	{ .name = NULL },
};

enum { DAY_S = 86400, CLOCK_SKEW_S = 3600 };

/* Members of this group bypass RBAC. */
#define MASTERS "system:masters"

static int make(const struct kubeconfig_flags *s, const struct config *c,
                const struct state *state, struct buf *out, struct err *e)
{
	int64_t now = clock_wall_ns() / CLOCK_NS;
	const struct kubeconfig_user p = {
		.user = s->user, .groups = s->group, .key = CERT_ECDSA_P256,
		.from = now - CLOCK_SKEW_S,
		.until = now + (int64_t)s->days * DAY_S,
	};

	if (s->user[0] == '\0')
		return err_set(e, ERR_USAGE, "--user needs a name");
	if (s->group != NULL && str_list_has(s->group, ",", MASTERS))
		(void)fprintf(stderr, "warning: for %u days, the " MASTERS " "
		              "rights of '%s' cannot be revoked\n",
		              (unsigned)s->days, s->user);
	return kubeconfig_issue(c, state, &p, out, e);
}

/* A file created by shell redirection is often readable by other users. */
static void warn_of_readers(void)
{
	struct stat st;

	if (fstat(1, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_mode & 077) != 0)
		(void)fprintf(stderr, "warning: others can read the key in "
		              "this file: run 'chmod 600' on it\n");
}

static int cmd_kubeconfig(struct cli *cli, struct err *e)
{
	const struct kubeconfig_flags *s = cli->options;
	const char *file = s->cluster.file;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(config_clear) struct config c = CONFIG_INIT;
	AUTO(state_clear) struct state state = STATE_INIT;
	char path[STATE_FILE_PATH];
	int rc;

	if (s->user == NULL && s->group != NULL)
		return err_set(e, ERR_USAGE, "--group requires --user");
	if (validate_read(file, &c, e) < 0 ||
	    state_file_read(file, &state, path, e) < 0)
		return -1;
	rc = s->user == NULL ? kubeconfig_admin(&c, &state, &text, e)
	     : make(s, &c, &state, &text, e);
	if (rc < 0)
		return -1;
	if (fwrite(text.data, 1, text.len, stdout) != text.len)
		return err_sys(e, "cannot write");
	warn_of_readers();
	return 0;
}

const struct cli_cmd provision_cmd_kubeconfig = {
	.name = "cluster kubeconfig",
	.help = "print a kubeconfig for the administrator or a user",
	.example = "lifeboat cluster kubeconfig --user anna --days 7 >anna.yml",
	.text = "The administrator's kubeconfig gives full control of the "
	"cluster. 'lifeboat cluster up' also writes it to "
	"kube_config_cluster.yml.\n\n"
	"With --user, the kubeconfig has only the permissions that RBAC grants "
	"to that user or its groups, which is none at first. Kubernetes cannot "
	"revoke it before it expires.",
	.opts = opts, .size = sizeof(struct kubeconfig_flags),
	.run = cmd_kubeconfig,
};
