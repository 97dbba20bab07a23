/* revision_bump.c - choose the revision at which a restored etcd starts. */
#include "backup/datadir/revision_bump.h"

#include "util/base/clock.h"

/* Members and successive restores may use different releases, so these values
 * must never change.  The epoch is the start of 2020. */
enum { EPOCH_S = 1577836800, PER_SECOND = 100000, FALLBACK = 1000000000 };

/* How far the time of a restore may be ahead of, and behind, the clock. */
enum { AHEAD_S = 300, BEHIND_S = 3600 };

static uint64_t now_s(void)
{
	return (uint64_t)(clock_wall_ns() / CLOCK_NS);
}

static uint64_t revision_at(uint64_t time_s)
{
	return time_s > EPOCH_S ? (time_s - EPOCH_S) * PER_SECOND : 0;
}

struct revision_bump revision_bump_now(void)
{
	return (struct revision_bump){ .time_s = now_s(), .is_now = true };
}

/* Other time formats depend on each member's clock or time zone. */
static int parse_time(const char *text, uint64_t *out, struct err *e)
{
	*out = strtoull(text, NULL, 10);
	if (text[strspn(text, "0123456789")] != '\0' || *out <= EPOCH_S)
		return err_set(e, ERR_USAGE, "--safe-revision must be 'now' or "
		               "the output of 'date +%%s', not '%.40s'", text);
	if (*out <= now_s() + AHEAD_S)
		return 0;
	(void)err_set(e, ERR_USAGE, "--safe-revision %.40s is in the future, "
	              "so a later restore could lower the revision", text);
	return err_hint(e, "check the value and this host's clock, which is at "
	                "%" PRIu64, now_s());
}

int revision_bump_parse(struct revision_bump *out, uint64_t fixed,
                        const char *safe, size_t runs, struct err *e)
{
	*out = (struct revision_bump){ .fixed = fixed };
	if (safe == NULL)
		return 0;
	if (fixed > 0)
		return err_set(e, ERR_USAGE, "--safe-revision and "
		               "--bump-revision cannot be combined");
	if (strcmp(safe, "now") != 0)
		return parse_time(safe, &out->time_s, e);
	*out = revision_bump_now();
	if (runs <= 1)
		return 0;
	(void)err_set(e, ERR_USAGE, "'--safe-revision now' would give each of "
	              "the %zu members a different revision", runs);
	return err_hint(e, "use the same time on all of them, such as "
	                "--safe-revision %" PRIu64, out->time_s);
}

bool revision_bump_is_set(const struct revision_bump *b)
{
	return b->fixed > 0 || b->time_s > 0 || b->is_now;
}

bool revision_bump_is_recent(const struct revision_bump *b)
{
	return b->time_s > 0 && b->time_s + BEHIND_S >= now_s();
}

uint64_t revision_bump_amount(const struct revision_bump *b, uint64_t revision)
{
	const uint64_t safe = revision_at(b->time_s);
	uint64_t seen = revision;

	if (b->time_s == 0 && !b->is_now)
		return b->fixed;
	if (b->is_now && b->recorded > seen)
		seen = b->recorded;
	/* Add no margin unless the data is ahead of the clock.  A margin would
	 * put this restore above the safe revision of the next one. */
	return (safe > seen ? safe : seen + FALLBACK) - revision;
}

static void warn_of_fall(const struct revision_bump *b, uint64_t revision,
                         uint64_t result, struct buf *lines)
{
	buf_printf(lines, "the revision goes back to %" PRIu64 ", but the "
	           "backups show that etcd had reached %" PRIu64 ", so "
	           "watchers will miss changes; before you start etcd, repeat "
	           "the command with ", result, b->recorded);
	if (revision_at(now_s()) > b->recorded)
		buf_printf(lines, "--safe-revision %" PRIu64, now_s());
	else
		buf_printf(lines, "--bump-revision %" PRIu64
		           " --mark-compacted",
		           b->recorded + FALLBACK - revision);
	buf_puts(lines, revision_bump_is_set(b) ? " instead\n" : "\n");
}

void revision_bump_warn(const struct revision_bump *b, uint64_t revision,
                        struct buf *lines)
{
	const uint64_t result = revision + revision_bump_amount(b, revision);

	if (result < b->recorded ||
	    (result == b->recorded && result != revision))
		warn_of_fall(b, revision, result, lines);
	else if (result == revision)
		buf_puts(lines, "the revision is not bumped, so clients that "
		         "have seen a later one will keep stale caches and "
		         "miss changes; use --safe-revision\n");
	/* The backups at hand may not show an earlier restore. */
	else if (result + (uint64_t)BEHIND_S * PER_SECOND <
	         revision_at(now_s()))
		buf_printf(lines, "revision %" PRIu64 " may be lower than one "
		           "that clients have seen, if etcd was restored "
		           "before; --safe-revision with the current time "
		           "avoids that\n", result);
}
