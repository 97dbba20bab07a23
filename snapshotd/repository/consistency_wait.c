/* consistency_wait.c - complete deferred consistency checks. */
#include "snapshotd/repository/consistency_wait.h"

#include "backup/catalog/consistency_pending.h"
#include "backup/verify/consistency_deferred.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/wait.h"
#include "util/files/file.h"

enum {
	POLL_MS = 3000,                 /* for a new compaction */
	GIVE_UP_S = 3 * 3600,           /* if etcd is never compacted */
};

struct waiter {
	const struct settings *s;
	const char *name;               /* only this snapshot, or NULL */
	void (*on_finding)(const char *name, const struct sidecar_finding *f);
	struct consistency_wait_result *out;
	struct take_options o;          /* for the etcd client options */
	struct etcd_client *client;
	int64_t last;                   /* last compaction seen; 0: none */
	struct repository repo;
	const char *current;            /* the snapshot that is being checked */
	struct consistency_deferred *later;
};

static int read_rows(void *arg, struct row_index *out, struct err *e)
{
	const struct waiter *p = arg;
	struct consistency_pending unused;

	return consistency_pending_read(p->s->dir, p->current, &unused, out, e);
}

static int record(struct waiter *p, const char *name,
                  const struct sidecar_finding *f, struct err *e)
{
	if (repository_record(p->s, p->repo.store, name, f, e) < 0)
		return -1;
	consistency_pending_remove(p->s->dir, name);
	p->out->verified += f->verdict == VERDICT_VERIFIED;
	p->out->diverged += f->verdict == VERDICT_DIVERGED;
	p->out->unproven += f->verdict == VERDICT_UNPROVEN;
	p->out->different += f->different > 0;
	if (p->on_finding != NULL)
		p->on_finding(name, f);
	return 0;
}

static const struct sidecar_finding no_compaction = {
	.by = SIDECAR_BY_COMPACTION, .verdict = VERDICT_UNPROVEN,
	.text = "not compared: etcd was not compacted for hours; 'lifeboat "
		"snapshot save --full-compare' needs no compaction",
};

/* `later` is NULL while no compaction hashes are available. */
static int check_one(struct waiter *p, const struct catalog_entry *en,
                     const struct consistency_deferred *later, struct err *e)
{
	const char *name = en->name;
	struct sidecar_finding f = { .text = "" };
	enum consistency_deferred_state state = CONSISTENCY_DEFERRED_WAITS;
	struct consistency_pending pending;

	p->current = name;
	if (consistency_pending_read(p->s->dir, name, &pending, NULL, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (later != NULL &&
	    consistency_deferred_judge(later, &pending, read_rows, p, &state,
	                               &f, e) < 0)
		return -1;
	/* Keep an earlier confirmation by a quorum, even if the members have
	 * since discarded those hashes. */
	f.quorum |= en->quorum && f.verdict == VERDICT_UNPROVEN;
	if (state == CONSISTENCY_DEFERRED_FOUND)
		return record(p, name, &f, e);
	if (f.quorum && !en->quorum &&
	    repository_record(p->s, p->repo.store, name, &f, e) < 0)
		return -1;
	if (f.text[0] != '\0')
		(void)memcpy(p->out->why, f.text, sizeof(f.text));
	if (clock_wall_ns() / CLOCK_NS - pending.taken < GIVE_UP_S) {
		p->out->waiting++;
		return 0;
	}
	if (f.text[0] == '\0') {
		f = no_compaction;
		f.quorum = en->quorum;
	}
	return record(p, name, &f, e);
}

static bool is_wanted(const struct waiter *p, const struct catalog_entry *en)
{
	return en->ours && catalog_is_snapshot(en) &&
	       (p->name == NULL || en == catalog_find(&p->repo.list, p->name));
}

static int check_all(struct waiter *p,
                     const struct consistency_deferred *later, struct err *e)
{
	int rc = repository_open(&p->repo, p->s, e);

	p->out->waiting = 0;
	for (size_t i = 0; rc == 0 && i < p->repo.list.count; i++)
		if (is_wanted(p, &p->repo.list.entries[i]))
			rc = check_one(p, &p->repo.list.entries[i], later, e);
	repository_close(&p->repo);
	return rc;
}

/* After a new compaction, compare the hashes of the one before it.  Those of
 * the latest one cannot be requested (etcd_compaction.h). */
static int step(struct waiter *p, struct err *e)
{
	int64_t last, from;

	if (etcd_compaction_last(p->client, ETCD_CLIENT_ANY, p->last, &last,
	                         e) < 0)
		return -1;
	if (last == p->last)
		return 0;
	if (etcd_compaction_before(p->client, ETCD_CLIENT_ANY, last, &from,
	                           e) < 0)
		return -1;
	if (from < p->last)
		from = p->last;
	p->last = last;
	if (from == 0)
		return 0;
	if (consistency_deferred_ask(&p->o.etcd, from, p->later, e) < 0)
		return -1;
	return check_all(p, p->later, e);
}

static unsigned found(const struct consistency_wait_result *r)
{
	return r->verified + r->diverged + r->unproven;
}

static int run(struct waiter *p, int64_t wait_ms, struct err *e)
{
	struct wait w = wait_begin_ms(wait_ms);

	p->client = etcd_client_new(&p->o.etcd, e);
	p->later = calloc(1, sizeof(*p->later));
	if (p->client == NULL)
		return -1;
	if (p->later == NULL)
		return err_nomem(e);
	if (check_all(p, NULL, e) < 0)
		return -1;
	while (found(p->out) == 0 && p->out->waiting > 0) {
		if (step(p, e) < 0 || settings_check_stop(e) < 0)
			return -1;
		if (wait_left(&w) == 0)
			break;
		wait_report("etcd's next compaction", w.since_ms);
		if (found(p->out) == 0)
			clock_pause(POLL_MS);
	}
	return 0;
}

void consistency_wait_pending(const struct settings *s, const char *name,
                              int64_t wait_ms,
                              void (*on_finding)(const char *name,
                                           const struct sidecar_finding *f),
                              struct consistency_wait_result *out)
{
	struct waiter p = {
		.s = s, .name = name, .on_finding = on_finding, .out = out,
		.repo = REPOSITORY_INIT,
	};
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	char node[256];

	*out = (struct consistency_wait_result){ .err = ERR_INIT };
	if (etcd_flags_password(&s->etcd, &password, &out->err) == 0) {
		settings_take(s, settings_node(s, node), password.data, &p.o);
		out->ok = run(&p, wait_ms, &out->err) == 0;
	}
	etcd_client_free(p.client);
	free(p.later);
}
