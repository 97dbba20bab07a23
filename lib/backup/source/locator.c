/* locator.c - parse the argument that names a backup. */
#include "backup/source/locator.h"

#include "backup/archive/name.h"
#include "backup/store/local_store.h"
#include "backup/store/store_recent.h"
#include "backup/store/store_url.h"
#include "db/distro/distro.h"
#include "util/base/array.h"
#include "util/base/str.h"
#include "util/cli/cli_hint.h"

enum location_kind { DIRECTORY, DESTINATION };

/* ---- locations ---- */

/* An option must never be ignored.  A destination checks its own kind. */
static int check_options(const struct locator *l, bool is_destination,
                         struct err *e)
{
	if (l->invalid.kind != ERR_NONE)
		return err_copy(e, &l->invalid);
	if (is_destination || l->options.versions_at_ms == 0)
		return 0;
	return err_set(e, ERR_USAGE, "--versions-at requires an S3 bucket: "
	               "give its URL, or select it with --destination");
}

static int new_set(struct locator *l, const char *label,
                   struct backup_set **out, struct err *e)
{
	if (ARRAY_RESERVE(l->sets, l->count, l->room, e) < 0 ||
	    backup_set_new(out, label, l->notice, e) < 0)
		return -1;
	(*out)->announces = !l->legacy && !l->quiet;
	(*out)->accepts_loss = l->accepts_loss;
	l->sets[l->count++] = *out;
	return 0;
}

/* Free the set that was created last, and return -1. */
static int drop_set(struct locator *l, struct backup_set **set)
{
	backup_set_free(l->sets[--l->count]);
	*set = NULL;
	return -1;
}

static int open_set(struct locator *l, enum location_kind kind,
                    const char *where, struct backup_set **out, struct err *e)
{
	const bool is_named = kind == DESTINATION && !strchr(where, '/');
	struct backup_set_member *m;
	char label[PATH_MAX];

	if (check_options(l, kind == DESTINATION, e) < 0)
		return -1;
	(void)snprintf(label, sizeof(label), "%.4000s%s", where,
	               is_named ? ":" : "");
	for (size_t i = 0; i < l->count; i++)
		if (l->sets[i] != l->hosts &&
		    l->sets[i]->is_directory == (kind == DIRECTORY) &&
		    strcmp(l->sets[i]->members[0].label, label) == 0) {
			*out = l->sets[i];
			return 0;
		}
	if (new_set(l, where, out, e) < 0)
		return -1;
	(*out)->is_directory = kind == DIRECTORY;
	m = backup_set_add(*out, label, e);
	if (m == NULL ||
	    (kind == DIRECTORY
	     ? local_store_open(&m->store, where, e)
	     : location_open(&m->store, &l->options, where, e)) < 0)
		return drop_set(l, out);
	if (!l->lists_all)
		store_recent_limit(m->store, 0);
	return 0;
}

static int open_hosts(struct locator *l, struct backup_set **out, struct err *e)
{
	if (check_options(l, false, e) < 0)
		return -1;
	if (l->hosts == NULL) {
		if (new_set(l, "the hosts", &l->hosts, e) < 0)
			return -1;
		if (l->add_hosts(l, l->hosts, e) < 0)
			return drop_set(l, &l->hosts);
	}
	*out = l->hosts;
	return 0;
}

/* On a k3s or RKE2 server, add a hint with the directory of the distribution's
 * own snapshots, or the reason why it has none. They are not used by default,
 * because they have no change log.  Returns -1. */
static int hint_k3s(struct err *e)
{
	struct err why = ERR_INIT;
	struct distro_etcd d;
	int found = e->kind == ERR_MISSING ? distro_find(NULL, &d, &why) : 0;

	if (found == 1 && d.server_dir[0] != '\0')
		(void)err_hint(e, "by default, the snapshots that %s takes "
		               "itself are in --dir %s/db/snapshots",
		               d.distribution, d.server_dir);
	else if (found < 0 && why.kind == ERR_REFUSED)
		(void)err_hint(e, "%s", ERR_TEXT(&why));
	return -1;
}

/* Open the location in which bare names are looked up. */
static int open_default(struct locator *l, struct backup_set **out,
                        struct err *e)
{
	char dir[PATH_MAX];

	if (l->destination != NULL)
		return open_set(l, DESTINATION, l->destination, out, e);
	if (l->dir != NULL)
		return open_set(l, DIRECTORY, l->dir, out, e);
	if (l->add_hosts != NULL)
		return open_hosts(l, out, e);
	if (location_dir(&l->options, dir, e) < 0)
		return err_wrap(e, "the snapshot directory is unknown");
	if (open_set(l, DIRECTORY, dir, out, e) == 0)
		return 0;
	if (e->kind == ERR_MISSING)
		(void)err_hint(e, LOCATOR_ELSEWHERE);
	return hint_k3s(e);
}

bool locator_has_snapshot(struct locator *l, const char *name, bool or_prefix)
{
	struct err why = ERR_INIT;      /* reported when the location is used */
	const struct catalog_entry *en;
	struct backup_set *s;

	if (open_default(l, &s, &why) < 0 ||
	    backup_set_find(s, name, &en, &why) < 0)
		return false;
	return catalog_has_verdict(en) &&
	       (or_prefix || catalog_find(&s->snapshots, name) != NULL);
}

/* ---- references ---- */

static int keep_text(struct locator *l, const char *text, const char **out,
                     struct err *e)
{
	strvec_add(&l->texts, "%s", text);
	if (strvec_check(&l->texts, e) < 0)
		return -1;
	*out = l->texts.list[l->texts.count - 1];
	return 0;
}

static void set_name(struct backup_ref *ref, const char *name)
{
	ref->is_location = name == NULL || name[0] == '\0';
	ref->name = ref->is_location ? NULL : backup_ref_name(name);
	ref->kind = ref->name != NULL ? BACKUP_NAME : BACKUP_NEWEST;
}

/* The first `len` bytes of `text` are a location.  A separator and a name may
 * follow. */
static int find_in(struct locator *l, enum location_kind kind, const char *text,
                   size_t len, struct backup_ref *out, struct err *e)
{
	char where[PATH_MAX];

	str_copy_upto(where, sizeof(where), text, len > 0 ? len : 1);
	set_name(out, text[len] != '\0' ? text + len + 1 : NULL);
	return open_set(l, kind, where, &out->set, e);
}

static int find_in_parent(struct locator *l, enum location_kind kind,
                          const char *text, struct backup_ref *out,
                          struct err *e)
{
	return find_in(l, kind, text, (size_t)(strrchr(text, '/') - text), out,
	               e);
}

/* A file can be read even if its directory cannot.  Opening it reports any
 * other problem. */
static int find_file(struct locator *l, const char *path,
                     struct backup_ref *out, struct err *e)
{
	struct backup_ref parent = { .set = NULL };
	struct err ignored = ERR_INIT;
	char real[PATH_MAX];

	if (check_options(l, false, e) < 0)
		return -1;
	*out = BACKUP_REF_FILE(path, path);
	out->accepts_loss = l->accepts_loss;
	if (realpath(path, real) == NULL ||
	    find_in_parent(l, DIRECTORY, real, &parent, &ignored) < 0)
		return 0;
	out->set = parent.set;
	return keep_text(l, strrchr(real, '/') + 1, &out->name, e);
}

static bool has_extension(const char *name)
{
	return name_stem(name) < strlen(name) || str_has_suffix(name, ".db");
}

/* The last component of a URL is a location if there are files below it. */
static int find_url(struct locator *l, const char *url, struct backup_ref *out,
                    struct err *e)
{
	const char *name = strrchr(url, '/') + 1;

	if (name[0] == '\0' || name == strstr(url, "://") + 3)
		return find_in(l, DESTINATION, url, strlen(url), out, e);
	if (has_extension(name) || backup_ref_name(name) == NULL)
		return find_in_parent(l, DESTINATION, url, out, e);
	if (find_in(l, DESTINATION, url, strlen(url), out, e) == 0 &&
	    backup_set_list(out->set, e) == 0) {
		if (out->set->snapshots.count > 0)
			return 0;
	} else if (store_url_is_bucket(url) && e->kind != ERR_REFUSED) {
		return -1;
	}
	return find_in_parent(l, DESTINATION, url, out, e);
}

/* etcd's data directory is not a location, and opening it explains that. */
static bool is_backup_directory(const char *path)
{
	static const char *const marks[] = { "member", "snap/db" };
	char mark[PATH_MAX];
	struct stat st;

	for (size_t i = 0; i < COUNT(marks); i++) {
		(void)snprintf(mark, sizeof(mark), "%s/%s", path, marks[i]);
		if (access(mark, F_OK) == 0)
			return false;
	}
	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static int find_path(struct locator *l, const char *path,
                     struct backup_ref *out, struct err *e)
{
	const char *name = basename(path);
	const bool is_latest = backup_ref_name(name) == NULL;

	if (is_backup_directory(path))
		return find_in(l, DIRECTORY, path, strlen(path), out, e);
	if (l->stored_only)
		return find_in_parent(l, DIRECTORY, path, out, e);
	if (access(path, F_OK) == 0 || errno != ENOENT) {
		if (is_latest && !l->legacy && access(path, F_OK) == 0 &&
		    strcmp(path, "./" CATALOG_LATEST) != 0)
			notice_send(l->notice, "warning: '%s' is a file; for "
			            "the newest state, name its directory "
			            "alone", path);
		return find_file(l, path, out, e);
	}
	/* A missing "etcd.db" must not select "etcd.db.old". */
	if (has_extension(name) || (l->legacy && !is_latest))
		return find_file(l, path, out, e);
	if (find_in_parent(l, DIRECTORY, path, out, e) == 0)
		return 0;
	return is_latest ? hint_k3s(e) : find_file(l, path, out, e);
}

/* Return 1 if `arg` is "DESTINATION:" or "DESTINATION:NAME". */
static int has_destination(const struct locator *l, const char *arg,
                           struct err *e)
{
	const size_t len = strcspn(arg, ":/");
	char name[STORE_NAME_MAX + 1];

	if (len == 0 || arg[len] != ':' || arg[len + 1] == '/' ||
	    access(arg, F_OK) == 0)
		return 0;
	str_copy_upto(name, sizeof(name), arg, len);
	return location_is_destination(&l->options, name, e);
}

bool locator_is_elsewhere(const struct locator *l, const char *arg)
{
	struct err ignored = ERR_INIT;  /* locator_find() reports it */

	return store_url_is_remote(arg) ||
	       has_destination(l, arg, &ignored) != 0;
}

static int find_default(struct locator *l, const char *name,
                        struct backup_ref *out, struct err *e)
{
	struct snapshot_file shown;

	set_name(out, name);
	if (open_default(l, &out->set, e) < 0)
		return -1;
	if (l->is_implicit || l->add_hosts != NULL)
		return 0;
	backup_set_file(out->set, out->set->members[0].store, out->text,
	                &shown);
	return keep_text(l, shown.label, &out->text, e);
}

/* No option selects a location, and no file is called `name`.  It is then a
 * snapshot, a destination, or a mistyped file name. */
static int find_word(struct locator *l, const char *name,
                     struct backup_ref *out, struct err *e)
{
	const struct catalog_entry *en;
	struct err why = ERR_INIT;

	if (find_default(l, name, out, &why) == 0 &&
	    backup_set_find(out->set, name, &en, &why) == 0)
		return 0;
	if (why.kind == ERR_MISSING &&
	    location_is_destination(&l->options, name, e) == 1)
		return find_in(l, DESTINATION, name, strlen(name), out, e);
	*e = why;
	if (why.kind != ERR_MISSING || l->add_hosts != NULL ||
	    (out->set == NULL && why.sys != ENOENT))
		return -1;
	(void)err_set(e, ERR_MISSING, "cannot open '%s': %s", name,
	              strerror(ENOENT));
	e->sys = ENOENT;
	if (out->set != NULL)
		(void)err_hint(e, "there is also %s", ERR_TEXT(&why));
	if (strchr(name, ':') == NULL)
		return -1;
	return err_hint(e, "for DESTINATION:NAME, give the snapshotd.yml with "
	                "--config, or use the destination's URL");
}

static int find_bare(struct locator *l, const char *name,
                     struct backup_ref *out, struct err *e)
{
	const bool exists = access(name, F_OK) == 0;

	if (!l->is_implicit)
		return find_default(l, name, out, e);
	if (exists && (l->legacy || backup_ref_name(name) != NULL))
		return find_path(l, name, out, e);
	if (backup_ref_name(name) != NULL)
		return find_word(l, name, out, e);
	if (exists)
		l->notice("warning: 'latest' is the newest state; for the file "
		          "of that name, give ./latest");
	return find_default(l, name, out, e);
}

static int find(struct locator *l, const char *arg, struct backup_ref *out,
                struct err *e)
{
	int found;

	*out = (struct backup_ref){ .text = arg ? arg : CATALOG_LATEST };
	if (l->add_hosts != NULL && (l->dir != NULL || l->destination != NULL))
		return err_set(e, ERR_USAGE, "--dir and --destination cannot "
		               "be combined with --cluster or --ssh");
	if (arg == NULL)
		return find_default(l, NULL, out, e);
	/* An unset shell variable must not select the newest state. */
	if (arg[0] == '\0')
		return err_set(e, ERR_MISSING, "the snapshot's name is empty");
	/* Later messages would quote the SAS in an Azure URL. */
	if (strstr(arg, "&sig=") != NULL && store_url_check(arg, e) < 0)
		return -1;
	if (store_url_is_remote(arg))
		return find_url(l, arg, out, e);
	found = has_destination(l, arg, e);
	if (found < 0)
		return -1;
	if (found > 0)
		return find_in(l, DESTINATION, arg, strcspn(arg, ":"), out, e);
	if (str_has_prefix(arg, "file:///"))
		arg += strlen("file://");
	return strchr(arg, '/') != NULL ? find_path(l, arg, out, e)
	                                : find_bare(l, arg, out, e);
}

int locator_find(struct locator *l, const char *arg, struct backup_ref *out,
                 struct err *e)
{
	if (find(l, arg, out, e) < 0)
		return -1;
	if (arg != NULL && out->kind != BACKUP_FILE && out->set != l->hosts &&
	    (strpbrk(arg, ":/") != NULL || out->is_location))
		cli_hint_set_location(out->set->is_directory
		                      ? "dir" : "destination", out->set->label);
	return 0;
}

int locator_find_file(struct locator *l, const char *arg,
                      struct snapshot_file *out, struct err *e)
{
	struct backup_ref ref;

	if (locator_find(l, arg, &ref, e) < 0)
		return -1;
	return backup_ref_file(&ref, out, e);
}

void locator_close(struct locator *l)
{
	while (l->count > 0)
		backup_set_free(l->sets[--l->count]);
	l->hosts = NULL;
	free(l->sets);
	l->sets = NULL;
	l->room = 0;
	strvec_clear(&l->texts);
}
