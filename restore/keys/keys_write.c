/* keys_write.c - write the steps of a plan in guarded batches. */
#include "restore/keys/keys_write.h"

#include "util/base/interrupt.h"
#include "util/base/wait.h"

/* If a request exceeds --max-request-bytes by more than this, etcd resets the
 * stream instead of reporting that the request is too large. */
enum { BATCH_BYTES = 512 << 10 };
enum { SEND_TRIES = 3 };

struct batch {
	struct etcd_kv_write writes[ETCD_KV_TXN_MAX];
	struct keys_plan_step *steps[ETCD_KV_TXN_MAX];
	size_t count, bytes;
	size_t end;                     /* the first step after the batch */
};

/* Collect the open writes from the step `first` on.  Returns false if there are
 * none. */
static bool fill(const struct keys_write *w, size_t first, bool only_compares,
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
static bool shrink(struct keys_write *w, const struct batch *b)
{
	const enum etcd_errors fault = etcd_client_fault(w->client);

	if (b->count == 1)
		return false;
	if (fault == ETCD_FAULT_TOO_MANY_OPS)
		w->keys_max = b->count / 2;
	else if (fault == ETCD_FAULT_TOO_LARGE)
		w->bytes_max = b->bytes / 2;
	else
		return false;
	return true;
}

int keys_write_prepare(struct keys_write *w, struct err *e)
{
	struct batch b;
	int64_t unused;

	w->keys_max = ETCD_KV_TXN_MAX;
	w->bytes_max = BATCH_BYTES;
	while (fill(w, 0, true, &b) &&
	       etcd_kv_txn(w->client, b.writes, b.count, &unused, e) < 0)
		if (!shrink(w, &b))
			return -1;
	for (size_t i = 0; fill(w, i, true, &b); i = b.end)
		w->planned++;
	return 0;
}

/* ---- keys that have changed since the plan ---- */

struct recheck {
	const struct keys_plan_step *step;
	int64_t mod_revision;
	bool has_wanted;
};

static int take_pair(void *arg, const struct etcd_kv_pair *pair, struct err *)
{
	const struct record now = keys_plan_record(pair);
	struct recheck *c = arg;

	c->mod_revision = now.mod_revision;
	c->has_wanted = keys_plan_is_same(&now, &c->step->wanted);
	return 0;
}

/* Read the i-th key of the batch at `revision`, or at the newest for 0. */
static int read_key(const struct keys_write *w, const struct batch *b, size_t i,
                    int64_t revision, struct recheck *out, struct err *e)
{
	const struct etcd_kv_range one = {
		.key = b->writes[i].key, .revision = revision,
	};

	*out = (struct recheck){
		.step = b->steps[i],
		.has_wanted = b->steps[i]->action == KEYS_PLAN_DELETE,
	};
	return etcd_kv_range(w->client, &one, take_pair, out, NULL, e);
}

/* A resent transaction fails its own comparisons.  Set `*out_revision` if one
 * revision gave all keys their wanted values.  That is the first revision that
 * changed any of them, and a deleted key reveals it only by bisection. */
static int find_commit(const struct keys_write *w, const struct batch *b,
                       int64_t *out_revision, struct err *e)
{
	int64_t unchanged = w->plan_revision, changed;
	struct recheck c;

	if (etcd_kv_revision(w->client, ETCD_CLIENT_ANY, &changed, e) < 0)
		return -1;
	while (changed - unchanged > 1) {
		const int64_t middle = unchanged + (changed - unchanged) / 2;
		const int rc = read_key(w, b, 0, middle, &c, e);

		if (rc < 0 &&
		    etcd_client_fault(w->client) != ETCD_FAULT_COMPACTED)
			return -1;
		if (rc < 0 || c.mod_revision == b->writes[0].mod_revision)
			unchanged = middle;
		else
			changed = middle;
	}
	for (size_t i = 0; i < b->count; i++) {
		if (read_key(w, b, i, changed, &c, e) < 0)
			return -1;
		if (!c.has_wanted ||
		    (c.mod_revision != 0 && c.mod_revision != changed))
			return 0;
	}
	*out_revision = changed;
	return 0;
}

/* A comparison has failed.  Take the changed keys out of the open writes. */
static int find_changes(struct keys_write *w, const struct batch *b,
                        struct err *e)
{
	size_t conflicts = 0;

	for (size_t i = 0; i < b->count; i++) {
		struct keys_plan_step *s = b->steps[i];
		struct recheck c;

		if (read_key(w, b, i, 0, &c, e) < 0)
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
	if (conflicts == 0 || w->plan->args->q.undo.skip_conflicts)
		return 0;
	return err_set(e, ERR_REFUSED, "another client has changed %zu of the "
	               "keys since the plan was made", conflicts);
}

/* ---- writing ---- */

static void note_commit(struct keys_write *w, const struct batch *b,
                        int64_t revision)
{
	for (size_t i = 0; i < b->count; i++) {
		b->steps[i]->is_done = true;
		w->created += b->steps[i]->action == KEYS_PLAN_CREATE;
	}
	w->written += b->count;
	w->last = (uint64_t)revision;
	if (w->committed++ == 0)
		w->first = w->last;
}

/* Like etcd_kv_txn().  The comparisons make it safe to resend a request. */
static int send_batch(const struct keys_write *w, const struct batch *b,
                      int64_t *out_revision, struct err *e)
{
	unsigned tries = 0;
	int rc;

	do
		rc = etcd_kv_txn(w->client, b->writes, b->count, out_revision,
		                 e);
	while (rc < 0 && wait_can_cure(e) && ++tries < SEND_TRIES);
	if (b->writes[0].type == ETCD_KV_COMPARE_ONLY)
		return rc;
	if (rc == 0 && *out_revision == 0)
		rc = find_commit(w, b, out_revision, e);
	if (rc < 0 &&
	    (tries > 0 || e->kind == ERR_REMOTE || e->kind == ERR_STOPPED))
		return err_wrap(e, "the last transaction may have succeeded, "
		                "but no undo command covers it");
	return rc;
}

static int run_batches(struct keys_write *w, bool only_compares, struct err *e)
{
	struct batch b;

	for (size_t i = 0; fill(w, i, only_compares, &b); ) {
		int64_t revision;

		if (interrupt_check(e) < 0)
			return -1;
		if (send_batch(w, &b, &revision, e) < 0) {
			if (!shrink(w, &b))
				return -1;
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
	if (w->planned > 1 && run_batches(w, true, e) < 0)
		return -1;
	return run_batches(w, false, e);
}
