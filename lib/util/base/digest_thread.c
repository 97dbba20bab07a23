/* digest_thread.c - the queue and worker of the background SHA-256. */
#include "util/base/digest_thread.h"

#include <sched.h>

static void *thread_main(void *arg)
{
	struct digest_thread *b = arg;

	(void)pthread_mutex_lock(&b->lock);
	for (;;) {
		size_t n = b->digested % DIGEST_THREAD_BLOCKS, len;
		const unsigned char *at;

		while (b->given == b->digested && !b->ended)
			(void)pthread_cond_wait(&b->moved, &b->lock);
		if (b->given == b->digested || b->dropped)
			break;
		at = b->todo[n].at;
		len = b->todo[n].len;
		if (len > DIGEST_THREAD_BLOCK)
			len = DIGEST_THREAD_BLOCK;
		(void)pthread_mutex_unlock(&b->lock);
		digest_update(&b->digest, at, len);
		(void)pthread_mutex_lock(&b->lock);
		b->todo[n].at += len;
		b->todo[n].len -= len;
		b->digested += b->todo[n].len == 0;
		(void)pthread_cond_signal(&b->moved);
	}
	(void)pthread_mutex_unlock(&b->lock);
	return NULL;
}

int digest_thread_start(struct digest_thread *b, struct err *e)
{
	*b = (struct digest_thread)DIGEST_THREAD_INIT;
	b->blocks = malloc((size_t)DIGEST_THREAD_BLOCKS * DIGEST_THREAD_BLOCK);
	if (b->blocks == NULL)
		return err_nomem(e);
	if (digest_init(&b->digest, e) < 0)
		return -1;
	errno = pthread_create(&b->thread, NULL, thread_main, b);
	if (errno != 0)
		return err_sys(e, "cannot start a thread");
	b->running = true;
	return 0;
}

int digest_thread_start_spare(struct digest_thread *b, unsigned busy_cpus,
                              struct err *e)
{
	cpu_set_t cpus;

	/* The call fails if there are too many CPUs for the set. */
	if (sched_getaffinity(0, sizeof(cpus), &cpus) < 0 ||
	    (unsigned)CPU_COUNT(&cpus) > busy_cpus)
		return digest_thread_start(b, e);
	*b = (struct digest_thread)DIGEST_THREAD_INIT;
	return digest_init(&b->digest, e);
}

/* Extend the last queued range if it is still pending and `data` directly
 * follows it. */
static bool try_extend(struct digest_thread *b, const unsigned char *data,
                       size_t len)
{
	size_t last = (b->given - 1) % DIGEST_THREAD_BLOCKS;

	if (b->given == b->digested ||
	    b->todo[last].at + b->todo[last].len != data)
		return false;
	b->todo[last].len += len;
	return true;
}

static void enqueue(struct digest_thread *b, const unsigned char *data,
                    size_t len, bool stable)
{
	size_t n = b->given % DIGEST_THREAD_BLOCKS;

	(void)pthread_mutex_lock(&b->lock);
	if (stable && try_extend(b, data, len)) {
		(void)pthread_mutex_unlock(&b->lock);
		return;
	}
	while (b->given - b->digested == DIGEST_THREAD_BLOCKS)
		(void)pthread_cond_wait(&b->moved, &b->lock);
	(void)pthread_mutex_unlock(&b->lock);
	if (!stable)
		data = memcpy(b->blocks + n * DIGEST_THREAD_BLOCK, data, len);
	(void)pthread_mutex_lock(&b->lock);
	b->todo[n].at = data;
	b->todo[n].len = len;
	b->given++;
	(void)pthread_cond_signal(&b->moved);
	(void)pthread_mutex_unlock(&b->lock);
}

void digest_thread_update(struct digest_thread *b, const void *data, size_t len,
                          bool stable)
{
	const unsigned char *p = data;

	if (!b->running) {
		digest_update(&b->digest, data, len);
		return;
	}
	while (len > 0) {
		size_t n = stable || len < DIGEST_THREAD_BLOCK
		           ? len : DIGEST_THREAD_BLOCK;

		enqueue(b, p, n, stable);
		p += n;
		len -= n;
	}
}

static void join_worker(struct digest_thread *b, bool drop)
{
	if (!b->running)
		return;
	(void)pthread_mutex_lock(&b->lock);
	b->ended = true;
	b->dropped = drop;
	(void)pthread_cond_signal(&b->moved);
	(void)pthread_mutex_unlock(&b->lock);
	(void)pthread_join(b->thread, NULL);
	b->running = false;
}

struct digest *digest_thread_take(struct digest_thread *b)
{
	join_worker(b, false);
	return &b->digest;
}

int digest_thread_finish(struct digest_thread *b, unsigned char out[DIGEST_LEN],
                         struct err *e)
{
	return digest_final(digest_thread_take(b), out, e);
}

void digest_thread_close(struct digest_thread *b)
{
	join_worker(b, true);
	digest_clear(&b->digest);
	free(b->blocks);
	b->blocks = NULL;
}
