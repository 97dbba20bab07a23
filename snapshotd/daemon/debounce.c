/* debounce.c - the quiet period before a snapshot of changed files. */
#include "snapshotd/daemon/debounce.h"

enum {
	BURST = 3,                      /* a key rotation has three edits */
	BURST_QUIET_MS = 1000,
	QUIET_MS = 30000,
	DOUBLINGS_MAX = 12,             /* more than a day */
	RESET_MS = 24 * 3600 * 1000,
};

void debounce_see(struct debounce *b, const char *checksum, int64_t now_ms)
{
	if (strcmp(b->seen, checksum) == 0)
		return;
	if (now_ms - b->since_ms >= RESET_MS)
		b->count = 0;
	STR_COPY(b->seen, checksum);
	b->since_ms = now_ms;
}

bool debounce_fire(struct debounce *b, int64_t now_ms)
{
	const unsigned allowed = BURST + b->steady;
	int64_t quiet_ms = b->count < BURST ? BURST_QUIET_MS : QUIET_MS;

	if (b->count > allowed)
		quiet_ms <<= b->count - allowed;
	if (now_ms - b->since_ms < quiet_ms)
		return false;
	b->since_ms = now_ms;
	if (b->count < allowed + DOUBLINGS_MAX)
		b->count++;
	return true;
}
