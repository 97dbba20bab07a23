/* wait.h - timeouts, and retry loops with a deadline and backoff.
 *
 *	struct wait w = wait_begin(WAIT_LEADER);
 *
 *	while ((rc = query(&reply, e)) < 0 && wait_retry(&w, e))
 *		;
 *
 * A loop does not retry an error that waiting cannot cure, and is not silent
 * for more than ten seconds. One that sleeps by other means than the functions
 * here calls wait_report(). */
#pragma once

#include "util/base/err.h"

/* All timeouts, in milliseconds. Each is far above what a healthy machine
 * needs, because giving up too early does harm, while waiting too long only
 * costs time. A wait for a container also ends when the container exits. */
#define WAIT_LIMITS(X) \
	/* ---- the longest silence before a call fails ---- */ \
	X(TCP, 10000)           /* connecting; allows three lost SYNs */ \
	X(SSH, 30000)           /* login; a busy sshd does DNS and PAM */ \
	X(SSH_IDLE, 30000)      /* keep-alives; the host may be swapping */ \
	X(WEB, 10000)           /* one HTTP API request */ \
	X(DOCKER, 120000)       /* a Docker call; same as the kubelet's */ \
	X(DOCKER_IDLE, 600000)  /* Docker is silent while unpacking images */ \
	X(ETCD_TCP, 3000)       /* connecting; short, to fail over quickly */ \
	X(ETCD_CALL, 5000)      /* etcd times out after 5 s or 7 s */ \
	X(ETCD_SLOW, 60000)     /* hashing takes about 1 s per GB */ \
	X(ETCD_IDLE, 30000)     /* a disk stall during a snapshot */ \
	X(FOLLOW, 5000)         /* a stalled watch, before failing over */ \
	X(SFTP, 120000)         /* the server's disk may have to spin up */ \
	X(BUCKET, 60000)        /* an object store under load */ \
	X(BUCKET_JOIN, 600000)  /* multipart completion takes minutes */ \
	X(BUCKET_EXTRA, 3000)   /* optional object store requests */ \
	X(FETCH, 60000)         /* downloading a manifest */ \
	X(HEALTH, 5000)         /* one health probe, which is retried */ \
	\
	/* ---- etcd ---- */ \
	X(ETCD, 300000)         /* startup, which reads the whole database */ \
	X(LEADER, 60000)        /* several elections, of 5 s to 10 s each */ \
	X(MEMBERS, 90000)       /* a member change: an election plus 5 s */ \
	X(LAG, 10000)           /* a lagging follower catches up */ \
	X(LEARNER, 1800000)     /* a learner receives the whole database */ \
	X(DRILL, 1800000)       /* a drill's etcd starts, at low priority */ \
	\
	/* ---- Kubernetes ---- */ \
	X(API_SERVER, 300000)   /* startup; took 134 s on a slow machine */ \
	X(COMPONENT, 180000)    /* components that wait for the API server */ \
	X(NODE, 300000)         /* a node gets Ready, after pulling images */ \
	X(NODE_SEEN, 120000)    /* a kubelet registers after startup */ \
	X(PROBE, 30000)         /* pod startup without an image pull */ \
	X(KIND, 30000)          /* a new CRD's kind is served */ \
	X(API_CHANGE, 60000)    /* a write; the API server's own timeout */ \
	X(API_LEADER, 30000)    /* retries while etcd elects a leader */ \
	X(CERTIFICATE, 120000)  /* API servers reload them every minute */ \
	X(BALANCER, 60000)      /* nginx starts; an API server responds */ \
	X(TERMINATING, 600000)  /* a deletion; allows long grace periods */ \
	X(ADMISSION, 180000)    /* an admission webhook's server starts */ \
	\
	/* ---- other Lifeboat processes ---- */ \
	X(CLUSTER_LOCK, 60000)  /* another run is about to finish */ \
	X(LOCK_START, 30000)    /* another run's lock container starts */ \
	X(SAVE_LOCK, 1800000)   /* another, large snapshot is being written */ \
	X(SIDECAR_LOCK, 60000)  /* its holder may delete many snapshots */ \
	X(SAME_COPY, 5000)      /* another host uploads the same name */ \
	X(LAST_CHANGES, 2000)   /* change log upload at exit or startup */ \
	X(PROGRAM, 600000)      /* kubeadm's own timeouts are 4 minutes */ \
	X(HELPER, 1800000)      /* an agent run, with several programs */ \
	X(DATA_JOB, 7200000)    /* waits for a save, then reads a database */ \
	X(END, 20000)           /* cleanup time before SIGKILL */ \
	X(PORTS, 600000)        /* port test: until all hosts have probed */

enum wait_limit {
#define X(name, ms) WAIT_##name,
	WAIT_LIMITS(X)
#undef X
	WAIT_COUNT
};

struct wait {
	const char *what;               /* for reports; may be replaced */
	int64_t since_ms, until_ms;
	unsigned pause_ms;
	bool listed;                    /* the timeout is from WAIT_LIMITS */
};

enum { WAIT_FACTOR_MAX = 100 };

/* Multiply all timeouts in the table by `factor`, for slow machines. The first
 * function takes the value of --timeout-factor, which overrides the value from
 * cluster.yml given to the second. 0 means not set. */
void wait_set_factor(unsigned factor);
void wait_set_default_factor(unsigned factor);
/* Return whether a timeout from the table has expired, in which case a larger
 * timeout factor may help. */
bool wait_timed_out(void);
/* Return the timeout in milliseconds, multiplied by the factor. */
unsigned wait_ms(enum wait_limit limit);

/* Start a wait whose deadline counts from now. */
struct wait wait_begin(enum wait_limit limit);
struct wait wait_begin_ms(int64_t ms);
/* Restart the deadline after progress, without resetting the backoff. */
void wait_renew(struct wait *w, enum wait_limit limit);
/* Sleep before the next attempt, with a backoff of up to 250 ms. A signal cuts
 * the sleep short. Returns false at once if the deadline has passed. */
bool wait_more(struct wait *w);
/* The same after the failure `why`, which the reports include. This is for a
 * server that is starting or reloading, so that any error may be temporary. */
bool wait_more_after(struct wait *w, const struct err *why);
/* The same, but return false at once unless wait_can_cure(why). */
bool wait_retry(struct wait *w, const struct err *why);
/* Return whether `why` reports a server that is unavailable. */
bool wait_can_cure(const struct err *why);
/* Return the remaining milliseconds, for poll(), or 0 after the deadline. */
int wait_left(const struct wait *w);

/* Pass the reports to `to`, from any thread. NULL, the default, drops them. */
void wait_set_reporter(void (*to)(const char *line));
/* Call this at least once a second while waiting for `what` since the monotonic
 * time `since_ms`. Consecutive and concurrent waits share one report. */
void wait_report(const char *what, int64_t since_ms);
/* Postpone the next report, because other progress was just shown. */
void wait_postpone_report(void);
