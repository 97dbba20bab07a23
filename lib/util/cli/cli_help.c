/* cli_help.c - generates the --help pages from a program's table. */
#include "util/cli/cli_help.h"

#include <assert.h>

enum { WIDTH = 78, INDENT = 26 };

/* Append `text`, wrapped at WIDTH.  The first line starts at column `at`, the
 * others at `indent`.  A blank line starts a new paragraph. */
static void wrap(struct buf *b, const char *text, size_t at, size_t indent)
{
	while (*text != '\0') {
		size_t n = strcspn(text, " \n");

		if (at > indent && at + n + 1 > WIDTH) {
			buf_printf(b, "\n%*s", (int)indent, "");
			at = indent;
		} else if (at > indent) {
			buf_puts(b, " ");
			at++;
		}
		buf_append(b, text, n);
		at += n;
		text += n;
		if (strncmp(text, "\n\n", 2) == 0) {
			buf_printf(b, "\n\n%*s", (int)indent, "");
			at = indent;
		}
		text += strspn(text, " \n");
	}
	buf_puts(b, "\n");
}

/* Append what an option does, from the second character on. */
static void describe_rest(const struct cli_opt *o, struct buf *text)
{
	buf_puts(text, o->help + 1);
	for (size_t i = 0; o->choices != NULL && o->choices[i] != NULL; i++)
		buf_printf(text, "%s %s", i > 0 ? "," : ":", o->choices[i]);
	if (o->needs_cluster)
		buf_puts(text, "; only with --cluster");
}

void cli_help_option(const struct cli_opt *o, struct buf *b)
{
	/* The name of etcd is never capitalised. */
	buf_printf(b, "%c", strncmp(o->help, "etcd", 4) == 0
	           ? 'e' : toupper((unsigned char)o->help[0]));
	describe_rest(o, b);
	buf_puts(b, ".");
}

const struct cli_opt *cli_help_first(const struct cli_opt *list,
                                     const char *name)
{
	while (list->name != NULL && strcmp(list->name, name) != 0)
		list++;
	return list;
}

bool cli_help_lists(const struct cli_opt *list, const struct cli_opt *o)
{
	for (; (list = cli_help_first(list, o->name))->name != NULL; list++)
		if (strcmp(list->help, o->help) == 0 &&
		    list->needs_cluster == o->needs_cluster)
			return true;
	return false;
}

static void add_option(struct cli_opt *list, struct cli_opt o, bool on_cluster)
{
	const ptrdiff_t count = cli_help_first(list, "") - list;

	o.needs_cluster = on_cluster && strcmp(o.name, "cluster") != 0;
	if (o.hidden || cli_help_lists(list, &o))
		return;
	assert(count + 1 < CLI_OPTIONS_MAX);
	list[count] = o;
	list[count + 1].name = NULL;
}

static const struct cli_file *file_of(const struct cli_cmd *c)
{
	return c->frozen != NULL ? c->targets[0]->file : c->file;
}

void cli_help_options(const struct cli_program *p, const struct cli_cmd *c,
                      struct cli_opt out[CLI_OPTIONS_MAX])
{
	static const struct cli_opt print_config = {
		.name = "print-config", .type = CLI_FLAG,
		.help = "print the effective configuration and exit",
	};
	struct cli_opt own[CLI_OPTIONS_MAX], more[CLI_OPTIONS_MAX];

	out[0].name = NULL;
	CLI_EACH_COMMAND(i, p) {
		if (c != NULL && i != c)
			continue;
		cli_list_accepted(p, i, own);
		cli_list_accepted(p, cli_find_variant(p, i).on_cluster, more);
		for (const struct cli_opt *o = own; o->name != NULL; o++)
			add_option(out, *o, false);
		for (const struct cli_opt *o = more; o->name != NULL; o++)
			if (cli_help_first(own, o->name)->name == NULL)
				add_option(out, *o, true);
		if (file_of(i) != NULL)
			add_option(out, print_config, false);
	}
}

const struct cli_file *cli_help_file(const struct cli_program *p)
{
	CLI_EACH_COMMAND(c, p)
		if (file_of(c) != NULL)
			return file_of(c);
	return NULL;
}

static void print_option(const struct cli_opt *o, struct buf *b)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	const size_t start = b->len;

	if (o->letter != 0)
		buf_printf(b, "  -%c, --%s", o->letter, o->name);
	else
		buf_printf(b, "      --%s", o->name);
	if (o->arg != NULL)
		buf_printf(b, "=%s", o->arg);
	if (b->len - start + 2 > INDENT)
		buf_printf(b, "\n%*s", INDENT, "");
	else
		buf_printf(b, "%*s", (int)(INDENT - (b->len - start)), "");
	buf_append(&text, o->help, 1);
	describe_rest(o, &text);
	if (o->dflt != NULL)
		buf_printf(&text, " (default %s)", o->dflt);
	wrap(b, buf_text(&text), INDENT, INDENT);
}

bool cli_help_exit(int code, struct buf *b)
{
	static const struct {
		int code;
		const char *text;
	} codes[] = {
#define X(kind, word, code, passes, text) { code, text },
		ERR_KINDS(X)
#undef X
	};
	bool any = false;

	for (size_t i = 0; i < COUNT(codes); i++)
		if (codes[i].code == code && codes[i].text[0] != '\0') {
			buf_printf(b, "%s%s", any ? "; " : "", codes[i].text);
			any = true;
		}
	return any;
}

static void print_example(const char *text, struct buf *b)
{
	if (text == NULL)
		return;
	buf_puts(b, "example:\n");
	while (*text != '\0') {
		size_t n = strcspn(text, "\n");

		buf_printf(b, "  %.*s\n", (int)n, text);
		text += n + (text[n] == '\n');
	}
	buf_puts(b, "\n");
}

/* List the commands of `group`, or all commands if it is NULL. */
static void print_commands(const struct cli_program *p, const char *group,
                           struct buf *b)
{
	size_t width = 10;

	CLI_EACH_COMMAND(c, p)
		if ((group == NULL || cli_subcommand(c, group) != NULL) &&
		    strlen(c->name) > width)
			width = strlen(c->name);
	buf_puts(b, "commands:\n");
	CLI_EACH_COMMAND(c, p)
		if (group == NULL || cli_subcommand(c, group) != NULL)
			buf_printf(b, "  %-*s %s\n", (int)width, c->name,
			           c->help);
	buf_printf(b, "\nRun '%s help COMMAND' for the options of a command.\n",
	           p->name);
	if (p->man_section != 0)
		buf_printf(b, "See 'man %s' for the exit codes.\n", p->name);
}

void cli_help_program(const struct cli_program *p, struct buf *b)
{
	print_example(p->example, b);
	buf_printf(b, "usage: %s COMMAND [OPTION...]\n\n", p->name);
	wrap(b, p->text, 0, 0);
	buf_puts(b, "\n");
	print_commands(p, NULL, b);
}

void cli_help_group(const struct cli_program *p, const char *group,
                    struct buf *b)
{
	CLI_EACH_COMMAND(c, p)
		if (cli_subcommand(c, group) != NULL) {
			print_example(c->example, b);
			break;
		}
	buf_printf(b, "usage: %s %s COMMAND [OPTION...]\n\n", p->name, group);
	print_commands(p, group, b);
}

void cli_help_about(const struct cli_cmd *c, struct buf *b)
{
	buf_printf(b, "%c%s. %s", toupper((unsigned char)c->help[0]),
	           c->help + 1, c->text);
}

static void print_topic(const struct cli_opt *opts, enum cli_topic topic,
                        const char *title, struct buf *b)
{
	size_t count = 0;

	for (const struct cli_opt *o = opts; o->name != NULL; o++) {
		if (o->topic != topic)
			continue;
		if (count++ == 0 && title != NULL)
			buf_printf(b, "\n%s:\n", title);
		print_option(o, b);
	}
}

void cli_help_command(const struct cli_program *p, const struct cli_cmd *c,
                      struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	AUTO(buf_close) struct buf about = BUF_INIT(BUF_MAX_LINE);

	print_example(c->example, b);
	buf_printf(b, "usage: %s %s [OPTION...]%s%s\n\n", p->name, c->name,
	           CLI_HELP_ARGS(c));
	cli_help_about(c, &about);
	wrap(b, buf_text(&about), 0, 0);
	buf_puts(b, "\noptions:\n");
	cli_help_options(p, c, opts);
	print_topic(opts, CLI_OWN, NULL, b);
	buf_printf(b, "%-*sprint this help\n", INDENT, "  -h, --help");
	print_topic(opts, CLI_SOURCE, "source options", b);
	print_topic(opts, CLI_KEYS, "key options", b);
	print_topic(opts, CLI_ETCD, "etcd connection options", b);
	print_topic(opts, CLI_KUBE, "Kubernetes connection options", b);
	print_topic(opts, CLI_BUCKET, "options for the bucket of a cluster.yml",
	            b);
}
