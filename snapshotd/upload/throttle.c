/* throttle.c - the pause between repeated repairs. */
#include "snapshotd/upload/throttle.h"

enum { DAY_MS = 24 * 3600 * 1000, RESET_MS = 2 * DAY_MS };

int64_t throttle_wait_ms(const struct throttle *t, int64_t first_ms,
                         int64_t now_ms)
{
	int64_t pause_ms = first_ms;

	if (t->count == 0)
		return 0;
	for (unsigned i = 1; i < t->count && pause_ms < DAY_MS; i++)
		pause_ms *= 2;
	if (pause_ms > DAY_MS)
		pause_ms = DAY_MS;
	return now_ms - t->last_ms < pause_ms ? t->last_ms + pause_ms - now_ms
	                                      : 0;
}

void throttle_note(struct throttle *t, int64_t now_ms)
{
	t->count = now_ms - t->last_ms >= RESET_MS ? 1 : t->count + 1;
	t->last_ms = now_ms;
}
