/* sandbox.c - builds and enters a program's private file system. */
#include "agent/onhost/sandbox.h"

#include <sched.h>
#include <sys/mount.h>

#include "agent/system/host_ns.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/host_paths.h"
#include "util/base/str.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/pack/tarball.h"

#define ROOT HOST_PATHS_RUN "/root"

static int join(char out[PATH_MAX], const char *parent, const char *name,
                struct err *e)
{
	if (snprintf(out, PATH_MAX, "%s/%s", parent, name) >= PATH_MAX)
		return err_set(e, ERR_LIMIT, "the path '%.200s' is too long",
		               name);
	return 0;
}

/* Mount the host's directory `from` at `inside`. */
static int bind_dir(const char *from, const char *inside, struct err *e)
{
	char to[PATH_MAX];

	if (join(to, ROOT, inside, e) < 0 || host_ns_make_dir(to, e) < 0)
		return -1;
	if (mount(from, to, NULL, MS_BIND | MS_REC, NULL) < 0)
		return err_sys(e, "cannot mount '%s'", from);
	return 0;
}

/* Mount the subdirectories of `from` in `inside`, except those in `skipped`. */
static int bind_children(const char *from, const char *inside,
                         const char *const *skipped, struct err *e)
{
	AUTO_FD int dir = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc = 0;
	char source[PATH_MAX], target[PATH_MAX];
	struct dir_iter all;
	const char *name;

	if (dir < 0)
		return err_sys(e, "cannot open '%s'", from);
	if (dir_iter_open(&all, dir, e) < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL)
		if (!str_is_one_of(name, skipped) &&
		    (join(source, from, name, e) < 0 ||
		     join(target, inside, name, e) < 0 ||
		     bind_dir(source, target, e) < 0))
			rc = -1;
	return dir_iter_close(&all, rc, e);
}

static const char *const none[] = { NULL };

/* The host's later mounts and unmounts still propagate to this namespace. */
static int mount_root(struct err *e)
{
	if (host_ns_make_dir(ROOT, e) < 0)
		return -1;
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
	    mount("tmpfs", ROOT, "tmpfs", MS_NOSUID, "mode=755") < 0 ||
	    mount(NULL, ROOT, NULL, MS_UNBINDABLE, NULL) < 0)
		return err_sys(e, "cannot create a private mount namespace");
	if (bind_dir("/", AGENT_ROOT, e) < 0 ||
	    bind_dir("/proc", "proc", e) < 0 || bind_dir("/sys", "sys", e) < 0)
		return -1;
	return bind_dir("/dev", "dev", e);
}

/* /etc and /var stay on the tmpfs, because calls send files there. */
static int mount_bundle(const char *bundle, struct err *e)
{
	static const char *const own[] = {
		"etc", "var", "tmp", "launch", NULL,
	};
	char etc[PATH_MAX];

	if (bind_children(bundle, "", own, e) < 0 ||
	    join(etc, bundle, "etc", e) < 0)
		return -1;
	return host_ns_has(etc) ? bind_children(etc, "etc", none, e) : 0;
}

static int mount_scratch(const struct sandbox *s, struct err *e)
{
	char stage[PATH_MAX];

	if (s->scratch[0] == '\0')
		return host_ns_make_dir(ROOT "/tmp", e) < 0 ? -1
		       : host_ns_make_dir(ROOT "/var/tmp", e);
	if (bind_dir(s->scratch, "tmp", e) < 0 ||
	    bind_dir(s->scratch, "var/tmp", e) < 0 ||
	    join(stage, s->scratch, "stage", e) < 0)
		return -1;
	return s->has_stage ? bind_dir(stage, "stage", e) : 0;
}

static int mount_requested(const struct sandbox *s, struct err *e)
{
	char service[PATH_MAX], volumes[PATH_MAX];

	if (s->directory[0] != '\0' &&
	    (host_ns_make_dir(s->directory, e) < 0 ||
	     bind_dir(s->directory, s->directory, e) < 0))
		return -1;
	if (s->volumes_of[0] == '\0')
		return 0;
	if (join(service, HOST_PATHS_SERVICES, s->volumes_of, e) < 0 ||
	    join(volumes, service, "volumes", e) < 0)
		return -1;
	return bind_children(volumes, "", none, e);
}

static int join_network(const char *name, struct err *e)
{
	char service[PATH_MAX], path[PATH_MAX];
	AUTO_FD int fd = -1;

	if (name[0] == '\0')
		return 0;
	if (join(service, HOST_PATHS_SERVICES, name, e) < 0 ||
	    join(path, service, "netns", e) < 0)
		return -1;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || setns(fd, CLONE_NEWNET) < 0)
		return err_sys(e, "cannot join the network of '%s'", name);
	return 0;
}

/* Copy the host's settings for resolving names. */
static int copy_resolver(struct err *e)
{
	static const char *const files[] = {
		"/etc/hosts", "/etc/resolv.conf", "/etc/hostname", NULL,
	};
	const struct stat mode = { .st_mode = 0644 };
	int rc = 0;

	for (size_t i = 0; rc == 0 && files[i] != NULL; i++) {
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_STATE);
		char path[PATH_MAX];

		(void)snprintf(path, sizeof(path), ROOT "%s", files[i]);
		if (file_read(files[i], &text, e) == 0)
			rc = host_ns_write(path, &mode, &text, true, e);
		else if (e->kind != ERR_MISSING)
			rc = -1;
	}
	return rc;
}

static int extract_one(struct tarball_in *t, const struct tar_entry *entry,
                       struct err *e)
{
	const struct stat want = {
		.st_mode = entry->mode, .st_uid = entry->uid,
		.st_gid = entry->gid,
	};
	AUTO(file_wipe) struct buf text = BUF_INIT(MEMTAR_MAX);
	char path[PATH_MAX];

	if (tarball_in_copy(t, buf_collect, &text, e) < 0 ||
	    join(path, "", entry->name, e) < 0)
		return -1;
	return host_ns_write(path, &want, &text, true, e);
}

static int extract(const struct buf *files, struct err *e)
{
	struct memtar_block unread = { files->data, files->len };
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry entry;
	bool found = false;
	int rc = tarball_in_stream(&t, memtar_pull, &unread, e);

	while (rc == 0 && (rc = tarball_in_next(t, &entry, &found, e)) == 0 &&
	       found)
		rc = extract_one(t, &entry, e);
	return rc;
}

int sandbox_enter(const struct sandbox *s, struct err *e)
{
	if (mount_root(e) < 0 || mount_bundle(s->bundle, e) < 0 ||
	    mount_scratch(s, e) < 0 || mount_requested(s, e) < 0 ||
	    copy_resolver(e) < 0 || join_network(s->network_of, e) < 0)
		return -1;
	if (chroot(ROOT) < 0 || chdir("/") < 0)
		return err_sys(e, "cannot enter '%s'", ROOT);
	return s->files->len > 0 ? extract(s->files, e) : 0;
}
