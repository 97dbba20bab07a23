/* database_loan.c - reach two revisions from one pass over a snapshot. */
#include "backup/datadir/database_loan.h"

#include <string.h>

#include "backup/datadir/database.h"

int database_loan_keep_rows(struct database *d, struct err *e)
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

void database_loan_keep_index(struct database *d)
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

int database_loan_take(struct database *d, const struct snapshot_file *file,
                       struct err *e)
{
	struct database *from = d->lender;

	if (from == NULL)
		return 0;
	if (!can_lend(from, d, file)) {
		database_loan_close(&from->loan);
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

void database_loan_close(struct database_loan *l)
{
	if (l->has_rows)
		keyspace_close(&l->rows);
	if (l->has_index)
		row_index_close(&l->index);
	*l = (struct database_loan){ .has_rows = false };
}
