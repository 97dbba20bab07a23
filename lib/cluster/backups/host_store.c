/* host_store.c - read a host's backups through the agent. */
#include "cluster/backups/host_store.h"

#include "backup/archive/name.h"
#include "backup/source/location.h"
#include "backup/store/segments.h"
#include "cluster/backups/download.h"
#include "cluster/backups/host_listing.h"
#include "cluster/hosts/agent.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/str.h"
#include "util/files/tempfile.h"
#include "util/formats/json_lookup.h"

struct host_store {
	struct store s;                 /* must be first, for casts */
	struct fleet_host *h;
	struct json *listing;
	const char *directory;          /* these two are part of the listing */
	const struct json *files;
	/* The last downloaded snapshot; commands open it repeatedly. */
	struct tempfile kept;
	char kept_name[STORE_NAME_MAX + 1];
};

/* ---- listing ---- */

static const struct json *find_file(const struct store *s, const char *name)
{
	return json_lookup_item(((const struct host_store *)s)->files, "name",
	                        name);
}

static int read_item(const struct json *file, struct store_item *out,
                     struct err *e)
{
	struct catalog_entry en;

	if (host_listing_entry(file, &en, e) < 0)
		return -1;
	*out = (struct store_item){
		.size = en.size, .mtime = en.mtime, .pinned = en.pinned,
		.in_pieces = json_lookup_flag(file, "segments"),
	};
	(void)memcpy(out->name, en.name, sizeof(out->name));
	return 0;
}

static int list(struct store *s, struct store_list *out, struct err *e)
{
	const struct json *files = ((struct host_store *)s)->files;

	for (size_t i = 0; i < json_count(files); i++) {
		struct store_item *item = store_list_add(out, e);

		if (item == NULL || read_item(json_item(files, i), item, e) < 0)
			return -1;
	}
	return 0;
}

static int stat_file(struct store *s, const char *name, struct store_item *out,
                     struct err *e)
{
	if (find_file(s, name) != NULL)
		return read_item(find_file(s, name), out, e);
	return err_set(e, ERR_MISSING, "%s: '%s' not found",
	               ((struct host_store *)s)->h->node->address, name);
}

static int read_catalog(struct catalog *out, struct store *s, struct err *e)
{
	const struct host_store *own = (struct host_store *)s;

	*e = own->h->err;
	if (e->kind != ERR_NONE)
		return -1;
	out->entries = calloc(json_count(own->files) + 1,
	                      sizeof(*out->entries));
	if (out->entries == NULL)
		return err_nomem(e);
	for (; out->count < json_count(own->files); out->count++) {
		out->entries[out->count].store = s;
		if (host_listing_entry(json_item(own->files, out->count),
		                       &out->entries[out->count], e) < 0) {
			catalog_clear(out);
			(void)agent_bad_response(own->h, e);
			own->h->err = *e;
			return -1;
		}
	}
	return 0;
}

static const struct json *orphans_of(const struct store *s)
{
	return json_member(((const struct host_store *)s)->listing, "orphans");
}

static int add_logs(struct changelog_index *l, struct store *s, struct err *e)
{
	const char *host = ((struct host_store *)s)->h->node->address;
	const struct json *orphans = orphans_of(s);
	const size_t first = l->n_files;

	if (changelog_index_add(l, s, e) < 0)
		return -1;
	for (size_t i = first; i < l->n_files; i++) {
		struct changelog_index_file *f = &l->files[i];
		const struct json *extent =
			json_member(find_file(s, f->name), "extent");

		f->measured = extent != NULL;
		f->intact.head = f->head;
		if (f->measured &&
		    host_listing_extent(extent, &f->intact, e) < 0)
			return -1;
	}
	for (size_t i = 0; i < json_count(orphans); i++) {
		const char *name = json_text_at(json_item(orphans, i), "name");

		if (changelog_index_skip_orphan(l, s, name, host, e) < 0)
			return -1;
	}
	return 0;
}

/* Without a cluster.yml, the agent finds the directory. */
int host_store_query(struct fleet_host *h, void *set, struct err *e)
{
	const char *dir = h->config->unmanaged ? NULL : LOCATION_DIR;
	const char *const args[] = { "backups", dir, NULL };
	const struct agent o = {
		.args = args, .directory = dir, .host_pid = dir == NULL,
	};
	const struct backup_set_member *m = ((struct backup_set *)set)->members;
	struct host_store *own;
	struct json *listing;

	while (m->address != h->node->address)
		m++;
	own = (struct host_store *)m->store;
	if (h->transport->install(h, h->bundle, e) < 0 ||
	    agent_ask(h, &o, &listing, e) < 0)
		return -1;
	json_free(own->listing);
	own->listing = listing;
	own->files = NULL;
	own->directory = dir != NULL ? dir : json_text_at(listing, "directory");
	if (json_get_list(listing, "files", &own->files, e) < 0)
		return agent_bad_response(h, e);
	return 0;
}

/* ---- reading ---- */

/* Files that were downloaded into `to`, one after another.  If they are the
 * segments of a change log, segments_open() reads them through `s`. */
struct transfer {
	struct store s;                 /* must be first, for casts */
	const struct host_store *from;
	struct tempfile *to;
	uint64_t received, first_size;
	struct store_list later;        /* the files after the first */
	struct progress bar;
};

static int write_chunk(void *arg, const void *data, size_t len, struct err *e)
{
	struct transfer *t = arg;

	progress_add(&t->bar, len);
	t->received += len;
	if (t->later.count == 0)
		t->first_size += len;
	return tempfile_write(t->to, t->received - len, data, len, e);
}

static int begin_file(void *arg, const struct tar_entry *entry, struct err *e)
{
	struct transfer *t = arg;
	struct store_item *item = store_list_add(&t->later, e);
	const char *slash = strchr(entry->name, '/');

	if (item == NULL)
		return -1;
	*item = (struct store_item){ .size = entry->size };
	STR_COPY(item->name, slash != NULL ? slash + 1 : "");
	return 0;
}

static int receive(struct transfer *t, const char *name, bool is_directory,
                   struct err *e)
{
	char path[PATH_MAX];
	const struct download d = {
		.path = path, .begin = is_directory ? begin_file : NULL,
		.write = write_chunk, .arg = t,
	};

	(void)snprintf(path, sizeof(path), "%s/%s", t->from->directory, name);
	return download_run(t->from->h, &d, e);
}

/* Only the hidden first segment exists; that of an orphan is empty. */
static int stat_received(struct store *s, const char *name,
                         struct store_item *out, struct err *e)
{
	const struct transfer *t = (struct transfer *)s;

	if (name[0] != '.')
		return err_set(e, ERR_MISSING, "'%s' not found", name);
	*out = (struct store_item){ .size = t->first_size };
	return 0;
}

static int list_received(struct store *s, const char *,
                         struct store_list *out, struct err *e)
{
	const struct store_list *all = &((struct transfer *)s)->later;

	for (size_t i = 0; i < all->count; i++) {
		if (store_list_add(out, e) == NULL)
			return -1;
		out->items[i] = all->items[i];
	}
	return 0;
}

static int read_received(struct store *s, const char *path, uint64_t from,
                         uint64_t to, struct buf *out, struct err *e)
{
	const struct transfer *t = (struct transfer *)s;
	const char *slash = strrchr(path, '/');
	uint64_t at = slash != NULL ? t->first_size : 0;

	for (size_t i = 0; slash != NULL && i < t->later.count &&
	     strcmp(t->later.items[i].name, slash + 1) != 0; i++)
		at += t->later.items[i].size;
	if (buf_reserve(out, to - from) == NULL)
		return err_nomem(e);
	out->len = to - from;
	return tempfile_read(t->to, at + from, out->data, out->len, e);
}

/* Download the first segment, and then all others in one agent call.  If there
 * are none, fail without changing `e`, which reports the missing file. */
static int receive_segments(struct transfer *t, const char *name, struct err *e)
{
	static const struct store_ops ops = {
		.stat = stat_received, .list_segments = list_received,
		.range = read_received,
	};
	char first[SEGMENTS_PATH], later[SEGMENTS_PATH];
	struct tempfile joined = TEMPFILE_INIT;
	struct err why = ERR_INIT;

	segments_path(name, 0, first);
	(void)snprintf(later, sizeof(later), SEGMENTS_DIR "/%s", name);
	if ((receive(t, first, false, &why) < 0 && why.kind != ERR_MISSING) ||
	    (receive(t, later, true, &why) < 0 && why.kind != ERR_MISSING))
		return err_copy(e, &why);
	t->s.ops = &ops;
	if (t->received == 0 || segments_open(&t->s, name, &joined.fd, e) < 0)
		return -1;
	tempfile_close(t->to);
	*t->to = joined;
	return 0;
}

/* Download a file, or fail with ERR_MISSING.  Close `to` even on failure. */
static int fetch(struct host_store *own, const char *name, struct tempfile *to,
                 struct err *e)
{
	struct transfer t = { .from = own, .to = to };
	struct store_item item = { .size = 0 };
	struct interrupt_scope signals;
	int rc;

	if (json_lookup_item(orphans_of(&own->s), "name", name) == NULL &&
	    stat_file(&own->s, name, &item, e) < 0)
		return -1;
	if (tempfile_open(to, tempfile_dir(), e) < 0)
		return -1;
	interrupt_scope_begin(&signals, own->h->stop);
	progress_start_brief(&t.bar, 2, "fetch", item.size, false);
	rc = receive(&t, name, false, e);
	if (rc < 0 && e->kind == ERR_MISSING && t.received == 0 &&
	    str_has_suffix(name, NAME_CHANGES))
		rc = receive_segments(&t, name, e);
	progress_end(&t.bar);
	segments_forget(&t.s);
	store_list_clear(&t.later);
	return interrupt_scope_end(&signals, rc, e);
}

/* Open the bytes of an auxiliary file that are in the listing, or else all. */
static int open_auxiliary(struct store *s, const char *name, const char *hex,
                          int *out_fd, struct err *e)
{
	unsigned char start[HOST_LISTING_START_MAX];
	struct tempfile t = TEMPFILE_INIT;
	const size_t len = strlen(hex) / 2;
	int rc;

	if (len == 0 || len > sizeof(start) || !digest_unhex(hex, start, len))
		rc = fetch((struct host_store *)s, name, &t, e);
	else if ((rc = tempfile_open(&t, NULL, e)) == 0)
		rc = tempfile_write(&t, 0, start, len, e);
	return tempfile_keep(&t, rc, out_fd, e);
}

static int open_file(struct store *s, const char *name, int *out_fd,
                     struct err *e)
{
	const char *hex = json_text_at(find_file(s, name), "start");
	struct host_store *own = (struct host_store *)s;

	if (store_is_sidecar(name, NULL))
		return open_auxiliary(s, name, hex, out_fd, e);
	if (str_has_suffix(name, NAME_CHANGES))
		return open_auxiliary(s, name, "", out_fd, e);
	if (strcmp(own->kept_name, name) != 0) {
		own->kept_name[0] = '\0';
		tempfile_close(&own->kept);
		if (fetch(own, name, &own->kept, e) < 0)
			return -1;
		(void)strcpy(own->kept_name, name);
	}
	*out_fd = fcntl(own->kept.fd, F_DUPFD_CLOEXEC, 0);
	return *out_fd < 0 ? err_sys(e, "cannot open '%s'", name) : 0;
}

static int glance(struct store *s, const struct store_item *i, size_t,
                  int *out_fd, struct err *e)
{
	const char *hex = json_text_at(find_file(s, i->name), "start");

	if (i->size > strlen(hex) / 2)
		return open_file(s, i->name, out_fd, e);
	return open_auxiliary(s, i->name, hex, out_fd, e);
}

/* ---- verification records ---- */

static int recheck(struct store *s, const char *record, const struct buf *text,
                   struct err *e)
{
	const struct host_store *own = (struct host_store *)s;
	char option[PATH_MAX], name[STORE_NAME_MAX + 1];
	const char *const args[] = { "verify", option, "--", name, NULL };
	const struct agent o = {
		.program = "lifeboat-snapshotd", .args = args,
		.directory = own->directory,
	};
	struct interrupt_scope signals;
	int rc;

	if (!store_is_sidecar(record, name))
		return err_set(e, ERR_REFUSED, "cannot write to a host");
	if (text == NULL && find_file(s, record) == NULL)
		return 0;
	(void)snprintf(option, sizeof(option), "--dir=%s", own->directory);
	interrupt_scope_begin(&signals, own->h->stop);
	rc = agent_run(own->h, &o, NULL, e);
	if (rc == 0 && text != NULL && strstr(text->data, "\"damage\"") != NULL)
		rc = err_set(e, ERR_REMOTE, "%s finds no damage in '%s'; the "
		             "transfer may have caused it",
		             own->h->node->address, name);
	else if (rc < 0 && e->kind == ERR_CORRUPT)
		rc = 0;                 /* the host has recorded it */
	return interrupt_scope_end(&signals, rc, e);
}

static void release(struct store *s)
{
	struct host_store *own = (struct host_store *)s;

	tempfile_close(&own->kept);
	json_free(own->listing);
	free(own);
}

int host_store_add(struct backup_set *s, struct fleet_host *h, struct err *e)
{
	static const struct store_ops ops = {
		.list = list, .stat = stat_file, .open = open_file,
		.glance = glance, .note = recheck, .close = release,
	};
	struct backup_set_member *m = backup_set_add(s, "", e);
	struct host_store *own = m != NULL ? malloc(sizeof(*own)) : NULL;

	if (own == NULL)
		return err_nomem(e);
	*own = (struct host_store){
		.s = { .ops = &ops, .remote = true, .is_authentic = true },
		.h = h, .kept = TEMPFILE_INIT,
	};
	*m = (struct backup_set_member){
		.store = &own->s, .address = h->node->address,
		.read_catalog = read_catalog, .add_logs = add_logs,
	};
	(void)snprintf(m->label, sizeof(m->label), "%s:", m->address);
	return 0;
}
