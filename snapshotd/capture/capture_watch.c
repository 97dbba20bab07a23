/* capture_watch.c - the capture process's requests to etcd: start a watch, read
 * the current revision, and check for compaction. */
#include "snapshotd/capture/capture_run.h"

#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_watch.h"
#include "util/base/clock.h"

int capture_watch_checkpoint(struct capture *f, struct err *e)
{
	struct recorder_checkpoint c = {
		.wall_ms = clock_wall_ns() / CLOCK_MS,
		.monotonic_ms = clock_monotonic_ms(),
	};
	int64_t revision;

	if (etcd_kv_revision(f->client, f->endpoint, &revision, e) < 0)
		return -1;
	c.revision = (uint64_t)revision;
	f->recorder.checkpoint = c;
	return 0;
}

int capture_watch_from(struct capture *f, uint64_t from, struct err *e)
{
	uint64_t revision;

	watch_thread_stop(f->watch);
	f->watch = NULL;
	f->rows.at = f->rows.data.len;
	if (watch_thread_start(&f->watch, &f->etcd, f->endpoint, from, e) < 0 ||
	    watch_thread_begun(f->watch, wait_ms(WAIT_FOLLOW),
	                       &f->recorder.o.cluster_id, &revision, e) < 0)
		return -1;
	if (from == 0 && revision != f->recorder.checkpoint.revision) {
		f->recorder.checkpoint.revision = revision;
		f->recorder.checkpoint.wall_ms = clock_wall_ns() / CLOCK_MS;
	}
	return 0;
}

int capture_watch_silent(const struct capture *f, struct err *e)
{
	return err_set(e, ERR_REMOTE, "%s: the watch delivers no events",
	               etcd_client_url(f->client, f->endpoint));
}

int capture_watch_after(struct capture *f, uint64_t revision,
                        uint32_t *out_crc, struct err *e)
{
	struct watch_thread_row row;
	uint32_t crc = 0;
	size_t at;

	if (capture_watch_from(f, revision, e) < 0)
		return -1;
	do {
		watch_thread_wait(f->watch, revision, wait_ms(WAIT_FOLLOW));
		if (watch_thread_take(f->watch, &f->rows, e) < 0)
			return -1;
		if (f->rows.data.len == 0 && f->rows.whole < revision)
			return capture_watch_silent(f, e);
		for (at = 0; watch_thread_next(&f->rows, &row) &&
		     row.revision.main == revision; at = f->rows.at)
			crc = changelog_format_crc(crc, &row.revision,
			                           row.value, row.len);
		f->rows.at = at;
	} while (f->rows.whole < revision);
	*out_crc = crc;
	return 0;
}

int capture_watch_is_whole(struct capture *f, uint64_t revision, bool *out,
                           struct err *e)
{
	bool compacted = true;

	if (revision > 1 && etcd_watch_is_compacted(f->client, f->endpoint,
	                                            revision - 1, &compacted,
	                                            e) < 0)
		return -1;
	*out = !compacted;
	return 0;
}
