/* reporter.c - report progress on hosts, as text on standard error or as JSON
 * lines on standard output. */
#include "cluster/hosts/reporter.h"

#include "util/base/escape.h"
#include "util/base/progress.h"
#include "util/base/wait.h"
#include "util/formats/jsonout.h"

/* Each line is written with one call, because threads report concurrently. */
static void print_line(const char *type, const char *host, const char *what,
                       const char *how)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "event", type);
	if (host != NULL)
		jsonout_str(&o, "host", host);
	if (what != NULL)
		jsonout_str(&o, "what", what);
	if (how != NULL)
		jsonout_str(&o, "how", how);
	jsonout_end(&o);
	if (text.data != NULL)
		(void)printf("%s\n", text.data);
	(void)fflush(stdout);
}

/* The terminal's last line may hold a progress bar. */
__attribute__((format(printf, 1, 2)))
static void print_text(const char *fmt, ...)
{
	char line[ESCAPE_LINES_MAX], shown[ESCAPE_LINES_MAX];
	va_list ap;

	va_start(ap, fmt);
	progress_clear_line();
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	(void)fputs(escape_lines(line, shown), stderr);
	progress_resume();
	wait_postpone_report();
	va_end(ap);
}

void reporter_step(const struct reporter *ev, const char *name)
{
	if (ev->json)
		print_line("step", NULL, name, NULL);
	else if (!ev->quiet)
		print_text("%s\n", name);
}

void reporter_change(const struct reporter *ev, const char *host,
                     const char *what, const char *how)
{
	if (ev->json)
		print_line("change", host, what, how);
	else if (ev->quiet)
		return;
	else if (host == NULL)
		print_text("  %s %s\n", what, how);
	else
		print_text("  %-16s %s %s\n", host, what, how);
}

void reporter_note(const struct reporter *ev, const struct diag_item *n)
{
	if (ev->json)
		print_line(diag_word(n->level), n->path, n->text, NULL);
	else
		print_text("  %-16s %s: %s\n", n->path, diag_word(n->level),
		           n->text);
}

void reporter_warn(const struct reporter *ev, const char *where,
                   const char *fmt, ...)
{
	struct diag_item n = { .level = DIAG_WARNING };

	STR_COPY(n.path, where);
	STR_FORMAT_ARGS(n.text, fmt);
	reporter_note(ev, &n);
}

void reporter_end(const struct reporter *ev, const char *what, const char *how)
{
	if (ev->json)
		print_line("end", NULL, what, how);
}
