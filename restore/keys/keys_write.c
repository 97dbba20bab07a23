/* keys_write.c - write the steps of a plan in guarded batches. */
#include "restore/keys/keys_write.h"

#include "util/base/interrupt.h"

/* If a request exceeds --max-request-bytes by more than this, etcd resets the
 * stream instead of reporting that the request is too large. */
enum { BATCH_BYTES = 512 << 10 };

struct batch {
	struct etcd_kv_write writes[ETCD_KV_TXN_MAX];
	struct keys_plan_step *steps[ETCD_KV_TXN_MAX];
	size_t count, bytes;
	size_t end;                     /* the first step after the batch */
};

/* Collect the open writes from the step `first` on.  Returns false if there are
 * none. */
static _Bool fill(const struct keys_write *w, size_t first, _Bool only_compares,
                  struct batch *b)
{
	b->count = b->bytes = 0;
	for (b->end = first; b->end < w->plan->count; b->end++) {
		struct keys_plan_step *s = &w->plan->steps[b->end];
		const struct record *r = &s->wanted;
		const size_t bytes = 2 * r->key_len + r->value_len;
		struct etcd_kv_write one = {
			.type = s->action == KEYS_PLAN_DELETE ? ETCD_KV_DELETE
			                                      : ETCD_KV_PUT,
			.key = { r->key, r->key_len },
			.value = { r->value, r->value_len },
			.mod_revision = s->live.mod_revision,
		};

		if (!keys_plan_is_write(s) || s->is_done)
			continue;
		if (b->count == w->keys_max ||
		    (b->count > 0 && b->bytes + bytes > w->bytes_max))
			break;
		if (only_compares)
			one.type = ETCD_KV_COMPARE_ONLY;
		b->bytes += bytes;
		b->steps[b->count] = s;
		b->writes[b->count++] = one;
	}
	return b->count > 0;
}

/* Lower a limit and return true if the server rejected the batch's size. */
static _Bool shrink(struct keys_write *w, const struct batch *b)
{
	const enum etcd_errors fault = etcd_client_fault(w->client);

	if (b->count == 1)
		return 0;
	if (fault == ETCD_FAULT_TOO_MANY_OPS)
		w->keys_max = b->count / 2;
	else if (fault == ETCD_FAULT_TOO_LARGE)
		w->bytes_max = b->bytes / 2;
	else
		return 0;
	return 1;
}

int keys_write_prepare(struct keys_write *w, struct err *e)
{
	struct batch b;
	int64_t unused;

	w->keys_max = ETCD_KV_TXN_MAX;
	w->bytes_max = BATCH_BYTES;
	while (fill(w, 0, 1, &b) &&
	       etcd_kv_txn(w->client, b.writes, b.count, &unused, e) < 0)
		if (!shrink(w, &b))
			return -1;
	for (size_t i = 0; fill(w, i, 1, &b); i = b.end)
		w->planned++;
	return 0;
}

/* ---- keys that have changed since the plan ---- */

struct recheck {
	const struct keys_plan_step *step;
	int64_t mod_revision;
	_Bool has_wanted;
};

static int take_pair(void *arg, const struct etcd_kv_pair *pair, struct err *e)
{
	const struct record now = keys_plan_record(pair);
	struct recheck *c = arg;

	(void)e;
	c->mod_revision = now.mod_revision;
	c->has_wanted = keys_plan_is_same(&now, &c->step->wanted);
	return 0;
}

/* A comparison has failed.  Take the changed keys out of the open writes. */
static int find_changes(struct keys_write *w, const struct batch *b,
                        struct err *e)
{
	size_t conflicts = 0;

	for (size_t i = 0; i < b->count; i++) {
		const struct etcd_kv_range one = { .key = b->writes[i].key };
		struct keys_plan_step *s = b->steps[i];
		struct recheck c = {
			.step = s, .has_wanted = s->action == KEYS_PLAN_DELETE,
		};

		if (etcd_kv_range(w->client, &one, take_pair, &c, NULL, e) < 0)
			return -1;
		if (c.mod_revision == s->live.mod_revision)
			continue;
		s->is_done = c.has_wanted;
		if (s->is_done)
			continue;
		w->plan->counts[s->action]--;
		s->action = KEYS_PLAN_CONFLICT;
		w->plan->counts[s->action]++;
		conflicts++;
	}
	if (conflicts == 0 || w->plan->args->q.s.skip_conflicts)
		return 0;
	return err_set(e, ERR_REFUSED, "another client has changed %zu of the "
	               "keys since the plan was made", conflicts);
}

/* ---- writing ---- */

static void note_commit(struct keys_write *w, const struct batch *b,
                        int64_t revision)
{
	for (size_t i = 0; i < b->count; i++) {
		b->steps[i]->is_done = 1;
		w->created += b->steps[i]->action == KEYS_PLAN_CREATE;
	}
	w->written += b->count;
	w->last = (uint64_t)revision;
	if (w->committed++ == 0)
		w->first = w->last;
}

static int explain(const struct keys_write *w, _Bool only_compares,
                   struct err *e)
{
	if (only_compares || etcd_client_unsent(w->client) ||
	    e->kind != ERR_REMOTE)
		return -1;
	return err_wrap(e, "the last transaction may have succeeded");
}

static int run_batches(struct keys_write *w, _Bool only_compares, struct err *e)
{
	struct batch b;

	for (size_t i = 0; fill(w, i, only_compares, &b); ) {
		int64_t revision;

		if (interrupt_check(e) < 0)
			return -1;
		if (etcd_kv_txn(w->client, b.writes, b.count, &revision,
		                e) < 0) {
			if (!shrink(w, &b))
				return explain(w, only_compares, e);
			print_notice("warning: etcd rejected a transaction as "
			             "too large, so it is split and is no "
			             "longer atomic");
		} else if (revision == 0) {
			if (find_changes(w, &b, e) < 0)
				return -1;
		} else {
			if (!only_compares)
				note_commit(w, &b, revision);
			i = b.end;
		}
	}
	return 0;
}

int keys_write_run(struct keys_write *w, struct err *e)
{
	/* A change during the confirmation must stop the first write too. */
	if (w->planned > 1 && run_batches(w, 1, e) < 0)
		return -1;
	return run_batches(w, 0, e);
}
