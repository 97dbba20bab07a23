/* burst_command.c - format the command that undoes a burst of deletions. */
#include "restore/deletions/burst_command.h"

#include <inttypes.h>

#include "util/base/shell_quote.h"
#include "util/cli/cli_hint.h"

void burst_command_options(const struct cli *cli, struct buf *out)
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

void burst_command_object(const struct query_args *q, const char *verb,
                          const struct resource_key *n, uint64_t revision,
                          struct buf *out)
{
	begin(q, verb, out);
	buf_printf(out, " %s/", n->resource);
	shell_quote(out, n->name);
	buf_puts(out, " -n ");
	shell_quote(out, n->space);
	buf_printf(out, " --revision %" PRIu64, revision);
	cli_hint_option(out, "timeline", q->s.target.timeline);
	burst_command_options(q->s.cli, out);
}

void burst_command_format(const struct query_args *q, const struct burst *b,
                          const char *space, struct buf *out)
{
	begin(q, "undelete", out);
	if (space != NULL) {
		buf_puts(out, " -n ");
		shell_quote(out, space);
	}
	buf_printf(out, " --from-revision %" PRIu64 " --to-revision %" PRIu64,
	           b->first, b->last);
	burst_command_options(q->s.cli, out);
	buf_puts(out, " --apply");
}
