/* store_url.c - parse a destination URL and open its store. */
#include "backup/store/store_url.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/store/local_store.h"
#include "backup/store/s3_store.h"
#include "backup/store/sftp_store.h"
#include "util/base/env.h"
#include "util/base/str.h"

#define S3 "s3://"
#define SSH "ssh://"

static const char *skip_ssh(const char *text)
{
	const char *at = str_skip_prefix(text, SSH);

	return at != NULL ? at : str_skip_prefix(text, "sftp://");
}

bool store_url_is_remote(const char *text)
{
	return store_url_is_bucket(text) || skip_ssh(text) != NULL;
}

bool store_url_is_bucket(const char *text)
{
	return str_has_prefix(text, S3);
}

static const char *value_or_env(const char *text, const char *first,
                                const char *second)
{
	if (text == NULL || text[0] == '\0')
		text = env_get(first);
	return text == NULL ? env_get(second) : text;
}

static const char *find_endpoint(const char *given)
{
	return value_or_env(given, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
}

bool store_url_lacks_tls(const char *text, const char *endpoint)
{
	endpoint = find_endpoint(endpoint);
	return store_url_is_bucket(text) && endpoint != NULL &&
	       str_has_prefix(endpoint, "http://");
}

static const char *find_ca_file(const struct store_url *a)
{
	if (a->ca_file != NULL || store_url_lacks_tls(a->at, a->endpoint))
		return a->ca_file;
	return env_get("AWS_CA_BUNDLE");
}

static void apply_profile(struct s3_options *o, const struct aws_keys *found)
{
	o->keys = found->keys;
	if (o->endpoint == NULL)
		o->endpoint = found->endpoint;
	if (o->region == NULL)
		o->region = found->region;
	if (o->ca_file == NULL)
		o->ca_file = found->ca_file;
}

int store_url_resolve(const struct store_url *a,
                      const volatile sig_atomic_t *stop, struct aws_keys *found,
                      struct s3_options *out, struct err *e)
{
	const struct s3_options o = {
		.endpoint = find_endpoint(a->endpoint),
		.region = value_or_env(a->region, "AWS_REGION",
		                       "AWS_DEFAULT_REGION"),
		.ca_file = find_ca_file(a), .style = a->style, .keys = a->keys,
		.hurry = a->hurry, .sse = a->sse, .stop = stop,
		.proxy = a->proxy,
	};
	const struct aws_keys_from from = {
		.file = a->keys_file, .machine = a->machine_role,
		.sts = { .endpoint = o.endpoint, .region = o.region,
		         .ca_file = o.ca_file, .proxy = o.proxy, .stop = stop },
	};

	*out = o;
	if (a->keys.access != NULL)
		return 0;
	if (aws_keys_find(found, &from, e) < 0)
		return -1;
	apply_profile(out, found);
	return 0;
}

static int open_bucket(struct store **out, const struct store_url *a,
                       const volatile sig_atomic_t *stop, struct err *e)
{
	const char *at = a->at + strlen(S3);
	size_t n = strcspn(at, "/");
	AUTO(aws_keys_clear) struct aws_keys found = AWS_KEYS_INIT;
	char bucket[200];
	struct s3_store_options o = {
		.directory = at + n, .notes = a->notes,
		.versions_at_ms = a->versions_at_ms,
	};

	if (store_url_resolve(a, stop, &found, &o.s3, e) < 0)
		return -1;
	(void)snprintf(bucket, sizeof(bucket), "%.*s", (int)n, at);
	o.s3.bucket = bucket;
	return s3_store_open(out, &o, e);
}

/* Split [USER@]HOST[:PORT] in place. */
static int read_login(char *text, struct sftp_options *out, struct err *e)
{
	char *host = strrchr(text, '@'), *end;

	if (host != NULL) {
		*host++ = '\0';
		out->user = text;
	} else {
		host = text;
	}
	end = host[0] == '[' ? strchr(host, ']') : NULL;
	if (end != NULL) {
		host++;
		*end++ = '\0';
	} else {
		end = host + strcspn(host, ":");
	}
	if (*end == ':')
		out->port = end + 1;
	*end = '\0';
	out->host = host;
	return host[0] != '\0' ? 0
	       : err_set(e, ERR_USAGE, "the URL has no host");
}

/* A path that starts with "/~/" is relative to the user's home directory. */
static const char *find_dir(const char *path)
{
	if (strcmp(path, "/~") == 0 || strcmp(path, "/~/") == 0)
		return ".";
	return strncmp(path, "/~/", 3) == 0 ? path + 3 : path;
}

static int open_ssh(struct store **out, const char *at,
                    const volatile sig_atomic_t *stop, struct err *e)
{
	struct sftp_store_options o = { .to = { .stop = stop } };
	size_t n = strcspn(at, "/");
	char login[512];

	if (at[n] == '\0' || n >= sizeof(login))
		return err_set(e, ERR_USAGE, "'%.200s' has no directory; "
		               "expected " SSH "HOST/DIRECTORY", at);
	(void)snprintf(login, sizeof(login), "%.*s", (int)n, at);
	o.path = find_dir(at + n);
	return read_login(login, &o.to, e) < 0 ? -1
	       : sftp_store_open(out, &o, e);
}

/* Return true if the path has a "." or ".." component. These are normalised
 * away before the request reaches S3, which invalidates the signature. */
static bool has_dots(const char *path)
{
	while (*path != '\0') {
		size_t n = strcspn(path, "/");

		if (n > 0 && n < 3 && strspn(path, ".") == n)
			return true;
		path += n + (path[n] != '\0');
	}
	return false;
}

int store_url_check(const char *text, struct err *e)
{
	const char *bucket = str_skip_prefix(text, S3);

	if (bucket != NULL && (bucket[0] == '\0' || bucket[0] == '/'))
		return err_set(e, ERR_USAGE, "'%.200s' has no bucket; expected "
		               S3 "BUCKET/PREFIX", text);
	if (bucket != NULL && has_dots(bucket))
		return err_set(e, ERR_USAGE, "'%.200s': an S3 prefix must not "
		               "contain '.' or '..' components", text);
	if (bucket == NULL && skip_ssh(text) == NULL &&
	    strstr(text, "://") != NULL)
		return err_set(e, ERR_USAGE, "'%.200s' is neither a directory "
		               "nor a URL that starts with " S3 " or " SSH,
		               text);
	return 0;
}

int store_url_open(struct store **out, const struct store_url *a,
                   const volatile sig_atomic_t *stop, struct err *e)
{
	const char *host = skip_ssh(a->at);

	if (store_url_check(a->at, e) < 0)
		return -1;
	if (str_has_prefix(a->at, S3))
		return open_bucket(out, a, stop, e);
	if (a->versions_at_ms != 0)
		return err_set(e, ERR_USAGE, "--versions-at requires an S3 "
		               "bucket, but '%.200s' is a directory", a->at);
	if (host != NULL)
		return open_ssh(out, host, stop, e);
	if (local_store_open(out, a->at, e) == 0)
		return 0;
	if (e->kind == ERR_MISSING) {
		(void)err_set(e, ERR_MISSING, "destination directory '%s' "
		              "does not exist", a->at);
		e->sys = ENOENT;
	}
	return -1;
}
