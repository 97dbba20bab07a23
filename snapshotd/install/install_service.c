/* install_service.c - chooses the executable and the unit of the service. */
#include "snapshotd/install/install_service.h"

#include <err.h>

#include "db/mvcc/fingerprint.h"
#include "snapshotd/install/install_report.h"
#include "snapshotd/install/systemctl.h"
#include "util/base/digest.h"
#include "util/base/embed.h"
#include "util/base/executable.h"
#include "util/base/loader.h"
#include "util/base/str.h"
#include "util/cli/cli.h"
#include "util/files/dir_walk.h"
#include "util/files/fd.h"
#include "util/files/file.h"

EMBED_FILE(unit_template, "share/systemd/lifeboat-snapshotd.service.in");

#define UNIT "/etc/systemd/system/" SYSTEMCTL_SERVICE
/* The first lines of a unit that an installation owns. */
#define UNIT_MARK "# Written by 'lifeboat daemon install'.  Use 'systemctl " \
                  "edit' to change it.\n"
#define COPY_MARK "# 'lifeboat daemon uninstall' also removes "

/* The paths for a copy of the executable, in order of preference. */
static const char *const copies[] = {
	"/usr/local/bin/lifeboat", "/opt/bin/lifeboat",
};

/* Read the unit in /etc.  Return 1 if an installation wrote it, and set `copy`
 * to the executable that it copied, or to "". */
static int read_own_unit(char copy[PATH_MAX], struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char line[200];

	copy[0] = '\0';
	if (file_read(UNIT, &text, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (text.len == 0 || !str_has_prefix(text.data, UNIT_MARK))
		return 0;
	for (size_t i = 0; i < COUNT(copies); i++) {
		(void)snprintf(line, sizeof(line), COPY_MARK "%s\n", copies[i]);
		if (strstr(text.data, line) != NULL)
			(void)strcpy(copy, copies[i]);
	}
	return 1;
}

static const char *find_packaged_unit(void)
{
	static const char *const units[] = {
		"/usr/local/lib/systemd/system/" SYSTEMCTL_SERVICE,
		"/usr/lib/systemd/system/" SYSTEMCTL_SERVICE,
		"/lib/systemd/system/" SYSTEMCTL_SERVICE, NULL,
	};
	const char *const *unit = units;

	while (*unit != NULL && !install_plan_exists(*unit))
		unit++;
	return *unit;
}

static bool is_permanent(const char *executable)
{
	return cli_has_word("/usr/bin/lifeboat /usr/sbin/lifeboat "
	                    "/usr/local/bin/lifeboat /usr/local/sbin/lifeboat "
	                    "/opt/bin/lifeboat", executable);
}

static int choose_copy(const struct install_plan *p, char out[PATH_MAX],
                       struct err *e)
{
	struct err first = ERR_INIT;

	(void)strcpy(out, copies[0]);
	if (install_plan_check_writable(out, &first) == 0)
		return 0;
	(void)strcpy(out, copies[1]);
	if (install_plan_check_writable(out, e) < 0)
		return err_wrap(e, "cannot install the executable: %s; and",
		                first.text);
	install_report(p->json, "%s; using /opt/bin instead", ERR_TEXT(&first));
	return 0;
}

/* The running program. */
struct program {
	struct loader loader;
	bool has_loader;
	char path[PATH_MAX];
	struct buf contents;
	bool any_version;
};

static int read_program(struct program *self, struct err *e)
{
	const int found = loader_find(&self->loader, e);

	if (found < 0)
		return -1;
	self->has_loader = found == 1;
	if (realpath(self->has_loader ? self->loader.program : EXECUTABLE_SELF,
	             self->path) == NULL)
		return err_sys(e, "cannot find the running executable");
	return file_read(self->path, &self->contents, e);
}

static int keep_foreign(const struct program *self, const char *path,
                        struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "'%s' differs from this executable, and "
	              "'lifeboat daemon install' did not put it there", path);
	if (!self->any_version)
		return err_hint(e, "replace or remove that file, and run the "
		                "command again");
	warnx("warning: %s; the service uses it", ERR_TEXT(e));
	return 0;
}

/* A private copy of a dynamically linked lifeboat, with its loader and
 * libraries, for a host that may lack them.
 *
 * Each build has its own directory below PREFIX/lib, so an upgrade changes no
 * file that a running daemon uses.  The script PREFIX/bin/lifeboat selects one.
 * `command` is always the path of that script. */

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
	AUTO(buf_close) struct buf data = BUF_INIT(INSTALL_PLAN_FILE_MAX);
	uint64_t id = 0;

	if (strvec_check(files, e) < 0)
		return -1;
	for (size_t i = 0; i < files->count; i++) {
		buf_clear(&data);
		if (file_read(files->list[i], &data, e) < 0)
			return -1;
		id += fingerprint_of(0, data.data, data.len);
	}
	digest_hex(&id, sizeof(id), out);
	return 0;
}

static int add_runtime_file(struct install_plan *p, const char *dir,
                            const char *from, struct err *e)
{
	AUTO(buf_close) struct buf data = BUF_INIT(INSTALL_PLAN_FILE_MAX);
	const size_t count = p->count;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, basename(from));
	if (file_read(from, &data, e) < 0 ||
	    install_plan_file(p, path, 0755, &data, e) < 0)
		return -1;
	if (p->count > count)
		p->steps[p->count - 1].quiet = true;
	return 0;
}

/* Plan a copy of the running program, and the script that starts it. */
static int plan_runtime(struct install_plan *p, const struct loader *l,
                        const char *command, struct err *e)
{
	char home[HOME_MAX], id[ID_DIGITS + 1], dir[2 * HOME_MAX];
	AUTO(buf_close) struct buf script = BUF_INIT(BUF_MAX_LINE);
	AUTO(strvec_clear) struct strvec files = STRVEC_INIT;

	strvec_add(&files, "%s", l->program);
	loader_list(l, &files);
	if (identify(&files, id, e) < 0)
		return -1;
	find_home(command, home);
	(void)snprintf(dir, sizeof(dir), "%s/%s", home, id);
	for (size_t i = 0; i < files.count; i++)
		if (add_runtime_file(p, dir, files.list[i], e) < 0)
			return -1;
	buf_printf(&script, MARK "exec %s/%s " LOADER_OPTION " %s %s/%s "
	           "\"$@\"\n", dir, basename(l->path), dir, dir,
	           basename(l->program));
	return install_plan_file(p, command, 0755, &script, e);
}

/* Read the start of a file; a missing one is empty.  False if it is unreadable,
 * in which case the callers leave it and its libraries alone. */
static bool read_head(const char *path, char out[HEAD])
{
	struct err why = ERR_INIT;
	AUTO_FD int fd = -1;

	(void)memset(out, 0, HEAD);
	if (file_open(path, &fd, &why) < 0)
		return why.kind == ERR_MISSING;
	return file_read_at(fd, out, HEAD - 1, 0) >= 0;
}

/* Is the file such a script? */
static bool is_script(const char *command)
{
	char head[HEAD];

	return read_head(command, head) && str_has_prefix(head, MARK);
}

/* Is `path` part of a copy that `command` no longer starts? */
static bool is_unused(const char *command, const char *path)
{
	char home[HOME_MAX], id[ID_DIGITS + 1], head[HEAD];
	const char *rest;

	find_home(command, home);
	rest = str_skip_prefix(path, home);
	if (rest == NULL || rest[0] != '/' ||
	    strcspn(rest + 1, "/") != ID_DIGITS)
		return false;
	str_copy_upto(id, sizeof(id), rest + 1, ID_DIGITS);
	return read_head(command, head) && strstr(head, id) == NULL;
}

/* These directories hold only the programs that an installation has copied. */
static int remove_unused(const struct dir_walk_entry *t, void *arg,
                         struct err *e)
{
	const char *command = arg;

	if (t->top)
		(void)rmdir(t->path);   /* fails if a copy is still in use */
	else if (is_unused(command, t->path) &&
	         remove(t->path) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", t->path);
	return 0;
}

/* Replace only the executable that an earlier installation copied. */
static int add_copy(struct install_plan *p, const struct program *self,
                    const char *path, const char *copy, struct err *e)
{
	if (install_plan_has_contents(path, &self->contents))
		return 0;
	if (strcmp(path, copy) != 0 && install_plan_exists(path) &&
	    !is_script(path))
		return keep_foreign(self, path, e);
	if (self->has_loader)
		return plan_runtime(p, &self->loader, path, e);
	return install_plan_file(p, path, 0755, &self->contents, e);
}

/* Set `path` to the service's executable, and `copy` to the same if this
 * installation or an earlier one has copied it there. */
static int plan_executable(struct install_plan *p, const struct program *self,
                           char path[PATH_MAX], char copy[PATH_MAX],
                           struct err *e)
{
	const size_t count = p->count;

	(void)memcpy(path, self->path, PATH_MAX);
	if (!is_permanent(path) &&
	    (choose_copy(p, path, e) < 0 ||
	     add_copy(p, self, path, copy, e) < 0))
		return -1;
	if (p->count > count || is_script(path))
		(void)snprintf(copy, PATH_MAX, "%s", path);
	else if (strcmp(copy, path) != 0)
		copy[0] = '\0';
	return 0;
}

/* Build the unit file from the template, without its leading comment, which
 * refers to files that only a package installs. */
static void print_unit(const char *executable, const char *copy,
                       struct buf *out)
{
	const char *unit = strstr(unit_template, "[Unit]");
	const char *program = strstr(unit, "@BINDIR@/lifeboat");

	buf_puts(out, UNIT_MARK);
	if (copy[0] != '\0')
		buf_printf(out, COPY_MARK "%s\n", copy);
	buf_printf(out, "%.*s%s%s", (int)(program - unit), unit, executable,
	           program + strlen("@BINDIR@/lifeboat"));
}

static void check_package(const struct program *self, const char *unit)
{
	const char *path = strstr(unit, "/local/") != NULL
	                   ? "/usr/local/bin/lifeboat" : "/usr/bin/lifeboat";

	if (!install_plan_has_contents(path, &self->contents))
		warnx("warning: '%s' is another build of Lifeboat; to upgrade "
		      "the daemon, upgrade that package", path);
}

static int plan_service(struct install_plan *p, const struct program *self,
                        struct err *e)
{
	AUTO(buf_close) struct buf unit = BUF_INIT(BUF_MAX_TEXT);
	const char *packaged = find_packaged_unit();
	char executable[PATH_MAX], copy[PATH_MAX];
	int own = read_own_unit(copy, e);

	if (own < 0)
		return -1;
	if (own == 0 && install_plan_exists(UNIT)) {
		install_report(p->json, "keeping your unit " UNIT " and the "
		               "executable that it names");
		return 0;
	}
	if (packaged != NULL) {
		install_report(p->json, "using the package's executable and "
		               "its unit %s", packaged);
		check_package(self, packaged);
		return install_service_plan_removal(p, e);
	}
	if (plan_executable(p, self, executable, copy, e) < 0)
		return -1;
	print_unit(executable, copy, &unit);
	return install_plan_file(p, UNIT, 0644, &unit, e);
}

int install_service_plan(struct install_plan *p, bool any_version,
                         struct err *e)
{
	struct program self = {
		.contents = BUF_INIT(INSTALL_PLAN_FILE_MAX),
		.any_version = any_version,
	};
	int rc = read_program(&self, e);

	if (rc == 0)
		rc = plan_service(p, &self, e);
	buf_close(&self.contents);
	return rc;
}

/* Remove the unit last, because it records which executable was copied: an
 * interrupted run can then be repeated. */
int install_service_plan_removal(struct install_plan *p, struct err *e)
{
	char copy[PATH_MAX];
	int own = read_own_unit(copy, e);

	if (own <= 0)
		return own;
	/* Keep the executable if `make install` has since installed its own
	 * unit, which uses the same path. */
	if (copy[0] != '\0' &&
	    !install_plan_exists("/usr/local/lib/systemd/system/"
	                         SYSTEMCTL_SERVICE) &&
	    install_plan_removal(p, copy, e) < 0)
		return -1;
	return install_plan_removal(p, UNIT, e);
}

bool install_service_is_outdated(pid_t pid)
{
	char link[40], path[PATH_MAX];
	struct stat st;

	(void)snprintf(link, sizeof(link), "/proc/%ld/exe", (long)pid);
	if (stat(link, &st) == 0 && st.st_nlink == 0)
		return true;
	if (realpath(link, path) == NULL)
		return false;
	return is_unused(copies[0], path) || is_unused(copies[1], path);
}

int install_service_prune(struct err *e)
{
	char command[PATH_MAX], home[HOME_MAX];

	for (size_t i = 0; i < COUNT(copies); i++) {
		STR_COPY(command, copies[i]);
		find_home(command, home);
		if (dir_walk(home, remove_unused, command, e) < 0)
			return -1;
	}
	return 0;
}
