/* settings.c - reloads the settings and derives other options from them. */
#include "snapshotd/conf/settings.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "snapshotd/conf/discovery.h"
#include "util/cli/cli_value.h"
#include "util/files/file.h"

volatile sig_atomic_t settings_stop;

/* Refuse a reload that changes `dir` or `listen`: the daemon holds a lock in
 * that directory, and monitoring depends on that address. */
static int check_fixed(const struct settings *s, const struct settings *fresh,
                       struct err *e)
{
	if (strcmp(s->dir, fresh->dir) == 0 &&
	    strcmp(s->listen, fresh->listen) == 0)
		return 0;
	return err_set(e, ERR_REFUSED, "changing 'dir' or 'listen' requires a "
	               "restart");
}

int settings_reload(struct settings *s, struct schedule *schedule,
                    struct err *e)
{
	struct settings fresh, old = *s;

	if (cli_load(s->cli, &fresh, e) < 0 || check_fixed(s, &fresh, e) < 0 ||
	    discovery_apply(&fresh, e) < 0 ||
	    settings_schedule(&fresh, schedule, e) < 0) {
		cli_unload(s->cli, &fresh);
		return -1;
	}
	*s = fresh;
	cli_unload(s->cli, &old);
	return 0;
}

int settings_schedule(const struct settings *s, struct schedule *out,
                      struct err *e)
{
	int64_t every_s = s->interval_hours != 0
	                  ? (int64_t)s->interval_hours * 3600
	                  : s->interval_ms / 1000;
	char node[256];

	*out = (struct schedule)SCHEDULE_INIT;
	out->retries = (int)s->retries;
	if (s->cron != NULL ? schedule_cron(out, s->cron, s->timezone, e) < 0
	                    : schedule_every(out, every_s, e) < 0)
		return -1;
	schedule_spread(out, settings_node(s, node), s->jitter_ms / 1000);
	return 0;
}

const char *settings_node(const struct settings *s, char out[256])
{
	if (s->node != NULL && s->node[0] != '\0')
		return s->node;
	out[0] = '\0';
	(void)gethostname(out, 255);
	out[255] = '\0';
	return out;
}

enum settings_node_files settings_node_files(const struct settings *s)
{
	static const char *const words[] = { "auto", "off", "on", "plaintext" };
	enum settings_node_files mode = SETTINGS_NODE_FILES_AUTO;

	while (s->node_files != NULL && mode < SETTINGS_NODE_FILES_INVALID &&
	       strcmp(s->node_files, words[mode]) != 0)
		mode++;
	return mode;
}

struct disk_space_rule settings_space_rule(const struct settings *s,
                                           uint64_t db_bytes)
{
	const struct settings_discovery *d = &s->discovery;

	return (struct disk_space_rule){
		.automatic = s->reserve_bytes == CLI_VALUE_AUTO,
		.bytes = s->reserve_bytes,
		.host_root = distro_root(s->host_root),
		.data_dir = d->found ? d->etcd.data_dir : NULL,
		.wal_dir = d->found ? d->etcd.wal_dir : NULL,
		.db_bytes = db_bytes,
	};
}

/* Levels above 9 would take noticeable CPU time away from etcd. */
static int zstd_level(int compression)
{
	static const int levels[] = { -3, 1, 3, 9 };

	return levels[compression];
}

void settings_take(const struct settings *s, const char *node,
                   const char *password, struct take_options *out)
{
	*out = (struct take_options){
		.etcd = etcd_flags_options(&s->etcd, password),
		.dir = s->dir,
		.name = s->name,
		.node = node,
		.format = s->format == 0 ? TAKE_ARCHIVE : TAKE_RKE_ZIP,
		.level = zstd_level(s->compression),
		.recipients = s->recipients,
		.allow_lower_revision =
			s->allow_lower_revision || s->accept_reset,
		.without_leader = s->without_leader,
		.full_compare = s->full_compare,
		.new_cluster = s->new_cluster || s->accept_reset,
		.config_file = s->cluster_config,
		.state_file = s->cluster_state,
		.space = settings_space_rule(s, 0),
		.one_thread = s->low_priority,
	};
	out->etcd.peer_ca_file = s->peer_cacert;
	out->etcd.peer_cert_file = s->peer_cert;
	out->etcd.peer_key_file = s->peer_key;
	out->etcd.connect_ms = (unsigned)s->connect_timeout_ms;
	out->etcd.call_ms = (unsigned)s->call_timeout_ms;
	out->etcd.slow_ms = (unsigned)s->slow_timeout_ms;
	out->etcd.idle_ms = (unsigned)s->idle_timeout_ms;
	out->etcd.stop = &settings_stop;
}

struct etcd_client *settings_connect(const struct settings *s, struct err *e)
{
	struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct etcd_client *c = NULL;
	struct take_options o;

	if (etcd_flags_password(&s->etcd, &password, e) == 0) {
		settings_take(s, "", password.data, &o);
		c = etcd_client_new(&o.etcd, e);
	}
	file_wipe(&password);
	return c;
}
