/* classify.c - recognise a stored file without reading all of it. */
#include "backup/catalog/classify.h"

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_index.h"
#include "backup/archive/encrypted.h"
#include "backup/archive/manifest_parse.h"
#include "backup/archive/name.h"
#include "backup/archive/trust.h"
#include "backup/catalog/consistency.h"
#include "backup/catalog/consistency_pending.h"
#include "backup/catalog/sidecar.h"
#include "backup/store/local_store.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"

/* The number of bytes to fetch from each end of a remote file. */
enum { PROBE_BYTES = 64 << 10 };

bool classify_is_named(const struct catalog_entry *en)
{
	return name_stem(en->name) < strlen(en->name) ||
	       str_has_suffix(en->name, "_etcd");
}

static void note(struct catalog_entry *en, enum catalog_kind kind,
                 enum verdict verdict, const char *text)
{
	en->kind = kind;
	en->verdict = verdict;
	(void)snprintf(en->note, sizeof(en->note), "%.*s",
	               (int)strcspn(text, "\n"), text);
}

static void mark_foreign(struct catalog_entry *en, const char *text)
{
	note(en, CATALOG_FOREIGN, VERDICT_NOT_UNDERSTOOD, text);
}

/* Classify an entry after an error. A system error makes it unreadable, and a
 * refusal makes it foreign. It counts as damaged only if Lifeboat wrote it or
 * it is named like a snapshot. */
static void classify_error(struct catalog_entry *en, const struct err *e)
{
	if (e->kind == ERR_SYS)
		note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED, ERR_TEXT(e));
	else if (e->kind == ERR_REFUSED)
		mark_foreign(en, ERR_TEXT(e));
	else if (en->ours || classify_is_named(en))
		note(en, CATALOG_DAMAGED, VERDICT_DAMAGED, ERR_TEXT(e));
	else
		mark_foreign(en, "not a snapshot");
}

/* A name that does not fit is omitted, because a part of it would match no
 * member. */
static void note_members(struct catalog_entry *en, const struct manifest *m)
{
	size_t len = 0;

	if (m->member_name != NULL)
		STR_COPY(en->member, m->member_name);
	for (size_t i = 0; i < m->member_count; i++) {
		const char *name = m->members[i].name;

		if (name != NULL && name[0] != '\0' &&
		    len + strlen(name) + 1 < sizeof(en->members))
			len += (size_t)snprintf(en->members + len,
			                        sizeof(en->members) - len,
			                        "%s%s", len > 0 ? "," : "",
			                        name);
	}
}

static void from_manifest(struct catalog_entry *en, enum catalog_kind kind,
                          const struct manifest *m)
{
	int64_t t;

	en->kind = kind;
	en->ours = true;
	en->timeline = m->timeline;
	en->origin = m->origin;
	en->fork = m->fork;
	en->timeline_differs = m->timeline_differs;
	en->revision = m->revision;
	en->revision_crc = m->revision_crc;
	en->kube_uid_crc = m->kube_uid_crc;
	en->raft_index = m->raft_index;
	en->keys = m->live_keys;
	if (m->hash_revision == m->revision) {
		en->hash = m->hash;
		en->hash_compact_revision = m->hash_compact_revision;
	}
	en->image_bytes = m->image_size;
	en->cluster_id = m->cluster_id;
	en->verdict = m->verdict;
	en->early = manifest_is_deferred(m);
	en->is_extra = m->is_extra;
	en->quorum = consistency_is_quorum(consistency_count(m, MANIFEST_EQUAL),
	                                   m->member_count);
	en->different = consistency_count(m, MANIFEST_DIFFERENT);
	consistency_describe(m, en->note, sizeof(en->note));
	catalog_node_read(&en->files, m);
	note_members(en, m);
	if (m->node != NULL)
		STR_COPY(en->node, m->node);
	if (m->started != NULL && name_time(m->started, &t) != NULL) {
		en->taken = t;
		en->taken_by = CATALOG_BY_MANIFEST;
	}
}

/* An archive from another program is a snapshot if its first entry is a
 * database. */
static void inspect_packed(struct catalog_entry *en, int fd)
{
	AUTO_ARCHIVE struct archive_in *a = NULL;
	const struct tar_entry *p = NULL;
	struct err e = ERR_INIT;
	int rc = archive_in_open(&a, fd, &e);

	if (rc == 0 && archive_in_form(a) == FILE_TYPE_DB_PACKED) {
		note(en, CATALOG_DATABASE, VERDICT_NOT_CHECKED, "compressed");
		return;
	}
	if (rc == 0)
		rc = archive_in_next(a, &p, &e);
	if (rc < 0 && e.kind != ERR_CORRUPT)
		classify_error(en, &e);
	else if (rc < 0 || p->role == TAR_ENTRY_DATABASE)
		note(en, CATALOG_NO_INDEX, VERDICT_NOT_CHECKED,
		     "truncated or repacked; run 'lifeboat snapshot verify'");
	else
		mark_foreign(en, "archive from another program; check it with "
		             "'lifeboat snapshot verify NAME'");
}

static void inspect_archive(struct catalog_entry *en, int fd, bool encrypted)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err e = ERR_INIT;

	if (manifest_parse_fast(&m, fd, &e) == 0) {
		from_manifest(en, CATALOG_ARCHIVE, &m);
		recipients_from_manifest(&en->recipients, &m, encrypted);
	} else if (e.kind == ERR_MISSING) {
		inspect_packed(en, fd);
	} else if (e.kind == ERR_REFUSED) {
		/* A newer version of Lifeboat wrote this archive. */
		note(en, CATALOG_ARCHIVE, VERDICT_NOT_UNDERSTOOD, ERR_TEXT(&e));
	} else {
		en->ours = e.kind == ERR_CORRUPT;
		classify_error(en, &e);
	}
}

/* In a zip that Lifeboat wrote, the manifest is the last entry. */
static void inspect_zip(struct catalog_entry *en, int fd)
{
	AUTO_ARCHIVE struct archive_in *a = NULL;
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const struct tar_entry *p = NULL;
	struct err e = ERR_INIT;
	int rc = archive_in_open(&a, fd, &e);

	mark_foreign(en, "a zip without a snapshot");
	while (rc == 0 && (rc = archive_in_next(a, &p, &e)) == 0 && p != NULL) {
		if (p->role == TAR_ENTRY_DATABASE)
			note(en, archive_in_form(a) == FILE_TYPE_RKE_ZIP
			     ? CATALOG_RKE_ZIP : CATALOG_DATABASE,
			     VERDICT_NOT_CHECKED, "");
		else if (p->role == TAR_ENTRY_MANIFEST &&
		         en->kind == CATALOG_RKE_ZIP &&
		         archive_in_slurp(a, &text, &e) == 0 &&
		         manifest_parse(&m, text.data, text.len, &e) == 0)
			from_manifest(en, CATALOG_RKE_ZIP, &m);
	}
	if (rc < 0)
		classify_error(en, &e);
}

static void inspect_content(struct catalog_entry *en, int fd, bool remote)
{
	enum file_type form;
	struct err e = ERR_INIT;

	if (file_type_recognise(fd, &form, &e) < 0)
		classify_error(en, &e);
	else if (form == FILE_TYPE_RKE_ZIP && remote)
		note(en, CATALOG_RKE_ZIP, VERDICT_NOT_CHECKED,
		     "remote zip files are not inspected");
	else if (form == FILE_TYPE_TAR_ZSTD || form == FILE_TYPE_ENCRYPTED)
		inspect_archive(en, fd, form == FILE_TYPE_ENCRYPTED);
	else if (form == FILE_TYPE_RKE_ZIP)
		inspect_zip(en, fd);
	else if (form == FILE_TYPE_DB)
		note(en, CATALOG_DATABASE, VERDICT_NOT_CHECKED, "");
	else if (form == FILE_TYPE_DB_BARE)
		note(en, CATALOG_BARE, VERDICT_NOT_CHECKED, "");
	else
		inspect_packed(en, fd);
}

/* Of a file without a valid signature, only the name and the timeline ID are
 * kept.  The ID lets the file expire, but assigns it to no timeline. */
static void inspect_trusted(struct catalog_entry *en, int fd, struct store *s)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct catalog_entry named = *en;
	struct err e = ERR_INIT;
	const int required = trust_requires(s, &e);

	if (required > 0 && encrypted_authenticate(fd, en->name, &m, &e) == 0) {
		from_manifest(en, CATALOG_ARCHIVE, &m);
		recipients_from_manifest(&en->recipients, &m, true);
		return;
	}
	inspect_content(en, fd, s->remote);
	if (required == 0 || !catalog_has_verdict(en))
		return;
	if (en->kind == CATALOG_DAMAGED || en->kind == CATALOG_UNREADABLE)
		note(&named, en->kind, en->verdict, en->note);
	else if (e.sys == TRUST_UNSIGNED)
		note(&named, CATALOG_UNSIGNED, VERDICT_NOT_CHECKED, e.text);
	else if (e.kind == ERR_REFUSED)         /* from a newer version */
		return;
	else
		classify_error(&named, &e);
	named.timeline = en->timeline;
	*en = named;
}

/* Fetch both ends of the file, and fetch more if the manifest is unusually
 * long. */
static int open_ends(struct store *s, const struct store_item *i, int *out_fd,
                     struct err *e)
{
	uint64_t want;
	int fd;

	if (store_open_ends(s, i, PROBE_BYTES, &fd, e) < 0)
		return -1;
	want = archive_index_reach(fd, i->size);
	if (want > PROBE_BYTES && s->remote) {
		(void)close(fd);
		return store_open_ends(s, i, (size_t)want, out_fd, e);
	}
	*out_fd = fd;
	return 0;
}

/* Apply the verification record. A corrupt record is reported but does not make
 * the snapshot damaged. An unreadable one may record damage, so the verdict is
 * unknown. */
static void apply_sidecar(struct catalog_entry *en, struct store *s, int fd)
{
	const struct sidecar_finding *why;
	struct err e = ERR_INIT;
	char at[CLOCK_TEXT];
	struct sidecar r;

	if (sidecar_read(&r, s, en->name, &e) < 0) {
		if (e.kind != ERR_MISSING && e.kind != ERR_CORRUPT) {
			note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED,
			     ERR_TEXT(&e));
			en->cause = e.cause;
			en->archived = e.sys == STORE_ARCHIVED;
			en->ours = false; /* retention must leave it alone */
		} else if (e.kind == ERR_CORRUPT && en->note[0] == '\0') {
			note(en, en->kind, en->verdict, ERR_TEXT(&e));
		}
		return;
	}
	if (!sidecar_matches(&r, fd, en->size))
		return;
	en->restored = r.restored != 0;
	en->verdict = sidecar_judge(&r, en->verdict, &why);
	if (why != &r.damage)
		en->compared = en->verdict;
	if (why == &r.compared) {
		en->quorum |= why->quorum;
		en->different = why->different;
	}
	if (why == NULL ||
	    (en->verdict == VERDICT_VERIFIED && en->different == 0))
		return;
	clock_format_utc(why->at * CLOCK_NS, at);
	(void)snprintf(en->note, sizeof(en->note), "%s (%s, %.10s)", why->text,
	               why->by, at);
}

/* Classify a file that is not an auxiliary file. Returns false if it was not
 * found. */
static bool inspect_file(struct catalog_entry *en, const struct store_item *i,
                         struct store *s)
{
	struct err e = ERR_INIT;
	struct name n;
	int fd;

	if (name_parse(en->name, &n)) {
		en->taken = n.time;
		en->taken_by = CATALOG_BY_NAME;
		en->revision = n.revision;
		STR_COPY(en->node, n.node);
	}
	if (open_ends(s, i, &fd, &e) < 0) {
		note(en, CATALOG_UNREADABLE, VERDICT_NOT_CHECKED, ERR_TEXT(&e));
		en->cause = e.cause;
		en->archived = e.sys == STORE_ARCHIVED;
		return e.kind != ERR_MISSING;
	}
	inspect_trusted(en, fd, s);
	en->compared = en->verdict;
	if (en->sidecar_size > 0 && catalog_has_verdict(en) &&
	    en->kind != CATALOG_UNSIGNED)
		apply_sidecar(en, s, fd);
	(void)close(fd);
	return true;
}

/* Recognise auxiliary files: locks, pins, verification records, change logs,
 * and the state of drills and consistency checks. */
static bool is_helper(const char *name)
{
	struct name n;

	return name_parse_changelog(name, &n) || local_store_is_pin(name) ||
	       store_is_sidecar(name, NULL) || consistency_pending_is(name) ||
	       (name[0] == '.' && (str_has_suffix(name, ".lock") ||
	                           str_has_suffix(name, ".lifeboat-part") ||
	                           str_has_suffix(name, CATALOG_MOUNTED) ||
	                           str_has_suffix(name, CATALOG_WORKING) ||
	                           strcmp(name, TIMELINE_STATE_FILE) == 0 ||
	                           strcmp(name, ".drill.json") == 0));
}

void classify_expect(struct store *s, const struct store_item *i)
{
	if (!is_helper(i->name))
		store_expect(s, i, PROBE_BYTES, PROBE_BYTES);
}

bool classify(struct catalog_entry *en, const struct store_item *i,
              struct store *s)
{
	(void)memcpy(en->name, i->name, sizeof(en->name));
	en->size = i->size;
	en->mtime = en->taken = i->mtime;
	en->taken_by = CATALOG_BY_MTIME;
	en->pinned = i->pinned;
	en->sidecar_size = i->sidecar_size;
	en->verdict = en->compared = VERDICT_NOT_UNDERSTOOD;
	if (is_helper(i->name))
		en->kind = CATALOG_HELPER;
	else if (i->type == STORE_DIR)
		mark_foreign(en, "a directory");
	else if (i->type == STORE_LINK)
		mark_foreign(en, "a symbolic link (not followed)");
	else if (i->type == STORE_SPECIAL)
		mark_foreign(en, "not a regular file");
	else if (atomic_file_is_leftover(i->name))
		en->kind = CATALOG_LEFTOVER;
	else if (str_has_suffix(i->name, ".part"))
		mark_foreign(en, "incomplete file from another program");
	else
		return inspect_file(en, i, s);
	return true;
}
