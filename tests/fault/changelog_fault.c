/* changelog_fault.c - faults while a change log is written. Every section in
 * the file must be intact, and every section reported as written must be in
 * it. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/changelog/changelog_reader.h"
#include "backup/changelog/changelog_writer.h"
#include "torture.h"
#include "util/files/dir_iter.h"

#define NOW INT64_C(1798122753250)
enum { SECTIONS = 3 };

/* Write section `n`, with up to `retries` retries. */
static int section(struct changelog_writer *c, unsigned n, unsigned retries,
                   struct err *e)
{
	struct revision r = { .main = 10 + n };
	int rc;

	for (r.sub = 0; r.sub < 2; r.sub++)
		if (changelog_writer_row(c, &r, "value", 5, NOW + n, e) < 0)
			return -1;
	do
		rc = changelog_writer_section(c, NOW + n, e);
	while (rc < 0 && retries-- > 0);
	return rc;
}

static int follow(const char *dir, unsigned retries, struct err *e)
{
	struct changelog_writer_options o = { .node = "a", .chain = 1 };
	struct changelog_writer *c = NULL;
	int rc = -1;

	o.dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (o.dir < 0)
		return err_sys(e, "cannot open '%s'", dir);
	if (changelog_writer_new(&c, &o, 10, NOW, e) == 0) {
		rc = 0;
		for (unsigned n = 1; rc == 0 && n <= SECTIONS; n++)
			rc = section(c, n, retries, e);
	}
	changelog_writer_free(c);
	(void)close(o.dir);
	return rc;
}

static int once(const char *dir, struct err *e)
{
	return follow(dir, 0, e);
}

static int with_retries(const char *dir, struct err *e)
{
	return follow(dir, 1, e);
}

/* Return the last readable revision, or 0 if even the header is missing. */
static uint64_t last_revision(int dir, const char *name)
{
	struct changelog_reader_item it = { .type = 0 };
	struct changelog_reader *c = NULL;
	struct err e = ERR_INIT;
	uint64_t rev = 0;
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && changelog_reader_open(&c, CHANGELOG_READER_FD(fd),
	                                     NULL, &e) == 0)
		for (rev = 10; changelog_reader_next(c, &it, &e) == 0 &&
		     it.type != 0; )
			rev = it.revision.main;
	changelog_reader_free(c);
	if (fd >= 0)
		(void)close(fd);
	return e.kind == ERR_NONE || rev == 0 ? rev : UINT64_MAX;
}

static const char *check(const char *dir, const struct torture_case *c)
{
	struct dir_iter l = { .names = NULL };
	struct err e = ERR_INIT;
	unsigned whole = 0, damaged = 0;
	const char *name;
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || dir_iter_open(&l, fd, &e) < 0)
		return "cannot list the directory";
	while ((name = dir_iter_next(&l)) != NULL) {
		uint64_t rev = last_revision(fd, name);

		whole += rev == 10 + SECTIONS;
		damaged += rev > 10 + SECTIONS;
	}
	(void)close(fd);
	if (dir_iter_close(&l, 0, &e) < 0)
		return "cannot list the directory";
	if (damaged > 0)
		return "a section is damaged";
	return c->rc == 0 && whole == 0 ? "a section is missing" : NULL;
}

static const struct torture all[] = {
	{ .name = "changelog: no retry", .run = once, .check = check,
	  .all_names = true },
	{ .name = "changelog: retry", .run = with_retries, .check = check,
	  .may_ignore = "pwrite fdatasync" },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
