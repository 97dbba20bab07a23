/* snapshot_export.c - write a point in time as a plain etcd snapshot. */
#include "backup/datadir/snapshot_export.h"

#include "backup/datadir/database_open.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/datadir/etcd_compat.h"
#include "backup/query/cluster_origin.h"
#include "backup/verify/verify.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"

struct exporter {
	const struct snapshot_export_options *o;
	struct snapshot_export_report *r;
	struct database_extract in;
	struct revision_bump bump;
	struct database_rewrite db;
	struct atomic_file file;
};

/* Refuse a bad name before the download and the replay. */
static int check_output(const char *path, struct err *e)
{
	struct stat st;

	if (strcmp(path, "-") == 0)
		return err_set(e, ERR_USAGE, "cannot export to standard "
		               "output, because the file is verified after it "
		               "is written; give a file name");
	if (str_has_suffix(path, ".zip"))
		return err_set(e, ERR_USAGE, "the name '%.300s' ends in .zip, "
		               "so k3s and RKE2 would try to unpack the file; "
		               "use .db", path);
	if (lstat(path, &st) < 0)
		return 0;               /* creating the file reports why */
	if (S_ISDIR(st.st_mode))
		return err_set(e, ERR_USAGE, "'%.300s' is a directory; give "
		               "the name of the file to create", path);
	(void)err_set(e, ERR_REFUSED, "'%.300s' already exists", path);
	return err_hint(e, "choose another name, or remove the file");
}

static int write_database(struct exporter *x, struct err *e)
{
	x->db = (struct database_rewrite){
		.in = &x->in, .fd = x->file.fd, .name = x->o->output,
		.compact = x->o->compact, .reset = MEMBERSHIP_RESET_INIT,
		.bump = x->bump, .fork.cause = "export",
		.changes.keep_members = true,
		.changes.clear_alarms = x->o->clear_alarms,
	};
	if (database_rewrite_run(&x->db, e) < 0 ||
	    etcd_compat_check(x->in.image.sum.storage_version, "", NULL, NULL,
	                      e) < 0)
		return -1;
	database_rewrite_warnings(&x->db, &x->r->warnings);
	/* read_back() builds its own index, so free this one. */
	row_index_close(&x->in.image.rows);
	return 0;
}

static int inspect_keys(struct exporter *x, struct err *e)
{
	AUTO(tree_close) struct tree t = TREE_INIT;
	AUTO(keyspace_close) struct keyspace v = KEYSPACE_INIT;

	if (tree_open(&t, x->file.fd, e) < 0 ||
	    keyspace_open(&v, &t, &(struct keyspace_options){}, e) < 0)
		return -1;
	x->r->origin = cluster_origin_of(&v);
	return x->o->check != NULL ? x->o->check(x->o->arg, &v, e) : 0;
}

static int add_digest(struct exporter *x, struct err *e)
{
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;

	if (outfile_open(&out, x->file.fd, x->db.size_bytes, x->o->output,
	                 e) < 0 ||
	    database_rewrite_add_digest(&out, e) < 0 ||
	    outfile_sync(&out, e) < 0)
		return -1;
	x->r->size_bytes = out.size;
	return 0;
}

/* Return the reason why the file that was read back is wrong, or NULL. */
static const char *find_mismatch(const struct exporter *x,
                                 const struct verify_report *v)
{
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		if (v->checks[c].result == MANIFEST_FAILED)
			return v->checks[c].note;
	if (!v->ok || v->form != FILE_TYPE_DB)
		return "it is not a database with a digest";
	if (v->sum.revision != x->db.reset.revision ||
	    v->sum.rows.served_keys != x->in.image.sum.rows.served_keys)
		return "its revision or keys differ from the source";
	return NULL;
}

static int read_back(struct exporter *x, struct err *e)
{
	const struct verify_options o = {
		.spill_dir = x->in.spill_dir, .stop = interrupt_flag(),
	};
	AUTO(verify_clear) struct verify_report v = VERIFY_REPORT_INIT;
	struct snapshot_export_report *r = x->r;
	int rc = verify_file(x->file.fd, &o, &v, e);
	const char *mismatch = rc == 0 ? find_mismatch(x, &v) : NULL;

	if (mismatch != NULL)
		rc = err_set(e, ERR_CORRUPT, "'%s' failed verification and was "
		             "discarded: %s", x->o->output, mismatch);
	r->old_revision = x->in.image.sum.revision;
	r->revision = v.sum.revision;
	r->compact_revision = db_check_effective_compaction(&v.sum);
	r->hash_kv = v.hash_kv;
	r->keys = v.sum.rows.served_keys;
	return rc;
}

/* A concurrent export to the same name would have replaced our temporary file
 * with its own, so check the inode before the rename. */
static int publish(struct exporter *x, struct err *e)
{
	struct atomic_file *f = &x->file;
	struct stat own, named;

	if (fstat(f->fd, &own) < 0)
		return err_sys(e, "cannot stat '%s'", f->part);
	if (fstatat(f->dirfd, f->part, &named, AT_SYMLINK_NOFOLLOW) < 0 ||
	    named.st_ino != own.st_ino) {
		f->part[0] = '\0';
		return err_set(e, ERR_BUSY, "another process is writing '%s'",
		               x->o->output);
	}
	return atomic_file_publish_as(f, f->name, e);
}

static int run(struct exporter *x, struct err *e)
{
	const struct snapshot_export_options *o = x->o;

	x->in.identity = o->identity;
	x->in.target = o->target;
	x->in.target.out_highest = &x->bump.recorded;
	x->in.target.is_for_etcd = true;
	x->in.target.into = o->compact ? NULL : &x->file.fd;
	x->in.notice = o->notice;
	if (revision_bump_parse(&x->bump, o->bump_revision, o->safe_revision, 1,
	                        e) < 0 ||
	    check_output(o->output, e) < 0 ||
	    atomic_file_open_path(&x->file, o->output, 0600, e) < 0 ||
	    database_open_input(&x->in, &o->backup, o->skip_hash_check,
	                        x->file.dirfd, e) < 0 ||
	    write_database(x, e) < 0 || inspect_keys(x, e) < 0 ||
	    add_digest(x, e) < 0 || read_back(x, e) < 0)
		return -1;
	/* A network share may refuse to rename a file that is mapped. */
	database_extract_close(&x->in);
	return publish(x, e);
}

int snapshot_export_write(const struct snapshot_export_options *o,
                          struct snapshot_export_report *r, struct err *e)
{
	int rc = 0;

	for (bool again = true; again; ) {
		struct exporter x = {
			.o = o, .r = r, .in = DATABASE_EXTRACT_INIT,
			.file = ATOMIC_FILE_INIT,
		};

		rc = run(&x, e);
		again = rc < 0 && database_extract_reject(&x.in, &o->backup, e);
		membership_reset_close(&x.db.reset);
		database_extract_close(&x.in);
		atomic_file_close(&x.file);
	}
	return rc;
}
