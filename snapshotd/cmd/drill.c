/* drill.c - `lifeboat snapshot drill`: run a restore drill and report it. */
#include "snapshotd/cmd/commands.h"

#include <inttypes.h>
#include <stdio.h>

#include "snapshotd/work/drill.h"
#include "util/base/progress.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

static int print_json(const struct drill_result *r, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "file", r->name);
	jsonout_str(&o, "version", r->version);
	jsonout_u64(&o, "revision", r->revision);
	jsonout_u64(&o, "replayed", r->replayed);
	jsonout_u64(&o, "keys", r->keys);
	jsonout_i64(&o, "buildMs", r->build_ms);
	jsonout_i64(&o, "startMs", r->start_ms);
	jsonout_list(&o, "failed");
	for (size_t i = 0; i < r->bad_count; i++) {
		jsonout_object(&o, NULL);
		jsonout_str(&o, "file", r->bad[i].name);
		jsonout_str(&o, "reason", r->bad[i].why);
		jsonout_str(&o, "why", r->bad[i].why);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

static void print(const struct drill_result *r)
{
	char more[60] = "";

	if (r->replayed > 0)
		(void)snprintf(more, sizeof(more), " and %" PRIu64 " revision%s"
		               " after it", r->replayed,
		               r->replayed == 1 ? "" : "s");
	for (size_t i = 0; i < r->bad_count; i++)
		(void)printf("etcd does not start from %s: %s\n",
		             r->bad[i].name, r->bad[i].why);
	(void)printf("etcd %s starts from %s%s: %" PRIu64 " keys at revision "
	             "%" PRIu64 ", matching the snapshot; data built in "
	             "%.1f s, etcd started in %.1f s\n", r->version, r->name,
	             more, r->keys, r->revision, (double)r->build_ms / 1000,
	             (double)r->start_ms / 1000);
}

int snapshotd_cmd_drill(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct drill_result r = { .err = ERR_INIT };
	const char *name = argc > 0 ? argv[0] : NULL;
	struct progress bar;
	struct err e = ERR_INIT;

	if (s->quiet)
		progress_disable();
	progress_start_brief(&bar, 2, "drill", 0, 0);
	drill_try(s, name, &bar, &r);
	progress_end(&bar);
	if (!r.ok)
		return cli_fail(&r.err);
	if (!s->json && !s->quiet)
		print(&r);
	else if (s->json && print_json(&r, &e) < 0)
		return cli_fail(&e);
	if (r.bad_count == 0 && r.changes.kind != ERR_NONE) {
		(void)err_wrap(&r.changes, "the snapshot passed the drill, but "
		               "its change log did not");
		return cli_fail(&r.changes);
	}
	if (r.bad_count == 0)
		return 0;
	(void)err_set(&e, ERR_CORRUPT, "etcd does not start from the newest "
	              "snapshot; the newest usable one is '%s'", r.name);
	return cli_fail(&e);
}
