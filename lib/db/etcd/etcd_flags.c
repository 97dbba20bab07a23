/* etcd_flags.c - the options for connecting to etcd. */
#include "db/etcd/etcd_flags.h"

#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"

static const struct cli_opt opts[] = {
	{ .name = "endpoints", CLI_LIST_FIELD(etcd_flags, endpoints),
	  .letter = 'e', .arg = "URL,...", .env = "ETCDCTL_ENDPOINTS",
	  .topic = CLI_ETCD, .help = "client URLs of running etcd members" },
	{ .name = "cacert", CLI_PATH_FIELD(etcd_flags, cacert), .arg = "FILE",
	  .yaml = "cacert", .env = "ETCDCTL_CACERT", .topic = CLI_ETCD,
	  .help = "CA certificate for verifying the etcd members" },
	{ .name = "cert", CLI_PATH_FIELD(etcd_flags, cert), .arg = "FILE",
	  .yaml = "cert", .env = "ETCDCTL_CERT", .topic = CLI_ETCD,
	  .help = "client certificate for etcd" },
	{ .name = "key", CLI_PATH_FIELD(etcd_flags, key), .arg = "FILE",
	  .yaml = "key", .env = "ETCDCTL_KEY", .topic = CLI_ETCD,
	  .help = "private key of the client certificate" },
	{ .name = "user", CLI_FIELD(etcd_flags, user), .arg = "NAME",
	  .yaml = "user", .topic = CLI_ETCD,
	  .help = "etcd user to authenticate as; needs the root role" },
	{ .name = "password-file", CLI_PATH_FIELD(etcd_flags, password_file),
	  .arg = "FILE", .yaml = "password_file", .topic = CLI_ETCD,
	  .help = "file with the user's password, readable only by its owner" },
	{ .name = NULL },
};

const struct cli_group etcd_flags_group = { .opts = opts };

/* ETCDCTL_USER may contain the password, so it never enters the settings. */
static const char *user_of(const struct etcd_flags *f)
{
	static thread_local char name[256];
	const char *text = env_get("ETCDCTL_USER");

	if (f->user != NULL || text == NULL)
		return f->user;
	str_copy_upto(name, sizeof(name), text, strcspn(text, ":"));
	return name;
}

static const char *password_in_env(const struct etcd_flags *f)
{
	const char *user = f->user == NULL ? env_get("ETCDCTL_USER") : NULL;
	const char *colon = user != NULL ? strchr(user, ':') : NULL;

	return colon != NULL ? colon + 1 : env_get("ETCDCTL_PASSWORD");
}

int etcd_flags_password(const struct etcd_flags *f, struct buf *out,
                        struct err *e)
{
	if (user_of(f) == NULL)
		return f->password_file == NULL ? 0
		       : err_set(e, ERR_USAGE, "--password-file needs --user");
	if (f->password_file != NULL)
		return file_read_secret(f->password_file, out, e);
	if (password_in_env(f) == NULL)
		return f->user != NULL ? 0
		       : err_set(e, ERR_USAGE, "ETCDCTL_USER has no password; "
		                 "give --password-file");
	buf_puts(out, password_in_env(f));
	return buf_check(out, e);
}

struct etcd_client_options etcd_flags_options(const struct etcd_flags *f,
                                              const char *password)
{
	return (struct etcd_client_options){
		.endpoints = f->endpoints, .ca_file = f->cacert,
		.cert_file = f->cert, .key_file = f->key,
		.user = user_of(f), .password = password,
	};
}
