/* clock.c - a simulated clock, and coroutines in place of threads.
 *
 * Hosts are still updated in parallel, but a coroutine keeps running until it
 * pauses or blocks.  The calls of a command therefore always have the same
 * order, and fork() can copy the command at any call. */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "servers.h"
#include "util/base/clock.h"

/* Pauses are stretched, so that a timeout takes few attempts. */
enum { PAUSE_FACTOR = 10, STACK_BYTES = 4 << 20 };

struct coroutine {
	ucontext_t context;
	int64_t wake_ms;                /* 0 while it waits for a lock */
	bool done;
};

static ucontext_t scheduler;
static thread_local struct coroutine *current;
static void *(*work)(void *arg), *work_arg;

/* Let the other coroutines run. */
static void yield(int64_t wake_ms)
{
	current->wake_ms = wake_ms;
	(void)swapcontext(&current->context, &scheduler);
}

/* ---- time ---- */

FAKE(int64_t, clock_monotonic_ms, void)
{
	return world_now_ms;
}

FAKE(int64_t, clock_wall_ns, void)
{
	return (SCENARIO_START_S + world_now_ms / 1000) * CLOCK_NS;
}

FAKE(void, clock_pause, unsigned ms)
{
	int64_t until_ms = world_now_ms + (int64_t)ms * PAUSE_FACTOR;

	if (current != NULL)
		yield(until_ms);
	else
		world_now_ms = until_ms;
}

/* ---- locks ---- */

int __real_pthread_mutex_lock(pthread_mutex_t *m);

FAKE(int, pthread_mutex_lock, pthread_mutex_t *m)
{
	if (current == NULL)
		return __real_pthread_mutex_lock(m);
	while (pthread_mutex_trylock(m) != 0)
		yield(0);
	return 0;
}

FAKE(int, sem_wait, sem_t *s)
{
	while (sem_trywait(s) != 0)
		yield(0);
	return 0;
}

/* ---- threads ---- */

typeof(pthread_create) __real_pthread_create;

/* fork() does not copy threads.  Refuse the one that would run while the hosts
 * are connected; the command then does that work itself. */
FAKE(int, pthread_create, pthread_t *thread, const pthread_attr_t *attributes,
     void *(*function)(void *arg), void *arg)
{
	if (!scenario_has_called())
		return EAGAIN;
	return __real_pthread_create(thread, attributes, function, arg);
}

/* ---- the scheduler ---- */

static void run_current(void)
{
	(void)work(work_arg);
	current->done = true;
}

static void create(struct coroutine *c, char *stack)
{
	(void)getcontext(&c->context);
	c->context.uc_stack.ss_sp = stack;
	c->context.uc_stack.ss_size = STACK_BYTES;
	c->context.uc_link = &scheduler;
	c->wake_ms = 0;
	c->done = false;
	makecontext(&c->context, run_current, 0);
}

static void resume(struct coroutine *c)
{
	current = c;
	(void)swapcontext(&scheduler, &c->context);
	current = NULL;
}

/* Resume each coroutine that is due, and then advance the clock to the next
 * one.  Returns false when all are done. */
static bool run_round(struct coroutine *all, size_t count)
{
	int64_t next_ms = INT64_MAX;
	bool unfinished = false;

	for (struct coroutine *c = all; c < all + count; c++) {
		if (!c->done && c->wake_ms <= world_now_ms)
			resume(c);
		unfinished |= !c->done;
		if (!c->done && c->wake_ms != 0 && c->wake_ms < next_ms)
			next_ms = c->wake_ms;
	}
	if (next_ms != INT64_MAX)
		world_now_ms = next_ms;
	return unfinished;
}

FAKE(void, parallel_run, void *(*function)(void *arg), void *arg, size_t count)
{
	static struct coroutine all[HOSTS];
	static char *stacks;

	/* A step that queries all hosts does so one after the other. */
	if (current != NULL) {
		(void)function(arg);
		return;
	}
	if (stacks == NULL)
		stacks = mmap(NULL, (size_t)HOSTS * STACK_BYTES,
		              PROT_READ | PROT_WRITE,
		              MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	assert(stacks != MAP_FAILED);
	work = function;
	work_arg = arg;
	count = count < HOSTS ? count : HOSTS;
	for (size_t i = 0; i < count; i++)
		create(&all[i], stacks + i * STACK_BYTES);
	while (run_round(all, count))
		;
}
