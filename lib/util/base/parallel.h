/* parallel.h - a minimal helper for sharing work between threads. */
#pragma once

#include <pthread.h>

#include "util/base/macro.h"

enum { PARALLEL_MAX = 33 };

/* Run `work` in up to `count` threads and wait for all of them. The calling
 * thread is one of them, so the work is done even if no thread can be
 * created. */
void parallel_run(void *(*work)(void *arg), void *arg, size_t count);

/* Start a thread in which all signals are blocked, so that the caller receives
 * them.  Returns 0 or an error number, like pthread_create(). */
int parallel_start(pthread_t *out, void *(*work)(void *arg), void *arg);
