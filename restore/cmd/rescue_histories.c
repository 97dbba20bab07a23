/* rescue_histories.c - prints the histories of a rescue. */
#include "restore/cmd/rescue_histories.h"

#include <stdio.h>

#include "util/base/escape.h"
#include "util/base/shell_quote.h"
#include "util/formats/jsonout.h"

struct listing {
	const struct settings *s;
	char *const *arguments;
	size_t count;
};

/* One archive can hold the data directories of several histories. */
static _Bool has_command(const struct rescue_history *h)
{
	return h->is_usable && h->is_separable;
}

static void format_command(const struct listing *l,
                           const struct rescue_history *h, struct buf *b)
{
	buf_puts(b, "lifeboat rescue");
	for (size_t i = 0; i < l->count; i++) {
		if (!h->has_argument[i])
			continue;
		buf_puts(b, l->arguments[i][0] == '-' ? " ./" : " ");
		shell_quote(b, l->arguments[i]);
	}
	cli_repeat_options(l->s->cli, "json", b);
}

static void format_text(const struct listing *l, const struct rescue_history *h,
                        size_t number, struct buf *b)
{
	char shown[ESCAPE_MAX];

	buf_printf(b, "history %-4zu ", number);
	rescue_history_describe(h, b);
	buf_puts(b, "\n");
	for (size_t i = 0, n = 0; i < l->count; i++)
		if (h->has_argument[i])
			buf_printf(b, "%-12s %s\n", n++ == 0 ? "sources" : "",
			           escape_name(l->arguments[i], shown));
	if (h->reason.len > 0)
		buf_printf(b, "because      %s\n", h->reason.data);
	if (has_command(h)) {
		buf_puts(b, "\n    ");
		format_command(l, h, b);
	} else {
		buf_printf(b, "%-12s %s", "", h->is_usable
		           ? "unpack the archive to rescue these directories"
		           : "these files are not enough for a rescue");
	}
	buf_puts(b, "\n\n");
}

static void format_json(const struct listing *l, const struct rescue_history *h,
                        struct jsonout *j, struct buf *b)
{
	struct buf command = BUF_INIT(BUF_MAX_RPC);

	jsonout_object(j, NULL);
	jsonout_list(j, "sources");
	for (size_t i = 0; i < l->count; i++)
		if (h->has_argument[i])
			jsonout_str(j, NULL, l->arguments[i]);
	jsonout_end(j);
	jsonout_u64(j, "revision", h->revision);
	jsonout_str(j, "reason", h->reason.len > 0 ? h->reason.data : NULL);
	if (has_command(h))
		format_command(l, h, &command);
	jsonout_str(j, "command", command.len > 0 ? command.data : NULL);
	jsonout_end(j);
	b->failed |= command.failed;
	buf_close(&command);
}

int rescue_histories_fail(const struct settings *s,
                          const struct rescue_report *r, char *const *arguments,
                          size_t count, struct err *e)
{
	const struct listing l = { s, arguments, count };
	struct buf b = BUF_INIT(BUF_MAX_RPC);
	struct jsonout j = JSONOUT_INIT(&b, 1);

	if (s->json) {
		jsonout_object(&j, NULL);
		jsonout_list(&j, "histories");
		for (size_t i = 0; i < r->history_count; i++)
			format_json(&l, &r->histories[i], &j, &b);
		jsonout_end(&j);
		jsonout_end(&j);
	}
	for (size_t i = 0; !s->json && i < r->history_count; i++)
		format_text(&l, &r->histories[i], i + 1, &b);
	if (cli_print(&b, e) < 0)
		return -1;
	if (fflush(stdout) != 0)
		return err_sys(e, "cannot print the histories");
	return err_hint(e, "run the command of the history that your clients "
	                "used last; it may not have the highest revision");
}
