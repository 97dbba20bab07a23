/* archive_fault.c - faults while an archive is written, read back and
 * published. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_out.h"
#include "backup/archive/rkezip_out.h"
#include "torture.h"
#include "util/files/file.h"

/* Larger than one compression block, and hard to compress. */
enum { DB = 300 * 1024 };
static unsigned char db[DB];

#define OLD "what had the name before"
#define NODES "nodes:\n"
#define MANIFEST "{\"schema\": 1}\n"

static int old_file(const char *dir)
{
	return torture_put(dir, "a", OLD);
}

static int fill(struct snapshot_writer *s, struct err *e)
{
	struct tar_entry p = {.role = TAR_ENTRY_DATABASE,
	                      .size = DB,
	                      .mode = 0600,
	                      .mtime = 1700000000};

	if (snapshot_writer_begin(s, &p, e) < 0)
		return -1;
	for (size_t at = 0; at < DB; at += DB / 3)
		if (snapshot_writer_write(s, db + at, DB / 3, e) < 0)
			return -1;
	if (snapshot_writer_end(s, e) < 0)
		return -1;
	if (snapshot_writer_takes(s, TAR_ENTRY_CONFIG) &&
	    snapshot_writer_whole(s, TAR_ENTRY_CONFIG, 1700000001, NODES,
	                          strlen(NODES), e) < 0)
		return -1;
	return snapshot_writer_finish(s, MANIFEST, strlen(MANIFEST), e);
}

static int build(const char *dir, bool zip, unsigned workers, struct err *e)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	int rc = -1;

	if (atomic_file_open(&st, dir, "a", 0600, e) == 0 &&
	    (zip ? rkezip_out_new(&s, &st, "a", e) :
	           archive_out_new(&s, &st, 1, workers, e)) == 0 &&
	    fill(s, e) == 0 && atomic_file_sync(&st, e) == 0 &&
	    snapshot_writer_readback(s, e) == 0)
		rc = atomic_file_publish(&st, e);
	snapshot_writer_free(s);
	atomic_file_close(&st);
	return rc;
}

static int archive(const char *dir, struct err *e)
{
	return build(dir, false, 0, e);
}

static int archive_threaded(const char *dir, struct err *e)
{
	return build(dir, false, 1, e);
}

static int zip(const char *dir, struct err *e)
{
	return build(dir, true, 0, e);
}

/* Return whether the current archive member contains the database. */
static bool contains_db(struct archive_in *a, struct err *e)
{
	const void *data;
	size_t len, at = 0;

	do {
		if (archive_in_read(a, &data, &len, e) < 0 || at + len > DB ||
		    (len > 0 && memcmp(db + at, data, len) != 0))
			return false;
		at += len;
	} while (len > 0);
	return at == DB;
}

static bool is_complete(const char *dir)
{
	struct archive_in *a = NULL;
	struct err e = ERR_INIT;
	const struct tar_entry *p = NULL;
	char path[300];
	bool ok, found = false;
	int fd = -1;

	(void)snprintf(path, sizeof(path), "%s/a", dir);
	ok = file_open(path, &fd, &e) == 0 && archive_in_open(&a, fd, &e) == 0;
	while (ok && (ok = archive_in_next(a, &p, &e) == 0) && p != NULL)
		if (p->role == TAR_ENTRY_DATABASE)
			found = ok = contains_db(a, &e);
	archive_in_close(a);
	if (fd >= 0)
		(void)close(fd);
	return ok && found;
}

static const char *check(const char *dir, const struct torture_case *c)
{
	unsigned allowed = c->mode == TORTURE_CRASH ||
	                   (c->mode == TORTURE_FAIL &&
	                    strcmp(c->call, "unlinkat") == 0);
	bool before = torture_holds(dir, "a", OLD);

	if (!before && !is_complete(dir))
		return "the file is neither the old one nor a complete archive";
	if (before && c->rc == 0)
		return "the old file remains after a success";
	if (torture_leftovers(dir) > allowed)
		return "a temporary file was left";
	return NULL;
}

static const struct torture all[] = {
	{ .name = "archive: single thread", .prepare = old_file, .run = archive,
	  .check = check },
	{ .name = "archive: worker thread", .prepare = old_file,
	  .run = archive_threaded, .check = check },
	{ .name = "archive: zip", .prepare = old_file, .run = zip,
	  .check = check },
};

int main(int argc, char **argv)
{
	unsigned long x = 1;

	for (size_t i = 0; i < DB; i++) {
		x = x * 6364136223846793005 + 1442695040888963407;
		db[i] = (unsigned char)(x >> 60);
	}
	return torture_main(argc, argv, all, COUNT(all));
}
