/* diagnosis_peers.c - reads the member list from a database that may be
 * damaged, and matches data directories with members. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "db/bolt/salvage.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/raft/raft_roles.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/protobuf.h"

#define MEMBERS_BUCKET "members"

enum { V2_PATH = 3, V2_VALUE = 4 };     /* fields of a v2 request */

struct peer_reader {
	struct diagnosis *d;
	struct page_item bucket;        /* its key is NULL until it is found */
	_Bool damaged;                  /* the voters cannot be counted */
	const struct diagnosis_member *owner;   /* of the database */
	const struct diagnosis_paths *paths;
	_Bool has_raft_files;           /* the next fields have been read */
	struct raft_log log;
	struct raft_roles roles;
};

/* ---- the member list ---- */

static _Bool is_entry_of(const struct diagnosis_member *m, uint64_t id,
                         const char *name)
{
	return m->id != 0 ? m->id == id
	                  : name[0] != '\0' && strcmp(m->name, name) == 0;
}

struct diagnosis_member *diagnosis_peers_enter(struct diagnosis *d, uint64_t id,
                                               const char *name, _Bool learner,
                                               struct err *e)
{
	struct diagnosis_member *m = NULL;
	char label[ETCD_CLUSTER_LABEL];

	for (size_t i = 0; m == NULL && i < d->member_count; i++)
		if (is_entry_of(&d->members[i], id, name))
			m = &d->members[i];
	if (m == NULL && (m = diagnosis_add_member(d, e)) == NULL)
		return NULL;
	d->voters += !m->listed && !learner;
	m->id = id;
	m->listed = 1;
	m->learner = learner;
	(void)snprintf(m->name, sizeof(m->name), "%s",
	               etcd_cluster_label(name, id, label));
	return m;
}

void diagnosis_peers_identify(struct diagnosis *d)
{
	struct diagnosis_member *unknown = NULL, *match = NULL;
	size_t unknowns = 0, matches = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		if (m->dir != NULL && m->id == 0 && !m->in_use) {
			unknown = m;
			unknowns++;
		} else if (m->dir == NULL && m->listed && !m->responds) {
			match = m;
			matches++;
		}
	}
	if (unknowns != 1 || matches != 1)
		return;
	/* Only members with a directory have findings yet, and they come first,
	 * so the others may move. */
	match->dir = unknown->dir;
	match->wal_dir = unknown->wal_dir;
	match->examined = unknown->examined;
	match->revision = unknown->revision;
	match->index = unknown->index;
	match->bytes = unknown->bytes;
	*unknown = *match;
	*match = d->members[--d->member_count];
}

/* ---- the database ---- */

static int on_bucket(void *arg, const struct page *p,
                     const struct page_item *it, struct err *e)
{
	struct peer_reader *x = arg;

	(void)p;
	(void)e;
	if (it != NULL && it->is_bucket &&
	    page_key_cmp(it->key, it->key_len, MEMBERS_BUCKET,
	                 strlen(MEMBERS_BUCKET)) == 0)
		x->bucket = *it;
	return 0;
}

static int on_lost(void *arg, struct salvage_key from, struct salvage_key to,
                   struct err *e)
{
	(void)from;
	(void)to;
	(void)e;
	((struct peer_reader *)arg)->damaged = 1;
	return 0;
}

/* Prefer a URL that other hosts can use. */
static void choose_url(struct diagnosis_member *m, const struct json *urls)
{
	for (size_t i = 0; i < json_count(urls); i++) {
		const char *url = json_text(json_item(urls, i));

		if (url != NULL && str_has_prefix(url, "http") &&
		    strchr(url, ',') == NULL && (m->url[0] == '\0' ||
		    !etcd_endpoints_is_loopback(url)))
			(void)snprintf(m->url, sizeof(m->url), "%s", url);
	}
}

/* Some releases, such as 3.5.16, never update an entry of the bucket.  The
 * member's role, name and client URLs are then only in the Raft files.  The WAL
 * of a running etcd is not read, because it changes. */
static int read_raft_files(struct peer_reader *x, struct err *e)
{
	if (x->has_raft_files)
		return 0;
	x->has_raft_files = 1;
	if (raft_roles_read(&x->roles, x->paths->snap, e) < 0)
		return -1;
	if (x->owner->in_use)
		return 0;
	return raft_log_read(&x->log, x->paths->wal, ".wal", e);
}

/* A member whose role is unknown is queried like a voter. */
static _Bool is_still_learner(struct peer_reader *x, uint64_t id)
{
	const uint64_t last = x->log.last_index > x->owner->index
	                      ? x->log.last_index : x->owner->index;
	const enum raft_role role = raft_roles_find(
		&x->roles, &x->log, id, x->owner->in_use ? INT64_MAX : last);

	x->damaged |= role == RAFT_ROLE_UNKNOWN;
	return role == RAFT_ROLE_LEARNER;
}

/* Returns NULL for invalid text, which leaves the member's address unknown. */
static struct json *parse_or_null(const void *text, size_t len)
{
	struct err ignored = ERR_INIT;
	struct json *j = NULL;

	if (len == 0 ||
	    json_parse_stored(&j, text, len, BUF_MAX_STATE, &ignored) < 0)
		return NULL;
	return j;
}

/* Each member publishes its name and client URLs to the v2 store when it
 * starts.  Returns NULL if no such record is left. */
static struct json *find_attributes(const struct peer_reader *x, uint64_t id)
{
	const struct snapfile *snapshot = &x->roles.snapshot;
	struct json *store, *found;
	const char *text;
	char path[128];

	(void)snprintf(path, sizeof(path), "/0/members/%" PRIx64 "/attributes",
	               id);
	for (size_t i = x->log.count; i-- > 0;) {
		const struct raft_log_entry *entry = &x->log.entries[i];
		struct protobuf_field f =
			protobuf_find(entry->request, entry->len, V2_PATH);

		if (f.len != strlen(path) || memcmp(f.data, path, f.len) != 0)
			continue;
		f = protobuf_find(entry->request, entry->len, V2_VALUE);
		return parse_or_null(f.data, f.len);
	}
	(void)snprintf(path, sizeof(path), "Root.Children.0.Children.members."
	               "Children.%" PRIx64 ".Children.attributes.Value", id);
	store = parse_or_null(snapshot->data, snapshot->data_len);
	text = json_text_at(store, path);
	found = parse_or_null(text, strlen(text));
	json_free(store);
	return found;
}

static int enter_stored(struct peer_reader *x, uint64_t id,
                        const struct json *stored, _Bool learner, struct err *e)
{
	const _Bool has_urls = json_count(json_find(stored, "clientURLs")) > 0;
	const char *peer_url =
		json_text(json_item(json_find(stored, "peerURLs"), 0));
	struct json *published = NULL;
	struct diagnosis_member *m;

	if ((learner || !has_urls) && read_raft_files(x, e) < 0)
		return -1;
	if (!has_urls)
		published = find_attributes(x, id);
	if (published != NULL)
		stored = published;
	m = diagnosis_peers_enter(x->d, id, json_text_at(stored, "name"),
	                          learner && is_still_learner(x, id), e);
	if (m != NULL)
		choose_url(m, json_find(stored, "clientURLs"));
	if (m != NULL && peer_url != NULL)
		(void)snprintf(m->peer_url, sizeof(m->peer_url), "%s",
		               peer_url);
	json_free(published);
	return m == NULL ? -1 : 0;
}

static int on_member(void *arg, const struct page *p,
                     const struct page_item *it, struct err *e)
{
	struct peer_reader *x = arg;
	char id[ETCD_CLUSTER_LABEL];
	struct json *j = NULL;
	_Bool learner = 0;
	int rc;

	(void)p;
	/* Member IDs exceed the range that json_parse() accepts. */
	if (it == NULL || json_parse_stored(&j, (const char *)it->value,
	                                    it->value_len, BUF_MAX_TEXT,
	                                    e) < 0 ||
	    json_opt_bool(j, "isLearner", &learner, e) < 0) {
		x->damaged = 1;
		json_free(j);
		return 0;
	}
	str_copy_upto(id, sizeof(id), it->key, it->key_len);
	rc = enter_stored(x, strtoull(id, NULL, 16), j, learner, e);
	json_free(j);
	return rc;
}

/* Free pages are not searched for a root, because they may list the addresses
 * of former members. */
static int read_members(struct peer_reader *x, struct salvage *file,
                        struct err *e)
{
	const struct salvage_visitor buckets = { on_bucket, on_lost, x };
	const struct salvage_visitor members = { on_member, on_lost, x };
	struct diagnosis *d = x->d;

	for (unsigned i = 0; i < file->meta_count && x->bucket.key == NULL; i++)
		if (salvage_walk(file, file->metas[i].root, &buckets, e) < 0)
			return -1;
	if (x->bucket.key == NULL)
		return 0;
	x->damaged = 0;
	if (salvage_bucket(file, &x->bucket, &members, e) < 0)
		return -1;
	/* An earlier, damaged database may have listed some of them. */
	d->voters = 0;
	for (size_t i = 0; !x->damaged && i < d->member_count; i++)
		d->voters += d->members[i].listed && !d->members[i].learner;
	return 0;
}

int diagnosis_peers(struct diagnosis *d, const struct diagnosis_member *m,
                    struct err *e)
{
	struct salvage file = SALVAGE_INIT;
	struct diagnosis_paths paths = { .db = "" };
	struct peer_reader x = { .d = d, .owner = m, .paths = &paths };
	void *map = MAP_FAILED;
	struct stat st;
	int fd, rc;

	if (diagnosis_files_paths(m, &paths, e) < 0)
		return -1;
	if (file_open(paths.db, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = fstat(fd, &st);
	if (rc == 0 && st.st_size > 0) {
		map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd,
		           0);
		rc = map == MAP_FAILED ? -1 : 0;
	}
	if (rc < 0)
		(void)err_sys(e, "cannot map '%s'", paths.db);
	(void)close(fd);
	if (map == MAP_FAILED)
		return rc;
	rc = salvage_open(&file, map, (size_t)st.st_size, e);
	if (rc == 0)
		rc = read_members(&x, &file, e);
	raft_log_close(&x.log);
	raft_roles_close(&x.roles);
	salvage_close(&file);
	(void)munmap(map, (size_t)st.st_size);
	return rc;
}
