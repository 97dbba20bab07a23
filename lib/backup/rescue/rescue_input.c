/* rescue_input.c - finds and reads the files in the given paths. */

#include "backup/archive/packed_dirs.h"
#include "backup/archive/snapshot_file.h"
#include "backup/changelog/changelog_format.h"
#include "backup/archive/trust.h"
#include "backup/changelog/changelog_reader.h"
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request_fields.h"
#include "db/raft/raft_files.h"
#include "util/base/array.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum { VERSION_FIELD = 1 };             /* of ClusterVersionSetRequest */

static int join(char out[PATH_MAX], const char *dir, const char *name,
                struct err *e)
{
	const char *slash = str_has_suffix(dir, "/") ? "" : "/";

	if (snprintf(out, PATH_MAX, "%s%s%s", dir, slash, name) >= PATH_MAX)
		return err_set(e, ERR_LIMIT, "the path '%.200s' is too long",
		               dir);
	return 0;
}

/* A path that cannot be examined counts as existing, so that opening it reports
 * the cause. */
static bool exists(const char *path)
{
	return access(path, F_OK) == 0 || errno != ENOENT;
}

/* ---- inputs ---- */

const char *rescue_input_name(const struct rescue *r, const char *path,
                              char out[ESCAPE_MAX])
{
	const char *top = r->options->relative_to;
	char packed[PATH_MAX];

	for (size_t i = 0; r->packed != NULL && i < r->packed->count; i++) {
		const struct packed_dir *dir = &r->packed->list[i];
		const char *rest = str_skip_prefix(path, dir->path);

		if (rest == NULL || (rest[0] != '\0' && rest[0] != '/'))
			continue;
		(void)snprintf(packed, sizeof(packed), "%s:%s%s", r->archive,
		               dir->name, rest);
		return escape_name(packed, out);
	}
	if (top != NULL && str_has_prefix(path, top) &&
	    path[strlen(top)] == '/')
		path += strlen(top) + 1;
	return escape_name(path, out);
}

/* Begin the next input, which gets all sources and logs that follow. */
static int add_input(struct rescue *r, const char *path, struct err *e)
{
	struct rescue_input *in;
	char name[ESCAPE_MAX];

	if (ARRAY_RESERVE(r->inputs, r->input_count, r->input_capacity, e) < 0)
		return -1;
	in = &r->inputs[r->input_count++];
	*in = (struct rescue_input){
		.name = strdup(rescue_input_name(r, path, name)),
		.argument = r->argument, .argument_count = r->argument_count,
	};
	return in->name == NULL ? err_nomem(e) : 0;
}

/* ---- WALs ---- */

static void describe_log(struct rescue *r, const char *name,
                         const struct rescue_log *l)
{
	const struct raft_log *log = &l->log;
	char range[80] = "no entries", damage[80] = "";

	if (log->count > 0)
		(void)snprintf(range, sizeof(range), "entries %" PRIu64 " to %"
		               PRIu64, log->entries[0].index,
		               log->entries[log->count - 1].index);
	if (log->faults > 0)
		(void)snprintf(damage, sizeof(damage),
		               ", %u damaged area%s", log->faults,
		               log->faults == 1 ? "" : "s");
	rescue_describe(r, name, "%s with %s%s",
	                l->is_copy ? "WAL copy (.broken)" : "WAL", range,
	                damage);
}

/* Only the last cluster version counts, because a downgrade may follow. */
static int check_version(const struct raft_log *log, const char *name,
                         struct err *e)
{
	for (size_t i = log->count; i-- > 0;) {
		const struct protobuf_field body =
			rescue_body(&log->entries[i]);
		struct protobuf_field version;

		if (body.number != REQUEST_VERSION_SET)
			continue;
		version = field_of(&body, VERSION_FIELD);
		if (version.len == 0)
			return 0;
		return rescue_check_version(name, version.data, version.len, e);
	}
	return 0;
}

static int read_log(struct rescue *r, const char *dir, bool is_copy,
                    struct err *e)
{
	struct rescue_log *l;
	struct rescue_input *in = rescue_input_current(r);
	char name[ESCAPE_MAX];

	if (ARRAY_RESERVE(r->logs, r->log_count, r->log_capacity, e) < 0)
		return -1;
	l = &r->logs[r->log_count++];
	*l = (struct rescue_log){
		.log = RAFT_LOG_INIT, .input = r->input_count - 1,
		.is_copy = is_copy,
	};
	if (raft_log_read(&l->log, dir, is_copy ? ".wal.broken" : ".wal",
	                  e) < 0)
		return -1;
	if (l->log.segment_count == 0 && l->log.faults == 0) {
		r->log_count--;
		return 0;
	}
	describe_log(r, rescue_input_name(r, dir, name), l);
	if (!is_copy || in->cluster_id == 0)
		in->cluster_id = l->log.cluster_id;
	/* An unpacked file does not keep its time. */
	if (r->packed == NULL && l->log.modified_ms > in->modified_ms)
		in->modified_ms = l->log.modified_ms;
	return check_version(&l->log, name, e);
}

static int read_logs(struct rescue *r, const char *dir, struct err *e)
{
	if (read_log(r, dir, false, e) < 0)
		return -1;
	return read_log(r, dir, true, e);
}

/* ---- change logs ---- */

static int add_row(struct rescue *r, struct rescue_source *s,
                   const struct changelog_reader_item *item, struct err *e)
{
	struct row_store_row row = {
		.main = item->revision.main,
		.sub = (uint32_t)item->revision.sub,
		.tombstone = item->revision.tombstone,
		.len = item->len & ROW_STORE_VALUE_MAX,
	};
	struct record record;

	if (!record_parse(&record, item->value, item->len) ||
	    row.main >= INT64_MAX)
		return err_set(e, ERR_CORRUPT, "revision %" PRIu64 " has an "
		               "invalid row", row.main);
	if (spill_arena_copy(&r->values, item->value, item->len, &row.value,
	                     e) < 0)
		return -1;
	s->state.revision = row.main;
	return row_store_append(&s->rows, &row, e);
}

static int read_items(struct rescue *r, struct rescue_source *s,
                      struct changelog_reader *c, struct err *e)
{
	struct changelog_reader_item item;

	do {
		if (interrupt_check(e) < 0 ||
		    changelog_reader_next(c, &item, e) < 0)
			return -1;
		if (item.type == CHANGELOG_FORMAT_ROW &&
		    add_row(r, s, &item, e) < 0)
			return -1;
		if (item.type == CHANGELOG_FORMAT_GRANT &&
		    state_machine_put_lease(&s->state.buckets[RESCUE_LEASE],
		                            item.lease, item.ttl_s, e) < 0)
			return -1;
	} while (item.type != 0);
	return 0;
}

/* The reader stops at a damaged section as it does at the end of the file. */
static int find_damage(struct rescue_source *s, int fd, struct err *e)
{
	struct changelog_reader_extent x;

	if (changelog_reader_check(CHANGELOG_READER_FD(fd), &x, e) < 0)
		return -1;
	if (!x.damaged)
		return 0;
	if (changelog_reader_measure(CHANGELOG_READER_FD(fd), &x, e) < 0)
		return -1;
	s->damaged_until = x.damaged ? REVISION_SET_END : x.last;
	return 0;
}

static int read_changes(struct rescue *r, struct rescue_source *s,
                        struct changelog_reader *c, struct err *e)
{
	const struct changelog_format_head *head = changelog_reader_head(c);
	const char *damage = s->damaged_until > 0 ? ", then damaged" : "";
	struct rescue_input *in = rescue_input_current(r);

	s->weight = RESCUE_CHECKED;
	s->verified = s->identified = true;
	s->state.revision = s->after = head->after;
	s->after_crc = head->after_crc;
	in->cluster_id = head->cluster_id;
	in->timeline = head->timeline;
	in->resumed = head->resumed;
	in->chain = head->chain;
	if (read_items(r, s, c, e) < 0)
		return err_wrap(e, "'%s'", s->name);
	if (s->rows.count == 0) {
		rescue_describe(r, s->name, "change log without changes%s",
		                damage);
		return 0;
	}
	rescue_describe(r, s->name, "change log with revisions %" PRIu64 " to %"
	                PRIu64 "%s", head->after + 1, s->state.revision,
	                damage);
	return revision_set_add(&s->covered, revision_set_at(head->after + 1),
	                        revision_set_at(s->state.revision + 1), e);
}

static int read_change_log(struct rescue *r, const char *path, int fd,
                           struct err *e)
{
	const char *identity = r->options->identity;
	AUTO(age_key_clear) struct age_keys own = AGE_KEYS_INIT;
	struct changelog_reader *c = NULL;
	struct rescue_source *s;
	int rc = r->options->is_authenticated ? 0 : trust_requires(NULL, e);
	const struct changelog_reader_input in = {
		.fd = fd, .needs_signature = rc > 0,
	};

	if (rc < 0 || rescue_add_source(r, RESCUE_CHANGES, path, &s, e) < 0 ||
	    (identity != NULL && age_key_read(&own, identity, e) < 0))
		return -1;
	if (find_damage(s, fd, e) < 0 ||
	    changelog_reader_open(&c, in, &own, e) < 0)
		return err_wrap(e, "'%s'", s->name);
	rc = read_changes(r, s, c, e);
	changelog_reader_free(c);
	return rc;
}

/* ---- data directories ---- */

/* A database that the leader sent, and that etcd has not yet renamed. */
static int read_received(struct rescue *r, const char *snap, struct err *e)
{
	AUTO_FD int fd = open(snap, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char path[PATH_MAX];
	const char *name;
	struct dir_iter l;

	if (fd < 0)
		return errno == ENOENT ? 0
		                       : err_sys(e, "cannot open '%s'", snap);
	if (dir_iter_open(&l, fd, e) < 0)
		return -1;
	while ((name = dir_iter_next(&l)) != NULL)
		if (str_has_suffix(name, ".snap.db") &&
		    (join(path, snap, name, e) < 0 ||
		     rescue_database(r, path, e) < 0))
			return dir_iter_close(&l, -1, e);
	return dir_iter_close(&l, 0, e);
}

/* A Raft snapshot shows that entries were committed, even if no WAL is left. */
static int note_raft_snapshots(struct rescue *r, const char *snap,
                               struct err *e)
{
	AUTO_FREE struct raft_file *list = NULL;
	size_t count;

	if (raft_files_list(snap, ".snap", &list, &count, e) < 0)
		return -1;
	if (count > 0 && list[count - 1].index > r->committed)
		r->committed = list[count - 1].index;
	return raft_roles_read(&r->roles, snap, e);
}

/* `wal_dir` is NULL if the WAL is in `member`. */
static int read_member(struct rescue *r, const char *member,
                       const char *wal_dir, struct err *e)
{
	char wal[PATH_MAX], snap[PATH_MAX], db[PATH_MAX], name[ESCAPE_MAX];
	const size_t logs = r->log_count, sources = r->source_count;
	size_t received;

	if (join(wal, member, "wal", e) < 0 ||
	    join(snap, member, "snap", e) < 0 || join(db, snap, "db", e) < 0)
		return -1;
	if (wal_dir != NULL)
		STR_COPY(wal, wal_dir);
	/* The database comes first, because it shows whether etcd is running.
	 */
	if (!exists(db))
		rescue_describe(r, rescue_input_name(r, db, name), "missing");
	else if (rescue_database(r, db, e) < 0)
		return -1;
	if (read_logs(r, wal, e) < 0 || note_raft_snapshots(r, snap, e) < 0)
		return -1;
	if (r->log_count == logs)
		rescue_describe(r, rescue_input_name(r, wal, name),
		                "missing or empty");
	else if (r->source_count > sources)
		r->versions[sources]->origin = r->logs[logs].log.member_id;
	received = r->source_count;
	if (read_received(r, snap, e) < 0)
		return -1;
	for (size_t i = sources; i < r->source_count; i++) {
		/* A separate WAL may have been given by mistake. */
		r->versions[i]->identified = wal_dir == NULL &&
		                             r->log_count > logs &&
		                             r->logs[logs].log.cluster_id != 0;
		if (i >= received)
			r->versions[i]->origin = RESCUE_COPY;
	}
	return 0;
}

/* Find the directory that contains `snap` and `wal`, which may be `dir` itself.
 * It may not exist. */
static int find_member(const char *dir, char out[PATH_MAX], struct err *e)
{
	char wal[PATH_MAX], snap[PATH_MAX];

	if (join(out, dir, "member", e) < 0 || join(wal, dir, "wal", e) < 0 ||
	    join(snap, dir, "snap", e) < 0)
		return -1;
	if (!exists(out) && (exists(wal) || exists(snap)))
		(void)snprintf(out, PATH_MAX, "%s", dir);
	return 0;
}

static int read_directory(struct rescue *r, const char *dir,
                          const char *wal_dir, struct err *e)
{
	const size_t logs = r->log_count;
	char member[PATH_MAX];

	if (add_input(r, dir, e) < 0 || find_member(dir, member, e) < 0)
		return -1;
	if (wal_dir != NULL || exists(member))
		return read_member(r, member, wal_dir, e);
	if (read_logs(r, dir, e) < 0)
		return -1;
	for (size_t i = logs; i < r->log_count; i++)
		r->logs[i].is_unmatched = true;
	if (r->log_count > logs)
		return 0;
	(void)err_set(e, ERR_MISSING, "'%.200s' is neither an etcd data "
	              "directory nor a WAL directory", dir);
	return err_hint(e, "give the directory that contains 'member'; give "
	                "snapshots and change logs as files");
}

/* The file may be an archive of data directories. */
static int read_file(struct rescue *r, const char *path, int fd, struct err *e)
{
	AUTO(packed_dirs_close) struct packed_dirs p = PACKED_DIRS_INIT;
	int rc = packed_dirs_open(&p, fd, r->options->identity, e);

	if (rc < 0)
		return err_wrap(e, "'%s'", path);
	r->archive = path;
	r->packed = &p;
	for (size_t i = 0; rc == 0 && i < p.count; i++)
		rc = read_directory(r, p.list[i].path, p.list[i].wal_dir, e);
	r->packed = NULL;
	if (rc < 0 || p.is_complete)
		return rc;
	if (add_input(r, path, e) < 0)
		return -1;
	return rescue_database(r, path, e);
}

static int read_path(struct rescue *r, const char *path, struct err *e)
{
	struct stat st;
	AUTO_FD int fd = -1;

	if (file_open(path, &fd, e) < 0)
		return -1;
	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat '%s'", path);
	if (S_ISDIR(st.st_mode))
		return read_directory(r, path, NULL, e);
	if (!S_ISREG(st.st_mode))
		return err_set(e, ERR_USAGE, "'%.200s' is not a regular file "
		               "or a directory", path);
	if (!str_has_suffix(path, CHANGELOG_FORMAT_SUFFIX))
		return read_file(r, path, fd, e);
	return add_input(r, path, e) < 0 ? -1 : read_change_log(r, path, fd, e);
}

/* ---- separate WAL directories ---- */

/* A path that cannot be examined is reported when it is read. */
static bool lacks_wal(const char *path)
{
	char member[PATH_MAX], wal[PATH_MAX];
	struct err ignored = ERR_INIT;
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	       !raft_files_has_wal(path) &&
	       find_member(path, member, &ignored) == 0 &&
	       join(wal, member, "wal", &ignored) == 0 &&
	       !raft_files_has_wal(wal);
}

static bool starts_pair(const struct rescue_options *o, size_t i)
{
	return i + 1 < o->path_count && raft_files_has_wal(o->paths[i + 1]) &&
	       lacks_wal(o->paths[i]);
}

/* A database does not name its member, so only the order of the paths shows
 * which WAL is its own.  If both kinds of directories are left over, the paths
 * are probably in another order, such as all data directories first. */
static bool is_in_pairs(const struct rescue_options *o)
{
	bool has_data = false, has_wal = false;

	for (size_t i = 0; i < o->path_count; i++) {
		if (starts_pair(o, i)) {
			i++;
			continue;
		}
		has_data = has_data || lacks_wal(o->paths[i]);
		has_wal = has_wal || raft_files_has_wal(o->paths[i]);
	}
	return !has_data || !has_wal;
}

/* ---- the order ---- */

static struct rescue_rank rank_source(const struct rescue_source *const *item)
{
	const struct rescue_source *s = *item;

	return (struct rescue_rank){ {
		s->kind, ~s->own_index, s->origin, ~s->rows.count,
		s->state.revision, s->state.damaged, s->covered.count,
	} };
}

static int by_source(const void *x, const void *y)
{
	return rescue_order(rank_source(x), rank_source(y));
}

static struct rescue_rank rank_log(const struct rescue_log *l)
{
	const struct raft_log *log = &l->log;

	return (struct rescue_rank){ {
		l->is_copy, ~log->last_index, ~log->commit_index,
		log->member_id, ~log->count, log->faults, log->last_term,
	} };
}

static int by_log(const void *x, const void *y)
{
	return rescue_order(rank_log(x), rank_log(y));
}

/* Ties are decided by position, which must not depend on the arguments. */
static void sort_inputs(struct rescue *r)
{
	qsort(r->sources, r->source_count, sizeof(struct rescue_source *),
	      by_source);
	ARRAY_SORT(r->logs, r->log_count, by_log);
	for (size_t i = r->source_count; i-- > 0;)
		r->inputs[r->sources[i]->input].source = r->sources[i];
	for (size_t i = 0; i < r->log_count; i++) {
		struct rescue_log *l = &r->logs[i];

		if (l->is_copy)
			continue;
		r->inputs[l->input].wal = l;
		r->inputs[l->input].log = &l->log;
	}
	for (size_t i = 0; i < r->source_count; i++)
		r->versions[i]->has_own_log =
			r->inputs[r->versions[i]->input].log != NULL;
}

int rescue_input(struct rescue *r, struct err *e)
{
	const struct rescue_options *o = r->options;
	const bool in_pairs = is_in_pairs(o);

	if (!in_pairs)
		buf_puts(&r->report.warnings, "the WAL directories were not "
		         "matched with their members; give each one directly "
		         "after its data directory\n");
	for (; r->argument < o->path_count; r->argument += r->argument_count) {
		char *const *path = &o->paths[r->argument];
		const bool is_pair = in_pairs && starts_pair(o, r->argument);

		r->argument_count = is_pair ? 2 : 1;
		if ((is_pair ? read_directory(r, path[0], path[1], e)
		             : read_path(r, path[0], e)) < 0)
			return -1;
	}
	r->argument_count = 1;
	for (size_t i = 0; i < o->stored_count; i++, r->argument++)
		if (add_input(r, o->stored[i].label, e) < 0 ||
		    rescue_database_stored(r, &o->stored[i], e) < 0)
			return -1;
	sort_inputs(r);
	return 0;
}
