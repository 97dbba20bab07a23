/* manifest_parse.c - parse and validate manifest.json. */
#include "backup/archive/manifest_parse.h"

#include "backup/archive/archive_in.h"
#include "util/formats/json.h"

/* The verdicts that a published snapshot can have. */
#define X(verdict, word, text) word,
static const char *const verdicts[] = { VERDICTS(X) };
#undef X
enum { VERDICTS_PUBLISHED = VERDICT_DIVERGED + 1 };

static const char *const required[] = {
	"name", "database.revision", "database.imageSize", "etcd.clusterId",
};

/* Parse an optional string of bounded length. */
static int text(const struct json *j, const char *path, const char **out,
                struct err *e)
{
	if (json_opt_str(j, path, out, e) < 0)
		return -1;
	if (*out != NULL && strlen(*out) > MANIFEST_TEXT)
		return err_set(e, ERR_CORRUPT, "'%s' is longer than %d bytes",
		               path, MANIFEST_TEXT);
	return 0;
}

/* Parse an enum; default to the first, most conservative value. */
static int word(const struct json *j, const char *path,
                const char *const *words, size_t n, unsigned *out,
                struct err *e)
{
	const char *s = words[0];

	if (json_opt_str(j, path, &s, e) < 0)
		return -1;
	for (unsigned i = 0; i < n; i++)
		if (strcmp(words[i], s) == 0) {
			*out = i;
			return 0;
		}
	return err_set(e, ERR_CORRUPT, "'%s': unknown value '%.40s'", path, s);
}

static int u32(const struct json *j, const char *path, uint32_t *out,
               struct err *e)
{
	uint64_t v = *out;

	if (json_opt_u64(j, path, &v, e) < 0)
		return -1;
	if (v > UINT32_MAX)
		return err_set(e, ERR_CORRUPT, "'%s' does not fit in 32 bits",
		               path);
	*out = (uint32_t)v;
	return 0;
}

static int parse_texts(struct manifest *m, const struct json *j, struct err *e)
{
	const struct {
		const char *path;
		char **field;
	} all[] = {
#define X(field, path) { path, &m->field },
		MANIFEST_TEXTS(X)
#undef X
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		const char *s = NULL;

		if (text(j, all[i].path, &s, e) < 0)
			return -1;
		manifest_set(m, all[i].field, s);
	}
	return 0;
}

static int parse_fields(struct manifest *m, const struct json *j, struct err *e)
{
	for (size_t i = 0; i < COUNT(required); i++)
		if (json_find(j, required[i]) == NULL)
			return err_set(e, ERR_CORRUPT, "'%s' is missing",
			               required[i]);
	if (parse_texts(m, j, e) < 0 ||
	    json_opt_u64(j, "durationMs", &m->duration_ms, e) < 0 ||
	    json_opt_u64(j, "database.revision", &m->revision, e) < 0 ||
	    json_opt_u64(j, "database.raftIndex", &m->raft_index, e) < 0 ||
	    json_opt_u64(j, "database.raftTerm", &m->raft_term, e) < 0 ||
	    json_opt_u64(j, "database.totalKeys", &m->total_keys, e) < 0 ||
	    json_opt_u64(j, "database.liveKeys", &m->live_keys, e) < 0 ||
	    json_opt_u64(j, "database.imageSize", &m->image_size, e) < 0 ||
	    json_opt_u64(j, "hashKv.revision", &m->hash_revision, e) < 0 ||
	    json_opt_i64(j, "database.compactRevision", &m->compact_revision,
	                 e) < 0 ||
	    json_opt_i64(j, "hashKv.compactRevision", &m->hash_compact_revision,
	                 e) < 0 ||
	    json_opt_hex(j, "etcd.clusterId", &m->cluster_id, e) < 0)
		return -1;
	return json_opt_hex(j, "etcd.memberId", &m->member_id, e);
}

/* Parse one list item. The caller adds its path to any error. */
typedef int (*parse_one)(struct manifest *m, const struct json *j,
                         struct err *e);

static int parse_endpoint(struct manifest *m, const struct json *j,
                          struct err *e)
{
	const char *s = "";

	if (text(j, "", &s, e) < 0)
		return -1;
	manifest_add_endpoint(m, s);
	return 0;
}

static int parse_recipient(struct manifest *m, const struct json *j,
                           struct err *e)
{
	const char *key;

	if (json_get_str(j, "", &key, e) < 0)
		return -1;
	manifest_add_recipient(m, key);
	return 0;
}

static int parse_warning(struct manifest *m, const struct json *j,
                         struct err *e)
{
	const char *s = "";

	if (text(j, "", &s, e) < 0)
		return -1;
	manifest_warn(m, "%s", s);
	return 0;
}

static int parse_bucket(struct manifest *m, const struct json *j, struct err *e)
{
	const char *name = "";
	uint64_t keys = 0;

	if (text(j, "name", &name, e) < 0 ||
	    json_get_u64(j, "keys", &keys, e) < 0)
		return -1;
	manifest_add_bucket(m, name, keys);
	return 0;
}

static int parse_part(struct manifest *m, const struct json *j, struct err *e)
{
	const char *name = NULL, *hex = NULL;
	unsigned char md[DIGEST_LEN];
	uint64_t size = 0;

	if (json_get_str(j, "name", &name, e) < 0 ||
	    text(j, "name", &name, e) < 0 ||
	    json_get_u64(j, "size", &size, e) < 0 ||
	    json_get_str(j, "sha256", &hex, e) < 0)
		return -1;
	if (!digest_unhex(hex, md, DIGEST_LEN))
		return err_set(e, ERR_CORRUPT,
		               "'sha256': expected %d hex digits", DIGEST_HEX);
	manifest_add_part(m, name, size, md);
	return 0;
}

static int parse_member(struct manifest *m, const struct json *j, struct err *e)
{
	struct manifest_member p = { .compact_revision = -1 };
	const char *name = NULL, *endpoint = NULL, *reason = NULL;
	unsigned result = 0;

	if (json_get_hex(j, "id", &p.id, e) < 0 ||
	    text(j, "name", &name, e) < 0 ||
	    text(j, "endpoint", &endpoint, e) < 0 ||
	    text(j, "reason", &reason, e) < 0 ||
	    word(j, "result", manifest_matches, COUNT(manifest_matches),
	         &result, e) < 0 ||
	    u32(j, "hash", &p.hash, e) < 0 ||
	    json_opt_i64(j, "compactRevision", &p.compact_revision, e) < 0)
		return -1;
	p.result = (enum manifest_match)result;
	manifest_add_member(m, &p);
	if (m->failed)
		return 0;
	manifest_set(m, &m->members[m->member_count - 1].name, name);
	manifest_set(m, &m->members[m->member_count - 1].endpoint, endpoint);
	manifest_set(m, &m->members[m->member_count - 1].reason, reason);
	return 0;
}

static int parse_check(struct manifest *m, const struct json *j, struct err *e)
{
	const char *name = NULL, *note = NULL;
	unsigned result = 0;

	if (json_get_str(j, "name", &name, e) < 0 ||
	    text(j, "name", &name, e) < 0 || text(j, "note", &note, e) < 0 ||
	    word(j, "result", manifest_results, COUNT(manifest_results),
	         &result, e) < 0)
		return -1;
	manifest_add_check(m, name, (enum manifest_result)result, note);
	return 0;
}

static int parse_lists(struct manifest *m, const struct json *root,
                       struct err *e)
{
	static const struct {
		const char *path;
		size_t max;
		parse_one one;
	} lists[] = {
		{ "etcd.endpoints", MANIFEST_ENDPOINTS, parse_endpoint },
		{ "recipients", MANIFEST_RECIPIENTS, parse_recipient },
		{ "database.buckets", MANIFEST_BUCKETS, parse_bucket },
		{ "members", MANIFEST_MEMBERS, parse_member },
		{ "parts", MANIFEST_PARTS, parse_part },
		{ "checks", MANIFEST_CHECKS, parse_check },
		{ "warnings", MANIFEST_WARNINGS, parse_warning },
	};

	for (size_t k = 0; k < COUNT(lists); k++) {
		const struct json *list = NULL;

		if (json_opt_list(root, lists[k].path, &list, e) < 0)
			return -1;
		if (json_count(list) > lists[k].max)
			return err_set(e, ERR_CORRUPT, "'%s' has more than %zu "
			               "items", lists[k].path, lists[k].max);
		for (size_t i = 0; i < json_count(list); i++)
			if (lists[k].one(m, json_item(list, i), e) < 0)
				return err_wrap(e, "%s[%zu]", lists[k].path, i);
	}
	return 0;
}

static int parse_timeline(struct manifest *m, const struct json *j,
                          struct err *e)
{
	const char *id = NULL, *origin = NULL;

	if (text(j, "timeline.id", &id, e) < 0 ||
	    text(j, "timeline.origin", &origin, e) < 0 ||
	    u32(j, "timeline.differs", &m->timeline_differs, e) < 0 ||
	    u32(j, "timeline.kubeUidCrc", &m->kube_uid_crc, e) < 0 ||
	    u32(j, "timeline.revisionCrc", &m->revision_crc, e) < 0)
		return -1;
	if (id != NULL && !timeline_parse(id, &m->timeline))
		return err_set(e, ERR_CORRUPT, "'timeline.id': invalid ID "
		               "'%.40s'", id);
	m->origin = timeline_origin_parse(origin);
	m->fork = timeline_fork_read(json_member(j, "fork"));
	return 0;
}

static int parse_rest(struct manifest *m, const struct json *j, struct err *e)
{
	const char *hex = NULL;
	unsigned verdict = 0, trigger = 0;
	unsigned char b[4];

	if (word(j, "verdict", verdicts, VERDICTS_PUBLISHED, &verdict, e) < 0 ||
	    word(j, "trigger", manifest_triggers, COUNT(manifest_triggers),
	         &trigger, e) < 0 ||
	    json_opt_bool(j, "extra", &m->is_extra, e) < 0 ||
	    json_opt_bool(j, "rescue.lostData", &m->rescue_lost_data, e) < 0 ||
	    u32(j, "hashKv.hash", &m->hash, e) < 0 ||
	    json_get_str(j, "database.statusHash", &hex, e) < 0)
		return -1;
	if (!digest_unhex(hex, b, sizeof(b)))
		return err_set(e, ERR_CORRUPT, "'database.statusHash': "
		               "expected 8 hex digits");
	m->verdict = (enum verdict)verdict;
	m->trigger = (enum manifest_trigger)trigger;
	m->status_hash = (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 |
	                 (uint32_t)b[2] << 8 | b[3];
	return parse_lists(m, j, e);
}

static int parse(struct manifest *m, const struct json *j, struct err *e)
{
	uint64_t schema = 0;

	if (json_get_u64(j, "schema", &schema, e) < 0)
		return -1;
	if (schema > MANIFEST_SCHEMA) {
		(void)err_set(e, ERR_REFUSED, "the manifest has schema %llu, "
		              "but this version supports only up to %d",
		              (unsigned long long)schema, MANIFEST_SCHEMA);
		return err_hint(e, "upgrade Lifeboat");
	}
	if (schema < 1)
		return err_set(e, ERR_CORRUPT, "'schema' is 0");
	if (parse_fields(m, j, e) < 0 || parse_timeline(m, j, e) < 0 ||
	    parse_rest(m, j, e) < 0)
		return -1;
	return m->failed ? err_nomem(e) : 0;
}

int manifest_parse(struct manifest *m, const char *data, size_t len,
                        struct err *e)
{
	AUTO_JSON struct json *j = NULL;

	if (json_parse(&j, data, len, BUF_MAX_TEXT, e) < 0 ||
	    parse(m, j, e) < 0)
		return err_wrap(e, "manifest");
	return 0;
}

int manifest_parse_fast(struct manifest *m, int fd, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_TEXT);

	if (archive_in_manifest_fast(fd, &b, e) < 0)
		return -1;
	return manifest_parse(m, b.data, b.len, e);
}
