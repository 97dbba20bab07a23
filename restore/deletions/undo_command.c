/* undo_command.c - format the suggested `undelete` and `revert` commands. */
#include "restore/deletions/undo_command.h"

#include "util/base/shell_quote.h"
#include "util/cli/cli_hint.h"

void undo_command_word(struct buf *out, const char *option, const char *word)
{
	if (word == NULL || word[0] == '\0')
		return;
	buf_printf(out, "%s ", option);
	shell_quote(out, word);
}

void undo_command_options(const struct cli *cli, struct buf *out)
{
	cli_hint_repeat(cli, CLI_SOURCE | CLI_KEYS | CLI_KUBE,
	                "accept-loss other-cluster timeout-factor", out);
}

static void begin(const struct query_args *q, const char *verb, struct buf *out)
{
	buf_printf(out, "lifeboat %s", verb);
	if (q->given > 0) {
		buf_puts(out, " ");
		shell_quote(out, q->backups[0]);
	}
}

void undo_command_object(const struct query_args *q, const char *verb,
                         const struct resource_key *n, uint64_t revision,
                         struct buf *out)
{
	begin(q, verb, out);
	buf_printf(out, " %s/", n->resource);
	shell_quote(out, n->name);
	undo_command_word(out, " -n", n->space);
	buf_printf(out, " --revision %" PRIu64, revision);
	cli_hint_option(out, "timeline", q->s.target.timeline);
	undo_command_options(q->s.cli, out);
}

void undo_command_undelete(const struct query_args *q, const char *space,
                           struct buf *out)
{
	begin(q, "undelete", out);
	undo_command_word(out, " -n", space);
	cli_hint_repeat(q->s.cli, 0, "exclude", out);
	undo_command_options(q->s.cli, out);
}
