/* member_select.c - resolve the argument that identifies an etcd member. */
#include "restore/member/member_select.h"

#include "cluster/unmanaged/url_list.h"
#include "db/raft/initial_cluster.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

enum { PATH = 300 };

/* Does the first of `urls` have this host? */
static bool has_host(const char *urls, const char *host)
{
	struct url_list_item first;

	return url_list_next(&urls, &first) && strcmp(first.host, host) == 0;
}

static bool has_url(const char *urls, const char *word)
{
	size_t n = strlen(word);

	if (strstr(word, "://") == NULL)
		return false;
	for (const char *at = urls; (at = strstr(at, word)) != NULL; at++)
		if ((at == urls || at[-1] == ',') &&
		    (at[n] == '\0' || at[n] == ','))
			return true;
	return false;
}

static bool matches(const struct member_select *l, const char *word)
{
	char id[20];

	(void)snprintf(id, sizeof(id), "%" PRIx64, l->old_id);
	return word[0] != '\0' &&
	       (strcmp(l->name, word) == 0 || strcmp(id, word) == 0 ||
	        has_url(l->urls, word) || has_host(l->urls, word));
}

static void copy_member(struct member_select *out,
                        const struct etcd_cluster_member *m)
{
	size_t len = 0;

	*out = (struct member_select){ .id = m->id, .old_id = m->id };
	STR_COPY(out->name, m->name);
	for (char **url = m->peer_urls; *url != NULL; url++)
		if (len < sizeof(out->urls))
			len += (size_t)snprintf(out->urls + len,
			                        sizeof(out->urls) - len,
			                        "%s%s", len > 0 ? "," : "",
			                        *url);
}

/* Count the members that match `word`, and store one of them in `out`. */
static size_t search(struct member_select *out, const struct etcd_cluster *all,
                     const char *word)
{
	struct member_select one;
	size_t n = 0;

	for (size_t i = 0; i < all->count; i++) {
		copy_member(&one, &all->members[i]);
		if (matches(&one, word)) {
			*out = one;
			n++;
		}
	}
	return n;
}

static int fail_with_members(const struct etcd_cluster *all, size_t found,
                             const char *word, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct member_select one;
	const char *list;

	for (size_t i = 0; i < all->count; i++) {
		copy_member(&one, &all->members[i]);
		buf_printf(&text, "%s%s (%s)", i > 0 ? ", " : "",
		           one.name[0] != '\0' ? one.name : "not started",
		           one.urls);
	}
	list = text.data == NULL ? "none" : text.data;
	if (word[0] == '\0')
		return err_set(e, ERR_USAGE, "specify the member to replace; "
		               "members: %.250s", list);
	if (found > 1)
		return err_set(e, ERR_USAGE, "more than one member matches "
		               "'%.100s'; members: %.250s", word, list);
	(void)err_set(e, ERR_MISSING, "etcd has no member '%.100s'; members: "
	              "%.250s", word, list);
	return err_hint(e, "if the member was already removed, specify it as "
	                "NAME=https://ADDRESS:2380");
}

static void set_path(uint64_t cluster_id, char out[PATH])
{
	(void)snprintf(out, PATH, "%.200s/lifeboat-member-%" PRIx64,
	               tempfile_dir(), cluster_id);
}

/* The note is Lifeboat's own, and describes only the current replacement. */
int member_select_note(const struct member_select *l, uint64_t cluster_id,
                       struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	char path[PATH];

	set_path(cluster_id, path);
	buf_printf(&text, "%" PRIx64 "\n%s\n%s\n", l->old_id, l->urls, l->name);
	if (buf_check(&text, e) < 0)
		return -1;
	return atomic_file_save(path, &text, 0600, true, e);
}

/* The member list has everything that the note recorded. */
void member_select_forget(uint64_t cluster_id)
{
	char path[PATH];

	set_path(cluster_id, path);
	(void)unlink(path);
}

/* Read the note of an earlier run. The directory may be world-writable, so only
 * trust a file that our own user owns. */
static bool read_note(struct member_select *out, uint64_t cluster_id)
{
	char path[PATH], text[BUF_MAX_LINE + 1], *urls, *name;
	struct stat st;
	ssize_t n = -1;
	AUTO_FD int fd = -1;

	set_path(cluster_id, path);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_uid == geteuid())
		n = file_read_at(fd, text, BUF_MAX_LINE, 0);
	text[n < 0 ? 0 : n] = '\0';
	urls = strchr(text, '\n');
	name = urls == NULL ? NULL : strchr(urls + 1, '\n');
	if (name == NULL)
		return false;
	*urls++ = *name++ = '\0';
	*out = (struct member_select){ .old_id = strtoull(text, NULL, 16) };
	STR_COPY(out->urls, urls);
	(void)snprintf(out->name, sizeof(out->name), "%.*s",
	               (int)strcspn(name, "\n"), name);
	return true;
}

int member_select_find(struct member_select *out,
                       const struct etcd_cluster *all, const char *word,
                       struct err *e)
{
	const char *url = strstr(word, "=http");
	struct member_select noted = { .id = 0 }, typed = { .id = 0 };
	bool has_note = read_note(&noted, all->cluster_id);
	size_t n;

	if (url != NULL) {
		(void)snprintf(typed.name, sizeof(typed.name), "%.*s",
		               (int)(url - word), word);
		if (initial_cluster_url(url + 1, strlen(url + 1), typed.urls,
		                        sizeof(typed.urls), e) < 0)
			return -1;
		word = typed.urls;
	} else if (has_note && matches(&noted, word)) {
		typed = noted;
	}
	n = search(out, all, word);
	/* Search by the noted address, where etcd may already have the new
	 * member. */
	if (n == 0 && url == NULL && typed.urls[0] != '\0')
		n = search(out, all, typed.urls);
	/* NAME=URL may name a member that is moving to a new address. */
	if (n == 0 && url != NULL && (n = search(out, all, typed.name)) == 1)
		(void)memcpy(out->urls, typed.urls, sizeof(out->urls));
	if (n == 0 && typed.urls[0] != '\0') {
		*out = typed;
		return 0;
	}
	if (n != 1)
		return fail_with_members(all, n, word, e);
	/* A member that was added but never started has no name. */
	if (out->name[0] == '\0')
		STR_COPY(out->name, typed.name);
	if (out->name[0] != '\0')
		return 0;
	return err_set(e, ERR_USAGE, "the member at %s has never been started, "
	               "so it has no name: specify it as NAME=%s",
	               out->urls, out->urls);
}
