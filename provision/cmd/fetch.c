/* fetch.c - `snapshot fetch`: save a verified copy of a snapshot. */

#include "backup/verify/verify.h"
#include "cluster/backups/backup_flags.h"
#include "cluster/plan/s3_flags.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/cli/cli_json.h"
#include "util/cli/cli_timeouts.h"
#include "util/files/atomic_file.h"
#include "util/files/tempfile.h"

struct fetch_flags {
	struct backup_flags backups;
	struct s3_flags store;
	char *output;
	uint64_t timeout_factor;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "output", CLI_PATH_FIELD(fetch_flags, output), .letter = 'o',
	  .arg = "FILE", .unlisted = true,
	  .help = "file or directory that 'snapshot fetch' writes to; the "
	  "default is the current directory" },
	{ CLI_GROUP(backup_flags, fetch_flags, backups) },
	{ CLI_TIMEOUTS_ROW(fetch_flags) },
	{ CLI_JSON(fetch_flags) },
	{ CLI_GROUP(s3_flags, fetch_flags, store) },
	{ .name = NULL },
};

static int verify_copy(const struct atomic_file *file, const char *name,
                       struct err *e)
{
	AUTO(verify_clear) struct verify_report report = VERIFY_REPORT_INIT;
	const struct verify_options options = {
		.spill_dir = tempfile_dir(), .stop = interrupt_flag(),
	};

	if (verify_file(file->fd, &options, &report, e) < 0)
		return -1;
	if (!report.ok)
		return err_set(e, ERR_CORRUPT, "snapshot '%s' is %s, and was "
		               "not saved", name, verdict_word(report.verdict));
	return 0;
}

static void output_path(const char *output, const char *name,
                        char out[PATH_MAX])
{
	struct stat st;

	if (output == NULL)
		(void)snprintf(out, PATH_MAX, "%s", name);
	else if (stat(output, &st) == 0 && S_ISDIR(st.st_mode))
		(void)snprintf(out, PATH_MAX, "%s/%s", output, name);
	else
		(void)snprintf(out, PATH_MAX, "%s", output);
}

static int report(const struct snapshot_file *from, const char *path,
                  uint64_t bytes, bool json, struct err *e)
{
	struct jsonout o;
	struct buf line;

	if (!json) {
		(void)printf("%s: %s from %s\n", path, SHOWN_BYTES(bytes),
		             SHOWN_NAME(from->label));
		return 0;
	}
	o = cli_json_begin(&line);
	jsonout_str(&o, "file", path);
	jsonout_u64(&o, "bytes", bytes);
	jsonout_str(&o, "source", from->label);
	return cli_json_print(&o, e);
}

/* Returns 1 if the snapshot is at fault, and -1 if the output is. */
static int save(const struct snapshot_file *from, const char *output,
                bool json, struct err *e)
{
	char path[PATH_MAX];
	AUTO(atomic_file_close) struct atomic_file to = ATOMIC_FILE_INIT;
	int fd, rc;

	if (snapshot_file_open(from, NULL, &fd, e) < 0)
		return 1;
	output_path(output, from->name, path);
	rc = atomic_file_open_path(&to, path, 0600, e);
	if (rc == 0)
		rc = snapshot_file_copy(fd, &to, e);
	(void)close(fd);
	if (rc < 0)
		return -1;
	if (verify_copy(&to, from->label, e) < 0)
		return 1;
	if (atomic_file_publish_as(&to, to.name, e) < 0)
		return -1;
	return report(from, path, to.size, json, e);
}

static int fetch(struct locator *l, const char *arg, const char *output,
                 bool json, struct err *e)
{
	struct snapshot_file from;
	struct backup_ref ref;
	int rc;

	if (locator_find(l, arg, &ref, e) < 0 ||
	    backup_ref_file(&ref, &from, e) < 0)
		return -1;
	do
		rc = save(&from, output, json, e);
	while (rc > 0 && backup_ref_next_copy(&ref, &from, e));
	return rc == 0 ? 0 : -1;
}

/* Elsewhere they would be ignored, and another snapshot would be saved. */
static int check_s3_options(const struct cli *cli, const struct locator *l,
                            const char *arg, struct err *e)
{
	const char *option = NULL, *for_any_bucket = NULL;

	if (!cli->program->is_legacy &&
	    (l->destination != NULL || locator_is_elsewhere(l, arg)))
		for_any_bucket = "s3-endpoint s3-endpoint-ca region";
	for (const struct cli_opt *o = s3_flags_group.opts;
	     option == NULL && o->name != NULL; o++)
		if (!cli_has_word(for_any_bucket, o->name))
			option = cli_first_typed(cli, o->name);
	if (option == NULL ||
	    (l->add_hosts != NULL && strchr(arg, '/') == NULL &&
	     !locator_is_elsewhere(l, arg)))
		return 0;
	(void)err_set(e, ERR_USAGE, "--%s applies only to a snapshot name in "
	              "a cluster", option);
	return err_hint(e, "give a name and --cluster FILE, or a URL such as "
	                "s3://BUCKET/PREFIX/latest without the S3 options");
}

static int cmd_fetch(struct cli *cli, struct err *e)
{
	static char here[] = CLUSTER_FLAGS_FILE;
	const struct fetch_flags *s = cli->options;
	struct backup_flags flags = s->backups;
	const char *output = cli->n_args > 1 ? cli->args[1] : s->output;
	AUTO(locator_close) struct locator l = { .count = 0 };

	/* A cluster is preferred to this machine's snapshot directory. */
	if (flags.cluster == NULL && flags.ssh == NULL && flags.dir == NULL &&
	    flags.destination == NULL && cluster_flags_has_default())
		flags.cluster = here;
	flags.store = &s->store;
	l = backup_flags_locator(&flags, false, cli_notice);
	(void)interrupt_by_signal();
	if (check_s3_options(cli, &l, cli->args[0], e) < 0)
		return -1;
	return fetch(&l, cli->args[0], output, s->json, e);
}

const struct cli_cmd provision_cmd_fetch = {
	.name = "snapshot fetch", .args = "SNAPSHOT [FILE|DIR]", .min_args = 1,
	.max_args = 2,
	.help = "download a snapshot",
	.example = "lifeboat snapshot fetch latest\n"
	"lifeboat snapshot fetch s3://backups/prod/latest /var/tmp",
	.text = "A bare name is looked up on the etcd hosts and in the S3 "
	"bucket of cluster.yml, unless --dir or --destination is given. The "
	"snapshot is verified and then saved as FILE, in DIR, or in the "
	"current directory. An existing file is never overwritten.",
	.opts = opts, .size = sizeof(struct fetch_flags), .run = cmd_fetch,
};
