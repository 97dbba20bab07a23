/* key_verify.c - checks a snapshot and its change log against its own keys. */
#include "backup/keys/key_verify.h"

#include "backup/changelog/changelog_scan.h"
#include "backup/keys/key_check.h"

static int check_database(struct key_check *c, int fd, struct err *e)
{
	AUTO(database_close) struct database d = DATABASE_INIT;

	if (key_check_open(&d, fd, e) < 0)
		return -1;
	return key_check_view(c, &d.view, e);
}

static int check_row(void *check, const struct changelog_reader_item *it,
                     struct err *e)
{
	struct record r;

	if (!record_parse(&r, it->value, it->len))
		return err_set(e, ERR_CORRUPT, "invalid record");
	return key_check_record(check, &r, e);
}

/* Return the longest chain that has no snapshot after `en`, or NULL. */
static const struct changelog_index_chain *
find_tail(const struct recovery_points *m, const struct catalog_entry *en)
{
	const struct catalog *all = m->snapshots;
	const struct changelog_index_chain *tail = NULL;

	for (size_t i = 0; i < m->changes.count; i++) {
		const struct changelog_index_chain *c = &m->changes.chains[i];

		if (recovery_points_is_base(m, en, c) &&
		    c->last > (tail != NULL ? tail->last : en->revision))
			tail = c;
	}
	while (tail != NULL && ++en < all->entries + all->count)
		if (catalog_is_usable(en) &&
		    m->timelines.items[en - all->entries].timeline ==
		    recovery_points_timeline(m, tail))
			return NULL;
	return tail;
}

static int check_changes(struct key_check *c, struct recovery_points *m,
                         const struct catalog_entry *en, struct err *e)
{
	const struct changelog_index_chain *tail = find_tail(m, en);

	if (tail == NULL)
		return 0;
	return changelog_scan_chain(&m->changes, tail, en->revision, tail->last,
	                            check_row, c, e);
}

static void report(const struct key_check *c, const char *log_error,
                   struct verify_result *out)
{
	char text[KEY_CHECK_TEXT];
	const enum key_check_result result = key_check_describe(c, text);

	if (result == KEY_CHECK_FAILED) {
		out->result = MANIFEST_FAILED;
		(void)snprintf(out->note, sizeof(out->note), "%s; take a "
		               "snapshot on a node that has this key", text);
	} else if (log_error != NULL) {
		(void)snprintf(out->note, sizeof(out->note), "the keys for the "
		               "change log were not checked: %.300s",
		               log_error);
	} else {
		if (result == KEY_CHECK_PASSED)
			out->result = MANIFEST_OK;
		STR_COPY(out->note, text);
	}
}

int key_verify_run(int fd, struct recovery_points *points,
                   const struct catalog_entry *en, struct verify_report *r,
                   struct err *e)
{
	AUTO(key_set_clear) struct key_set keys = { .source = "" };
	struct key_check c = { .keys = &keys };
	const char *log_error = NULL;

	if (!r->has_database) {
		(void)snprintf(r->keys.note, sizeof(r->keys.note),
		               "the snapshot is encrypted");
		return 0;
	}
	key_set_from_snapshot(&keys, r->parts);
	if (key_check_is_needed(&keys, &r->sum) &&
	    check_database(&c, fd, e) < 0)
		return -1;
	if (en != NULL && check_changes(&c, points, en, e) < 0) {
		err_join_hints(e);
		if (e->kind == ERR_STOPPED)
			return -1;
		log_error = e->text;
	}
	report(&c, log_error, &r->keys);
	return 0;
}
