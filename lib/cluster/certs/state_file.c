/* state_file.c - locate, read and lock the state file of a cluster.yml. */
#include "cluster/certs/state_file.h"

#include "util/files/file.h"

static const char *base_of(const char *file)
{
	const char *slash = strrchr(file, '/');

	return slash == NULL ? file : slash + 1;
}

/* `len` is what snprintf() returned. */
static int check_path(const char *file, int len, struct err *e)
{
	if (len < STATE_FILE_PATH)
		return 0;
	return err_set(e, ERR_USAGE, "the path '%.200s...' is too long", file);
}

/* Replace the extension: "dir/cluster.yml" becomes "dir/cluster.lifeboat". */
static int make_path(const char *file, const char *extension,
                     char out[STATE_FILE_PATH], struct err *e)
{
	const char *dot = strrchr(base_of(file), '.');
	int len = (int)(dot != NULL ? (size_t)(dot - file) : strlen(file));

	return check_path(file, snprintf(out, STATE_FILE_PATH, "%.*s%s", len,
	                                 file, extension), e);
}

int state_file_path(const char *file, char out[STATE_FILE_PATH], struct err *e)
{
	return make_path(file, ".lifeboat", out, e);
}

int state_file_admin_path(const char *file, char out[STATE_FILE_PATH],
                          struct err *e)
{
	const char *base = base_of(file);

	return check_path(file,
	                  snprintf(out, STATE_FILE_PATH, "%.*skube_config_%s",
	                           (int)(base - file), file, base),
	                  e);
}

int state_file_check_config(const char *file, struct err *e)
{
	if (!file_is_absent(file))
		return 0;
	(void)err_set(e, ERR_MISSING, "%s not found%s", file,
	              base_of(file) == file ? " in the current directory" : "");
	return err_hint(e, "run the command in the cluster's directory, or "
	                "pass --cluster FILE");
}

int state_file_read(const char *file, struct state *out,
                    char out_path[STATE_FILE_PATH], struct err *e)
{
	static const char *const extensions[] = { ".lifeboat", ".rkestate" };

	for (int i = 0; i < 2; i++) {
		if (make_path(file, extensions[i], out_path, e) < 0)
			return -1;
		if (state_read(out, out_path, e) == 0)
			return 0;
		if (e->kind != ERR_MISSING)
			return -1;
	}
	if (state_file_check_config(file, e) < 0)
		return -1;
	(void)err_set(e, ERR_MISSING, "no state file (*.lifeboat or "
	              "*.rkestate) found next to '%s'", file);
	return err_fallback(e, "for a new cluster, run 'lifeboat cert create'; "
	                    "to recover a lost state file from a snapshot, run "
	                    "'lifeboat cert recover'");
}

int state_file_lock(const char *file, struct lock *out, struct err *e)
{
	char path[STATE_FILE_PATH], dir[STATE_FILE_PATH] = ".";
	const char *base;

	if (state_file_path(file, path, e) < 0)
		return -1;
	base = base_of(path);
	if (base != path)
		(void)snprintf(dir, sizeof(dir), "%.*s", (int)(base - path),
		               path);
	else if (getcwd(dir, sizeof(dir)) == NULL)
		(void)strcpy(dir, ".");
	if (lock_take(out, dir, base, e) == 0)
		return 0;
	if (e->kind == ERR_BUSY)
		return err_hint(e, "try again when the other command has "
		                "finished");
	return err_hint(e, "the state file is stored next to '%s': make that "
	                "directory writable, or copy the file to a writable "
	                "one", file);
}

int state_file_check_new(const char *file, struct err *e)
{
	char path[STATE_FILE_PATH];

	if (state_file_admin_path(file, path, e) < 0)
		return -1;
	if (access(path, F_OK) < 0)
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "'%s' shows that this cluster exists, but its state file "
	              "is missing: a new CA would lock out all nodes", path);
	e->cause = ERR_CAUSE_ABSENT;
	return err_fallback(e, "run 'lifeboat cert recover SNAPSHOT --cluster "
	                    "%s'; for a new cluster, remove that kubeconfig",
	                    file);
}
