/* node_history.c - find a node's last usable files up to a target. */
#include "cluster/rebuild/node_history.h"

#include "cluster/rebuild/node_merge.h"

int node_history_target_of(const struct node_backups *b, const char *name,
                           struct node_history_target *out, struct err *e)
{
	for (size_t i = 0; i < b->snapshot_count; i++) {
		const struct catalog_entry *en = b->snapshots[i].entry;

		if (en == NULL)
			return 0;       /* a file on its own */
		if (strcmp(en->name, name) != 0)
			continue;
		out->revision = en->revision;
		out->until_ms = en->taken * 1000;
		return 0;
	}
	return err_set(e, ERR_MISSING, "'%.200s' is not among this cluster's "
	               "snapshots with node files", name);
}

/* Return the index of the host's next snapshot, starting at `i`. */
static size_t next_of(const struct node_backups *b, const struct node_plan *p,
                      size_t i)
{
	for (; i < b->snapshot_count; i++) {
		const struct catalog_entry *en = b->snapshots[i].entry;

		if (en == NULL || node_plan_is_host(p, en->files.name) ||
		    node_plan_is_host(p, en->files.address))
			break;
	}
	return i;
}

bool node_history_has_host(const struct node_backups *b,
                           const struct node_plan *p)
{
	return next_of(b, p, 0) < b->snapshot_count;
}

/* `is_first`: the node has no earlier snapshot on this timeline. */
static bool is_later(const struct catalog_entry *en,
                     const struct node_history_target *t, bool is_first)
{
	if (t->revision == 0)
		return t->until_ms != 0 && en->taken * 1000 > t->until_ms;
	if (en->revision != t->revision)
		return en->revision > t->revision;
	return en->taken * 1000 > t->until_ms && !is_first;
}

/* `*out` stays unchanged if the host has no usable files of that time. */
static int find(struct node_backups *b, const struct node_history_target *t,
                const struct node_plan *p, struct node_plan_source **out,
                struct err *e)
{
	for (size_t i = next_of(b, p, 0); i < b->snapshot_count;) {
		struct node_backups_snapshot *s = &b->snapshots[i];
		bool is_first;
		int usable;

		i = next_of(b, p, i + 1);
		is_first = i == b->snapshot_count ||
		           b->snapshots[i].is_earlier_timeline;
		if (s->entry != NULL && is_later(s->entry, t, is_first))
			continue;
		usable = node_backups_load(b, s, e);
		if (usable == 0)
			*e = s->problem;
		if (usable < 0 || s->problem.cause == ERR_CAUSE_DENIED)
			return -1;
		if (usable && (s->source->is.encryption[0] == '\0' ||
		               node_merge_has_keys(&s->source->files))) {
			*out = s->source;
			return 0;
		}
		reporter_warn(b->events, p->host, "skipping %s", usable
		              ? "a snapshot with invalid keys for Secrets"
		              : ERR_BRIEF(e));
	}
	return 0;
}

int node_history_find(struct node_backups *b,
                      const struct node_history_target *t, struct node_plan *p,
                      struct err *e)
{
	struct node_plan_source *found = NULL;

	if (find(b, t, p, &found, e) < 0)
		return -1;
	if (found == NULL) {
		(void)err_set(e, ERR_MISSING, "%s: the backups have no usable "
		              "node files of this host from that time",
		              p->host);
		return err_hint(e, "see 'lifeboat snapshot list'; a "
		                "--destination may have more than the hosts");
	}
	p->from = found;
	if (node_plan_is_host(p, found->is.address))
		return 0;
	return err_set(e, ERR_REFUSED, "%s: the files in '%s' are for the "
	               "address %s, which this host does not have", p->host,
	               found->label, found->is.address);
}

/* A node without files of that time becomes a copy of another. */
int node_history_rewind(struct node_backups *b,
                        const struct node_history_target *t, struct err *e)
{
	size_t kept = 0;

	for (size_t i = 0; i < b->count; i++) {
		const struct node_plan_source *newest = b->nodes[i];
		const struct node_plan p = { .host = newest->is.name };
		struct node_plan_source *old = NULL;

		if (find(b, t, &p, &old, e) < 0)
			return -1;
		if (old == NULL)
			continue;
		/* The certificates are valid only for the same address. */
		if (old != newest &&
		    strcmp(old->is.address, newest->is.address) == 0) {
			if (node_merge_credentials(&old->files, &newest->files,
			                           e) < 0)
				return -1;
			old->is.endpoint = newest->is.endpoint;
		}
		b->nodes[kept++] = old;
	}
	if (kept == 0) {
		(void)err_set(e, ERR_MISSING, "the backups have no usable node "
		              "files from the time of the data");
		return err_hint(e, "choose a later time, or add --newest-files "
		                "to run this data with the newest manifests "
		                "and Kubernetes version");
	}
	b->is_rewound = true;
	b->count = kept;
	return 0;
}
