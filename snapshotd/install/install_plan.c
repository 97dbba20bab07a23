/* install_plan.c - collects, applies and rolls back changes to files. */
#include "snapshotd/install/install_plan.h"

#include "snapshotd/install/install_report.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

bool install_plan_exists(const char *path)
{
	return access(path, F_OK) == 0;
}

/* Copy the directory of `path`, which is absolute. */
static void parent_of(const char *path, char out[PATH_MAX])
{
	size_t len = (size_t)(strrchr(path, '/') - path);

	(void)snprintf(out, PATH_MAX, "%.*s", len == 0 ? 1 : (int)len, path);
}

/* Check that `path` can be created or removed. */
int install_plan_check_writable(const char *path, struct err *e)
{
	char dir[PATH_MAX];

	parent_of(path, dir);
	if (!install_plan_exists(dir))
		return install_plan_check_writable(dir, e);
	return access(dir, W_OK) == 0 ? 0
	       : err_sys(e, "cannot write to '%s'", dir);
}

static struct install_step *add(struct install_plan *p,
                                enum install_action action, const char *path,
                                mode_t mode, struct err *e)
{
	struct install_step *step = &p->steps[p->count];
	struct stat st;

	if (p->count == INSTALL_PLAN_STEPS) {
		(void)err_set(e, ERR_LIMIT, "too many files to install");
		return NULL;
	}
	if (install_plan_check_writable(path, e) < 0)
		return NULL;
	*step = (struct install_step){
		.action = action, .path = strdup(path), .mode = mode,
		.contents = BUF_INIT(INSTALL_PLAN_FILE_MAX),
		.former = BUF_INIT(INSTALL_PLAN_FILE_MAX),
		.existed = stat(path, &st) == 0,
	};
	if (step->path == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	p->count++;
	if (!step->existed)
		return step;
	step->mode = st.st_mode & 0777;
	step->uid = st.st_uid;
	step->gid = st.st_gid;
	return file_read(path, &step->former, e) < 0 ? NULL : step;
}

const struct install_step *install_plan_find(const struct install_plan *p,
                                             const char *path)
{
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->steps[i].path, path) == 0)
			return &p->steps[i];
	return NULL;
}

int install_plan_directory(struct install_plan *p, const char *path,
                           mode_t mode, struct err *e)
{
	char parent[PATH_MAX];

	if (install_plan_find(p, path) != NULL || install_plan_exists(path))
		return 0;
	parent_of(path, parent);
	if (install_plan_directory(p, parent, 0755, e) < 0)
		return -1;
	return add(p, INSTALL_MKDIR, path, mode, e) == NULL ? -1 : 0;
}

bool install_plan_has_contents(const char *path, const struct buf *contents)
{
	AUTO(buf_close) struct buf text = BUF_INIT(INSTALL_PLAN_FILE_MAX);
	struct err ignored = ERR_INIT;  /* add() reports it */

	return file_read(path, &text, &ignored) == 0 &&
	       text.len == contents->len &&
	       memcmp(text.data, contents->data, text.len) == 0;
}

int install_plan_file(struct install_plan *p, const char *path, mode_t mode,
                      const struct buf *contents, struct err *e)
{
	struct install_step *step;
	char parent[PATH_MAX];

	if (buf_check(contents, e) < 0)
		return -1;
	if (install_plan_has_contents(path, contents))
		return 0;
	parent_of(path, parent);
	if (install_plan_directory(p, parent, 0755, e) < 0)
		return -1;
	step = add(p, INSTALL_WRITE, path, mode, e);
	if (step == NULL)
		return -1;
	return buf_collect(&step->contents, contents->data, contents->len, e);
}

int install_plan_removal(struct install_plan *p, const char *path,
                         struct err *e)
{
	if (!install_plan_exists(path))
		return 0;
	return add(p, INSTALL_REMOVE, path, 0, e) == NULL ? -1 : 0;
}

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) == 0 ? 0 : err_sys(e, "cannot remove '%s'", path);
}

/* A service that does not run as root may depend on the file's owner. */
static int write_file(const struct install_step *step, const struct buf *text,
                      struct err *e)
{
	AUTO(atomic_file_close) struct atomic_file f = ATOMIC_FILE_INIT;

	if (!step->existed)
		return atomic_file_save(step->path, text, step->mode, false, e);
	if (atomic_file_open_path(&f, step->path, step->mode, e) < 0)
		return -1;
	if (fchown(f.fd, step->uid, step->gid) < 0)
		return err_sys(e, "cannot set the owner of '%s'", step->path);
	if (atomic_file_write(&f, text->data, text->len, e) < 0)
		return -1;
	return atomic_file_publish(&f, e);
}

static int make_directory(const struct install_step *step, struct err *e)
{
	char parent[PATH_MAX];
	AUTO_FD int fd = -1;

	parent_of(step->path, parent);
	if ((mkdir(step->path, step->mode) < 0 && errno != EEXIST) ||
	    (fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
		return err_sys(e, "cannot create directory '%s'", step->path);
	return fs_compat_sync_dir(fd, step->path, e);
}

/* A plan replaces or removes only what an earlier installation wrote, and
 * settings of which an earlier step has saved a copy. */
static int apply(const struct install_step *step, struct err *e)
{
	if (step->action == INSTALL_WRITE)
		return write_file(step, &step->contents, e);
	if (step->action == INSTALL_REMOVE)
		return remove_file(step->path, e);
	return make_directory(step, e);
}

int install_plan_apply(struct install_plan *p, bool dry_run, struct err *e)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct install_step *step = &p->steps[i];
		const char *verb = step->existed ? "update" : "create";

		if (step->action == INSTALL_REMOVE)
			verb = "remove";
		if (!dry_run && apply(step, e) < 0)
			return -1;
		p->applied += !dry_run;
		if (!step->quiet)
			install_report(p->json,
			               dry_run ? "would %s %s" : "%sd %s",
			               verb, step->path);
	}
	return 0;
}

/* This restores the former contents, and removes only what this run created. */
int install_plan_roll_back(struct install_plan *p, struct err *e)
{
	int rc = 0;

	while (p->applied > 0) {
		const struct install_step *step = &p->steps[--p->applied];

		if (step->action == INSTALL_MKDIR)
			(void)rmdir(step->path);        /* it may hold data */
		else if (step->existed)
			rc |= write_file(step, &step->former, e);
		else
			rc |= remove_file(step->path, e);
	}
	return rc;
}

void install_plan_clear(struct install_plan *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->steps[i].path);
		file_wipe(&p->steps[i].contents);
		file_wipe(&p->steps[i].former);
	}
	p->count = p->applied = 0;
}
