/* profile.h - the files in which the operator's machine remembers its clusters.
 *
 * A profile is NAME.yml in $XDG_CONFIG_HOME/lifeboat or ~/.config/lifeboat.  It
 * has no secrets, and its destinations have the form of snapshotd.yml.  The
 * file "default" next to it contains the name of the default profile. */
#pragma once

#include "backup/source/destination.h"
#include "util/base/strvec.h"

#define PROFILE_ENV "LIFEBOAT_PROFILE"
#define PROFILE_OFF "off"               /* neither read nor write any */

enum { PROFILE_NAME = 64 };

/* A key that is not set is NULL.  Lists are separated by commas. */
struct profile {
	char name[PROFILE_NAME], path[PATH_MAX];
	char *hosts;                    /* as for --ssh; always set */
	char *ca_hash;                  /* see cert_pem_key_hash() */
	char *identity, *identity_command, *signers;
	char *kubeconfig, *context, *api_server;
	char *aws_profile, *aws_credentials_file, *aws_config_file;
	struct cli_rows destinations;
};

/* The choice of this process.  Unless `is_enabled`, no command reads or writes
 * a profile without being asked to. */
struct profile_choice {
	bool is_enabled;
	const struct profile *used;     /* or NULL */
	bool checks_hosts;              /* those of --ssh must be its cluster */
};
extern struct profile_choice profile_choice;

/* Fail with ERR_USAGE unless a profile can have this name. */
int profile_check_name(const char *name, struct err *e) MUST_USE;
/* Fails with ERR_MISSING only if the profile does not exist.  Call
 * profile_clear() even on failure. */
int profile_read(struct profile *out, const char *name, struct err *e) MUST_USE;
void profile_clear(struct profile *p);
/* Return the first destination, or NULL. */
const struct destination *profile_destination(const struct profile *p);

/* Append the names of all profiles, in order. */
int profile_list(struct strvec *out, struct err *e) MUST_USE;
/* Get the name of the default profile, or "" if none is stored. */
int profile_default(char out[PROFILE_NAME], struct err *e) MUST_USE;
int profile_set_default(const char *name, struct err *e) MUST_USE;

/* Create or edit a profile, and keep its other keys and its comments.  The
 * lists have entries "KEY=VALUE".  `destination` may be NULL; its "url" selects
 * or adds the row. */
int profile_write(const char *name, const struct strvec *keys,
                  const struct strvec *destination, struct err *e) MUST_USE;
