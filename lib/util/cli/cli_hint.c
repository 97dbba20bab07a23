/* cli_hint.c - adds the user's options to the commands in a hint. */
#include "util/cli/cli_hint.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "util/base/shell_quote.h"
#include "util/base/str.h"

/* Only one of these options can be given. */
#define LOCATIONS "dir destination cluster ssh"

static struct {
	const char *option;
	char value[PATH_MAX];
} location;

struct quoted {
	const struct cli_cmd *cmd;
	const char *start, *end;        /* without the quotes */
};

void cli_hint_set_location(const char *option, const char *value)
{
	if (location.option != NULL)
		return;
	location.option = option;
	STR_COPY(location.value, value);
}

/* `text` follows a quote.  Return false unless it is a command that reads
 * backups. */
static bool read_command(const struct cli_program *p, const char *text,
                         struct quoted *out)
{
	const char *name = str_skip_prefix(text, p->name);

	out->start = text;
	out->end = strchr(text, '\'');
	if (name == NULL || *name++ != ' ' || out->end == NULL)
		return false;
	for (out->cmd = p->cmds; out->cmd->name != NULL; out->cmd++) {
		const char *rest = str_skip_prefix(name, out->cmd->name);

		if (rest != NULL && (rest == out->end || *rest == ' '))
			return out->cmd->reads_backups;
	}
	return false;
}

static bool lacks(const struct cli *cli, const struct quoted *q,
                  const char *option)
{
	char word[64];

	(void)snprintf(word, sizeof(word), " --%s", option);
	return cli_find_option(cli->program, &q->cmd->handler,
	                       option) != NULL &&
	       memmem(q->start, (size_t)(q->end - q->start), word,
	              strlen(word)) == NULL;
}

static void add_options(const struct cli *cli, const struct quoted *q,
                        struct buf *out)
{
	if (location.option != NULL && lacks(cli, q, location.option)) {
		buf_printf(out, " --%s ", location.option);
		shell_quote(out, location.value);
	}
	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];
		const struct cli_group *g =
			cli_find_group(cli->program, w->opt);

		if (g != NULL && g->is_repeated &&
		    lacks(cli, q, w->opt->name) &&
		    (location.option == NULL ||
		     !cli_has_word(LOCATIONS, w->opt->name)))
			cli_repeat_word(w, out);
	}
}

const char *cli_hint_complete(const struct cli *cli, const char *text,
                              struct buf *out)
{
	const char *at = text, *quote;

	while (cli != NULL && (quote = strchr(at, '\'')) != NULL) {
		struct quoted q;
		const bool found = read_command(cli->program, quote + 1, &q);
		const char *end = found ? q.end : quote + 1;

		buf_append(out, at, (size_t)(end - at));
		if (found)
			add_options(cli, &q, out);
		at = end;
	}
	buf_puts(out, at);
	return out->failed || out->data == NULL ? text : out->data;
}
