/* install_plan.c - decides, applies and rolls back the installed files. */
#include "snapshotd/work/install_plan.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/source/location.h"
#include "snapshotd/work/repository.h"
#include "snapshotd/work/systemctl.h"
#include "util/base/embed.h"
#include "util/cli/cli_value.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"
#include "util/formats/yamlout.h"

EMBED_FILE(unit_template, "share/systemd/lifeboat-snapshotd.service.in");
EMBED_FILE(config_template, "share/debian/snapshotd.yml");

#define UNIT "/etc/systemd/system/" SYSTEMCTL_SERVICE
/* The first lines of a unit that an installation owns. */
#define UNIT_MARK "# Written by 'lifeboat daemon install'.  Use 'systemctl " \
                  "edit' to change it.\n"
#define COPY_MARK "# 'lifeboat daemon uninstall' also removes "

enum { FILE_MAX = 256 << 20 };          /* an executable with debug data */

/* The directories for a copy of the executable, in order of preference. */
static const char *const copy_dirs[] = { "/usr/local/bin", "/opt/bin", NULL };

/* ---- steps ---- */

static _Bool exists(const char *path)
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
static int check_writable(const char *path, struct err *e)
{
	char dir[PATH_MAX];

	parent_of(path, dir);
	if (!exists(dir))
		return check_writable(dir, e);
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
		(void)err_set(e, ERR_LIMIT, "too many missing directories");
		return NULL;
	}
	if (check_writable(path, e) < 0)
		return NULL;
	*step = (struct install_step){
		.action = action, .path = strdup(path), .mode = mode,
		.contents = BUF_INIT(FILE_MAX), .former = BUF_INIT(FILE_MAX),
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
	return file_read(path, &step->former, e) < 0 ? NULL : step;
}

static int add_directory(struct install_plan *p, const char *path, mode_t mode,
                         struct err *e)
{
	char parent[PATH_MAX];

	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->steps[i].path, path) == 0)
			return 0;
	if (exists(path))
		return 0;
	parent_of(path, parent);
	if (add_directory(p, parent, 0755, e) < 0)
		return -1;
	return add(p, INSTALL_MKDIR, path, mode, e) == NULL ? -1 : 0;
}

static _Bool has_contents(const char *path, const struct buf *contents)
{
	struct buf text = BUF_INIT(FILE_MAX);
	struct err ignored = ERR_INIT;  /* add() reports it */
	_Bool same = file_read(path, &text, &ignored) == 0 &&
	             text.len == contents->len &&
	             memcmp(text.data, contents->data, text.len) == 0;

	buf_close(&text);
	return same;
}

static int add_file(struct install_plan *p, const char *path, mode_t mode,
                    const struct buf *contents, struct err *e)
{
	struct install_step *step;
	char parent[PATH_MAX];

	if (buf_check(contents, e) < 0)
		return -1;
	if (has_contents(path, contents))
		return 0;
	parent_of(path, parent);
	if (add_directory(p, parent, 0755, e) < 0)
		return -1;
	step = add(p, INSTALL_WRITE, path, mode, e);
	if (step == NULL)
		return -1;
	return buf_collect(&step->contents, contents->data, contents->len, e);
}

static int add_removal(struct install_plan *p, const char *path, struct err *e)
{
	return exists(path) && add(p, INSTALL_REMOVE, path, 0, e) == NULL ? -1
	                                                                  : 0;
}

/* ---- the configuration ---- */

/* Print an option's value for the service, which has no working directory. */
static int print_value(const struct cli_opt *o, const struct settings *s,
                       struct buf *out, struct err *e)
{
	char cwd[PATH_MAX];

	buf_clear(out);
	(void)cli_value_print(o, s, out);
	if (o->type == CLI_PATH && out->len > 0 && out->data[0] != '/') {
		if (getcwd(cwd, sizeof(cwd)) == NULL)
			return err_sys(e, "cannot find the current directory");
		buf_clear(out);
		buf_printf(out, "%s/", cwd);
		(void)cli_value_print(o, s, out);
	}
	buf_puts(out, "");
	return buf_check(out, e);
}

static int refuse_option(const struct cli_opt *o, enum cli_from from,
                         struct err *e)
{
	(void)err_set(e, ERR_REFUSED, SETTINGS_FILE " already has settings, "
	              "and its '%s' differs from %s--%s", o->yaml,
	              from == CLI_FROM_ENV ? "the ETCDCTL_ variable for " : "",
	              o->name);
	return err_hint(e, "the file is never overwritten; edit it, or run the "
	                "command without that %s",
	                from == CLI_FROM_ENV ? "variable" : "option");
}

/* The service sees neither the options nor the variables of this command.
 * Append them to `text`, or check that the keys in `file` already say so. */
static int add_options(const struct settings *s, const struct yaml_node *file,
                       struct buf *text, struct err *e)
{
	const struct cli_opt *opts = s->cli->handler->schema->opts;
	struct buf value = BUF_INIT(BUF_MAX_CONFIG);
	int rc = 0;

	for (const struct cli_opt *o = opts; rc == 0 && o->name != NULL; o++) {
		enum cli_from from = s->cli->origins[o - opts].from;
		const struct yaml_node *n;

		if (o->yaml == NULL ||
		    (from != CLI_FROM_LINE && from != CLI_FROM_ENV))
			continue;
		rc = print_value(o, s, &value, e);
		n = file == NULL ? NULL : yaml_get(file, o->yaml);
		if (rc == 0 && file == NULL)
			yamlout_line(text, o->yaml, value.data);
		else if (rc == 0 && (n == NULL || n->kind != YAML_SCALAR ||
		                     strcmp(n->text, value.data) != 0))
			rc = refuse_option(o, from, e);
	}
	/* In the file, the same connection no longer implies the node files. */
	if (file == NULL && s->discovery.named_node &&
	    !cli_is_given(s->cli, "node-files"))
		yamlout_line(text, "node_files", "on");
	buf_close(&value);
	return rc;
}

/* Plan snapshotd.yml. The command's options are written to it only if it is
 * missing or contains nothing but comments, like the packaged file. */
static int plan_config(struct install_plan *p, const struct settings *s,
                       struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	const struct yaml_node *keys = NULL;
	struct yaml *file = NULL;
	size_t count = p->count, len;
	int rc = 0;

	if (!exists(SETTINGS_FILE))
		buf_puts(&text, config_template);
	else if (file_read(SETTINGS_FILE, &text, e) < 0 ||
	         yaml_read(&file, SETTINGS_FILE, e) < 0)
		rc = -1;
	else if (yaml_root(file)->first != NULL)
		keys = yaml_root(file);
	if (text.len > 0 && text.data[text.len - 1] != '\n')
		buf_puts(&text, "\n");
	len = text.len;
	if (rc == 0)
		rc = add_options(s, keys, &text, e);
	if (rc == 0 && (file == NULL || text.len > len))
		rc = add_file(p, SETTINGS_FILE, 0644, &text, e);
	if (rc == 0 && p->count == count)
		(void)printf("keeping the configuration " SETTINGS_FILE "\n");
	yaml_free(file);
	file_wipe(&text);
	return rc;
}

/* Create only the default snapshot directory. Any other missing directory may
 * be on a network share that is not mounted, so it is an error. */
static int plan_directory(struct install_plan *p, const struct settings *s,
                          struct err *e)
{
	if (exists(s->dir) || strcmp(s->dir, LOCATION_DIR) == 0)
		return add_directory(p, s->dir, 0700, e);
	return repository_missing(s->dir, e);
}

/* ---- the executable and the unit ---- */

/* Read the unit in /etc.  Return 1 if an installation wrote it, and set `copy`
 * to the executable that it copied, or to "". */
static int read_own_unit(char copy[PATH_MAX], struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char line[200];
	int rc = 0;

	copy[0] = '\0';
	if (file_read(UNIT, &text, e) < 0)
		rc = e->kind == ERR_MISSING ? 0 : -1;
	else if (text.len > 0)
		rc = strncmp(text.data, UNIT_MARK, strlen(UNIT_MARK)) == 0;
	for (size_t i = 0; rc == 1 && copy_dirs[i] != NULL; i++) {
		(void)snprintf(line, sizeof(line), COPY_MARK "%s/lifeboat\n",
		               copy_dirs[i]);
		if (strstr(text.data, line) != NULL)
			(void)snprintf(copy, PATH_MAX, "%s/lifeboat",
			               copy_dirs[i]);
	}
	buf_close(&text);
	return rc;
}

static const char *find_packaged_unit(void)
{
	static const char *const units[] = {
		"/usr/local/lib/systemd/system/" SYSTEMCTL_SERVICE,
		"/usr/lib/systemd/system/" SYSTEMCTL_SERVICE,
		"/lib/systemd/system/" SYSTEMCTL_SERVICE, NULL,
	};
	const char *const *unit = units;

	while (*unit != NULL && !exists(*unit))
		unit++;
	return *unit;
}

static _Bool is_permanent(const char *executable)
{
	return cli_has_word("/usr/bin/lifeboat /usr/sbin/lifeboat "
	                    "/usr/local/bin/lifeboat /usr/local/sbin/lifeboat "
	                    "/opt/bin/lifeboat", executable);
}

static int choose_copy(char out[PATH_MAX], struct err *e)
{
	struct err first = ERR_INIT;

	(void)snprintf(out, PATH_MAX, "%s/lifeboat", copy_dirs[0]);
	if (check_writable(out, &first) == 0)
		return 0;
	(void)snprintf(out, PATH_MAX, "%s/lifeboat", copy_dirs[1]);
	if (check_writable(out, e) < 0)
		return err_wrap(e, "cannot install the executable: %s; and",
		                first.text);
	(void)printf("%s; using %s instead\n", first.text, copy_dirs[1]);
	return 0;
}

/* Replace only the executable that an earlier installation copied. */
static int add_copy(struct install_plan *p, const char *path, const char *copy,
                    const struct buf *program, struct err *e)
{
	if (strcmp(path, copy) == 0 || !exists(path) ||
	    has_contents(path, program))
		return add_file(p, path, 0755, program, e);
	(void)err_set(e, ERR_REFUSED, "'%s' differs from this executable, and "
	              "'lifeboat daemon install' did not put it there", path);
	return err_hint(e, "replace or remove that file, and run the command "
	                "again");
}

/* Set `path` to the service's executable, and `copy` to the same if this
 * installation or an earlier one has copied it there. */
static int plan_executable(struct install_plan *p, char path[PATH_MAX],
                           char copy[PATH_MAX], struct err *e)
{
	struct buf program = BUF_INIT(FILE_MAX);
	size_t count = p->count;
	int rc;

	if (realpath("/proc/self/exe", path) == NULL)
		return err_sys(e, "cannot find the running executable");
	rc = file_read(path, &program, e);
	if (rc == 0 && !is_permanent(path)) {
		rc = choose_copy(path, e);
		if (rc == 0)
			rc = add_copy(p, path, copy, &program, e);
	}
	if (p->count > count)
		(void)snprintf(copy, PATH_MAX, "%s", path);
	else if (strcmp(copy, path) != 0)
		copy[0] = '\0';
	buf_close(&program);
	return rc;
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

static int plan_service(struct install_plan *p, struct err *e)
{
	struct buf unit = BUF_INIT(BUF_MAX_TEXT);
	const char *packaged = find_packaged_unit();
	char executable[PATH_MAX], copy[PATH_MAX];
	int own = read_own_unit(copy, e), rc;

	if (own < 0)
		return -1;
	if (own == 0 && exists(UNIT)) {
		(void)printf("keeping your unit " UNIT "\n");
		return 0;
	}
	if (packaged != NULL) {
		(void)printf("using the package's executable and its unit %s\n",
		             packaged);
		return install_plan_uninstall(p, e);
	}
	if (plan_executable(p, executable, copy, e) < 0)
		return -1;
	print_unit(executable, copy, &unit);
	rc = add_file(p, UNIT, 0644, &unit, e);
	buf_close(&unit);
	return rc;
}

int install_plan_install(struct install_plan *p, const struct settings *s,
                         struct err *e)
{
	if (plan_config(p, s, e) < 0 || plan_directory(p, s, e) < 0)
		return -1;
	return plan_service(p, e);
}

/* Remove the unit last, because it records which executable was copied: an
 * interrupted run can then be repeated. */
int install_plan_uninstall(struct install_plan *p, struct err *e)
{
	char copy[PATH_MAX];
	int own = read_own_unit(copy, e);

	if (own <= 0)
		return own;
	/* Keep the executable if `make install` has since installed its own
	 * unit, which uses the same path. */
	if (copy[0] != '\0' && !exists("/usr/local/lib/systemd/system/"
	                               SYSTEMCTL_SERVICE) &&
	    add_removal(p, copy, e) < 0)
		return -1;
	return add_removal(p, UNIT, e);
}

/* ---- applying ---- */

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) == 0 ? 0 : err_sys(e, "cannot remove '%s'", path);
}

/* A plan replaces or removes only what an earlier installation wrote, and only
 * appends to a configuration without settings. */
static int apply(const struct install_step *step, struct err *e)
{
	if (step->action == INSTALL_WRITE)
		return atomic_file_save(step->path, &step->contents, step->mode,
		                        step->existed, e);
	if (step->action == INSTALL_REMOVE)
		return remove_file(step->path, e);
	return mkdir(step->path, step->mode) == 0 ? 0
	       : err_sys(e, "cannot create directory '%s'", step->path);
}

int install_plan_apply(struct install_plan *p, _Bool dry_run, struct err *e)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct install_step *step = &p->steps[i];
		const char *verb = step->existed ? "update" : "create";

		if (step->action == INSTALL_REMOVE)
			verb = "remove";
		if (!dry_run && apply(step, e) < 0)
			return -1;
		p->applied += !dry_run;
		(void)printf(dry_run ? "would %s %s\n" : "%sd %s\n", verb,
		             step->path);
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
			rc |= atomic_file_save(step->path, &step->former,
			                       step->mode, 1, e);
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
