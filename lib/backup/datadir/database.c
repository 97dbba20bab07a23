/* database.c - open the database of a snapshot for random access. */
#include "backup/datadir/database.h"

#include "backup/archive/snapshot_file.h"
#include "backup/datadir/etcd_compat.h"
#include "util/files/fd.h"

int database_find_scratch(struct database *d, struct err *e)
{
	const char *dir = tempfile_dir();

	d->scratch = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->scratch >= 0)
		return 0;
	(void)err_sys(e, "cannot open the temporary directory '%s'", dir);
	return err_hint(e, "set TMPDIR to an existing directory");
}

static int send_warnings(const struct database *d, struct err *e)
{
	AUTO(buf_close) struct buf lines = BUF_INIT(BUF_MAX_TEXT);
	const char *at, *end;

	database_extract_warnings(&d->in, &lines);
	at = lines.len > 0 ? lines.data : "";
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1)
		notice_send(d->in.notice, "warning: %.*s", (int)(end - at), at);
	return buf_check(&lines, e);
}

/* Check that the database is intact and has a supported storage version. */
static int check(struct database *d, struct err *e)
{
	d->judged = true;
	if (database_extract_judge(&d->in, e) < 0 || send_warnings(d, e) < 0)
		return -1;
	if (!d->streamed)       /* free memory for a second file */
		row_index_close(&d->in.image.rows);
	return etcd_compat_check(d->in.image.sum.storage_version, "", NULL,
	                         NULL, e) == 0
	               ? 0
	               : database_extract_blame(&d->in, e);
}

static int unpack(struct database *d, struct err *e)
{
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;

	if (tempfile_open(&d->copy, d->in.spill_dir, e) < 0 ||
	    outfile_open(&out, d->copy.fd, 0, "database", e) < 0)
		return -1;
	out.lazy = true;
	if (database_extract_copy(&d->in, &out, e) < 0 ||
	    outfile_flush(&out, e) < 0)
		return -1;
	return check(d, e);
}

int database_explain(struct database *d, const struct err *why, struct err *e)
{
	if (database_check(d, e) < 0)
		return -1;
	*e = *why;
	return database_extract_blame(&d->in, e);
}

int database_load(struct database *d, struct err *e)
{
	const bool plain = database_extract_is_plain(&d->in);
	struct err why = ERR_INIT;

	if ((plain ? database_extract_inspect(&d->in, e) : unpack(d, e)) < 0)
		return -1;
	return tree_open(&d->tree, plain ? d->in.fd : d->copy.fd, &why) == 0
	       ? 0 : database_explain(d, &why, e);
}

int database_load_file(struct database *d, const struct snapshot_file *file,
                       notice_fn notice, struct err *e)
{
	d->in.notice = notice;
	if (database_find_scratch(d, e) < 0 ||
	    database_extract_open_file(&d->in, file, false, d->scratch, e) < 0)
		return -1;
	return database_load(d, e);
}

/* ---- reaching two revisions from one pass over a snapshot ---- */

/* Accepts a zeroed struct. */
static void loan_close(struct database_loan *l)
{
	if (l->has_rows)
		keyspace_close(&l->rows);
	if (l->has_index)
		row_index_close(&l->index);
	*l = (struct database_loan){ .has_rows = false };
}

/* Call this after the snapshot is read, and before a replay. */
static int loan_keep_rows(struct database *d, struct err *e)
{
	const struct keyspace *rows = &d->subset.rows;
	struct keyspace *copy = &d->loan.rows;

	if (!d->lends || d->subset.summarizes)
		return 0;
	*copy = (struct keyspace)KEYSPACE_INIT;
	d->loan.has_rows = true;
	if (keyspace_create(copy, rows->count, e) < 0)
		return -1;
	for (size_t i = 0; i < rows->count; i++)
		if (keyspace_append(copy, &rows->items[i], e) < 0)
			return -1;
	copy->revision = rows->revision;
	copy->compact_revision = rows->compact_revision;
	return 0;
}

/* Call this after the replay. */
static void loan_keep_index(struct database *d)
{
	if (!d->loan.has_rows)
		return;
	d->loan.index = d->in.image.rows;
	d->loan.has_index = true;
	d->in.image.rows = (struct row_index)ROW_INDEX_INIT;
}

static bool can_lend(const struct database *from, const struct database *to,
                     const struct snapshot_file *file)
{
	const struct snapshot_file *own = &from->in.file;

	return from->loan.has_index && !to->subset.summarizes &&
	       from->subset.filter.keep == to->subset.filter.keep &&
	       from->subset.filter.arg == to->subset.filter.arg &&
	       own->store == file->store &&
	       own->accepts_loss == file->accepts_loss &&
	       strcmp(own->name, file->name) == 0 &&
	       strcmp(own->label, file->label) == 0;
}

static int copy_parts(const struct database_extract *from,
                      struct database_extract *to, struct err *e)
{
	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++) {
		if (from->parts[i].len == 0)
			continue;
		to->parts[i] = (struct buf)BUF_INIT(BUF_MAX_STATE);
		buf_append(&to->parts[i], from->parts[i].data,
		           from->parts[i].len);
		if (buf_check(&to->parts[i], e) < 0)
			return -1;
	}
	return 0;
}

/* Returns 1 if `d` is now as if it had streamed `file`, 0 if it must read the
 * file, or -1.  The loan ends in each case. */
static int loan_take(struct database *d,
                     const struct snapshot_file *file, struct err *e)
{
	struct database *from = d->lender;

	if (from == NULL)
		return 0;
	if (!can_lend(from, d, file)) {
		loan_close(&from->loan);
		return 0;
	}
	d->streamed = d->judged = true;
	d->in.file = *file;
	d->in.path = d->in.file.label;
	d->in.form = from->in.form;
	d->in.image.sum = from->in.image.sum;
	d->in.image.rows = from->loan.index;
	d->in.image.subset = &d->subset;
	d->subset.seed = from->subset.seed;
	d->subset.rows = from->loan.rows;
	/* The two databases share one memory budget. */
	if (from->subset.memory_bytes > database_size(from))
		d->subset.memory_bytes = from->subset.memory_bytes -
		                         database_size(from);
	from->loan = (struct database_loan){ .has_rows = false };
	return copy_parts(&from->in, &d->in, e) < 0 ? -1 : 1;
}

/* ---- streaming ---- */

static int load_subset(struct database *d, struct err *e)
{
	d->streamed = true;
	if (database_extract_select(&d->in, &d->subset, e) < 0 ||
	    check(d, e) < 0 ||
	    keyspace_subset_finish(&d->subset, &d->in.image, e) < 0)
		return -1;
	return loan_keep_rows(d, e);
}

int database_stream(struct database *d, const struct snapshot_file *file,
                    struct err *e)
{
	d->subset.summarizes = d->needs_summary;
	if (loan_take(d, file, e) < 0)
		return -1;
	if (d->streamed)
		return 0;
	if (database_find_scratch(d, e) < 0 ||
	    database_extract_open_file(&d->in, file, true, d->scratch, e) < 0)
		return -1;
	return load_subset(d, e);
}

int database_load_filtered(struct database *d, const struct snapshot_file *file,
                           struct err *e)
{
	if (d->subset.summarizes)
		d->in.form = FILE_TYPE_DB;
	if (!d->streamed && loan_take(d, file, e) < 0)
		return -1;
	if (!d->streamed) {
		d->in.is_stored = true;
		if (database_find_scratch(d, e) < 0 ||
		    database_extract_open_file(&d->in, file, true, d->scratch,
		                               e) < 0)
			return -1;
		if (database_extract_is_plain(&d->in))
			return database_load(d, e);
		if (load_subset(d, e) < 0)
			return -1;
	}
	loan_keep_index(d);
	database_extract_release(&d->in);
	return 0;
}

/* ---- views ---- */

int database_view(struct database *d, struct keyspace *v,
                  const struct keyspace_options *o, struct err *e)
{
	return d->streamed ? keyspace_open_rows(v, &d->subset.rows, o, e)
	                   : keyspace_open(v, &d->tree, o, e);
}

int database_each_row(struct database *d, keyspace_row_fn take, void *arg,
                      struct err *e)
{
	if (!d->streamed)
		return keyspace_each(&d->tree, take, arg, e);
	for (size_t i = 0; i < d->subset.rows.count; i++) {
		const struct keyspace_row row =
			keyspace_item_row(&d->subset.rows.items[i]);

		if (take(arg, &row, e) < 0)
			return -1;
	}
	return 0;
}

size_t database_size(const struct database *d)
{
	return d->streamed ? d->subset.base.used + d->subset.logged.used
	                   : d->tree.map_len;
}

int database_check(struct database *d, struct err *e)
{
	return d->judged ? 0 : check(d, e);
}

int database_done(struct database *d, struct err *e)
{
	if (database_check(d, e) < 0)
		return -1;
	return d->streamed || tree_unchanged(&d->tree, e) == 0 ? 0
	       : database_extract_blame(&d->in, e);
}

void database_drop_copy(struct database *d)
{
	keyspace_close(&d->view);
	tree_close(&d->tree);
	tempfile_close(&d->copy);
}

void database_close(struct database *d)
{
	database_drop_copy(d);
	loan_close(&d->loan);
	keyspace_subset_close(&d->subset);
	database_extract_close(&d->in);
	fd_close(&d->scratch);
	*d = (struct database)DATABASE_INIT;
}

void database_no_notice(const char *)
{
}
