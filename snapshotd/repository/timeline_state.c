/* timeline_state.c - read and atomically replace the timeline record. */
#include "snapshotd/repository/timeline_state.h"

#include "snapshotd/conf/settings.h"
#include "util/base/digest.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/files/lock.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

#define LOCK_NAME "timeline"

static const char *path_in(const char *dir, char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" TIMELINE_STATE_FILE, dir);
	return out;
}

static int parse(const struct json *j, struct timeline_state *s, struct err *e)
{
	const char *id;
	uint64_t crc, resumed, earlier_number, differs = 0, earlier_crc = 0;

	if (json_get_str(j, "id", &id, e) < 0 ||
	    json_get_hex(j, "clusterId", &s->cluster_id, e) < 0 ||
	    json_get_u64(j, "startRevision", &s->start.revision, e) < 0 ||
	    json_get_u64(j, "startRaftIndex", &s->start.index, e) < 0 ||
	    json_get_u64(j, "resumed", &resumed, e) < 0 ||
	    json_opt_u64(j, "differs", &differs, e) < 0 ||
	    json_get_u64(j, "revision", &s->position.revision, e) < 0 ||
	    json_get_u64(j, "raftIndex", &s->position.index, e) < 0 ||
	    json_get_u64(j, "revisionCrc", &crc, e) < 0 ||
	    json_get_u64(j, "keys", &s->keys, e) < 0 ||
	    json_get_bool(j, "hasSnapshot", &s->has_snapshot, e) < 0 ||
	    json_get_u64(j, "earlierNumber", &earlier_number, e) < 0 ||
	    json_get_u64(j, "earlierRevision", &s->earlier_revision, e) < 0 ||
	    json_get_u64(j, "earlierKeys", &s->earlier_keys, e) < 0 ||
	    json_get_u64(j, "earlierSnapshot", &s->earlier.revision, e) < 0 ||
	    json_opt_u64(j, "earlierCrc", &earlier_crc, e) < 0 ||
	    json_get_u64(j, "earlierRaftIndex", &s->earlier.index, e) < 0)
		return -1;
	if (!timeline_parse(id, &s->id))
		return err_set(e, ERR_CORRUPT, "invalid timeline ID");
	s->revision_crc = (uint32_t)crc;
	s->differs = (uint32_t)differs;
	s->resumed = (uint32_t)resumed;
	s->earlier_crc = (uint32_t)earlier_crc;
	s->earlier_number = (uint32_t)earlier_number;
	s->origin = timeline_origin_parse(json_text(json_member(j, "origin")));
	return 0;
}

int timeline_state_read(const char *dir, struct timeline_state *out,
                        struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct timeline_state s = { .cluster_id = 0 };
	AUTO_JSON struct json *j = NULL;
	struct err why = ERR_INIT;
	char path[PATH_MAX];

	if (file_read(path_in(dir, path), &text, &why) == 0 &&
	    json_parse_buf(&j, &text, &why) == 0 && parse(j, &s, &why) == 0) {
		*out = s;
		return 0;
	}
	if (why.kind == ERR_SYS)
		return err_copy(e, &why);
	/* Without the record a new series begins.  That is safe, because
	 * readers compare the rows of files from different series. */
	*out = (struct timeline_state){ .cluster_id = 0 };
	return 0;
}

int timeline_state_begin(struct timeline_state *s, uint64_t reached,
                         uint64_t cluster_id, struct timeline_position p,
                         struct err *e)
{
	struct timeline_state next = {
		.id = { s->id.series, s->id.number + 1 },
		.cluster_id = cluster_id, .position.revision = p.revision,
		.earlier_revision = reached, .earlier_keys = s->keys,
		.earlier = s->position, .earlier_number = s->id.number,
		.earlier_crc = s->revision_crc, .start = p,
	};

	if (!timeline_is_set(s->id) &&
	    digest_random(&next.id.series, sizeof(next.id.series), e) < 0)
		return -1;
	/* If the timeline that ends here has no snapshot or began empty, keep
	 * its predecessor as the reference, so that a second empty restart is
	 * still reported as a loss of data. */
	if (!s->has_snapshot || s->origin == TIMELINE_RESET) {
		next.earlier = s->earlier;
		next.earlier_crc = s->earlier_crc;
		next.earlier_number = s->earlier_number;
		if (s->earlier_revision > reached)
			next.earlier_revision = s->earlier_revision;
		if (s->earlier_keys > s->keys)
			next.earlier_keys = s->earlier_keys;
	}
	/* Record a return to the earlier timeline only if `p` cannot belong to
	 * the one that ends here. Otherwise etcd may simply have grown past the
	 * earlier timeline's last revision. */
	if (timeline_state_has_returned(s, reached, p) &&
	    timeline_contradicts(s->start, p))
		next.resumed = s->earlier_number;
	*s = next;
	return 0;
}

bool timeline_state_has_returned(const struct timeline_state *s,
                                 uint64_t reached, struct timeline_position p)
{
	/* A timeline with a snapshot counts as left only if it began empty and
	 * was never seen to reach the old revision. If it was, etcd has simply
	 * grown past that revision. */
	if (s->has_snapshot &&
	    (s->origin != TIMELINE_RESET || reached >= s->earlier_revision))
		return false;
	return s->position.revision < s->earlier_revision &&
	       p.revision >= s->earlier_revision && s->earlier.index != 0 &&
	       p.index >= s->earlier.index &&
	       !timeline_contradicts(s->earlier, p);
}

static int store(const char *dir, const struct timeline_state *s, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char id[TIMELINE_TEXT], path[PATH_MAX];

	jsonout_object(&o, NULL);
	jsonout_str(&o, "id", timeline_format(s->id, id));
	jsonout_hex(&o, "clusterId", s->cluster_id);
	jsonout_str(&o, "origin", timeline_origin_word(s->origin));
	jsonout_u64(&o, "startRevision", s->start.revision);
	jsonout_u64(&o, "startRaftIndex", s->start.index);
	jsonout_u64(&o, "differs", s->differs);
	jsonout_u64(&o, "resumed", s->resumed);
	jsonout_u64(&o, "revision", s->position.revision);
	jsonout_u64(&o, "raftIndex", s->position.index);
	jsonout_u64(&o, "revisionCrc", s->revision_crc);
	jsonout_u64(&o, "keys", s->keys);
	jsonout_bool(&o, "hasSnapshot", s->has_snapshot);
	jsonout_u64(&o, "earlierNumber", s->earlier_number);
	jsonout_u64(&o, "earlierRevision", s->earlier_revision);
	jsonout_u64(&o, "earlierKeys", s->earlier_keys);
	jsonout_u64(&o, "earlierSnapshot", s->earlier.revision);
	jsonout_u64(&o, "earlierCrc", s->earlier_crc);
	jsonout_u64(&o, "earlierRaftIndex", s->earlier.index);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	/* The daemon's user must be able to read what root's `save` wrote. */
	return atomic_file_save(path_in(dir, path), &text, 0644, true, e);
}

int timeline_state_replace(const char *dir, struct timeline_id seen,
                           struct timeline_state *s, struct err *e)
{
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	struct timeline_state current;

	if (lock_wait(&lock, dir, LOCK_NAME, WAIT_SIDECAR_LOCK, &settings_stop,
	              e) < 0 ||
	    timeline_state_read(dir, &current, e) < 0)
		return -1;
	if (timeline_is_same(current.id, seen))
		return store(dir, s, e);
	*s = current;
	return 1;
}
