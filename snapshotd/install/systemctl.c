/* systemctl.c - runs systemctl, journalctl and restorecon. */
#include "snapshotd/install/systemctl.h"

#include "util/base/clock.h"
#include "util/base/proc.h"
#include "util/base/strvec.h"

int systemctl_check(struct err *e)
{
	if (access("/run/systemd/system", F_OK) == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "this host does not run systemd");
	return err_hint(e, "for other hosts, give --ssh or --profile; here, "
	                "your service manager must start and stop 'lifeboat "
	                "daemon run', which stays in the foreground");
}

static int run(const char *const *argv, struct buf *out, struct err *e)
{
	AUTO(proc_stop) struct proc p = PROC_INIT;

	buf_puts(out, "");
	if (proc_start(&p, argv, e) < 0 ||
	    proc_wait(&p, argv[0], WAIT_PROGRAM, e) < 0)
		return -1;
	proc_output(&p, out);
	if (p.status == 0)
		return 0;
	return err_set(e, ERR_REMOTE, "'%s %s' failed: %.*s", argv[0], argv[1],
	               out->len == 0 ? 0 : (int)strcspn(out->data, "\n"),
	               out->data);
}

static int systemctl(const char *verb, const char *unit, struct err *e)
{
	AUTO(buf_close) struct buf said = BUF_INIT(BUF_MAX_LINE);

	return run((const char *[]){ "systemctl", verb, unit, NULL }, &said, e);
}

int systemctl_run(const char *verb, struct err *e)
{
	return systemctl(verb, SYSTEMCTL_SERVICE, e);
}

int systemctl_reload_units(struct err *e)
{
	return systemctl("daemon-reload", NULL, e);
}

int systemctl_state(struct systemctl_state *out, struct err *e)
{
	static const char *const argv[] = {
		"systemctl", "show", SYSTEMCTL_SERVICE,
		"--property=UnitFileState,ActiveState,MainPID", NULL,
	};
	AUTO(buf_close) struct buf said = BUF_INIT(BUF_MAX_LINE);
	const char *pid;

	if (run(argv, &said, e) < 0)
		return -1;
	pid = said.len > 0 ? strstr(said.data, "MainPID=") : NULL;
	if (pid == NULL)
		return err_set(e, ERR_REMOTE, "'systemctl show' did not report "
		               "the state of " SYSTEMCTL_SERVICE);
	*out = (struct systemctl_state){
		.enabled = strstr(said.data, "=enabled\n") != NULL,
		.masked = strstr(said.data, "=masked") != NULL,
		.active = strstr(said.data, "=active\n") != NULL ||
		          strstr(said.data, "=reloading\n") != NULL,
		.pid = (pid_t)strtol(strchr(pid, '=') + 1, NULL, 10),
	};
	return 0;
}

int systemctl_log(int64_t since_ns, struct buf *out, struct err *e)
{
	char since[40];
	const char *const argv[] = {
		"journalctl", "--unit", SYSTEMCTL_SERVICE, since, "--lines=20",
		"--output=cat", "--quiet", "--no-pager", NULL,
	};

	(void)snprintf(since, sizeof(since), "--since=@%" PRId64 ".%03d",
	               since_ns / CLOCK_NS,
	               (int)(since_ns % CLOCK_NS / CLOCK_MS));
	return run(argv, out, e);
}

int systemctl_label(const char *const *paths, size_t count, struct err *e)
{
	AUTO(buf_close) struct buf said = BUF_INIT(BUF_MAX_LINE);
	AUTO(strvec_clear) struct strvec argv = STRVEC_INIT;

	if (count == 0 || access("/sys/fs/selinux/enforce", F_OK) < 0)
		return 0;
	strvec_add(&argv, "restorecon");
	for (size_t i = 0; i < count; i++)
		strvec_add(&argv, "%s", paths[i]);
	if (strvec_check(&argv, e) == 0 &&
	    run((const char *const *)argv.list, &said, e) == 0)
		return 0;
	/* Without the tool, the start shows whether inherited labels work. */
	return e->kind == ERR_MISSING ? 0 : -1;
}
