/* backup_flags.c - turn the options that locate backups into a locator. */
#include "cluster/backups/backup_flags.h"

#include <stdlib.h>
#include <unistd.h>

#include "backup/datadir/time_parse.h"
#include "cluster/backups/changelog_hosts.h"
#include "cluster/certs/state_file.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"

struct connection {
	struct session session;
	struct snapshots all;
};

static void disconnect(void *arg)
{
	struct connection *c = arg;

	snapshots_clear(&c->all);
	session_close(&c->session);
	free(c);
	/* The rest of the command may never check the interrupt flag. */
	(void)signal(SIGINT, SIG_DFL);
	(void)signal(SIGTERM, SIG_DFL);
}

static int add_hosts(const struct locator *l, struct backup_set *s,
                     struct err *e)
{
	const struct backup_flags *f = l->arg;
	const struct fleet_options options = {
		.roles = CONFIG_ETCD, .stop = interrupt_by_signal(),
		.accept_new = f->accept_new_hosts,
	};
	struct connection *c = malloc(sizeof(*c));
	struct backup_set_member *m;

	if (c == NULL)
		return err_nomem(e);
	*c = (struct connection){ .session = SESSION_INIT };
	c->session.store = f->store;
	c->session.events.quiet = l->quiet;
	s->hooks = (struct backup_set_hooks){ .close = disconnect, .arg = c };
	if (session_open(&c->session, backup_flags_cluster(l), &options,
	                 e) < 0 ||
	    snapshots_read(&c->all, &c->session, e) < 0 ||
	    (m = backup_set_add(s, "hosts:", e)) == NULL)
		return -1;
	m->read_catalog = changelog_hosts_catalog;
	if (changelog_hosts_open(&m->store, &c->session, &c->all, e) < 0)
		return -1;
	return backup_set_list(s, e);
}

static _Bool has_cluster_state(void)
{
	struct state state = STATE_INIT;
	struct err ignored = ERR_INIT;  /* --cluster reports it */
	char path[STATE_FILE_PATH];
	const int rc = state_file_read(BACKUP_FLAGS_CLUSTER, &state, path,
	                               &ignored);

	state_clear(&state);
	return rc == 0;
}

struct locator backup_flags_locator(const struct backup_flags *f, _Bool quiet,
                                    notice_fn notice)
{
	const _Bool has_hosts = f->cluster != NULL || f->ssh != NULL;
	struct locator l = {
		.options = { .config = f->config, .stop = interrupt_flag() },
		.dir = f->dir, .destination = f->destination, .arg = f,
		.legacy = f->legacy, .quiet = quiet, .notice = notice,
	};

	if (f->versions_at != NULL &&
	    time_parse(f->versions_at, clock_wall_ns() / CLOCK_MS,
	               &l.options.versions_at_ms, &l.invalid) < 0)
		(void)err_wrap(&l.invalid, "--versions-at");
	l.is_implicit = !has_hosts && f->dir == NULL &&
	                f->destination == NULL && f->versions_at == NULL;
	if (has_hosts ||
	    (l.is_implicit && !f->legacy && f->config == NULL &&
	     access(BACKUP_FLAGS_CLUSTER, F_OK) == 0 &&
	     !location_has_dir(&l.options) && has_cluster_state()))
		l.add_hosts = add_hosts;
	return l;
}

const char *backup_flags_cluster(const struct locator *l)
{
	const struct backup_flags *f = l->arg;

	if (l->is_implicit && l->hosts != NULL)
		return BACKUP_FLAGS_CLUSTER;
	return f->cluster;
}
