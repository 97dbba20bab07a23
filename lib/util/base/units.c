/* units.c - parses and formats durations and sizes. */
#include "util/base/units.h"

struct unit {
	const char *name;
	uint64_t factor;
};

/* Largest unit first. With a factor of at most 2^40, a six-digit fraction
 * cannot overflow 64 bits. */
static const struct unit durations[] = {
	{ "w", 604800000 }, { "d", 86400000 }, { "h", 3600000 },
	{ "m", 60000 }, { "s", 1000 }, { "ms", 1 },
};
static const struct unit sizes[] = {
	{ "TiB", UINT64_C(1) << 40 }, { "GiB", UINT64_C(1) << 30 },
	{ "MiB", UINT64_C(1) << 20 }, { "KiB", UINT64_C(1) << 10 },
	{ "TB", UINT64_C(1000000000000) }, { "GB", UINT64_C(1000000000) },
	{ "MB", UINT64_C(1000000) }, { "KB", UINT64_C(1000) }, { "B", 1 },
};
enum {
	DURATIONS = COUNT(durations),
	SIZES = COUNT(sizes),
	FRACTION = 1000000,
};

struct number {
	uint64_t whole, millionths;
};

enum outcome { VALID, INVALID, TOO_LARGE };

static enum outcome read_number(const char **at, struct number *n)
{
	uint64_t digit, scale = FRACTION;

	n->whole = n->millionths = 0;
	if (!isdigit((unsigned char)**at))
		return INVALID;
	for (; isdigit((unsigned char)**at); (*at)++) {
		digit = (uint64_t)(**at - '0');
		if (ckd_mul(&n->whole, n->whole, 10) ||
		    ckd_add(&n->whole, n->whole, digit))
			return TOO_LARGE;
	}
	if (**at != '.')
		return VALID;
	if (!isdigit((unsigned char)*++*at))
		return INVALID;
	for (; isdigit((unsigned char)**at); (*at)++) {
		scale /= 10;
		if (scale == 0)
			return INVALID;
		n->millionths += (uint64_t)(**at - '0') * scale;
	}
	return VALID;
}

static enum outcome add(uint64_t *sum, const struct number *n, uint64_t factor)
{
	uint64_t part = (n->millionths * factor + FRACTION - 1) / FRACTION;
	uint64_t whole;

	if (ckd_mul(&whole, n->whole, factor) || ckd_add(sum, *sum, whole) ||
	    ckd_add(sum, *sum, part))
		return TOO_LARGE;
	return VALID;
}

/* Skip at most one space and return the number of letters that follow. */
static size_t read_word(const char **at)
{
	size_t n = 0;

	if (**at == ' ')
		(*at)++;
	while (((*at)[n] | 32) >= 'a' && ((*at)[n] | 32) <= 'z')
		n++;
	return n;
}

static enum outcome read_duration(const char *at, uint64_t *ms)
{
	struct number n;
	enum outcome rc;
	size_t len, i, next = 0;

	*ms = 0;
	if (strcmp(at, "0") == 0)
		return VALID;
	do {
		rc = read_number(&at, &n);
		if (rc != VALID)
			return rc;
		len = read_word(&at);
		for (i = next; i < DURATIONS; i++)
			if (strlen(durations[i].name) == len &&
			    memcmp(durations[i].name, at, len) == 0)
				break;
		if (i == DURATIONS)
			return INVALID;
		next = i + 1;
		rc = add(ms, &n, durations[i].factor);
		if (rc != VALID)
			return rc;
		at += len;
		if (at[0] == ' ' && at[1] != '\0')
			at++;
	} while (*at != '\0');
	return *ms > INT64_MAX ? TOO_LARGE : VALID;
}

static enum outcome read_size(const char *at, uint64_t *bytes)
{
	struct number n;
	enum outcome rc = read_number(&at, &n);
	size_t i;

	*bytes = 0;
	if (rc != VALID)
		return rc;
	if (*at == '\0')
		return n.millionths == 0 ? add(bytes, &n, 1) : INVALID;
	(void)read_word(&at);
	for (i = 0; i < SIZES; i++)
		if (strcasecmp(sizes[i].name, at) == 0)
			return add(bytes, &n, sizes[i].factor);
	return INVALID;
}

static int reject(enum outcome why, const char *what, const char *text,
                  const char *example, struct err *e)
{
	if (why == TOO_LARGE)
		return err_set(e, ERR_USAGE, "%s '%.64s' is too large", what,
		               text);
	return err_set(e, ERR_USAGE, "invalid %s '%.64s' (examples: %s)",
	               what, text,
	               example);
}

int units_parse_ms(const char *text, int64_t *out_ms, struct err *e)
{
	uint64_t ms;
	enum outcome rc = read_duration(text, &ms);

	if (rc != VALID)
		return reject(rc, "duration", text, "90s, 1h30m, 7d", e);
	*out_ms = (int64_t)ms;
	return 0;
}

int units_parse_bytes(const char *text, uint64_t *out_bytes, struct err *e)
{
	uint64_t bytes;
	enum outcome rc = read_size(text, &bytes);

	if (rc != VALID)
		return reject(rc, "size", text, "64MiB, 1.5GiB, 4096", e);
	*out_bytes = bytes;
	return 0;
}

/* Format with the two largest units from d to s, rounded to the smaller. */
static void format_long(const char *sign, uint64_t ms, char *out)
{
	const struct unit *u = durations + 1;
	uint64_t whole, rest;

	/* Round first, because rounding may carry into the next larger unit. */
	while (u[1].factor > 1000 && ms < u->factor)
		u++;
	ms = (ms + u[1].factor / 2) / u[1].factor * u[1].factor;
	if (u > durations + 1 && ms >= u[-1].factor)
		u--;
	whole = ms / u->factor;
	rest = ms % u->factor / u[1].factor;
	if (rest == 0)
		(void)snprintf(out, UNITS_TEXT, "%s%llu%s", sign,
		               (unsigned long long)whole, u->name);
	else
		(void)snprintf(out, UNITS_TEXT, "%s%llu%s %llu%s", sign,
		               (unsigned long long)whole, u->name,
		               (unsigned long long)rest, u[1].name);
}

const char *units_format_ms(int64_t ms, char out[UNITS_TEXT])
{
	const char *sign = ms < 0 ? "-" : "";
	uint64_t n = ms < 0 ? 0 - (uint64_t)ms : (uint64_t)ms;
	unsigned tenths;

	if (n >= 59950) {
		format_long(sign, n, out);
	} else if (n < 1000) {
		(void)snprintf(out, UNITS_TEXT, "%s%u ms", sign, (unsigned)n);
	} else {
		tenths = ((unsigned)n + 50) / 100;
		(void)snprintf(out, UNITS_TEXT, "%s%u.%u s", sign, tenths / 10,
		               tenths % 10);
	}
	return out;
}

const char *units_format_bytes(uint64_t bytes, char out[UNITS_TEXT])
{
	static const char *const names[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	uint64_t factor = 1, whole, tenths;
	int i = 0;

	if (bytes < 1024) {
		(void)snprintf(out, UNITS_TEXT, "%u B", (unsigned)bytes);
		return out;
	}
	/* Use the next unit while the value would round to 1024.0 or more. */
	while (i < 4 && (i == 0 ? bytes >= 1024 :
	                 bytes >= factor * 1024 - factor / 20)) {
		factor *= 1024;
		i++;
	}
	whole = bytes / factor;
	tenths = (bytes % factor * 10 + factor / 2) / factor;
	if (tenths == 10) {
		whole++;
		tenths = 0;
	}
	(void)snprintf(out, UNITS_TEXT, "%llu.%u %s",
	               (unsigned long long)whole, (unsigned)tenths, names[i]);
	return out;
}
