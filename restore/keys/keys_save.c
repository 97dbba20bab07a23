/* keys_save.c - save the live values that no backup has. */
#include "restore/keys/keys_save.h"

#include <stdio.h>
#include <unistd.h>

#include "backup/datadir/database.h"
#include "restore/keys/keys_print.h"
#include "util/base/clock.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

static void ignore_notice(const char *line)
{
	(void)line;
}

/* If the newest backup is unreadable, all values are saved.  The directory of a
 * single file is no location that the user has chosen. */
static _Bool open_newest(const struct keys_args *a, struct database *d)
{
	const struct keyspace_options o = keys_args_view(a, 0);
	struct backup_ref ref = a->q.refs[0];
	struct err ignored = ERR_INIT;

	if (ref.kind == BACKUP_FILE)
		return 0;
	ref = backup_ref_in(ref.set, NULL);
	ref.set->announces = 0;
	d->in.identity = a->q.s.identity;
	return database_open(d, &ref, &o, ignore_notice, &ignored) == 0 &&
	       database_done(d, &ignored) == 0;
}

static _Bool is_recorded(const struct keyspace *newest, const struct record *r)
{
	struct record stored;

	if (newest == NULL)
		return 0;
	stored = keys_plan_find(newest, r);
	return keys_plan_is_same(&stored, r);
}

static int write_record(struct atomic_file *f, const struct record *r,
                        struct err *e)
{
	struct buf line = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&line, 0);
	int rc;

	jsonout_object(&o, NULL);
	keys_print_json_key(&o, r);
	keys_print_base64(&o, "valueBase64", r->value, r->value_len);
	jsonout_i64(&o, "modRevision", r->mod_revision);
	jsonout_end(&o);
	buf_puts(&line, "\n");
	rc = buf_check(&line, e);
	if (rc == 0)
		rc = atomic_file_write(f, line.data, line.len, e);
	file_wipe(&line);
	return rc;
}

static int write_all(const struct keys_plan *p, const struct keyspace *newest,
                     struct atomic_file *f, char *name, struct err *e)
{
	char time[CLOCK_TEXT];

	clock_format_compact(clock_wall_ns(), time);
	for (size_t i = 0; i < p->count; i++) {
		const struct keys_plan_step *s = &p->steps[i];

		if (!keys_plan_is_write(s) || s->action == KEYS_PLAN_CREATE ||
		    is_recorded(newest, &s->live))
			continue;
		if (name[0] == '\0') {
			(void)snprintf(name, KEYS_SAVE_NAME,
			               "lifeboat-revert-%s-%ld.jsonl", time,
			               (long)getpid());
			if (atomic_file_open(f, ".", name, 0600, e) < 0)
				return -1;
		}
		if (write_record(f, &s->live, e) < 0)
			return -1;
	}
	return name[0] != '\0' ? atomic_file_publish_as(f, name, e) : 0;
}

int keys_save_unrecorded(const struct keys_plan *p,
                         char out_name[KEYS_SAVE_NAME], struct err *e)
{
	struct atomic_file f = ATOMIC_FILE_INIT;
	struct database newest = DATABASE_INIT;
	int rc;

	out_name[0] = '\0';
	if (p->counts[KEYS_PLAN_UPDATE] + p->counts[KEYS_PLAN_DELETE] == 0)
		return 0;
	rc = write_all(p, open_newest(p->args, &newest) ? &newest.view : NULL,
	               &f, out_name, e);
	atomic_file_close(&f);
	database_close(&newest);
	if (rc == 0)
		return 0;
	out_name[0] = '\0';
	(void)err_wrap(e, "cannot save the live values that no backup has");
	return err_hint(e, "nothing was changed; run the command in a writable "
	                "directory");
}
