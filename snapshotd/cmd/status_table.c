/* status_table.c - align and escape the table of members. */
#include "snapshotd/cmd/status_table.h"

#include "util/base/shown.h"
#include "util/cli/cli.h"

void status_table_add(struct strvec *cells, const char *text)
{
	strvec_add(cells, "%s", text[0] != 0 ? SHOWN_NAME(text) : "-");
}

void status_table_add_age(struct strvec *cells, int64_t wall, int64_t now)
{
	char age[UNITS_TEXT] = "";

	if (wall > 0)
		units_format_ms(now > wall ? (now - wall) * 1000 : 0, age);
	status_table_add(cells, age);
}

void status_table_print(struct strvec *cells, struct buf *b)
{
	size_t widths[STATUS_TABLE_COLUMNS] = {};

	for (size_t i = 0; i < cells->count; i++) {
		size_t *width = &widths[i % STATUS_TABLE_COLUMNS];

		if (escape_width(cells->list[i]) > *width)
			*width = escape_width(cells->list[i]);
	}
	for (size_t i = 0; i < cells->count; i++) {
		const size_t column = i % STATUS_TABLE_COLUMNS;
		const char *text = cells->list[i];
		const int padding = (int)(widths[column] - escape_width(text));

		if (column + 1 < STATUS_TABLE_COLUMNS)
			buf_printf(b, "%s%*s  ", text, padding, "");
		else
			buf_printf(b, "%s\n", text);
	}
	buf_puts(b, "\n");
	b->failed |= cells->failed;
	strvec_clear(cells);
}

int status_table_finish(struct buf *report, bool is_healthy, struct err *e)
{
	if (cli_print(report, e) < 0)
		return -1;
	return is_healthy ? 0 : err_exit_code(ERR_REMOTE);
}
