/* run.c - `lifeboat daemon run`: startup, signals and the event loop. */
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/signalfd.h>

#include "snapshotd/cmd/commands.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/conf/settings.h"
#include "snapshotd/daemon/directory.h"
#include "snapshotd/daemon/once.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/version.h"
#include "util/cli/cli.h"
#include "util/files/fd.h"

/* A reload replaces the settings, so all options are stored in them. */
struct run_flags {
	struct settings settings;
};

static const struct cli_opt opts[] = {
	{ .name = "once", CLI_FIELD(run_flags, settings.once),
	  .help = "take, compare and copy one snapshot, prune and check the "
	  "destinations, and exit" },
	{ CLI_GROUP(settings, run_flags, settings) },
	{ .name = NULL },
};

/* The entries of the poll() array. */
enum { SIGNALS, HTTPD, CAPTURE_BEGUN, TASKS, FDS = TASKS + TASK_SLOTS };

/* Point the metrics and the log at the current settings. */
static int apply_settings(struct daemon *d, struct err *e)
{
	const struct settings *s = d->settings;

	wait_set_reporter(NULL);        /* the log contains only events */
	log_init(2, (enum log_level)s->log_level, s->log_format == 1);
	d->metrics.node = settings_node(s, d->hostname);
	d->metrics.dir = s->dir;
	d->metrics.cluster_name = s->cluster_name;
	d->metrics.configured = metrics_update_now();
	recipients_from_list(&d->metrics.recipients, s->recipients,
	                     s->signing_key_file);
	return schedule_allows_age(&d->snapshot.schedule,
	                           metrics_update_now().wall,
	                           &d->metrics.max_age_s, e);
}

/* A running snapshot survives a reload. */
static void stop_background_tasks(struct daemon *d)
{
	for (enum task_id id = 0; id < TASK_TYPES; id++)
		if (id != TASK_SNAPSHOT)
			task_stop(d, id);
}

static void reload(struct daemon *d)
{
	struct schedule schedule;
	struct err e = ERR_INIT;

	(void)notify_reloading(&d->notify, &e);
	stop_background_tasks(d);
	if (settings_reload(d->settings, &schedule, &e) < 0 ||
	    maintenance_window_init(&d->snapshot.window, d->settings, &e) < 0) {
		task_log_error(NULL, LOG_ERROR_LINE, "reload-failed", &e);
	} else {
		d->snapshot.schedule = schedule;
		if (apply_settings(d, &e) < 0)
			task_log_error(NULL, LOG_ERROR_LINE, "schedule", &e);
		log_say(LOG_INFO_LINE, "reloaded",
		        LOG_TEXT("dir", d->settings->dir));
		discovery_log(d->settings);
	}
	task_configure_all(d);
	directory_reread(d);
	(void)notify_ready(&d->notify, NULL, &e);
}

/* Return true if the daemon must exit. */
static bool handle_signal(struct daemon *d)
{
	struct signalfd_siginfo info;

	if (read(d->signals, &info, sizeof(info)) != (ssize_t)sizeof(info))
		return false;
	switch (info.ssi_signo) {
	case SIGHUP:
		reload(d);
		return false;
	case SIGUSR1:
		d->snapshot.requested = true;
		return false;
	default:
		log_say(LOG_INFO_LINE, "ending", LOG_TEXT("signal",
		        info.ssi_signo == SIGINT ? "SIGINT" : "SIGTERM"));
		return true;
	}
}

static void update_dns(struct daemon *d)
{
	struct err e = ERR_INIT;
	const bool failing = host_dns_update(&d->dns.host, &e) < 0;

	if (failing && !d->dns.failing)
		task_log_error(NULL, LOG_WARN_LINE, "dns-update-failed", &e);
	d->dns.failing = failing;
}

/* Start the due tasks, and return the timeout for poll(). */
static int start_tasks(struct daemon *d)
{
	int64_t ms = task_start_all(d, directory_watch(d));
	int httpd = d->httpd != NULL ? httpd_timeout_ms(d->httpd) : -1;

	if (d->notify.watchdog_ms > 0 && d->notify.watchdog_ms / 2 < ms)
		ms = d->notify.watchdog_ms / 2;
	return httpd >= 0 && httpd < ms ? httpd : (int)ms;
}

static void loop(struct daemon *d)
{
	struct pollfd fds[FDS] = {
		[SIGNALS] = { .fd = d->signals, .events = POLLIN },
		[HTTPD] = { .fd = d->httpd == NULL ? -1 : httpd_fd(d->httpd),
		            .events = POLLIN },
		[CAPTURE_BEGUN] = { .fd = d->capture.event, .events = POLLIN },
	};

	for (bool done = false; !done;) {
		int ms = start_tasks(d);
		eventfd_t count;

		task_poll_all(d, fds + TASKS);
		if (poll(fds, FDS, ms) < 0) {
			if (errno == EINTR)
				continue;
			return;
		}
		(void)notify_watchdog(&d->notify, &(struct err)ERR_INIT);
		update_dns(d);
		task_finish_all(d, fds + TASKS);
		if (fds[CAPTURE_BEGUN].revents != 0 &&
		    eventfd_read(d->capture.event, &count) == 0)
			directory_reread(d);
		/* A reload stops tasks, so collect their results first. */
		if (fds[SIGNALS].revents != 0)
			done = handle_signal(d);
		if (!done && discovery_has_changed(d->settings)) {
			reload(d);
			d->snapshot.requested |= d->settings->discovery.found;
		}
		if (d->httpd != NULL) {
			directory_refresh(d);
			metrics_update_refresh(&d->metrics);
			task_refresh_all(d);
			httpd_run(d->httpd);
		}
	}
}

/* ---- startup and shutdown ---- */

static int open_signals(struct daemon *d, struct err *e)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGHUP);
	(void)sigaddset(&set, SIGUSR1);
	if (sigprocmask(SIG_BLOCK, &set, NULL) < 0)
		return err_sys(e, "cannot block signals");
	d->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return d->signals < 0 ? err_sys(e, "cannot create a signalfd") : 0;
}

static int open_shared(struct daemon *d, struct err *e)
{
	d->shared = child_share(sizeof(*d->shared), e);
	if (d->shared == NULL)
		return -1;
	d->capture.first_ms = clock_monotonic_ms();
	d->shared->capture.safe_ms = d->capture.first_ms;
	d->capture.event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return d->capture.event < 0 ? err_sys(e, "cannot create an eventfd")
	                            : 0;
}

static void log_start(struct daemon *d)
{
	AUTO(buf_close) struct buf when = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;

	schedule_print(&d->snapshot.schedule, &when);
	log_say(LOG_INFO_LINE, "started", LOG_TEXT("version", LIFEBOAT_VERSION),
	        LOG_TEXT("dir", d->settings->dir),
	        LOG_TEXT("endpoints", d->settings->etcd.endpoints),
	        LOG_TEXT("schedule", buf_text(&when)),
	        LOG_TEXT("listen", d->httpd == NULL ? "off"
	                  : httpd_address(d->httpd)));
	if (notify_ready(&d->notify, "started", &e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "notify-failed", &e);
}

/* At boot, Docker or etcd's configuration may appear only later. */
static int discover(struct daemon *d, struct err *e)
{
	if (discovery_apply(d->settings, e) < 0) {
		if (!d->settings->discovery.pending)
			return -1;
		task_log_error(NULL, LOG_ERROR_LINE, "discovery-failed", e);
	}
	discovery_log(d->settings);
	return 0;
}

static int start(struct daemon *d, struct err *e)
{
	const struct settings *s = d->settings;

	if (settings_schedule(s, &d->snapshot.schedule, e) < 0 ||
	    apply_settings(d, e) < 0 || discover(d, e) < 0)
		return -1;
	update_dns(d);
	if (notify_open(&d->notify, e) < 0)
		task_log_error(NULL, LOG_WARN_LINE, "notify-failed", e);
	if (maintenance_window_init(&d->snapshot.window, s, e) < 0 ||
	    repository_lock(&d->lock, s->dir, REPOSITORY_DAEMON, e) < 0 ||
	    open_signals(d, e) < 0 || open_shared(d, e) < 0)
		return -1;
	d->metrics.now = d->metrics.started = metrics_update_now();
	if (!s->once && strcmp(s->listen, "off") != 0 &&
	    httpd_open(&d->httpd, s->listen, metrics_routes, &d->metrics,
	               e) < 0)
		return -1;
	task_init_all(d);
	task_configure_all(d);
	return directory_read(d, e);
}

static int cmd_run(struct cli *cli, struct err *e)
{
	struct daemon d = {
		.settings = cli->options, .metrics.grace_s = METRICS_GRACE_S,
		.lock = LOCK_INIT, .notify = NOTIFY_INIT,
		.signals = -1, .capture.event = -1,
		.snapshot.state = { .good = SCHEDULE_NEVER,
		                    .attempt = SCHEDULE_NEVER },
	};
	const int rc = start(&d, e);
	int exit_code = 0;

	if (rc == 0) {
		log_start(&d);
		if (d.settings->once)
			exit_code = once_run(&d);
		else
			loop(&d);
		(void)notify_stopping(&d.notify, e);
		task_stop(&d, TASK_SNAPSHOT);
		stop_background_tasks(&d);
		if (!d.settings->once)
			task_exit_all(&d);
		log_say(LOG_INFO_LINE, "ended", LOG_I64("pid", getpid()));
	}
	if (d.shared != NULL)
		(void)munmap(d.shared, sizeof(*d.shared));
	fd_close(&d.capture.event);
	httpd_close(d.httpd);
	notify_close(&d.notify);
	lock_drop(&d.lock);
	fd_close(&d.signals);
	return rc == 0 ? exit_code : -1;
}

const struct cli_cmd snapshotd_cmd_run = {
	.name = "daemon run",
	.help = "run the backup daemon",
	.example = "lifeboat daemon run --config /etc/lifeboat/snapshotd.yml",
	.text = "The daemon takes snapshots on a schedule, records the change "
	"log, copies both to the destinations, applies the retention rules "
	"after each verified snapshot, and serves metrics. It runs in the "
	"foreground.\n\n"
	"SIGTERM stops it cleanly, even during a snapshot. SIGHUP reloads the "
	"configuration. SIGUSR1 takes a snapshot immediately.\n\n"
	"--once is for cron and CronJobs. It records no change log, and the "
	"snapshot directory may be empty on every run. Set --node to a fixed "
	"name, and --cron or --interval to the job's schedule. The exit code "
	"is 1 if a step or the health check fails.",
	.opts = opts, .size = sizeof(struct run_flags), .file = &settings_file,
	.validate = check_daemon_settings, .run = cmd_run,
};
