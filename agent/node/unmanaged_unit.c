/* unmanaged_unit.c - stop and start etcd.service with a temporary drop-in. */
#include "agent/node/unmanaged_unit.h"

#include "agent/system/systemd.h"
#include "db/distro/launch_read.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"

#define UNIT "etcd.service"
#define DIRECTORY SYSTEMD_UNITS "/" UNIT ".d"
/* Drop-ins apply in the order of their names. */
#define DROP_IN DIRECTORY "/zz-lifeboat.conf"
#define HEADER "# Written by Lifeboat, which removes it when its command " \
	"has finished.\n"

bool unmanaged_unit_is_stopped(void)
{
	return host_ns_has(DROP_IN);
}

/* Only this drop-in is ever written or removed, and never the user's unit. */
static int write_drop_in(const struct buf *text, struct err *e)
{
	if (buf_check(text, e) < 0 || host_ns_make_dir(DIRECTORY, e) < 0 ||
	    atomic_file_save(DROP_IN, text, 0644, true, e) < 0)
		return -1;
	return SYSTEMCTL(e, "daemon-reload");
}

int unmanaged_unit_stop(struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&text, HEADER "[Unit]\nConditionPathExists=!" DROP_IN "\n");
	if (write_drop_in(&text, e) < 0)
		return -1;
	return SYSTEMCTL(e, "stop", UNIT);
}

static int start(struct err *e)
{
	/* This fails if the unit is not loaded, and so has not failed. */
	SYSTEMCTL_TRY("reset-failed", UNIT);
	return SYSTEMCTL(e, "start", "--no-block", UNIT);
}

/* Always reload, because a killed run may have removed the drop-in. */
int unmanaged_unit_start(struct err *e)
{
	if (host_ns_has(DROP_IN)) {
		if (host_ns_move(DROP_IN, NULL, e) < 0)
			return -1;
		(void)rmdir(DIRECTORY);         /* it may have other files */
	}
	return SYSTEMCTL(e, "daemon-reload") < 0 ? -1 : start(e);
}

/* kubespray can run etcd in Docker, through a script that ignores flags. */
static bool takes_flags(const struct launch *l)
{
	struct err ignored = ERR_INIT;  /* the caller refuses such a program */
	char magic[4] = "";
	AUTO_FD int fd = -1;

	if (l->commands.count != 1 || l->args.count == 0 ||
	    strcmp(basename(l->args.list[0]), "etcd") != 0 ||
	    launch_setting(l, "config-file")[0] != '\0' ||
	    file_open(l->args.list[0], &fd, &ignored) < 0)
		return false;
	return file_read_at(fd, magic, 4, 0) == 4 &&
	       memcmp(magic, "\177ELF", 4) == 0;
}

static void print_join(const char *command, const char *members,
                       struct buf *out)
{
	/* etcd exits if a flag is also set in its environment. */
	buf_puts(out, HEADER "[Service]\nUnsetEnvironment=ETCD_INITIAL_CLUSTER "
	         "ETCD_INITIAL_CLUSTER_STATE\nExecStart=\nExecStart=");
	/* The specifiers in `command` are already expanded. */
	for (; *command != '\0'; command++) {
		buf_append(out, command, 1);
		if (*command == '%')
			buf_puts(out, "%");
	}
	buf_printf(out, " --initial-cluster=%s --initial-cluster-state="
	           "existing\n", members);
}

int unmanaged_unit_join(const char *members, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	char path[PATH_MAX];

	if (launch_read_unit(&l, "/", "etcd", path, e) < 0 ||
	    launch_check(&l, e) < 0)
		return -1;
	if (!takes_flags(&l))
		return err_set(e, ERR_REFUSED, UNIT " starts etcd through a "
		               "script or with --config-file, so Lifeboat "
		               "cannot add the flags for joining");
	if (members == NULL)
		return 0;
	print_join(l.commands.list[0], members, &text);
	return write_drop_in(&text, e) < 0 ? -1 : start(e);
}

int unmanaged_unit_why(struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = HOST_NS_CALL(&text, e, "systemctl", "show",
	                      "--property=SubState", UNIT);

	if (rc == 0 && text.len > 0 &&
	    (strstr(text.data, "=failed") != NULL ||
	     strstr(text.data, "=auto-restart") != NULL ||
	     strstr(text.data, "=dead") != NULL)) {
		rc = HOST_NS_CALL(&text, e, "journalctl", "--unit", UNIT,
		                  "--lines=50", "--output=cat");
		(void)printf("%s", text.data);
	}
	return rc;
}
