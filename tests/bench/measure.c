/* measure.c - run a command, discard its output and print its resource use.
 *
 * Usage: measure COMMAND...
 *
 * Prints the wall, user and system time in seconds, then the peak memory in KiB
 * with and without mapped files, and the KiB written to files on a disk. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static double seconds(const struct timeval *t)
{
	return (double)t->tv_sec + (double)t->tv_usec / 1e6;
}

/* The kernel does not record the peak without mapped files, so sample it every
 * 10 ms until the process exits. */
static long sample_peak(pid_t pid, const sigset_t *ended)
{
	const struct timespec pause = { .tv_nsec = 10000000 };
	char path[64], line[128];
	long most = 0, now;

	(void)snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	while (sigtimedwait(ended, NULL, &pause) < 0) {
		FILE *f = fopen(path, "re");

		while (f != NULL && fgets(line, sizeof(line), f) != NULL)
			if (strncmp(line, "RssAnon:", 8) == 0 &&
			    (now = strtol(line + 8, NULL, 10)) > most)
				most = now;
		if (f != NULL)
			(void)fclose(f);
	}
	return most;
}

int main(int argc, char **argv)
{
	struct timespec from, to;
	struct rusage use;
	sigset_t ended, before;
	long own;
	int status;
	pid_t pid;

	if (argc < 2)
		return 2;
	(void)sigemptyset(&ended);
	(void)sigaddset(&ended, SIGCHLD);
	(void)sigprocmask(SIG_BLOCK, &ended, &before);
	(void)clock_gettime(CLOCK_MONOTONIC, &from);
	pid = fork();
	if (pid == 0) {
		int null = open("/dev/null", O_WRONLY);

		(void)sigprocmask(SIG_SETMASK, &before, NULL);
		(void)dup2(null, 1);
		(void)execvp(argv[1], argv + 1);
		_exit(127);
	}
	if (pid < 0)
		return 1;
	own = sample_peak(pid, &ended);
	if (wait4(pid, &status, 0, &use) != pid)
		return 1;
	(void)clock_gettime(CLOCK_MONOTONIC, &to);
	(void)printf("%.3f %.3f %.3f %ld %ld %ld\n",
	             (double)(to.tv_sec - from.tv_sec) +
	             (double)(to.tv_nsec - from.tv_nsec) / 1e9,
	             seconds(&use.ru_utime), seconds(&use.ru_stime),
	             use.ru_maxrss, own, use.ru_oublock / 2);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
