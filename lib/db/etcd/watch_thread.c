/* watch_thread.c - the thread and row buffer of a background watch. */
#include "db/etcd/watch_thread.h"

#include <pthread.h>

#include "db/etcd/etcd_watch.h"
#include "util/base/clock.h"
#include "util/base/parallel.h"

enum {
	BUFFER_MAX = 4 << 20,           /* normal limit for buffered rows */
	HOLD_MAX = 64 << 20,            /* limit after watch_thread_hold() */
	REUSE_MAX = 1 << 20,            /* largest buffer that is reused */
};

struct watch_thread {
	struct etcd_client *client;
	size_t endpoint;
	uint64_t from;
	pthread_t thread;
	bool running;
	volatile sig_atomic_t stop;
	pthread_mutex_t lock;
	pthread_cond_t moved;           /* signals changes to the fields
	                                 * below */
	/* A sequence of struct watch_thread_row, each followed by its value. */
	struct buf rows;
	size_t limit;                   /* BUFFER_MAX or HOLD_MAX */
	uint64_t last, whole;           /* revisions */
	uint64_t cluster_id, revision;  /* at the start of the watch */
	bool begun, ended;
	struct err err;                 /* why it ended */
};

static void signal_and_unlock(struct watch_thread *t)
{
	(void)pthread_cond_broadcast(&t->moved);
	(void)pthread_mutex_unlock(&t->lock);
}

/* ---- in the thread ---- */

static int on_begin(void *arg, uint64_t cluster_id, uint64_t revision,
                    struct err *)
{
	struct watch_thread *t = arg;

	(void)pthread_mutex_lock(&t->lock);
	t->begun = true;
	t->cluster_id = cluster_id;
	t->revision = revision;
	t->whole = t->from > 0 ? t->from - 1 : revision;
	signal_and_unlock(t);
	return 0;
}

static int on_row(void *arg, const struct revision *r, const void *value,
                  size_t len, struct err *e)
{
	struct watch_thread *t = arg;
	const struct watch_thread_row row = {
		.revision = *r, .at_ms = clock_wall_ns() / 1000000, .len = len,
	};
	int rc;

	(void)pthread_mutex_lock(&t->lock);
	while (t->rows.len >= t->limit && t->stop == 0)
		(void)pthread_cond_wait(&t->moved, &t->lock);
	buf_append(&t->rows, &row, sizeof(row));
	buf_append(&t->rows, value, len);
	rc = buf_check(&t->rows, e);
	t->last = r->main;
	t->whole = r->main - 1;
	if (t->rows.len >= BUFFER_MAX)
		(void)pthread_cond_broadcast(&t->moved);
	(void)pthread_mutex_unlock(&t->lock);
	return rc;
}

static int on_whole(void *arg, struct err *)
{
	struct watch_thread *t = arg;

	(void)pthread_mutex_lock(&t->lock);
	t->whole = t->last;
	signal_and_unlock(t);
	return 0;
}

static void *thread_main(void *arg)
{
	struct watch_thread *t = arg;
	const struct watch_stream_sink sink = { on_begin, on_row, on_whole, t };
	enum etcd_errors ignored;
	struct err e = ERR_INIT;
	int rc = etcd_watch(t->client, t->endpoint, t->from, &sink, &ignored,
	                    &e);

	(void)pthread_mutex_lock(&t->lock);
	t->ended = rc < 0;
	t->err = e;
	signal_and_unlock(t);
	return NULL;
}

/* ---- in the calling thread ---- */

/* Use the monotonic clock for timed waits. */
static int init_lock(struct watch_thread *t)
{
	pthread_condattr_t attr;
	int error = pthread_condattr_init(&attr);

	if (error != 0)
		return error;
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	error = pthread_cond_init(&t->moved, &attr);
	(void)pthread_condattr_destroy(&attr);
	return error != 0 ? error : pthread_mutex_init(&t->lock, NULL);
}

int watch_thread_start(struct watch_thread **out,
                       const struct etcd_client_options *o, size_t endpoint,
                       uint64_t from, struct err *e)
{
	struct watch_thread *t = calloc(1, sizeof(*t));
	struct etcd_client_options own = *o;

	if (t == NULL)
		return err_nomem(e);
	t->endpoint = endpoint;
	t->from = from;
	t->limit = BUFFER_MAX;
	t->rows = (struct buf)BUF_INIT(HOLD_MAX + 2 * WATCH_STREAM_EVENT_MAX);
	own.stop = &t->stop;
	t->client = etcd_client_new(&own, e);
	if (t->client == NULL) {
		free(t);
		return -1;
	}
	errno = init_lock(t);
	if (errno == 0)
		errno = parallel_start(&t->thread, thread_main, t);
	if (errno != 0) {
		(void)err_sys(e, "cannot start a thread");
		watch_thread_stop(t);
		return -1;
	}
	t->running = true;
	*out = t;
	return 0;
}

/* Wait with the lock held. Returns false on timeout. */
static bool wait_until(struct watch_thread *t, int64_t end_ms)
{
	const struct timespec at = {
		.tv_sec = end_ms / 1000, .tv_nsec = end_ms % 1000 * 1000000,
	};

	return pthread_cond_timedwait(&t->moved, &t->lock, &at) != ETIMEDOUT;
}

int watch_thread_begun(struct watch_thread *t, unsigned ms,
                       uint64_t *out_cluster, uint64_t *out_revision,
                       struct err *e)
{
	int64_t end = clock_monotonic_ms() + ms;
	int rc = 0;

	(void)pthread_mutex_lock(&t->lock);
	while (!t->begun && !t->ended && wait_until(t, end))
		continue;
	if (t->begun) {
		*out_cluster = t->cluster_id;
		*out_revision = t->revision;
	} else if (t->ended) {
		rc = err_copy(e, &t->err);
	} else {
		rc = err_set(e, ERR_REMOTE,
		             "%s: no response to a watch request for %u ms",
		             etcd_client_url(t->client, t->endpoint), ms);
	}
	(void)pthread_mutex_unlock(&t->lock);
	return rc;
}

void watch_thread_wait(struct watch_thread *t, uint64_t until, unsigned ms)
{
	int64_t end = clock_monotonic_ms() + ms;

	(void)pthread_mutex_lock(&t->lock);
	while (t->whole < until && t->rows.len < BUFFER_MAX && !t->ended &&
	       wait_until(t, end))
		continue;
	(void)pthread_mutex_unlock(&t->lock);
}

void watch_thread_hold(struct watch_thread *t)
{
	(void)pthread_mutex_lock(&t->lock);
	t->limit = HOLD_MAX;
	signal_and_unlock(t);
}

int watch_thread_take(struct watch_thread *t, struct watch_thread_rows *r,
                      struct err *e)
{
	struct buf empty = r->data;
	int rc = 0;

	if (empty.cap > REUSE_MAX)
		buf_close(&empty);
	buf_clear(&empty);
	empty.max = t->rows.max;
	(void)pthread_mutex_lock(&t->lock);
	if (t->ended && t->rows.len == 0)
		rc = err_copy(e, &t->err);
	*r = (struct watch_thread_rows){
		.data = t->rows, .whole = t->whole, .cut = t->last > t->whole,
	};
	t->rows = empty;
	t->limit = BUFFER_MAX;
	signal_and_unlock(t);
	return rc;
}

bool watch_thread_next(struct watch_thread_rows *r,
                       struct watch_thread_row *out)
{
	if (r->at >= r->data.len)
		return false;
	(void)memcpy(out, r->data.data + r->at, sizeof(*out));
	r->at += sizeof(*out);
	out->value = r->data.data + r->at;
	r->at += out->len;
	return true;
}

void watch_thread_stop(struct watch_thread *t)
{
	if (t == NULL)
		return;
	if (t->running) {
		(void)pthread_mutex_lock(&t->lock);
		t->stop = 1;
		signal_and_unlock(t);
		(void)pthread_join(t->thread, NULL);
		(void)pthread_mutex_destroy(&t->lock);
		(void)pthread_cond_destroy(&t->moved);
	}
	etcd_client_free(t->client);
	buf_close(&t->rows);
	free(t);
}
