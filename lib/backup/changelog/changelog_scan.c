/* changelog_scan.c - filter change logs by key, and read ahead in threads. */
#include "backup/changelog/changelog_scan.h"

#include <sched.h>
#include <stdatomic.h>

#include "db/mvcc/fingerprint.h"
#include "util/base/interrupt.h"
#include "util/base/parallel.h"

enum { AHEAD_BYTES = 8 << 20, DIRECTORIES = 1 << 14, PROBES = 8 };

/* A thread owns all of this but `fd` and `stops` until it has been joined.  The
 * caller then takes the collected items, and continues with the same reader. */
struct changelog_scan_file {
	const struct changelog_scan *scan;
	int fd;
	struct changelog_reader *reader;
	uint64_t reached;
	uint64_t directories[DIRECTORIES + PROBES];     /* their hashes */
	struct buf ahead;               /* items, each followed by its value */
	size_t taken;                   /* bytes of `ahead` */
	struct err error;               /* follows the items in `ahead` */
	pthread_t thread;
	bool has_thread;
	atomic_bool stops;
};

/* In a full table, every further directory counts as new each time. */
static bool is_new_directory(struct changelog_scan_file *f,
                             const struct record *r, bool is_deleted)
{
	const unsigned char *slash = memrchr(r->key, '/', r->key_len);
	const size_t len = slash != NULL ? (size_t)(slash - r->key) : 0;
	const uint64_t hash = fingerprint_of(is_deleted, r->key, len);
	uint64_t *slot = &f->directories[hash % DIRECTORIES];

	for (int i = 0; i < PROBES && *slot != 0; i++, slot++)
		if (*slot == hash)
			return false;
	*slot = hash;
	return true;
}

/* Returns 1, or 0 if the item is skipped, or -1. */
static int read_item(struct changelog_scan_file *f,
                     struct changelog_reader_item *it, struct err *e)
{
	const struct changelog_scan *s = f->scan;
	struct record r = { .value = (const unsigned char *)"" };

	if (changelog_reader_next(f->reader, it, e) < 0)
		return -1;
	if (it->type != CHANGELOG_FORMAT_ROW)
		return 1;
	f->reached = it->revision.main;
	return s->filter.keep == NULL || f->reached <= s->filter_after ||
	       (s->filter_before != 0 && f->reached >= s->filter_before) ||
	       !record_key(it->value, it->len, &r.key, &r.key_len) ||
	       s->filter.keep(s->filter.arg, &r) != KEYSPACE_DROP ||
	       is_new_directory(f, &r, it->revision.tombstone);
}

static void *read_ahead(void *arg)
{
	struct changelog_scan_file *f = arg;
	struct changelog_reader_item it;

	while (f->ahead.len < AHEAD_BYTES && !f->stops) {
		const int rc = read_item(f, &it, &f->error);

		if (rc < 0 || it.type == 0)
			break;
		if (rc == 0)
			continue;
		if (buf_reserve(&f->ahead, sizeof(it) + it.len) == NULL) {
			(void)err_nomem(&f->error);
			break;
		}
		buf_append(&f->ahead, &it, sizeof(it));
		buf_append(&f->ahead, it.value, it.len);
	}
	return NULL;
}

static void join(struct changelog_scan_file *f)
{
	f->stops = true;
	if (f->has_thread)
		(void)pthread_join(f->thread, NULL);
	f->has_thread = false;
}

/* Take over a file that is being read ahead, or else open it. */
static struct changelog_scan_file *open_file(struct changelog_scan *s,
                                             struct changelog_reader_input in,
                                             struct err *e)
{
	struct changelog_scan_file *f;

	for (size_t i = 1; in.window == NULL && i < COUNT(s->files); i++) {
		f = s->files[i];
		if (f != NULL && f->fd == in.fd) {
			s->files[i] = NULL;
			return f;
		}
	}
	f = calloc(1, sizeof(*f));
	if (f == NULL)
		(void)err_nomem(e);
	if (f == NULL || changelog_reader_open(&f->reader, in, s->own, e) < 0) {
		free(f);
		return NULL;
	}
	f->scan = s;
	f->fd = in.fd;
	f->reached = changelog_reader_head(f->reader)->after;
	f->ahead.max = 2 * AHEAD_BYTES + CHANGELOG_FORMAT_VALUE_MAX;
	return f;
}

int changelog_scan_open(struct changelog_scan *s,
                        const struct changelog_reader_input *files, size_t n,
                        struct err *e)
{
	struct changelog_scan_file *next[CHANGELOG_SCAN_FILES] = { NULL };
	struct err ignored = ERR_INIT;  /* it recurs when the file is due */
	cpu_set_t cpus;

	if (interrupt_check(e) < 0 ||
	    (next[0] = open_file(s, files[0], e)) == NULL)
		return -1;
	join(next[0]);
	/* Without a filter, a thread would fill its buffer at once. */
	if (s->filter.keep == NULL ||
	    sched_getaffinity(0, sizeof(cpus), &cpus) < 0)
		CPU_ZERO(&cpus);
	for (size_t i = 1; i < n && i < COUNT(next) &&
	     (int)i < CPU_COUNT(&cpus) && files[i].window == NULL; i++) {
		next[i] = open_file(s, files[i], &ignored);
		if (next[i] != NULL && !next[i]->has_thread)
			next[i]->has_thread = parallel_start(
				&next[i]->thread, read_ahead, next[i]) == 0;
	}
	changelog_scan_close(s);
	(void)memcpy(s->files, next, sizeof(next));
	s->head = *changelog_reader_head(next[0]->reader);
	s->reached = s->head.after;
	return 0;
}

int changelog_scan_next(struct changelog_scan *s,
                        struct changelog_reader_item *out, struct err *e)
{
	struct changelog_scan_file *f = s->files[0];
	int rc;

	if (f->taken < f->ahead.len) {
		const char *at = f->ahead.data + f->taken;

		(void)memcpy(out, at, sizeof(*out));
		out->value = (const unsigned char *)at + sizeof(*out);
		f->taken += sizeof(*out) + out->len;
		if (out->type == CHANGELOG_FORMAT_ROW)
			s->reached = out->revision.main;
		return 0;
	}
	if (f->error.kind != ERR_NONE)
		return err_copy(e, &f->error);
	while ((rc = read_item(f, out, e)) == 0)
		;
	s->reached = f->reached;
	return rc < 0 ? -1 : 0;
}

int changelog_scan_rows(struct changelog_scan *s, uint64_t after, uint64_t last,
                        changelog_scan_fn take, void *arg, struct err *e)
{
	struct changelog_reader_item it;
	int rc = 0;

	while (rc == 0 && (rc = changelog_scan_next(s, &it, e)) == 0 &&
	       it.type != 0 && it.revision.main <= last)
		if (it.type == CHANGELOG_FORMAT_ROW && it.revision.main > after)
			rc = take(arg, &it, e);
	return rc;
}

void changelog_scan_close(struct changelog_scan *s)
{
	for (size_t i = 0; i < COUNT(s->files); i++) {
		if (s->files[i] == NULL)
			continue;
		join(s->files[i]);
		changelog_reader_free(s->files[i]->reader);
		buf_close(&s->files[i]->ahead);
		free(s->files[i]);
		s->files[i] = NULL;
	}
}

int changelog_scan_chain(struct changelog_index *l,
                         const struct changelog_index_chain *c, uint64_t after,
                         uint64_t last, changelog_scan_fn take, void *arg,
                         struct err *e)
{
	AUTO(changelog_scan_close) struct changelog_scan s = { .own = l->own };
	AUTO_FREE struct changelog_reader_input *files = NULL;
	size_t n = 0;
	int rc = changelog_index_open(l, c, after, last, &files, &n, e);

	for (size_t i = 0; rc == 0 && i < n; i++) {
		if (changelog_scan_open(&s, &files[i], 1, e) < 0)
			return -1;
		rc = changelog_scan_rows(&s, after, last, take, arg, e);
	}
	return rc;
}
