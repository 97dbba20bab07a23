/* time_zone.c - time zone conversions through the C library and TZ. */
#include "backup/schedule/time_zone.h"

#include "util/files/fd.h"

#define ZONE_DIR "/usr/share/zoneinfo/"
#define ZONE_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz" \
	"0123456789_+-/"

/* All UTC offsets are smaller than this, and a zone's offset changes at most
 * once within this time. */
#define OFFSET_MAX ((int64_t)26 * 3600)

static bool is_utc(const char *zone)
{
	return strcmp(zone, "UTC") == 0;
}

int time_zone_check(const char *zone, struct err *e)
{
	char path[sizeof(ZONE_DIR) + TIME_ZONE_NAME_MAX], magic[4] = "";
	AUTO_FD int fd = -1;

	if (is_utc(zone))
		return 0;
	/* Dots are not allowed, which rules out "..". */
	if (strlen(zone) > TIME_ZONE_NAME_MAX || zone[0] == '/' ||
	    zone[strspn(zone, ZONE_CHARS)] != '\0')
		return err_set(e, ERR_USAGE, "invalid time zone name '%.64s'",
		               zone);
	(void)snprintf(path, sizeof(path), ZONE_DIR "%s", zone);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0 && pread(fd, magic, 4, 0) == 4 && !memcmp(magic, "TZif", 4))
		return 0;
	(void)err_set(e, ERR_USAGE, "unknown time zone '%s'", zone);
	return err_hint(e, "use UTC, or a name in " ZONE_DIR " such as "
	                "Europe/Berlin");
}

int time_zone_enter(struct time_zone *z, const char *name, struct err *e)
{
	char tz[sizeof(":" ZONE_DIR) + TIME_ZONE_NAME_MAX];
	const char *old = getenv("TZ");

	if (is_utc(name))
		return 0;
	if (time_zone_check(name, e) < 0)
		return -1;
	if (old != NULL && (z->saved = strdup(old)) == NULL)
		return err_nomem(e);
	(void)snprintf(tz, sizeof(tz), ":" ZONE_DIR "%s", name);
	if (setenv("TZ", tz, 1) < 0) {
		free(z->saved);
		z->saved = NULL;
		return err_nomem(e);
	}
	tzset();
	z->active = true;
	return 0;
}

void time_zone_leave(struct time_zone *z)
{
	if (!z->active)
		return;
	if (z->saved != NULL)
		(void)setenv("TZ", z->saved, 1);
	else
		(void)unsetenv("TZ");
	tzset();
	free(z->saved);
	*z = (struct time_zone)TIME_ZONE_INIT;
}

int64_t time_zone_wall(const struct time_zone *z, int64_t t)
{
	time_t tt = (time_t)t;
	struct tm tm;

	if (!z->active || localtime_r(&tt, &tm) == NULL)
		return t;
	return t + tm.tm_gmtoff;
}

int64_t time_zone_to_unix(const struct time_zone *z, int64_t wall)
{
	int64_t lo = wall - OFFSET_MAX, hi = wall + OFFSET_MAX;
	int64_t before = time_zone_wall(z, lo) - lo,
		after = time_zone_wall(z, hi) - hi;
	int64_t early = wall - (before > after ? before : after);
	int64_t late = wall - (before > after ? after : before), mid;

	if (time_zone_wall(z, early) == wall)
		return early;
	if (time_zone_wall(z, late) == wall)
		return late;
	while (lo + 1 < hi) {           /* skipped time: find the jump */
		mid = lo + (hi - lo) / 2;
		if (time_zone_wall(z, mid) - mid == before)
			lo = mid;
		else
			hi = mid;
	}
	return hi;
}
