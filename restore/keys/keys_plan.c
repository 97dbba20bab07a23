/* keys_plan.c - merge the backups with the live keys into a plan. */
#include "restore/keys/keys_plan.h"

#include "restore/objects/records.h"
#include "util/base/str.h"

enum { STEPS_MAX = 1 << 26 };

static struct record absent(const struct record *r)
{
	return (struct record){ .key = r->key, .key_len = r->key_len };
}

static bool exists(const struct record *r)
{
	return r->mod_revision != 0;
}

bool keys_plan_is_same(const struct record *a, const struct record *b)
{
	return exists(a) == exists(b) && a->value_len == b->value_len &&
	       (a->value_len == 0 ||
	        memcmp(a->value, b->value, a->value_len) == 0);
}

struct record keys_plan_find(const struct keyspace *v, const struct record *r)
{
	struct record found = absent(r);

	(void)records_find(v, r->key, r->key_len, &found);
	return found;
}

struct record keys_plan_record(const struct etcd_kv_pair *pair)
{
	return (struct record){
		.key = pair->key.data, .key_len = pair->key.len,
		.value = pair->value.data, .value_len = pair->value.len,
		.mod_revision = pair->mod_revision, .lease = pair->lease,
	};
}

/* Returns KEYS_PLAN_ACTIONS if there is nothing to do or to report. */
static enum keys_plan_action decide(const struct keys_plan *p,
                                    const struct record *b,
                                    const struct record *live)
{
	const struct record x = p->after != NULL ? keys_plan_find(p->after, b)
	                                         : *live;

	if (keys_plan_is_same(b, live) || keys_plan_is_same(b, &x))
		return KEYS_PLAN_ACTIONS;
	if (p->only_creates && exists(live))
		return exists(b) && b->lease == 0 ? KEYS_PLAN_DIFFERS
		                                  : KEYS_PLAN_ACTIONS;
	if (b->lease != 0 || live->lease != 0)
		return KEYS_PLAN_LEASED;
	if (!exists(b) && !p->args->q.undo.prune)
		return KEYS_PLAN_NEWER;
	if (!keys_plan_is_same(live, &x))
		return KEYS_PLAN_CONFLICT;
	if (!exists(b))
		return KEYS_PLAN_DELETE;
	return exists(live) ? KEYS_PLAN_UPDATE : KEYS_PLAN_CREATE;
}

/* The live record is valid only during its page. */
static int copy_live(struct keys_plan *p, struct keys_plan_step *s,
                     struct err *e)
{
	struct record *r = &s->live;

	if (!exists(r))
		return 0;
	if (spill_arena_copy(&p->copies, r->key, r->key_len, &r->key, e) < 0)
		return -1;
	s->wanted.key = r->key;
	if (r->value_len == 0 || s->action == KEYS_PLAN_LEASED ||
	    s->action == KEYS_PLAN_NEWER || s->action == KEYS_PLAN_DIFFERS) {
		r->value = NULL;
		return 0;
	}
	return spill_arena_copy(&p->copies, r->value, r->value_len, &r->value,
	                        e);
}

static bool is_excluded(struct keys_plan *p, const struct record *r)
{
	const char *at = p->args->q.undo.exclude, *item;
	bool found = false;

	/* The rest of the list identifies an item. */
	for (size_t len; undo_flags_next_exclusion(&at, &item, &len); ) {
		const size_t mark = str_has_prefix(item, SELECTOR_KEY_MARK)
		                    ? strlen(SELECTOR_KEY_MARK) : 0;

		if (len == mark || r->key_len < len - mark ||
		    memcmp(r->key, item + mark, len - mark) != 0)
			continue;
		if (!strvec_has(&p->matched, item))
			strvec_add(&p->matched, "%s", item);
		found = true;
	}
	return found;
}

int keys_plan_check_exclusions(const struct keys_plan *p, struct err *e)
{
	const char *at = p->args->q.undo.exclude, *item;

	if (strvec_check(&p->matched, e) < 0)
		return -1;
	for (size_t len; undo_flags_next_exclusion(&at, &item, &len); )
		if (!strvec_has(&p->matched, item))
			return undo_flags_fail_exclusion(item, len, e);
	return 0;
}

static int add_key(struct keys_plan *p, struct record b, struct record live,
                   struct err *e)
{
	struct keys_plan_step s = { .wanted = b, .live = live };

	if (!keys_args_selects(p->args, &b) || is_excluded(p, &b))
		return 0;
	if (keys_args_is_kubernetes(&b) || keys_args_is_kubernetes(&live))
		return keys_args_refuse(&b, e);
	s.action = decide(p, &b, &live);
	if (s.action == KEYS_PLAN_ACTIONS)
		return 0;
	if (p->count == STEPS_MAX)
		return err_set(e, ERR_LIMIT, "too many keys differ; select a "
		               "longer prefix");
	if (copy_live(p, &s, e) < 0 ||
	    spill_array_grow(&p->bulk, (p->count + 1) * sizeof(s), e) < 0)
		return -1;
	p->steps[p->count++] = s;
	p->counts[s.action]++;
	if (s.action == KEYS_PLAN_CREATE || s.action == KEYS_PLAN_UPDATE)
		p->put_bytes += b.key_len + b.value_len;
	return 0;
}

/* Add the keys of B up to `live`, and then that key.  NULL adds the rest. */
static int advance(struct keys_plan *p, const struct record *live,
                   struct err *e)
{
	while (p->next < p->before->count) {
		struct record b;
		int order = -1;

		keyspace_get(p->before, p->next, &b);
		if (live != NULL)
			order = records_compare(&b, live);
		if (order > 0)
			break;
		p->next++;
		if (live != NULL && order == 0)
			return add_key(p, b, *live, e);
		if (add_key(p, b, absent(&b), e) < 0)
			return -1;
	}
	return live != NULL ? add_key(p, absent(live), *live, e) : 0;
}

static int begin(struct keys_plan *p, struct err *e)
{
	p->bulk = (struct spill_array)SPILL_ARRAY_INIT;
	p->is_open = true;
	if (spill_array_open(&p->bulk, STEPS_MAX * sizeof(*p->steps), e) < 0)
		return -1;
	p->steps = p->bulk.at;
	return 0;
}

static int take_pair(void *p, const struct etcd_kv_pair *pair, struct err *e)
{
	const struct record live = keys_plan_record(pair);

	return advance(p, &live, e);
}

static int note_found(void *found, const struct etcd_kv_pair *, struct err *)
{
	*(bool *)found = true;
	return 0;
}

/* Other programs use /registry too.  If Kubernetes does, any other value there
 * can break its lists.  `etcd` is a copy, to keep the plan's revision. */
static int check_registry(const struct keys_plan *p, struct keys_etcd etcd,
                          struct err *e)
{
	bool found = p->args->has_kubernetes, is_asked = false;
	const struct keys_etcd_request marker = {
		.prefix = "/registry/namespaces/kube-system", .exact = true,
		.take = note_found, .arg = &found,
	};

	for (size_t i = 0; i < p->count; i++) {
		const struct record *r = &p->steps[i].wanted;

		if (!resource_key_has_default_prefix(r->key, r->key_len))
			continue;
		if (!is_asked && keys_etcd_read(&etcd, &marker, e) < 0)
			return err_wrap(e, "cannot check whether Kubernetes "
			                "uses this etcd");
		is_asked = true;
		if (found ||
		    memcmp(r->key, "/registry", strlen("/registry")) != 0)
			return keys_args_refuse(r, e);
	}
	return 0;
}

int keys_plan_live(struct keys_plan *p, struct keys_etcd *etcd, struct err *e)
{
	struct keys_etcd_request r = {
		.prefix = p->args->prefix, .exact = p->args->q.undo.exact,
		.take = take_pair, .arg = p,
	};

	for (size_t i = 0; i < p->before->count; i++)
		if (p->before->items[i].len > r.value_bytes)
			r.value_bytes = p->before->items[i].len;
	if (begin(p, e) < 0 || keys_etcd_read(etcd, &r, e) < 0 ||
	    advance(p, NULL, e) < 0)
		return -1;
	return check_registry(p, *etcd, e);
}

int keys_plan_stored(struct keys_plan *p, const struct keyspace *now,
                     struct err *e)
{
	if (begin(p, e) < 0)
		return -1;
	for (size_t i = 0; i < now->count; i++) {
		const struct record r = records_at(now, i);

		if (advance(p, &r, e) < 0)
			return -1;
	}
	return advance(p, NULL, e);
}

size_t keys_plan_writes(const struct keys_plan *p)
{
	return p->counts[KEYS_PLAN_CREATE] + p->counts[KEYS_PLAN_UPDATE] +
	       p->counts[KEYS_PLAN_DELETE];
}

void keys_plan_close(struct keys_plan *p)
{
	if (p->is_open)
		spill_array_close(&p->bulk);
	strvec_clear(&p->matched);
	spill_arena_close(&p->copies);
	*p = (struct keys_plan){
		.args = p->args, .before = p->before, .after = p->after,
		.only_creates = p->only_creates,
	};
}
