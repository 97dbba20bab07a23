/* on_hosts.c - pass a command line to the hosts, and their errors back. */
#include "snapshotd/cmd/on_hosts.h"

#include "cluster/session/cluster_flags.h"
#include "cluster/unmanaged/unmanaged.h"
#include "snapshotd/conf/settings.h"
#include "util/base/str.h"

static const struct cli_opt opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(on_hosts, ssh), .arg = "HOST,...",
	  .help = "run on these etcd hosts instead of this machine, each as "
	  "[USER@]HOST[:PORT]" },
	{ .name = "accept-new-hosts", CLI_FIELD(on_hosts, accept_new_hosts),
	  .topic = CLI_SOURCE, .help = CLUSTER_FLAGS_NEW_HOSTS_HELP },
	{ .name = "on-host", CLI_FIELD(on_hosts, is_host), .hidden = true,
	  .help = "report to the command that was given --ssh" },
	{ .name = NULL },
};

const struct cli_group on_hosts_group = { .opts = opts };

/* The options that the operator's command handles. */
#define NOT_PASSED "ssh accept-new-hosts profile json quiet"

static int add_words(struct strvec *out, const struct cli *cli, struct err *e)
{
	const char *at = cli->cmd->name, *word;
	size_t len;

	while (str_list_next(&at, " ", &word, &len))
		strvec_add(out, "%.*s", (int)len, word);
	strvec_add(out, "--on-host");
	for (const struct cli_word *w = cli->words; w->opt != NULL; w++) {
		if (cli_has_word(NOT_PASSED, w->opt->name))
			continue;
		if (strcmp(w->opt->name, "config") == 0)
			return err_set(e, ERR_USAGE, "--config cannot be "
			               "combined with --ssh: each host reads "
			               "its own " SETTINGS_FILE);
		if (w->opt->type == CLI_PATH && w->value[0] != '/')
			return err_set(e, ERR_USAGE, "with --ssh, --%s must be "
			               "an absolute path on the hosts",
			               w->name);
		strvec_add(out, "--%s=%s", w->opt->name, w->value);
	}
	if (cli->n_args > 0)
		strvec_add(out, "--%s=%s", cli->cmd->operand, cli->args[0]);
	return strvec_check(out, e);
}

int on_hosts_open(struct on_hosts_run *r, const struct cli *cli,
                  const struct on_hosts *f, struct err *e)
{
	const struct fleet_options options = {
		.accept_new = f->accept_new_hosts, .stop = &settings_stop,
	};

	if (add_words(&r->words, cli, e) < 0)
		return -1;
	return unmanaged_connect(&r->session, f->ssh, &options, e);
}

void on_hosts_close(struct on_hosts_run *r)
{
	session_close(&r->session);
	strvec_clear(&r->words);
}

int on_hosts_fail(const struct on_hosts *f, const struct err *e)
{
	return f->is_host ? err_export(e, STDERR_FILENO) : cli_fail(e);
}

int on_hosts_merge_output(struct err *e)
{
	const int errors = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);

	if (errors >= 0 && dup2(STDOUT_FILENO, STDERR_FILENO) >= 0)
		return errors;
	(void)err_sys(e, "cannot redirect standard error");
	if (errors >= 0)
		(void)close(errors);
	return -1;
}

int on_hosts_exit(int errors, int rc, const struct err *e)
{
	const int code = rc < 0 ? err_export(e, errors) : 0;

	(void)close(errors);
	return code;
}
