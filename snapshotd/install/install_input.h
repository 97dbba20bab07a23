/* install_input.h - what the operator gives to `lifeboat daemon install`. */
#ifndef SNAPSHOTD_INSTALL_INPUT_H
#define SNAPSHOTD_INSTALL_INPUT_H

#include "cluster/unmanaged/daemon_request.h"
#include "snapshotd/conf/settings.h"

struct install_flags {
	struct settings settings;
	struct destination destination; /* `at` may also be a name */
	char *ssh, *key_file, *identity;
	uint64_t timeout_factor;
	bool accept_new_hosts, dry_run, json;
	bool is_request;                /* this is a host of --ssh */
};

struct install_input {
	struct daemon_request request;
	struct buf key;                 /* a generated key that is not saved */
	/* The operator's snapshotd.yml has the destination's settings. */
	bool is_configured;
};
#define INSTALL_INPUT_INIT \
	{ .request = DAEMON_REQUEST_INIT, .key = BUF_INIT(BUF_MAX_LINE) }

/* Build the request from the options, or read it from standard input if this
 * is a host of --ssh.  Nothing is written. */
int install_input_read(struct install_input *in, const struct install_flags *f,
                       struct err *e) MUST_USE;
/* Store a generated key durably.  Call this after the checks, and before
 * anything is encrypted to the key. */
int install_input_save_key(struct install_input *in,
                           const struct install_flags *f,
                           struct err *e) MUST_USE;
void install_input_clear(struct install_input *in);

#endif
