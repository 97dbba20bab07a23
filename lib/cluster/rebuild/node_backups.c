/* node_backups.c - find each node's files, and the keys for the data. */
#include "cluster/rebuild/node_backups.h"

#include "backup/archive/snapshot_parts.h"
#include "backup/catalog/lineage.h"
#include "cluster/rebuild/node_adapt.h"
#include "util/base/str.h"

/* The snapshots around the data's revision whose keys are tried. */
enum { KEY_NEIGHBOURS = 8 };

/* ---- the candidates ---- */

/* Revisions order the snapshots of all nodes without their clocks. */
static int newest_first(const void *a, const void *b)
{
	const struct node_backups_snapshot *x = a, *y = b;

	if (x->is_earlier_timeline != y->is_earlier_timeline)
		return x->is_earlier_timeline ? 1 : -1;
	if (x->entry->revision != y->entry->revision)
		return x->entry->revision < y->entry->revision ? 1 : -1;
	return (x->entry->taken < y->entry->taken) -
	       (x->entry->taken > y->entry->taken);
}

/* Soon after a restore, a node may have no snapshot on the new timeline. */
static int list_snapshots(struct node_backups *b,
                          const struct catalog_entry *base, struct err *e)
{
	const struct catalog *c = &b->set->snapshots;
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *own;

	if (catalog_timelines(c, &t, e) < 0)
		return -1;
	own = t.items[base - c->entries].timeline;
	for (size_t i = 0; i < c->count; i++) {
		const struct node_backups_snapshot s = {
			.entry = &c->entries[i],
			.is_earlier_timeline = t.items[i].timeline != own,
		};

		if (s.entry->files.name[0] != '\0' &&
		    lineage_has_node_files(t.items[i].timeline, own))
			b->snapshots[b->snapshot_count++] = s;
	}
	qsort(b->snapshots, b->snapshot_count, sizeof(*b->snapshots),
	      newest_first);
	return 0;
}

/* Does the listing have each member's files from no later than `base`? */
static bool has_all_members(const struct catalog *c,
                            const struct catalog_entry *base)
{
	AUTO(strvec_clear) struct strvec found = STRVEC_INIT;
	size_t members = 1;

	for (const char *at = base->members; *at != '\0'; at++)
		members += *at == ',';
	for (const struct catalog_entry *en = c->entries; en <= base; en++)
		if (en->files.name[0] != '\0' && catalog_is_usable(en) &&
		    str_list_has(base->members, ",", en->member) &&
		    !strvec_has(&found, en->member))
			strvec_add(&found, "%s", en->member);
	return found.count == members;
}

/* `*out` is NULL if the set does not have the base. */
static int find_base(struct node_backups *b, const struct catalog_entry **out,
                     struct err *e)
{
	struct backup_set *s = b->set;

	do {
		if (!s->is_listed && backup_set_list(s, e) < 0)
			return -1;
		*out = backup_set_entry(s, b->base);
	} while ((*out == NULL || !has_all_members(&s->snapshots, *out)) &&
	         backup_set_deepen(s, NULL));
	return 0;
}

int node_backups_list(struct node_backups *b, struct err *e)
{
	const struct catalog_entry *base = NULL;

	if (b->snapshots != NULL)
		return 0;
	if (b->set != NULL && find_base(b, &base, e) < 0)
		return -1;
	b->snapshots = calloc(base != NULL ? b->set->snapshots.count + 1 : 1,
	                      sizeof(*b->snapshots));
	if (b->snapshots == NULL)
		return err_nomem(e);
	if (base != NULL && list_snapshots(b, base, e) < 0)
		return -1;
	if (b->snapshot_count == 0)
		b->snapshot_count = 1;
	return 0;
}

static struct snapshot_file file_of(const struct node_backups *b,
                                    const struct node_backups_snapshot *s)
{
	struct snapshot_file f = *b->base;

	if (s->entry != NULL)
		backup_set_file(b->set, s->entry->store, s->entry->name, &f);
	return f;
}

/* ---- reading them ---- */

/* A snapshot may have been taken in the middle of a renewal. */
static int check_pairs(const struct node_tar *files, struct err *e)
{
	static const char *const names[] = {
		"ca", "apiserver", "apiserver-etcd-client",
		"apiserver-kubelet-client", "front-proxy-ca",
		"front-proxy-client", "etcd/ca", "etcd/server", "etcd/peer",
		"etcd/healthcheck-client", NULL,
	};

	for (size_t i = 0; names[i] != NULL; i++) {
		const struct cert_pair p = node_profile_pair(files, names[i]);
		char key[80];

		(void)snprintf(key, sizeof(key), KUBEADM_PKI "%s.key",
		               names[i]);
		if (node_tar_find(files, key) != NULL && !cert_matches(&p))
			return err_set(e, ERR_REFUSED, KUBEADM_PKI "%s.crt "
			               "does not match its key", names[i]);
	}
	return 0;
}

static int read_source(const struct node_backups *b,
                       const struct snapshot_file *f,
                       struct node_plan_source *out, struct err *e)
{
	AUTO(strvec_clear) struct strvec missing = STRVEC_INIT;
	int rc;

	(void)snprintf(out->label, sizeof(out->label), "%.290s",
	               f->name[0] != '\0' ? f->name : f->label);
	if (snapshot_parts_node_files(f, b->identity, &out->files, e) < 0)
		return -1;
	rc = node_profile_read(&out->is, &out->files, e);
	if (rc == 0)
		rc = node_inspect_missing(&out->files, &missing, e);
	/* Earlier releases saved none of the kubeconfigs that are issued. */
	for (size_t i = 0; rc == 0 && i < missing.count; i++)
		if (!node_adapt_kubeconfigs_creates(missing.list[i]))
			rc = err_set(e, ERR_REFUSED, "the node files lack "
			             "'%.200s'", missing.list[i]);
	if (rc == 0)
		rc = check_pairs(&out->files, e);
	return rc < 0 ? err_wrap(e, "'%.100s'", out->label) : 0;
}

/* A failure of the store must not make the caller use older files. */
int node_backups_load(const struct node_backups *b,
                      struct node_backups_snapshot *s, struct err *e)
{
	const struct snapshot_file f = file_of(b, s);
	struct err why = ERR_INIT;

	if (s->source != NULL)
		return s->problem.kind == ERR_NONE;
	s->source = calloc(1, sizeof(*s->source));
	if (s->source == NULL)
		return err_nomem(e);
	if (read_source(b, &f, s->source, &why) == 0)
		return 1;
	*e = s->problem = why;
	return err_exit_code(why.kind) == err_exit_code(ERR_SYS) ? -1 : 0;
}

static int read_members(struct node_backups *b,
                        const struct node_backups_snapshot *s, struct err *e)
{
	const struct snapshot_file f = file_of(b, s);
	const struct node_profile *own = &s->source->is;
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	int rc = snapshot_parts_manifest(&f, &m, e);

	buf_printf(&b->members, "%s=%s", own->name, own->client.url);
	for (size_t i = 0; rc == 0 && i < m.member_count; i++) {
		const struct manifest_member *one = &m.members[i];

		if (one->name != NULL && strcmp(one->name, own->name) != 0)
			buf_printf(&b->members, ",%s=%s", one->name,
			           one->endpoint != NULL ? one->endpoint : "");
	}
	return rc < 0 ? -1 : buf_check(&b->members, e);
}

/* Is this a member whose files have not been found yet? */
static bool is_wanted(const struct node_backups *b, const char *name)
{
	const char *at = b->members.data;
	struct url_list_item m;

	for (size_t i = 0; i < b->count; i++)
		if (strcmp(b->nodes[i]->is.name, name) == 0)
			return false;
	while (url_list_next(&at, &m))
		if (strcmp(m.name, name) == 0)
			return true;
	return false;
}

/* API servers with different signing keys would reject each other's tokens. */
static const char *find_difference(const struct node_tar *a,
                                   const struct node_tar *b)
{
	static const char *const shared[] = {
		KUBEADM_PKI "ca.key", KUBEADM_PKI "etcd/ca.key",
		KUBEADM_PKI "front-proxy-ca.key", KUBEADM_PKI "sa.key", NULL,
	};

	for (size_t i = 0; shared[i] != NULL; i++)
		if (strcmp(node_profile_text(a, shared[i])->data,
		           node_profile_text(b, shared[i])->data) != 0)
			return shared[i];
	return NULL;
}

static int add_node(struct node_backups *b,
                    const struct node_backups_snapshot *s, struct err *e)
{
	const char *differs;

	if (b->count == 0) {
		b->nodes[b->count++] = s->source;
		return read_members(b, s, e);
	}
	if (!is_wanted(b, s->source->is.name))
		return 0;
	differs = find_difference(&b->nodes[0]->files, &s->source->files);
	if (differs == NULL)
		b->nodes[b->count++] = s->source;
	else
		reporter_warn(b->events, s->source->is.name, "its files are "
		              "not used, because %s differs from the newer one "
		              "of %s", differs, b->nodes[0]->is.name);
	return 0;
}

/* Has a newer snapshot of the same node been read, with this result? */
static bool follows(const struct node_backups *b,
                    const struct node_backups_snapshot *s, bool usable)
{
	for (const struct node_backups_snapshot *o = b->snapshots; o < s; o++)
		if (o->source != NULL &&
		    (o->problem.kind == ERR_NONE) == usable &&
		    strcmp(o->entry->files.name, s->entry->files.name) == 0)
			return true;
	return false;
}

static int report_problems(const struct node_backups *b, struct err *e)
{
	if (b->count == 0) {
		*e = b->snapshots[0].problem;
		if (e->kind != ERR_MISSING)
			return -1;
		e->kind = ERR_REFUSED;
		return err_hint(e, "a rebuild needs the cluster's keys; if you "
		                "have a copy of /etc/kubernetes, follow "
		                "restore-etcd.md in the manual");
	}
	for (size_t i = 0; i < b->snapshot_count; i++) {
		const struct node_backups_snapshot *s = &b->snapshots[i];

		if (s->problem.kind != ERR_NONE && !follows(b, s, false))
			reporter_warn(b->events, "node files", "skipping %s",
			              ERR_BRIEF(&s->problem));
	}
	return 0;
}

int node_backups_read(struct node_backups *b, struct err *e)
{
	b->members = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	if (node_backups_list(b, e) < 0)
		return -1;
	for (size_t i = 0; i < b->snapshot_count && b->count < NODE_PLAN_MAX;
	     i++) {
		struct node_backups_snapshot *s = &b->snapshots[i];
		const int usable = follows(b, s, true) ? 0
		        : node_backups_load(b, s, e);

		if (usable < 0 || (usable == 1 && add_node(b, s, e) < 0))
			return -1;
	}
	return report_problems(b, e);
}

bool node_backups_are_stacked(const struct node_backups *b)
{
	struct err why = ERR_INIT;      /* node_backups_read() reports it */

	for (size_t i = 0; i < b->snapshot_count; i++) {
		const struct node_plan_source *s = b->snapshots[i].source;

		if (s != NULL &&
		    node_profile_check_stacked(&s->files, &why) == 0)
			return true;
	}
	return false;
}

/* ---- the keys for Secrets ---- */

struct key_trial {
	int fd;
	const struct db_check_summary *sum;
	struct database data;           /* opened on first use */
	bool opened;
	enum key_check_result result;
	char text[KEY_CHECK_TEXT];
};

static int try_keys(struct key_trial *t, const struct node_plan_source *s,
                    struct err *e)
{
	const struct buf *text = node_profile_text(&s->files, s->is.encryption);
	AUTO(key_set_clear) struct key_set keys = { .source = "" };
	struct key_check c = { .keys = &keys };
	int rc = 0;

	key_set_init(&keys, "the node files of %.64s", s->is.name);
	if (text->len > 0)
		key_set_from_text(&keys, text->data, text->len);
	if (key_check_is_needed(&keys, t->sum)) {
		if (!t->opened)
			rc = key_check_open(&t->data, t->fd, e);
		t->opened = true;
		if (rc == 0)
			rc = key_check_view(&c, &t->data.view, e);
	}
	t->result = key_check_describe(&c, t->text);
	return rc;
}

/* Try the nodes' newest files, and then those from the time of the data. */
static int search_keys(struct node_backups *b, struct key_trial *t,
                       struct err *e)
{
	size_t at = 0;

	/* Keys from after encryption was turned on need later manifests. */
	b->keys = b->nodes[0];
	if (b->is_rewound && b->keys->is.encryption[0] == '\0') {
		if (try_keys(t, b->keys, e) < 0)
			return -1;
		if (t->result != KEY_CHECK_FAILED)
			return 0;
	}
	while (at < b->snapshot_count && b->snapshots[at].entry != NULL &&
	       b->snapshots[at].entry->revision > t->sum->revision)
		at++;
	for (size_t i = 0; i < b->snapshot_count; i++) {
		struct node_backups_snapshot *s = &b->snapshots[i];
		const bool is_near = i + KEY_NEIGHBOURS >= at &&
		                     i < at + KEY_NEIGHBOURS;
		const int usable = is_near ||
		        s->source ? node_backups_load(b, s, e) : 0;

		if (usable < 0 || (usable && try_keys(t, s->source, e) < 0))
			return -1;
		if (usable && t->result != KEY_CHECK_FAILED) {
			b->keys = s->source;
			return 0;
		}
	}
	return try_keys(t, b->keys, e);
}

/* Encryption was being turned on or off when the cluster was lost. */
static void drop_other_nodes(struct node_backups *b)
{
	const bool encrypts = b->keys->is.encryption[0] != '\0';
	size_t kept = 0;

	for (size_t i = 0; i < b->count; i++)
		if ((b->nodes[i]->is.encryption[0] != '\0') == encrypts)
			b->nodes[kept++] = b->nodes[i];
		else
			reporter_warn(b->events, b->nodes[i]->is.name, "its "
			              "newest files are not used, because "
			              "their API server %s Secrets, unlike "
			              "that of '%.100s'",
			              encrypts ? "cannot decrypt" : "encrypts",
			              b->keys->label);
	if (kept == 0)
		b->nodes[kept++] = b->keys;
	b->count = kept;
}

enum err_cause node_backups_why_no_keys(const struct node_backups *b)
{
	for (size_t i = 0; i < b->snapshot_count; i++)
		if (b->snapshots[i].problem.cause == ERR_CAUSE_DENIED)
			return ERR_CAUSE_DENIED;
	return ERR_CAUSE_ABSENT;
}

int node_backups_choose_keys(struct node_backups *b, int fd,
                             const struct db_check_summary *sum,
                             enum key_check_result *out,
                             char text[KEY_CHECK_TEXT], struct err *e)
{
	struct key_trial t = { .fd = fd, .sum = sum, .data = DATABASE_INIT };
	const int rc = search_keys(b, &t, e);

	if (rc == 0)
		drop_other_nodes(b);
	*out = t.result;
	(void)memcpy(text, t.text, sizeof(t.text));
	database_close(&t.data);
	return rc;
}

void node_backups_clear(struct node_backups *b)
{
	for (size_t i = 0; i < b->snapshot_count; i++) {
		if (b->snapshots[i].source != NULL)
			node_tar_clear(&b->snapshots[i].source->files);
		free(b->snapshots[i].source);
	}
	free(b->snapshots);
	buf_close(&b->members);
}
