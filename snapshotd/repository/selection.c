/* selection.c - the snapshot that an argument of a backup command names. */
#include "snapshotd/repository/selection.h"

#include "snapshotd/conf/destinations.h"
#include "snapshotd/repository/repository.h"

void selection_init(struct selection *sel, const struct settings *s,
                    const struct backup_flags *source)
{
	*sel = (struct selection){ .s = *s };
	if (source != NULL)
		sel->flags = *source;
	sel->flags.legacy = s->cli != NULL && s->cli->program->is_legacy;
	sel->flags.destination = s->dest;
	if (sel->flags.cluster == NULL && sel->flags.ssh == NULL)
		sel->flags.dir = s->dir;
	sel->locator = backup_flags_locator(&sel->flags, s->quiet, cli_notice);
	sel->locator.options.config = s->config_read;
	sel->locator.options.stop = &settings_stop;
	sel->locator.stored_only = true;
	sel->locator.lists_all = true;
}

static int fail_missing(const struct cli *cli, const char *dir, struct err *e)
{
	(void)repository_missing(dir, e);
	if (strcmp(dir, LOCATION_DIR) == 0 && cli != NULL &&
	    cli_own_option(cli, "ssh") != NULL)
		(void)err_hint(e, LOCATOR_ELSEWHERE);
	return -1;
}

int selection_find(struct selection *sel, const char *arg, struct err *e)
{
	const bool is_bare = arg == NULL ||
	                     (strchr(arg, '/') == NULL &&
	                      !locator_is_elsewhere(&sel->locator, arg));
	const struct backup_flags *f = &sel->flags;
	struct backup_set *set;

	if (!is_bare && f->destination != NULL)
		return err_set(e, ERR_USAGE, "with --destination, give only "
		               "the name of the snapshot");
	if (locator_find(&sel->locator, arg, &sel->ref, e) < 0) {
		if (is_bare && e->sys == ENOENT && f->dir != NULL &&
		    f->destination == NULL && !sel->locator.is_implicit)
			return fail_missing(sel->s.cli, f->dir, e);
		return -1;
	}
	set = sel->ref.set;
	if (f->dir != NULL)
		sel->s.dir = f->dir;
	sel->s.dest = NULL;
	if (set != NULL && set->is_directory)
		sel->s.dir = set->label;
	else if (set != NULL)
		sel->s.dest = set->label;
	return 0;
}

int selection_find_snapshot(struct selection *sel, const char *arg,
                            struct err *e)
{
	const struct destination *p;

	if (selection_find(sel, arg, e) < 0)
		return -1;
	if (sel->ref.is_location && !sel->accepts_location)
		return err_set(e, ERR_USAGE, "'%.300s' is a location; add the "
		               "name of a snapshot", arg);
	p = sel->s.dest == NULL ? destinations_of_dir(&sel->s, sel->s.dir)
	                        : NULL;
	if (p != NULL) {
		sel->s.dest = p->name != NULL ? p->name : p->at;
		sel->s.dir = sel->flags.dir;
	}
	return 0;
}

void selection_close(struct selection *sel)
{
	locator_close(&sel->locator);
}
