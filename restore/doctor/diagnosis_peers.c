/* diagnosis_peers.c - reads the member list from a database that may be
 * damaged, and matches data directories with members. */

#include "db/bolt/salvage.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/raft/raft_roles.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/str.h"
#include "util/formats/json.h"
#include "util/formats/protobuf.h"

/* From this release on, etcd takes the membership from its database. */
enum { MINOR_WITH_STORED_MEMBERS = 6 };

struct peer_reader {
	struct diagnosis *d;
	struct diagnosis_member *owner; /* of the database */
	const struct diagnosis_paths *paths;
	bool adds_members;              /* no earlier list was intact */
	bool damaged;                   /* the voters cannot be counted */
	uint64_t ids[DIAGNOSIS_MEMBERS_MAX];    /* in this list */
	bool votes[DIAGNOSIS_MEMBERS_MAX];
	size_t id_count;
	bool has_urls;                  /* this release updates the entries */
	bool has_raft_files;            /* the next fields have been read */
	struct raft_log log;
	struct raft_roles roles;
};

/* ---- the member list ---- */

static bool is_entry_of(const struct diagnosis_member *m, uint64_t id,
                        const char *name)
{
	if (m->copy)
		return false;
	return m->id != 0 ? m->id == id
	                  : name[0] != '\0' && strcmp(m->name, name) == 0;
}

struct diagnosis_member *diagnosis_peers_enter(struct diagnosis *d, uint64_t id,
                                               const char *name, bool learner,
                                               struct err *e)
{
	struct diagnosis_member *m = NULL;

	for (size_t i = 0; m == NULL && i < d->member_count; i++)
		if (is_entry_of(&d->members[i], id, name))
			m = &d->members[i];
	if (m == NULL && (m = diagnosis_add_member(d, e)) == NULL)
		return NULL;
	d->voters += !m->listed && !learner;
	m->id = id;
	m->listed = true;
	m->learner = learner;
	STR_COPY(m->name, MEMBER_LABEL(name, id));
	return m;
}

void diagnosis_peers_identify(struct diagnosis *d)
{
	struct diagnosis_member *unknown = NULL, *match = NULL;
	size_t unknowns = 0, matches = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		if (m->dir != NULL && m->id == 0 && !m->in_use && !m->copy) {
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
	(void)memcpy(unknown->name, match->name, sizeof(match->name));
	(void)memcpy(unknown->url, match->url, sizeof(match->url));
	(void)memcpy(unknown->peer_url, match->peer_url,
	             sizeof(match->peer_url));
	(void)memcpy(unknown->why, match->why, sizeof(match->why));
	unknown->detail = match->detail;
	unknown->id = match->id;
	unknown->listed = true;
	unknown->learner = match->learner;
	unknown->unstarted = match->unstarted;
	unknown->asked = match->asked;
	unknown->data = match->data;
	*match = d->members[--d->member_count];
}

/* ---- the database ---- */

static int on_lost(void *arg, struct page_key, struct page_key, struct err *)
{
	((struct peer_reader *)arg)->damaged = true;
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
			STR_COPY(m->url, url);
	}
}

/* Some releases, such as 3.5.16, never update an entry of the bucket.  The
 * member's role, name and client URLs are then only in the Raft files.  They
 * stay unknown if a running etcd purges or extends its WAL meanwhile. */
static int read_raft_files(struct peer_reader *x, struct err *e)
{
	if (x->has_raft_files)
		return 0;
	x->has_raft_files = true;
	if (raft_roles_read(&x->roles, x->paths->snap, e) < 0)
		return -1;
	if (raft_log_read(&x->log, x->paths->wal, ".wal", e) == 0)
		return 0;
	raft_log_close(&x->log);
	return x->owner->in_use ? 0 : -1;
}

/* A member whose role is unknown is queried like a voter. */
static bool is_still_learner(struct peer_reader *x, uint64_t id)
{
	const uint64_t last = x->log.last_index > x->owner->index
	                      ? x->log.last_index : x->owner->index;
	const enum raft_role role = raft_roles_find(&x->roles, &x->log, id,
	                                            last);

	if (x->owner->minor_version >= MINOR_WITH_STORED_MEMBERS)
		return role != RAFT_ROLE_VOTER;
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
	AUTO_JSON struct json *store = NULL;
	const char *text;
	char path[128];

	(void)snprintf(path, sizeof(path), "/0/members/%" PRIx64 "/attributes",
	               id);
	for (size_t i = x->log.count; i-- > 0;) {
		const struct raft_log_entry *entry = &x->log.entries[i];
		struct protobuf_field f = protobuf_find(
			entry->request, entry->len, DIAGNOSIS_V2_PATH);

		if (f.len != strlen(path) || memcmp(f.data, path, f.len) != 0)
			continue;
		f = protobuf_find(entry->request, entry->len,
		                  DIAGNOSIS_V2_VALUE);
		return parse_or_null(f.data, f.len);
	}
	(void)snprintf(path, sizeof(path), "Root.Children.0.Children.members."
	               "Children.%" PRIx64 ".Children.attributes.Value", id);
	store = parse_or_null(snapshot->data, snapshot->data_len);
	text = json_text_at(store, path);
	return parse_or_null(text, strlen(text));
}

static void set_peer_url(struct diagnosis_member *m, const struct json *stored)
{
	const char *url = json_text(json_find(stored, "peerURLs[0]"));

	if (url != NULL)
		STR_COPY(m->peer_url, url);
}

/* The owner may be missing from a newer list. */
static void name_owner(struct diagnosis_member *m, const struct json *stored)
{
	if (m->name[0] == '\0' && !m->copy)
		STR_COPY(m->name, json_text_at(stored, "name"));
}

static int enter_stored(struct peer_reader *x, uint64_t id,
                        const struct json *stored, bool learner, struct err *e)
{
	const bool has_urls = json_count(json_find(stored, "clientURLs")) > 0;
	const struct json *attributes = stored;
	struct diagnosis_member *m = NULL;
	AUTO_JSON struct json *published = NULL;
	const char *name;

	if ((learner || !has_urls) && read_raft_files(x, e) < 0)
		return -1;
	if (!has_urls)
		published = find_attributes(x, id);
	if (published != NULL)
		attributes = published;
	name = json_text_at(attributes, "name");
	learner = learner && is_still_learner(x, id);
	x->has_urls |= has_urls;
	if (x->id_count < DIAGNOSIS_MEMBERS_MAX) {
		x->votes[x->id_count] = !learner;
		x->ids[x->id_count++] = id;
	}
	if (id == x->owner->id) {
		name_owner(x->owner, attributes);
		set_peer_url(x->owner, stored);
	}
	if (!x->adds_members)
		return 0;
	m = diagnosis_peers_enter(x->d, id, name, learner, e);
	if (m == NULL)
		return -1;
	m->unstarted = name[0] == '\0';
	choose_url(m, json_find(attributes, "clientURLs"));
	set_peer_url(m, stored);
	return 0;
}

static uint64_t id_in_key(const struct page_item *it)
{
	char id[ETCD_CLUSTER_LABEL];

	str_copy_upto(id, sizeof(id), it->key, it->key_len);
	return strtoull(id, NULL, 16);
}

static int on_member(void *arg, const struct page *,
                     const struct page_item *it, struct err *e)
{
	struct peer_reader *x = arg;
	AUTO_JSON struct json *j = NULL;
	bool learner = false;

	/* Member IDs exceed the range that json_parse() accepts. */
	if (it == NULL || json_parse_stored(&j, (const char *)it->value,
	                                    it->value_len, BUF_MAX_TEXT,
	                                    e) < 0 ||
	    json_opt_bool(j, "isLearner", &learner, e) < 0) {
		x->damaged = true;
		return 0;
	}
	return enter_stored(x, id_in_key(it), j, learner, e);
}

static int read_members(struct peer_reader *x, struct err *e)
{
	const struct salvage_visitor members = { on_member, on_lost, x };
	struct diagnosis *d = x->d;
	const int found = diagnosis_buckets_visit(x->paths->db, "members",
	                                          &members, e);

	x->damaged |= found == 0;
	if (found <= 0 || !x->adds_members)
		return found < 0 ? -1 : 0;
	/* An earlier, damaged database may have listed some of them. */
	d->voters = 0;
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		d->voters += !x->damaged && m->listed && !m->learner;
		/* The name may be in a part of the WAL that was not read. */
		if (!x->has_urls && (x->log.count == 0 || x->log.faults > 0))
			m->unstarted = false;
	}
	return 0;
}

/* ---- removed members ---- */

static bool is_listed(const struct peer_reader *x, uint64_t id)
{
	for (size_t i = 0; i < x->id_count; i++)
		if (x->ids[i] == id)
			return true;
	return false;
}

static int on_removed(void *arg, const struct page *,
                      const struct page_item *it, struct err *e)
{
	struct peer_reader *x = arg;
	struct diagnosis_removal removal = { .witness = x->owner };

	if (it == NULL || is_listed(x, id_in_key(it)))
		return 0;
	removal.id = id_in_key(it);
	return diagnosis_history_add_removal(x->d, removal, e);
}

/* A restore by etcd 3.4 keeps the old cluster's buckets, whose IDs may be in
 * use again. */
static int read_removed(struct peer_reader *x, struct err *e)
{
	const struct salvage_visitor removed = { on_removed, on_lost, x };

	if (!x->owner->examined || x->owner->restored)
		return 0;
	return diagnosis_buckets_visit(x->paths->db, "members_removed",
	                               &removed, e) < 0 ? -1 : 0;
}

/* A removed member is missing from its own list, but the WAL may still have the
 * entry that added it. */
static int name_removed_owner(struct peer_reader *x, struct err *e)
{
	struct json *j;

	if (read_raft_files(x, e) < 0)
		return -1;
	j = find_attributes(x, x->owner->id);
	name_owner(x->owner, j);
	json_free(j);
	for (size_t i = 0; i < x->log.count; i++) {
		const struct raft_log_entry *entry = &x->log.entries[i];
		struct protobuf_field f =
			protobuf_find(entry->request, entry->change_len,
			              DIAGNOSIS_CHANGE_MEMBER);

		if (f.varint != x->owner->id)
			continue;
		f = protobuf_find(entry->request, entry->change_len,
		                  DIAGNOSIS_CHANGE_CONTEXT);
		j = parse_or_null(f.data, f.len);
		name_owner(x->owner, j);
		set_peer_url(x->owner, j);
		json_free(j);
	}
	return 0;
}

/* The log has been read if the owner is a learner. */
static bool is_removed(const struct peer_reader *x, uint64_t id)
{
	for (size_t i = 0; i < x->log.count; i++)
		if (diagnosis_log_removed(&x->log.entries[i]) == id)
			return true;
	return diagnosis_history_records(x->d, x->owner, id);
}

/* --force-new-cluster on a learner removes all voters.  etcd may crash before
 * it records those entries as committed. */
static void check_voters(struct peer_reader *x, bool owner_removed)
{
	struct diagnosis *d = x->d;

	if (x->damaged || !x->owner->examined ||
	    !(is_listed(x, x->owner->id) || owner_removed))
		return;
	for (size_t i = 0; i < x->id_count; i++)
		if (x->votes[i] && !is_removed(x, x->ids[i]))
			return;
	diagnosis_add(d, x->owner, CAUSE_NO_VOTERS, "its WAL removes the last "
	              "voting member, as --force-new-cluster does on a "
	              "learner");
}

int diagnosis_peers(struct diagnosis *d, struct diagnosis_member *m,
                    struct err *e)
{
	struct diagnosis_paths paths = { .db = "" };
	struct peer_reader x = {
		.d = d, .owner = m, .paths = &paths,
		.adds_members = d->voters == 0,
	};
	bool removed;
	int rc = -1;

	if (diagnosis_files_paths(m, &paths, e) < 0 ||
	    read_members(&x, e) < 0 || read_removed(&x, e) < 0)
		goto out;
	removed = diagnosis_history_records(d, m, m->id);
	if (removed && !is_listed(&x, m->id) && name_removed_owner(&x, e) < 0)
		goto out;
	check_voters(&x, removed);
	/* A single member needs no list, which a damaged database may lack. */
	if (d->voters == 0 && d->member_count == 1) {
		if (read_raft_files(&x, e) < 0)
			goto out;
		d->voters = raft_roles_count(&x.roles, &x.log) == 1;
	}
	rc = 0;
out:
	raft_log_close(&x.log);
	raft_roles_close(&x.roles);
	return rc;
}
