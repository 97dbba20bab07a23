/* service_unit.c - render a service as a systemd unit, and parse its state. */
#include "cluster/hosts/service_unit.h"

#include "util/base/str.h"
#include "util/net/host_dns.h"

/* As in a shell, a process that a signal killed has this exit code plus the
 * signal's number. */
enum { SIGNALLED = 128 };

/* ---- values ---- */

/* Append one word of a command line.  systemd expands "%" and "$" even between
 * quotes. */
static void print_word(struct buf *out, const char *word)
{
	buf_puts(out, "\"");
	for (const unsigned char *c = (const unsigned char *)word; *c != '\0';
	     c++) {
		if (*c == '%' || *c == '$')
			buf_printf(out, "%c%c", *c, *c);
		else if (*c < ' ' || *c > '~' || *c == '"' || *c == '\\')
			buf_printf(out, "\\x%02x", *c);
		else
			buf_append(out, c, 1);
	}
	buf_puts(out, "\"");
}

static void print_command(const struct service_spec *s, struct buf *out)
{
	/* A host program does not need "lifeboat-onhost host". */
	size_t first = s->kind == SERVICE_SPEC_HOST ? 2 : 0;

	buf_puts(out, "ExecStart=");
	for (size_t i = first; i < s->c.entrypoint.count; i++) {
		buf_puts(out, i > first ? " " : "");
		print_word(out, s->c.entrypoint.list[i]);
	}
	for (size_t i = 0; i < s->c.args.count; i++) {
		buf_puts(out, " ");
		print_word(out, s->c.args.list[i]);
	}
	buf_puts(out, "\n");
}

/* Return the length of the absolute path at the start of `text`. */
static size_t path_len(const char *text)
{
	return text[0] != '/' ? 0
	       : strspn(text, "abcdefghijklmnopqrstuvwxyz"
	                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@");
}

/* `bind` is "FROM:TO" or "FROM:TO:OPTIONS".  Sets *out_from to the length of
 * FROM, and *out_both to that of "FROM:TO". */
static int split_bind(const char *bind, int *out_from, int *out_both,
                      struct err *e)
{
	size_t from = path_len(bind);
	size_t to = from > 0 && bind[from] == ':' ? path_len(bind + from + 1)
	                                          : 0;

	*out_from = (int)from;
	*out_both = (int)(from + 1 + to);
	if (to > 0 && (bind[*out_both] == '\0' || bind[*out_both] == ':'))
		return 0;
	return err_set(e, ERR_REFUSED, "cannot mount '%.200s' in a systemd "
	               "service: a path may contain only letters, digits and "
	               "the characters /._-+@", bind);
}

/* ---- sections ---- */

static int print_dependencies(const struct service_spec *s, struct buf *out,
                              struct err *e)
{
	int from, both;

	buf_printf(out, "[Unit]\nDescription=Lifeboat service %s\n"
	           "StartLimitIntervalSec=0\n", s->c.name);
	if (s->c.host_network)
		buf_puts(out, "Wants=network-online.target\n"
		         "After=network-online.target remote-fs.target\n");
	for (size_t i = 0; i < s->c.binds.count; i++) {
		if (split_bind(s->c.binds.list[i], &from, &both, e) < 0)
			return -1;
		buf_printf(out, "RequiresMountsFor=%.*s\n", from,
		           s->c.binds.list[i]);
	}
	return 0;
}

static int print_mounts(const struct service_spec *s, struct buf *out,
                        struct err *e)
{
	const char *volume = s->c.volume;
	int from, both;

	buf_printf(out, "RootDirectory=" SERVICE_SPEC_DIR "/%s/"
	           SERVICE_SPEC_ROOT "\nMountAPIVFS=yes\n", s->c.name);
	for (size_t i = 0; i < s->c.binds.count; i++) {
		const char *bind = s->c.binds.list[i];

		if (split_bind(bind, &from, &both, e) < 0)
			return -1;
		/* A directory in /run may not exist after a reboot. */
		buf_printf(out, "Bind%sPaths=%s%.*s\n",
		           str_list_has(bind + both, ":,", "ro") ? "ReadOnly"
		           : "", str_has_prefix(bind, "/run/") ? "-" : "",
		           both, bind);
	}
	if (volume == NULL)
		return 0;
	if (volume[0] != '/' || volume[path_len(volume)] != '\0')
		return err_set(e, ERR_REFUSED, "invalid volume '%.200s'",
		               volume);
	buf_printf(out, "BindPaths=" SERVICE_SPEC_DIR "/%s/"
	           SERVICE_SPEC_VOLUMES "%s:%s\n", s->c.name, volume, volume);
	return 0;
}

/* Unlike Docker, systemd can skip the directories that a host lacks.  The
 * daemon of an earlier release needs the file at its usual path. */
static const char *resolver_mounts(const struct service_spec *s)
{
#define OPTIONAL(directory) " -" directory ":" HOST_DNS_ROOT directory
	for (size_t i = 0; i < s->c.binds.count; i++)
		if (strstr(s->c.binds.list[i], ":" HOST_DNS_ROOT "/") != NULL)
			return "-/etc/resolv.conf:" HOST_DNS_FALLBACK
			       OPTIONAL("/run/NetworkManager")
			       OPTIONAL("/run/resolvconf")
			       OPTIONAL("/run/netconfig");
#undef OPTIONAL
	return "-/etc/resolv.conf";
}

static void print_lifecycle(const struct service_spec *s, struct buf *out)
{
	/* The daemon reports when it is ready, so that a daemon that cannot
	 * start makes `systemctl start` fail.  It also outlives a task that
	 * runs out of memory. */
	if (s->kind == SERVICE_SPEC_DAEMON)
		buf_printf(out, "Type=notify\nTimeoutStartSec=300\n"
		           "WatchdogSec=60\nKillMode=mixed\n"
		           "OOMPolicy=continue\n"
		           "BindReadOnlyPaths=/run/systemd/notify %s "
		           "-/etc/hosts\n", resolver_mounts(s));
	else
		buf_puts(out, "Type=exec\n");
	if (s->c.runs)
		buf_puts(out, "Restart=always\nRestartSec=5\n");
	/* The script prints its result only when it changes, which may be
	 * longer ago than the journal reaches. */
	if (s->kind == SERVICE_SPEC_HOST)
		buf_printf(out, "StandardOutput=append:" SERVICE_SPEC_DIR "/%s/"
		           SERVICE_SPEC_STDOUT "\nStandardError=journal\n",
		           s->c.name);
}

static void print_limits(const struct service_spec *s, struct buf *out)
{
	/* A kubelet may limit system.slice.  Weights only count among
	 * siblings, so a low one must be next to the slice of the pods. */
	if (s->c.low_priority)
		buf_puts(out, "Slice=-.slice\nCPUWeight=10\nIOWeight=10\n");
	else
		buf_puts(out, "Slice=" DESIRED_SLICE "\n");
	if (!s->c.host_network)
		buf_puts(out, "PrivateNetwork=yes\n");
	/* Only ENOSYS makes the C library replace a call that is too new for
	 * systemd's list, such as clone3. */
	if (s->c.confined)
		buf_puts(out, "OOMScoreAdjust=500\nLimitCORE=0\n"
		         "CapabilityBoundingSet=CAP_DAC_OVERRIDE\n"
		         "NoNewPrivileges=yes\nPrivateDevices=yes\n"
		         "ProtectKernelTunables=yes\nProtectControlGroups=yes\n"
		         "SystemCallFilter=@system-service\n"
		         "SystemCallErrorNumber=ENOSYS\n");
}

int service_unit_print(const struct service_spec *s, struct buf *out,
                       struct err *e)
{
	if (service_spec_check_name(s->c.name, e) < 0)
		return -1;
	buf_puts(out, "# Generated from cluster.yml. 'lifeboat cluster up' "
	         "overwrites changes.\n");
	if (print_dependencies(s, out, e) < 0)
		return -1;
	buf_printf(out, "\n[Service]\nSyslogIdentifier=%s\n",
	           SERVICE_SPEC_ON_HOST(s->c.name));
	print_command(s, out);
	print_lifecycle(s, out);
	if (s->kind != SERVICE_SPEC_HOST && print_mounts(s, out, e) < 0)
		return -1;
	print_limits(s, out);
	if (s->c.runs)
		buf_puts(out, "\n[Install]\nWantedBy=multi-user.target\n");
	return buf_check(out, e);
}

/* ---- state ---- */

const char service_unit_properties[] =
	"--property=ActiveState,UnitFileState,Result,MainPID,ExecMainCode,"
	"ExecMainStatus,NRestarts";

/* Return the text after the line start `key`, or "" if there is none. */
static const char *property(const char *text, const char *key)
{
	while (text != NULL && !str_has_prefix(text, key)) {
		text = strchr(text, '\n');
		text = text == NULL ? NULL : text + 1;
	}
	return text == NULL ? "" : text + strlen(key);
}

static long number(const char *text, const char *key)
{
	return strtol(property(text, key), NULL, 10);
}

int service_unit_parse_state(const char *text, struct service_unit_state *out,
                             struct err *e)
{
	const char *active = property(text, "ActiveState=");
	long code = number(text, "ExecMainCode=");

	if (active[0] == '\0')
		return err_set(e, ERR_FORM, "systemctl reported no state");
	*out = (struct service_unit_state){
		.is = {
			.running = str_has_prefix(active, "active\n") ||
			           str_has_prefix(active, "reloading\n"),
			.out_of_memory = str_has_prefix(
				property(text, "Result="), "oom-kill\n"),
			.exit_code = number(text, "ExecMainStatus="),
			.restarts = (uint64_t)number(text, "NRestarts="),
		},
		.enabled = str_has_prefix(property(text, "UnitFileState="),
		                          "enabled\n"),
		.pid = number(text, "MainPID="),
	};
	if (code == CLD_KILLED || code == CLD_DUMPED)
		out->is.exit_code += SIGNALLED;
	return 0;
}
