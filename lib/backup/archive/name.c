/* name.c - generate, parse and validate snapshot names. */
#include "backup/archive/name.h"

#include "util/base/str.h"

enum { REVISION_DIGITS = 12 };

static bool is_node(char c)
{
	return isalnum((unsigned char)c) || c == '.' || c == '_' || c == '-';
}

void name_node(const char *node, char out[NAME_NODE_MAX + 1])
{
	size_t n = 0;

	if (node[0] == '\0')
		node = "unknown";
	for (; *node != '\0' && n < NAME_NODE_MAX; node++)
		out[n++] = is_node(*node) ? *node : '-';
	out[n] = '\0';
}

void name_make(char out[NAME_MAX_LEN + 1], int64_t when, const char *node,
               uint64_t revision)
{
	char clean[NAME_NODE_MAX + 1];
	time_t t = (time_t)when;
	struct tm tm = {};

	name_node(node, clean);
	(void)gmtime_r(&t, &tm);
	(void)snprintf(out, NAME_MAX_LEN + 1,
	               "%04d%02d%02dT%02d%02d%02dZ-%s-r%0*" PRIu64,
	               tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday,
	               tm.tm_hour, tm.tm_min, tm.tm_sec,
	               clean, REVISION_DIGITS, revision);
}

/* Read exactly `n` digits. */
static const char *number(const char *s, int n, int *out)
{
	int v = 0;

	if (s == NULL)
		return NULL;
	for (; n > 0; n--, s++) {
		if (*s < '0' || *s > '9')
			return NULL;
		v = v * 10 + (*s - '0');
	}
	*out = v;
	return s;
}

static const char *expect(const char *s, const char *set)
{
	return s != NULL && *s != '\0' && strchr(set, *s) != NULL ? s + 1
	                                                          : NULL;
}

/* Convert a UTC date to Unix time; return false if the date is invalid. */
static bool to_seconds(struct tm tm, int64_t *out)
{
	struct tm back = tm;
	time_t t;

	if (tm.tm_sec == 60)            /* treat a leap second as second 59 */
		back.tm_sec = tm.tm_sec = 59;
	t = timegm(&back);
	if (back.tm_mday != tm.tm_mday || back.tm_mon != tm.tm_mon ||
	    back.tm_hour != tm.tm_hour || back.tm_min != tm.tm_min ||
	    back.tm_sec != tm.tm_sec)
		return false;
	*out = (int64_t)t;
	return true;
}

/* Parse a date and time, with '-' and ':' separators if `marks` is set. */
static const char *calendar(const char *s, bool marks, int64_t *out)
{
	struct tm tm = {};
	int year = 0, month = 0;

	s = number(s, 4, &year);
	s = marks ? expect(s, "-") : s;
	s = number(s, 2, &month);
	s = marks ? expect(s, "-") : s;
	s = number(s, 2, &tm.tm_mday);
	s = expect(s, "Tt");
	s = number(s, 2, &tm.tm_hour);
	s = marks ? expect(s, ":") : s;
	s = number(s, 2, &tm.tm_min);
	s = marks ? expect(s, ":") : s;
	s = number(s, 2, &tm.tm_sec);
	tm.tm_year = year - 1900;
	tm.tm_mon = month - 1;
	return s != NULL && to_seconds(tm, out) ? s : NULL;
}

const char *name_time(const char *s, int64_t *out)
{
	int64_t t = 0;
	int hours = 0, minutes = 0, sign;

	s = calendar(s, true, &t);
	if (s == NULL)
		return NULL;
	if (*s == '.' && isdigit((unsigned char)s[1]))
		s += 1 + strspn(s + 1, "0123456789");
	sign = *s == '-' ? -1 : 1;
	if (*s == 'Z' || *s == 'z') {
		s++;
	} else {
		s = number(expect(s, "+-"), 2, &hours);
		s = number(expect(s, ":"), 2, &minutes);
	}
	if (s == NULL || hours > 23 || minutes > 59)
		return NULL;
	*out = t - sign * (hours * 3600 + minutes * 60);
	return s;
}

size_t name_stem(const char *file)
{
	static const char *const suffixes[] = {
		".tar.zst.age", ".tar.zst", ".zip",
	};

	for (size_t i = 0; i < COUNT(suffixes); i++)
		if (str_has_suffix(file, suffixes[i]))
			return strlen(file) - strlen(suffixes[i]);
	return strlen(file);
}

static bool is_digits(const char *s)
{
	return s[strspn(s, "0123456789")] == '\0';
}

/* Parse the revision at the end of a Lifeboat name: "r" and digits. */
static bool revision(const char *s, uint64_t *out)
{
	size_t n = strlen(s);

	if (*s != 'r' || n < 1 + REVISION_DIGITS || n > 20 || !is_digits(s + 1))
		return false;
	*out = strtoull(s + 1, NULL, 10);
	return true;
}

/* Parse the part of a Lifeboat name after the time: "-<node>-r<revision>". */
static bool parse_node_revision(const char *s, struct name *n)
{
	const char *end = strrchr(s, '-');
	size_t len;

	if (*s != '-' || end == s || !revision(end + 1, &n->revision))
		return false;
	len = (size_t)(end - s) - 1;
	if (len == 0 || len > NAME_NODE_MAX)
		return false;
	for (size_t i = 0; i < len; i++)
		if (!is_node(s[1 + i]))
			return false;
	(void)memcpy(n->node, s + 1, len);
	n->form = NAME_OURS;
	return true;
}

/* Parse a ten-digit Unix time suffix, such as "-1766005200" (2001 or later). */
static bool unix_time(const char *s, int64_t *out)
{
	const char *dash = strrchr(s, '-');

	if (dash == NULL || dash == s || strlen(dash) != 11 ||
	    !is_digits(dash + 1))
		return false;
	*out = strtoll(dash + 1, NULL, 10);
	return *out >= 1000000000;
}

/* Parse the time at the end of a name from another program. */
static bool other_time(const char *s, int64_t *out)
{
	const char *at = strrchr(s, '_'), *end;

	if (unix_time(s, out))
		return true;
	end = at == NULL || at == s ? NULL : name_time(at + 1, out);
	return end != NULL && *end == '\0';
}

bool name_parse(const char *file, struct name *out)
{
	struct name n = { .form = NAME_RKE };
	char text[NAME_MAX_LEN + 1];
	size_t len = name_stem(file);
	const char *s;

	if (len > NAME_MAX_LEN)
		return false;
	str_copy_upto(text, sizeof(text), file, len);
	s = calendar(text, false, &n.time);
	if (s != NULL && *s == 'Z' && parse_node_revision(s + 1, &n)) {
		*out = n;
		return true;
	}
	s = name_time(text, &n.time);
	if (s == NULL || strcmp(s, "_etcd") != 0) {
		if (!other_time(text, &n.time))
			return false;
		n.form = NAME_OTHER;
	}
	*out = n;
	return true;
}

bool name_parse_changelog(const char *file, struct name *out)
{
	char stem[NAME_MAX_LEN + 1];
	size_t len = strlen(file);
	struct name n;

	if (!str_has_suffix(file, NAME_CHANGES))
		return false;
	str_copy_upto(stem, sizeof(stem), file, len - strlen(NAME_CHANGES));
	if (!name_parse(stem, &n) || n.form != NAME_OURS)
		return false;
	*out = n;
	return true;
}

bool name_is_k3s(const char *file)
{
	char stem[NAME_MAX_LEN + 1];
	int64_t unused;

	str_copy_upto(stem, sizeof(stem), file, name_stem(file));
	return file[0] != '.' && unix_time(stem, &unused) &&
	       (strcmp(file, stem) == 0 || str_has_suffix(file, ".zip"));
}

bool name_is_given(const char *file)
{
	struct name n;

	return !name_parse(file, &n) || n.form == NAME_OTHER;
}

int name_check(const char *text, char out[NAME_MAX_LEN + 1], struct err *e)
{
	size_t n = name_stem(text);

	if (n == 0)
		return err_set(e, ERR_USAGE, "the snapshot name is empty");
	if (n > NAME_MAX_LEN)
		return err_set(e, ERR_USAGE,
		               "the snapshot name is longer than %d bytes",
		               NAME_MAX_LEN);
	for (size_t i = 0; i < n; i++)
		if ((unsigned char)text[i] < 0x20 || text[i] == 0x7f)
			return err_set(e, ERR_USAGE, "the snapshot name "
			               "contains a control character");
	if (strchr(text, '/') != NULL || text[0] == '.' || text[0] == '-') {
		(void)err_set(e, ERR_USAGE, "invalid snapshot name '%s'", text);
		return err_hint(e, "a name must not contain '/' or start with "
		                "'.' or '-'");
	}
	str_copy_upto(out, NAME_MAX_LEN + 1, text, n);
	return 0;
}
