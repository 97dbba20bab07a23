/* locator.c - finds the snapshot that a command-line argument names. */
#include "backup/source/locator.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/catalog/catalog.h"
#include "backup/source/destination.h"
#include "backup/source/locator_download.h"
#include "backup/store/local_store.h"
#include "backup/store/store_url.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

#define FORMER_ENV "LIFEBOAT_PLACES"

static struct {
	const char *config, *dir;
} configured;

void locator_configure(const char *config, const char *dir)
{
	configured.config = config;
	configured.dir = dir;
}

int locator_config_from_env(const char **out, struct err *e)
{
	const char *path = env_get(LOCATOR_CONFIG_ENV);
	const char *former = env_get(FORMER_ENV);

	*out = path != NULL ? path : former;
	if (path != NULL && former != NULL && strcmp(path, former) != 0)
		return err_set(e, ERR_USAGE, FORMER_ENV " is the former name "
		               "of " LOCATOR_CONFIG_ENV "; set only one of "
		               "them");
	return 0;
}

/* Return false if the check itself fails: opening the file then reports why. */
static _Bool is_absent(const char *path)
{
	return access(path, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR);
}

static int config_path(const char **out, struct err *e)
{
	const char *named = env_get(LOCATOR_CONFIG_ENV);

	*out = configured.config;
	if (*out != NULL)
		return 0;
	if (locator_config_from_env(out, e) < 0)
		return -1;
	if (*out == NULL)
		*out = LOCATOR_CONFIG;
	/* A mistyped path must not select the default snapshot directory. */
	if (named != NULL && is_absent(named))
		return err_set(e, ERR_MISSING, LOCATOR_CONFIG_ENV " names "
		               "'%.300s', which does not exist", named);
	return 0;
}

/* If `text` is "DESTINATION:NAME" with a configured destination, return 1,
 * otherwise 0.  Call destination_clear() afterwards, even on failure. */
static int find_destination(const char *text, struct destination *out,
                            struct err *e)
{
	char name[STORE_NAME_MAX + 1];
	size_t len = strcspn(text, ":/");
	const char *path;
	int rc;

	*out = (struct destination){ .name = NULL };
	if (len == 0 || len >= sizeof(name) || text[len] != ':' ||
	    text[len + 1] == '\0' || text[len + 1] == '/' ||
	    access(text, F_OK) == 0)
		return 0;
	if (config_path(&path, e) < 0)
		return -1;
	if (is_absent(path))
		return 0;
	(void)snprintf(name, sizeof(name), "%.*s", (int)len, text);
	rc = destination_find(out, path, name, e);
	if (rc == 1 && out->at == NULL)
		rc = err_set(e, ERR_USAGE, "'%s': 'url' is required", path);
	if (rc < 0)
		return err_wrap(e, "cannot look up destination '%s'", name);
	return rc;
}

static int find_dir(char out[PATH_MAX], struct err *e)
{
	struct yaml *file = NULL;
	const struct yaml_node *dir;
	const char *path;

	(void)snprintf(out, PATH_MAX, "%s",
	               configured.dir != NULL ? configured.dir : LOCATOR_DIR);
	if (configured.dir != NULL)
		return 0;
	if (config_path(&path, e) < 0)
		return -1;
	if (is_absent(path))
		return 0;
	if (yaml_read(&file, path, e) < 0)
		return -1;
	dir = yaml_get(yaml_root(file), "dir");
	if (dir != NULL && dir->kind == YAML_SCALAR && !yaml_is_null(dir))
		(void)snprintf(out, PATH_MAX, "%s", dir->text);
	yaml_free(file);
	return 0;
}

_Bool locator_has_directory(void)
{
	struct err ignored = ERR_INIT;  /* reported when a name is looked up */
	char dir[PATH_MAX];

	return find_dir(dir, &ignored) < 0 || !is_absent(dir);
}

static int fail_no_file(const char *text, struct err *e)
{
	(void)err_set(e, ERR_MISSING, "cannot open '%s': %s", text,
	              strerror(ENOENT));
	e->sys = ENOENT;
	return -1;
}

/* `e` says that the snapshot directory does not have `text` either. */
static void blame_both(const char *text, struct err *e)
{
	const struct err why = *e;

	(void)fail_no_file(text, e);
	(void)err_hint(e, "there is also %s", why.text);
}

/* Resolve "DIR/latest", or a bare name that is not a file in the current
 * directory.  Return 1 with the path in `out`, or 0 if nothing matches. */
static int find_snapshot(const char *text, char out[PATH_MAX], struct err *e)
{
	char dir[PATH_MAX];
	struct store *s = NULL;
	struct catalog all = CATALOG_INIT;
	const struct catalog_entry *en = NULL;
	_Bool must_exist;
	int rc;

	if (text[0] == '\0' || access(text, F_OK) == 0)
		return 0;
	if (str_has_suffix(text, "/" CATALOG_LATEST)) {
		str_copy_upto(dir, sizeof(dir), text,
		              strlen(text) - strlen("/" CATALOG_LATEST));
		text = CATALOG_LATEST;
	} else if (strchr(text, '/') != NULL) {
		return 0;
	} else if (find_dir(dir, e) < 0) {
		return err_wrap(e, "file '%s' not found, and the snapshot "
		                "directory is unknown", text);
	}
	/* Report a missing snapshot directory only if the user clearly meant
	 * it. Otherwise `text` may simply be a mistyped file name. */
	must_exist = configured.dir != NULL ||
	             strcmp(text, CATALOG_LATEST) == 0;
	if (is_absent(dir) && must_exist)
		return err_set(e, ERR_MISSING, "snapshot directory '%.400s' "
		               "does not exist", dir);
	if (is_absent(dir))
		return 0;
	rc = local_store_open(&s, dir, e);
	if (rc < 0)
		return err_wrap(e, "cannot look up snapshot '%s'", text);
	rc = catalog_read(&all, s, e);
	if (rc == 0)
		rc = catalog_choose_to_read(&all, text, dir, &en, e);
	if (rc == 0 && (size_t)snprintf(out, PATH_MAX, "%s/%s", dir,
	                                en->name) < PATH_MAX)
		rc = 1;
	else if (rc < 0 && e->kind == ERR_MISSING && !must_exist)
		blame_both(text, e);
	catalog_clear(&all);
	store_close(s);
	return rc;
}

static int is_elsewhere(const char *text, struct err *e)
{
	struct destination dest;
	int rc;

	if (store_url_is_remote(text) || locator_download_find(text) != NULL)
		return 1;
	rc = find_destination(text, &dest, e);
	destination_clear(&dest);
	return rc;
}

_Bool locator_is_elsewhere(const char *text)
{
	struct err ignored = ERR_INIT;

	/* Errors are reported when the file is read. */
	return is_elsewhere(text, &ignored) != 0;
}

/* Find the destination that has `url`, or else the nearest prefix above it. */
static int find_enclosing(struct destination *out, const char *path,
                          const char *url, struct err *e)
{
	char prefix[PATH_MAX], *slash;
	int found;

	(void)snprintf(prefix, sizeof(prefix), "%s", url);
	while ((found = destination_find_url(out, path, prefix, e)) == 0 &&
	       (slash = strrchr(strstr(prefix, "://") + 3, '/')) != NULL)
		*slash = '\0';
	return found;
}

/* Open a URL with the settings of the destination that contains it, if any.
 * Only a bucket has such settings.  A URL must stay usable in an emergency, so
 * an unreadable configuration file is skipped. */
static int open_url(struct store **out, const char *url,
                    const volatile sig_atomic_t *stop, struct err *e)
{
	const struct store_url plain = { .at = url };
	struct destination dest = { .name = NULL };
	struct err why = ERR_INIT;
	const char *path;
	int found = 0, rc;

	if (!store_url_is_bucket(url))
		return store_url_open(out, &plain, stop, e);
	if (config_path(&path, e) < 0)
		return -1;
	if (!is_absent(path))
		found = find_enclosing(&dest, path, url, &why);
	if (found == 1) {
		struct destination inner = dest;
		char at[PATH_MAX];

		(void)snprintf(at, sizeof(at), "%s", url);
		inner.at = at;
		rc = destination_open(out, &inner, NULL, stop, e);
	} else if (dest.at != NULL) {
		*e = why;
		rc = -1;
	} else {
		rc = store_url_open(out, &plain, stop, e);
		if (rc < 0 && found < 0)
			(void)err_hint(e, "the configured destinations are "
			               "unknown: %s", why.text);
	}
	destination_clear(&dest);
	return rc;
}

/* Open a snapshot that is given as a name, a path or a URL. */
static int open_plain(struct store **out, const char *text,
                      char name[STORE_NAME_MAX + 1],
                      const volatile sig_atomic_t *stop, struct err *e)
{
	char directory[PATH_MAX], own[PATH_MAX], *slash;
	int found = store_url_is_remote(text) ? 0 : find_snapshot(text, own, e);

	if (found < 0)
		return -1;
	if (!store_url_is_remote(text) &&
	    realpath(found ? own : text, directory) == NULL)
		return errno == ENOENT ? fail_no_file(text, e)
		       : err_sys(e, "cannot find '%s'", text);
	if (store_url_is_remote(text))
		(void)snprintf(directory, sizeof(directory), "%s", text);
	slash = strrchr(directory, '/');
	if (slash[1] == '\0' || strlen(slash + 1) > STORE_NAME_MAX ||
	    (store_url_is_remote(text) && slash < strstr(directory, "://") + 3))
		return err_set(e, ERR_USAGE, "'%.200s' does not name a file",
		               text);
	(void)snprintf(name, STORE_NAME_MAX + 1, "%s", slash + 1);
	*slash = '\0';
	if (directory[0] == '\0')
		(void)snprintf(directory, sizeof(directory), "/");
	return open_url(out, directory, stop, e);
}

/* Replace "latest" or a part of a name with the file name.  `text` ends with
 * `name`.  A full name needs no listing, which is slow in a remote store. */
static int complete_name(struct store *s, const char *text,
                         char name[STORE_NAME_MAX + 1], struct err *e)
{
	struct catalog all = CATALOG_INIT;
	const struct catalog_entry *en = NULL;
	struct store_item item;
	char where[PATH_MAX];
	int rc;

	if (strcmp(name, CATALOG_LATEST) != 0) {
		rc = store_stat(s, name, &item, e);
		if (rc == 0 || e->kind != ERR_MISSING)
			return rc;
	}
	str_copy_upto(where, sizeof(where), text,
	              strlen(text) - strlen(name) - 1);
	rc = catalog_read(&all, s, e);
	if (rc == 0)
		rc = catalog_choose_to_read(&all, name, where, &en, e);
	if (rc == 0)
		(void)snprintf(name, STORE_NAME_MAX + 1, "%s", en->name);
	catalog_clear(&all);
	return rc;
}

int locator_open_store(struct store **out, const char *text,
                       char name[STORE_NAME_MAX + 1],
                       const volatile sig_atomic_t *stop, struct err *e)
{
	struct store *download = locator_download_find(text);
	struct destination dest;
	int rc;

	if (download != NULL) {
		(void)snprintf(name, STORE_NAME_MAX + 1, "%s", text);
		*out = download;
		return 0;
	}
	rc = find_destination(text, &dest, e);
	if (rc == 0) {
		rc = open_plain(out, text, name, stop, e);
	} else if (rc == 1) {
		(void)snprintf(name, STORE_NAME_MAX + 1, "%s",
		               strchr(text, ':') + 1);
		rc = destination_open(out, &dest, NULL, stop, e);
	}
	destination_clear(&dest);
	return rc;
}

int locator_open(struct store **out, const char *text,
                 char name[STORE_NAME_MAX + 1],
                 const volatile sig_atomic_t *stop, struct err *e)
{
	if (locator_open_store(out, text, name, stop, e) < 0)
		return -1;
	if (!locator_is_elsewhere(text))
		return 0;
	return complete_name(*out, text, name, e);
}

int locator_read(const char *text, const volatile sig_atomic_t *stop,
                 int *out_fd, struct err *e)
{
	char name[STORE_NAME_MAX + 1];
	char own[PATH_MAX];
	struct store *s = NULL;
	int rc = is_elsewhere(text, e);

	if (rc == 0) {
		rc = find_snapshot(text, own, e);
		if (rc < 0)
			return -1;
		return file_open(rc == 1 ? own : text, out_fd, e);
	}
	if (rc == 1)
		rc = locator_open(&s, text, name, stop, e);
	if (rc == 0)
		rc = store_open(s, name, out_fd, e);
	store_close(s);
	return rc;
}
