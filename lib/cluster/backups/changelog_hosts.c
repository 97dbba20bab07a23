/* changelog_hosts.c - the change logs of all etcd hosts as one store. */
#include "cluster/backups/changelog_hosts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/changelog/changelog_format.h"
#include "cluster/backups/changelog_fetch.h"
#include "cluster/hosts/agent.h"
#include "util/base/digest.h"
#include "util/files/tempfile.h"

struct host_logs {
	struct store s;                 /* must be first, for casts */
	struct fleet *fleet;
	const struct snapshots *all;
	/* By host number: a map from file names to their "bytes" and "head". */
	struct json *of[];
};

static int ask_host(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const args[] = { "heads", SNAPSHOTS_DIR, NULL };
	const struct agent o = { .args = args, .directory = SNAPSHOTS_DIR };
	struct host_logs *l = arg;

	return agent_ask(h, &o, &l->of[h->number], e);
}

/* Return the number of the first host that has the file, or the number of
 * hosts.  Hosts that share their snapshot directory have the same files. */
static size_t find_host(const struct host_logs *l, const char *name)
{
	size_t i = 0;

	while (i < l->fleet->count &&
	       (l->of[i] == NULL || json_member(l->of[i], name) == NULL))
		i++;
	return i;
}

static int list_host(const struct host_logs *l, size_t host,
                     struct store_list *out, struct err *e)
{
	const struct json *file;
	const char *name;
	void *it = NULL;

	while ((name = json_each(l->of[host], &it, &file)) != NULL) {
		struct store_item *item;

		if (find_host(l, name) != host)
			continue;
		item = store_list_add(out, e);
		if (item == NULL ||
		    json_get_u64(file, "bytes", &item->size, e) < 0)
			return -1;
		(void)snprintf(item->name, sizeof(item->name), "%s", name);
	}
	return 0;
}

static int list(struct store *s, struct store_list *out, struct err *e)
{
	const struct host_logs *l = (const struct host_logs *)s;

	for (size_t i = 0; i < l->fleet->count; i++)
		if (l->of[i] != NULL && list_host(l, i, out, e) < 0)
			return -1;
	return 0;
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	const struct host_logs *l = (const struct host_logs *)s;
	size_t host = find_host(l, name);

	for (size_t i = 0; i < l->all->count; i++)
		if (strcmp(l->all->list[i].name, name) == 0)
			host = l->all->list[i].host;
	if (host == l->fleet->count)
		return err_set(e, ERR_MISSING, "'%s' not found", name);
	return changelog_fetch_file(&l->fleet->hosts[host], name, out_fd, e);
}

/* Serve the start of a file from the host's listing, without a download.
 * Callers use this only to read the header of a change log. */
static int glance(struct store *s, const struct store_item *i, size_t end,
                  int *out_fd, struct err *e)
{
	const struct host_logs *l = (const struct host_logs *)s;
	size_t host = find_host(l, i->name);
	unsigned char head[CHANGELOG_FORMAT_HEAD];
	struct tempfile t = TEMPFILE_INIT;
	const char *hex = NULL;
	int rc;

	if (host < l->fleet->count)
		hex = json_text(json_member(json_member(l->of[host], i->name),
		                            "head"));
	if (end > sizeof(head) || hex == NULL ||
	    !digest_unhex(hex, head, sizeof(head)))
		return open_file(s, i->name, out_fd, e);
	rc = tempfile_open(&t, NULL, e);
	if (rc == 0)
		rc = tempfile_write(&t, 0, head, sizeof(head), e);
	return tempfile_keep(&t, rc, out_fd, e);
}

static void release(struct store *s)
{
	struct host_logs *l = (struct host_logs *)s;

	for (size_t i = 0; i < l->fleet->count; i++)
		json_free(l->of[i]);
	free(l);
}

static enum verdict parse_verdict(const char *word)
{
	for (enum verdict v = 0; v < VERDICT_N; v++)
		if (strcmp(verdict_word(v), word) == 0)
			return v;
	return VERDICT_NOT_CHECKED;
}

int changelog_hosts_catalog(struct catalog *out, struct store *s, struct err *e)
{
	const struct snapshots *all = ((struct host_logs *)s)->all;

	out->entries = calloc(all->count + 1, sizeof(*out->entries));
	if (out->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < all->count; i++) {
		const struct snapshots_one *n = &all->list[i];
		struct catalog_entry *en = &out->entries[out->count];

		if (n->host >= all->hosts)
			continue;
		*en = (struct catalog_entry){
			.store = s, .ours = n->cluster_id != 0,
			.kind = CATALOG_ARCHIVE, .taken = n->taken,
			.verdict = parse_verdict(n->state),
			.cluster_id = n->cluster_id, .restored = n->restored,
			.timeline = n->timeline, .origin = n->origin,
			.timeline_differs = (uint32_t)n->timeline_differs,
			.revision = n->revision, .raft_index = n->raft_index,
			.keys = n->keys, .hash = n->hash,
			.hash_compact_revision = n->compact_revision,
		};
		(void)snprintf(en->name, sizeof(en->name), "%s", n->name);
		(void)snprintf(en->node, sizeof(en->node), "%s", n->node);
		out->count++;
	}
	return 0;
}

int changelog_hosts_open(struct store **out, struct session *session,
                         const struct snapshots *all, struct err *e)
{
	static const struct store_ops ops = {
		.list = list, .open = open_file, .glance = glance,
		.close = release,
	};
	struct fleet *fleet = &session->fleet;
	struct host_logs *l;

	l = calloc(1, sizeof(*l) + fleet->count * sizeof(struct json *));
	if (l == NULL)
		return err_nomem(e);
	l->s = (struct store){ .ops = &ops, .remote = 1 };
	l->fleet = fleet;
	l->all = all;
	(void)fleet_each(fleet, CONFIG_ETCD, ask_host, l);
	*out = &l->s;
	return 0;
}
