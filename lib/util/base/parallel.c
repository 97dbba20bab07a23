/* parallel.c - runs one function in several threads. */
#include "util/base/parallel.h"

void parallel_run(void *(*work)(void *arg), void *arg, size_t count)
{
	pthread_t others[PARALLEL_MAX];
	size_t n = 0;

	while (n + 1 < PARALLEL_MAX && n + 1 < count &&
	       pthread_create(&others[n], NULL, work, arg) == 0)
		n++;
	(void)work(arg);
	while (n > 0)
		(void)pthread_join(others[--n], NULL);
}

int parallel_start(pthread_t *out, void *(*work)(void *arg), void *arg)
{
	sigset_t all, before;
	int error;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(out, NULL, work, arg);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return error;
}
