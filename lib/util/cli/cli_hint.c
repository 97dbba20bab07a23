/* cli_hint.c - adds the user's options to the commands in a hint. */
#include "util/cli/cli_hint.h"

#include "util/base/shell_quote.h"
#include "util/base/str.h"
#include "util/cli/cli_extension.h"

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

void cli_hint_option(struct buf *out, const char *name, const char *value)
{
	if (value == NULL)
		return;
	buf_printf(out, " --%s ", name);
	shell_quote(out, value);
}

static void repeat(const struct cli *cli, const struct cli_word *w,
                   unsigned topics, const char *names, struct buf *out)
{
	const struct cli_opt *o = w->opt;

	if (o->type == CLI_SECRET || cli_extension_is_implied(cli, o->name) ||
	    ((o->topic & topics) == 0 && !cli_has_word(names, o->name)))
		return;
	if (o->type != CLI_FLAG)
		cli_hint_option(out, o->name, w->value);
	else if (strcmp(w->value, "true") == 0)
		buf_printf(out, " --%s", o->name);
	else
		buf_printf(out, " --%s=%s", o->name, w->value);
}

void cli_hint_repeat(const struct cli *cli, unsigned topics, const char *names,
                     struct buf *out)
{
	for (int i = 0; i < cli->n_words; i++)
		repeat(cli, &cli->words[i], topics, names, out);
}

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
	CLI_EACH_COMMAND(c, p) {
		const char *rest = str_skip_prefix(name, c->name);

		out->cmd = c;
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
	return cli_find_option(cli->program, q->cmd, option) != NULL &&
	       memmem(q->start, (size_t)(q->end - q->start), word,
	              strlen(word)) == NULL;
}

static void add_options(const struct cli *cli, const struct quoted *q,
                        struct buf *out)
{
	if (location.option != NULL && lacks(cli, q, location.option))
		cli_hint_option(out, location.option, location.value);
	for (int i = 0; i < cli->n_words; i++) {
		const struct cli_word *w = &cli->words[i];

		if (lacks(cli, q, w->opt->name) &&
		    (location.option == NULL ||
		     !cli_has_word(LOCATIONS, w->opt->name)))
			repeat(cli, w, CLI_SOURCE | CLI_KEYS, NULL, out);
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
