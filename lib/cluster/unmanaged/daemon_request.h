/* daemon_request.h - the settings that an installation of the daemon changes.
 *
 * An empty request keeps the host's snapshotd.yml, or creates the default one.
 * Building a request contacts no host, so do it before changing any. */
#pragma once

#include "backup/source/destination.h"
#include "backup/source/location.h"

/* In a dry run, the host prints these before etcd's cluster ID and size. */
#define DAEMON_REQUEST_CLUSTER "etcd has the cluster ID "
#define DAEMON_REQUEST_MEMBERS "; members: "
/* With an option's name appended, the host's copy of that option's file. */
#define DAEMON_REQUEST_COPY "/etc/lifeboat/copied-"

struct daemon_request {
	/* The host has just been rebuilt, and any backup is better than none.
	 * A missing snapshot directory is created, a lifeboat that the user has
	 * put there is used, and a running service is never rolled back. */
	bool recovery;
	/* A recipient's key is new, so refuse to replace existing ones. */
	bool new_key;
	/* Options of `daemon install` without secrets: "--interval=6h". */
	struct strvec options;
	/* The functions below set the other fields. */
	struct buf recipients;          /* separated by commas */
	struct strvec destination;      /* "KEY=VALUE", as in snapshotd.yml */
	struct buf ca, credentials, proxy_password;     /* its files */
	/* If the key is set, these two replace the host's. */
	struct buf signing_key, signers;
	bool stops_signing;
	struct strvec files;            /* "OPTION=TEXT" */
};
#define DAEMON_REQUEST_INIT \
	{ .recipients = BUF_INIT(BUF_MAX_TEXT), .ca = BUF_INIT(BUF_MAX_TEXT), \
	  .credentials = BUF_INIT(BUF_MAX_TEXT), \
	  .proxy_password = BUF_INIT(BUF_MAX_LINE), \
	  .signing_key = BUF_INIT(BUF_MAX_TEXT), \
	  .signers = BUF_INIT(BUF_MAX_TEXT) }

/* Set the destination, with the endpoint, CA and credentials that
 * location_open() uses for `text`: a name, path or URL without a snapshot name.
 * Temporary credentials fail with ERR_REFUSED.  The host must have its own
 * access to a directory or an SFTP server. */
int daemon_request_set_location(struct daemon_request *r,
                                const struct location_options *o,
                                const char *text, struct err *e) MUST_USE;
/* The same for the argument of destination_open(). */
int daemon_request_set_destination(struct daemon_request *r,
                                   const struct destination *p,
                                   struct err *e) MUST_USE;
/* Add the public keys of a comma-separated list, or those of the private keys
 * in `identity` (age_identity.h).  Together, they replace the host's. */
int daemon_request_add_recipients(struct daemon_request *r, const char *list,
                                  struct err *e) MUST_USE;
int daemon_request_add_identity(struct daemon_request *r, const char *identity,
                                struct err *e) MUST_USE;
/* Send the text file `path`, and point the option at the host's copy. */
int daemon_request_add_file(struct daemon_request *r, const char *option,
                            const char *path, struct err *e) MUST_USE;
void daemon_request_clear(struct daemon_request *r);

/* Convert all but the options and the recipients, which the host gets as
 * arguments.  Wipe the text with file_wipe(). */
void daemon_request_print(const struct daemon_request *r, struct buf *out);
int daemon_request_parse(struct daemon_request *r, const struct buf *text,
                         struct err *e) MUST_USE;
