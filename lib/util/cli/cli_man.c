/* cli_man.c - generates a man page, in roff, from a program's table. */
#include "util/cli/cli_help.h"

#include "util/base/version.h"

/* Append text, escaping roff requests, backslashes, and the characters that
 * roff would replace with typographic ones, which a shell does not accept. */
static void append_text(struct buf *b, const char *text, size_t len)
{
	static const char special[] = "\\-'`~^";
	static const char *const escapes[] = {
		"\\e", "\\-", "\\(aq", "\\(ga", "\\(ti", "\\(ha",
	};

	for (size_t i = 0; i < len; i++) {
		const char *found = strchr(special, text[i]);

		if ((i == 0 || text[i - 1] == '\n') && text[i] == '.')
			buf_puts(b, "\\&");
		if (found != NULL)
			buf_puts(b, escapes[found - special]);
		else
			buf_append(b, text + i, 1);
	}
}

/* Append `roff` as it is, with each "%s" replaced by an escaped argument.  No
 * other conversion is supported. */
__attribute__((format(printf, 2, 3)))
static void markup(struct buf *b, const char *roff, ...)
{
	const char *at;
	va_list ap;

	va_start(ap, roff);
	while ((at = strstr(roff, "%s")) != NULL) {
		const char *text = va_arg(ap, const char *);

		buf_append(b, roff, (size_t)(at - roff));
		append_text(b, text, strlen(text));
		roff = at + strlen("%s");
	}
	va_end(ap);
	buf_puts(b, roff);
}

static void section(struct buf *b, const char *title)
{
	buf_printf(b, ".SH %s\n", title);
}

/* Blank lines separate paragraphs; lines that start with a tab are verbatim. */
static void free_text(const char *text, struct buf *b)
{
	bool verbatim = false;

	while (*text != '\0') {
		size_t n = strcspn(text, "\n");

		if ((text[0] == '\t') != verbatim) {
			verbatim = !verbatim;
			buf_puts(b, verbatim ? ".nf\n.RS\n" : ".RE\n.fi\n");
		}
		if (n == 0)
			buf_puts(b, verbatim ? "\n" : ".PP\n");
		append_text(b, text + verbatim, n - verbatim);
		if (n > 0)
			buf_puts(b, "\n");
		text += n + (text[n] == '\n');
	}
	if (verbatim)
		buf_puts(b, ".RE\n.fi\n");
}

static void example(const char *text, struct buf *b)
{
	if (text != NULL)
		markup(b, ".PP\n.nf\n.RS\n%s\n.RE\n.fi\n", text);
}

static void synopsis(const struct cli_program *p, struct buf *b)
{
	section(b, "SYNOPSIS");
	CLI_EACH_COMMAND(c, p) {
		buf_puts(b, c == p->cmds[0] ? "" : ".br\n");
		markup(b, "\\fB%s %s\\fR [\\fIOPTION\\fR...]%s%s\n", p->name,
		       c->name, CLI_HELP_ARGS(c));
	}
}

static void commands(const struct cli_program *p, struct buf *b)
{
	AUTO(buf_close) struct buf about = BUF_INIT(BUF_MAX_LINE);

	section(b, "COMMANDS");
	CLI_EACH_COMMAND(c, p) {
		markup(b, ".SS %s%s%s\n", c->name, CLI_HELP_ARGS(c));
		buf_clear(&about);
		cli_help_about(c, &about);
		free_text(buf_text(&about), b);
		example(c->example, b);
	}
}

static void accepted_by(const struct cli_program *p, const struct cli_opt *o,
                        struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];
	const char *before = " For ";

	CLI_EACH_COMMAND(c, p) {
		cli_help_options(p, c, opts);
		if (!cli_help_lists(opts, o))
			continue;
		markup(b, "%s\\fB%s\\fR", before, c->name);
		before = ", ";
	}
	buf_puts(b, ".");
}

static void explain(const struct cli_opt *o, struct buf *b)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	cli_help_option(o, &text);
	append_text(b, text.data, text.len);
	if (o->dflt != NULL)
		markup(b, " Default: %s.", o->dflt);
}

static void option(const struct cli_program *p, const struct cli_opt *o,
                   struct buf *b)
{
	buf_puts(b, ".TP\n");
	if (o->letter != 0)
		buf_printf(b, "\\fB\\-%c\\fR, ", o->letter);
	markup(b, "\\fB\\-\\-%s\\fR", o->name);
	if (o->arg != NULL)
		markup(b, "=\\fI%s\\fR", o->arg);
	buf_puts(b, "\n");
	explain(o, b);
	if (o->yaml != NULL)
		markup(b, " Configuration key: \\fB%s\\fR.", o->yaml);
	accepted_by(p, o, b);
	buf_puts(b, "\n");
}

static int by_name(const void *left, const void *right)
{
	const struct cli_opt *a = left, *b = right;
	int order = strcmp(a->name, b->name);

	if (order == 0)
		order = strcmp(a->help, b->help);
	return order != 0 ? order : a->needs_cluster - b->needs_cluster;
}

static void options(const struct cli_program *p, struct buf *b)
{
	struct cli_opt opts[CLI_OPTIONS_MAX];

	section(b, "OPTIONS");
	cli_help_options(p, NULL, opts);
	qsort(opts, (size_t)(cli_help_first(opts, "") - opts), sizeof(*opts),
	      by_name);
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		option(p, o, b);
	buf_puts(b, ".TP\n\\fB\\-h\\fR, \\fB\\-\\-help\\fR\nPrint help for the "
	         "program or for a command.\n"
	         ".TP\n\\fB\\-\\-version\\fR\nPrint the version.\n"
	         ".TP\n\\fB\\-\\-completion\\fR\nPrint a bash completion "
	         "script.\n");
}

static void tables(const struct cli_table *t, struct buf *b)
{
	for (; t != NULL && t->key != NULL; t++) {
		markup(b, ".PP\n\\fB%s\\fR is a list of maps: %s.  Each map "
		       "has these keys:\n", t->key, t->help);
		for (const struct cli_opt *o = t->opts; o->name != NULL; o++) {
			markup(b, ".TP\n\\fB%s\\fR\n", o->yaml);
			explain(o, b);
			buf_puts(b, "\n");
		}
	}
}

static void file(const struct cli_program *p, struct buf *b)
{
	const struct cli_file *s = cli_help_file(p);

	if (s == NULL)
		return;
	section(b, "CONFIGURATION FILE");
	buf_puts(b, "The configuration file is in YAML.  \\fB\\-\\-config\\fR "
	         "names it.");
	if (p->config_file != NULL)
		markup(b, "  The default is \\fI%s\\fR, if that file exists.",
		       p->config_file);
	buf_puts(b, "  The command line overrides the file.  An unknown key is "
	         "an error.  A dot in a key above denotes a nested map:\n"
	         ".PP\n.nf\n.RS\nendpoints: https://10.0.0.1:2379\n"
	         "retention:\n  count: 10\n  daily: 7\n.RE\n.fi\n");
	tables(s->tables, b);
}

static void exit_status(struct buf *b)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	section(b, "EXIT STATUS");
	for (int code = 0; code <= CLI_HELP_EXIT_MAX; code++) {
		buf_clear(&text);
		if (!cli_help_exit(code, &text))
			continue;
		buf_printf(b, ".TP\n\\fB%d\\fR\n", code);
		append_text(b, text.data, text.len);
		buf_puts(b, "\n");
	}
}

void cli_man_page(const struct cli_program *p, struct buf *b)
{
	char upper[64];
	size_t i;

	for (i = 0; i < sizeof(upper) - 1 && p->name[i] != '\0'; i++)
		upper[i] = (char)toupper((unsigned char)p->name[i]);
	upper[i] = '\0';
	markup(b, ".TH %s", upper);
	buf_printf(b, " %d \"\" \"Lifeboat %s\"\n", p->man_section,
	           LIFEBOAT_VERSION);
	/* Hyphenation would split keys, paths and variables.  groff's macros
	 * restore these settings from HY and AD at every paragraph. */
	buf_puts(b, ".nr HY 0\n.ds AD l\n.nh\n.ad l\n");
	section(b, "NAME");
	markup(b, "%s \\- %s\n", p->name, p->purpose);
	synopsis(p, b);
	section(b, "DESCRIPTION");
	free_text(p->text, b);
	example(p->example, b);
	commands(p, b);
	options(p, b);
	file(p, b);
	exit_status(b);
	for (const struct cli_section *s = p->sections;
	     s != NULL && s->title != NULL; s++) {
		section(b, s->title);
		free_text(s->text, b);
	}
}
