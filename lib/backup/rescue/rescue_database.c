/* rescue_database.c - opens a member's database or a snapshot as a source. */
#include <sys/file.h>
#include <sys/mman.h>

#include "backup/archive/manifest_parse.h"
#include "backup/datadir/database.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/bytes.h"
#include "util/files/file.h"

enum { USUAL_PAGE_SIZE = 4096 };

static int map_file(struct rescue_source *s, int fd, struct err *e)
{
	struct stat st;
	void *map;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat '%s'", s->name);
	if (st.st_size == 0)
		return 0;
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		return err_sys(e, "cannot map '%s'", s->name);
	s->map = map;
	s->map_size = (size_t)st.st_size;
	return 0;
}

static int read_manifest(struct rescue *r, struct rescue_source *s, int fd,
                         struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err why = ERR_INIT;

	/* Without a manifest, the snapshot counts as not verified. */
	if (manifest_parse_fast(&m, fd, &why) < 0)
		return 0;
	s->identified = m.cluster_id != 0;
	s->verified = !s->corrupt && m.verdict == VERDICT_VERIFIED;
	rescue_input_current(r)->cluster_id = m.cluster_id;
	rescue_input_current(r)->timeline = m.timeline;
	if (!m.rescue_lost_data)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%.200s' is the result of a rescue that "
	              "lost data", s->name);
	return err_hint(e, "give the sources of that rescue instead");
}

/* The mapping keeps an extracted database alive. */
static int open_snapshot(struct rescue *r, struct rescue_source *s,
                         const struct snapshot_file *f, struct err *e)
{
	AUTO(database_close) struct database d = DATABASE_INIT;
	int rc;

	s->origin = RESCUE_COPY;
	d.in.identity = r->options->identity;
	d.in.reports_losses = true;
	/* The report describes each source, so notices add nothing. */
	rc = database_load_file(&d, f, database_no_notice, e);
	if (rc == 0)
		rc = database_check(&d, e);
	if (rc == 0 && d.in.member.is_packed_dir)
		rc = err_set(e, ERR_REFUSED, "'%.200s' contains a data "
		             "directory; download it, and give the path of the "
		             "file", s->name);
	if (rc == 0 && d.in.has_digest) {
		s->kind = RESCUE_SNAPSHOT;
		rc = read_manifest(r, s, d.in.fd, e);
	} else if (rc < 0 && e->kind == ERR_CORRUPT && d.in.fd >= 0) {
		/* Whatever was extracted is salvaged like any damaged file. */
		err_join_hints(e);
		buf_printf(&r->report.warnings, "%s\n", e->text);
		*e = (struct err)ERR_INIT;
		s->corrupt = true;
		rc = read_manifest(r, s, d.in.fd, e);
	}
	if (rc == 0)
		rc = map_file(s, d.copy.fd >= 0 ? d.copy.fd : d.in.fd, e);
	return rc;
}

static int open_file(struct rescue *r, struct rescue_source *s,
                     const char *path, int fd, struct err *e)
{
	enum file_type type = FILE_TYPE_DB_BARE;
	struct snapshot_file f = { .path = path };

	if (flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
		(void)err_set(e, ERR_BUSY, "'%.200s' is in use by a running "
		              "etcd", s->name);
		return err_hint(e, "stop etcd first, or take a snapshot of it "
		                "with 'lifeboat snapshot save'");
	}
	/* A file of no known type may be a database without meta pages. */
	if (file_type_recognise(fd, &type, e) < 0) {
		if (e->kind != ERR_FORM && e->kind != ERR_CORRUPT)
			return err_wrap(e, "'%s'", s->name);
		type = FILE_TYPE_DB_BARE;
	}
	if (type == FILE_TYPE_DB_BARE)
		return map_file(s, fd, e);
	STR_COPY(f.label, path);
	/* etcd's own files are never signed. */
	f.is_own = type == FILE_TYPE_DB || r->options->is_authenticated;
	return open_snapshot(r, s, &f, e);
}

static int check_version(const struct rescue_source *s, enum rescue_bucket b,
                         const char *key, struct err *e)
{
	const struct mem_bucket_item *it =
		mem_bucket_get(&s->state.buckets[b], key);

	if (it == NULL)
		return 0;
	return rescue_check_version(s->name, it->value, it->value_len, e);
}

static const char *why_unusable(const struct rescue_source *s)
{
	if (s->map_size == 0)
		return "the file is empty";
	if (bytes_are_zero(s->map, s->map_size))
		return "the file contains only zeros";
	if (s->file.page_size == 0)
		return "the file is not an etcd database";
	return "no root page was found";
}

static void describe(struct rescue *r, const struct rescue_source *s)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	const struct revision_set *covered = &s->covered;
	size_t lost = covered->count + !rescue_has_end(s);

	if (!s->has_state) {
		rescue_describe(r, s->name, "unusable: %s", why_unusable(s));
		return;
	}
	lost -= revision_set_has(covered, revision_set_at(0));
	buf_printf(&text, "%s%s at index %" PRIu64,
	           s->verified ? "verified " : "",
	           s->kind == RESCUE_SNAPSHOT ? "snapshot" : "database",
	           s->state.index);
	if (s->file.page_size != USUAL_PAGE_SIZE)
		buf_printf(&text, ", %zu KiB pages", s->file.page_size / 1024);
	if (s->corrupt)
		buf_puts(&text, ", integrity check failed");
	if (!rescue_has_index(s))
		buf_puts(&text, ", meta or root page damaged");
	if (lost > 0)
		buf_printf(&r->report.incomplete, "%s\n", s->name);
	if (lost > 0)
		buf_printf(&text, ", %zu range%s of revisions damaged", lost,
		           lost == 1 ? "" : "s");
	for (enum rescue_bucket b = 0; b < RESCUE_BUCKET_COUNT; b++)
		if ((s->state.damaged & 1u << b) != 0)
			buf_printf(&text, ", bucket '%s' damaged",
			           rescue_bucket_name(b));
	rescue_describe(r, s->name, "%s", text.len > 0 ? text.data : "");
}

static int salvage(struct rescue *r, struct rescue_source *s, struct err *e)
{
	if (rescue_salvage(s, e) < 0)
		return err_wrap(e, "'%s'", s->name);
	if (check_version(s, RESCUE_META, "storageVersion", e) < 0 ||
	    check_version(s, RESCUE_CLUSTER, "clusterVersion", e) < 0)
		return -1;
	describe(r, s);
	return 0;
}

int rescue_database(struct rescue *r, const char *path, struct err *e)
{
	struct rescue_source *s;
	int fd, rc;

	if (rescue_add_source(r, RESCUE_DATABASE, path, &s, e) < 0 ||
	    file_open(path, &fd, e) < 0)
		return -1;
	rc = open_file(r, s, path, fd, e);
	/* The mapping would keep the lock, and with it etcd, from starting. */
	(void)flock(fd, LOCK_UN);
	(void)close(fd);
	if (rc < 0)
		return -1;
	return salvage(r, s, e);
}

int rescue_database_stored(struct rescue *r, const struct snapshot_file *f,
                           struct err *e)
{
	struct rescue_source *s;

	if (rescue_add_source(r, RESCUE_DATABASE, f->label, &s, e) < 0 ||
	    open_snapshot(r, s, f, e) < 0)
		return -1;
	return salvage(r, s, e);
}
