/* etcd_exit.h - interprets the exit of an etcd that was started for a drill. */
#ifndef ETCD_ETCD_EXIT_H
#define ETCD_ETCD_EXIT_H

#include <stdbool.h>

/* Return whether the data could have caused etcd to exit. `code` is the exit
 * code as a shell or Docker reports it, 128 + N for signal N, and `log` is the
 * end of etcd's output. Returns false if etcd was stopped or killed externally,
 * or ran out of memory or disk space, because such an exit does not show that
 * the snapshot is damaged. */
bool etcd_exit_blames_data(int code, const char *log);

/* The err_wrap() format for an exit that the data did not cause. Its argument
 * is the exit code. */
#define ETCD_EXIT_INCONCLUSIVE "the drill is inconclusive: etcd was stopped " \
	"or ran out of resources (exit code %d)"

#endif
