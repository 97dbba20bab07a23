/* database_open.c - reach a recovery target, and open its database. */
#include "backup/datadir/database_open.h"

int database_open_input(struct database_extract *in,
                        const struct backup_ref *ref, bool skip_hash_check,
                        int scratch, struct err *e)
{
	in->set = ref->set;
	in->path = in->file.label;
	in->target.skips_download = true;
	if (pitr_open(&in->target, ref, in->identity, in->notice, &in->file,
	              &in->fd, e) < 0)
		return -1;
	return database_extract_open(in, skip_hash_check, scratch, e);
}

static int load_whole(struct database *d, const struct backup_ref *ref,
                      struct err *e)
{
	if (database_find_scratch(d, e) < 0 ||
	    database_open_input(&d->in, ref, true, d->scratch, e) < 0)
		return -1;
	return database_load(d, e);
}

static int load_filtered(struct database *d, const struct backup_ref *ref,
                         struct err *e)
{
	struct snapshot_file file;

	d->in.set = ref->set;
	if (pitr_select(d, ref, &file, e) < 0)
		return -1;
	return database_load_filtered(d, &file, e);
}

int database_open_tree(struct database *d, const struct backup_ref *ref,
                       notice_fn notice, struct err *e)
{
	const struct database settings = *d;
	const bool filters = d->subset.filter.keep != NULL;

	for (;;) {
		d->in.notice = notice;
		if (filters ? load_filtered(d, ref, e) == 0
		            : load_whole(d, ref, e) == 0)
			return 0;
		if (!database_extract_reject(&d->in, ref, e))
			return -1;
		database_close(d);
		*d = settings;
	}
}

int database_open(struct database *d, const struct backup_ref *ref,
                  const struct keyspace_options *o, notice_fn notice,
                  struct err *e)
{
	struct err why = ERR_INIT;

	d->in.target.looks_back = o->revision != 0;
	d->subset.filter = o->filter;
	if (database_open_tree(d, ref, notice, e) < 0)
		return -1;
	if (database_view(d, &d->view, o, &why) < 0)
		return database_explain(d, &why, e);
	database_extract_hide_bar();
	return 0;
}

/* The verification has already reported the database's warnings and losses. */
int database_open_verified(struct database *d, int fd,
                           const struct keyspace_options *o, struct err *e)
{
	enum file_type form;
	char path[32];

	if (file_type_recognise(fd, &form, e) < 0)
		return -1;
	/* A raw database is read in place, and need not be checked again. */
	if (form == FILE_TYPE_DB || form == FILE_TYPE_DB_BARE) {
		if (tree_open(&d->tree, fd, e) < 0)
			return -1;
		return database_view(d, &d->view, o, e);
	}
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	d->in.reports_losses = true;
	if (database_open(d, &BACKUP_REF_OWN(path, "the snapshot"), o,
	                  database_no_notice, e) < 0)
		return -1;
	return database_check(d, e);
}
