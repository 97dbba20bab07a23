/* pin.c - `lifeboat snapshot pin` and `unpin`: exempt snapshots from
 * pruning. */
#include <err.h>

#include "backup/store/local_store.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/repository.h"
#include "snapshotd/repository/selection.h"
#include "snapshotd/upload/pin_copy.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/cli/cli_json.h"

struct pin_flags {
	struct settings settings;
	bool json;
};

static const struct cli_opt opts[] = {
	{ SETTINGS_OPTION(pin_flags, config) },
	{ SETTINGS_OPTION(pin_flags, dir) },
	{ SETTINGS_DESTINATION(pin_flags) },
	{ CLI_JSON(pin_flags) },
	{ .name = NULL },
};

/* A failure is only a warning, because the local snapshot is safe either way.
 * The daemon pins a missing copy when it uploads it. */
static void set_pin_of_copy(const struct destination *p, const char *name,
                            bool pinned)
{
	AUTO_STORE struct store *store = NULL;
	struct err e = ERR_INIT;
	int rc;

	if (!pinned && p->append_only) {
		warnx("'%s' is append_only, and keeps its pins",
		      destination_name(p));
		return;
	}
	rc = destination_open(&store, p, NULL, &settings_stop, &e);
	if (rc == 0)
		rc = pinned ? pin_copy_add(store, name, &e)
		            : pin_copy_remove(store, name, &e);
	if (rc == 0)
		warnx("%s the copy in '%s'", pinned ? "pinned" : "unpinned",
		      destination_name(p));
	else if (store == NULL || e.kind != ERR_MISSING)
		warnx("warning: cannot %s the copy in '%s'; repeat the command "
		      "later: %s", pinned ? "pin" : "unpin",
		      destination_name(p), ERR_TEXT(&e));
}

/* The unpinned file may be in another directory than the snapshot directory
 * `dir`, whose own pin must continue to protect the copies. */
static bool may_unpin_copies(const char *dir, const char *name)
{
	struct store_item own = { .pinned = false };
	AUTO_STORE struct store *store = NULL;
	struct err e = ERR_INIT;
	int rc = local_store_open(&store, dir, &e);

	if (rc == 0)
		rc = store_stat(store, name, &own, &e);
	if (rc == 0 ? !own.pinned : e.kind == ERR_MISSING)
		return true;
	warnx("warning: the copies in the destinations keep their pins: %s",
	      rc < 0 ? ERR_TEXT(&e) : "the snapshot directory has a pin too");
	return false;
}

static int change_pin(const struct settings *s, const struct catalog_entry *en,
                      bool pinned, struct err *e)
{
	struct err unlisted = ERR_INIT; /* a URL needs no configuration */
	struct destination p;
	const bool append_only = s->dest != NULL &&
		destinations_find(s, s->dest, &p, &unlisted) == 0 &&
		p.append_only;

	if ((pinned ? store_pin(en->store, en->name, e)
	            : store_unpin(en->store, en->name, e)) < 0) {
		if (pinned || !append_only || e->cause != ERR_CAUSE_DENIED)
			return -1;
		e->hints[0] = '\0';
		return err_hint(e, "the destination is append_only; to remove "
		                "a pin, use credentials that may delete");
	}
	/* With append_only, a pin outlives the local one anyway. */
	if (s->dest == NULL || append_only)
		return 0;
	return pin_copy_detach(en->store, en->name, e);
}

static int report(const char *name, bool pinned, bool json, struct err *e)
{
	struct jsonout o;
	struct buf line;

	if (!json) {
		(void)printf("%s %s\n", pinned ? "pinned" : "unpinned",
		             SHOWN_NAME(name));
		return 0;
	}
	o = cli_json_begin(&line);
	jsonout_str(&o, "file", name);
	jsonout_bool(&o, "pinned", pinned);
	return cli_json_print(&o, e);
}

static int set_pin(const struct selection *sel, bool pinned, bool json,
                   struct err *e)
{
	const struct settings *s = &sel->s;
	struct backup_set *set = sel->ref.set;
	const struct catalog_entry *en;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	struct snapshot_file file;

	if (s->dest == NULL &&
	    repository_lock(&lock, s->dir, REPOSITORY_PRUNE, e) < 0)
		return -1;
	backup_set_forget(set);         /* it may predate the lock */
	/* Unlike a read, a pin never selects the snapshots of other tools. */
	if (backup_set_list(set, e) < 0 ||
	    catalog_choose(&set->snapshots, sel->ref.name, set->label, &en,
	                   e) < 0 || backup_ref_file(&sel->ref, &file, e) < 0)
		return -1;
	en = backup_set_entry(set, &file);
	if (pinned && !catalog_is_snapshot(en))
		return err_set(e, ERR_REFUSED, "cannot pin '%s': it is not a "
		               "snapshot, and is never pruned", en->name);
	if (change_pin(s, en, pinned, e) < 0 ||
	    report(en->name, pinned, json, e) < 0)
		return -1;
	/* An unreachable destination must not block the daemon. */
	lock_drop(&lock);
	if (s->dest != NULL || s->dests.count == 0 ||
	    (!pinned && !may_unpin_copies(sel->flags.dir, en->name)))
		return 0;
	for (size_t i = 0; i < s->dests.count; i++)
		set_pin_of_copy(destinations_at(s, i), en->name, pinned);
	return 0;
}

static int set_pins(const struct cli *cli, bool pinned, struct err *e)
{
	const struct pin_flags *f = cli->options;
	AUTO(selection_close) struct selection sel = {};

	selection_init(&sel, &f->settings, NULL);
	for (int i = 0; i < cli->n_args; i++)
		if (selection_find_snapshot(&sel, cli->args[i], e) < 0 ||
		    set_pin(&sel, pinned, f->json, e) < 0)
			return -1;
	return 0;
}

static int cmd_pin(struct cli *cli, struct err *e)
{
	return set_pins(cli, true, e);
}

const struct cli_cmd snapshotd_cmd_pin = {
	.name = "snapshot pin", .args = "SNAPSHOT...", .min_args = 1,
	.max_args = -1,
	.help = "protect snapshots from deletion",
	.example = "lifeboat snapshot pin before-upgrade",
	.text = "The retention rules never delete a pinned snapshot.",
	.opts = opts, .size = sizeof(struct pin_flags), .file = &settings_file,
	.run = cmd_pin,
};

static int cmd_unpin(struct cli *cli, struct err *e)
{
	return set_pins(cli, false, e);
}

const struct cli_cmd snapshotd_cmd_unpin = {
	.name = "snapshot unpin", .args = "SNAPSHOT...", .min_args = 1,
	.max_args = -1, .reads_backups = true,
	.help = "remove the protection from pinned snapshots",
	.example = "lifeboat snapshot unpin before-upgrade",
	.text = "The retention rules apply to them again.",
	.opts = opts, .size = sizeof(struct pin_flags), .file = &settings_file,
	.run = cmd_unpin,
};
