/* rescue_changes.c - reads the rows of a change log as a source. */
#include "backup/changelog/changelog_reader.h"
#include "backup/rescue/rescue_run.h"
#include "util/base/interrupt.h"

static int add_row(struct rescue *r, struct rescue_source *s,
                   const struct changelog_reader_item *item, struct err *e)
{
	struct row_store_row row = {
		.main = item->revision.main,
		.sub = (uint32_t)item->revision.sub,
		.tombstone = item->revision.tombstone,
		.len = item->len & ROW_STORE_VALUE_MAX,
	};
	struct record record;

	if (!record_parse(&record, item->value, item->len) ||
	    row.main >= INT64_MAX)
		return err_set(e, ERR_CORRUPT, "revision %" PRIu64 " has an "
		               "invalid row", row.main);
	if (spill_arena_copy(&r->values, item->value, item->len, &row.value,
	                     e) < 0)
		return -1;
	s->state.revision = row.main;
	return row_store_append(&s->rows, &row, e);
}

static int read_items(struct rescue *r, struct rescue_source *s,
                      struct changelog_reader *c, struct err *e)
{
	struct changelog_reader_item item;

	do {
		if (interrupt_check(e) < 0 ||
		    changelog_reader_next(c, &item, e) < 0)
			return -1;
		if (item.type == CHANGELOG_FORMAT_ROW &&
		    add_row(r, s, &item, e) < 0)
			return -1;
		if (item.type == CHANGELOG_FORMAT_GRANT &&
		    state_machine_put_lease(&s->state.buckets[RESCUE_LEASE],
		                            item.lease, item.ttl_s, e) < 0)
			return -1;
	} while (item.type != 0);
	return 0;
}

/* The reader stops at a damaged section as it does at the end of the file. */
static int find_damage(struct rescue_source *s, int fd, struct err *e)
{
	struct changelog_reader_extent x;

	if (changelog_reader_check(fd, &x, e) < 0)
		return -1;
	if (!x.damaged)
		return 0;
	if (changelog_reader_measure(fd, &x, e) < 0)
		return -1;
	s->damaged_until = x.damaged ? REVISION_SET_END : x.last;
	return 0;
}

static int read_source(struct rescue *r, struct rescue_source *s,
                       struct changelog_reader *c, struct err *e)
{
	const struct changelog_format_head *head = changelog_reader_head(c);
	const char *damage = s->damaged_until > 0 ? ", then damaged" : "";
	struct rescue_input *in = rescue_input_current(r);

	s->weight = RESCUE_CHECKED;
	s->verified = s->identified = true;
	s->state.revision = s->after = head->after;
	s->after_crc = head->after_crc;
	in->cluster_id = head->cluster_id;
	in->timeline = head->timeline;
	in->resumed = head->resumed;
	in->chain = head->chain;
	if (read_items(r, s, c, e) < 0)
		return err_wrap(e, "'%s'", s->name);
	if (s->rows.count == 0) {
		rescue_describe(r, s->name, "change log without changes%s",
		                damage);
		return 0;
	}
	rescue_describe(r, s->name, "change log with revisions %" PRIu64 " to %"
	                PRIu64 "%s", head->after + 1, s->state.revision,
	                damage);
	return revision_set_add(&s->covered, revision_set_at(head->after + 1),
	                        revision_set_at(s->state.revision + 1), e);
}

int rescue_changes(struct rescue *r, const char *path, int fd, struct err *e)
{
	const char *identity = r->options->identity;
	struct age_keys own = AGE_KEYS_INIT;
	struct changelog_reader *c = NULL;
	struct rescue_source *s;
	int rc = -1;

	if (rescue_add_source(r, RESCUE_CHANGES, path, &s, e) < 0 ||
	    (identity != NULL && age_key_read(&own, identity, e) < 0))
		goto out;
	if (find_damage(s, fd, e) < 0 ||
	    changelog_reader_new(&c, fd, identity != NULL ? &own : NULL,
	                         e) < 0) {
		(void)err_wrap(e, "'%s'", s->name);
		goto out;
	}
	rc = read_source(r, s, c, e);
	changelog_reader_free(c);
out:
	age_key_clear(&own);
	return rc;
}
