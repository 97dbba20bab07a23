/* verify.c - `snapshot verify`: check the integrity of snapshot files. */
#include "restore/cmd/commands.h"

#include <err.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/archive/snapshot_file.h"
#include "backup/keys/key_verify.h"
#include "backup/verify/verify_print.h"
#include "backup/verify/verify_record.h"
#include "restore/conf/settings.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/files/tempfile.h"

struct batch {
	const struct settings *s;
	const volatile sig_atomic_t *stop;
	struct jsonout *out;
	enum err_kind worst;
};

static int check(const struct batch *b, const char *path,
                 struct verify_report *r, struct err *e)
{
	const struct verify_options o = {
		.spill_dir = tempfile_dir(), .stop = b->stop,
	};
	struct locator l = settings_locator(b->s);
	struct snapshot_file file = { .store = NULL };
	struct err why = ERR_INIT;
	int fd = -1, rc = -1;
	bool opened = locator_find_file(&l, path, &file, e) == 0 &&
	              snapshot_file_open(&file, NULL, &fd, e) == 0;

	if (opened && snapshot_file_decrypt(&fd, b->s->identity, e) == 0)
		rc = verify_print_progress(fd, &o, r, e);
	if (verify_record_write(&file, r, rc < 0 ? e : NULL, b->stop, &why) < 0)
		warnx("warning: cannot record the result for '%s': %s", path,
		      why.text);
	locator_close(&l);
	if (!opened)
		return -1;
	if (rc == 0 && r->ok)
		rc = key_verify_run(fd, NULL, NULL, r, e);
	(void)close(fd);
	if (rc < 0 && e->kind != ERR_STOPPED)
		return err_wrap(e, "'%s'", path);
	return rc;
}

static void check_one(struct batch *b, const char *path)
{
	struct verify_report r = VERIFY_REPORT_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	enum err_kind kind;

	if (check(b, path, &r, &e) < 0) {
		(void)restore_fail(&e);
		kind = e.kind;
	} else {
		kind = verify_print_kind(&r);
		if (b->s->json)
			verify_print_json(b->out, path, &r);
		else if (kind != ERR_NONE || r.has_warning || !b->s->quiet)
			verify_print(&text, path, &r);
	}
	if (text.data != NULL)
		(void)fputs(text.data, stdout);
	/* For the exit code, damage outranks an unreadable file. */
	if (b->worst == ERR_NONE || kind == ERR_CORRUPT)
		b->worst = kind;
	buf_close(&text);
	verify_clear(&r);
}

int restore_cmd_verify(void *config, int argc, char **argv)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct batch b = {
		.s = config, .stop = interrupt_by_signal(), .out = &o,
	};

	if (b.s->quiet)
		progress_disable();
	if (b.s->json)
		jsonout_list(&o, NULL);
	for (int i = 0; i < argc && *b.stop == 0; i++)
		check_one(&b, argv[i]);
	if (b.s->json)
		jsonout_end(&o);
	(void)printf("%s", text.data == NULL ? "" : text.data);
	(void)fflush(stdout);
	buf_close(&text);
	interrupt_end();
	return err_exit_code(b.worst);
}
