/* extract.c - `snapshot extract`: extract the files of a snapshot archive. */

#include "backup/archive/archive_in.h"
#include "backup/archive/manifest_parse.h"
#include "backup/archive/snapshot_parts.h"
#include "cluster/backups/backup_flags.h"
#include "restore/cmd/node_report.h"
#include "restore/conf/print_notice.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/base/strvec.h"
#include "util/cli/cli_json.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

struct extract_flags {
	struct backup_flags backups;
	char *files_node;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "files-of", CLI_FIELD(extract_flags, files_node),
	  .similar = "node", .arg = "NODE",
	  .help = "require the node files of the node with this name or "
	  "address; 'latest' then means that node's newest snapshot" },
	{ CLI_GROUP(backup_flags, extract_flags, backups) },
	{ CLI_JSON(extract_flags) },
	{ .name = NULL },
};

/* Known entries get their standard names. Other entries get their base name,
 * because a path could escape the target directory. */
static const char *name_of(const struct tar_entry *p)
{
	const char *slash = strrchr(p->name, '/');
	const char *name = slash == NULL ? p->name : slash + 1;

	if (tar_entry_name(p->role) != NULL)
		return tar_entry_name(p->role);
	return name[0] == '.' ? "" : name;
}

/* Number the files that share a base name, such as the ca.crt of two CAs. */
static int choose_name(const struct tar_entry *p, struct strvec *seen,
                       char out[PATH_MAX], struct err *e)
{
	const char *name = name_of(p);
	size_t number = 1;

	for (size_t i = 0; i < seen->count; i++)
		number += strcmp(seen->list[i], name) == 0;
	if (number > 1)
		(void)snprintf(out, PATH_MAX, "%s.%zu", name, number);
	else
		(void)snprintf(out, PATH_MAX, "%s", name);
	strvec_add(seen, "%s", name);
	return strvec_check(seen, e);
}

static int report_file(const struct tar_entry *p, const char *dir,
                       const char *name, bool json, struct err *e)
{
	struct jsonout o;
	struct buf line;

	if (json) {
		o = cli_json_begin(&line);
		jsonout_fmt(&o, "file", "%s/%s", dir, name);
		jsonout_u64(&o, "bytes", p->size);
		jsonout_str(&o, "source", p->name);
		return cli_json_print(&o, e);
	}
	(void)printf("%s/%s  %s", dir, SHOWN_NAME(name), SHOWN_BYTES(p->size));
	if (p->role == TAR_ENTRY_OTHER)
		(void)printf("  from %s", SHOWN_NAME(p->name));
	(void)putchar('\n');
	return 0;
}

/* The files get mode 0600: they hold keys and Secrets. */
static int unpack_one(struct archive_in *a, const struct tar_entry *p,
                      const char *dir, struct strvec *seen, bool json,
                      struct err *e)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct progress bar;
	char name[PATH_MAX];
	const void *data;
	size_t len = 1;
	int rc;

	if (name_of(p)[0] == '\0')
		return 0;
	if (choose_name(p, seen, name, e) < 0)
		return -1;
	progress_start_brief(&bar, STDERR_FILENO, name, p->size, false);
	rc = atomic_file_open(&s, dir, name, 0600, e);
	while (rc == 0 && len > 0) {
		rc = archive_in_read(a, &data, &len, e);
		if (rc == 0)
			rc = interrupt_check(e);
		if (rc == 0 && len > 0)
			rc = atomic_file_write(&s, data, len, e);
		progress_add(&bar, len);
	}
	progress_end(&bar);
	if (rc == 0)
		rc = atomic_file_publish_as(&s, name, e);
	atomic_file_close(&s);
	if (rc < 0 && e->kind == ERR_REFUSED)
		return err_set(e, ERR_REFUSED, "'%s/%s' already exists", dir,
		               name);
	if (rc < 0)
		return e->kind == ERR_STOPPED ? -1 : err_wrap(e, "'%s'", dir);
	return report_file(p, dir, name, json, e);
}

static int read_owner(int fd, const struct buf *tar, struct catalog_node *out,
                      struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err repacked = ERR_INIT; /* the files name their node too */

	(void)memset(out, 0, sizeof(*out));
	if (manifest_parse_fast(&m, fd, &repacked) == 0)
		catalog_node_read(out, &m);
	return node_report_complete(out, tar, e);
}

/* A shared destination has the snapshots of all nodes. */
static void report_node(int fd, const char *dir)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);
	struct catalog_node n = { .name = "" };
	char path[PATH_MAX], shown[ESCAPE_MAX];
	struct err e = ERR_INIT;

	(void)snprintf(path, sizeof(path), "%s/" TAR_ENTRY_NAME_NODE_FILES,
	               dir);
	if (file_read(path, &tar, &e) < 0 || read_owner(fd, &tar, &n, &e) < 0)
		notice_send(print_notice, "warning: %s", ERR_TEXT(&e));
	else
		notice_send(print_notice, "the node files are those of node "
		            "%s; do not install them on another node",
		            catalog_node_label(&n, shown));
	if (n.missing[0] != '\0')
		notice_send(print_notice, "warning: the node files lack %s",
		            escape_name(n.missing, shown));
}

static int check_node(const struct extract_flags *s,
                      const struct snapshot_file *f, int fd, struct err *e)
{
	struct snapshot_parts p;
	struct catalog_node n;
	char shown[ESCAPE_MAX];
	int rc;

	if (snapshot_parts_read(f, s->backups.identity, &p, e) < 0)
		return -1;
	rc = read_owner(fd, &p.parts[TAR_ENTRY_NODE_FILES], &n, e);
	snapshot_parts_clear(&p);
	if (rc < 0 || catalog_node_is(&n, s->files_node))
		return rc;
	if (n.name[0] == '\0')
		(void)err_set(e, ERR_REFUSED, "'%s' has no node files",
		              f->label);
	else
		(void)err_set(e, ERR_REFUSED, "'%s' has the files of node %s, "
		              "not of %s", f->label,
		              catalog_node_label(&n, shown), s->files_node);
	return err_hint(e, "name 'latest' to select the node's own snapshot");
}

static int read_through(int fd, struct err *e)
{
	AUTO_ARCHIVE struct archive_in *a = NULL;
	const struct tar_entry *p = NULL;
	const void *data;
	int rc = archive_in_open(&a, fd, e);

	while (rc == 0 && (rc = archive_in_next(a, &p, e)) == 0 && p != NULL)
		for (size_t len = 1; rc == 0 && len > 0; )
			if (archive_in_read(a, &data, &len, e) < 0 ||
			    interrupt_check(e) < 0)
				rc = -1;
	return rc;
}

/* Find damage before any file is written, so that two copies are never mixed.
 * The last copy is opened even if it is damaged: some files may be intact. */
static int open_best(const struct backup_ref *ref, const char *identity,
                     struct snapshot_file *file, int *out_fd, struct err *e)
{
	if (backup_ref_file(ref, file, e) < 0)
		return -1;
	for (;;) {
		if (snapshot_file_open(file, identity, out_fd, e) < 0) {
			if (!backup_ref_next_copy(ref, file, e))
				return -1;
			continue;
		}
		if (ref->kind == BACKUP_FILE || read_through(*out_fd, e) == 0)
			return 0;
		(void)err_wrap(e, "'%s'", file->label);
		if (e->kind != ERR_CORRUPT ||
		    !backup_ref_next_copy(ref, file, e))
			return 0;
		(void)close(*out_fd);
	}
}

/* Another copy of the same revision would have another node's files. */
static int open_for_node(const struct extract_flags *s,
                         const struct backup_ref *ref,
                         struct snapshot_file *file, int *out_fd, struct err *e)
{
	int rc = ref->kind == BACKUP_NEWEST
	         ? node_report_newest(ref->set, s->files_node, file, e)
	         : backup_ref_file(ref, file, e);

	if (rc < 0 ||
	    snapshot_file_open(file, s->backups.identity, out_fd, e) < 0)
		return -1;
	if (check_node(s, file, *out_fd, e) == 0)
		return 0;
	(void)close(*out_fd);
	return -1;
}

static int unpack(const struct extract_flags *s, const struct backup_ref *ref,
                  const char *dir, struct err *e)
{
	struct archive_in *a = NULL;
	const struct tar_entry *p = NULL;
	AUTO(strvec_clear) struct strvec seen = STRVEC_INIT;
	bool created = false;
	struct snapshot_file file;
	int fd = -1;
	int rc = s->files_node != NULL
	         ? open_for_node(s, ref, &file, &fd, e)
	         : open_best(ref, s->backups.identity, &file, &fd, e);

	if (rc < 0)
		return -1;
	rc = archive_in_open(&a, fd, e);
	if (rc == 0) {
		created = mkdir(dir, 0700) == 0;
		if (!created && errno != EEXIST)
			rc = err_sys(e, "cannot create directory '%s'", dir);
	}
	while (rc == 0 && (rc = archive_in_next(a, &p, e)) == 0 && p != NULL) {
		rc = unpack_one(a, p, dir, &seen, s->json, e);
		if (rc == 0 && p->role == TAR_ENTRY_NODE_FILES)
			report_node(fd, dir);
	}
	archive_in_close(a);
	(void)close(fd);
	if (rc < 0 && created)
		(void)rmdir(dir);       /* fails if files were extracted */
	return rc == 0 || e->kind == ERR_REFUSED || e->kind == ERR_STOPPED ? rc
	       : err_wrap(e, "'%s'", file.label);
}

static int cmd_extract(struct cli *cli, struct err *e)
{
	const struct extract_flags *s = cli->options;
	struct locator l = backup_flags_locator(&s->backups, false,
	                                        print_notice);
	struct backup_ref ref;
	int rc = 0;

	(void)interrupt_by_signal();
	if (locator_find(&l, cli->args[0], &ref, e) < 0 ||
	    unpack(s, &ref, cli->args[1], e) < 0)
		rc = cli_fail(e);
	locator_close(&l);
	interrupt_end();
	return rc;
}

const struct cli_cmd restore_cmd_extract = {
	.name = "snapshot extract", .args = "SNAPSHOT DIR", .min_args = 2,
	.max_args = 2, .similar = "unpack", .reads_backups = true,
	.help = "extract the files in a snapshot",
	.example = "lifeboat snapshot extract latest parts",
	.text = "The files are the database and, if the archive has them, "
	"cluster.yml, the cluster state, the node files and the manifest. DIR "
	"is created if necessary. Existing files are never overwritten.",
	.opts = opts, .size = sizeof(struct extract_flags), .run = cmd_extract,
};
