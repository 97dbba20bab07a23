/* diagnosis_wal.c - reads the WAL and the Raft snapshots as etcd does when it
 * starts, and reports the first damage. */
#include "db/raft/raft_files.h"
#include "db/raft/raft_log.h"
#include "db/raft/snapfile.h"
#include "db/raft/wal.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/bytes.h"
#include "util/base/interrupt.h"
#include "util/files/disk.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum {
	/* From this release on, etcd ignores the .snap files. */
	MINOR_WITHOUT_SNAP_FILES = 7,
};

struct wal_reader {
	struct diagnosis *d;
	struct diagnosis_member *member;
	const struct diagnosis_paths *paths;
	struct diagnosis_wal *result;
	char segment[WAL_NAME_LEN + 1]; /* the name of the current one */
	uint32_t crc;                   /* at the end of the previous one */
	uint64_t newest_snapshot;       /* that the WAL records */
	uint64_t usable_snapshot;       /* the newest that etcd can load */
	uint64_t earlier_snapshot;      /* the usable one before that */
};

/* ---- records ---- */

/* Return 1 if etcd can start from that Raft snapshot, 0 if not, or -1. */
static int is_usable(const struct wal_reader *x, const struct raft_file *file,
                     struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct snapfile parsed;
	char path[PATH_MAX];

	if (x->member->minor_version >= MINOR_WITHOUT_SNAP_FILES)
		return 1;
	if (raft_files_path(x->paths->snap, file, ".snap", path, e) == 0 &&
	    file_read(path, &text, e) == 0 &&
	    (text.len == 0 ||
	     snapfile_read(&parsed, text.data, text.len, e) == 0))
		return text.len > 0;
	return e->kind == ERR_MISSING || e->kind == ERR_CORRUPT ? 0 : -1;
}

static int note_snapshot(struct wal_reader *x, const struct wal_record *r,
                         struct err *e)
{
	const struct raft_file file = {
		.sequence = wal_number(r, WAL_SNAPSHOT_TERM),
		.index = wal_number(r, WAL_SNAPSHOT_INDEX),
	};
	int usable;

	if (file.index <= x->newest_snapshot)
		return 0;
	x->newest_snapshot = file.index;
	/* Only a restore records a snapshot before the first election. */
	if (file.sequence <= RAFT_LOG_INITIAL_TERM)
		x->result->restored = true;
	if (file.index > x->result->last_index)
		x->result->last_index = file.index;
	usable = is_usable(x, &file, e);
	if (usable == 1) {
		x->earlier_snapshot = x->usable_snapshot;
		x->usable_snapshot = file.index;
	}
	return usable < 0 ? -1 : 0;
}

static int note_record(struct wal_reader *x, const struct wal_record *r,
                       struct err *e)
{
	if (r->type == WAL_ENTRY)
		x->result->last_index = wal_number(r, WAL_ENTRY_INDEX);
	if (r->type == WAL_STATE)
		x->result->commit_index = wal_number(r, WAL_STATE_COMMIT);
	return r->type == WAL_SNAPSHOT ? note_snapshot(x, r, e) : 0;
}

/* ---- damage ---- */

/* etcd takes a bad record for a torn write, and cuts the WAL off there, if the
 * record's part of any sector is zero. */
static bool has_zero_sector(int fd, uint64_t record)
{
	unsigned char data[DISK_SECTOR];
	uint64_t end;

	if (file_read_at(fd, data, 8, record) != 8)
		return true;
	end = record + 8 + bytes_le32(data);
	for (uint64_t at = record + 8, len; at < end; at += len) {
		len = DISK_SECTOR - at % DISK_SECTOR;
		if (len > end - at)
			len = end - at;
		if (file_read_at(fd, data, (size_t)len, at) != (ssize_t)len ||
		    bytes_are_zero(data, (size_t)len))
			return true;
	}
	return end == record + 8;
}

static void report(struct wal_reader *x, enum diagnosis_cause cause,
                   const char *what, uint64_t offset)
{
	x->result->damaged = true;
	diagnosis_add(x->d, x->member, cause, "WAL segment %s %s at offset %"
	              PRIu64 ", after Raft index %" PRIu64, x->segment, what,
	              offset, x->result->last_index);
}

/* Classify the position at which the reader stopped. */
static int check_end(struct wal_reader *x, struct wal_in *w, bool is_last,
                     struct err *e)
{
	const uint64_t at = w->at;
	enum wal_rest rest;

	x->crc = w->crc;
	if (wal_in_resume(w, &rest, e) < 0)
		return -1;
	if (rest == WAL_REST_EMPTY && at == 0) {
		x->result->damaged = true;
		diagnosis_add(x->d, x->member, CAUSE_WAL_BEHIND, "WAL segment "
		              "%s is empty", x->segment);
	} else if (w->is_cut && is_last) {
		report(x, CAUSE_WAL_GAP, "is cut off inside a record", at);
	} else if (rest == WAL_REST_TORN && is_last && at > 0) {
		x->result->torn = true;
	} else if (rest == WAL_REST_EMPTY) {
		return 0;
	} else if (is_last && has_zero_sector(w->fd, at)) {
		report(x, CAUSE_WAL_GAP, "has lost a block", at);
	} else {
		report(x, CAUSE_WAL_CHECKSUM, "has a bad checksum", at);
	}
	return 0;
}

static int read_segment(struct wal_reader *x, const struct raft_file *file,
                        bool is_last, struct err *e)
{
	AUTO(wal_in_close) struct wal_in w = WAL_IN_INIT;
	char path[PATH_MAX];
	bool found = true;
	AUTO_FD int fd = -1;

	if (raft_files_path(x->paths->wal, file, ".wal", path, e) < 0 ||
	    file_open(path, &fd, e) < 0)
		return -1;
	wal_name(file->sequence, file->index, x->segment);
	wal_in_open(&w, fd, x->crc);
	while (found) {
		struct wal_record r;

		if (wal_in_next(&w, &r, &found, e) < 0 &&
		    e->kind != ERR_CORRUPT)
			return -1;
		if ((found && note_record(x, &r, e) < 0) ||
		    interrupt_check(e) < 0)
			return -1;
	}
	return check_end(x, &w, is_last, e);
}

/* etcd loads the newest usable Raft snapshot that the WAL records as committed,
 * and needs the WAL from there on. */
static void check_start(struct wal_reader *x, uint64_t first_index)
{
	const uint64_t start = x->usable_snapshot <= x->result->commit_index ||
	                       x->result->damaged ? x->usable_snapshot
	                                          : x->earlier_snapshot;

	x->result->start_index = start;
	if (x->result->damaged)
		return;
	if (start < first_index)
		diagnosis_add(x->d, x->member, CAUSE_SNAP_LOST, "the WAL "
		              "starts at Raft index %" PRIu64 ", and no intact "
		              ".snap file reaches that index", first_index);
	else if (x->usable_snapshot < x->newest_snapshot)
		diagnosis_add(x->d, x->member, CAUSE_SNAP_UNUSED, "the .snap "
		              "file of Raft index %" PRIu64 " is missing or "
		              "damaged", x->newest_snapshot);
}

int diagnosis_wal(struct diagnosis *d, struct diagnosis_member *m,
                  const struct diagnosis_paths *paths,
                  struct diagnosis_wal *out, struct err *e)
{
	struct wal_reader x = {
		.d = d, .member = m, .paths = paths, .result = out,
	};
	AUTO_FREE struct raft_file *list = NULL;

	if (raft_files_list(paths->wal, ".wal", &list, &out->segments, e) < 0)
		return -1;
	for (size_t i = 0; i < out->segments && !out->damaged; i++) {
		out->damaged = i > 0 &&
		               list[i].sequence != list[i - 1].sequence + 1;
		if (out->damaged)
			diagnosis_add(d, m, CAUSE_WAL_SEGMENT, "the WAL "
			              "segment after %s is missing", x.segment);
		else if (read_segment(&x, &list[i], i + 1 == out->segments,
		                      e) < 0)
			return -1;
	}
	if (out->segments > 0)
		check_start(&x, list[0].index);
	return 0;
}

/* Each segment starts with a checksum and the IDs.  etcd may purge any segment
 * but the last meanwhile. */
int diagnosis_wal_identify(struct diagnosis_member *m, const char *wal_dir,
                           struct err *e)
{
	AUTO(wal_in_close) struct wal_in w = WAL_IN_INIT;
	struct wal_record r = { .type = 0 };
	AUTO_FREE struct raft_file *list = NULL;
	char path[PATH_MAX];
	bool found = true;
	size_t count;
	AUTO_FD int fd = -1;

	if (raft_files_list(wal_dir, ".wal", &list, &count, e) < 0)
		return -1;
	if (count == 0)
		return 0;
	if (raft_files_path(wal_dir, &list[count - 1], ".wal", path, e) < 0 ||
	    file_open(path, &fd, e) < 0)
		return -1;
	wal_in_open(&w, fd, 0);
	for (int i = 0; found && i < 2; i++)
		if (wal_in_next(&w, &r, &found, e) < 0)
			return e->kind == ERR_CORRUPT ? 0 : -1;
	if (found && r.type == WAL_METADATA) {
		m->id = wal_number(&r, WAL_METADATA_MEMBER);
		m->cluster_id = wal_number(&r, WAL_METADATA_CLUSTER);
	}
	return 0;
}
