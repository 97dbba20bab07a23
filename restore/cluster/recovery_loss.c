/* recovery_loss.c - report what a rescue has lost, and refuse such a loss. */

#include "restore/cluster/recovery_rescue_run.h"
#include "util/base/str.h"

enum { SHOWN_RANGES = 8, SHOWN_KEYS = 20 };

/* Check whether the result has every write that its members acknowledged. */
static bool is_whole_history(const struct recovery_rescue *x)
{
	return x->best.rescue != NULL && result_of(x)->unknown_end == NULL &&
	       !rescue_has_loss(result_of(x));
}

/* The quorum of a cluster that a wiped member has started on its own says
 * nothing about the other hosts. */
static bool covers_all_hosts(const struct recovery_rescue *x)
{
	unsigned hosts = 0;

	for (size_t i = 0; i < x->count; i++)
		hosts += x->r->of[i].etcd.has_container || x->of[i].unread;
	return is_whole_history(x) && result_of(x)->voters >= hosts;
}

static bool has_files(const struct recovery_rescue *x)
{
	for (size_t i = 0; i < x->count; i++)
		if (x->of[i].copy.has_data)
			return true;
	return false;
}

void recovery_loss_lines(const struct recovery_rescue *x, const char *subject,
                         const struct buf *lines, size_t max)
{
	const struct reporter *events = &x->r->session.events;
	const char *at = lines->len > 0 ? lines->data : "", *end;
	char line[BUF_MAX_LINE];

	for (; max-- > 0 && (end = strchr(at, '\n')) != NULL; at = end + 1) {
		str_copy_upto(line, sizeof(line), at, (size_t)(end - at));
		if (subject == NULL)
			reporter_change(events, NULL, "read", line);
		else
			reporter_warn(events, subject, "%s", line);
	}
}

static void report_loss(const struct recovery_rescue *x,
                        const struct rescue_report *result)
{
	AUTO(buf_close) struct buf ranges = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf doubtful = BUF_INIT(BUF_MAX_LINE);

	recovery_loss_lines(x, "data loss", &result->losses, SIZE_MAX);
	rescue_format_ranges(result, SHOWN_RANGES, &ranges);
	if (ranges.len > 0)
		reporter_warn(&x->r->session.events, "data loss",
		              "revisions %s", ranges.data);
	if (result->doubtful_count > 0)
		rescue_format_doubtful(result, &doubtful);
	if (doubtful.len > 0)
		reporter_warn(&x->r->session.events, "doubtful", "%s",
		              doubtful.data);
	recovery_loss_lines(x, "doubtful", &result->doubtful_keys, SHOWN_KEYS);
	recovery_loss_lines(x, "probably lost", &result->named_keys,
	                    SHOWN_KEYS);
}

static void report_quorum(const struct recovery_rescue *x,
                          const struct rescue_report *result, bool has_all)
{
	const struct reporter *events = &x->r->session.events;
	char count[40], text[200];

	(void)snprintf(count, sizeof(count), "%u of %u", result->intact_logs,
	               result->voters);
	if (result->voters == 0)
		(void)snprintf(count, sizeof(count), "%u", result->intact_logs);
	(void)snprintf(text, sizeof(text), "%s, which is a quorum%s", count,
	               has_all ? ": no acknowledged write is lost" : "");
	if (rescue_has_quorum(result))
		reporter_change(events, NULL, "intact WALs:", text);
	else
		reporter_warn(events, "intact WALs", "%s, which %s a quorum: "
		              "the other members may have acknowledged writes "
		              "after revision %" PRIu64, count,
		              result->voters > 0 || result->intact_logs == 0
		              ? "is not" : "may not be", result->revision);
	if (result->uncommitted == 0)
		return;
	(void)snprintf(text, sizeof(text), "%" PRIu64 " replayed, although not "
	               "recorded as committed", result->uncommitted);
	reporter_change(events, NULL, "last WAL entries:", text);
}

/* Report the hosts that add nothing.  Returns true if one has other data. */
static bool report_unused(const struct recovery_rescue *x)
{
	const struct reporter *events = &x->r->session.events;
	bool found = false;

	for (size_t i = 0; i < x->count; i++) {
		const struct member_files *own = &x->of[i];

		if (own->copy.path[0] == '\0' || own->unread)
			continue;
		if (!own->copy.has_data) {
			reporter_change(events, address_of(x, i),
			                "database and WAL", "not found");
			continue;
		}
		if (x->best.rescue != NULL ? x->best.history->has_host[i]
		    : is_candidate(x, i))
			continue;
		reporter_warn(events, address_of(x, i), "the files in '%.200s' "
		              "are not used: they may belong to another etcd "
		              "cluster or history", x->r->of[i].etcd.is.data);
		found = true;
	}
	return found;
}

void recovery_loss_report(const struct recovery_rescue *x)
{
	const struct rescue_report *result = result_of(x);
	const bool has_other_data = report_unused(x);
	char text[200];

	if (result == NULL)
		return;
	recovery_loss_lines(x, NULL, &result->sources, SIZE_MAX);
	recovery_loss_lines(x, "etcd files", &result->warnings, SIZE_MAX);
	(void)snprintf(text, sizeof(text), "revision %" PRIu64 ", %s: %s",
	               result->revision, rescue_verdict_word(result->verdict),
	               rescue_verdict_text(result));
	reporter_change(&x->r->session.events, NULL, "rescued data:", text);
	report_loss(x, result);
	/* A quorum vouches only for the history that its WALs belong to. */
	report_quorum(x, result, covers_all_hosts(x) && !has_other_data &&
	              x->backup_revision <= result->revision);
}

/* Both sides were read, and each lacks writes of the other. */
static int offer_histories(struct err *e)
{
	e->cause = ERR_CAUSE_ABSENT;
	return err_fallback(e, "pass --accept-loss to restore the backups, or "
	                    "--history HOST to keep the data of that host's "
	                    "history");
}

int recovery_loss_check(const struct recovery_rescue *x, bool is_chosen,
                        struct err *e)
{
	const struct rescue_report *result = result_of(x);

	if (x->r->accept_loss)
		return 0;
	if (!is_chosen && is_whole_history(x) &&
	    x->backup_revision > result->revision) {
		(void)err_set(e, ERR_REFUSED, "the backups reach revision %"
		              PRIu64 ", but the WALs of a quorum end at %"
		              PRIu64 ": etcd has lost data, or was restored "
		              "after the backups", x->backup_revision,
		              result->revision);
		return offer_histories(e);
	}
	if (!is_chosen && result != NULL && x->backups_differ) {
		(void)err_set(e, ERR_REFUSED, "the backups reach revision %"
		              PRIu64 ", but have another history than the "
		              "members' files, which end at %" PRIu64,
		              x->backup_revision, result->revision);
		return offer_histories(e);
	}
	for (size_t i = 0; !covers_all_hosts(x) && i < x->count; i++) {
		if (!x->of[i].unread)
			continue;
		(void)err_set(e, ERR_REMOTE, "%s: cannot copy etcd's files, "
		              "which may have the newest writes",
		              address_of(x, i));
		return err_hint(e, "fix the cause, and repeat the command; if "
		                "the disk has failed, see "
		                "reference/restores.md in the manual");
	}
	if (is_chosen && result->lost_only_end)
		(void)err_set(e, ERR_CORRUPT, "the newest data is incomplete: "
		              "writes after revision %" PRIu64 " may be lost",
		              result->revision);
	else if (is_chosen && rescue_has_loss(result))
		(void)err_set(e, ERR_CORRUPT, "the newest data is incomplete "
		              "(verdict: %s)",
		              rescue_verdict_word(result->verdict));
	else if (has_unusable(x) ||
	         (result != NULL ? rescue_has_lost_end(result) : has_files(x)))
		(void)err_set(e, ERR_CORRUPT, "etcd's files may have newer "
		              "writes that were not recovered");
	else
		return 0;
	if (!is_chosen || result->lost_only_end)
		return err_fallback(e, "unless you have intact copies of the "
		                    "damaged files, pass --accept-loss to "
		                    "restore the newest data that is left");
	return err_fallback(e, "pass --accept-loss to restore the newest data "
	                    "that is left, or restore an older state: name a "
	                    "snapshot, or give --at latest");
}
