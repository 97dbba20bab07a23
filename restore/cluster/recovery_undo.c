/* recovery_undo.c - report the command that undoes a completed restore. */

#include "backup/catalog/timeline_select.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/unmanaged/profile.h"
#include "restore/cluster/recovery.h"
#include "util/age/age_identity.h"
#include "util/base/str.h"
#include "util/cli/cli_hint.h"
#include "util/files/dir_swap.h"

/* The backups alone cannot show which data was replaced: the newest ones may be
 * those of a restore that was rolled back. */
static int read_old_cluster(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;

	if (recovery_swap(r, h, "identify", r->id, &output, e) < 0 ||
	    json_parse_buf(&j, &output, e) < 0)
		return -1;
	return json_opt_hex(j, "clusterId", &r->of[h->number].old_cluster_id,
	                    e);
}

static bool was_replaced(const struct recovery *r, uint64_t cluster_id)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		if (r->of[i].old_cluster_id == cluster_id)
			return true;
	return false;
}

/* Other tools keep the cluster ID in a restore, so its last timeline counts. */
static const struct timelines_one *find_timeline(const struct recovery *r,
                                                 const struct timelines *t,
                                                 struct err *e)
{
	const struct timelines_one *found = NULL;

	for (size_t i = 0; i < t->count; i++) {
		const struct timelines_one *one = t->list[i];

		if (!was_replaced(r, one->cluster_id))
			continue;
		if (found != NULL && found->cluster_id != one->cluster_id) {
			(void)err_set(e, ERR_REFUSED, "the old members "
			              "belonged to different clusters");
			return NULL;
		}
		if (found == NULL || one->until_ms >= found->until_ms)
			found = one;
	}
	if (found == NULL || found->newest == NULL)
		(void)err_set(e, ERR_MISSING, "no snapshot on the hosts "
		              "matches the old data");
	else if (found->origin == TIMELINE_RESET)
		(void)err_set(e, ERR_REFUSED, "the old etcd had lost its data");
	else
		return found;
	return NULL;
}

/* Return true if no key is missing.  A pipe cannot be read a second time. */
static bool add_identities(struct buf *out, const char *identity)
{
	bool is_complete = identity != NULL;
	const struct profile *p = profile_choice.used;
	char path[PATH_MAX];

	if (p != NULL)
		cli_hint_option(out, "profile", p->name);
	if (identity != NULL && strstr(identity, AGE_IDENTITY_COMMAND) != NULL)
		return true;
	while (age_identity_next(&identity, path))
		if (age_identity_is_stream(path))
			is_complete = false;
		else
			cli_hint_option(out, "identity", path);
	return is_complete;
}

static int report_command(const struct recovery *r,
                          const struct recovery_flags *s,
                          const struct catalog *all, const struct timelines *t,
                          const struct timelines_one *old, struct err *e)
{
	const struct reporter *events = &r->session.events;
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_LINE);
	const struct catalog_entry *base =
		catalog_newest_on(all, t, old, CATALOG_ELIGIBLE);
	char id[TIMELINE_TEXT];
	/* Without a recorded ID, only a file names the timeline reliably. */
	const char *timeline = old->id.number > 0 ? timeline_format(old->id, id)
	                                          : old->newest->name;
	const struct timeline_select_request request = { .name = timeline };
	bool has_keys;

	if (base == NULL)
		return err_set(e, ERR_REFUSED, "the old data has no verified "
		               "snapshot");
	if (timeline_select(t, &request, &old, e) < 0)
		return -1;
	buf_puts(&command, "lifeboat restore cluster");
	if (s->ssh.hosts == NULL && strcmp(s->cluster.file, "cluster.yml") != 0)
		cli_hint_option(&command, "cluster", s->cluster.file);
	cli_hint_option(&command, "ssh", s->ssh.hosts);
	cli_hint_option(&command, "lost", s->ssh.lost);
	if (recovery_files_are_swapped(r))
		buf_puts(&command, " --with-files");
	has_keys = add_identities(&command, r->identity);
	if (s->cluster.timeout_factor > 1)
		buf_printf(&command, " --timeout-factor %" PRIu64,
		           s->cluster.timeout_factor);
	cli_hint_option(&command, "timeline", timeline);
	if (buf_check(&command, e) < 0)
		return -1;
	reporter_step(events, "to return to the last backup before "
	              "this restore, and discard all later writes");
	reporter_change(events, NULL, "undo:", command.data);
	if (s->ssh.lost != NULL && !r->lost_are_replaced)
		reporter_warn(events, "undo", "once the lost members "
		              "are replaced, add the new hosts to "
		              "--ssh, and keep in --lost only the old "
		              "addresses that no host uses");
	if (!has_keys && str_has_suffix(base->name, ".age"))
		reporter_warn(events, "undo", "that backup is "
		              "encrypted, so add --identity FILE");
	return 0;
}

void recovery_undo_report(struct recovery *r, const struct recovery_flags *s)
{
	struct fleet *f = &r->session.fleet;
	struct backup_set *all = NULL;
	struct timelines t = TIMELINES_INIT;
	const struct timelines_one *old = NULL;
	struct err why = ERR_INIT;

	fleet_clear_errors(f);
	if (fleet_all(f, CONFIG_ETCD, read_old_cluster, r, &why) == 0 &&
	    cluster_backups_list(&all, &r->session, BACKUP_SET_HOSTS,
	                         &why) == 0 &&
	    fleet_failure(f, CONFIG_ETCD, &why) == 0 &&
	    catalog_timelines(&all->snapshots, &t, &why) == 0)
		old = find_timeline(r, &t, &why);
	if (old == NULL ||
	    report_command(r, s, &all->snapshots, &t, old, &why) < 0) {
		err_join_hints(&why);
		reporter_warn(&r->session.events, "undo", "cannot name the "
		              "command: %.150s; 'lifeboat rescue' can make a "
		              "snapshot of '" DIR_SWAP_AREA "/%s/old' in "
		              "etcd's data directory", why.text, r->id);
	}
	timelines_clear(&t);
	backup_set_free(all);
}
