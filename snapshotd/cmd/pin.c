/* pin.c - `lifeboat snapshot pin` and `unpin`: exempt snapshots from
 * pruning. */
#include "snapshotd/cmd/commands.h"

#include <err.h>
#include <stdio.h>

#include "snapshotd/conf/destinations.h"
#include "snapshotd/work/pin_copy.h"
#include "snapshotd/work/repository.h"
#include "util/base/escape.h"
#include "util/cli/cli.h"

/* A failure is only a warning, because the local snapshot is safe either way.
 * The daemon pins a missing copy when it uploads it. */
static void set_pin_of_copy(const struct destination *p, const char *name,
                            _Bool pinned)
{
	struct store *store = NULL;
	struct err e = ERR_INIT;
	int rc = destination_open(&store, p, NULL, &settings_stop, &e);

	if (rc == 0)
		rc = pinned ? pin_copy_add(store, name, &e)
		            : pin_copy_remove(store, name, &e);
	if (rc == 0)
		warnx("%s the copy in '%s'", pinned ? "pinned" : "unpinned",
		      destination_name(p));
	else if (store == NULL || e.kind != ERR_MISSING)
		warnx("warning: cannot %s the copy in '%s'; repeat the command "
		      "later: %s", pinned ? "pin" : "unpin",
		      destination_name(p), e.text);
	store_close(store);
}

static int set_pin(const struct settings *s, const char *name, _Bool pinned,
                   struct err *e)
{
	struct repository repo = REPOSITORY_INIT;
	const struct catalog_entry *en;
	char shown[ESCAPE_MAX];
	int rc = -1;

	if (s->dest == NULL &&
	    repository_lock(&repo.lock, s->dir, REPOSITORY_PRUNE, e) < 0)
		return -1;
	if (repository_open(&repo, s, e) < 0)
		goto out;
	if (catalog_choose(&repo.list, name, repository_name(s), &en, e) < 0)
		goto out;
	if (pinned && !catalog_is_snapshot(en))
		(void)err_set(e, ERR_REFUSED, "cannot pin '%s': it is not a "
		              "snapshot, and is never pruned", en->name);
	else
		rc = pinned ? store_pin(repo.store, en->name, e)
		            : store_unpin(repo.store, en->name, e);
	if (rc == 0 && s->dest != NULL)
		rc = pin_copy_detach(repo.store, en->name, e);
	if (rc < 0)
		goto out;
	(void)printf("%s %s\n", pinned ? "pinned" : "unpinned",
	             escape_name(en->name, shown));
	/* An unreachable destination must not block the daemon. */
	lock_drop(&repo.lock);
	for (size_t i = 0; s->dest == NULL && i < s->dests.count; i++)
		set_pin_of_copy(destinations_at(s, i), en->name, pinned);
out:
	repository_close(&repo);
	return rc;
}

static int set_pins(const struct settings *s, int argc, char **argv,
                    _Bool pinned)
{
	struct err e = ERR_INIT;

	for (int i = 0; i < argc; i++)
		if (set_pin(s, argv[i], pinned, &e) < 0)
			return cli_fail(&e);
	return 0;
}

int snapshotd_cmd_pin(void *config, int argc, char **argv)
{
	return set_pins(config, argc, argv, 1);
}

int snapshotd_cmd_unpin(void *config, int argc, char **argv)
{
	return set_pins(config, argc, argv, 0);
}
