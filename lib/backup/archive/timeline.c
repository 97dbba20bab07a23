/* timeline.c - timeline IDs, fork records, and what Raft indexes reveal. */
#include "backup/archive/timeline.h"

#include "util/formats/json.h"
#include "util/formats/jsonout.h"

enum {
	/* The tolerance for comparing Raft indexes. etcd 3.5.0 to 3.5.2 can
	 * store an index before its entry is applied, and a live member reports
	 * the index after it has applied the entry. */
	INDEX_SLACK = 2,
	/* The Raft entries that a new or restored cluster uses before any
	 * write: to add a member, elect it, publish it and set the cluster
	 * version. */
	BOOTSTRAP_ENTRIES = 4,
};

#define X(origin, word) word,
static const char *const origins[] = { TIMELINE_ORIGINS(X) };
#undef X

bool timeline_is_set(struct timeline_id id)
{
	return id.number != 0;
}

bool timeline_is_same(struct timeline_id a, struct timeline_id b)
{
	return a.series == b.series && a.number == b.number;
}

bool timeline_precedes(struct timeline_id a, struct timeline_id b)
{
	return timeline_is_set(a) && a.series == b.series &&
	       a.number < b.number;
}

uint32_t timeline_differs_bit(struct timeline_id earlier,
                              struct timeline_id later)
{
	const uint32_t between = later.number - earlier.number - 1;

	if (!timeline_precedes(earlier, later) || between >= 32)
		return 0;
	return UINT32_C(1) << between;
}

const char *timeline_format(struct timeline_id id, char out[TIMELINE_TEXT])
{
	(void)snprintf(out, TIMELINE_TEXT, "%" PRIu32 "-%08" PRIx32, id.number,
	               id.series);
	return out;
}

bool timeline_parse(const char *text, struct timeline_id *out)
{
	size_t digits = strspn(text, "0123456789");
	const char *series;

	if (digits == 0 || digits > 9 || text[digits] != '-')
		return false;
	series = text + digits + 1;
	if (strspn(series, "0123456789abcdef") != 8 || series[8] != '\0')
		return false;
	out->number = (uint32_t)strtoul(text, NULL, 10);
	out->series = (uint32_t)strtoul(series, NULL, 16);
	return true;
}

const char *timeline_origin_word(enum timeline_origin origin)
{
	return origins[origin];
}

enum timeline_origin timeline_origin_parse(const char *word)
{
	for (size_t i = 0; word != NULL && i < COUNT(origins); i++)
		if (strcmp(word, origins[i]) == 0)
			return (enum timeline_origin)i;
	return TIMELINE_UNKNOWN;
}

void timeline_fork_print(const struct timeline_fork *f, struct jsonout *o,
                         const char *key)
{
	jsonout_object(o, key);
	jsonout_str(o, "cause", f->cause);
	jsonout_hex(o, "clusterId", f->cluster_id);
	if (timeline_is_set(f->parent))
		jsonout_str(o, "parent", SHOWN_TIMELINE(f->parent));
	jsonout_u64(o, "revision", f->revision);
	jsonout_u64(o, "startRevision", f->start);
	jsonout_u64(o, "tokenCrc", f->token_crc);
	jsonout_end(o);
}

struct timeline_fork timeline_fork_read(const struct json *j)
{
	struct timeline_fork f = { .start = 0 };
	struct err ignored = ERR_INIT;
	uint64_t crc;

	if (j == NULL ||
	    json_get_hex(j, "clusterId", &f.cluster_id, &ignored) < 0 ||
	    json_get_u64(j, "revision", &f.revision, &ignored) < 0 ||
	    json_get_u64(j, "startRevision", &f.start, &ignored) < 0 ||
	    json_get_u64(j, "tokenCrc", &crc, &ignored) < 0 ||
	    f.start < f.revision)
		return (struct timeline_fork){ .start = 0 };
	STR_COPY(f.cause, json_text_at(j, "cause"));
	(void)timeline_parse(json_text_at(j, "parent"), &f.parent);
	f.token_crc = (uint32_t)crc;
	return f;
}

struct timeline_fork timeline_fork_parse(const char *text)
{
	AUTO_JSON struct json *j = NULL;
	struct err ignored = ERR_INIT;

	if (text == NULL || text[0] == '\0' ||
	    json_parse(&j, text, strlen(text), BUF_MAX_LINE, &ignored) < 0)
		return (struct timeline_fork){ .start = 0 };
	return timeline_fork_read(j);
}

bool timeline_fork_is_same(const struct timeline_fork *a,
                           const struct timeline_fork *b)
{
	return a->start != 0 && a->start == b->start &&
	       a->revision == b->revision && a->token_crc == b->token_crc;
}

/* Return true if the revision grew by more than the Raft index did. That is
 * impossible within one history, where every revision uses a Raft entry, but
 * happens after a restore, which restarts the Raft log at index 1. */
static bool outruns_log(struct timeline_position earlier,
                        struct timeline_position later)
{
	return earlier.revision < later.revision &&
	       later.index + INDEX_SLACK <
	       earlier.index + (later.revision - earlier.revision);
}

bool timeline_contradicts(struct timeline_position a,
                          struct timeline_position b)
{
	return a.index != 0 && b.index != 0 &&
	       (outruns_log(a, b) || outruns_log(b, a));
}

uint64_t timeline_earliest_start(struct timeline_position p)
{
	uint64_t writes = p.index > BOOTSTRAP_ENTRIES
	                  ? p.index - BOOTSTRAP_ENTRIES : 0;

	return p.index != 0 && p.revision > writes ? p.revision - writes : 1;
}

/* An empty etcd starts at revision 1, so a higher start means existing data. */
bool timeline_is_seeded(struct timeline_position p)
{
	return timeline_earliest_start(p) > 1;
}

bool timeline_is_reset(uint64_t revision, uint64_t keys,
                       uint64_t earlier_revision, uint64_t earlier_keys)
{
	return 2 * revision <= earlier_revision || 2 * keys < earlier_keys;
}
