/* node_backup.c - collects the node files, and keeps them off destinations. */
#include "snapshotd/repository/node_backup.h"

#include "backup/archive/archive_in.h"
#include "backup/archive/manifest_parse.h"
#include "cluster/plan/custom_files_scan.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/rebuild/node_working.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/repository.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

enum { WARNINGS_MAX = 5, MISSING_MAX = 3 };

/* ---- the daemon's own files ---- */

/* Translate a path of this process.  In a container, a file that is not below
 * the root does not belong to the host. */
static bool to_host(const char *root, const char *path, char out[PATH_MAX])
{
	char directory[PATH_MAX] = "";
	size_t top = strlen(root);

	while (top > 0 && root[top - 1] == '/')
		top--;
	if (path == NULL || path[0] == '\0' || strncmp(path, root, top) != 0)
		return false;
	if (path[top] != '/' &&
	    (top > 0 || getcwd(directory, sizeof(directory)) == NULL))
		return false;
	return snprintf(out, PATH_MAX, "%s%s%s", directory,
	                path[top] == '/' ? "" : "/", path + top) < PATH_MAX &&
	       !custom_files_scan_excludes(out);
}

static int add_named(const char *root, const char *path,
                     struct node_collect *out, struct err *e)
{
	char host[PATH_MAX];

	if (!to_host(root, path, host))
		return 0;
	return node_collect_file(root, host, out, e);
}

/* A URL that was commented out may still be valid.  Destroys `text`. */
static bool mentions_ping_url(char *text)
{
	const char *line;

	while ((line = strsep(&text, "\n")) != NULL) {
		line = strstr(line, "ping_url:");
		if (line != NULL && strstr(line, "://") != NULL)
			return true;
	}
	return false;
}

/* The file may have been edited since the settings were read from it. */
static bool may_have_secret(const char *config)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	AUTO_YAML struct yaml *y = NULL;
	struct err why = ERR_INIT;
	const struct yaml_node *url;

	if (yaml_read(&y, config, &why) < 0 ||
	    file_read(config, &text, &why) < 0)
		return true;
	url = yaml_get(yaml_root(y), "ping_url");
	return (url != NULL && !yaml_is_null(url)) ||
	       mentions_ping_url(text.data);
}

static int add_configuration(const struct settings *s, const char *root,
                             struct node_collect *out, struct err *e)
{
	const bool encrypted = settings_encrypts(s);
	const char *config = s->cli != NULL ? s->cli->file : NULL;
	const struct destination *dests = s->dests.list;
	const struct {
		const char *path;
		bool is_secret;
	} files[] = {
		{ config, config != NULL && may_have_secret(config) },
		{ s->etcd.cacert, false }, { s->etcd.cert, false },
		{ s->etcd.key, true },
		{ s->peer_cacert, false }, { s->peer_cert, false },
		{ s->peer_key, true },
		{ s->etcd.password_file, true }, { s->ping_url_file, true },
		{ s->signing_key_file, true },
	};

	if (config == NULL)
		return 0;
	for (size_t i = 0; i < COUNT(files); i++)
		if ((encrypted || !files[i].is_secret) &&
		    add_named(root, files[i].path, out, e) < 0)
			return -1;
	for (size_t i = 0; i < s->dests.count; i++)
		if (add_named(root, dests[i].ca, out, e) < 0 ||
		    (encrypted && add_named(root, dests[i].keys, out, e) < 0) ||
		    (encrypted &&
		     add_named(root, dests[i].proxy_password_file, out, e) < 0))
			return -1;
	return 0;
}

/* ---- the node files of a snapshot ---- */

static const char *root_of(const struct settings *s)
{
	const char *root = distro_root(s->host_root);

	return root == NULL || strcmp(root, "/") == 0 ? "" : root;
}

int node_backup_read(const struct settings *s, struct node_collect *out,
                     struct err *e)
{
	if (!discovery_wants_node_files(s))
		return 0;
	if (node_collect_run(root_of(s), out, e) < 0)
		return -1;
	if (out->files.count == 0)
		return 0;
	return add_configuration(s, root_of(s), out, e);
}

static void note_missing(const struct strvec *missing, struct manifest *m)
{
	AUTO(buf_close) struct buf list = BUF_INIT(MANIFEST_TEXT);
	const size_t count = missing->count;

	for (size_t i = 0; i < count && i < MISSING_MAX; i++)
		buf_printf(&list, "%s%.200s", i > 0 ? ", " : "",
		           missing->list[i]);
	if (count > MISSING_MAX)
		buf_printf(&list, " and %zu more", count - MISSING_MAX);
	m->failed |= list.failed;
	manifest_set(m, &m->files_missing, list.data);
	if (list.len > 0)
		manifest_warn(m, "this snapshot cannot rebuild the node: it "
		              "lacks %s", list.data);
}

static void describe(const struct settings *s, const struct node_collect *c,
                     struct manifest *m)
{
	struct node_inspect_owner owner;

	for (size_t i = 0; i < c->problems.count && i < WARNINGS_MAX; i++)
		manifest_warn(m, "the node files are incomplete: %s",
		              c->problems.list[i]);
	if (c->problems.count > WARNINGS_MAX)
		manifest_warn(m, "the node files lack %zu more files",
		              c->problems.count - WARNINGS_MAX);
	if (c->files.count == 0 && c->problems.count == 0) {
		manifest_warn(m, "this host has no node files to save");
		return;
	}
	note_missing(&c->missing, m);
	node_inspect_owner(&c->files, &owner);
	manifest_set(m, &m->files_node, owner.name[0] != '\0' ? owner.name
	             : SETTINGS_NODE(s));
	if (owner.address[0] != '\0')
		manifest_set(m, &m->files_address, owner.address);
}

int node_backup_collect(const struct settings *s, struct memtar *out,
                        struct manifest *m, struct err *e)
{
	AUTO(node_collect_clear) struct node_collect c = NODE_COLLECT_INIT;

	if (node_backup_read(s, &c, e) < 0)
		return -1;
	if (discovery_wants_node_files(s))
		describe(s, &c, m);
	return c.files.count > 0 ? node_tar_write(&c.files, out, e) : 0;
}

/* ---- saved snapshots ---- */

const struct catalog_entry *node_backup_newest(const struct catalog *list,
                                               const char *node)
{
	const struct catalog_entry *en = NULL;

	do
		en = catalog_newest(list, CATALOG_USABLE, en);
	while (en != NULL &&
	       (en->is_extra ||
	        strncmp(en->node, node, sizeof(en->node) - 1) != 0));
	return en;
}

int node_backup_confirm(const struct settings *s, int64_t *started_ns,
                        struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;
	AUTO(node_working_clear) struct node_working w = {
		.root = root_of(s), .dir = s->dir,
	};
	const struct catalog_entry *en;

	if (*started_ns == node_working_last_start_ns(w.root))
		return 0;
	if (node_working_compare(&w, e) < 0)
		return -1;
	if (!node_working_is_confirmed(&w))
		return 0;
	if (repository_open(&repo, s, e) < 0)
		return -1;
	en = node_backup_newest(&repo.list, SETTINGS_NODE(s));
	if (en == NULL)
		return 0;
	*started_ns = w.started_ns;
	return node_working_save(&w, en->name, e);
}

/* The content decides, because a renamed archive is copied like any other. */
static int has_plaintext_keys(int fd, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	enum file_type form;

	if (file_type_recognise(fd, &form, e) < 0)
		return -1;
	if (form != FILE_TYPE_TAR_ZSTD)
		return 0;
	if (archive_in_manifest_fast(fd, &text, e) < 0 ||
	    manifest_parse(&m, text.data, text.len, e) < 0)
		return -1;
	return manifest_find_part(&m, TAR_ENTRY_NAME_NODE_FILES) != NULL;
}

int node_backup_is_withheld(const struct settings *s, struct store *store,
                            const char *name, struct err *e)
{
	int fd, rc;

	if (settings_node_files(s) == SETTINGS_NODE_FILES_PLAINTEXT)
		return 0;
	if (store_open(store, name, &fd, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = has_plaintext_keys(fd, e);
	(void)close(fd);
	return rc < 0 ? err_wrap(e, "'%s'", name) : rc;
}
