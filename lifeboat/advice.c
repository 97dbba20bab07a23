/* advice.c - hints for commands and options that users know from elsewhere. */
#include "lifeboat/advice.h"

#include "lifeboat/commands.h"

/* Commands of etcdctl, k3s, restic, Velero and RKE, by their last word. */
static const struct {
	const char *words, *hint;
} command_hints[] = {
	{ "delete rm forget",
	  "'lifeboat snapshot delete' deletes snapshots by name, and "
	  "'lifeboat snapshot prune' according to the retention rules" },
	{ "backup etcd-snapshot snapshot-save",
	  "'lifeboat snapshot save' takes a snapshot" },
	{ "snapshots",
	  "'lifeboat snapshot list' lists the snapshots" },
	{ "restore snapshot-restore",
	  "'lifeboat restore data-dir' creates an etcd data directory, as "
	  "etcdutl does; 'lifeboat restore cluster' restores a whole cluster" },
	{ "config",
	  "'lifeboat cluster init' creates a cluster.yml" },
	{ "rotate-key encrypt",
	  "'lifeboat cert rotate --service secrets' rotates the encryption "
	  "key" },
};

/* Options that the lifeboat command replaces.  `commands` lists the first or
 * last words of the commands to which a hint applies; NULL means all. */
static const struct {
	const char *option, *commands, *hint;
} option_hints[] = {
	{ "--snapshot", NULL,
	  "give the snapshot as the first argument" },
	{ "--config", "cluster cert member restore",
	  "use --cluster for a cluster.yml; --config names a snapshotd.yml" },
	{ "--host", "member",
	  "give the host as an argument: 'lifeboat member replace HOST'" },
	{ "--check", "daemon",
	  "run 'lifeboat daemon check'" },
	{ "--listen", "cluster",
	  "use --port" },
	{ "--output", "fetch export extract",
	  "give the output path as the second argument" },
	{ "--output", "list info status",
	  "the only other format is --json" },
	{ "--write-out", NULL, "use --json" },
	{ "-w", NULL, "use --json" },
	{ "--keep-last", NULL, "use --keep" },
	{ "--keep-within", NULL, "use --retention" },
	{ "--namespace", "snapshot",
	  "-n selects a namespace; a snapshot's name is an argument" },
};

static const char *last_word(const char *text)
{
	const char *space = strrchr(text, ' ');

	return space != NULL ? space + 1 : text;
}

/* Does `word` name the command, now or formerly? */
static bool is_match(const struct cli_cmd *c, const char *word)
{
	return strcmp(last_word(c->name), word) == 0 ||
	       cli_has_word(c->similar, word);
}

/* List the matching commands whose name starts with the word `group`, or all
 * matching commands if it is NULL. */
static void list_matches(const char *group, const char *word, struct buf *out)
{
	CLI_EACH_COMMAND(c, &commands_program)
		if (is_match(c, word) &&
		    (group == NULL || cli_subcommand(c, group) != NULL))
			buf_printf(out, "%s'lifeboat %s'",
			           out->len > 0 ? " or " : "", c->name);
}

static bool advise_command(const struct cli *cli, const char *text,
                           struct err *e)
{
	const char *word = last_word(text);
	AUTO(buf_close) struct buf matches = BUF_INIT(BUF_MAX_LINE);

	for (size_t i = 0; i < COUNT(command_hints); i++)
		if (cli_has_word(command_hints[i].words, word)) {
			(void)err_hint(e, "%s", command_hints[i].hint);
			return true;
		}
	if (cli->group != NULL)
		list_matches(cli->group, word, &matches);
	else if (cli_is_group(&commands_program, word))
		buf_printf(&matches, "'lifeboat %s --help'", word);
	if (matches.len == 0)
		list_matches(NULL, word, &matches);
	if (matches.len > 0)
		(void)err_hint(e, "try %s", matches.data);
	return matches.len > 0;
}

static bool is_in_group(const struct cli *cli, const char *groups)
{
	return cli->group != NULL && cli_has_word(groups, cli->group);
}

static bool applies_to(const struct cli *cli, const char *commands)
{
	return commands == NULL || is_in_group(cli, commands) ||
	       (cli->cmd != NULL &&
	        cli_has_word(commands, last_word(cli->cmd->name)));
}

static bool advise_option(const struct cli *cli, const char *option,
                          struct err *e)
{
	for (size_t i = 0; i < COUNT(option_hints); i++)
		if (strcmp(option_hints[i].option, option) == 0 &&
		    applies_to(cli, option_hints[i].commands)) {
			(void)err_hint(e, "%s", option_hints[i].hint);
			return true;
		}
	return false;
}

bool advice_give(const struct cli *cli, enum cli_unknown what,
                 const char *text, struct err *e)
{
	if (what == CLI_UNKNOWN_COMMAND)
		return advise_command(cli, text, e);
	if (cli->program->is_legacy)
		return false;
	if (what == CLI_UNKNOWN_OPTION)
		return advise_option(cli, text, e);
	if (!is_in_group(cli, "cluster cert"))
		return false;
	(void)err_hint(e, "use --cluster FILE to name the cluster.yml");
	return true;
}
