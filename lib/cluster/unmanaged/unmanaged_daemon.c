/* unmanaged_daemon.c - installs or queries the daemon on a host. */
#include "cluster/unmanaged/unmanaged_daemon.h"

#include "cluster/hosts/agent.h"
#include "cluster/hosts/transport_sudo.h"
#include "util/base/str.h"
#include "util/files/file.h"

/* On the agent's private tmpfs. */
#define REQUEST "etc/daemon-request"
/* In the bundle, by the agent's home directory and the bundle's digest. */
#define PROGRAM "%s/bundles/%s/launch/lifeboat"

/* The credentials travel in a file, because sudo may log the arguments. */
static int pack(const struct daemon_request *r, struct memtar *out,
                struct err *e)
{
	const struct tar_entry entry = { .mode = 0600 };
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);

	daemon_request_print(r, &text);
	if (buf_check(&text, e) < 0 ||
	    memtar_add(out, REQUEST, &entry, text.data, text.len, e) < 0)
		return -1;
	return memtar_finish(out, e);
}

/* `files`, which may be NULL, has the command's standard input. */
static int call(struct fleet_host *h, const struct strvec *words,
                const struct memtar *files, struct buf *output, struct err *e)
{
	const struct sudo_link *l = sudo_link_of(h);
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	/* A named program gets the time limit for a whole database. */
	struct agent o = {
		.program = "lifeboat-onhost", .files = files, .host_pid = true,
	};

	if (strvec_check(words, e) < 0 || sudo_install_bundle(h, false, e) < 0)
		return -1;
	strvec_add(&args, "host");
	if (files != NULL)
		strvec_add(&args, "--input=/" REQUEST);
	strvec_add(&args, PROGRAM, l->home, l->digest);
	strvec_add_all(&args, words);
	if (strvec_check(&args, e) < 0)
		return -1;
	o.args = (const char *const *)args.list;
	return agent_run(h, &o, output, e);
}

int unmanaged_daemon_call(struct fleet_host *h, const struct strvec *words,
                          struct buf *output, struct err *e)
{
	return call(h, words, NULL, output, e);
}

/* A recovery creates all files of the host, so it does not list them. */
static void report(const struct fleet_host *h, char *output, bool is_recovery,
                   const struct reporter *events,
                   struct unmanaged_daemon_etcd *etcd)
{
	const char *line, *rest;

	while ((line = strsep(&output, "\n")) != NULL) {
		rest = str_skip_prefix(line, DAEMON_REQUEST_CLUSTER);
		if (rest != NULL && etcd != NULL)
			etcd->cluster_id = strtoull(rest, NULL, 16);
		rest = strstr(line, DAEMON_REQUEST_MEMBERS);
		if (rest != NULL && etcd != NULL)
			etcd->members = strtoull(strrchr(rest, ' '), NULL, 10);
		if (events == NULL || line[0] == '\0')
			continue;
		rest = str_skip_prefix(line, "lifeboat: warning: ");
		if (rest != NULL)
			reporter_warn(events, h->node->address, "%s", rest);
		else if (!is_recovery || !str_has_prefix(line, "created "))
			reporter_change(events, h->node->address, "daemon",
			                line);
	}
}

void unmanaged_daemon_report(const struct fleet_host *h, char *output,
                             const struct reporter *events)
{
	report(h, output, false, events, NULL);
}

/* With `etcd`, this is a dry run. */
static int run(struct fleet_host *h, const struct daemon_request *r,
               const struct reporter *events,
               struct unmanaged_daemon_etcd *etcd, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO(memtar_clear) struct memtar files = MEMTAR_INIT;
	AUTO(strvec_clear) struct strvec words = STRVEC_INIT;
	int rc;

	strvec_add(&words, "daemon");
	strvec_add(&words, "install");
	strvec_add(&words, "--request");
	if (etcd != NULL)
		strvec_add(&words, "--dry-run");
	if (r->recipients.len > 0)
		strvec_add(&words, "--recipients=%s", r->recipients.data);
	strvec_add_all(&words, &r->options);
	if (strvec_check(&r->options, e) < 0 || pack(r, &files, e) < 0)
		return -1;
	rc = call(h, &words, &files, &output, e);
	report(h, output.data, r->recovery, events, etcd);
	return rc;
}

int unmanaged_daemon_install(struct fleet_host *h,
                             const struct daemon_request *r,
                             const struct reporter *events, struct err *e)
{
	return run(h, r, events, NULL, e);
}

int unmanaged_daemon_check(struct fleet_host *h, const struct daemon_request *r,
                           const struct reporter *events,
                           struct unmanaged_daemon_etcd *out, struct err *e)
{
	*out = (struct unmanaged_daemon_etcd){ .cluster_id = 0 };
	if (run(h, r, events, out, e) < 0)
		return -1;
	if (out->cluster_id != 0 && out->members != 0)
		return 0;
	(void)err_set(e, ERR_REMOTE, "etcd's cluster ID is missing");
	return agent_bad_response(h, e);
}

int unmanaged_daemon_ask(struct fleet_host *h, const char *command,
                         const char *option, struct json **out, struct err *e)
{
	const struct sudo_link *l = sudo_link_of(h);
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	struct err invalid = ERR_INIT;
	char program[PATH_MAX];
	const char *const args[] = { "host", program, command, option, NULL };
	const struct agent o = { .args = args, .host_pid = true };
	int rc;

	if (sudo_install_bundle(h, false, e) < 0)
		return -1;
	(void)snprintf(program, sizeof(program), PROGRAM, l->home, l->digest);
	rc = agent_run(h, &o, &output, e);
	/* The command reports a problem, and then fails. */
	if (json_parse_buf(out, &output, &invalid) == 0)
		return 0;
	if (rc < 0)
		return -1;
	*e = invalid;
	return agent_bad_response(h, e);
}
