/* burst_command.c - format the command that undoes a burst of deletions. */
#include "restore/objects/burst_command.h"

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

void burst_command_format(const struct query_args *q, const struct burst *b,
                          const char *space, struct buf *out)
{
	buf_puts(out, "lifeboat undelete");
	if (q->given > 0) {             /* a directory or a destination */
		buf_puts(out, " ");
		shell_quote(out, q->backups[0]);
	}
	if (space != NULL) {
		buf_puts(out, " -n ");
		shell_quote(out, space);
	}
	buf_printf(out, " --from-revision %" PRIu64 " --to-revision %" PRIu64,
	           b->first, b->last);
	burst_command_options(q->s.cli, out);
	buf_puts(out, " --apply");
}
