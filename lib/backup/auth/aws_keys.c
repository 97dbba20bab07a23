/* aws_keys.c - find AWS credentials in the environment, a role or a file. */
#include "backup/auth/aws_keys.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"

enum { PATH_SIZE = 4096 };

static bool from_environment(struct s3_keys *out)
{
	out->access = env_get("AWS_ACCESS_KEY_ID");
	out->secret = env_get("AWS_SECRET_ACCESS_KEY");
	out->token = env_get("AWS_SESSION_TOKEN");
	return out->access != NULL && out->secret != NULL;
}

/* Remove leading and trailing whitespace in place. */
static char *trim(char *s)
{
	char *end = s + strlen(s);

	while (end > s && strchr(" \t\r", end[-1]) != NULL)
		*--end = '\0';
	return s + strspn(s, " \t");
}

/* Remove the quotes or the comment that the AWS tools would take literally. */
static char *clean_value(char *value)
{
	char *end = value[0] == '"' || value[0] == '\''
	            ? strchr(value + 1, value[0]) : NULL;

	if (end != NULL && strchr("#;", end[1 + strspn(end + 1, " \t")])) {
		*end = '\0';
		return value + 1;
	}
	for (end = value; *(end += strcspn(end, " \t")) != '\0'; end++)
		if (end[1] == '#' || end[1] == ';') {
			*end = '\0';
			break;
		}
	return trim(value);
}

static void parse_line(struct aws_keys *k, char *line, bool nested)
{
	struct s3_keys *out = &k->keys;
	char *value = strchr(line, '=');

	if (value == NULL)
		return;
	*value++ = '\0';
	line = trim(line);
	if (str_has_prefix(line, "export "))
		line = trim(line + strlen("export"));
	value = clean_value(trim(value));
	if (strcasecmp(line, "aws_access_key_id") == 0)
		out->access = value;
	else if (strcasecmp(line, "aws_secret_access_key") == 0)
		out->secret = value;
	else if (strcasecmp(line, "aws_session_token") == 0 &&
	         value[0] != '\0')
		out->token = value;
	if (nested || value[0] == '\0')
		return;
	if (strcasecmp(line, "endpoint_url") == 0)
		k->endpoint = value;
	else if (strcasecmp(line, "region") == 0)
		k->region = value;
	else if (strcasecmp(line, "ca_bundle") == 0)
		k->ca_file = value;
}

/* Parse the section "[NAME]" or "[profile NAME]" of an INI file. Settings
 * before the first section belong to "default", and indented ones to one AWS
 * service. `text` may be NULL. */
static bool from_file(struct aws_keys *k, char *text, const char *profile)
{
	char section[2][200], *rest = text, *line;
	bool in = strcmp(profile, "default") == 0;

	(void)snprintf(section[0], sizeof(section[0]), "[%s]", profile);
	(void)snprintf(section[1], sizeof(section[1]), "[profile %s]", profile);
	while ((line = strsep(&rest, "\n")) != NULL) {
		const bool nested = line[0] == ' ' || line[0] == '\t';

		line = trim(line);
		if (line[0] == '[')
			in = str_has_prefix(line, section[0]) ||
			     str_has_prefix(line, section[1]);
		else if (in && line[0] != '#' && line[0] != ';')
			parse_line(k, line, nested);
	}
	return k->keys.access != NULL && k->keys.secret != NULL;
}

/* Read the file in `variable`, or else ~/.aws/NAME, if it exists. */
static int read_shared(const char *variable, const char *name,
                       char path[PATH_SIZE], struct buf *out, struct err *e)
{
	const char *file = env_get(variable), *home = env_get("HOME");

	if (file != NULL)
		(void)snprintf(path, PATH_SIZE, "%s", file);
	else
		(void)snprintf(path, PATH_SIZE, "%s/.aws/%s",
		               home == NULL ? "" : home, name);
	/* This is the usual way to make the AWS tools ignore the file. */
	if (strcmp(path, "/dev/null") == 0)
		return 0;
	return file_read(path, out, e) < 0 && e->kind != ERR_MISSING ? -1 : 0;
}

/* The credentials file takes precedence. Keys of the two are never mixed. */
static bool from_profile(struct aws_keys *k, const char *profile)
{
	const bool in_config = from_file(k, k->config.data, profile);
	const struct s3_keys of_config = k->keys;

	k->keys = (struct s3_keys){ .access = NULL };
	if (from_file(k, k->file.data, profile))
		return true;
	k->keys = of_config;
	return in_config;
}

/* Get credentials from the instance role, the environment or a web identity
 * token. Returns 1 if found, 0 if none of them is configured, or -1. */
static int find_without_file(struct aws_keys *k, const struct aws_keys_from *o,
                             struct err *e)
{
	int rc;

	if (o->machine)
		rc = aws_role_of_machine(&k->file, o->sts.stop, e) < 0 ? -1
		     : 1;
	else if (from_environment(&k->keys))
		return 1;
	else
		rc = aws_role_for_token(&k->file, &o->sts, e);
	k->keys = (struct s3_keys){ .access = NULL };
	if (rc == 1 && !from_file(k, k->file.data, "default"))
		return err_set(e, ERR_REMOTE,
		               "the role's credentials are empty");
	return rc;
}

static int find_in_file(struct aws_keys *k, const char *file, struct err *e)
{
	if (file_read_secret(file, &k->file, e) < 0)
		return -1;
	if (from_file(k, k->file.data, "default")) {
		/* The destination that names the file has its own settings. */
		k->endpoint = k->region = k->ca_file = NULL;
		return 0;
	}
	return err_set(e, ERR_USAGE, "'%s' has no aws_access_key_id and "
	               "aws_secret_access_key in the '[default]' section",
	               file);
}

int aws_keys_find(struct aws_keys *k, const struct aws_keys_from *o,
                  struct err *e)
{
	const char *profile = env_get("AWS_PROFILE");
	char path[PATH_SIZE];
	int rc;

	if (o->file != NULL)
		return find_in_file(k, o->file, e);
	rc = find_without_file(k, o, e);
	if (rc != 0)
		return rc < 0 ? -1 : 0;
	if (profile == NULL)
		profile = env_get("AWS_DEFAULT_PROFILE");
	if (profile == NULL)
		profile = "default";
	if (read_shared("AWS_CONFIG_FILE", "config", path, &k->config, e) < 0 ||
	    read_shared("AWS_SHARED_CREDENTIALS_FILE", "credentials", path,
	                &k->file, e) < 0)
		return -1;
	if (from_profile(k, profile))
		return 0;
	(void)err_set(e, ERR_USAGE,
	              "no S3 credentials found in AWS_ACCESS_KEY_ID and "
	              "AWS_SECRET_ACCESS_KEY, or in section '[%s]' of '%s'",
	              profile, path);
	return err_hint(e, "to use the instance's IAM role, set 'machine_role: "
	                "true'");
}

void aws_keys_clear(struct aws_keys *k)
{
	file_wipe(&k->file);
	file_wipe(&k->config);
	*k = (struct aws_keys)AWS_KEYS_INIT;
}
