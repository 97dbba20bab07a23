/* time_scan.c - split a typed or pasted time into its fields.  Each reader
 * advances `*at` past its field, or leaves it unchanged if there is none. */
#include "backup/datadir/time_scan.h"

#define DIGITS "0123456789"

/* The length in bytes of the space at `s`, or 0.  Browsers use U+00A0, and
 * U+202F before AM and PM. */
static size_t space_length(const char *s)
{
	if (strncmp(s, "\xc2\xa0", 2) == 0)
		return 2;
	if (strncmp(s, "\xe2\x80\xaf", 3) == 0)
		return 3;
	return isspace((unsigned char)*s) ? 1 : 0;
}

const char *time_scan_trim(const char *text, char out[TIME_SCAN_TEXT])
{
	size_t len = 0;

	for (const char *s = text; *s != '\0';) {
		const size_t space = space_length(s);

		if (len == TIME_SCAN_TEXT - 1)
			return text;
		if (space == 0)
			out[len++] = *s++;
		else if (len > 0)
			out[len++] = ' ';
		s += space;
	}
	while (len > 0 && out[len - 1] == ' ')
		len--;
	out[len] = '\0';
	return out;
}

const char *time_scan_fraction(const char *text, int *out_ms)
{
	int unit = 100;

	*out_ms = 0;
	if ((text[0] != '.' && text[0] != ',') ||
	    !isdigit((unsigned char)text[1]))
		return text;
	for (text++; isdigit((unsigned char)*text); text++, unit /= 10)
		*out_ms += (*text - '0') * unit;
	return text;
}

static const char *skip_separators(const char *s)
{
	return s + strspn(s, " ,");
}

/* strptime() may set some fields before it fails, so it gets a copy. */
static bool read_format(const char **at, const char *format, struct tm *tm)
{
	struct tm copy = *tm;
	const char *end = strptime(skip_separators(*at), format, &copy);

	if (end == NULL)
		return false;
	*tm = copy;
	*at = end;
	return true;
}

static bool read_word(const char **at, const char *word)
{
	const char *s = skip_separators(*at);
	const size_t len = strlen(word);

	if (strncasecmp(s, word, len) != 0 || isalpha((unsigned char)s[len]))
		return false;
	*at = s + len;
	return true;
}

/* In a klog line, the number after the time is a process ID. */
static void read_year(const char **at, struct time_scan *t)
{
	if (t->date == TIME_SCAN_NO_YEAR && !t->is_klog &&
	    strspn(skip_separators(*at), DIGITS) == 4 &&
	    read_format(at, "%Y", &t->tm))
		t->date = TIME_SCAN_FULL_DATE;
}

/* A klog line starts with its severity, the month and the day: "I0102". */
static bool read_klog_date(const char **at, struct time_scan *t)
{
	const char *s = *at + 1;

	if (strspn(*at, "IWEF") != 1 || strspn(s, DIGITS) != 4 ||
	    !read_format(&s, "%m%d", &t->tm) || s != *at + 5)
		return false;
	t->is_klog = true;
	*at = s;
	return true;
}

/* A numeric date must start with the year; other orders are ambiguous. */
static enum time_scan_date read_date(const char **at, struct time_scan *t)
{
	const char *s = *at;

	if (read_word(at, "today"))
		return TIME_SCAN_TODAY;
	if (read_word(at, "yesterday"))
		return TIME_SCAN_YESTERDAY;
	if (read_format(at, "%Y-%m-%d", &t->tm))
		return TIME_SCAN_FULL_DATE;
	if (read_klog_date(at, t))
		return TIME_SCAN_NO_YEAR;
	/* In "Jan 09:39" and "Jan 2027", the number is not a day. */
	if ((!read_format(&s, "%b %d", &t->tm) &&
	     !read_format(&s, "%d %b", &t->tm)) ||
	    strchr(" ,", *s) == NULL)
		return TIME_SCAN_NO_DATE;
	*at = s;
	return TIME_SCAN_NO_YEAR;
}

static bool read_time_of_day(const char **at, struct time_scan *t)
{
	bool is_pm;

	if (read_format(at, "%H:%M:%S", &t->tm))
		*at = time_scan_fraction(*at, &t->ms);
	else if (!read_format(at, "%H:%M", &t->tm))
		return false;
	is_pm = read_word(at, "PM");
	if (!is_pm && !read_word(at, "AM"))
		return true;
	if (t->tm.tm_hour < 1 || t->tm.tm_hour > 12)
		return false;
	t->tm.tm_hour = t->tm.tm_hour % 12 + (is_pm ? 12 : 0);
	return true;
}

static int two_digits(const char *s)
{
	return (s[0] - '0') * 10 + (s[1] - '0');
}

/* Read "+01:00", "+0100" or "+01". */
static bool read_offset(const char **at, int *out_s)
{
	const char *sign = skip_separators(*at), *s = sign + 1;
	int hours, minutes = 0;

	if ((*sign != '+' && *sign != '-') || strspn(s, DIGITS) < 2)
		return false;
	hours = two_digits(s);
	s += 2;
	if (strspn(s + (*s == ':'), DIGITS) == 2) {
		s += *s == ':';
		minutes = two_digits(s);
		s += 2;
	}
	if (hours > 23 || minutes > 59 || isdigit((unsigned char)*s))
		return false;
	*out_s = (hours * 60 + minutes) * (*sign == '-' ? -60 : 60);
	*at = s;
	return true;
}

/* Go prints the offset and then the abbreviation, which some zones write as a
 * number: "+0100 CET", "+0400 +04".  Returns false if the two disagree. */
static bool read_zone(const char **at, struct time_scan *t)
{
	const char *name;
	size_t len = 0;
	int again_s;

	t->has_offset = read_offset(at, &t->offset_s);
	if (read_word(at, "UTC") || read_word(at, "GMT") ||
	    read_word(at, "Z")) {
		t->has_offset = true;
		return t->offset_s == 0;
	}
	if (read_offset(at, &again_s))
		return again_s == t->offset_s;
	name = skip_separators(*at);
	while (isalpha((unsigned char)name[len]))
		len++;
	if (len >= 3 && len < sizeof(t->zone) &&
	    isupper((unsigned char)name[0])) {
		(void)memcpy(t->zone, name, len);
		*at = name + len;
	}
	return true;
}

bool time_scan(const char *text, struct time_scan *out)
{
	const char *at = text;
	struct tm weekday = { .tm_wday = -1 };

	(void)read_format(&at, "%a", &weekday);
	*out = (struct time_scan){ .text = text, .weekday = weekday.tm_wday };
	out->date = read_date(&at, out);
	read_year(&at, out);
	if (out->date == TIME_SCAN_NO_DATE && out->weekday >= 0)
		return false;
	/* "yesterday" alone could mean its start, or 24 hours ago. */
	if (*at == '\0')
		return out->date >= TIME_SCAN_NO_YEAR;
	if (out->date == TIME_SCAN_FULL_DATE && (*at == 'T' || *at == 't'))
		at++;
	if (!read_time_of_day(&at, out))
		return false;
	/* "09:00-10:00" is more likely a period than a time in Hawaii. */
	if (*at == '-' && out->date != TIME_SCAN_FULL_DATE)
		return false;
	if (!read_zone(&at, out))
		return false;
	read_year(&at, out);
	return *skip_separators(at) == '\0';
}
