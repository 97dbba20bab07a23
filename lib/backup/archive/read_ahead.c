/* read_ahead.c - a producer thread with a ring of blocks. */
#include "backup/archive/read_ahead.h"

#include <pthread.h>

#include "util/base/parallel.h"

/* The producer hashes if this many blocks are ready, and the consumer if this
 * many wait to be hashed. The margins keep both threads busy. */
enum { READY_ENOUGH = READ_AHEAD_BLOCKS / 4, BACKLOG = READ_AHEAD_BLOCKS / 2 };

/* Bytes to hash. Their block is not reused until then. */
struct hash_job {
	struct digest *digest;
	const void *data;
	size_t len;
	size_t block;                   /* counted like `produced` */
};

struct block {
	size_t len;
	char *data;
};

struct read_ahead {
	read_ahead_make make;
	void *arg;
	pthread_t thread;
	pthread_mutex_t mutex;          /* protects the fields below */
	pthread_cond_t changed;
	struct block blocks[READ_AHEAD_BLOCKS];
	size_t produced, consumed;      /* running totals of blocks */
	bool holds;                     /* the caller has block consumed - 1 */
	struct hash_job jobs[READ_AHEAD_BLOCKS];
	size_t queued, hashed;          /* running totals of jobs */
	bool hashing;                   /* a thread runs the oldest job */
	bool ended, stop;
	int rc;                         /* the producer's result, once ended */
	struct err err;
};

/* Return true if a block is neither ready, held by the caller, nor unhashed. */
static bool has_free_block(const struct read_ahead *a)
{
	const size_t oldest = a->hashed < a->queued
	                      ? a->jobs[a->hashed % READ_AHEAD_BLOCKS].block
	                      : a->consumed - a->holds;

	return a->produced - oldest < READ_AHEAD_BLOCKS;
}

/* Run the oldest job, with the mutex released. Returns false if there is
 * none, or if the other thread runs it. */
static bool hash_next(struct read_ahead *a)
{
	const struct hash_job job = a->jobs[a->hashed % READ_AHEAD_BLOCKS];

	if (a->hashing || a->hashed == a->queued)
		return false;
	a->hashing = true;
	(void)pthread_mutex_unlock(&a->mutex);
	digest_update(job.digest, job.data, job.len);
	(void)pthread_mutex_lock(&a->mutex);
	a->hashing = false;
	a->hashed++;
	(void)pthread_cond_broadcast(&a->changed);
	return true;
}

static void hash_or_wait(struct read_ahead *a)
{
	if (!hash_next(a))
		(void)pthread_cond_wait(&a->changed, &a->mutex);
}

static void *run_producer(void *arg)
{
	struct read_ahead *a = arg;
	int rc = 0;
	size_t len = 1;

	while (rc == 0 && len > 0) {
		struct block *b = &a->blocks[a->produced % READ_AHEAD_BLOCKS];
		bool stop;

		(void)pthread_mutex_lock(&a->mutex);
		while (a->produced - a->consumed >= READY_ENOUGH &&
		       hash_next(a))
			continue;
		while (!a->stop && !has_free_block(a))
			hash_or_wait(a);
		stop = a->stop;
		(void)pthread_mutex_unlock(&a->mutex);
		if (stop)
			break;
		rc = a->make(a->arg, b->data, READ_AHEAD_BLOCK, &len, &a->err);
		(void)pthread_mutex_lock(&a->mutex);
		b->len = len;
		if (rc == 0 && len > 0)
			a->produced++;
		(void)pthread_cond_broadcast(&a->changed);
		(void)pthread_mutex_unlock(&a->mutex);
	}
	(void)pthread_mutex_lock(&a->mutex);
	a->rc = rc;
	a->ended = true;
	(void)pthread_cond_broadcast(&a->changed);
	(void)pthread_mutex_unlock(&a->mutex);
	return NULL;
}

static void release(struct read_ahead *a)
{
	for (size_t i = 0; i < READ_AHEAD_BLOCKS; i++)
		free(a->blocks[i].data);
	(void)pthread_mutex_destroy(&a->mutex);
	(void)pthread_cond_destroy(&a->changed);
	free(a);
}

int read_ahead_new(struct read_ahead **out, read_ahead_make make, void *arg,
                   struct err *e)
{
	struct read_ahead *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return err_nomem(e);
	a->make = make;
	a->arg = arg;
	(void)pthread_mutex_init(&a->mutex, NULL);
	(void)pthread_cond_init(&a->changed, NULL);
	for (size_t i = 0; i < READ_AHEAD_BLOCKS; i++)
		if ((a->blocks[i].data = malloc(READ_AHEAD_BLOCK)) == NULL) {
			release(a);
			return err_nomem(e);
		}
	errno = parallel_start(&a->thread, run_producer, a);
	if (errno != 0) {
		(void)err_sys(e, "cannot start a thread");
		release(a);
		return -1;
	}
	*out = a;
	return 0;
}

int read_ahead_next(struct read_ahead *a, const void **out_data,
                    size_t *out_len, struct err *e)
{
	struct block *b = NULL;
	int rc = 0;

	(void)pthread_mutex_lock(&a->mutex);
	a->holds = false;
	(void)pthread_cond_broadcast(&a->changed);
	while (a->queued - a->hashed >= BACKLOG && hash_next(a))
		continue;
	while (a->consumed == a->produced && !a->ended)
		hash_or_wait(a);
	if (a->consumed < a->produced) {
		b = &a->blocks[a->consumed++ % READ_AHEAD_BLOCKS];
		a->holds = true;
	} else {
		rc = a->rc;
	}
	(void)pthread_mutex_unlock(&a->mutex);
	if (rc < 0)
		return err_copy(e, &a->err);
	*out_data = b == NULL ? "" : b->data;
	*out_len = b == NULL ? 0 : b->len;
	return 0;
}

static bool is_held(const struct read_ahead *a, const void *data, size_t len)
{
	const struct block *b = &a->blocks[(a->consumed - 1) %
	                                   READ_AHEAD_BLOCKS];
	const uintptr_t offset = (uintptr_t)data - (uintptr_t)b->data;

	return a->holds && offset < b->len && len <= b->len - offset;
}

void read_ahead_hash(struct read_ahead *a, struct digest *d, const void *data,
                     size_t len)
{
	bool deferred;

	(void)pthread_mutex_lock(&a->mutex);
	deferred = is_held(a, data, len) &&
	           a->queued - a->hashed < READ_AHEAD_BLOCKS;
	if (deferred)
		a->jobs[a->queued++ % READ_AHEAD_BLOCKS] =
			(struct hash_job){ d, data, len, a->consumed - 1 };
	(void)pthread_mutex_unlock(&a->mutex);
	if (deferred)
		return;
	read_ahead_hash_wait(a);
	digest_update(d, data, len);
}

void read_ahead_hash_wait(struct read_ahead *a)
{
	(void)pthread_mutex_lock(&a->mutex);
	while (a->hashed < a->queued)
		hash_or_wait(a);
	(void)pthread_mutex_unlock(&a->mutex);
}

void read_ahead_free(struct read_ahead *a)
{
	if (a == NULL)
		return;
	(void)pthread_mutex_lock(&a->mutex);
	a->stop = true;
	(void)pthread_cond_broadcast(&a->changed);
	(void)pthread_mutex_unlock(&a->mutex);
	(void)pthread_join(a->thread, NULL);
	release(a);
}
