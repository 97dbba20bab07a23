/* fetch.c - downloads a snapshot from the hosts or from a destination. */
#include "lifeboat/fetch.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/source/locator.h"
#include "backup/source/locator_download.h"
#include "backup/verify/verify.h"
#include "cluster/backups/changelog_hosts.h"
#include "restore/cluster/recovery.h"
#include "util/base/interrupt.h"
#include "util/base/units.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

/* ---- from the hosts ---- */

/* Warn of each unreachable etcd host, because it may have newer snapshots or
 * change logs than the hosts that responded. */
static void warn_of_hosts(const struct session *session, const char *what)
{
	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct fleet_host *h = &session->fleet.hosts[i];

		if ((h->node->roles & CONFIG_ETCD) != 0 &&
		    h->err.kind != ERR_NONE)
			(void)fprintf(stderr, "lifeboat: warning: the %s on "
			              "one host are unknown: %s\n", what,
			              h->err.text);
	}
}

static int download(struct recovery *r, const struct fetch_request *request,
                    struct err *e)
{
	struct err no_log = ERR_INIT;

	r->target = request->time;
	if (!request->with_changes || pitr_is_asked(&r->target) ||
	    strcmp(request->name, CATALOG_LATEST) != 0)
		return recovery_source_fetch(r, request->name, e);
	r->target.at = CATALOG_LATEST;
	if (recovery_source_fetch(r, request->name, &no_log) == 0)
		return 0;
	*e = no_log;
	if (no_log.kind != ERR_MISSING || r->target.timeline != NULL)
		return -1;
	r->target.at = NULL;
	if (recovery_source_fetch(r, request->name, e) < 0)
		return -1;
	(void)fprintf(stderr, "lifeboat: no change log was found on the hosts; "
	              "using the newest snapshot\n");
	return 0;
}

/* A connection to the etcd hosts, and what has been read through it. */
struct connection {
	const struct fetch_request *request;
	struct recovery r;
	struct snapshots all;
	struct catalog snapshots;
	struct store *logs;
	struct backups_hosts hosts;
	size_t failed;                  /* hosts, at the last listing */
	int fds[2];                     /* see struct backups_hosts */
	_Bool in_bucket;                /* `hosts` describes the S3 bucket */
	_Bool closed;
};
#define CONNECTION_INIT(wanted) { .request = (wanted), .r = RECOVERY_INIT, \
	.all = SNAPSHOTS_INIT, .snapshots = CATALOG_INIT, .fds = { -1, -1 } }

static int open_connection(struct connection *c, struct err *e)
{
	const struct fleet_options options = {
		.roles = CONFIG_ETCD, .stop = interrupt_by_signal(),
		.accept_new = c->request->accept_new_hosts,
	};

	/* Use the mode of a restore drill, which changes nothing on the hosts
	 * and tolerates unreachable ones. */
	c->r.command = RECOVERY_DRILL;
	c->r.hosts_only = 1;
	c->r.identity = c->request->identity;
	c->r.session.events.quiet = c->request->quiet;
	return session_open(&c->r.session, c->request->cluster, &options, e);
}

static void forget_listing(struct connection *c)
{
	store_close(c->logs);
	c->logs = NULL;
	catalog_clear(&c->snapshots);
	snapshots_clear(&c->all);
}

static void close_connection(void *arg)
{
	struct connection *c = arg;

	if (c->closed)
		return;
	c->closed = 1;
	forget_listing(c);
	recovery_clear(&c->r);
	/* Restore the default handlers, so that Ctrl-C stops the backend
	 * command that runs next even if it never checks the interrupt flag. */
	(void)signal(SIGINT, SIG_DFL);
	(void)signal(SIGTERM, SIG_DFL);
}

int fetch_from_hosts(const struct fetch_request *request, int *out_fd,
                     struct err *e)
{
	struct connection c = CONNECTION_INIT(request);
	int rc = open_connection(&c, e);

	if (rc == 0) {
		rc = download(&c.r, request, e);
		warn_of_hosts(&c.r.session, "snapshots");
	}
	if (rc == 0)
		rc = file_open(c.r.path, out_fd, e);
	close_connection(&c);
	return rc < 0 ? -1 : interrupt_check(e);
}

_Bool fetch_has_snapshot(const struct fetch_request *request)
{
	struct connection c = CONNECTION_INIT(request);
	const struct snapshots_one *named;
	struct err ignored = ERR_INIT;
	const _Bool found =
		open_connection(&c, &ignored) == 0 &&
		snapshots_read(&c.all, &c.r.session, &ignored) == 0 &&
		snapshots_search(&c.all, &c.r.session, request->name, &named,
		                 &ignored) == 0;

	close_connection(&c);
	return found;
}

/* `log --follow` lists the backups repeatedly, so warn only of a change. */
static void warn_of_new_failures(struct connection *c)
{
	const struct fleet *fleet = &c->r.session.fleet;
	size_t failed = 0;

	for (size_t i = 0; i < fleet->count; i++)
		failed += fleet->hosts[i].err.kind != ERR_NONE;
	if (failed > c->failed)
		warn_of_hosts(&c->r.session, "change logs");
	c->failed = failed;
}

/* Read the change logs from the etcd hosts if they have any, and otherwise from
 * the S3 bucket. If neither has data, an unreachable host is an error, because
 * it may have a change log. */
static int choose_logs(struct connection *c, struct err *e)
{
	struct store_list files = STORE_LIST_INIT;
	const _Bool was_in_bucket = c->in_bucket;
	struct session *session = &c->r.session;
	size_t count;

	if (store_list(c->logs, &files, e) < 0)
		return -1;
	count = files.count;
	store_list_clear(&files);
	if (count == 0 && c->all.store == NULL)
		snapshots_add_store(&c->all, session);
	c->in_bucket = count == 0 && c->all.stored.count > 0;
	c->hosts.logs = c->in_bucket ? c->all.store : c->logs;
	c->hosts.snapshots = c->in_bucket ? &c->all.stored : &c->snapshots;
	if (count == 0 && !c->in_bucket)
		return fleet_failure(&session->fleet, CONFIG_ETCD, e);
	warn_of_new_failures(c);
	if (c->in_bucket && !was_in_bucket)
		(void)fprintf(stderr, "lifeboat: no change log was found on "
		              "the hosts; reading %s\n", c->all.address);
	return 0;
}

/* Set the change logs and snapshots of `c->hosts`. */
static int list_backups(struct connection *c, const char *name, struct err *e)
{
	struct session *session = &c->r.session;
	const struct snapshots_one *named;

	if (snapshots_read(&c->all, session, e) < 0)
		return -1;
	/* The snapshot name does not affect which changes are shown, but an
	 * unknown name is an error, as it is with a local snapshot
	 * directory. */
	if (strcmp(name, CATALOG_LATEST) != 0 &&
	    snapshots_search(&c->all, session, name, &named, e) < 0)
		return -1;
	if (changelog_hosts_open(&c->logs, &c->snapshots, session, &c->all,
	                         e) < 0 || interrupt_check(e) < 0)
		return -1;
	return choose_logs(c, e);
}

static int list_again(void *arg, struct err *e)
{
	struct connection *c = arg;

	forget_listing(c);
	fleet_clear_errors(&c->r.session.fleet);
	return list_backups(c, CATALOG_LATEST, e);
}

static void close_fd(int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
	*fd = -1;
}

static int download_state(void *arg, const char *name,
                          const struct pitr *target, const char **out_label,
                          struct err *e)
{
	const struct fetch_request request = {
		.name = name, .time = *target, .with_changes = 1,
	};
	struct connection *c = arg;
	int *fd = &c->fds[c->fds[0] >= 0], rc;

	close_fd(fd);
	rc = download(&c->r, &request, e);
	if (rc == 0)
		rc = file_open(c->r.path, fd, e);
	atomic_file_close(&c->r.stage);
	close_fd(&c->r.file);
	if (rc == 0)
		*out_label = locator_download_add(name, *fd);
	return rc;
}

int fetch_backups(const struct fetch_request *request,
                  int (*use)(void *arg, const struct backups_hosts *hosts),
                  void *arg, struct err *e)
{
	struct connection c = CONNECTION_INIT(request);
	int rc = open_connection(&c, e);

	c.hosts = (struct backups_hosts){
		.download = download_state, .refresh = list_again,
		.disconnect = close_connection, .arg = &c,
	};
	if (rc == 0)
		rc = list_backups(&c, request->name, e);
	if (rc == 0)
		rc = use(arg, &c.hosts);
	close_connection(&c);
	close_fd(&c.fds[0]);
	close_fd(&c.fds[1]);
	return rc;
}

/* ---- from a destination ---- */

static int copy(int fd, struct atomic_file *to, struct err *e)
{
	char block[1 << 16];
	off_t offset = 0;

	for (;;) {
		ssize_t n = pread(fd, block, sizeof(block), offset);

		if (interrupt_check(e) < 0)
			return -1;
		if (n == 0)
			return atomic_file_sync(to, e);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, "cannot read the snapshot");
		if (atomic_file_write(to, block, (size_t)n, e) < 0)
			return -1;
		offset += n;
	}
}

static int verify_copy(const struct atomic_file *file, const char *name,
                       struct err *e)
{
	struct verify_report report = VERIFY_REPORT_INIT;
	const struct verify_options options = {
		.spill_dir = tempfile_dir(), .stop = interrupt_flag(),
	};
	int rc = verify_file(file->fd, &options, &report, e);

	if (rc == 0 && !report.ok)
		rc = err_set(e, ERR_CORRUPT, "snapshot '%s' is %s; no file was "
		             "written", name, verdict_word(report.verdict));
	verify_clear(&report);
	return rc;
}

static void output_path(const char *output, const char *name,
                        char out[PATH_MAX])
{
	struct stat st;

	if (output == NULL)
		(void)snprintf(out, PATH_MAX, "%s", name);
	else if (stat(output, &st) == 0 && S_ISDIR(st.st_mode))
		(void)snprintf(out, PATH_MAX, "%s/%s", output, name);
	else
		(void)snprintf(out, PATH_MAX, "%s", output);
}

int fetch_snapshot(const char *text, const char *output, struct err *e)
{
	char name[STORE_NAME_MAX + 1], path[PATH_MAX], size[UNITS_TEXT];
	struct atomic_file to = ATOMIC_FILE_INIT;
	struct store *store = NULL;
	int fd = -1, rc = -1;

	if (locator_open(&store, text, name, interrupt_by_signal(), e) < 0 ||
	    store_open(store, name, &fd, e) < 0)
		goto out;
	output_path(output, name, path);
	if (atomic_file_open_path(&to, path, 0600, e) < 0 ||
	    copy(fd, &to, e) < 0 || verify_copy(&to, name, e) < 0 ||
	    atomic_file_publish_as(&to, to.name, e) < 0)
		goto out;
	units_format_bytes(to.size, size);
	(void)printf("%s: %s\n", path, size);
	rc = 0;
out:
	atomic_file_close(&to);
	if (fd >= 0)
		(void)close(fd);
	store_close(store);
	return rc;
}
