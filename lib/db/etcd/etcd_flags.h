/* etcd_flags.h - the options for connecting to etcd, and the etcdctl
 * environment variables that stand in for them. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "util/base/buf.h"
#include "util/cli/cli.h"

struct etcd_flags {
	char *endpoints;
	char *cacert, *cert, *key;      /* PEM files, or NULL */
	char *user, *password_file;     /* or NULL */
};
extern const struct cli_group etcd_flags_group;

/* For the man page. */
#define ETCD_FLAGS_ENV_TEXT \
	"ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, " \
	"ETCDCTL_USER and ETCDCTL_PASSWORD are used as in etcdctl, unless " \
	"the command line or snapshotd.yml sets the corresponding option."

/* Read the password from its file or the environment, if there is a user.  The
 * caller must file_wipe() `out`. */
int etcd_flags_password(const struct etcd_flags *f, struct buf *out,
                        struct err *e) MUST_USE;
/* Return the options for etcd_client_new().  They borrow from `f` and from
 * `password`, which may be NULL. */
struct etcd_client_options etcd_flags_options(const struct etcd_flags *f,
                                              const char *password);
