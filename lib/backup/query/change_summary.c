/* change_summary.c - describe an entry of the change log in one line. */
#include "backup/query/change_summary.h"

#include "backup/changelog/changelog_scan.h"
#include "backup/query/selector.h"
#include "db/objects/object.h"
#include "util/base/escape.h"

/* Limits how much of the change log is read, and downloaded, for a hint. */
enum { LOOKAHEAD_REVISIONS = 10000 };

void change_summary_read(struct change_summary *out, const struct revision *r,
                         const void *value, size_t len)
{
	struct object_meta meta;
	struct object o;

	*out = (struct change_summary){ .verb = "delete" };
	if (!record_parse(&out->record, value, len))
		out->record = (struct record){ .key = value, .value = value };
	(void)resource_key_parse(&out->names, out->record.key,
	                         out->record.key_len);
	out->is_plain_key = selector_is_plain_key(&out->record);
	if (r->tombstone) {
		/* A deletion has no value, so the key has to decide. */
		out->is_plain_key &= !resource_key_has_known_layout(
			out->record.key, out->record.key_len);
		return;
	}
	out->verb = out->record.version <= 1 ? "create" : "update";
	object_read(&o, out->record.value, out->record.value_len);
	object_meta(&o, &meta);
	out->ending = meta.ending;
}

void change_summary_text(const struct change_summary *c, char *out, size_t size)
{
	char title[1024], shown[ESCAPE_MAX], space[ESCAPE_MAX];
	struct resource_key n = c->names;

	if (c->is_plain_key)
		resource_key_clear(&n);
	selector_title(&c->record, &n, title, sizeof(title));
	(void)snprintf(out, size, "%s %s%s%s%s", c->verb,
	               escape_name(title, shown),
	               n.space[0] != '\0' ? " in " : "",
	               escape_name(n.space, space),
	               c->ending ? " (being deleted)" : "");
}

bool change_summary_is_routine(const struct resource_key *n)
{
	return strcmp(n->resource, "leases") == 0 ||
	       strcmp(n->resource, "masterleases") == 0 ||
	       strcmp(n->resource, "events") == 0;
}

static bool row_is_routine(const struct revision *r, const void *value,
                           size_t len)
{
	struct change_summary c;

	change_summary_read(&c, r, value, len);
	return change_summary_is_routine(&c.names);
}

static int replace_next(void *arg, const struct changelog_reader_item *it,
                        struct err *e)
{
	struct buf record = BUF_INIT(CHANGELOG_FORMAT_VALUE_MAX);
	struct changelog_index_point *p = arg;

	if (row_is_routine(&it->revision, it->value, it->len))
		return 0;
	buf_append(&record, it->value, it->len);
	if (buf_check(&record, e) < 0) {
		buf_close(&record);
		return -1;
	}
	buf_close(&p->record);
	p->record = record;
	p->next = it->revision;
	p->next_ms = it->time_ms;
	return 1;
}

int change_summary_skip_routine(struct changelog_index *l,
                                const struct changelog_index_chain *c,
                                struct changelog_index_point *p, struct err *e)
{
	uint64_t last = p->revision + LOOKAHEAD_REVISIONS;
	int rc;

	if (p->next.main == 0 ||
	    !row_is_routine(&p->next, p->record.data, p->record.len))
		return 0;
	if (last > c->last)
		last = c->last;
	rc = changelog_scan_chain(l, c, p->revision, last, replace_next, p, e);
	return rc < 0 ? -1 : 0;
}
