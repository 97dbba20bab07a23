/* log_source.c - the store whose change log `log` reads. */
#include "restore/history/log_source.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/archive/name.h"
#include "backup/source/locator.h"
#include "backup/store/local_store.h"
#include "backup/store/store_url.h"
#include "util/base/str.h"

/* `snapshot` names a file of the open store. */
static void set_location(struct log_source *s, const char *snapshot)
{
	const char *end = store_url_is_remote(snapshot) ? strrchr(snapshot, '/')
	                                                : strchr(snapshot, ':');

	if (s->store->path != NULL)
		(void)snprintf(s->location, sizeof(s->location), "%s/",
		               s->store->path);
	else if (end != NULL)
		str_copy_upto(s->location, sizeof(s->location), snapshot,
		              (size_t)(end + 1 - snapshot));
}

/* If the URL has no files below it, retry it as an abbreviated snapshot name.
 * If that fails, return `rc`, the result of opening it as a directory. */
static int retry_as_snapshot(struct log_source *s, const char *url, int rc)
{
	struct store_list files = STORE_LIST_INIT;
	char name[STORE_NAME_MAX + 1];
	struct err unused = ERR_INIT;
	struct store *parent = NULL;
	_Bool has_files = rc == 0 &&
	                  store_list(s->store, &files, &unused) == 0 &&
	                  files.count > 0;

	store_list_clear(&files);
	if (has_files || locator_open(&parent, url, name, NULL, &unused) < 0) {
		store_close(parent);
		return rc;
	}
	store_close(s->store);
	s->store = parent;
	set_location(s, url);
	return 0;
}

static int open_store(struct log_source *s, const char *text, struct err *e)
{
	char name[STORE_NAME_MAX + 1], any[PATH_MAX];
	const _Bool remote = store_url_is_remote(text) &&
	                     name_stem(text) == strlen(text) &&
	                     !str_has_suffix(text, "/" CATALOG_LATEST);
	const char *suffix = "";
	struct stat st;
	int rc;

	if (remote)
		suffix = "/any";
	else if (str_has_suffix(text, ":"))
		suffix = "any";
	(void)snprintf(any, sizeof(any), "%s%s", text, suffix);
	if (stat(text, &st) == 0 && S_ISDIR(st.st_mode))
		rc = local_store_open(&s->store, text, e);
	else
		rc = locator_open_store(&s->store, any, name, NULL, e);
	if (rc == 0)
		set_location(s, any);
	if (remote && (rc == 0 || e->kind == ERR_MISSING))
		return retry_as_snapshot(s, text, rc);
	return rc;
}

static int take_listing(struct log_source *s, struct err *e)
{
	if (s->hosts != NULL) {
		s->store = s->hosts->logs;
		s->snapshots = s->hosts->snapshots;
		return 0;
	}
	catalog_clear(&s->listing);
	s->snapshots = &s->listing;
	return catalog_read(&s->listing, s->store, e);
}

int log_source_open(struct log_source *s, const char *text,
                    const struct backups_hosts *hosts, struct err *e)
{
	*s = (struct log_source){ .label = text, .hosts = hosts };
	if (hosts == NULL && open_store(s, text, e) < 0)
		return -1;
	return take_listing(s, e);
}

int log_source_refresh(struct log_source *s, struct err *e)
{
	if (s->hosts != NULL && s->hosts->refresh(s->hosts->arg, e) < 0)
		return -1;
	return take_listing(s, e);
}

void log_source_close(struct log_source *s)
{
	catalog_clear(&s->listing);
	if (s->hosts == NULL)
		store_close(s->store);
	s->store = NULL;
}
