/* install_input.h - what the operator gives to `lifeboat daemon install`. */
#pragma once

#include "cluster/unmanaged/daemon_request.h"
#include "snapshotd/conf/settings.h"

struct install_flags {
	struct settings settings;
	struct destination destination; /* `at` may also be a name */
	char *ssh, *key_file, *identity;
	char *signing_key;
	int sign;                       /* an install_signing_mode */
	char *unset;                    /* keys, separated by commas */
	char *destination_settings;     /* "KEY=VALUE", one per line */
	uint64_t timeout_factor;
	bool accept_new_hosts, copy_files, dry_run, json;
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

/* The option --unset, which also resets the loaded settings, so that they are
 * validated as the daemon will read them.  Its struct is install_flags. */
extern const struct cli_group install_input_unset_group;
/* Does --unset reset this option?  An option on the command line wins. */
bool install_input_unsets(const struct cli *cli, const struct install_flags *f,
                          const struct cli_opt *o);
/* Give a field of `values` its default. */
int install_input_reset(const struct cli_opt *o, void *values,
                        struct err *e) MUST_USE;
/* Is the value a path that depends on the working directory? */
bool install_input_is_relative(const struct cli_opt *o, const char *value);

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
