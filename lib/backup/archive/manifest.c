/* manifest.c - build and free a snapshot manifest. */
#include "backup/archive/manifest.h"

#include "db/mvcc/db_check.h"

const char *const manifest_matches[] = { "not_compared", "equal", "different" };
const char *const manifest_results[] = { "skipped", "ok", "failed" };
const char *const manifest_triggers[] = { "manual", "scheduled" };

void manifest_clear(struct manifest *m)
{
#define X(field, path) free(m->field);
	MANIFEST_TEXTS(X)
#undef X
	for (size_t i = 0; i < m->endpoint_count; i++)
		free(m->endpoints[i]);
	for (size_t i = 0; i < m->recipient_count; i++)
		free(m->recipients[i]);
	for (size_t i = 0; i < m->bucket_count; i++)
		free(m->buckets[i].name);
	for (size_t i = 0; i < m->part_count; i++)
		free(m->parts[i].name);
	for (size_t i = 0; i < m->member_count; i++) {
		free(m->members[i].name);
		free(m->members[i].endpoint);
		free(m->members[i].reason);
	}
	for (size_t i = 0; i < m->check_count; i++) {
		free(m->checks[i].name);
		free(m->checks[i].note);
	}
	for (size_t i = 0; i < m->warning_count; i++)
		free(m->warnings[i]);
	*m = (struct manifest)MANIFEST_INIT;
}

/* Replace control characters, including U+0080 to U+009F, with spaces, because
 * the text is printed on terminals. */
static void sanitise(char *text)
{
	for (unsigned char *s = (unsigned char *)text; *s != '\0'; s++) {
		if (*s < 0x20 || *s == 0x7f)
			*s = ' ';
		else if (*s == 0xc2 && s[1] >= 0x80 && s[1] < 0xa0)
			s[0] = s[1] = ' ';
	}
}

static char *copy(struct manifest *m, const char *text)
{
	char *s;

	if (text == NULL)
		return NULL;
	s = strndup(text, MANIFEST_TEXT);
	if (s == NULL)
		m->failed = true;
	else
		sanitise(s);
	return s;
}

void manifest_set(struct manifest *m, char **field, const char *text)
{
	char *s = copy(m, text);

	free(*field);
	*field = s;
}

/* Return true if a list has room for another item; otherwise mark the manifest
 * as failed. */
static bool can_add(struct manifest *m, size_t count, size_t max)
{
	if (count < max)
		return true;
	m->failed = true;
	return false;
}

void manifest_add_endpoint(struct manifest *m, const char *url)
{
	if (can_add(m, m->endpoint_count, MANIFEST_ENDPOINTS))
		m->endpoints[m->endpoint_count++] = copy(m, url);
}

void manifest_add_recipient(struct manifest *m, const char *key)
{
	if (can_add(m, m->recipient_count, MANIFEST_RECIPIENTS))
		m->recipients[m->recipient_count++] = copy(m, key);
}

void manifest_add_bucket(struct manifest *m, const char *name, uint64_t keys)
{
	if (can_add(m, m->bucket_count, MANIFEST_BUCKETS))
		m->buckets[m->bucket_count++] = (struct manifest_bucket){
			.name = copy(m, name), .keys = keys };
}

void manifest_add_part(struct manifest *m, const char *name, uint64_t size,
                       const unsigned char sha256[DIGEST_LEN])
{
	struct manifest_part *p;

	if (!can_add(m, m->part_count, MANIFEST_PARTS))
		return;
	p = &m->parts[m->part_count++];
	p->name = copy(m, name);
	p->size = size;
	(void)memcpy(p->sha256, sha256, DIGEST_LEN);
}

void manifest_add_member(struct manifest *m, const struct manifest_member *in)
{
	struct manifest_member *p;

	if (!can_add(m, m->member_count, MANIFEST_MEMBERS))
		return;
	p = &m->members[m->member_count++];
	*p = *in;
	p->name = copy(m, in->name);
	p->endpoint = copy(m, in->endpoint);
	p->reason = copy(m, in->reason);
}

void manifest_add_check(struct manifest *m, const char *name,
                        enum manifest_result result, const char *note)
{
	if (can_add(m, m->check_count, MANIFEST_CHECKS))
		m->checks[m->check_count++] = (struct manifest_check){
			.name = copy(m, name), .note = copy(m, note),
			.result = result };
}

void manifest_warn(struct manifest *m, const char *fmt, ...)
{
	char text[MANIFEST_TEXT];

	STR_FORMAT_ARGS(text, fmt);
	if (can_add(m, m->warning_count, MANIFEST_WARNINGS))
		m->warnings[m->warning_count++] = copy(m, text);
}

void manifest_set_database(struct manifest *m, const struct db_check *check)
{
	const struct db_check_summary *s = &check->sum;

	manifest_set(m, &m->cluster_version, s->cluster_version);
	manifest_set(m, &m->storage_version, s->storage_version);
	m->fork = timeline_fork_parse(s->fork);
	m->revision = s->revision;
	m->compact_revision = s->compact_revision;
	m->raft_index = s->consistent_index;
	m->raft_term = s->term;
	m->total_keys = s->entries;
	m->live_keys = s->rows.live_keys;
	m->image_size = check->scan.image_size;
	m->status_hash = s->status_hash;
	for (unsigned i = 0; i < s->n_buckets; i++)
		manifest_add_bucket(m, s->buckets[i].name,
		                    s->buckets[i].entries);
}

bool manifest_is_deferred(const struct manifest *m)
{
	for (size_t i = 0; i < m->member_count; i++)
		if (m->members[i].result != MANIFEST_EQUAL &&
		    m->members[i].reason != NULL)
			return false;
	return m->verdict == VERDICT_UNPROVEN && m->member_count > 0;
}

const struct manifest_part *manifest_find_part(const struct manifest *m,
                                               const char *name)
{
	for (size_t i = 0; i < m->part_count; i++)
		if (strcmp(m->parts[i].name, name) == 0)
			return &m->parts[i];
	return NULL;
}
