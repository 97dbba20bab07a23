/* host_ns.c - run programs and move files in the host's mount namespace. */
#include "agent/system/host_ns.h"

#include <sched.h>
#include <sys/mount.h>

#include "util/base/proc.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/dir_walk.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

#define PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:" \
	"/opt/bin:/snap/bin"

int host_ns_enter(struct err *e)
{
	AUTO_FD int fd = open("/proc/1/ns/mnt", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_sys(e, "cannot open the host's mount namespace");
	if (setns(fd, CLONE_NEWNS) < 0)
		return err_sys(e, "cannot enter the host's mount namespace");
	return setenv("PATH", PATH, 1) < 0 ? err_nomem(e) : 0;
}

int host_ns_chroot(const char *root, struct err *e)
{
	if (chdir("/") < 0 || chroot(root) < 0)
		return err_sys(e, "cannot enter '%s'", root);
	return 0;
}

int host_ns_unshare(struct err *e)
{
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return err_sys(e, "cannot create a mount namespace");
	return 0;
}

/* ---- programs ---- */

bool host_ns_find(const char *name, char out[PATH_MAX])
{
	const char *at = PATH, *directory;
	size_t len;

	while (str_list_next(&at, ":", &directory, &len)) {
		(void)snprintf(out, PATH_MAX, "%.*s/%s", (int)len, directory,
		               name);
		if (access(out, X_OK) == 0)
			return true;
	}
	return false;
}

/* Find the error in a program's output. kubeadm prints warnings before it, and
 * a line about stack traces after it. */
static const char *last_line(char *output)
{
	const char *found = "no output", *line;

	while ((line = strsep(&output, "\n")) != NULL)
		if (line[0] != '\0' && strncmp(line, "To see the ", 11) != 0)
			found = line;
	return found;
}

int host_ns_call(const char *const *argv, struct buf *output, struct err *e)
{
	AUTO(buf_close) struct buf own = BUF_INIT(BUF_MAX_TEXT);
	AUTO(proc_stop) struct proc p = PROC_INIT;
	int rc = proc_start(&p, argv, e);

	if (rc == 0)
		rc = proc_wait(&p, argv[0], WAIT_PROGRAM, e);
	if (output != NULL)
		proc_output(&p, output);
	proc_output(&p, &own);
	if (rc == 0 && p.status != 0)
		rc = err_set(e, ERR_REMOTE, "%s failed: %.350s", argv[0],
		             last_line(own.data));
	return rc;
}

int host_ns_run(int argc, char **argv, struct err *e)
{
	const char *input = str_skip_prefix(argc > 1 ? argv[0] : "",
	                                    "--input=");

	if (input != NULL && freopen(input, "r", stdin) == NULL)
		return err_sys(e, "cannot open '%s'", input);
	argv += input != NULL;
	if (argc < 1)
		return err_set(e, ERR_USAGE, "host requires a program");
	if (host_ns_enter(e) < 0)
		return -1;
	(void)execvp(argv[0], argv);
	return err_sys(e, "cannot start '%s'", argv[0]);
}

/* ---- files ---- */

bool host_ns_has(const char *path)
{
	return access(path, F_OK) == 0 ||
	       (errno != ENOENT && errno != ENOTDIR);
}

int host_ns_make_dir(const char *path, struct err *e)
{
	char part[PATH_MAX];

	for (size_t n = 0; path[n] != '\0';) {
		n += 1 + strcspn(path + n + 1, "/");
		(void)snprintf(part, sizeof(part), "%.*s", (int)n, path);
		if (mkdir(part, 0755) < 0 && errno != EEXIST)
			return err_sys(e, "cannot create '%s'", part);
	}
	return 0;
}

static int sync_dir_of(const char *path, struct err *e)
{
	char directory[PATH_MAX];
	AUTO_FD int fd = -1;

	(void)snprintf(directory, sizeof(directory), "%.*s/",
	               (int)(strrchr(path, '/') - path), path);
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "cannot open '%s'", directory);
	return fs_compat_sync_dir(fd, path, e);
}

int host_ns_copy(const char *from, const char *to, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (!host_ns_has(from))
		return host_ns_move(to, NULL, e);
	if (file_read(from, &text, e) < 0)
		return -1;
	return atomic_file_save(to, &text, 0600, true, e);
}

int host_ns_write(const char *path, const struct stat *want,
                  const struct buf *text, bool replace, struct err *e)
{
	AUTO(atomic_file_close) struct atomic_file s = ATOMIC_FILE_INIT;
	const char *slash = strrchr(path, '/');
	char parent[PATH_MAX];

	str_copy_upto(parent, sizeof(parent), path, (size_t)(slash - path));
	if (host_ns_make_dir(parent, e) < 0 ||
	    atomic_file_open_path(&s, path, 0600, e) < 0)
		return -1;
	if (fchown(s.fd, want->st_uid, want->st_gid) < 0 ||
	    fchmod(s.fd, want->st_mode & 07777) < 0)
		return err_sys(e, "cannot set the owner of '%s'", slash + 1);
	if (atomic_file_write(&s, text->data, text->len, e) < 0)
		return -1;
	return replace ? atomic_file_publish(&s, e)
	       : atomic_file_publish_as(&s, s.name, e);
}

int host_ns_move(const char *from, const char *to, struct err *e)
{
	if (!host_ns_has(from))
		return 0;
	if ((to == NULL ? unlink(from) : rename(from, to)) < 0)
		return err_sys(e, "cannot move or remove '%s'", from);
	return to != NULL && sync_dir_of(to, e) < 0 ? -1
	       : sync_dir_of(from, e);
}

static int remove_entry(const struct dir_walk_entry *t, void *, struct err *e)
{
	if ((t->directory ? rmdir(t->path) : unlink(t->path)) < 0 &&
	    errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", t->path);
	return 0;
}

int host_ns_remove_tree(const char *path, struct err *e)
{
	return dir_walk(path, remove_entry, NULL, e);
}

/* ---- SELinux labels for the files that systemd runs ---- */

/* In the targeted policy, systemd may not execute var_lib_t.  It runs a bin_t
 * program as unconfined_service_t, even with NoNewPrivileges.  The dynamic
 * loader needs that type too.  Directories must have var_lib_t, because systemd
 * creates mount points in them; a copy of an image has the runtime's types. */

#define ENFORCE "/sys/fs/selinux/enforce"
/* -h keeps a link in an image from leading to a file of the host. */
#define SET_TYPE(type) "-exec", "chcon", "-h", "-t", type, "{}", "+"

/* An unreadable mode counts as enforcing. */
static bool is_permissive(void)
{
	AUTO(buf_close) struct buf mode = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;

	return file_read(ENFORCE, &mode, &ignored) == 0 && mode.len > 0 &&
	       mode.data[0] == '0';
}

int host_ns_label_root(const char *root, struct err *e)
{
	if (!host_ns_has(ENFORCE) || !host_ns_has(root))
		return 0;
	if (HOST_NS_CALL(NULL, e, "find", root, "-xdev", "-type", "f", "-perm",
	                 "/111", SET_TYPE("bin_t"), "-o",
	                 SET_TYPE("var_lib_t")) == 0 || is_permissive())
		return 0;
	e->kind = ERR_REFUSED;
	(void)err_wrap(e, "SELinux is enforcing, and the service's programs "
	               "cannot be labelled");
	return err_hint(e, "keep /var/lib/lifeboat on a file system that "
	                "supports labels");
}
