/* etcd_flags.h - the options for connecting to etcd, and the etcdctl
 * environment variables that stand in for them. */
#ifndef ETCD_ETCD_FLAGS_H
#define ETCD_ETCD_FLAGS_H

#include "db/etcd/etcd_client.h"
#include "util/base/buf.h"
#include "util/cli/cli.h"

struct etcd_flags {
	char *endpoints;
	char *cacert, *cert, *key;      /* PEM files, or NULL */
	char *user, *password_file;     /* or NULL */
};

/* Rows for a schema.  `at` is the offset of the struct.  Each
 * schema supplies its own default and help text for --endpoints.  KEY(name)
 * expands to the option's YAML key, or to NULL. */
#define ETCD_FLAGS_ROW(flag, kind, at, field, value, text, yaml_key) \
	.name = flag, .type = kind, .offset = (at) + \
	offsetof(struct etcd_flags, field), .arg = value, .help = text, \
	.yaml = yaml_key
#define ETCD_FLAGS(at, dflt_endpoints, text, KEY) \
	{ ETCD_FLAGS_ROW("endpoints", CLI_LIST, at, endpoints, "URL,...", \
		text, KEY("endpoints")), \
	  .letter = 'e', .dflt = dflt_endpoints }, \
	{ ETCD_FLAGS_ROW("cacert", CLI_PATH, at, cacert, "FILE", \
		"CA certificate for verifying the etcd members", \
		KEY("cacert")) }, \
	{ ETCD_FLAGS_ROW("cert", CLI_PATH, at, cert, "FILE", \
		"client certificate for etcd", KEY("cert")) }, \
	{ ETCD_FLAGS_ROW("key", CLI_PATH, at, key, "FILE", \
		"private key of the client certificate", KEY("key")) }, \
	{ ETCD_FLAGS_ROW("user", CLI_TEXT, at, user, "NAME", \
		"etcd user to authenticate as; needs the root role", \
		KEY("user")) }, \
	{ ETCD_FLAGS_ROW("password-file", CLI_PATH, at, password_file, \
		"FILE", "file with the user's password, readable only by " \
		"its owner", KEY("password_file")) }

/* The variables for struct cli_schema, and their man page section. */
extern const struct cli_env etcd_flags_env[];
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

#endif
