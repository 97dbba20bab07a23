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

#define MEMBERS_BUCKET "members"

struct peer_reader {
	struct diagnosis *d;
	struct page_item bucket;        /* its key is NULL until it is found */
	_Bool damaged;                  /* the voters cannot be counted */
	const struct diagnosis_member *owner;   /* of the database */
	const struct diagnosis_paths *paths;
	_Bool has_log;                  /* the next fields have been read */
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

/* A member whose role is unknown is queried like a voter. */
static int check_learner(struct peer_reader *x, uint64_t id, _Bool *learner,
                         struct err *e)
{
	const struct raft_log *log = &x->log;
	enum raft_role role = RAFT_ROLE_UNKNOWN;

	if (!x->owner->in_use) {
		if (!x->has_log &&
		    (raft_roles_read(&x->roles, x->paths->snap, e) < 0 ||
		     raft_log_read(&x->log, x->paths->wal, ".wal", e) < 0))
			return -1;
		x->has_log = 1;
		role = raft_roles_find(&x->roles, log, id,
		                       log->last_index > x->owner->index
		                       ? log->last_index : x->owner->index);
	}
	*learner = role == RAFT_ROLE_LEARNER;
	x->damaged |= role == RAFT_ROLE_UNKNOWN;
	return 0;
}

static int on_member(void *arg, const struct page *p,
                     const struct page_item *it, struct err *e)
{
	struct peer_reader *x = arg;
	struct diagnosis_member *m = NULL;
	char id[ETCD_CLUSTER_LABEL];
	struct json *j = NULL;
	_Bool learner = 0;
	uint64_t number;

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
	number = strtoull(id, NULL, 16);
	if (!learner || check_learner(x, number, &learner, e) == 0)
		m = diagnosis_peers_enter(x->d, number, json_text_at(j, "name"),
		                          learner, e);
	if (m != NULL)
		choose_url(m, json_find(j, "clientURLs"));
	json_free(j);
	return m == NULL ? -1 : 0;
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
	salvage_close(&file);
	(void)munmap(map, (size_t)st.st_size);
	return rc;
}
