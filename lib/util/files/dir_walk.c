/* dir_walk.c - recursive directory traversal with fts(3). */
#include "util/files/dir_walk.h"

#include <fts.h>

static int visit_entry(const FTSENT *f, dir_walk_fn visit, void *arg,
                       struct err *e)
{
	const struct dir_walk_entry t = {
		.path = f->fts_path, .st = f->fts_statp,
		.directory = f->fts_info == FTS_DP,
		.top = f->fts_level == FTS_ROOTLEVEL,
	};

	if (f->fts_info == FTS_D)
		return 0;
	if (f->fts_info != FTS_ERR && f->fts_info != FTS_DNR &&
	    f->fts_info != FTS_NS)
		return visit(&t, arg, e);
	return f->fts_errno == ENOENT ? 0
	       : err_set(e, ERR_SYS, "cannot read '%s': %s", f->fts_path,
	                 strerror(f->fts_errno));
}

static int walk(const char *directory, int options, dir_walk_fn visit,
                void *arg, struct err *e)
{
	AUTO_FREE char *name = strdup(directory);
	char *directories[] = { name, NULL };
	FTS *tree = name == NULL ? NULL
	            : fts_open(directories,
	                       FTS_PHYSICAL | FTS_NOCHDIR | options, NULL);
	FTSENT *f;
	int rc = 0;

	if (tree == NULL)
		return err_sys(e, "cannot read '%s'", directory);
	while (rc == 0 && (f = fts_read(tree)) != NULL)
		rc = visit_entry(f, visit, arg, e);
	/* At the end of the tree, fts_read() sets errno to 0. */
	if (rc == 0 && errno != 0)
		rc = err_sys(e, "cannot read all of '%s'", directory);
	(void)fts_close(tree);
	return rc;
}

int dir_walk(const char *directory, dir_walk_fn visit, void *arg, struct err *e)
{
	return walk(directory, FTS_XDEV, visit, arg, e);
}

int dir_walk_all(const char *directory, dir_walk_fn visit, void *arg,
                 struct err *e)
{
	return walk(directory, FTS_COMFOLLOW, visit, arg, e);
}
