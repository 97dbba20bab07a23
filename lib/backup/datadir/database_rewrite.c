/* database_rewrite.c - write a checked and patched copy of a snapshot's
 * database. */
#include "backup/datadir/database_rewrite.h"

#include "db/mvcc/buckets.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"
#include "util/formats/jsonout.h"

enum { DENSE_FILL = 100 };

static int apply(struct database_rewrite *w, struct tree *t, struct err *e)
{
	const struct bucket_edit *p = &w->reset.patch;
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;
	struct meta m;

	if (outfile_open(&out, w->fd, w->compact ? 0 : w->size_bytes, w->name,
	                 e) < 0)
		return -1;
	if ((w->compact ? bucket_edit_rewrite(p, t, DENSE_FILL, &out, &m, e)
	                : bucket_edit_in_place(p, t, &out, &m, e)) < 0)
		return -1;
	w->size_bytes = m.pages * m.page_size;
	return outfile_flush(&out, e);
}

/* The bump depends on the revision, which a plan without a bump provides. */
static int plan(struct database_rewrite *w, struct tree *t, struct err *e)
{
	struct membership_reset_options *o = &w->changes;

	if (membership_reset_plan(&w->reset, t, o, e) < 0)
		return -1;
	w->old_revision = w->reset.revision;
	o->bump_revision = revision_bump_amount(&w->bump, w->old_revision);
	if (o->bump_revision == 0)
		return 0;
	membership_reset_close(&w->reset);
	return membership_reset_plan(&w->reset, t, o, e);
}

/* A replay has no manifest, so the catalog describes its base snapshot. */
static void name_parent(struct timeline_fork *f,
                        const struct database_extract *in)
{
	const struct catalog_entry *base = NULL;

	if (!in->is_stored && in->set != NULL)
		base = backup_set_entry(in->set, &in->file);
	f->cluster_id = base != NULL ? base->cluster_id : in->cluster_id;
	f->parent = base != NULL ? base->timeline : in->timeline;
}

static struct timeline_fork read_fork(const struct mem_bucket *meta)
{
	const struct mem_bucket_item *it = mem_bucket_get(meta, BUCKETS_FORK);
	char text[DB_CHECK_FORK_MAX + 1] = "";

	if (it != NULL)
		str_copy_upto(text, sizeof(text), it->value, it->value_len);
	return timeline_fork_parse(text);
}

static int record_fork(struct database_rewrite *w, struct err *e)
{
	const struct timeline_fork last = read_fork(&w->reset.meta);
	AUTO(buf_close) struct buf text = BUF_INIT(DB_CHECK_FORK_MAX);
	struct jsonout o = JSONOUT_INIT(&text, false);
	struct timeline_fork *f = &w->fork;

	f->revision = w->old_revision;
	f->start = w->reset.revision;
	if (f->cluster_id == 0)
		name_parent(f, w->in);
	/* An exported file has no manifest, but names its own source. */
	if (f->cluster_id == 0 && last.start == f->revision) {
		f->cluster_id = last.cluster_id;
		f->parent = last.parent;
		f->revision = last.revision;
	}
	timeline_fork_print(f, &o, NULL);
	if (buf_check(&text, e) < 0)
		return -1;
	return mem_bucket_set(&w->reset.meta, BUCKETS_FORK, text.data, text.len,
	                      e);
}

/* Patch the database at `fd`, either in place or by writing a compacted copy.
 * The integrity check may still be running. */
static int patch(struct database_rewrite *w, int fd, struct err *e)
{
	const bool unchanged = w->changes.keep_members &&
	                       !w->changes.clear_alarms &&
	                       !revision_bump_is_set(&w->bump) && !w->compact;
	AUTO(tree_close) struct tree t = TREE_INIT;

	if (tree_open(&t, fd, e) < 0)
		return -1;
	w->size_bytes = t.meta.pages * t.meta.page_size;
	if ((w->prepare != NULL && w->prepare(w->arg, &t, e) < 0) ||
	    plan(w, &t, e) < 0)
		return -1;
	if (unchanged)
		return 0;
	return record_fork(w, e) < 0 ? -1 : apply(w, &t, e);
}

static int copy_to(struct database_rewrite *w, int fd, bool temporary,
                   struct err *e)
{
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;

	if (outfile_open(&out, fd, 0, w->name, e) < 0)
		return -1;
	out.lazy = temporary;
	if (database_extract_copy(w->in, &out, e) < 0)
		return -1;
	return outfile_flush(&out, e);
}

/* Do the compaction that a revision bump schedules.  etcd takes several times
 * as long for it, and does it while the API servers start. */
static int patch_without_history(struct database_rewrite *w, struct err *e)
{
	struct leaf_filter live = { .count = w->in->image.sum.rows.rows };
	AUTO_FREE unsigned char *bits = NULL;
	int rc = row_index_live(&w->in->image.rows, &bits, e);

	live.bits = bits;
	w->changes.live = &live;
	if (rc == 0)
		rc = patch(w, w->fd, e);
	w->changes.live = w->reset.patch.filter = NULL;
	return rc;
}

/* Copy the database, check it, and patch the few pages that must change. The
 * digest takes longest, so the copy is synced while it is computed. */
static int write_in_place(struct database_rewrite *w, struct err *e)
{
	const struct db_check_summary *s = &w->in->image.sum;

	if (copy_to(w, w->fd, false, e) < 0)
		return -1;
	if (fsync(w->fd) < 0)
		return err_sys(e, "cannot sync the database");
	if (database_extract_judge(w->in, e) < 0)
		return -1;
	/* A database copied from a member has unused space at its end. */
	if (ftruncate(w->fd, (off_t)(s->pages * s->page_size)) < 0)
		return err_sys(e, "cannot truncate '%s'", w->name);
	if (revision_bump_is_set(&w->bump) && !w->changes.keep_members)
		return patch_without_history(w, e);
	return patch(w, w->fd, e);
}

/* A database in an archive is extracted to a temporary file first, because
 * walking the tree needs random access. */
static int write_compact_from_archive(struct database_rewrite *w, struct err *e)
{
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;

	if (tempfile_open(&t, w->in->spill_dir, e) < 0 ||
	    copy_to(w, t.fd, true, e) < 0 ||
	    database_extract_judge(w->in, e) < 0)
		return -1;
	return patch(w, t.fd, e);
}

/* The check and the rewrite read the input concurrently. */
static int write_compact(struct database_rewrite *w, struct err *e)
{
	struct err why;
	int rc;

	if (!database_extract_is_plain(w->in))
		return write_compact_from_archive(w, e);
	if (database_extract_inspect(w->in, e) < 0)
		return -1;
	rc = patch(w, w->in->fd, &why);
	/* If both fail, prefer the error from the check, which locates the
	 * damage. */
	if (database_extract_judge(w->in, e) < 0)
		return -1;
	return rc < 0 ? err_copy(e, &why) : 0;
}

int database_rewrite_run(struct database_rewrite *w, struct err *e)
{
	const struct db_check_summary *s = &w->in->image.sum;

	if ((w->compact ? write_compact(w, e) : write_in_place(w, e)) < 0)
		return -1;
	/* Cross-check two independent readers: the page scan and the tree
	 * walk. */
	if (s->revision != w->old_revision)
		return err_set(e, ERR_CORRUPT, "inconsistent database: the "
		               "page scan found revision %" PRIu64 ", but the "
		               "tree has revision %" PRIu64, s->revision,
		               w->old_revision);
	return 0;
}

void database_rewrite_warnings(const struct database_rewrite *w,
                               struct buf *lines)
{
	const bool clears = w->changes.clear_alarms;

	if (!w->in->has_digest)
		buf_printf(lines, "the database has no digest, so corruption "
		           "inside values cannot be detected; %s\n",
		           w->in->member.wal_note);
	database_extract_warnings(w->in, lines);
	revision_bump_warn(&w->bump, w->old_revision, lines);
	if (w->reset.nospace > 0 && !clears)
		buf_puts(lines, "the NOSPACE alarm is kept: etcd rejects "
		         "writes until you disarm it or restore with "
		         "--clear-alarms\n");
	if (w->reset.corrupt > 0)
		buf_printf(lines, "the CORRUPT alarm is %s: the members of the "
		           "old cluster held different data%s\n",
		           clears ? "cleared" : "kept",
		           clears ? "" : "; the new cluster rejects "
		           "writes unless you restore with --clear-alarms");
}

int database_rewrite_add_digest(struct outfile *out, struct err *e)
{
	unsigned char block[64 << 10], sum[DIGEST_LEN];
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	uint64_t at = 0;

	if (outfile_flush(out, e) < 0 || digest_init(&d, e) < 0)
		return -1;
	while (at < out->size) {
		ssize_t n = file_read_at(out->fd, block, sizeof(block), at);

		if (n <= 0)
			return err_sys(e, "cannot read the database");
		digest_update(&d, block, (size_t)n);
		at += (uint64_t)n;
	}
	if (digest_final(&d, sum, e) < 0 ||
	    outfile_append(out, sum, sizeof(sum), e) < 0)
		return -1;
	return outfile_flush(out, e);
}
