/* store_recent.c - decide which files a listing of a large store may omit. */
#include "backup/store/store_recent.h"

#include "backup/store/store_sidecar.h"
#include "util/base/clock.h"
#include "util/base/str.h"

#define DATE "%Y%m%dT%H%M%SZ"
#define MARKER "Z-since-"

enum { DAY_S = STORE_RECENT_DAY_S, DATE_LEN = 16, YEAR_LEN = 4 };

/* Return the date that a file or its auxiliary file is named after, or -1. */
static int64_t date_of(const char *name)
{
	struct tm tm = {};

	name += name[0] == '.';
	if (strspn(name, "0123456789") != 8 || !strptime(name, DATE "-", &tm))
		return -1;
	return timegm(&tm);
}

static void format_date(time_t time, char out[DATE_LEN + 1])
{
	struct tm tm;

	if (!gmtime_r(&time, &tm) || !strftime(out, DATE_LEN + 1, DATE, &tm))
		out[0] = '\0';
}

static bool is_before(const char *name, int64_t since)
{
	const int64_t date = date_of(name);

	return date >= 0 && date < since;
}

void store_recent_limit(struct store *s, int64_t span_s)
{
	s->since = clock_wall_ns() / CLOCK_NS - DAY_S -
	           (span_s > 2 * DAY_S ? span_s : 2 * DAY_S);
}

bool store_recent_widen(struct store *s)
{
	const int64_t span_s = clock_wall_ns() / CLOCK_NS - s->since;

	if (!s->is_partial)
		return false;
	s->since = span_s > 0 && span_s < 100 * DAY_S ? s->since - 3 * span_s
	                                              : 0;
	s->is_partial = false;
	return true;
}

bool store_recent_omits(const struct store *s, const char *name)
{
	return s->is_partial && is_before(name, s->since);
}

bool store_recent_may_omit(const struct store *s, const char *prefix)
{
	bool found = isdigit((unsigned char)prefix[0]) || s->omitted.failed;

	for (size_t i = 0; !found && i < s->omitted.count; i++)
		found = str_has_prefix(s->omitted.list[i], prefix);
	return s->is_partial && found;
}

/* It is named like a verification record, which all releases leave alone. */
int store_recent_mark(struct store *s, int64_t time, struct err *e)
{
	char date[DATE_LEN + 1], name[STORE_NAME_MAX + 1], text[] = "{}\n";
	const struct buf content = { .data = text, .len = sizeof(text) - 1 };
	struct store_item item;

	format_date(time, date);
	(void)snprintf(name, sizeof(name), ".%.8sT235959" MARKER "%" PRId64
	               ".remark", date, s->is_partial ? s->since : 0);
	if (store_stat(s, name, &item, e) == 0)
		return 0;
	return s->ops->note(s, name, &content, e);
}

static bool is_old(const struct store_item *i, int64_t since)
{
	if (i->name[0] == '.' || date_of(i->name) >= 0)
		return is_before(i->name, since);
	return i->mtime > 0 && i->mtime < since;
}

/* A fast clock cannot make a snapshot newer than its upload. */
static bool is_enough(const struct store_list *l)
{
	int64_t first = INT64_MAX, last = 0;
	uint64_t highest[2] = { 0, 0 };         /* kept, and omitted */

	for (const struct store_item *i = l->items; i < l->items + l->count;
	     i++) {
		const int64_t date = date_of(i->name);
		const char *end = strrchr(i->name, '-');
		const bool omitted = date < l->since;
		uint64_t revision;

		if (date < 0 || i->mtime < l->since || end[1] != 'r')
			continue;
		revision = strtoull(end + 2, NULL, 10);
		if (revision > highest[omitted])
			highest[omitted] = revision;
		if (omitted || i->name[0] == '.' || !strstr(end, ".tar.zst"))
			continue;
		if (date < first)
			first = date;
		if (date > last && i->mtime > last)
			last = date < i->mtime ? date : i->mtime;
	}
	return last - DAY_S >= first && highest[0] >= highest[1];
}

static void follow_marker(struct store *s, const char *name)
{
	const char *marker = strstr(name, MARKER);
	char *end = NULL;
	int64_t since;

	if (marker == NULL)
		return;
	since = strtoll(marker + strlen(MARKER), &end, 10);
	if (since < s->since && strcmp(end, ".remark") == 0)
		s->since = since;
}

bool store_recent_filter(struct store *s, struct store_list *l)
{
	size_t kept = 0;
	bool suffices;

	s->is_partial = false;
	strvec_clear(&s->omitted);
	if (l->since <= 0 || l->count < STORE_RECENT_FILES)
		return true;
	suffices = is_enough(l);
	for (size_t i = 0; i < l->count; i++)
		if (!is_old(&l->items[i], l->since)) {
			follow_marker(s, l->items[i].name);
			l->items[kept++] = l->items[i];
		} else if (date_of(l->items[i].name) < 0) {
			strvec_add(&s->omitted, "%s", l->items[i].name);
		}
	s->is_partial = kept < l->count;
	l->count = kept;
	return s->since == l->since && (suffices || !store_recent_widen(s));
}

unsigned store_recent_skip(const struct store_list *l, const char *last,
                           char out[STORE_NAME_MAX + 1])
{
	const size_t stem = store_sidecar_stem(last);
	const int hidden = last[0] == '.';

	(void)snprintf(out, STORE_NAME_MAX + 1, "%.*s~~", (int)stem, last);
	if (l->count < STORE_RECENT_FILES || !is_before(last, l->since))
		return stem > 0 ? STORE_RECENT_FILES : 0;
	out[0] = '.';
	format_date(l->since, out + hidden);
	if (strncmp(last, out, (size_t)hidden + YEAR_LEN) == 0)
		return STORE_RECENT_FILES;
	/* Names such as "2026-12-24-upgrade" come first in their year. */
	out[hidden + YEAR_LEN] = '\0';
	return STORE_RECENT_FILES / 10;
}
