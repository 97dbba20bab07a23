/* drill_attempt.h - restore one snapshot, start etcd on it, and compare them.
 *
 * Every drill runs these steps.  A runner only decides where they happen: in
 * local processes, or in a container on one of a cluster's hosts. */
#pragma once

#include "db/etcd/etcd_digest.h"
#include "util/base/buf.h"
#include "util/formats/json.h"

#define DRILL_CLIENT_URL "http://127.0.0.1:2379"
#define DRILL_PEER_URL "http://127.0.0.1:2380"
#define DRILL_MEMBER_FLAGS "--name=drill", \
	"--initial-advertise-peer-urls=http://127.0.0.1:2380", \
	"--initial-cluster=drill=http://127.0.0.1:2380"
/* The last line of a drill's output.  The format takes etcd's version, the
 * number of keys and the revision. */
#define DRILL_PASSED_FORMAT \
	"drill passed: etcd %s has %" PRIu64 " keys at revision %" PRIu64
#define DRILL_FAILED_LINE "drill failed: see the error above"

/* For `restore data-dir`.  The drill may have no credentials that the snapshot
 * accepts.  Its etcd is unreachable for others, so it needs none. */
#define DRILL_BUILD_FLAGS DRILL_MEMBER_FLAGS, "--disable-auth"
/* For etcd.  The runner adds the data directory and the listeners. */
#define DRILL_ETCD_FLAGS DRILL_MEMBER_FLAGS, \
	"--advertise-client-urls=http://127.0.0.1:2379", \
	"--quota-backend-bytes=17179869184"

struct drill_exit {
	bool has_exited, out_of_memory;
	int code;                       /* 128 + N for signal N */
	struct buf log;                 /* the end of etcd's output */
};

struct drill_runner {
	/* Run `restore data-dir --json`, and return the digest that it reports;
	 * see drill_attempt_read_built(). */
	int (*build)(void *arg, struct etcd_digest *out, struct err *e);
	/* Start etcd without waiting for it. */
	int (*start)(void *arg, struct err *e);
	/* Try etcd_digest_read() once. */
	int (*read)(void *arg, uint64_t revision, struct etcd_digest *out,
	            struct err *e);
	/* Fail unless etcd is known to run, and fill `out` if it has exited. */
	int (*check_running)(void *arg, struct drill_exit *out, struct err *e);
};

struct drill_attempt {
	struct etcd_digest expected, actual;
	int64_t build_ms, start_ms;     /* durations */
	bool bad_data;                  /* the data may have made etcd exit */
};

/* Run all steps, and fill `out`.  Fails with ERR_CORRUPT if etcd serves other
 * data than the snapshot has.  The caller stops etcd, even on failure. */
int drill_attempt_run(const struct drill_runner *r, void *arg,
                      struct drill_attempt *out, struct err *e) MUST_USE;
/* Only start etcd, and wait until `a->actual` can be read. */
int drill_attempt_start(const struct drill_runner *r, void *arg,
                        struct drill_attempt *a, struct err *e) MUST_USE;
/* Parse the output of `restore data-dir --json`. */
int drill_attempt_read_built(const struct json *result, struct etcd_digest *out,
                             struct err *e) MUST_USE;
