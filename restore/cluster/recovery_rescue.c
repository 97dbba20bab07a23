/* recovery_rescue.c - run a rescue on copies of the members' files. */
#include "restore/cluster/recovery_rescue.h"

#include "backup/archive/timeline.h"
#include "restore/cluster/recovery_rescue_run.h"

/* ---- histories ---- */

static bool takes_part(const struct recovery_rescue *x, size_t host)
{
	const struct member_copy *c = &x->of[host].copy;

	for (size_t i = 0; c->has_data && i < x->count; i++)
		if (is_candidate(x, i) &&
		    (i == host || (c->cluster_id != 0 &&
		                   c->cluster_id == x->of[i].copy.cluster_id)))
			return true;
	return false;
}

/* Add the hosts that take part and, unless `only` is NULL, are in `only`. */
static int add_history(struct recovery_rescue *x,
                       const struct rescue_history *only, struct err *e)
{
	struct history *h = &x->histories[x->history_count++];
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	h->has_host = calloc(x->count, sizeof(*h->has_host));
	if (h->has_host == NULL)
		return err_nomem(e);
	for (size_t i = 0, argument = 0; i < x->count; i++) {
		if (!takes_part(x, i) ||
		    (only != NULL && !only->has_argument[argument++]))
			continue;
		h->has_host[i] = true;
		buf_printf(&text, "%s%s", h->host_count++ > 0 ? ", " : "",
		           address_of(x, i));
		if (x->of[i].copy.cluster_id != 0)
			h->cluster_id = x->of[i].copy.cluster_id;
	}
	if (only != NULL) {
		h->revision = only->revision;
		h->began_empty = only->began_empty;
		buf_puts(&text, ": ");
		rescue_history_describe(only, &text);
	}
	STR_COPY(h->description, text.len > 0 ? text.data : "");
	return 0;
}

/* Replace the first history with those that its rescue has found. */
static int split_history(struct recovery_rescue *x,
                         const struct rescue_report *found, struct err *e)
{
	free(x->histories[--x->history_count].has_host);
	x->histories[0] = (struct history){ .has_host = NULL };
	for (size_t i = 0; i < found->history_count; i++)
		if (add_history(x, &found->histories[i], e) < 0)
			return -1;
	return 0;
}

/* Set x->chosen from --history. */
static int choose_history(struct recovery_rescue *x, struct err *e)
{
	size_t found = 0;

	for (size_t n = 0; n < x->history_count; n++)
		for (size_t i = 0; i < x->count; i++)
			if (x->histories[n].has_host[i] &&
			    strcmp(address_of(x, i), x->r->history) == 0 &&
			    found++ == 0)
				x->chosen = &x->histories[n];
	if (found == 1)
		return 0;
	return err_set(e, ERR_USAGE, "--history: '%.200s' %s", x->r->history,
	               found == 0 ? "is not a host with usable files of etcd"
	                          : "has files from before the histories "
	                            "separated; name another host");
}

/* A higher revision may be that of a member that missed a restore.  It decides
 * only together with a majority, or against a member that started empty. */
static bool is_evident(const struct recovery_rescue *x)
{
	const struct history *best = x->best.history;
	size_t hosts = 0;

	for (size_t i = 0; i < x->count; i++)
		hosts += x->r->of[i].etcd.has_container || takes_part(x, i);
	for (size_t n = 0; best != NULL && n < x->history_count; n++) {
		const struct history *h = &x->histories[n];

		if (h != best &&
		    !(h->began_empty &&
		      timeline_is_reset(h->revision, 0, best->revision, 0)) &&
		    !(2 * best->host_count > hosts &&
		      h->revision < best->revision))
			return false;
	}
	return true;
}

/* Fail with ERR_REFUSED if the user has to choose a history. */
static int require_choice(const struct recovery_rescue *x, struct err *e)
{
	if (x->chosen != NULL || is_evident(x))
		return 0;
	for (size_t n = 0; n < x->history_count; n++)
		reporter_warn(&x->r->session.events, "history", "%s",
		              x->histories[n].description);
	(void)err_set(e, ERR_REFUSED, "the members' files have %zu different "
	              "histories, as after a restore or --force-new-cluster",
	              x->history_count);
	return err_hint(e, "add --history HOST, with a host that your clients "
	                "used last; it may not have the highest revision");
}

/* ---- rescuing ---- */

/* The rescue needs space for the WAL's values and for the new database. */
static int check_space(const struct recovery_rescue *x, struct err *e)
{
	uint64_t most = 0;

	for (size_t i = 0; i < x->count; i++)
		if (x->of[i].copy.bytes > most)
			most = x->of[i].copy.bytes;
	return member_copy_check_space(most, e);
}

static int run_attempt(const struct recovery_rescue *x, struct attempt *a,
                       struct err *e)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;
	struct rescue_options o = {
		.identity = x->r->identity, .clears_alarms = true,
		.include_doubtful = x->r->include_doubtful,
		.relative_to = x->links.path, .is_authenticated = true,
	};

	for (size_t i = 0; i < x->count; i++)
		if (a->history->has_host[i])
			strvec_add(&paths, "%s", x->of[i].copy.path);
	strvec_add_all(&paths, &x->backup_paths);
	if (strvec_check(&paths, e) < 0 || check_space(x, e) < 0) {
		err_join_hints(e);
		return -1;
	}
	a->with_backups = x->backup_paths.count > 0;
	o.paths = paths.list;
	o.path_count = paths.count;
	return rescue_new(&a->rescue, &o, e);
}

/* Of two attempts for one history, the later one has more sources. */
static bool is_better(const struct attempt *a, const struct attempt *best)
{
	const struct rescue_report *x = rescue_result(a->rescue);
	const struct rescue_report *y = rescue_result(best->rescue);

	if (a->history != best->history)
		return x->revision > y->revision;
	return x->verdict <= y->verdict &&
	       (x->revision >= y->revision || !rescue_has_loss(x));
}

static void mark_unusable(struct recovery_rescue *x, const struct history *h,
                          bool unusable)
{
	for (size_t i = 0; i < x->count; i++)
		if (h->has_host[i])
			x->of[i].unusable = unusable;
}

/* This leaves the worse of the two in `a`. */
static void keep_better(struct recovery_rescue *x, struct attempt *a)
{
	const struct attempt previous = x->best;

	mark_unusable(x, a->history, false);
	a->history->revision = rescue_result(a->rescue)->revision;
	if (previous.rescue == NULL || is_better(a, &previous)) {
		x->best = *a;
		*a = previous;
	}
}

static size_t count_histories(const struct attempt *a, const struct err *e)
{
	return a->rescue != NULL && e->kind == ERR_REFUSED
	       ? rescue_result(a->rescue)->history_count : 0;
}

static int report_failure(struct recovery_rescue *x, const struct attempt *a,
                          struct err *e)
{
	char links[sizeof(x->links.path) + 1];

	if (a->rescue != NULL && e->kind == ERR_CORRUPT)
		recovery_loss_lines(x, NULL, &rescue_result(a->rescue)->sources,
		                    SIZE_MAX);
	if (e->kind == ERR_STOPPED)
		return -1;
	if (x->backup_paths.count == 0)
		mark_unusable(x, a->history, true);
	else if (count_histories(a, e) > 1)
		x->backups_differ = true;
	(void)snprintf(links, sizeof(links), "%s/", x->links.path);
	err_rename(e, links, "");
	/* This drops the hints, which are for `lifeboat rescue`. */
	reporter_warn(&x->r->session.events, "etcd files", "%s", ERR_BRIEF(e));
	return 0;
}

static int rescue_history(struct recovery_rescue *x, struct history *h,
                          bool may_split, struct err *e)
{
	struct attempt a = { .history = h };
	int rc = run_attempt(x, &a, e);

	if (rc == 0)
		keep_better(x, &a);
	else if (may_split && count_histories(&a, e) > 1)
		rc = split_history(x, rescue_result(a.rescue), e);
	else
		rc = report_failure(x, &a, e);
	rescue_free(a.rescue);
	return rc;
}

static int rescue_each(struct recovery_rescue *x, struct err *e)
{
	for (size_t i = 0; i < x->history_count; i++) {
		struct history *h = &x->histories[i];

		if ((x->chosen == NULL || x->chosen == h) &&
		    (x->backup_cluster_id == 0 || h->cluster_id == 0 ||
		     h->cluster_id == x->backup_cluster_id) &&
		    rescue_history(x, h, false, e) < 0)
			return -1;
	}
	return require_choice(x, e);
}

static int rescue_members(struct recovery_rescue *x, struct err *e)
{
	size_t first = 0;

	x->histories = calloc(x->count + 1, sizeof(*x->histories));
	if (x->histories == NULL)
		return err_nomem(e);
	while (first < x->count && !takes_part(x, first))
		first++;
	/* Begin with one history of all usable hosts, or with none. */
	if (first < x->count && (add_history(x, NULL, e) < 0 ||
	                         rescue_history(x, x->histories, true, e) < 0))
		return -1;
	if (x->r->history != NULL && choose_history(x, e) < 0)
		return -1;
	return x->history_count > 1 ? rescue_each(x, e) : 0;
}

/* ---- copying ---- */

static int copy_member(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery_rescue *x = arg;
	struct member_files *own = &x->of[h->number];
	const struct reporter *events = &x->r->session.events;

	reporter_change(events, h->node->address, "database and WAL",
	                "fetching");
	if (member_copy_open(&own->copy, x->links.path, h->node->address,
	                     e) < 0)
		return -1;
	if (member_copy_fetch(&own->copy, h, &x->r->of[h->number].etcd.is,
	                      &x->bar, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	own->unread = true;
	err_join_hints(e);
	reporter_warn(events, h->node->address, "cannot copy etcd's files: %s",
	              e->text);
	return 0;
}

int recovery_rescue_new(struct recovery_rescue **out, struct recovery *r,
                        uint64_t backup_revision, uint64_t cluster_id,
                        struct err *e)
{
	const size_t count = r->session.fleet.count;
	struct recovery_rescue *x;
	int rc;

	x = *out = calloc(1, sizeof(*x) + count * sizeof(x->of[0]));
	if (x == NULL)
		return err_nomem(e);
	x->r = r;
	x->count = count;
	x->backup_revision = backup_revision;
	x->newest_cluster_id = cluster_id;
	if (temp_dir_open(&x->links, e) < 0)
		return -1;
	progress_start_brief(&x->bar, 2, "fetch", 0, false);
	rc = fleet_all(&r->session.fleet, CONFIG_ETCD, copy_member, x, e);
	progress_end(&x->bar);
	return rc < 0 ? -1 : rescue_members(x, e);
}

/* This takes over `fd`. */
static int add_backup(struct recovery_rescue *x, const char *name, int fd,
                      struct err *e)
{
	if (member_copy_add(&x->backups, name, fd, e) < 0)
		return -1;
	strvec_add(&x->backup_paths, "%s/%s", x->backups.path, name);
	return strvec_check(&x->backup_paths, e);
}

int recovery_rescue_add_backups(struct recovery_rescue *x,
                                const struct pitr_plan *plan, struct err *e)
{
	struct changelog_index *l = &x->r->ref.set->points.changes;
	const struct changelog_index_chain *c = plan->chain;
	const struct catalog_entry *base = plan->base;
	struct changelog_format_head head;      /* checks the signature */
	struct changelog_reader_input log;
	struct snapshot_file file;
	int fd;

	x->backup_cluster_id = base->cluster_id;
	backup_set_file(x->r->ref.set, base->store, base->name, &file);
	if (member_copy_open(&x->backups, x->links.path, "backups", e) < 0 ||
	    snapshot_file_open(&file, x->r->identity, &fd, e) < 0 ||
	    add_backup(x, base->name, fd, e) < 0)
		return -1;
	l->downloads = true;
	for (size_t i = 0; c != NULL && i < c->count; i++) {
		if (!changelog_index_needs(l, c, c->first + i, base->revision,
		                           c->last))
			continue;
		if (member_copy_check_space(0, e) < 0 ||
		    changelog_index_input(l, c->first + i, &log, e) < 0 ||
		    changelog_reader_read_head(log, &head, e) < 0)
			return -1;
		fd = fcntl(log.fd, F_DUPFD_CLOEXEC, 0);
		if (fd < 0)
			return err_sys(e, "cannot open '%s'", log.name);
		if (add_backup(x, log.name, fd, e) < 0)
			return -1;
	}
	return rescue_each(x, e);
}

/* ---- the result ---- */

bool recovery_rescue_has_gaps(const struct recovery_rescue *x)
{
	const struct rescue_report *result = result_of(x);

	/* Later backups either continue the files, or have another history. */
	return has_unusable(x) ||
	       (result != NULL &&
	        (rescue_has_loss(result) ||
	         (result->unknown_end != NULL &&
	          x->backup_revision > result->revision)));
}

uint64_t recovery_rescue_revision(const struct recovery_rescue *x)
{
	return x->best.rescue != NULL ? result_of(x)->revision : 0;
}

/* At the same revision, a backup is better than data with gaps, or than data
 * that may come from that backup anyway. */
uint64_t recovery_rescue_beats(const struct recovery_rescue *x)
{
	return result_of(x)->revision -
	       (x->best.with_backups || rescue_has_loss(result_of(x)));
}

int recovery_rescue_open(struct recovery_rescue *x, int *out_fd, struct err *e)
{
	if (check_space(x, e) < 0)
		return -1;
	x->r->own_cluster_id = result_of(x)->cluster_id;
	return rescue_write_temporary(x->best.rescue, out_fd, e);
}

void recovery_rescue_free(struct recovery_rescue *x)
{
	if (x == NULL)
		return;
	rescue_free(x->best.rescue);
	for (size_t i = 0; i < x->count; i++)
		member_copy_close(&x->of[i].copy);
	for (size_t i = 0; i < x->history_count; i++)
		free(x->histories[i].has_host);
	free(x->histories);
	member_copy_close(&x->backups);
	strvec_clear(&x->backup_paths);
	temp_dir_close(&x->links);
	free(x);
}
