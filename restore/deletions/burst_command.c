/* burst_command.c - format the command that undoes a burst of deletions. */
#include "restore/deletions/burst_command.h"

#include <inttypes.h>

#include "util/base/shell_quote.h"
#include "util/base/str.h"

static void repeat_option(const struct cli_word *w, struct buf *out)
{
	static const char *const repeated[] = {
		"config", "dir", "destination", "versions-at", "cluster", "ssh",
		"accept-new-hosts", "identity", "encryption-config",
		"token-file", "accept-loss", "kubeconfig", "context",
		"other-cluster", "timeout-factor", "etcd-prefix", NULL,
	};

	if (str_is_one_of(w->opt->name, repeated))
		cli_repeat_word(w, out);
}

void burst_command_options(const struct cli *cli, struct buf *out)
{
	for (int i = 0; i < cli->n_words; i++)
		repeat_option(&cli->words[i], out);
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
	if (q->s.timeline != NULL) {
		buf_puts(out, " --timeline ");
		shell_quote(out, q->s.timeline);
	}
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
