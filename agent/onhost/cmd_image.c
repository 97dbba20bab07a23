/* cmd_image.c - the "image" command: the operations of image_store.h on a host
 * without Docker. */
#include "agent/onhost/commands.h"

#include "agent/service/service_dir.h"
#include "agent/system/containerd.h"
#include "agent/system/host_ns.h"
#include "cluster/cri/cri.h"
#include "util/files/fd.h"
#include "util/files/file.h"

static int find(const char *runtime, const char *image, struct err *e)
{
	char id[CRI_ID];

	if (host_ns_enter(e) < 0 ||
	    service_dir_image_id(runtime, image, id, e) < 0)
		return -1;
	(void)fputs(id, stdout);
	return 0;
}

static int pull(const char *runtime, const char *image, struct err *e)
{
	AUTO(file_wipe) struct buf user = BUF_INIT(BUF_MAX_TEXT);
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_TEXT);
	AUTO(cri_close) struct cri c = CRI_INIT;

	if (file_read("/stage/user", &user, e) < 0 ||
	    file_read("/stage/password", &password, e) < 0 ||
	    host_ns_enter(e) < 0 || cri_open(&c, runtime, e) < 0)
		return -1;
	return cri_pull_image(&c, image, user.len > 0 ? user.data : "",
	                      password.len > 0 ? password.data : "", e);
}

/* The archive is not in the host's mount namespace, so ctr opens it through
 * this process. */
static int load(const char *runtime, struct err *e)
{
	char path[48];
	AUTO_FD int fd = -1;

	if (file_open("/stage/file", &fd, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "/proc/%ld/fd/%d", (long)getpid(),
	               fd);
	if (host_ns_enter(e) < 0)
		return -1;
	return containerd_import(runtime, path, e);
}

/* Callers name only images that Lifeboat can load or pull again. */
static int remove_image(const char *runtime, const char *image, struct err *e)
{
	AUTO(cri_close) struct cri c = CRI_INIT;

	if (host_ns_enter(e) < 0 || cri_open(&c, runtime, e) < 0)
		return -1;
	return cri_remove_image(&c, image, e);
}

int cmd_image_run(int argc, char **argv, struct err *e)
{
	if (argc == 2 && strcmp(argv[1], "load") == 0)
		return load(argv[0], e);
	if (argc == 3 && strcmp(argv[1], "find") == 0)
		return find(argv[0], argv[2], e);
	if (argc == 3 && strcmp(argv[1], "pull") == 0)
		return pull(argv[0], argv[2], e);
	if (argc == 3 && strcmp(argv[1], "remove") == 0)
		return remove_image(argv[0], argv[2], e);
	return err_set(e, ERR_USAGE,
	               "unknown image subcommand or wrong arguments");
}
