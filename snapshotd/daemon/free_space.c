/* free_space.c - warn about low disk space, prune, and resume the snapshots. */
#include "snapshotd/daemon/free_space.h"

#include "snapshotd/daemon/directory.h"
#include "snapshotd/monitor/metrics_update.h"
#include "util/base/clock.h"

enum {
	CHECK_MS = 1000,                /* the shortest time between checks */
	PRUNE_MS = 60000,
};

static _Bool is_blocked(const struct daemon *d)
{
	struct err refusal = ERR_INIT;  /* the snapshot has reported it */

	return d->space.needed_bytes > 0 &&
	       disk_space_check(&d->metrics.space_rule, d->settings->dir,
	                        d->space.needed_bytes, &refusal) < 0;
}

int64_t free_space_watch(struct daemon *d)
{
	const int64_t now = clock_monotonic_ms();
	const char *warning = d->metrics.space_warning;
	const _Bool waits = d->space.needed_bytes > 0;

	if (now < d->space.check_ms)
		return waits ? d->space.check_ms - now : TASK_NEVER;
	d->space.check_ms = now + CHECK_MS;
	metrics_update_refresh(&d->metrics);
	if (warning[0] != '\0' && !d->space.warned)
		log_say(LOG_WARN_LINE, "warning", LOG_TEXT("text", warning));
	d->space.warned = warning[0] != '\0';
	/* Pruning usually follows a new snapshot, which may not fit without
	 * it.  Lack of space never shortens the retention. */
	if ((d->space.warned || waits) && now >= d->space.prune_ms) {
		d->space.prune_ms = now + PRUNE_MS;
		directory_prune(d);
	}
	if (!waits)
		return TASK_NEVER;
	return is_blocked(d) ? CHECK_MS : 0;
}

void free_space_note(struct daemon *d, const struct task_snapshot_result *r)
{
	if (r->db_bytes > 0) {
		d->metrics.space_rule.db_bytes = r->db_bytes;
		d->shared->capture.db_bytes = r->db_bytes;
	}
	d->space.needed_bytes = 0;
	if (r->ok || !disk_space_was_short(&r->err))
		return;
	d->space.needed_bytes = r->needed_bytes;
	d->space.prune_ms = 0;
}

void free_space_configure(struct daemon *d)
{
	struct disk_space_rule *rule = &d->metrics.space_rule;

	*rule = settings_space_rule(d->settings, rule->db_bytes);
	d->space.check_ms = d->space.prune_ms = 0;
}
