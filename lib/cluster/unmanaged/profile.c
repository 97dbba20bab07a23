/* profile.c - reads, lists and edits profiles. */
#include "cluster/unmanaged/profile.h"

#include <dirent.h>

#include "util/base/env.h"
#include "util/base/str.h"
#include "util/cli/cli_yaml.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/yaml_edit.h"

#define EXTENSION ".yml"
#define DEFAULT_FILE "default"
#define KEY(field, kind) \
	{ .name = #field, .yaml = #field, .type = (kind), \
	  .offset = offsetof(struct profile, field) }

struct profile_choice profile_choice;

static struct cli_opt opts[] = {
	KEY(hosts, CLI_LIST), KEY(ca_hash, CLI_TEXT), KEY(identity, CLI_LIST),
	KEY(identity_command, CLI_TEXT), KEY(signers, CLI_LIST),
	KEY(kubeconfig, CLI_PATH), KEY(context, CLI_TEXT),
	KEY(api_server, CLI_TEXT), KEY(aws_profile, CLI_TEXT),
	KEY(aws_credentials_file, CLI_PATH), KEY(aws_config_file, CLI_PATH),
	{ .name = NULL },
};

static const struct cli_table tables[] = {
	{ .key = DESTINATION_KEY, .opts = destination_options,
	  .offset = offsetof(struct profile, destinations),
	  .size = sizeof(struct destination) },
	{ .key = NULL },
};

/* The reader of snapshotd.yml takes the format from a command. */
static const struct cli_file file = { .tables = tables };
static const struct cli_cmd format = { .file = &file };

/* ---- paths ---- */

/* Fails with ERR_MISSING for a process without a home, such as a service. */
static int path_of(const char *name, const char *extension, char out[PATH_MAX],
                   struct err *e)
{
	const char *base = env_get("XDG_CONFIG_HOME"), *below = "";

	if (base == NULL || base[0] != '/') {
		base = env_get("HOME");
		below = "/.config";
	}
	if (base == NULL)
		return err_set(e, ERR_MISSING, "profiles need $HOME or "
		               "$XDG_CONFIG_HOME");
	if (snprintf(out, PATH_MAX, "%s%s/lifeboat/%s%s", base, below, name,
	             extension) >= PATH_MAX)
		return err_set(e, ERR_USAGE, "the profile's path is too long");
	return 0;
}

int profile_check_name(const char *name, struct err *e)
{
	const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz"
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	if (len > 0 && len < PROFILE_NAME && name[len] == '\0' &&
	    strchr(".-", name[0]) == NULL && strcmp(name, PROFILE_OFF) != 0)
		return 0;
	(void)err_set(e, ERR_USAGE, "invalid profile name '%.100s'", name);
	return err_hint(e, "use letters, digits, '.', '_' and '-'; '"
	                PROFILE_OFF "' is reserved");
}

/* ---- reading ---- */

/* A relative path would depend on the current directory. */
static int check_paths(const struct profile *p, const char *key,
                       const char *list, struct err *e)
{
	const char *item;
	size_t len;

	while (list != NULL && str_list_next(&list, ",", &item, &len))
		if (item[0] != '/')
			return err_set(e, ERR_USAGE, "'%s': '%s' must be an "
			               "absolute path", p->path, key);
	return 0;
}

static int check_keys(const struct profile *p, struct err *e)
{
	const struct destination *d = profile_destination(p);

	if (p->hosts == NULL || (d != NULL && d->at == NULL))
		return err_set(e, ERR_USAGE, "'%s': '%s' is required", p->path,
		               p->hosts == NULL ? "hosts" : "url");
	if (p->api_server != NULL && !str_has_prefix(p->api_server, "https://"))
		return err_set(e, ERR_USAGE, "'%s': 'api_server' must be an "
		               "https:// URL", p->path);
	if (p->identity != NULL && strstr(p->identity, "AGE-SECRET-KEY-"))
		return err_set(e, ERR_USAGE, "'%s': 'identity' must name the "
		               "key's file, and not contain the key", p->path);
	if (check_paths(p, "identity", p->identity, e) < 0)
		return -1;
	return check_paths(p, "kubeconfig", p->kubeconfig, e);
}

int profile_read(struct profile *out, const char *name, struct err *e)
{
	const struct cli_program program = { .name = "" };
	struct cli reader = {
		.program = &program, .target = &format, .opts = opts,
		.more = BUF_INIT(BUF_MAX_TEXT),
	};
	int rc;

	*out = (struct profile){ .hosts = NULL };
	if (profile_check_name(name, e) < 0 ||
	    path_of(name, EXTENSION, out->path, e) < 0)
		return -1;
	STR_COPY(out->name, name);
	if (access(out->path, F_OK) < 0 && errno == ENOENT) {
		(void)err_set(e, ERR_MISSING, "profile '%s' not found: '%s' "
		              "does not exist", name, out->path);
		return err_hint(e, "'lifeboat profile list' shows the "
		                "profiles, and 'lifeboat profile use NAME' "
		                "sets the default");
	}
	rc = cli_yaml_read(&reader, out->path, out, e);
	buf_close(&reader.more);
	if (rc == 0 && reader.errors > 0)
		*e = reader.first;
	return rc < 0 || reader.errors > 0 ? -1 : check_keys(out, e);
}

void profile_clear(struct profile *p)
{
	cli_unload(&(struct cli){ .target = &format, .opts = opts }, p);
}

const struct destination *profile_destination(const struct profile *p)
{
	return p != NULL && p->destinations.count > 0 ? p->destinations.list
	                                              : NULL;
}

int profile_list(struct strvec *out, struct err *e)
{
	struct err ignored = ERR_INIT;  /* such a file is not a profile */
	struct dirent **all = NULL;
	char dir[PATH_MAX];
	int count;

	if (path_of("", "", dir, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	count = scandir(dir, &all, NULL, alphasort);
	if (count < 0 && errno != ENOENT)
		return err_sys(e, "cannot list '%s'", dir);
	for (int i = 0; i < count; i++) {
		char *name = all[i]->d_name;

		if (str_has_suffix(name, EXTENSION)) {
			*strrchr(name, '.') = '\0';
			if (profile_check_name(name, &ignored) == 0)
				strvec_add(out, "%s", name);
		}
		free(all[i]);
	}
	free(all);
	return strvec_check(out, e);
}

int profile_default(char out[PROFILE_NAME], struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;  /* there is no default then */
	char path[PATH_MAX];

	out[0] = '\0';
	/* After su, $HOME may be the closed directory of another user. */
	if (path_of(DEFAULT_FILE, "", path, &ignored) < 0 ||
	    access(path, F_OK) < 0)
		return 0;
	if (file_read(path, &text, e) < 0)
		return -1;
	if (text.len > 0)
		str_copy_upto(out, PROFILE_NAME, text.data,
		              strcspn(text.data, "\r\n"));
	return 0;
}

/* ---- writing ---- */

static int save(char *path, const struct buf *text, struct err *e)
{
	char real[PATH_MAX];

	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
		*slash = '\0';
		(void)mkdir(path, 0700);        /* the save reports a failure */
		*slash = '/';
	}
	if (buf_check(text, e) < 0)
		return -1;
	/* The profile may be a link into a repository. */
	return atomic_file_save(realpath(path, real) != NULL ? real : path,
	                        text, 0600, true, e);
}

int profile_set_default(const char *name, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	char path[PATH_MAX];

	buf_printf(&text, "%s\n", name);
	if (path_of(DEFAULT_FILE, "", path, e) < 0)
		return -1;
	return save(path, &text, e);
}

/* Return the destination with this URL or NULL, or without one the root. */
static const struct yaml_node *find_map(const struct yaml_edit *y,
                                        const char *url)
{
	const struct yaml_node *n = yaml_root(y->doc);

	if (url == NULL)
		return n;
	n = yaml_first(n, DESTINATION_KEY);
	while (n != NULL &&
	       destination_compare_urls(yaml_text(n, "url"), url) != 0)
		n = n->next;
	return n;
}

static int set_keys(struct yaml_edit *y, const char *url,
                    const struct strvec *pairs, struct err *e)
{
	for (size_t i = 0; i < pairs->count; i++) {
		const size_t len = strcspn(pairs->list[i], "=");
		char key[64];

		str_copy_upto(key, sizeof(key), pairs->list[i], len);
		if (yaml_edit_set(y, find_map(y, url), key,
		                  pairs->list[i] + len + 1, e) < 0)
			return -1;
	}
	return 0;
}

int profile_write(const char *name, const struct strvec *keys,
                  const struct strvec *destination, struct err *e)
{
	const char *url = destination != NULL ? strvec_get(destination, "url")
	                                      : NULL;
	char path[PATH_MAX];
	AUTO(yaml_edit_close) struct yaml_edit y = YAML_EDIT_INIT(path);

	if (profile_check_name(name, e) < 0 ||
	    path_of(name, EXTENSION, path, e) < 0 ||
	    (access(path, F_OK) == 0 && file_read(path, &y.text, e) < 0) ||
	    strvec_check(keys, e) < 0 || yaml_edit_begin(&y, e) < 0 ||
	    set_keys(&y, NULL, keys, e) < 0)
		return -1;
	if (url != NULL && find_map(&y, url) == NULL &&
	    yaml_edit_add_row(&y, DESTINATION_KEY, "url", url, e) < 0)
		return -1;
	if (url != NULL && (strvec_check(destination, e) < 0 ||
	                    set_keys(&y, url, destination, e) < 0))
		return -1;
	return save(path, &y.text, e);
}
