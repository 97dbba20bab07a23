/* diagnosis_estimate.c - computes what a rescue of the examined directories
 * would recover. */

#include "db/raft/raft_files.h"
#include "restore/cluster/member_copy.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/shown.h"
#include "util/base/str.h"

void diagnosis_estimate_sources(const struct diagnosis *d,
                                const struct diagnosis_member *m,
                                struct strvec *out)
{
	if (m->dir == NULL || diagnosis_has(d, m, CAUSE_NO_DATA))
		return;
	/* A separate WAL can outlast its data directory. */
	if (m->wal_dir == NULL || access(m->dir, F_OK) == 0)
		strvec_add(out, "%s", m->dir);
	if (m->wal_dir != NULL && raft_files_has_wal(m->wal_dir))
		strvec_add(out, "%s", m->wal_dir);
}

static bool lists_database(const struct buf *lines,
                           const struct diagnosis_member *m)
{
	const char *at = lines->len > 0 ? lines->data : "", *end, *rest;
	char dir[ESCAPE_MAX];

	(void)escape_name(m->dir, dir);
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		rest = str_skip_prefix(at, dir);
		if (rest != NULL && rest[0] == '/')
			rest++;
		if (rest != NULL && rest[-1] == '/' &&
		    (str_has_prefix(rest, "member/snap/db\n") ||
		     str_has_prefix(rest, "snap/db\n")))
			return true;
	}
	return false;
}

/* A flipped bit or a lost write can leave a valid file, so that only the rescue
 * reveals it. */
static void check_votes(struct diagnosis *d, const struct rescue_report *r)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->examined || diagnosis_worst(d, m) == DIAGNOSIS_DAMAGE)
			continue;
		if (lists_database(&r->incomplete, m))
			diagnosis_add(d, m, CAUSE_DB_STALE, "the database "
			              "lacks revisions that were not "
			              "compacted, so a page is stale");
		else if (lists_database(&r->outvoted, m))
			diagnosis_add(d, m, CAUSE_DIVERGED, "its data is "
			              "wrong; the WAL or the other members "
			              "have the right data");
	}
	if (r->has_dispute && diagnosis_worst(d, NULL) != DIAGNOSIS_DAMAGE)
		diagnosis_add(d, NULL, CAUSE_DIVERGED, "the directories have "
		              "different data, and no majority of them agrees");
}

/* The rescue has confirmed or refuted the zeros with the other members. */
static void drop_suspicions(struct diagnosis *d)
{
	size_t kept = 0;

	for (size_t i = 0; i < d->finding_count; i++)
		if (d->findings[i].cause != CAUSE_DB_SPARSE)
			d->findings[kept++] = d->findings[i];
	d->finding_count = kept;
}

static void describe_rescue(struct diagnosis *d, const struct rescue_report *r)
{
	buf_printf(&d->recoverable, "%" PRIu64 " key%s at revision %" PRIu64
	           " (%s: %s)\n", r->keys, r->keys == 1 ? "" : "s",
	           r->revision, rescue_verdict_word(r->verdict),
	           rescue_verdict_text(r));
	if (r->doubtful_count > 0) {
		buf_puts(&d->recoverable, "doubtful: ");
		rescue_format_doubtful(r, &d->recoverable);
		buf_puts(&d->recoverable, "\n");
	}
	if (r->unknown_end != NULL)
		buf_printf(&d->recoverable, "later acknowledged writes may be "
		           "missing, because %s\n", r->unknown_end);
}

static void describe_histories(struct diagnosis *d,
                               const struct rescue_report *r,
                               const struct strvec *paths)
{
	for (size_t n = 0; n < r->history_count; n++) {
		const struct rescue_history *h = &r->histories[n];

		buf_puts(&d->recoverable, n == 0 ? "either" : "or");
		for (size_t i = 0; i < paths->count; i++)
			if (h->has_argument[i])
				buf_printf(&d->recoverable, " %s",
				           SHOWN_NAME(paths->list[i]));
		buf_puts(&d->recoverable, ": ");
		rescue_history_describe(h, &d->recoverable);
		buf_puts(&d->recoverable, "\n");
	}
}

/* This host may still run other components, which need its disk. */
static bool has_room(struct diagnosis *d)
{
	struct err why = ERR_INIT;
	uint64_t most = 0;

	if (diagnosis_find(d, CAUSE_DISK_FULL) != NULL)
		return false;
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].examined && d->members[i].bytes > most)
			most = d->members[i].bytes;
	if (most == 0 || member_copy_check_space(most, &why) == 0)
		return true;
	diagnosis_add(d, NULL, CAUSE_NO_ESTIMATE, "the recoverable data was "
	              "not determined (TMPDIR selects the directory for "
	              "temporary files): %s", ERR_TEXT(&why));
	return false;
}

/* The rescue does not keep etcd from starting, and etcd then changes the files
 * that it reads. */
static bool has_started(const struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].examined &&
		    diagnosis_files_are_locked(&d->members[i]))
			return true;
	return false;
}

static void report_unrecoverable(struct diagnosis *d, const char *why)
{
	buf_puts(&d->recoverable, "nothing from these files alone\n");
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->examined && diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE)
			diagnosis_add(d, m, CAUSE_UNRECOVERABLE, "%s", why);
	}
}

int diagnosis_estimate(struct diagnosis *d, struct err *e)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;
	struct rescue_options o = { .identity = NULL };
	struct rescue *r = NULL;
	bool is_split;
	int rc;

	if (!has_room(d))
		return 0;
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].examined)
			diagnosis_estimate_sources(d, &d->members[i], &paths);
	o.paths = paths.list;
	o.path_count = paths.count;
	rc = strvec_check(&paths, e);
	if (rc == 0 && paths.count > 0)
		rc = rescue_new(&r, &o, e);
	if (r != NULL)
		describe_histories(d, rescue_result(r), &paths);
	is_split = r != NULL && rescue_result(r)->history_count > 1;
	if (r != NULL && (rc == 0 || e->kind != ERR_STOPPED) && has_started(d))
		rc = err_set(e, ERR_BUSY, "etcd has started during the check");
	if (rc == 0 && r != NULL) {
		d->rescue = r;
		check_votes(d, rescue_result(r));
		if (!rescue_result(r)->has_unconfirmed_zeros)
			drop_suspicions(d);
		describe_rescue(d, rescue_result(r));
		if (d->voters == 0)
			d->voters = rescue_result(r)->voters;
		return 0;
	}
	rescue_free(r);
	if (rc < 0 && e->kind == ERR_STOPPED)
		return -1;
	d->rescue_refused = rc < 0 && e->kind == ERR_REFUSED;
	if (rc == 0 ? diagnosis_find(d, CAUSE_NO_DATA) != NULL
	            : e->kind == ERR_CORRUPT)
		report_unrecoverable(d,
		                     rc < 0 ? ERR_TEXT(e) : "data is missing");
	else if (d->rescue_refused && is_split)
		diagnosis_add(d, NULL, CAUSE_SPLIT, "%s", ERR_TEXT(e));
	else if (rc < 0)
		diagnosis_add(d, NULL, CAUSE_UNCHECKED, "cannot determine what "
		              "is recoverable: %s", ERR_TEXT(e));
	return 0;
}
