/* locator.h - parse the argument that names a backup, for every command.
 *
 * The argument is a file, a location, a location with a name, or a bare name.
 * A location is a directory, a URL, or a destination in snapshotd.yml.  The
 * name "latest", or none, means the newest state.  A bare name is looked up in
 * the location that the options select, or else in the snapshot directory. */
#pragma once

#include "backup/source/backup_ref.h"
#include "backup/source/location.h"
#include "util/base/strvec.h"

/* The hint for a machine without a snapshot directory. */
#define LOCATOR_ELSEWHERE \
	"to read backups elsewhere, give their --destination, or the etcd " \
	"hosts with --ssh"

struct locator {
	/* Set these first.  The strings are borrowed, and may be NULL. */
	struct location_options options;
	const char *dir, *destination;
	/* If set, this adds the stores of a cluster's hosts to an empty set. */
	int (*add_hosts)(const struct locator *l, struct backup_set *s,
	                 struct err *e);
	const void *arg;                /* for add_hosts() */
	/* No option selected that location, so a bare name may be a file. */
	bool is_implicit;
	/* A path is a directory and a name, and a link is never followed. */
	bool stored_only;
	/* For the old program names: a file named "latest" is that file, and
	 * choices are not announced. */
	bool legacy;
	bool quiet;
	/* The command examines every file.  Otherwise, a directory or a
	 * destination lists old files only on demand (backup_set.h). */
	bool lists_all;
	bool accepts_loss;              /* passed on to every file */
	notice_fn notice;
	struct err invalid;             /* why an option cannot be used */

	struct backup_set **sets;       /* each location is opened once */
	size_t count, room;
	struct backup_set *hosts;       /* one of `sets`, or NULL */
	struct strvec texts;            /* that the references point to */
};

/* Parse `arg`, which is borrowed, and open its location.  NULL means the newest
 * state, whatever files exist.  Call locator_close() even on failure. */
int locator_find(struct locator *l, const char *arg, struct backup_ref *out,
                 struct err *e) MUST_USE;
/* locator_find(), then backup_ref_file(). */
int locator_find_file(struct locator *l, const char *arg,
                      struct snapshot_file *out, struct err *e) MUST_USE;
/* Is `arg` a URL or "DESTINATION:NAME"? */
bool locator_is_elsewhere(const struct locator *l, const char *arg);
/* Does the default location have a snapshot called `name` or, with `or_prefix`,
 * one whose name starts with it?  False if that is unknown. */
bool locator_has_snapshot(struct locator *l, const char *name, bool or_prefix);
/* Close all locations, which invalidates the references. */
void locator_close(struct locator *l);
