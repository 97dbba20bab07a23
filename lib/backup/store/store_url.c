/* store_url.c - parse a destination URL and open its store. */
#include "backup/store/store_url.h"

#include "backup/store/local_store.h"
#include "backup/store/s3_store.h"
#include "backup/store/sftp_store.h"
#include "util/base/str.h"

#define S3 "s3://"
#define AZURE "azure://"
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
	return str_has_prefix(text, S3) || store_url_is_azure(text);
}

bool store_url_is_azure(const char *text)
{
	return str_has_prefix(text, AZURE);
}

static int open_bucket(struct store **out, const struct store_url *a,
                       const volatile sig_atomic_t *stop, struct err *e)
{
	const char *at = strchr(a->at, '/') + 2;
	size_t n = strcspn(at, "/");
	char bucket[200];
	struct s3_options o = {
		.login = a->login, .bucket = bucket, .style = a->style,
		.hurry = a->hurry, .sse = a->sse,
	};

	str_copy_upto(bucket, sizeof(bucket), at, n);
	o.login.azure = store_url_is_azure(a->at);
	o.login.stop = stop;
	return s3_store_open(out, &o, at + n, a->notes, a->versions_at_ms, e);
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
	struct sftp_options to = { .stop = stop };
	size_t n = strcspn(at, "/");
	char login[512];

	if (at[n] == '\0' || n >= sizeof(login))
		return err_set(e, ERR_USAGE, "'%.200s' has no directory; "
		               "expected " SSH "HOST/DIRECTORY", at);
	str_copy_upto(login, sizeof(login), at, n);
	if (read_login(login, &to, e) < 0)
		return -1;
	return sftp_store_open(out, &to, find_dir(at + n), e);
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
	const bool azure = store_url_is_azure(text);
	const char *bucket = str_skip_prefix(text, azure ? AZURE : S3);

	if (strstr(text, "&sig=") != NULL || (azure && strchr(text, '?')))
		return err_set(e, ERR_USAGE, "a URL must not contain a SAS; "
		               "use " AZURE "CONTAINER/PREFIX, and set "
		               "AZURE_STORAGE_SAS_TOKEN or 'credentials_file'");
	if (bucket != NULL && (bucket[0] == '\0' || bucket[0] == '/'))
		return err_set(e, ERR_USAGE, "'%.200s' has no bucket; expected "
		               "%s/PREFIX", text,
		               azure ? AZURE "CONTAINER" : S3 "BUCKET");
	if (bucket != NULL && has_dots(bucket))
		return err_set(e, ERR_USAGE, "'%.200s': a prefix must not "
		               "contain '.' or '..' components", text);
	if (bucket == NULL && skip_ssh(text) == NULL &&
	    strstr(text, "://") != NULL)
		return err_set(e, ERR_USAGE, "'%.200s' is neither a directory "
		               "nor a URL that starts with " S3 ", " AZURE
		               " or " SSH, text);
	return 0;
}

int store_url_open(struct store **out, const struct store_url *a,
                   const volatile sig_atomic_t *stop, struct err *e)
{
	const char *host = skip_ssh(a->at);

	if (store_url_check(a->at, e) < 0)
		return -1;
	if (a->versions_at_ms != 0 && !str_has_prefix(a->at, S3))
		return err_set(e, ERR_USAGE, "--versions-at requires an S3 "
		               "bucket, but '%.200s' is not one", a->at);
	if (store_url_is_bucket(a->at))
		return open_bucket(out, a, stop, e);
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
