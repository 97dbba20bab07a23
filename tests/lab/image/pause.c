/* Holds the namespaces of a pod, and takes in processes without a parent. */
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static void end(int)
{
	_exit(0);
}

static void reap(int)
{
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

int main(int argc, char **)
{
	if (argc > 1)
		return puts("pause") < 0;
	(void)signal(SIGINT, end);
	(void)signal(SIGTERM, end);
	(void)signal(SIGCHLD, reap);
	for (;;)
		(void)pause();
}
