/* cleanup.c - `restore cleanup`: delete the old etcd data that restores have
 * kept. */

#include "cluster/certs/state_file.h"
#include "cluster/session/cluster_flags.h"
#include "restore/cluster/recovery.h"

struct cleanup_flags {
	struct cluster_flags cluster;
	struct cluster_flags_ssh ssh;
	bool json;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(cluster_flags, cleanup_flags, cluster) },
	{ CLI_WITHOUT(cleanup_flags, cluster.accept_new_hosts) },
	{ CLI_GROUP(cluster_flags_ssh, cleanup_flags, ssh) },
	{ CLI_JSON(cleanup_flags) },
	{ .name = NULL },
};

struct cleanup {
	struct recovery *r;
	struct buf *output;               /* removed IDs, by host number */
};

/* The operator has asked for this deletion. An unfinished restore is exempt
 * even on hosts that have committed it, or they would seem rolled back. */
static int clean(struct fleet_host *h, void *arg, struct err *e)
{
	const struct cleanup *j = arg;
	const char *except = j->r->id[0] != '\0' ? j->r->id : "-";

	return recovery_swap(j->r, h, "clean", except, &j->output[h->number],
	                     e);
}

static int clean_all(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;
	struct cleanup j = {
		.r = r, .output = calloc(f->count + 1, sizeof(*j.output)),
	};
	size_t failed;

	if (j.output == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < f->count; i++)
		j.output[i].max = BUF_MAX_TEXT;
	if (r->id[0] != '\0')
		reporter_warn(&r->session.events, "restore", "'%s' is "
		              "unfinished, so its data is kept", r->id);
	failed = fleet_each(f, CONFIG_ETCD, clean, &j);
	for (size_t i = 0; i < f->count; i++) {
		char *next = j.output[i].data, *line;

		while ((line = strsep(&next, "\n")) != NULL)
			if (line[0] != '\0' && r->session.events.json)
				reporter_change(&r->session.events,
				                f->c->nodes[i].address, line,
				                "removed");
			else if (line[0] != '\0')
				(void)printf("%-15s  %s removed\n",
				             f->c->nodes[i].address, line);
		buf_close(&j.output[i]);
	}
	free(j.output);
	return failed == 0 ? 0 : fleet_failure(f, ~0U, e);
}

static int cmd_cleanup(struct cli *cli, struct err *e)
{
	const struct cleanup_flags *s = cli->options;
	const struct fleet_options o = { .changes = true };
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(recovery_clear) struct recovery r = RECOVERY_INIT;

	r.session.events.json = s->json;
	if (cluster_flags_check_ssh(cli, e) < 0)
		return -1;
	if (s->ssh.hosts != NULL) {
		if (unmanaged_open(&r.unmanaged, &r.session, s->ssh.hosts,
		                   s->ssh.lost, &o, e) < 0)
			return -1;
	} else if (state_file_lock(s->cluster.file, &lock, e) < 0 ||
	           session_open(&r.session, s->cluster.file, &o, e) < 0) {
		return -1;
	}
	if (recovery_inspect(&r, e) < 0)
		return -1;
	return clean_all(&r, e);
}

const struct cli_cmd restore_cmd_cleanup = {
	.name = "restore cleanup",
	.help = "delete the old data that restores have kept",
	.example = "lifeboat restore cleanup",
	.text = "A cluster restore keeps the data that it replaced on every "
	"host. This command deletes that data for all restores that have "
	"succeeded.",
	.opts = opts, .size = sizeof(struct cleanup_flags), .run = cmd_cleanup,
};
