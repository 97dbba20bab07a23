/* backup_flags.c - turn the options that locate backups into a locator. */
#include "cluster/backups/backup_flags.h"

#include "backup/archive/trust.h"
#include "backup/datadir/time_parse.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/certs/state_file.h"
#include "cluster/unmanaged/unmanaged.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/formats/yaml.h"

static const struct cli_opt opts[] = {
	{ .name = "config", CLI_PATH_FIELD(backup_flags, config), .letter = 'c',
	  .arg = "FILE", .topic = CLI_SOURCE,
	  .help = "snapshotd.yml that defines the snapshot directory and the "
	  "destinations (default $" LOCATION_CONFIG_ENV ", then "
	  LOCATION_CONFIG ")" },
	{ .name = "dir", CLI_PATH_FIELD(backup_flags, dir), .letter = 'd',
	  .arg = "DIR", .similar = "directory path", .topic = CLI_SOURCE,
	  .help = "read the backups in this directory" },
	{ .name = "destination", CLI_FIELD(backup_flags, destination),
	  .alias = "place", .arg = "DEST", .topic = CLI_SOURCE,
	  .help = "read the backups in this destination: a name from "
	  "snapshotd.yml, or a URL" },
	{ .name = "versions-at", CLI_FIELD(backup_flags, versions_at),
	  .arg = "TIME", .topic = CLI_SOURCE,
	  .help = "read a versioned S3 bucket as it was at this time, before "
	  "its objects were deleted or overwritten" },
	{ .name = "cluster", CLI_PATH_FIELD(backup_flags, cluster),
	  .arg = "FILE", .excludes = "dir destination ssh", .topic = CLI_SOURCE,
	  .help = "read the backups on the etcd hosts and in the S3 bucket of "
	  "this cluster.yml" },
	{ .name = "ssh", CLI_LIST_FIELD(backup_flags, ssh), .arg = "HOST,...",
	  .excludes = "dir destination", .topic = CLI_SOURCE,
	  .help = "read the backups on these etcd hosts, each as "
	  "[USER@]HOST[:PORT]" },
	{ .name = "accept-new-hosts", CLI_FIELD(backup_flags, accept_new_hosts),
	  .topic = CLI_SOURCE, .help = CLUSTER_FLAGS_NEW_HOSTS_HELP },
	{ .name = "identity", CLI_PATH_FIELD(backup_flags, identity),
	  .letter = 'i', .repeats = true, .arg = "FILE", .topic = CLI_KEYS,
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },
	{ .name = "signer", CLI_LIST_FIELD(backup_flags, signers),
	  .arg = "KEY,...", .topic = CLI_KEYS,
	  .help = "use only backups that one of these public keys has signed "
	  "(default: those in the --identity files and in snapshotd.yml); "
	  "files on the etcd hosts need no signature" },
	{ .name = "accept-unsigned", CLI_FIELD(backup_flags, accept_unsigned),
	  .topic = CLI_KEYS,
	  .help = "also use backups that no known signer has signed; anyone "
	  "who can write to their location could have made them" },
	{ .name = NULL },
};

/* For a command that reads only the locations from snapshotd.yml.  The locator
 * reports a file that cannot be read. */
static void trust_config(const struct backup_flags *f)
{
	const struct location_options o = { .config = f->config };
	AUTO(buf_close) struct buf signers = BUF_INIT(BUF_MAX_TEXT);
	struct trust_settings s = { .dir = LOCATION_DIR };
	AUTO_YAML struct yaml *file = NULL;
	struct err ignored = ERR_INIT;

	if (!f->legacy && f->cluster == NULL &&
	    location_read_config(&o, &file, &ignored) == 0 && file != NULL) {
		const struct yaml_node *root = yaml_root(file);

		location_read_signers(root, &signers);
		s.signing_key_file = location_setting(root, "signing_key_file");
		if (location_setting(root, "dir")[0] != '\0')
			s.dir = location_setting(root, "dir");
	}
	s.signers = signers.data;
	trust_set_settings(&s);
}

static void finish(struct cli *cli, void *values)
{
	struct backup_flags *f = values;

	f->legacy = cli->program->is_legacy;
	trust_set_options(&(struct trust_options){
		.chosen = f->signers, .identity = f->identity,
		.accepts_unsigned = f->accept_unsigned,
	});
	if (cli->target->file == NULL)
		trust_config(f);
}

const struct cli_group backup_flags_group = { opts, finish };

struct connection {
	struct session session;         /* must be first, for the hooks */
	struct proc cleaner;
	int cleaner_fd;
};

static void disconnect(void *arg)
{
	struct connection *c = arg;

	session_close(&c->session);
	proc_stop(&c->cleaner);
	if (c->cleaner_fd >= 0)
		(void)close(c->cleaner_fd);
	free(c);
}

/* A signal or a closed pipe may end a reading command at any point.  A child
 * process then removes the private directory of the SSH sockets. */
static int start_cleaner(struct connection *c, struct err *e)
{
	const char *const argv[] = {
		"/bin/sh", "-c", "read -r _; rm -rf -- \"$0\"",
		c->session.fleet.dir.path, NULL,
	};

	return proc_start_filter(&c->cleaner, argv, &c->cleaner_fd, e);
}

static int connect_hosts(struct session *s, const struct locator *l,
                         struct err *e)
{
	const struct backup_flags *f = l->arg;
	const struct fleet_options options = {
		.roles = CONFIG_ETCD, .stop = l->options.stop,
		.accept_new = f->accept_new_hosts,
	};

	s->store = f->store;
	s->events.quiet = l->quiet;
	if (f->ssh != NULL)
		return unmanaged_connect(s, f->ssh, &options, e);
	return session_open(s, backup_flags_cluster(l), &options, e);
}

static int add_hosts(const struct locator *l, struct backup_set *s,
                     struct err *e)
{
	struct connection *c = malloc(sizeof(*c));
	struct interrupt_scope signals;
	int rc;

	if (c == NULL)
		return err_nomem(e);
	*c = (struct connection){
		.session = SESSION_INIT, .cleaner = PROC_INIT, .cleaner_fd = -1,
	};
	s->hooks = (struct backup_set_hooks){ .close = disconnect, .arg = c };
	interrupt_scope_begin(&signals, l->options.stop);
	rc = connect_hosts(&c->session, l, e);
	if (rc == 0)
		rc = start_cleaner(c, e);
	if (interrupt_scope_end(&signals, rc, e) < 0)
		return -1;
	return cluster_backups_add(s, &c->session, e);
}

/* The signer also applies to a file or URL, which is read without the hosts. */
static int use_state(const char *file, struct err *e)
{
	AUTO(state_clear) struct state state = STATE_INIT;
	char path[STATE_FILE_PATH];

	if (state_file_read(file, &state, path, e) < 0)
		return -1;
	state_trust(&state);
	return 0;
}

struct locator backup_flags_locator(const struct backup_flags *f, bool quiet,
                                    notice_fn notice)
{
	const bool has_hosts = f->cluster != NULL || f->ssh != NULL;
	struct locator l = {
		.options = { .config = f->config, .stop = interrupt_flag() },
		.dir = f->dir, .destination = f->destination, .arg = f,
		.legacy = f->legacy, .quiet = quiet, .notice = notice,
		.accepts_loss = f->accept_loss,
	};
	struct err why = ERR_INIT;

	if (f->versions_at != NULL &&
	    time_parse(f->versions_at, clock_wall_ns() / CLOCK_MS,
	               &l.options.versions_at_ms, &l.invalid) < 0)
		(void)err_wrap(&l.invalid, "--versions-at");
	l.is_implicit = !has_hosts && f->dir == NULL &&
	                f->destination == NULL && f->versions_at == NULL;
	/* A lost state file has no signer, but a damaged one may have. */
	if (f->cluster != NULL && use_state(f->cluster, &why) < 0 &&
	    why.kind != ERR_MISSING)
		l.invalid = why;
	if (has_hosts ||
	    (l.is_implicit && !f->legacy && f->config == NULL &&
	     cluster_flags_has_default() && !location_has_dir(&l.options) &&
	     use_state(CLUSTER_FLAGS_FILE, &why) == 0))
		l.add_hosts = add_hosts;
	return l;
}

const char *backup_flags_cluster(const struct locator *l)
{
	const struct backup_flags *f = l->arg;

	if (l->is_implicit && l->hosts != NULL)
		return CLUSTER_FLAGS_FILE;
	return f->cluster;
}
