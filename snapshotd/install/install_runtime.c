/* install_runtime.c - copies the running program and its libraries. */
#include "snapshotd/install/install_runtime.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "db/mvcc/fingerprint.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/files/dir_walk.h"
#include "util/files/file.h"

#define MARK "#!/bin/sh\n# Written by 'lifeboat daemon install'.\n"

enum { ID_DIGITS = 2 * sizeof(uint64_t), HOME_MAX = 100, HEAD = 200 };

static void find_home(const char *command, char out[HOME_MAX])
{
	(void)snprintf(out, HOME_MAX, "%.*s/lib/lifeboat-runtime",
	               (int)(strlen(command) - strlen("/bin/lifeboat")),
	               command);
}

/* The ID only distinguishes builds, so it needs no cryptographic hash. */
static int identify(const struct strvec *files, char out[ID_DIGITS + 1],
                    struct err *e)
{
	struct buf data = BUF_INIT(INSTALL_PLAN_FILE_MAX);
	uint64_t id = 0;
	int rc = strvec_check(files, e);

	for (size_t i = 0; rc == 0 && i < files->count; i++) {
		buf_clear(&data);
		rc = file_read(files->list[i], &data, e);
		if (rc == 0)
			id += fingerprint_of(0, data.data, data.len);
	}
	digest_hex(&id, sizeof(id), out);
	buf_close(&data);
	return rc;
}

static int add_copy(struct install_plan *p, const char *dir, const char *from,
                    struct err *e)
{
	struct buf data = BUF_INIT(INSTALL_PLAN_FILE_MAX);
	const size_t count = p->count;
	char path[PATH_MAX];
	int rc = file_read(from, &data, e);

	(void)snprintf(path, sizeof(path), "%s/%s", dir, basename(from));
	if (rc == 0)
		rc = install_plan_file(p, path, 0755, &data, e);
	if (p->count > count)
		p->steps[p->count - 1].quiet = 1;
	buf_close(&data);
	return rc;
}

int install_runtime_plan(struct install_plan *p, const struct loader *l,
                         const char *command, struct buf *script, struct err *e)
{
	char home[HOME_MAX], id[ID_DIGITS + 1], dir[2 * HOME_MAX];
	struct strvec files = STRVEC_INIT;
	int rc;

	strvec_add(&files, "%s", l->program);
	loader_list(l, &files);
	rc = identify(&files, id, e);
	find_home(command, home);
	(void)snprintf(dir, sizeof(dir), "%s/%s", home, id);
	for (size_t i = 0; rc == 0 && i < files.count; i++)
		rc = add_copy(p, dir, files.list[i], e);
	buf_printf(script, MARK "exec %s/%s " LOADER_OPTION " %s %s/%s "
	           "\"$@\"\n", dir, basename(l->path), dir, dir,
	           basename(l->program));
	strvec_clear(&files);
	return rc;
}

/* Read the start of a file; a missing one is empty.  False if it is unreadable,
 * in which case the callers leave it and its libraries alone. */
static _Bool read_head(const char *path, char out[HEAD])
{
	struct err why = ERR_INIT;
	ssize_t len;
	int fd;

	(void)memset(out, 0, HEAD);
	if (file_open(path, &fd, &why) < 0)
		return why.kind == ERR_MISSING;
	len = file_read_at(fd, out, HEAD - 1, 0);
	(void)close(fd);
	return len >= 0;
}

_Bool install_runtime_is_script(const char *command)
{
	char head[HEAD];

	return read_head(command, head) && str_has_prefix(head, MARK);
}

_Bool install_runtime_is_unused(const char *command, const char *path)
{
	char home[HOME_MAX], id[ID_DIGITS + 1], head[HEAD];
	const char *rest;

	find_home(command, home);
	rest = str_skip_prefix(path, home);
	if (rest == NULL || rest[0] != '/' ||
	    strcspn(rest + 1, "/") != ID_DIGITS)
		return 0;
	str_copy_upto(id, sizeof(id), rest + 1, ID_DIGITS);
	return read_head(command, head) && strstr(head, id) == NULL;
}

/* These directories hold only the programs that an installation has copied. */
static int remove_unused(const struct dir_walk_entry *t, void *arg,
                         struct err *e)
{
	const char *const *command = arg;

	if (t->top)
		(void)rmdir(t->path);   /* fails if a copy is still in use */
	else if (install_runtime_is_unused(*command, t->path) &&
	         remove(t->path) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", t->path);
	return 0;
}

int install_runtime_prune(const char *command, struct err *e)
{
	char home[HOME_MAX];

	find_home(command, home);
	return dir_walk(home, remove_unused, &command, e);
}
