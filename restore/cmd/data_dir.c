/* data_dir.c - `restore data-dir`: create an etcd data directory from a
 * snapshot. */
#include <grp.h>
#include <pwd.h>

#include "backup/datadir/data_dir.h"
#include "restore/cmd/data_dir_report.h"
#include "restore/cmd/data_dir_steps.h"
#include "restore/conf/print_notice.h"
#include "restore/conf/rewrite_flags.h"
#include "restore/objects/local_keys.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"

struct data_dir_flags {
	struct rewrite_flags rewrite;
	char *data_dir, *wal_dir, *name, *initial_cluster;
	char *initial_cluster_token, *initial_advertise_peer_urls;
	char *server_version, *owner, *fork;
	uint64_t quota_backend_bytes, status_hash;
	bool disable_auth, verbose;
};

static const struct cli_opt opts[] = {
	{ .name = "data-dir", CLI_PATH_FIELD(data_dir_flags, data_dir),
	  .arg = "DIR",
	  .help = "data directory to create; it must not exist or must be "
	  "empty, in which case it keeps its owner and mode" },
	{ .name = "wal-dir", CLI_PATH_FIELD(data_dir_flags, wal_dir),
	  .arg = "DIR",
	  .help = "write the WAL here instead of into the data directory; etcd "
	  "needs the same option" },
	{ .name = "name", CLI_FIELD(data_dir_flags, name), .dflt = "default",
	  .arg = "NAME", .help = "name of this etcd member" },
	{ .name = "initial-cluster", CLI_FIELD(data_dir_flags, initial_cluster),
	  .dflt = "default=http://localhost:2380", .arg = "NAME=URL,...",
	  .help = "all members of the restored cluster; must be the same on "
	  "every member" },
	{ .name = "initial-cluster-token",
	  CLI_FIELD(data_dir_flags, initial_cluster_token), .arg = "TEXT",
	  .help = "token that distinguishes the restored cluster from earlier "
	  "ones; must be the same on every member; by default, it is derived "
	  "from the snapshot and --safe-revision, or random for a single "
	  "member" },
	{ .name = "initial-advertise-peer-urls",
	  CLI_FIELD(data_dir_flags, initial_advertise_peer_urls),
	  .dflt = "http://localhost:2380", .arg = "URL,...",
	  .help = "peer URLs of this member, as given in --initial-cluster" },
	{ .name = "server-version", CLI_FIELD(data_dir_flags, server_version),
	  .arg = "X.Y",
	  .help = "version of the etcd that will use the data; warns if the "
	  "snapshot is from a later version" },
	{ .name = "quota-backend-bytes",
	  CLI_SIZE_FIELD(data_dir_flags, quota_backend_bytes), .dflt = "2GiB",
	  .arg = "SIZE", .min = 1, .max = INT64_MAX,
	  .help = "quota of the etcd that will use the data; warns if the "
	  "database is larger, because etcd would refuse writes" },
	{ .name = "owner", CLI_FIELD(data_dir_flags, owner),
	  .arg = "USER:GROUP",
	  .help = "owner of the created files, by name or ID; if root restores "
	  "into an empty directory, the default is that directory's owner" },
	{ .name = "status-hash", CLI_FIELD(data_dir_flags, status_hash),
	  .max = UINT32_MAX, .hidden = true, .arg = "N", .unlisted = true,
	  .help = "check this status hash instead of the digest" },
	{ .name = "fork", CLI_FIELD(data_dir_flags, fork), .hidden = true,
	  .arg = "JSON", .unlisted = true,
	  .help = "the cause and the parent to record" },
	{ .name = "disable-auth", CLI_FIELD(data_dir_flags, disable_auth),
	  .hidden = true, .unlisted = true,
	  .help = "disable etcd's authentication, for a drill" },
	{ CLI_GROUP(rewrite_flags, data_dir_flags, rewrite) },
	{ CLI_VERBOSE(data_dir_flags) },
	{ .name = NULL },
};

enum { OWNER_NAME_MAX = 255 };

/* Parse a numeric UID or GID. UINT32_MAX is invalid: chown() treats it as "no
 * change". */
static bool read_id(const char *text, uint32_t *out)
{
	uint64_t v = 0;
	const char *p = text;

	while (*p >= '0' && *p <= '9' && v < UINT32_MAX)
		v = v * 10 + (uint64_t)(*p++ - '0');
	if (p == text || *p != '\0' || v >= UINT32_MAX)
		return false;
	*out = (uint32_t)v;
	return true;
}

static int read_owner(const char *text, struct data_dir_options *o,
                      struct err *e)
{
	char user[OWNER_NAME_MAX + 1];
	const struct passwd *p;
	const struct group *g;
	const char *colon;

	if (text == NULL)
		return 0;
	colon = strchr(text, ':');
	if (colon == NULL || colon == text || colon[1] == '\0' ||
	    colon - text > OWNER_NAME_MAX)
		return err_set(e, ERR_USAGE,
		               "--owner must be USER:GROUP, not '%s'", text);
	(void)snprintf(user, sizeof(user), "%.*s", (int)(colon - text), text);
	if (!read_id(user, &o->uid)) {
		p = getpwnam(user);
		if (p == NULL)
			return err_set(e, ERR_USAGE,
			               "--owner: unknown user '%s'", user);
		o->uid = p->pw_uid;
	}
	if (!read_id(colon + 1, &o->gid)) {
		g = getgrnam(colon + 1);
		if (g == NULL)
			return err_set(e, ERR_USAGE, "--owner: unknown group "
			               "'%s'", colon + 1);
		o->gid = g->gr_gid;
	}
	o->has_owner = true;
	return 0;
}

static int check_keys(const void *flags, const struct keyspace *v,
                      struct buf *warnings, struct err *e)
{
	return local_keys_check(flags, NULL, v, warnings, e);
}

static int read_flags(const struct data_dir_flags *s,
                      struct data_dir_options *o, struct err *e)
{
	*o = (struct data_dir_options){
		.identity = s->rewrite.backups.identity,
		.target = s->rewrite.target,
		.notice = print_notice,
		.data_dir = s->data_dir,
		.wal_dir = s->wal_dir,
		.name = s->name,
		.initial_cluster = s->initial_cluster,
		.token = s->initial_cluster_token,
		.peer_urls = s->initial_advertise_peer_urls,
		.server_version = s->server_version,
		.bump_revision = s->rewrite.bump_revision,
		.safe_revision = s->rewrite.safe_revision,
		.quota_bytes = s->quota_backend_bytes,
		.mark_compacted = s->rewrite.mark_compacted,
		.compact = s->rewrite.compact,
		.clear_alarms = s->rewrite.clear_alarms,
		.disable_auth = s->disable_auth,
		.skip_hash_check = s->rewrite.skip_hash_check,
		.status_hash = (uint32_t)s->status_hash,
		.fork = timeline_fork_parse(s->fork),
		/* A cluster restore passes the hash, and checks the keys. */
		.check = s->status_hash == 0 ? check_keys : NULL,
		.arg = &s->rewrite,
		.check_always = s->rewrite.encryption_config != NULL,
	};
	if (s->data_dir == NULL)
		return err_set(e, ERR_USAGE, "--data-dir is required");
	return read_owner(s->owner, o, e);
}

static int print(const struct cli *cli, const struct data_dir_options *o,
                 const struct data_dir_report *r, struct err *e)
{
	const struct data_dir_flags *s = cli->options;
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_TEXT);

	if (s->rewrite.json)
		data_dir_report_json(o, r, &b);
	else if (s->verbose || cli->program->is_legacy)
		data_dir_report_text(o, r, &b);
	else
		data_dir_report_brief(o, r, &b);
	if (buf_check(&b, e) < 0)
		return -1;
	if (fwrite(b.data, 1, b.len, stdout) != b.len || fflush(stdout) != 0)
		return err_sys(e, "cannot write the result");
	return 0;
}

static bool has_member(const char *dir)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/member", dir);
	return access(path, F_OK) == 0;
}

/* This hint is not part of the error, which might truncate its commands. */
static void hint_move_aside(const struct data_dir_flags *s)
{
	const char *const dirs[] = { s->data_dir, s->wal_dir, NULL };
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_TEXT);
	char path[PATH_MAX];

	buf_puts(&b, "hint: the directory contains etcd data: stop etcd, then "
	         "move the data aside:");
	for (size_t i = 0; dirs[i] != NULL; i++) {
		if (realpath(dirs[i], path) == NULL)
			continue;       /* there is nothing to move */
		buf_puts(&b, "\n  ");
		data_dir_steps_move_aside(path, &b);
	}
	if (!b.failed)
		print_notice(b.data);
}

static int cmd_data_dir(struct cli *cli, struct err *e)
{
	const struct data_dir_flags *s = cli->options;
	struct data_dir_options o;
	struct data_dir_report r = DATA_DIR_REPORT_INIT;
	struct locator l = backup_flags_locator(&s->rewrite.backups,
	                                        s->rewrite.quiet, print_notice);
	int rc = read_flags(s, &o, e);

	(void)interrupt_by_signal();
	if (s->rewrite.quiet)
		progress_disable();
	if (rc == 0)
		rc = locator_find(&l, cli->args[0], &o.backup, e);
	if (rc == 0)
		rc = data_dir_make(&o, &r, e);
	locator_close(&l);
	data_dir_report_warnings(&r.warnings);
	if (rc == 0 && (s->rewrite.json || !s->rewrite.quiet))
		rc = print(cli, &o, &r, e);
	data_dir_report_close(&r);
	rc = rc == 0 ? 0 : cli_fail(e);
	if (rc != 0 && e->kind == ERR_REFUSED && has_member(s->data_dir))
		hint_move_aside(s);
	interrupt_end();
	return rc;
}

const struct cli_cmd restore_cmd_data_dir = {
	.name = "restore data-dir", .args = "[SNAPSHOT]", .max_args = 1,
	.help = "create an etcd data directory from a snapshot",
	.example = "lifeboat restore data-dir latest --data-dir "
	"/var/lib/etcd-restored \\\n"
	"    --safe-revision now",
	.text = "SNAPSHOT is a Lifeboat archive, an RKE zip file, a database "
	"from 'etcdctl snapshot save', or a copy of member/snap/db from a "
	"stopped member. It is verified first. The directory gets its final "
	"name only when it is complete, and the next run cleans up after an "
	"interrupted one.\n\n"
	"With several members, the cluster ID depends on the data, so members "
	"that were restored from different data cannot form a cluster.",
	.opts = opts, .size = sizeof(struct data_dir_flags),
	.run = cmd_data_dir,
};
