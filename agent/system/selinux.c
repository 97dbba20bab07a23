/* selinux.c - label a service's files with the host's `chcon`.
 *
 * In the targeted policy, systemd may not execute var_lib_t.  It runs a bin_t
 * program as unconfined_service_t, even with NoNewPrivileges.  The dynamic
 * loader needs that type too.  Directories must have var_lib_t, because systemd
 * creates mount points in them; a copy of an image has the runtime's types. */
#include "agent/system/selinux.h"

#include "agent/system/host_ns.h"
#include "util/files/file.h"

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

int selinux_label_root(const char *root, struct err *e)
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
