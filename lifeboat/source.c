/* source.c - resolves the SNAPSHOT argument for all commands. */
#include "lifeboat/source.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/catalog/catalog.h"
#include "backup/source/locator.h"
#include "backup/source/locator_download.h"
#include "backup/store/local_store.h"
#include "backup/store/store_url.h"
#include "lifeboat/fetch.h"
#include "lifeboat/frontend.h"
#include "util/base/escape.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"

static _Bool is_bare(const char *arg)
{
	return strchr(arg, '/') == NULL && !locator_is_elsewhere(arg);
}

static _Bool has_location(const struct invocation *inv)
{
	return invocation_get(inv, "dir") != NULL ||
	       invocation_get(inv, "destination") != NULL;
}

_Bool source_is_on_hosts(const struct invocation *inv, const char *arg)
{
	return is_bare(arg) && !has_location(inv);
}

/* Resolve a name, or a prefix of one, in a directory. */
static int locate_in_dir(struct source *out, const char *dir, const char *arg,
                         struct err *e)
{
	const char *slash = str_has_suffix(dir, "/") ? "" : "/";
	const struct catalog_entry *entry = NULL;
	struct catalog all = CATALOG_INIT;
	struct store *store = NULL;
	int rc;

	(void)snprintf(out->text, sizeof(out->text), "%s%s%s", dir, slash, arg);
	/* "latest" stays unresolved, so that it includes the change log. */
	if (strcmp(arg, CATALOG_LATEST) == 0 || access(out->text, F_OK) == 0)
		return 0;
	if (access(dir, F_OK) < 0 && errno == ENOENT)
		return err_set(e, ERR_MISSING, "snapshot directory '%.400s' "
		               "does not exist", dir);
	rc = local_store_open(&store, dir, e);
	if (rc == 0)
		rc = catalog_read(&all, store, e);
	if (rc == 0)
		rc = catalog_choose(&all, arg, dir, &entry, e);
	if (rc == 0)
		(void)snprintf(out->text, sizeof(out->text), "%s%s%s", dir,
		               slash, entry->name);
	catalog_clear(&all);
	store_close(store);
	return rc;
}

static int locate_in_local_destination(struct source *out, const char *dir,
                                       const char *arg, struct err *e)
{
	struct store *store = NULL;

	if (store_url_check(dir, e) < 0)
		return -1;
	/* Open the directory as a store first, so that the error for a missing
	 * one calls it a destination rather than a snapshot directory. */
	if (store_url_open(&store, &(struct store_url){ .at = dir }, NULL,
	                   e) < 0 && e->kind == ERR_MISSING)
		return -1;
	store_close(store);
	return locate_in_dir(out, dir, arg, e);
}

int source_locate(struct source *out, const struct invocation *inv,
                  const char *arg, struct err *e)
{
	const char *dest = invocation_get(inv, "destination");
	const char *dir = invocation_get(inv, "dir");

	(void)snprintf(out->text, sizeof(out->text), "%s", arg);
	if (!is_bare(arg) || (dest == NULL && dir == NULL))
		return 0;
	if (dest == NULL)
		return locate_in_dir(out, dir, arg, e);
	if (store_url_is_remote(dest)) {
		(void)snprintf(out->text, sizeof(out->text), "%s%s%s", dest,
		               str_has_suffix(dest, "/") ? "" : "/", arg);
		return 0;
	}
	if (strchr(dest, '/') != NULL)
		return locate_in_local_destination(out, dest, arg, e);
	(void)snprintf(out->text, sizeof(out->text), "%s:%s", dest, arg);
	if (locator_is_elsewhere(out->text))
		return 0;
	return err_set(e, ERR_USAGE, "destination '%.200s' is not defined in "
	               "snapshotd.yml", dest);
}

/* Move the options for a point in time into `out`. The download from the hosts
 * applies them, so the backend must not apply them again. */
static int take_time(struct invocation *inv, enum source_need need,
                     struct pitr *out, struct err *e)
{
	const struct cli_opt number = { .type = CLI_COUNT, .max = INT64_MAX };
	const _Bool is_first = need == SOURCE_AT_TIME;
	const char *option = is_first ? "revision" : "to-revision";
	const char *revision = invocation_take(inv, option);

	out->at = invocation_take(inv, is_first ? "at" : "until");
	if (revision != NULL &&
	    cli_value_set(&number, &out->revision, revision, e) < 0)
		return err_wrap(e, "--%s", option);
	if (is_first)
		out->timeline = invocation_take(inv, "timeline");
	else if (pitr_is_asked(out))
		out->timeline = invocation_get(inv, "timeline");
	return 0;
}

int source_open(struct source *out, struct invocation *inv, const char *arg,
                enum source_need need, struct err *e)
{
	struct fetch_request request = {
		.cluster = invocation_get(inv, "cluster"), .name = arg,
		.identity = invocation_get(inv, "identity"),
		.with_changes = need != SOURCE_FILE,
		.accept_new_hosts = invocation_flag(inv, "accept-new-hosts"),
		.quiet = invocation_flag(inv, "quiet"),
	};

	if (request.cluster != NULL && has_location(inv))
		return err_set(e, ERR_USAGE, "--dir and --destination cannot "
		               "be combined with --cluster");
	if (request.cluster == NULL || !source_is_on_hosts(inv, arg)) {
		if (source_locate(out, inv, arg, e) < 0)
			return -1;
		if (need == SOURCE_FILE)
			source_note_latest(inv, out->text);
		return 0;
	}
	if (need == SOURCE_FILE)
		source_note_latest(inv, arg);
	if ((need == SOURCE_AT_TIME || need == SOURCE_TO_TIME) &&
	    take_time(inv, need, &request.time, e) < 0)
		return -1;
	if (fetch_from_hosts(&request, &out->fd, e) < 0)
		return -1;
	(void)snprintf(out->text, sizeof(out->text), "%s",
	               locator_download_add(arg, out->fd));
	return 0;
}

void source_close(struct source *s)
{
	if (s->fd >= 0)
		(void)close(s->fd);
	s->fd = -1;
}

/* Split `*arg` into a location and a name.  Return the option that selects the
 * location, or "" for a bare name. */
static const char *split(char **arg, char location[PATH_MAX])
{
	char *text = *arg, *end = strrchr(text, '/');
	const char *option = "dir";

	location[0] = '\0';
	if (is_bare(text))
		return "";
	if (locator_is_elsewhere(text))
		option = "destination";
	if (locator_is_elsewhere(text) && !store_url_is_remote(text))
		end = strchr(text, ':');
	(void)snprintf(location, PATH_MAX, "%.*s",
	               end == text ? 1 : (int)(end - text), text);
	*arg = end + 1;
	return option;
}

int source_select_store(struct invocation *inv, struct err *e)
{
	char first[PATH_MAX], other[PATH_MAX];
	const char *option;

	if (inv->argc == 0)
		return 0;
	option = split(&inv->argv[0], first);
	for (int i = 1; i < inv->argc; i++)
		if (strcmp(split(&inv->argv[i], other), option) != 0 ||
		    strcmp(other, first) != 0)
			return err_set(e, ERR_USAGE, "the snapshots are in "
			               "different locations; run the command "
			               "once for each location");
	if (option[0] == '\0')
		return 0;
	if (invocation_get(inv, "destination") != NULL)
		return err_set(e, ERR_USAGE, "with --destination, give only "
		               "the name of the snapshot");
	invocation_set(inv, option, first);
	return 0;
}

static void warn_of_skipped(struct store *store, const char *name)
{
	struct err ignored = ERR_INIT;  /* the command itself reports it */
	struct catalog all = CATALOG_INIT;
	const struct catalog_entry *chosen;
	char skipped[CATALOG_SKIPPED_MAX];

	if (catalog_read(&all, store, &ignored) < 0)
		return;
	chosen = catalog_find(&all, name);
	if (chosen != NULL && catalog_skipped(&all, chosen, skipped))
		(void)fprintf(stderr, "lifeboat: warning: %s\n", skipped);
	catalog_clear(&all);
}

void source_note_latest(const struct invocation *inv, const char *text)
{
	char name[STORE_NAME_MAX + 1], shown[ESCAPE_MAX] = "";
	struct err ignored = ERR_INIT;  /* the command itself reports it */
	_Bool on_hosts = source_is_on_hosts(inv, text) &&
	                 (invocation_get(inv, "cluster") != NULL ||
	                  inv->command->route.backend == BACKEND_PROVISION);
	struct store *store = NULL;
	int rc;

	if (access(text, F_OK) == 0 ||
	    (strcmp(text, CATALOG_LATEST) != 0 &&
	     !str_has_suffix(text, "/" CATALOG_LATEST) &&
	     !str_has_suffix(text, ":" CATALOG_LATEST)))
		return;
	if (!on_hosts) {
		rc = locator_open(&store, text, name, NULL, &ignored);
		if (rc == 0)
			warn_of_skipped(store, name);
		store_close(store);
		if (rc < 0)
			return;
		(void)escape_name(name, shown);
	}
	if (invocation_flag(inv, "quiet"))
		return;
	(void)fprintf(stderr, "lifeboat: using the newest snapshot%s%s; later "
	              "changes are not part of it\n", on_hosts ? "" : ", ",
	              shown);
}
