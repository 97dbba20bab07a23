/* writes.c - measure etcd's write latency while a command runs.
 *
 * Usage: writes ENDPOINTS [CA CERT KEY] -- COMMAND...
 *
 * Writes a small value every few milliseconds, and discards the command's
 * output. Prints the command's duration in seconds, then the median, 99th
 * percentile and maximum latency in milliseconds. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/etcd/kv_write.h"
#include "util/base/clock.h"

enum { PAUSE_MS = 5, MOST = 200000 };

static double took[MOST];

static int compare(const void *a, const void *b)
{
	const double *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static pid_t start(char **command)
{
	pid_t pid = fork();

	if (pid == 0) {
		int null = open("/dev/null", O_WRONLY);

		(void)dup2(null, 1);
		(void)execvp(command[0], command);
		_exit(127);
	}
	return pid;
}

static int put(struct etcd_client *c, size_t i, struct err *e)
{
	char value[40];
	struct etcd_kv_pair one = {
		.key = { "/bench/latest", 13 }, .value = { value, 0 },
	};

	one.value.len = (size_t)snprintf(value, sizeof(value), "%zu", i);
	return kv_write_all(c, &one, 1, NULL, e);
}

/* Write until `pid` exits. Returns its exit code, or -1 if a write failed. */
static int run_load(struct etcd_client *c, pid_t pid, size_t *n, struct err *e)
{
	int status = 0, rc = 0;

	while (rc == 0 && waitpid(pid, &status, WNOHANG) == 0) {
		int64_t from = clock_wall_ns();

		rc = put(c, *n, e);
		if (*n < MOST)
			took[(*n)++] = (double)(clock_wall_ns() - from) /
			               1e6;
		clock_pause(PAUSE_MS);
	}
	return rc < 0 ? -1 : WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

int main(int argc, char **argv)
{
	struct etcd_client_options o = { .call_ms = 60000 };
	struct etcd_client *c;
	struct err e = ERR_INIT;
	int rest = argc > 5 && strcmp(argv[2], "--") != 0 ? 6 : 3, rc = -1;
	int64_t from = 0;
	size_t n = 0;

	if (argc <= rest || strcmp(argv[rest - 1], "--") != 0) {
		(void)fprintf(stderr, "usage: writes ENDPOINTS [CA CERT KEY] "
		              "-- COMMAND...\n");
		return 2;
	}
	o.endpoints = argv[1];
	if (rest == 6) {
		o.ca_file = argv[2];
		o.cert_file = argv[3];
		o.key_file = argv[4];
	}
	c = etcd_client_new(&o, &e);
	/* The first write opens the connection, and is not measured. */
	if (c != NULL && put(c, 0, &e) == 0) {
		from = clock_monotonic_ms();
		rc = run_load(c, start(argv + rest), &n, &e);
		from = clock_monotonic_ms() - from;
	}
	if (e.kind != ERR_NONE)
		(void)fprintf(stderr, "writes: %s\n", ERR_TEXT(&e));
	if (rc == 0 && n > 0) {
		qsort(took, n, sizeof(took[0]), compare);
		(void)printf("%.2f %.2f %.2f %.2f\n", (double)from / 1e3,
		             took[n / 2], took[n * 99 / 100], took[n - 1]);
	}
	etcd_client_free(c);
	return rc != 0;
}
