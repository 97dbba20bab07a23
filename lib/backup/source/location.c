/* location.c - open the locations that snapshotd.yml describes. */
#include "backup/source/location.h"

#include "backup/source/destination.h"
#include "backup/store/store_url.h"
#include "util/base/env.h"
#include "util/files/file.h"
#include "util/formats/yaml.h"

#define FORMER_ENV "LIFEBOAT_PLACES"

int location_config_from_env(const char **out, struct err *e)
{
	const char *path = env_get(LOCATION_CONFIG_ENV);
	const char *former = env_get(FORMER_ENV);

	*out = path != NULL ? path : former;
	if (path != NULL && former != NULL && strcmp(path, former) != 0)
		return err_set(e, ERR_USAGE, FORMER_ENV " is the former name "
		               "of " LOCATION_CONFIG_ENV "; set only one of "
		               "them");
	return 0;
}

static int config_path(const struct location_options *o, const char **out,
                       struct err *e)
{
	const char *named = env_get(LOCATION_CONFIG_ENV);

	*out = o->config;
	if (*out != NULL)
		return 0;
	if (location_config_from_env(out, e) < 0)
		return -1;
	if (*out == NULL)
		*out = LOCATION_CONFIG;
	/* A mistyped path must not select the default snapshot directory. */
	if (named != NULL && file_is_absent(named))
		return err_set(e, ERR_MISSING, LOCATION_CONFIG_ENV " names "
		               "'%.300s', which does not exist", named);
	return 0;
}

/* Return 1 if the destination is configured, otherwise 0.  Call
 * destination_clear() afterwards, even on failure. */
static int find_destination(const struct location_options *o, const char *name,
                            struct destination *out, struct err *e)
{
	const char *path;
	int rc;

	*out = (struct destination){ .name = NULL };
	if (config_path(o, &path, e) < 0)
		return -1;
	if (file_is_absent(path))
		return 0;
	rc = destination_find(out, path, name, e);
	if (rc == 1 && out->at == NULL)
		rc = err_set(e, ERR_USAGE, "'%s': 'url' is required", path);
	if (rc < 0)
		return err_wrap(e, "cannot look up destination '%s'", name);
	return rc;
}

int location_is_destination(const struct location_options *o, const char *name,
                            struct err *e)
{
	AUTO(destination_clear) struct destination dest = { .name = NULL };

	return find_destination(o, name, &dest, e);
}

int location_read_config(const struct location_options *o, struct yaml **out,
                         struct err *e)
{
	const char *path;

	*out = NULL;
	if (config_path(o, &path, e) < 0)
		return -1;
	return file_is_absent(path) ? 0 : yaml_read(out, path, e);
}

const char *location_setting(const struct yaml_node *root, const char *key)
{
	const struct yaml_node *n = yaml_get(root, key);

	return n != NULL && !yaml_is_null(n) ? yaml_text(root, key) : "";
}

void location_read_signers(const struct yaml_node *root, struct buf *out)
{
	buf_puts(out, location_setting(root, "signers"));
	for (const struct yaml_node *n = yaml_first(root, "signers"); n != NULL;
	     n = n->next)
		buf_printf(out, ",%s", n->text != NULL ? n->text : "?");
}

int location_dir(const struct location_options *o, char out[PATH_MAX],
                 struct err *e)
{
	AUTO_YAML struct yaml *file = NULL;
	const char *dir;

	(void)snprintf(out, PATH_MAX, LOCATION_DIR);
	if (location_read_config(o, &file, e) < 0)
		return -1;
	if (file == NULL)
		return 0;
	dir = location_setting(yaml_root(file), "dir");
	if (dir[0] != '\0')
		(void)snprintf(out, PATH_MAX, "%s", dir);
	return 0;
}

bool location_has_dir(const struct location_options *o)
{
	struct err ignored = ERR_INIT;  /* reported when a name is looked up */
	char dir[PATH_MAX];

	return location_dir(o, dir, &ignored) < 0 || !file_is_absent(dir);
}

/* Find the destination that has `url`, or else the nearest prefix above it. */
static int find_enclosing(struct destination *out, const char *path,
                          const char *url, struct err *e)
{
	char prefix[PATH_MAX], *slash;
	int found;

	STR_COPY(prefix, url);
	while ((found = destination_find_url(out, path, prefix, e)) == 0 &&
	       (slash = strrchr(strstr(prefix, "://") + 3, '/')) != NULL)
		*slash = '\0';
	return found;
}

/* Open a URL with the settings of the destination that contains it, if any.
 * Only a bucket has such settings.  A URL must stay usable in an emergency, so
 * an unreadable configuration file is skipped. */
static int open_url(struct store **out, const struct location_options *o,
                    const char *url, struct err *e)
{
	char at[PATH_MAX];
	AUTO(destination_clear) struct destination dest = { .name = NULL };
	struct destination used = { .name = NULL };
	struct err why = ERR_INIT;
	const char *path;
	int found = 0;

	if (store_url_is_bucket(url)) {
		if (config_path(o, &path, e) < 0)
			return -1;
		if (!file_is_absent(path))
			found = find_enclosing(&dest, path, url, &why);
	}
	if (found == 1)
		used = dest;
	else if (dest.at != NULL)
		return err_copy(e, &why);
	STR_COPY(at, url);
	used.at = at;
	used.versions_at_ms = o->versions_at_ms;
	if (destination_open(out, &used, NULL, o->stop, e) == 0)
		return 0;
	if (found >= 0)
		return -1;
	return err_hint(e, "the configured destinations are unknown: %s",
	                ERR_TEXT(&why));
}

static int find_named(struct destination *out, const struct location_options *o,
                      const char *name, struct err *e)
{
	const int rc = find_destination(o, name, out, e);

	if (rc != 0)
		return rc;
	return err_set(e, ERR_USAGE, "unknown destination '%.200s': use a name "
	               "from 'destinations' in snapshotd.yml, a URL, or a path "
	               "with a slash, such as ./%.100s", name, name);
}

int location_describe(struct destination *out, const struct location_options *o,
                      const char *text, struct err *e)
{
	const char *path;
	int found = 0;

	if (strchr(text, '/') == NULL)
		return find_named(out, o, text, e);
	*out = (struct destination){ .name = NULL };
	if (config_path(o, &path, e) < 0)
		return -1;
	if (store_url_is_bucket(text) && !file_is_absent(path))
		found = find_enclosing(out, path, text, e);
	if (found < 0 ||
	    (found == 1 && destination_compare_urls(out->at, text) == 0))
		return found;
	free(out->name);
	free(out->at);
	out->name = NULL;
	out->at = strdup(text);
	return out->at == NULL ? err_nomem(e) : found;
}

int location_open(struct store **out, const struct location_options *o,
                  const char *text, struct err *e)
{
	AUTO(destination_clear) struct destination dest = { .name = NULL };

	if (strchr(text, '/') != NULL)
		return open_url(out, o, text, e);
	if (find_named(&dest, o, text, e) < 0)
		return -1;
	dest.versions_at_ms = o->versions_at_ms;
	return destination_open(out, &dest, NULL, o->stop, e);
}
