/* service_runner_unit.c - run a service as a systemd unit. */
#include "agent/service/service_runner.h"

#include "agent/service/service_dir.h"
#include "agent/system/host_ns.h"
#include "agent/system/systemd.h"
#include "cluster/hosts/service_unit.h"
#include "util/base/wait.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

struct unit {
	char name[SERVICE_SPEC_HOST_NAME + 8];
	char file[SERVICE_SPEC_HOST_NAME + 40];
};

static struct unit unit_of(const char *name)
{
	const char *identifier = SERVICE_SPEC_ON_HOST(name);
	struct unit u;

	(void)snprintf(u.name, sizeof(u.name), "%s.service", identifier);
	(void)snprintf(u.file, sizeof(u.file), "%s/%s.service",
	               service_dir_is_temporary(name) ? SYSTEMD_RUNTIME_UNITS
	               : SYSTEMD_UNITS, identifier);
	return u;
}

static int read_state(const struct unit *u, struct service_unit_state *out,
                      struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (HOST_NS_CALL(&text, e, "systemctl", "show", service_unit_properties,
	                 u->name) < 0)
		return -1;
	return service_unit_parse_state(text.data, out, e);
}

static int status(const struct service_spec *s, struct service_spec_status *out,
                  struct service_state *out_state, struct err *e)
{
	const struct unit u = unit_of(s->c.name);
	AUTO(buf_close) struct buf want = BUF_INIT(BUF_MAX_TEXT);
	struct service_unit_state state;

	if (service_unit_print(s, &want, e) < 0 ||
	    read_state(&u, &state, e) < 0)
		return -1;
	*out_state = state.is;
	out->enabled = state.enabled;
	out->edited = !file_has_text(u.file, &want);
	return 0;
}

/* Leave out the lines of an earlier service of the same name. */
static int read_journal(const struct service_spec *s, struct buf *out,
                        struct err *e)
{
	char since[48];
	struct stat st;

	if (stat(service_dir_entry(s->c.name, SERVICE_SPEC_FILE).text, &st) < 0)
		return err_sys(e, "cannot read the definition of %s",
		               s->c.name);
	(void)snprintf(since, sizeof(since), "--since=@%lld.%06ld",
	               (long long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec / 1000);
	/* If this fails, only the newest lines may be missing. */
	HOST_NS_TRY(NULL, "journalctl", "--sync");
	return HOST_NS_CALL(out, e, "journalctl", "--quiet", "--no-pager",
	                    "--output=cat", since, "--identifier",
	                    SERVICE_SPEC_ON_HOST(s->c.name));
}

/* The journal merges a service's standard output and standard error. */
static int read_log(const struct service_spec *s, bool with_stderr,
                    struct buf *out, struct err *e)
{
	const struct service_dir_path output =
		service_dir_entry(s->c.name, SERVICE_SPEC_STDOUT);

	if (s->kind != SERVICE_SPEC_HOST)
		return read_journal(s, out, e);
	if (host_ns_has(output.text) && file_read(output.text, out, e) < 0)
		return -1;
	return with_stderr ? read_journal(s, out, e) : 0;
}

/* The unit is Lifeboat's own, and is generated from the definition. */
static int install(const struct service_spec *s, const struct unit *u,
                   struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (service_unit_print(s, &text, e) < 0)
		return -1;
	if (file_has_text(u->file, &text))
		return 0;
	if (atomic_file_save(u->file, &text, 0644, true, e) < 0)
		return -1;
	return SYSTEMCTL(e, "daemon-reload");
}

static int enable(const struct service_spec *s, bool enabled, struct err *e)
{
	const struct unit u = unit_of(s->c.name);

	if (!enabled)
		return host_ns_has(u.file) ? SYSTEMCTL(e, "disable", u.name)
		       : 0;
	if (install(s, &u, e) < 0)
		return -1;
	return SYSTEMCTL(e, "enable", u.name);
}

/* Replace systemctl's message, which only refers to the journal. */
static int explain_failure(const struct service_spec *s, struct err *e)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	struct err ignored = ERR_INIT;
	const char *line;

	if (read_journal(s, &log, &ignored) == 0 && log.len > 1) {
		log.data[log.len - 1] = '\0';
		line = strrchr(log.data, '\n');
		(void)err_set(e, ERR_REMOTE, "%.250s",
		              line == NULL ? log.data : line + 1);
	}
	(void)err_wrap(e, "cannot start %s", s->c.name);
	return err_hint(e, "run 'journalctl -u %s' on the host",
	                SERVICE_SPEC_ON_HOST(s->c.name));
}

/* Publish the network namespace for the agent.  systemd starts a service in the
 * host's if it cannot create one. */
static int link_network(const struct service_spec *s, const struct unit *u,
                        struct err *e)
{
	const struct service_dir_path link =
		service_dir_entry(s->c.name, SERVICE_SPEC_NETNS);
	struct service_unit_state state;
	struct stat own, host;
	char path[48];

	if (read_state(u, &state, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "/proc/%ld/ns/net", state.pid);
	/* The caller learns from the state that the service has exited. */
	if (stat(path, &own) < 0)
		return errno == ENOENT ? 0
		       : err_sys(e, "cannot read '%s'", path);
	if (stat("/proc/1/ns/net", &host) < 0)
		return err_sys(e, "cannot read the host's network namespace");
	if (own.st_ino == host.st_ino) {
		if (SYSTEMCTL(e, "stop", u->name) < 0)
			return -1;
		return err_set(e, ERR_REFUSED, "systemd cannot create a "
		               "network namespace for %s", s->c.name);
	}
	if ((unlink(link.text) < 0 && errno != ENOENT) ||
	    symlink(path, link.text) < 0)
		return err_sys(e, "cannot create '%s'", link.text);
	return 0;
}

static int start(const struct service_spec *s, struct err *e)
{
	const struct unit u = unit_of(s->c.name);
	struct err ignored = ERR_INIT;

	/* restorecon may have reset the labels.  If they stay wrong, the start
	 * fails. */
	(void)!host_ns_label_root(
		service_dir_entry(s->c.name, SERVICE_SPEC_ROOT).text, &ignored);
	if (install(s, &u, e) < 0)
		return -1;
	if (SYSTEMCTL(e, "start", u.name) < 0)
		return explain_failure(s, e);
	return s->c.host_network ? 0 : link_network(s, &u, e);
}

static int reload(const struct service_spec *s, struct err *e)
{
	return SYSTEMCTL(e, "kill", "--kill-who=main", "--signal=HUP",
	                 unit_of(s->c.name).name);
}

static int stop(const char *name, unsigned grace_s, struct err *e)
{
	const struct unit u = unit_of(name);
	struct wait w = wait_begin_ms(grace_s * INT64_C(1000));
	struct service_unit_state state;

	/* A service whose file was deleted by hand keeps running. */
	if (!host_ns_has(u.file) && !systemd_is_active(u.name))
		return 0;
	if (SYSTEMCTL(e, "stop", "--no-block", u.name) < 0)
		return -1;
	do {
		if (read_state(&u, &state, e) < 0)
			return -1;
	} while (state.pid != 0 && wait_more(&w));
	/* The process may just have exited.  The next call waits for that. */
	if (state.pid != 0)
		SYSTEMCTL_TRY("kill", "--signal=KILL", u.name);
	if (SYSTEMCTL(e, "stop", u.name) < 0 && host_ns_has(u.file))
		return -1;
	return 0;
}

static int uninstall(const char *name, struct err *e)
{
	const struct unit u = unit_of(name);

	if (stop(name, 0, e) < 0)
		return -1;
	if (!host_ns_has(u.file))
		return 0;
	/* This fails if systemd has already unloaded the unit. */
	SYSTEMCTL_TRY("reset-failed", u.name);
	/* install() can generate the file again. */
	if (SYSTEMCTL(e, "disable", "--no-reload", u.name) < 0 ||
	    host_ns_move(u.file, NULL, e) < 0)
		return -1;
	return SYSTEMCTL(e, "daemon-reload");
}

const struct service_runner service_runner_unit = {
	.status = status, .log = read_log, .enable = enable, .start = start,
	.reload = reload, .stop = stop, .uninstall = uninstall,
};
