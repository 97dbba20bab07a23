/* cmd_custom_files.c - scan and restore custom files on the host. */
#include "agent/onhost/commands.h"

#include "agent/system/host_ns.h"
#include "cluster/plan/custom_files_scan.h"
#include "util/files/dir_walk.h"
#include "util/files/file.h"

static int scan(char **request, struct jsonout *o, struct err *e)
{
	struct custom_files_scan found = CUSTOM_FILES_SCAN_INIT;
	int rc = custom_files_scan_run("", (const char *const *)request, &found,
	                               e);

	custom_files_scan_print(&found, o);
	custom_files_scan_clear(&found);
	return rc;
}

static int create_directory(char *word, struct err *e)
{
	char *at = strrchr(word, '=');
	unsigned long mode, uid, gid;

	if (at == NULL)
		return err_set(e, ERR_USAGE, "invalid directory '%s'", word);
	*at = '\0';
	mode = strtoul(at + 1, &at, 8);
	uid = strtoul(at + (*at == ':'), &at, 10);
	gid = strtoul(at + (*at == ':'), NULL, 10);
	if (host_ns_has(word))
		return 0;
	if (host_ns_make_dir(word, e) < 0)
		return -1;
	if (chown(word, (uid_t)uid, (gid_t)gid) < 0 ||
	    chmod(word, (mode_t)mode) < 0)
		return err_sys(e, "cannot set the permissions of '%s'", word);
	return 0;
}

static int create_file(const struct dir_walk_entry *t, void *arg, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(STATE_CUSTOM_FILES_BYTES);
	const char *path = t->path + strcspn(t->path, "/");
	struct stat st;

	if (!S_ISREG(t->st->st_mode))
		return 0;
	if (lstat(path, &st) == 0)
		return 0;
	if (errno != ENOENT)
		return err_sys(e, "cannot access '%s'", path);
	if (file_read(t->path, &text, e) < 0 ||
	    host_ns_write(path, t->st, &text, false, e) < 0)
		return -1;
	jsonout_str(arg, NULL, path);
	return 0;
}

/* Manifests come last, because a running kubelet starts their pods at once. */
static int create(char **directories, struct jsonout *o, struct err *e)
{
	for (; *directories != NULL; directories++)
		if (create_directory(*directories, e) < 0)
			return -1;
	jsonout_list(o, NULL);
	if (dir_walk("stage", create_file, o, e) < 0 ||
	    dir_walk("pods", create_file, o, e) < 0)
		return -1;
	jsonout_end(o);
	return 0;
}

int cmd_custom_files_run(int argc, char **argv, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	int rc;

	if (argc < 1)
		return err_set(e, ERR_USAGE, "custom requires a command");
	if (host_ns_chroot("/host", e) < 0)
		return -1;
	if (strcmp(argv[0], "scan") == 0)
		rc = scan(argv + 1, &o, e);
	else if (strcmp(argv[0], "create") == 0)
		rc = create(argv + 1, &o, e);
	else
		rc = err_set(e, ERR_USAGE, "unknown command '%s'", argv[0]);
	return rc < 0 ? -1 : cmd_print(&text, e);
}
