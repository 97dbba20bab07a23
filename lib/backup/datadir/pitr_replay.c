/* pitr_replay.c - build the database from the files of a recovery path. */

#include "backup/changelog/recovery_faults.h"
#include "backup/changelog/replay.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/datadir/pitr_run.h"
#include "db/mvcc/buckets.h"

int pitr_replay_load(struct pitr_run *j, struct err *e)
{
	if (j->streams) {
		if (database_stream(j->d, &j->base, e) < 0)
			return -1;
		j->from = j->d->in.image.sum.revision;
		return 0;
	}
	j->d->in.identity = j->identity;
	if (database_load_file(j->d, &j->base, j->notice, e) < 0)
		return -1;
	return replay_base(&j->d->tree, &j->from, e);
}

/* An operator who names both a snapshot and a timeline vouches that they belong
 * together.  Rows that differ are refused in any case. */
static bool is_trusted(const struct pitr_run *j)
{
	return (!j->latest && j->m->timeline != NULL) ||
	       recovery_points_is_trusted(&j->set->points, j->timeline,
	                                  j->path.parts[0].chain);
}

static void hint_override(const struct pitr_run *j, char *out, size_t size)
{
	char id[TIMELINE_TEXT] = "ID";

	if (j->path.timeline != NULL)
		(void)timeline_format(j->path.timeline->id, id);
	(void)snprintf(out, size, "if you know that they belong together, name "
	               "the snapshot of revision %" PRIu64 " and add --timeline"
	               " %s%s", j->from, id,
	               pitr_is_asked(j->m) ? "" : " --at latest");
}

/* Open the next change log after the target revision, to find lease TTLs in it.
 * If one cannot be opened, TTLs remain unknown, which causes a warning. */
static bool later_file(void *arg, struct changelog_reader_input *out)
{
	struct pitr_run *j = arg;
	struct changelog_index *l = &j->set->points.changes;
	const struct changelog_index_chain *c = recovery_path_end(&j->path);
	struct err ignored = ERR_INIT;

	while (c != NULL && j->later < c->count) {
		size_t i = c->first + j->later++;

		if (l->files[i].head.after >= j->path.point.revision &&
		    changelog_index_input(l, i, out, &ignored) == 0)
			return true;
	}
	return false;
}

static int write_to(struct pitr_run *j, const struct replay_options *o, int fd,
                    struct err *e)
{
	const bool is_temporary = j->m->into == NULL;
	const bool adds_digest = is_temporary && j->m->out_archive == NULL;
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;

	if (outfile_open(&out, fd, 0, "database", e) < 0)
		return -1;
	out.lazy = is_temporary;
	if (replay_write(o, &out, e) < 0 || database_done(j->d, e) < 0)
		return -1;
	/* Otherwise the kernel would soon write the copy to disk. */
	database_drop_copy(j->d);
	return adds_digest ? database_rewrite_add_digest(&out, e)
	                   : outfile_flush(&out, e);
}

/* A replay reads the change log before it writes, so the caller's file is still
 * empty if the search continues with other files. */
static int write_database(struct pitr_run *j, const struct replay_options *o,
                          struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket auth = MEM_BUCKET_INIT;
	struct tempfile t = TEMPFILE_INIT;
	int rc = 0;

	if (buckets_copy(o->base, "auth", &auth, e) < 0)
		return -1;
	j->has_auth = buckets_has_auth(&auth);
	if (j->m->into == NULL)
		rc = tempfile_open(&t, tempfile_dir(), e);
	else if ((t.fd = fcntl(*j->m->into, F_DUPFD_CLOEXEC, 0)) < 0)
		rc = err_sys(e, "cannot open the database");
	if (rc == 0)
		rc = write_to(j, o, t.fd, e);
	if (rc == 0 && j->m->out_archive != NULL)
		rc = pitr_archive_make(j->d->in.parts, t.fd, j->m->out_archive,
		                       e);
	return tempfile_keep(&t, rc, &j->fd, e);
}

int pitr_replay_run(struct pitr_run *j, struct err *e)
{
	struct recovery_points *m = &j->set->points;
	const char *failed = NULL;
	struct replay_options o = {
		.base = &j->d->tree, .revision = j->path.point.revision,
		.joins = j->path.count > 1, .out_failed = &failed,
		.own = m->changes.own, .later_file = later_file, .later_arg = j,
		.out_unknown_leases = &j->unknown_leases,
	};
	struct changelog_reader_input *files = NULL;
	int rc = recovery_path_open(m, &j->path, &files, &o.n_files, e);
	char hint[160];

	o.files = files;
	if (j->path.count > 0 && !is_trusted(j)) {
		hint_override(j, hint, sizeof(hint));
		o.unmatched_hint = hint;
	}
	j->later = 0;
	if (rc == 0)
		rc = j->streams ? replay_subset(&o, &j->d->in.image, e)
		                : write_database(j, &o, e);
	free(files);
	/* Copies have equal names, so compare the pointers. */
	for (size_t i = 0; failed != NULL && i < m->changes.n_files; i++)
		if (m->changes.files[i].name == failed) {
			m->changes.opened = i;
			return recovery_faults_exclude_log(m, e);
		}
	if (rc < 0)
		return err_wrap(e, "'%s'", j->ref->text);
	return rc;
}
