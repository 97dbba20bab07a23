/* host_probe.c - runs share/hosts/probe.sh and parses its output. */
#include "cluster/hosts/host_probe.h"

#include "cluster/hosts/ssh_exec.h"
#include "util/base/clock.h"
#include "util/base/embed.h"

EMBED_FILE(probe_script, "share/hosts/probe.sh");

enum { NS_DIGITS = 9, SECONDS_DIGITS = 10 };

static int64_t parse_time(const char *text)
{
	static const char digits[] = "0123456789";
	const char *fraction = text + SECONDS_DIGITS + 1;

	if (strspn(text, digits) != SECONDS_DIGITS || text[0] > '8' ||
	    text[SECONDS_DIGITS] != '.' ||
	    strspn(fraction, digits) != NS_DIGITS)
		return 0;
	return strtoll(text, NULL, 10) * CLOCK_NS + strtoll(fraction, NULL, 10);
}

int host_probe_run(const struct fleet_host *h, struct host_probe *out,
                   struct err *e)
{
	static const char *const shell[] = { "/bin/sh", "-s", NULL };
	/* The script changes nothing, so it may outlive the session. */
	AUTO(ssh_exec_close) struct ssh_exec x = SSH_EXEC_INIT;
	char line[128], docker[2], services[2], uid[16], now[32];

	if (ssh_exec_start(&x, h, shell, WAIT_SSH, e) < 0 ||
	    ssh_exec_write(&x, probe_script, strlen(probe_script), e) < 0)
		return -1;
	ssh_exec_end_input(&x);
	if (ssh_exec_expect(&x, "lifeboat-probe", line, sizeof(line), e) < 0)
		return -1;
	if (sscanf(line, " %1[01] %1[01] %15[0-9] %31s %31s", docker, services,
	           uid, out->architecture, now) != 5)
		return err_set(e, ERR_REMOTE, "%s: unexpected response from "
		               "the host's shell: '%s'", h->node->address,
		               line);
	out->has_docker = docker[0] == '1';
	out->has_services = services[0] == '1';
	out->is_root = strcmp(uid, "0") == 0;
	out->now_ns = parse_time(now);
	return 0;
}
