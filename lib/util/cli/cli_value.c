/* cli_value.c - converts between an option's text and its field. */
#include "util/cli/cli_value.h"

#include "util/base/suggest.h"
#include "util/base/units.h"

bool cli_value_is_text(const struct cli_opt *o)
{
	return o->type == CLI_TEXT || o->type == CLI_PATH ||
	       o->type == CLI_SECRET ||
	       o->type == CLI_LIST;
}

static void *field(const struct cli_opt *o, void *config)
{
	return (char *)config + o->offset;
}

/* Format a duration without rounding, as in "1h30m". */
static void format_exact(int64_t ms, char out[UNITS_TEXT])
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = {
		{ "d", 86400000 }, { "h", 3600000 }, { "m", 60000 },
		{ "s", 1000 }, { "ms", 1 },
	};
	size_t n = 0;

	(void)snprintf(out, UNITS_TEXT, "0");
	for (size_t i = 0; i < 5 && n < UNITS_TEXT; i++) {
		int64_t k = ms / units[i].ms;

		if (k <= 0)
			continue;
		n += (size_t)snprintf(out + n, UNITS_TEXT - n, "%" PRId64 "%s",
		                      k, units[i].name);
		ms -= k * units[i].ms;
	}
}

static int check_range(const struct cli_opt *o, uint64_t value,
                       const char *text, struct err *e)
{
	char low[UNITS_TEXT], high[UNITS_TEXT];

	if (value >= o->min && (o->max == 0 || value <= o->max))
		return 0;
	if (o->type == CLI_SPAN) {
		format_exact((int64_t)o->min, low);
		format_exact((int64_t)o->max, high);
	} else {
		(void)snprintf(low, sizeof(low), "%" PRIu64, o->min);
		(void)snprintf(high, sizeof(high), "%" PRIu64, o->max);
	}
	if (o->max == 0)
		return err_set(e, ERR_USAGE, "'%.64s' is below the minimum of "
		               "%s", text, low);
	return err_set(e, ERR_USAGE, "'%.64s' is out of range (%s to %s)",
	               text, low, high);
}

static int set_text(char **to, const char *text, struct err *e)
{
	char *copy = strdup(text);

	if (copy == NULL)
		return err_nomem(e);
	free(*to);
	*to = copy;
	return 0;
}

static int set_flag(bool *to, const char *text, struct err *e)
{
	bool on = strcasecmp(text, "true") == 0;

	if (!on && strcasecmp(text, "false") != 0)
		return err_set(e, ERR_USAGE, "'%.64s' is neither true nor "
		               "false", text);
	*to = on;
	return 0;
}

static int set_count(const struct cli_opt *o, uint64_t *to, const char *text,
                     struct err *e)
{
	unsigned long long n;
	char *end;

	errno = 0;
	n = strtoull(text, &end, 10);
	if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0)
		return err_set(e, ERR_USAGE, "not a number: '%.64s'", text);
	if (check_range(o, n, text, e) < 0)
		return -1;
	*to = n;
	return 0;
}

static bool allows_auto(const struct cli_opt *o)
{
	return o->dflt != NULL && strcmp(o->dflt, "auto") == 0;
}

static int set_size(const struct cli_opt *o, uint64_t *to, const char *text,
                    struct err *e)
{
	uint64_t n;

	if (allows_auto(o) && strcmp(text, "auto") == 0) {
		*to = CLI_VALUE_AUTO;
		return 0;
	}
	if (units_parse_bytes(text, &n, e) < 0 ||
	    check_range(o, n, text, e) < 0)
		return -1;
	*to = n;
	return 0;
}

static int set_span(const struct cli_opt *o, int64_t *to, const char *text,
                    struct err *e)
{
	int64_t n;

	if (units_parse_ms(text, &n, e) < 0 ||
	    check_range(o, (uint64_t)n, text, e) < 0)
		return -1;
	*to = n;
	return 0;
}

static int set_choice(const struct cli_opt *o, int *to, const char *text,
                      struct err *e)
{
	const char *guess;
	size_t n = 0;

	for (; o->choices[n] != NULL; n++)
		if (strcmp(o->choices[n], text) == 0) {
			*to = (int)n;
			return 0;
		}
	guess = suggest_word(text, o->choices, n);
	(void)err_set(e, ERR_USAGE, "'%.64s' is not one of", text);
	for (size_t i = 0; i < n; i++) {
		const struct err start = *e;

		(void)err_set(e, ERR_USAGE, "%s%s %s", start.text,
		              i > 0 ? "," : "", o->choices[i]);
	}
	return guess == NULL ? -1 : err_hint(e, "did you mean '%s'?", guess);
}

int cli_value_set(const struct cli_opt *o, void *config, const char *text,
                  struct err *e)
{
	union {
		bool flag;
		int choice;
		uint64_t count;
	} unused;
	void *to = config != NULL ? field(o, config) : &unused;

	if (config == NULL && cli_value_is_text(o))
		return 0;
	switch (o->type) {
	case CLI_FLAG:
		return set_flag(to, text, e);
	case CLI_TEXT:
	case CLI_PATH:
	case CLI_SECRET:
	case CLI_LIST:
		return set_text(to, text, e);
	case CLI_COUNT:
		return set_count(o, to, text, e);
	case CLI_SIZE:
		return set_size(o, to, text, e);
	case CLI_SPAN:
		return set_span(o, to, text, e);
	case CLI_CHOICE:
		return set_choice(o, to, text, e);
	}
	return -1;
}

int cli_value_add(const struct cli_opt *o, void *config, const char *text,
                  struct err *e)
{
	const char *old = *(char *const *)field(o, config);
	const char *separator = o->repeats ? "\n" : ",";
	char *both = NULL;
	int rc;

	if (asprintf(&both, "%s%s%s", old == NULL ? "" : old,
	             old == NULL ? "" : separator, text) < 0)
		return err_nomem(e);
	rc = cli_value_set(o, config, both, e);
	free(both);
	return rc;
}

bool cli_value_print(const struct cli_opt *o, const void *config, struct buf *b)
{
	const void *from = (const char *)config + o->offset;
	char span[UNITS_TEXT];

	switch (o->type) {
	case CLI_FLAG:
		buf_puts(b, *(const bool *)from ? "true" : "false");
		return true;
	case CLI_TEXT:
	case CLI_PATH:
	case CLI_SECRET:
	case CLI_LIST:
		if (*(char *const *)from == NULL)
			return false;
		buf_puts(b, *(char *const *)from);
		return true;
	case CLI_COUNT:
	case CLI_SIZE:
		if (allows_auto(o) && *(const uint64_t *)from == CLI_VALUE_AUTO)
			buf_puts(b, "auto");
		else
			buf_printf(b, "%" PRIu64, *(const uint64_t *)from);
		return true;
	case CLI_SPAN:
		format_exact(*(const int64_t *)from, span);
		buf_puts(b, span);
		return true;
	case CLI_CHOICE:
		buf_puts(b, o->choices[*(const int *)from]);
		return true;
	}
	return false;
}

void cli_value_clear(const struct cli_opt *o, void *config)
{
	char **text = field(o, config);

	if (!cli_value_is_text(o))
		return;
	free(*text);
	*text = NULL;
}

int cli_value_defaults(const struct cli_opt *opts, void *config, struct err *e)
{
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		if (o->dflt != NULL && cli_value_set(o, config, o->dflt, e) < 0)
			return err_wrap(e, "default of --%s", o->name);
	return 0;
}

void cli_value_clear_all(const struct cli_opt *opts, void *config)
{
	for (const struct cli_opt *o = opts; o->name != NULL; o++)
		cli_value_clear(o, config);
}

struct cli_rows *cli_value_rows(const struct cli_table *t, void *config)
{
	return (struct cli_rows *)(void *)((char *)config + t->offset);
}
