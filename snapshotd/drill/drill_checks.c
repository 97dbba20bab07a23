/* drill_checks.c - check what a recovery needs in addition to etcd's data. */

#include "backup/archive/snapshot_parts.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_backups.h"
#include "cluster/rebuild/node_needs.h"
#include "snapshotd/drill/drill_run.h"
#include "util/base/clock.h"
#include "util/base/str.h"

/* The snapshots after the restored revision whose keys are tried. */
enum { LATER_SNAPSHOTS = 4 };

struct checks {
	const struct drill_run *w;
	struct snapshot_file base;
	struct snapshot_parts parts;    /* of `base` */
	int db;                         /* the restored database */
};

static const struct reporter warnings = { .quiet = true };

__attribute__((format(printf, 4, 5)))
static void set(const struct checks *c, enum drill_check_id id,
                enum drill_verdict verdict, const char *fmt, ...)
{
	struct drill_check *out = &c->w->out->findings->checks[id];

	out->verdict = verdict;
	STR_FORMAT_ARGS(out->note, fmt);
	out->note[strcspn(out->note, "\n")] = '\0';
}

static bool is_inconclusive(const struct err *e)
{
	return err_exit_code(e->kind) == err_exit_code(ERR_SYS);
}

/* ---- recipients ---- */

/* Is `en` the newest snapshot of one of the current members? */
static bool is_newest_of_member(const struct drill_run *w,
                                const struct catalog_entry *en)
{
	const struct catalog *all = &w->set->snapshots;

	if (!catalog_is_usable(en) || en->cluster_id != w->base.cluster_id ||
	    en->member[0] == '\0' ||
	    !str_list_has(w->base.members, ",", en->member))
		return false;
	for (const struct catalog_entry *later = en + 1;
	     later < all->entries + all->count; later++)
		if (later->cluster_id == en->cluster_id &&
		    strcmp(later->member, en->member) == 0)
			return false;
	return true;
}

/* The result must not depend on which node happens to have the newest data. */
static int check_recipients(const struct checks *c, struct err *e)
{
	const struct drill_run *w = c->w;
	const struct catalog *all = &w->set->snapshots;
	struct snapshot_file file;
	int fd;

	for (size_t i = 0; i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (!recipients_differ(&en->recipients, &w->base.recipients) ||
		    !en->recipients.encrypted || !is_newest_of_member(w, en))
			continue;
		backup_set_file(w->set, en->store, en->name, &file);
		if (snapshot_file_open(&file, w->source->backups.identity, &fd,
		                       e) == 0) {
			(void)close(fd);
			continue;
		}
		if (!drill_failure_is_wrong_key(e) && e->kind != ERR_CORRUPT)
			return -1;
		set(c, DRILL_RECIPIENTS, DRILL_FAILED, "the given keys do not "
		    "decrypt the newest snapshot of %s, '%s', whose recipients "
		    "are %s", en->member, en->name,
		    recipients_describe(&en->recipients));
		return 0;
	}
	set(c, DRILL_RECIPIENTS, DRILL_PASSED, "the given keys match the "
	    "recipients of each member's newest snapshot");
	return 0;
}

static int run_recipients(const struct checks *c, struct err *e)
{
	if (!c->w->base.recipients.encrypted)
		set(c, DRILL_RECIPIENTS, DRILL_SKIPPED, "the snapshot is not "
		    "encrypted");
	else if (!c->w->out->is_latest)
		set(c, DRILL_RECIPIENTS, DRILL_SKIPPED, "they are checked only "
		    "with the newest state");
	else if (c->w->base.recipients.crc == 0)
		set(c, DRILL_RECIPIENTS, DRILL_SKIPPED, "the snapshot does not "
		    "record them");
	else
		return check_recipients(c, e);
	return 0;
}

/* ---- Secrets ---- */

static void set_secrets(const struct checks *c, enum key_check_result result,
                        const char *text)
{
	static const enum drill_verdict verdicts[] = {
		[KEY_CHECK_UNNEEDED] = DRILL_SKIPPED,
		[KEY_CHECK_PASSED] = DRILL_PASSED,
		[KEY_CHECK_UNKNOWN] = DRILL_SKIPPED,
		[KEY_CHECK_FAILED] = DRILL_FAILED,
	};

	set(c, DRILL_SECRETS, verdicts[result], "%s",
	    result == KEY_CHECK_UNNEEDED ? "no value is encrypted at rest"
	                                 : text);
}

/* `name` is that of a later snapshot, whose keys count only if they fit. */
static int try_keys(const struct checks *c, const struct keyspace *view,
                    const struct snapshot_parts *p, const char *name,
                    struct err *e)
{
	AUTO(key_set_clear) struct key_set keys = { .source = "" };
	struct key_check check = { .keys = &keys };
	char text[KEY_CHECK_TEXT];
	enum key_check_result result;
	int rc;

	key_set_from_snapshot(&keys, p->parts);
	if (name != NULL)
		(void)snprintf(keys.source, sizeof(keys.source), "'%.190s'",
		               name);
	rc = key_check_view(&check, view, e);
	result = key_check_describe(&check, text);
	if (rc == 0 && (name == NULL || result == KEY_CHECK_PASSED))
		set_secrets(c, result, text);
	return rc;
}

/* A damaged or undecryptable snapshot leaves the check failed. */
static int try_later_keys(const struct checks *c, const struct keyspace *view,
                          const struct catalog_entry *en, struct err *e)
{
	struct snapshot_file file;
	AUTO(snapshot_parts_clear) struct snapshot_parts p = {};

	backup_set_file(c->w->set, en->store, en->name, &file);
	if (snapshot_parts_read(&file, c->w->source->backups.identity, &p,
	                        e) < 0)
		return is_inconclusive(e) ? -1 : 0;
	return try_keys(c, view, &p, en->name, e);
}

/* Without a rebuild, the keys are the snapshot's own.  A key that the change
 * log introduced is in one of the snapshots that follow. */
static int check_secrets(const struct checks *c, struct err *e)
{
	const struct drill_run *w = c->w;
	const struct drill_check *result =
		&w->out->findings->checks[DRILL_SECRETS];
	const struct catalog *all = &w->set->snapshots;
	AUTO(database_close) struct database d = DATABASE_INIT;
	int rc = key_check_open(&d, c->db, e), tries = 0;

	if (rc == 0)
		rc = try_keys(c, &d.view, &c->parts, NULL, e);
	for (size_t i = 0; rc == 0 && result->verdict == DRILL_FAILED &&
	                   i < all->count && tries < LATER_SNAPSHOTS; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (!catalog_is_usable(en) ||
		    en->cluster_id != w->base.cluster_id ||
		    en->revision < w->attempt.expected.revision)
			continue;
		tries++;
		rc = try_later_keys(c, &d.view, en, e);
	}
	return rc;
}

/* ---- node files ---- */

/* Prepare the files as a rebuild does for a host with the node's own name and
 * address.  That also issues certificates, so it tests the CAs. */
static int adapt_node(const struct node_backups *b,
                      const struct node_plan_source *from, struct err *e)
{
	const struct node_adapt a = {
		.events = &warnings, .keys = b->keys,
		.now = clock_wall_ns() / CLOCK_NS,
	};
	struct node_plan p = { .host = from->is.name, .from = from };
	struct node_needs needs = { .minor = 0 };
	int rc;

	(void)strcpy(p.name, from->is.name);
	(void)strcpy(p.address, from->is.address);
	(void)strcpy(p.peer_url, from->is.peer.url);
	rc = node_adapt_run(&a, &p, e);
	if (rc == 0)
		rc = node_needs_read(&needs, &p.files, e);
	node_needs_clear(&needs);
	node_tar_clear(&p.files);
	return rc;
}

static int fail_node_files(const struct checks *c, const struct err *why)
{
	if (is_inconclusive(why))
		return -1;
	set(c, DRILL_NODE_FILES, DRILL_FAILED, "a rebuild would fail: %s",
	    ERR_TEXT(why));
	return 0;
}

static int check_nodes(const struct checks *c, const struct node_backups *b,
                       struct err *e)
{
	const char *at = b->members.data;
	struct url_list_item member;
	char names[200] = "";
	size_t members = 0;

	if (node_profile_pair(&b->nodes[0]->files, "ca").key.len == 0) {
		set(c, DRILL_NODE_FILES, DRILL_SKIPPED, "they have no CA key, "
		    "as with an external CA, so nodes must be rebuilt by hand");
		return 0;
	}
	for (size_t i = 0; i < b->count; i++) {
		const size_t len = strlen(names);

		if (adapt_node(b, b->nodes[i], e) < 0)
			return fail_node_files(c, e);
		(void)snprintf(names + len, sizeof(names) - len, "%s%.64s",
		               i > 0 ? ", " : "", b->nodes[i]->is.name);
	}
	while (url_list_next(&at, &member))
		members++;
	set(c, DRILL_NODE_FILES, DRILL_PASSED, "the files of %s suffice for a "
	    "rebuild%s", names, members > b->count ? "; the other members have "
	    "none, and would get a copy" : "");
	return 0;
}

static int check_node_backups(const struct checks *c, struct err *e)
{
	AUTO(node_backups_clear) struct node_backups b = {
		.events = &warnings, .set = c->w->set, .base = &c->base,
		.identity = c->w->source->backups.identity,
	};
	/* It is not known here whether a value is encrypted. */
	const struct db_check_summary sum = {
		.revision = c->w->attempt.expected.revision,
		.has_encrypted = true,
	};
	enum key_check_result result;
	char text[KEY_CHECK_TEXT];

	if (node_backups_read(&b, e) == 0) {
		if (node_backups_choose_keys(&b, c->db, &sum, &result, text,
		                             e) < 0)
			return -1;
		set_secrets(c, result, text);
		return check_nodes(c, &b, e);
	}
	if (!is_inconclusive(e) && !node_backups_are_stacked(&b))
		set(c, DRILL_NODE_FILES, DRILL_SKIPPED, "%s",
		    c->parts.parts[TAR_ENTRY_NODE_FILES].len > 0 ? ERR_TEXT(e)
		    : "the snapshot has no node files, as with plain etcd");
	else if (fail_node_files(c, e) < 0)
		return -1;
	return check_secrets(c, e);
}

static int check_cluster(const struct checks *c, struct err *e)
{
	if (c->parts.parts[TAR_ENTRY_STATE].len > 0)
		set(c, DRILL_NODE_FILES, DRILL_SKIPPED, "this cluster is "
		    "rebuilt from its cluster.yml and state file");
	else if (!c->w->base.ours)
		set(c, DRILL_NODE_FILES, DRILL_SKIPPED, "the snapshot was not "
		    "taken by Lifeboat");
	else
		return check_node_backups(c, e);
	return check_secrets(c, e);
}

int drill_checks_run(struct drill_run *w, int work, struct err *e)
{
	struct checks c = {
		.w = w,
		.db = openat(work, DRILL_RUN_DATABASE, O_RDONLY | O_CLOEXEC),
	};
	int rc;

	if (c.db < 0)
		return err_sys(e, "cannot open the restored database");
	backup_set_file(w->set, w->base.store, w->base.name, &c.base);
	set(&c, DRILL_HASH, DRILL_PASSED, "etcd computes the expected hash, %"
	    PRIu64, w->attempt.actual.hash);
	rc = snapshot_parts_read(&c.base, w->source->backups.identity, &c.parts,
	                         e);
	if (rc == 0)
		rc = run_recipients(&c, e);
	if (rc == 0)
		rc = check_cluster(&c, e);
	snapshot_parts_clear(&c.parts);
	(void)close(c.db);
	return rc;
}
