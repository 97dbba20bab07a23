/* service_dir.c - create, read and remove the directory of a service. */
#include "agent/service/service_dir.h"

#include "agent/system/containerd.h"
#include "agent/system/host_ns.h"
#include "agent/system/systemd.h"
#include "util/base/clock.h"
#include "util/base/embed.h"
#include "util/files/atomic_file.h"
#include "util/files/dir_iter.h"
#include "util/files/dir_walk.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/lock.h"

/* discard_service.sh also uses these two entries. */
#define IMAGE "image"
#define CONTAINERD "containerd"
#define DISCARD "discard.sh"

EMBED_FILE(discard_script, "share/hosts/discard_service.sh");

/* ---- reading ---- */

struct service_dir_path service_dir_entry(const char *name, const char *entry)
{
	struct service_dir_path p;

	(void)snprintf(p.text, sizeof(p.text), SERVICE_SPEC_DIR "/%s%s%s", name,
	               entry[0] != '\0' ? "/" : "", entry);
	return p;
}

bool service_dir_exists(const char *name)
{
	return host_ns_has(service_dir_entry(name, SERVICE_SPEC_FILE).text);
}

bool service_dir_is_temporary(const char *name)
{
	struct stat st;

	return lstat(service_dir_entry(name, SERVICE_DIR_LEASE).text, &st) == 0;
}

int service_dir_list(struct strvec *out, struct err *e)
{
	AUTO_FD int fd = open(SERVICE_SPEC_DIR,
	                      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct dir_iter all;
	const char *name;

	if (fd < 0)
		return errno == ENOENT ? 0
		       : err_sys(e, "cannot open '" SERVICE_SPEC_DIR "'");
	if (dir_iter_open(&all, fd, e) < 0)
		return -1;
	while ((name = dir_iter_next(&all)) != NULL)
		if (service_spec_check_name(name, e) == 0)
			strvec_add(out, "%s", name);
	return dir_iter_close(&all, strvec_check(out, e), e);
}

int service_dir_read(const char *name, struct service_spec *out, struct err *e)
{
	const struct service_dir_path path =
		service_dir_entry(name, SERVICE_SPEC_FILE);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	*out = (struct service_spec)SERVICE_SPEC_INIT;
	if (!service_dir_exists(name))
		return err_set(e, ERR_MISSING, "no such service: %s", name);
	if (file_read(path.text, &text, e) < 0)
		return -1;
	if (service_spec_parse(out, name, &text, e) == 0)
		return 0;
	(void)err_wrap(e, "cannot read '%s'", path.text);
	return err_hint(e, "delete that file and run 'lifeboat cluster up'");
}

/* ---- images ---- */

static int find_bundle(char out[PATH_MAX], struct err *e)
{
	if (realpath(HOST_PATHS_CURRENT, out) != NULL)
		return 0;
	return err_sys(e, "cannot resolve '" HOST_PATHS_CURRENT "'");
}

int service_dir_image_id(const char *runtime, const char *image,
                         char out[CRI_ID], struct err *e)
{
	AUTO(cri_close) struct cri c = CRI_INIT;
	char bundle[PATH_MAX];

	if (strcmp(image, DESIRED_OWN_IMAGE) == 0) {
		if (find_bundle(bundle, e) < 0)
			return -1;
		(void)snprintf(out, CRI_ID, "%s", strrchr(bundle, '/') + 1);
		return 0;
	}
	if (cri_open(&c, runtime, e) < 0 || cri_image_id(&c, image, out, e) < 0)
		return -1;
	if (out[0] == '\0')
		return err_set(e, ERR_MISSING, "no such image: %s", image);
	return 0;
}

/* ---- creating ---- */

/* With hard links, the service keeps its files when the source is deleted. */
static int link_into_root(const char *directory, const char *name,
                          struct err *e)
{
	char from[PATH_MAX + 2];

	(void)snprintf(from, sizeof(from), "%s/.", directory);
	return HOST_NS_CALL(NULL, e, "cp", "-al", from,
	                    service_dir_entry(name, SERVICE_SPEC_ROOT).text);
}

static int fill_daemon(const struct service_spec *s, struct err *e)
{
	const char *other = s->c.volumes_from;
	char path[PATH_MAX];

	/* Docker also creates the directories that a container mounts. */
	for (size_t i = 0; i < s->c.binds.count; i++) {
		const char *bind = s->c.binds.list[i];

		(void)snprintf(path, sizeof(path), "%.*s",
		               (int)strcspn(bind, ":"), bind);
		if (host_ns_make_dir(path, e) < 0)
			return -1;
	}
	if (find_bundle(path, e) < 0 || link_into_root(path, s->c.name, e) < 0)
		return -1;
	if (other == NULL)
		return 0;
	if (service_spec_check_name(other, e) < 0)
		return -1;
	return link_into_root(service_dir_entry(other, SERVICE_SPEC_ROOT).text,
	                      s->c.name, e);
}

/* Create `path` below an entry of the service's directory. */
static int make_below(const struct service_spec *s, const char *entry,
                      const char *path, char out[PATH_MAX], struct err *e)
{
	(void)snprintf(out, PATH_MAX, SERVICE_SPEC_DIR "/%s/%s%s", s->c.name,
	               entry, path);
	return host_ns_make_dir(out, e);
}

static int copy_image(const char *runtime, const struct service_spec *s,
                      const char *path, struct err *e)
{
	char to[PATH_MAX];

	if (make_below(s, SERVICE_SPEC_ROOT, path, to, e) < 0)
		return -1;
	return containerd_copy(runtime, s->image_id, path, to,
	                       service_dir_entry(s->c.name, IMAGE).text, e);
}

static int fill(const char *runtime, const struct service_spec *s,
                struct err *e)
{
	char path[PATH_MAX];

	switch (s->kind) {
	case SERVICE_SPEC_DAEMON:
		if (make_below(s, SERVICE_SPEC_ROOT, "", path, e) < 0)
			return -1;
		return fill_daemon(s, e);
	case SERVICE_SPEC_TEMPORARY:
		if (make_below(s, SERVICE_SPEC_VOLUMES, s->c.volume, path,
		               e) < 0)
			return -1;
		return copy_image(runtime, s, "", e);
	case SERVICE_SPEC_FILES:
		return copy_image(runtime, s, s->c.volume, e);
	default:
		return 0;
	}
}

static int sync_path(const char *path, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fsync(fd) < 0)
		return err_sys(e, "cannot sync '%s'", path);
	return 0;
}

static int sync_entry(const struct dir_walk_entry *t, void *, struct err *e)
{
	if (!t->directory && !S_ISREG(t->st->st_mode))
		return 0;
	return sync_path(t->path, e);
}

/* Only root may enter: images can contain setuid programs, and a drill has the
 * cluster's Secrets. */
static int make_dir(const char *name, struct err *e)
{
	const struct service_dir_path p = service_dir_entry(name, "");

	if (host_ns_make_dir(SERVICE_SPEC_DIR, e) < 0)
		return -1;
	if (mkdir(p.text, 0700) < 0)
		return err_sys(e, "cannot create '%s'", p.text);
	return 0;
}

/* Only Lifeboat writes to a service's directory. */
static int save(const char *name, const char *entry, const struct buf *text,
                struct err *e)
{
	if (buf_check(text, e) < 0)
		return -1;
	return atomic_file_save(service_dir_entry(name, entry).text, text, 0600,
	                        true, e);
}

int service_dir_create(const char *runtime, const struct service_spec *s,
                       struct err *e)
{
	bool temporary = s->kind == SERVICE_SPEC_TEMPORARY;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct service_spec stored = *s;
	const char *name = s->c.name;
	char id[CRI_ID] = "";

	stored.image_id = id;
	/* A host program does not change with the bundle. */
	if (s->kind != SERVICE_SPEC_HOST &&
	    service_dir_image_id(runtime, s->c.image, id, e) < 0)
		return -1;
	if ((!temporary && make_dir(name, e) < 0) ||
	    fill(runtime, &stored, e) < 0 ||
	    host_ns_label_root(service_dir_entry(name, SERVICE_SPEC_ROOT).text,
	                       e) < 0)
		return -1;
	if (!temporary && (dir_walk(service_dir_entry(name, "").text,
	                            sync_entry, NULL, e) < 0 ||
	                   sync_path(SERVICE_SPEC_DIR, e) < 0))
		return -1;
	service_spec_print(&stored, &text);
	return save(name, SERVICE_SPEC_FILE, &text, e);
}

/* ---- temporary services ---- */

enum { UNIT_SIZE = SERVICE_SPEC_HOST_NAME + 48 };

static int add_link(const char *name, const char *entry, const char *target,
                    struct err *e)
{
	const struct service_dir_path p = service_dir_entry(name, entry);

	if (symlink(target, p.text) < 0)
		return err_sys(e, "cannot create '%s'", p.text);
	return 0;
}

int service_dir_tie_to_run(const char *runtime, const char *name,
                           const char *run_id, struct err *e)
{
	const char *base = SERVICE_SPEC_ON_HOST(name);
	AUTO(buf_close) struct buf script = BUF_INIT(BUF_MAX_TEXT);
	char lease[PATH_MAX], unit[UNIT_SIZE], cleanup[UNIT_SIZE];

	(void)snprintf(lease, sizeof(lease), HOST_PATHS_LEASE "%s", run_id);
	if (!lock_is_held(lease))
		return err_set(e, ERR_REMOTE, "cannot create %s: this run has "
		               "lost its lease", name);
	if (make_dir(name, e) < 0 ||
	    add_link(name, SERVICE_DIR_LEASE, lease, e) < 0 ||
	    add_link(name, CONTAINERD, cri_socket(runtime), e) < 0)
		return -1;
	buf_puts(&script, discard_script);
	if (save(name, DISCARD, &script, e) < 0)
		return -1;
	(void)snprintf(unit, sizeof(unit), "%s.service", base);
	/* A run may reuse the service's name, and systemd keeps the name of a
	 * stopped unit reserved until it has unloaded that unit. */
	(void)snprintf(cleanup, sizeof(cleanup),
	               "%s-cleanup-%" PRId64 ".service", base, clock_wall_ns());
	return HOST_NS_CALL(NULL, e, "systemd-run", "--collect", "--unit",
	                    cleanup, "/bin/sh",
	                    service_dir_entry(name, DISCARD).text,
	                    service_dir_entry(name, "").text, unit);
}

/* ---- removing ---- */

/* The lease is kept to the end, so that a later run finds what is left. */
static int remove_entry(const struct dir_walk_entry *t, void *arg,
                        struct err *e)
{
	const char *lease = arg;

	if (strcmp(t->path, lease) == 0)
		return 0;
	if (t->top && unlink(lease) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", lease);
	if ((t->directory ? rmdir(t->path) : unlink(t->path)) < 0 &&
	    errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", t->path);
	return 0;
}

/* The directory has only the service's definition, programs and temporary
 * files. Host directories are mounted only in the service's own namespace, and
 * the walk stays on one file system. */
int service_dir_remove(const char *runtime, const char *name, struct err *e)
{
	struct service_dir_path lease =
		service_dir_entry(name, SERVICE_DIR_LEASE);
	bool temporary = service_dir_is_temporary(name);
	char cleanup[UNIT_SIZE];

	containerd_release(runtime, service_dir_entry(name, IMAGE).text);
	if (host_ns_move(service_dir_entry(name, SERVICE_SPEC_FILE).text, NULL,
	                 e) < 0 ||
	    dir_walk(service_dir_entry(name, "").text, remove_entry, lease.text,
	             e) < 0)
		return -1;
	(void)snprintf(cleanup, sizeof(cleanup), "%s-cleanup*.service",
	               SERVICE_SPEC_ON_HOST(name));
	/* The cleanup unit may also exit by itself at any time. */
	if (temporary && SYSTEMCTL(e, "stop", cleanup) < 0 &&
	    systemd_is_active(cleanup))
		return -1;
	return 0;
}
