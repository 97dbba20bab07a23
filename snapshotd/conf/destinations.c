/* destinations.c - look up and validate the configured destinations. */
#include "snapshotd/conf/destinations.h"

#include "backup/store/local_store.h"
#include "backup/store/store_recent.h"
#include "backup/store/store_url.h"
#include "util/base/crc32c.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"

const struct destination *destinations_at(const struct settings *s, size_t i)
{
	return (const struct destination *)s->dests.list + i;
}

static bool is_at(const struct destination *p, const char *where)
{
	return p->at != NULL && destination_compare_urls(p->at, where) == 0;
}

/* The configured paths are not accessed, because an NFS mount may hang. */
const struct destination *destinations_of_dir(const struct settings *s,
                                              const char *dir)
{
	char real[PATH_MAX];
	const bool resolved = s->dests.count > 0 &&
	                      realpath(dir, real) != NULL;

	for (size_t i = 0; i < s->dests.count; i++) {
		const struct destination *p = destinations_at(s, i);

		if (is_at(p, dir) || (resolved && is_at(p, real)))
			return p;
	}
	return NULL;
}

int destinations_find(const struct settings *s, char *word,
                      struct destination *out, struct err *e)
{
	const struct destination *same_dir;
	size_t same_url = 0;

	for (size_t i = 0; i < s->dests.count; i++) {
		const struct destination *p = destinations_at(s, i);
		const bool is_named = strcmp(destination_name(p), word) == 0;

		if (!is_named && !is_at(p, word))
			continue;
		*out = *p;
		out->config = s->cli != NULL ? s->cli->file : NULL;
		if (is_named)
			return 0;
		same_url++;
	}
	if (same_url > 1)
		return destination_refuse_shared_url(word, e);
	if (same_url == 1)
		return 0;
	if (strchr(word, '/') == NULL)
		return err_set(e, ERR_USAGE, "unknown destination '%.200s': "
		               "use a name from 'destinations' in the "
		               "configuration, a path or a URL", word);
	same_dir = destinations_of_dir(s, word);
	*out = same_dir != NULL ? *same_dir
	                        : (struct destination){ .at = word };
	return 0;
}

int destinations_choose(const struct settings *s,
                        struct destination out[DESTINATIONS_MAX],
                        size_t *out_count, char **words, struct err *e)
{
	char *rest, *word;
	size_t n = 0;

	*words = NULL;
	if (s->to == NULL) {
		for (; n < s->dests.count && n < DESTINATIONS_MAX; n++)
			out[n] = *destinations_at(s, n);
		*out_count = n;
		return 0;
	}
	rest = *words = strdup(s->to);
	if (rest == NULL)
		return err_nomem(e);
	while (s->to[0] != '\0' && (word = strsep(&rest, ",")) != NULL) {
		if (n == DESTINATIONS_MAX)
			return err_set(e, ERR_USAGE,
			               "more than %d destinations",
			               DESTINATIONS_MAX);
		if (destinations_find(s, word, &out[n++], e) < 0)
			return -1;
	}
	*out_count = n;
	return 0;
}

const struct retention_rules *destinations_keep(const struct settings *s,
                                                const struct destination *p)
{
	return retention_has_rules(&p->keep) ? &p->keep : &s->keep;
}

int destinations_check(const struct settings *s, struct err *e)
{
	struct destination all[DESTINATIONS_MAX];
	size_t count;
	AUTO_FREE char *words = NULL;

	if (s->dests.count > DESTINATIONS_MAX)
		return err_set(e, ERR_USAGE,
		               "destinations: more than %d entries",
		               DESTINATIONS_MAX);
	for (size_t i = 0; i < s->dests.count; i++) {
		const struct destination *p = destinations_at(s, i);

		if (p->at == NULL || p->at[0] == '\0')
			return err_set(e, ERR_USAGE, "destinations[%zu]: 'url' "
			               "is required: a directory, "
			               "ssh://host/path or s3://bucket/prefix",
			               i);
		if (destination_check(p, e) < 0)
			return err_wrap(e, "destinations[%zu]", i);
		for (size_t j = 0; j < i; j++)
			if (strcmp(destination_name(destinations_at(s, j)),
			           destination_name(p)) == 0)
				return err_set(e, ERR_USAGE, "destinations: "
				               "duplicate name '%.200s'",
				               destination_name(p));
	}
	if (destinations_choose(s, all, &count, &words, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		if (store_url_check(all[i].at, e) < 0)
			return -1;
	return 0;
}

int destinations_check_keys(const struct settings *s, struct err *e)
{
	for (size_t i = 0; i < s->dests.count; i++) {
		const struct login_options o =
			destination_login(destinations_at(s, i));
		AUTO(login_close) struct login l = LOGIN_INIT;

		/* Without a file, finding credentials may need a network
		 * request. */
		if (o.file != NULL && login_get(&l, &o, e) < 0)
			return err_wrap(e, "destinations[%zu]", i);
	}
	return 0;
}

static bool lacks_tls(const struct destination *p)
{
	const struct login_options o = destination_login(p);
	AUTO(login_close) struct login l = LOGIN_INIT;
	struct err ignored = ERR_INIT;  /* the upload reports it */

	(void)!login_open(&l, &o, &ignored);
	return l.o.endpoint != NULL && str_has_prefix(l.o.endpoint, "http://");
}

void destinations_warn(const struct settings *s, const struct destination *all,
                       size_t n, struct strvec *out)
{
	if (n == 0 || settings_encrypts(s))
		return;
	strvec_add(out, "remote copies contain the cluster's Secrets and keys, "
	           "and are not encrypted; set 'recipients' to encrypt them");
	for (size_t i = 0; i < n; i++)
		if (store_url_is_bucket(all[i].at) && lacks_tls(&all[i]))
			strvec_add(out, "copies are sent to '%s' WITHOUT TLS, "
			           "and can be read in transit",
			           destination_name(&all[i]));
}

static bool is_on_device_of(const struct stat *dir, const char *path)
{
	struct stat other;

	return stat(path, &other) == 0 && other.st_dev == dir->st_dev;
}

/* The mount point of an unmounted share is an empty directory, which would be
 * filled again and reported as healthy. */
static int check_mount(const struct settings *s, const struct store *to,
                       struct err *e)
{
	const char *path = to->path;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct err unsaved = ERR_INIT;  /* the next upload tries again */
	char record[PATH_MAX];
	struct stat dir;

	if (fstat(local_store_fd(to), &dir) < 0)
		return err_sys(e, "cannot stat '%s'", path);
	(void)snprintf(record, sizeof(record), "%s/.%08x" CATALOG_MOUNTED,
	               s->dir, crc32c_update(0, path, strlen(path)));
	if (is_on_device_of(&dir, "/") || is_on_device_of(&dir, s->dir)) {
		if (access(record, F_OK) < 0)
			return 0;
		(void)err_set(e, ERR_REMOTE, "'%.150s' is not mounted", path);
		return err_hint(e, "mount it, or delete '%s' to copy to "
		                "this host's disk", record);
	}
	buf_printf(&text, "%s\n", path);
	if (access(record, F_OK) < 0)
		(void)!atomic_file_save(record, &text, 0600, true, &unsaved);
	return 0;
}

int destinations_open(struct store **out, const struct settings *s,
                      const struct destination *p,
                      const volatile sig_atomic_t *stop, struct err *e)
{
	if (destination_open(out, p, s->dir, stop, e) < 0)
		return -1;
	if (p->append_only)
		store_recent_limit(*out, s->changes_ms / 1000);
	if ((*out)->path == NULL || check_mount(s, *out, e) == 0)
		return 0;
	store_close(*out);
	*out = NULL;
	return -1;
}
