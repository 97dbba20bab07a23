/* custom_files_scan.c - find a host's custom files by following flags, mounts
 * and static pods. */
#include "cluster/plan/custom_files_scan.h"

#include <dirent.h>

#include "cluster/config/kubeadm.h"
#include "cluster/plan/kubeadm_patch.h"
#include "db/distro/distro.h"
#include "util/base/array.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

#define MANIFESTS KUBEADM_DIR "manifests"

enum { DEPTH_MAX = 4 };                 /* of mounted directories */

struct scanner {
	const char *root;
	struct strvec skip;
	struct strvec binds;            /* of the current container */
	struct strvec directories;      /* that all_pods has postponed */
	size_t bytes;
	bool all_pods;                  /* the control plane is included */
	struct custom_files_scan *out;
};

/* A path to look at, and what refers to it. */
struct reference {
	const char *path;               /* on the host */
	const char *inside;             /* in the container, or NULL */
	const char *source;
	enum state_file_kind kind;
	bool required;                  /* report it if it does not exist */
	bool requested;                 /* by name, so it is never excluded */
};

static int visit(struct scanner *s, const struct reference *r, struct err *e);

/* ---- paths ---- */

static bool is_below(const char *path, const char *directory, size_t len)
{
	while (len > 0 && directory[len - 1] == '/')
		len--;
	return strncmp(path, directory, len) == 0 &&
	       (path[len] == '/' || path[len] == '\0');
}

static bool is_below_any(const char *path, const char *directories)
{
	const char *item;
	size_t len;

	while (str_list_next(&directories, " ", &item, &len))
		if (is_below(path, item, len))
			return true;
	return false;
}

/* Remove ".", ".." and repeated slashes. */
static void normalize(const char *path, char out[PATH_MAX])
{
	size_t n = 0;

	while (*(path += strspn(path, "/")) != '\0') {
		size_t len = strcspn(path, "/");

		if (len == 2 && strncmp(path, "..", 2) == 0) {
			while (n > 0 && out[--n] != '/')
				;
		} else if ((len > 1 || path[0] != '.') &&
		           n + len + 1 < PATH_MAX) {
			out[n++] = '/';
			(void)memcpy(out + n, path, len);
			n += len;
		}
		path += len;
	}
	out[n] = '\0';
}

bool custom_files_scan_to_host(const struct strvec *binds, const char *path,
                               char out[PATH_MAX])
{
	char inside[PATH_MAX], to[PATH_MAX], joined[2 * PATH_MAX];
	struct kubeadm_patch_volume v;
	bool found = false;
	size_t best = 0;

	normalize(path, inside);
	for (size_t i = 0; path[0] == '/' && i < binds->count; i++) {
		kubeadm_patch_volume(binds->list[i], &v);
		normalize(v.to, to);
		if (strlen(to) < best || !is_below(inside, to, strlen(to)))
			continue;
		best = strlen(to);
		(void)snprintf(joined, sizeof(joined), "%s%s", v.from,
		               inside + best);
		normalize(joined, out);
		found = true;
	}
	return found;
}

bool custom_files_scan_excludes(const char *path)
{
	return is_below_any(path, "/dev /proc /run /sys /var/log /var/run "
	                    "/var/lib/kubelet /etc/hostname /etc/hosts "
	                    "/etc/localtime /etc/machine-id /etc/resolv.conf "
	                    KUBEADM_DIR "lifeboat");
}

static bool is_excluded(const struct scanner *s, const char *path)
{
	return strvec_has(&s->skip, path) || custom_files_scan_excludes(path);
}

/* Mounted directories are saved only if they hold a pod's configuration. */
static bool is_config_directory(const char *path)
{
	return strncmp(path, "/etc/", 5) == 0 &&
	       !str_list_has("/etc/kubernetes /etc/ssl", " ", path) &&
	       !is_below_any(path, "/etc/ca-certificates /etc/pki "
	                     "/etc/ssl/certs " MANIFESTS " " KUBEADM_DIR
	                     "tmp");
}

/* ---- the result ---- */

const struct custom_files_scan_item *custom_files_scan_find(
	const struct custom_files_scan *s, const char *path)
{
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i].file.path, path) == 0)
			return &s->list[i];
	return NULL;
}

static int append(struct custom_files_scan *s,
                  const struct custom_files_scan_item *item, struct err *e)
{
	if (ARRAY_RESERVE(s->list, s->count, s->room, e) < 0)
		return -1;
	s->list[s->count++] = *item;
	return 0;
}

void custom_files_scan_print(const struct custom_files_scan *s,
                             struct jsonout *o)
{
	jsonout_list(o, NULL);
	for (size_t i = 0; i < s->count; i++) {
		jsonout_object(o, NULL);
		state_custom_files_print_header(&s->list[i].file, o);
		jsonout_str(o, "target", s->list[i].target);
		jsonout_str(o, "problem", s->list[i].problem);
		jsonout_bool(o, "missing", s->list[i].missing);
		jsonout_end(o);
	}
	jsonout_end(o);
}

int custom_files_scan_read(struct custom_files_scan *out,
                           const struct json *list,
                           struct err *e)
{
	if (json_get_list(list, "", &list, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(list); i++) {
		const struct json *j = json_item(list, i);
		const char *target, *problem;
		struct custom_files_scan_item item;

		if (state_custom_files_read_header(&item.file, j, e) < 0 ||
		    json_get_str(j, "target", &target, e) < 0 ||
		    json_get_str(j, "problem", &problem, e) < 0 ||
		    json_get_bool(j, "missing", &item.missing, e) < 0)
			return -1;
		STR_COPY(item.target, target);
		STR_COPY(item.problem, problem);
		if (append(out, &item, e) < 0)
			return -1;
	}
	return 0;
}

void custom_files_scan_clear(struct custom_files_scan *s)
{
	free(s->list);
	*s = (struct custom_files_scan)CUSTOM_FILES_SCAN_INIT;
}

/* ---- files that a configuration file names ---- */

/* Return true for YAML keys whose value is a file path in a kubeconfig, or in
 * an admission, authorization, egress selector or scheduler configuration. */
static bool is_path_key(const char *key)
{
	return str_has_suffix(key, "File") ||
	       str_list_has("caBundle certificate-authority client-certificate "
	                    "client-key clientCert clientKey kubeconfig path",
	                    " ", key);
}

/* Visit the file that `value` names in the configuration file `parent`. A
 * relative path is resolved from the directory of `parent`. Such a value may
 * not be a file name at all, so only absolute paths are required to exist. */
static int follow_value(struct scanner *s, const struct reference *parent,
                        const char *value, struct err *e)
{
	char inside[PATH_MAX], path[PATH_MAX];
	const struct reference r = {
		.path = path, .inside = inside, .source = parent->path,
		.required = value[0] == '/',
	};
	const char *slash = strrchr(parent->inside, '/');

	(void)snprintf(inside, sizeof(inside), "%.*s%s", r.required ? 0
	               : (int)(slash + 1 - parent->inside), parent->inside,
	               value);
	if (!custom_files_scan_to_host(&s->binds, inside, path))
		return 0;
	return visit(s, &r, e);
}

static int follow(struct scanner *s, const struct reference *parent,
                  const struct yaml_node *n, struct err *e)
{
	if (n->kind == YAML_SCALAR)
		return n->key != NULL && is_path_key(n->key) &&
		       strlen(n->text) < STATE_CUSTOM_FILES_PATH
		       ? follow_value(s, parent, n->text, e) : 0;
	for (n = n->first; n != NULL; n = n->next)
		if (follow(s, parent, n, e) < 0)
			return -1;
	return 0;
}

/* ---- directories ---- */

/* The kubelet, too, ignores hidden files. */
static int is_visible(const struct dirent *d)
{
	return d->d_name[0] != '.';
}

/* Visit the files of the directory `r`, and `depth` levels below it. */
static int visit_directory(struct scanner *s, const struct reference *r,
                           int depth, struct err *e)
{
	struct dirent **names;
	char path[PATH_MAX];
	struct reference child = *r;
	int count, rc = 0;

	rooted_path(s->root, r->path, path);
	count = scandir(path, &names, is_visible, alphasort);
	if (count < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0
		       : err_sys(e, "cannot list '%s'", r->path);
	child.path = path;
	for (int i = 0; i < count; i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", r->path,
		               names[i]->d_name);
		if (rc == 0)
			rc = visit(s, &child, e);
		if (rc == 0 && depth > 0)
			rc = visit_directory(s, &child, depth - 1, e);
		free(names[i]);
	}
	free(names);
	return rc;
}

/* ---- static pods ---- */

/* Add the binds of the volume `name`, and set `inside` to a mount path. */
static void add_mounts(struct scanner *s, const struct yaml_node *spec,
                       const struct yaml_node *volume, const char **inside)
{
	static const char *const keys[] = { "initContainers", "containers" };
	const char *from = config_text_in(yaml_get(volume, "hostPath"), "path",
	                                  "");
	const char *name = config_text_in(volume, "name", "");

	for (size_t i = 0; from[0] == '/' && i < 2; i++)
		for (const struct yaml_node *c = yaml_first(spec, keys[i]);
		     c != NULL; c = c->next)
			for (const struct yaml_node *m = yaml_first(
			     c, "volumeMounts"); m != NULL; m = m->next) {
				const char *to = config_text_in(m, "mountPath",
				                                "");

				if (to[0] != '/' || strcmp(config_text_in(
				    m, "name", ""), name) != 0)
					continue;
				strvec_add(&s->binds, "%s:%s", from, to);
				*inside = to;
			}
}

/* Outside /etc, an argument may name a log or a database. */
static bool is_configuration(const struct scanner *s, const char *word,
                             const char *path)
{
	char flag[64];

	str_copy_upto(flag, sizeof(flag), word, strcspn(word, "="));
	return strncmp(path, "/etc/", 5) == 0 ||
	       (s->all_pods && strstr(flag, "log-") == NULL &&
	        (strstr(flag, "config") != NULL ||
	         strstr(flag, "file") != NULL));
}

/* Visit a file that an argument names, as "/path" or "--flag=/path". */
static int follow_arguments(struct scanner *s, const struct reference *pod,
                            const struct yaml_node *container, struct err *e)
{
	static const char *const keys[] = { "command", "args", "env" };
	char path[PATH_MAX];

	for (size_t i = 0; i < COUNT(keys); i++)
		for (const struct yaml_node *n = yaml_first(container, keys[i]);
		     n != NULL; n = n->next) {
			const char *word = n->kind == YAML_SCALAR ? n->text
			                   : config_text_in(n, "value", "");
			const char *equals = strchr(word, '=');
			const struct reference r = {
				.path = path, .source = pod->path,
				.inside = equals == NULL ? word : equals + 1,
				.required = s->all_pods && strstr(word,
				    CUSTOM_FILES_SCAN_ENCRYPTION_FLAG) == word,
			};

			if (custom_files_scan_to_host(&s->binds, r.inside,
			                              path) &&
			    is_configuration(s, word, path) &&
			    visit(s, &r, e) < 0)
				return -1;
		}
	return 0;
}

static int follow_volume(struct scanner *s, const struct reference *pod,
                         const struct yaml_node *volume, const char *inside,
                         struct err *e)
{
	const struct yaml_node *host = yaml_get(volume, "hostPath");
	char path[PATH_MAX];
	struct reference r = {
		.path = path, .inside = inside, .source = pod->path,
		.required = strcmp(config_text_in(host, "type", ""),
		                   "File") == 0,
	};

	normalize(config_text_in(host, "path", ""), path);
	if (visit(s, &r, e) < 0)
		return -1;
	r.inside = NULL;
	r.required = false;
	if (!is_config_directory(path))
		return 0;
	if (!s->all_pods)
		return visit_directory(s, &r, DEPTH_MAX, e);
	if (!is_excluded(s, path) && !strvec_has(&s->directories, path))
		strvec_add(&s->directories, "%s", path);
	return strvec_check(&s->directories, e);
}

static int follow_pod(struct scanner *s, const struct reference *pod,
                      const struct yaml_node *root, struct err *e)
{
	const struct yaml_node *spec = yaml_get(root, "spec"), *n;
	const char *inside;

	strvec_clear(&s->binds);
	for (n = yaml_first(spec, "volumes"); n != NULL; n = n->next)
		add_mounts(s, spec, n, &inside);
	for (n = yaml_first(spec, "containers"); n != NULL; n = n->next)
		if (follow_arguments(s, pod, n, e) < 0)
			return -1;
	for (n = yaml_first(spec, "volumes"); n != NULL; n = n->next) {
		inside = NULL;
		add_mounts(s, spec, n, &inside);
		if (inside != NULL && follow_volume(s, pod, n, inside, e) < 0)
			return -1;
	}
	return strvec_check(&s->binds, e);
}

static const char *live_name(const struct dirent *d)
{
	const char *name = str_skip_prefix(d->d_name, DISTRO_STOPPED);

	return name != NULL ? name : d->d_name;
}

static int by_live_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp(live_name(*a), live_name(*b));
}

/* Also visit the manifests that a restore has hidden, in the same order as if
 * they were in place. */
static int visit_all_pods(struct scanner *s, struct reference r, struct err *e)
{
	char path[PATH_MAX], live[PATH_MAX];
	struct dirent **names;
	int count, rc = 0;

	rooted_path(s->root, MANIFESTS, path);
	count = scandir(path, &names, NULL, by_live_name);
	if (count < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0
		       : err_sys(e, "cannot list '" MANIFESTS "'");
	r.path = path;
	for (int i = 0; i < count; i++) {
		const char *name = live_name(names[i]);

		(void)snprintf(path, sizeof(path), MANIFESTS "/%s", name);
		rooted_path(s->root, path, live);
		if (access(live, F_OK) < 0)
			(void)snprintf(path, sizeof(path), MANIFESTS "/%s",
			               names[i]->d_name);
		if (rc == 0 && name[0] != '.')
			rc = visit(s, &r, e);
		free(names[i]);
	}
	free(names);
	return rc;
}

static int scan_pods(struct scanner *s, struct err *e)
{
	const struct reference r = {
		.path = MANIFESTS, .source = "the kubelet",
		.kind = STATE_FILE_MANIFEST,
	};

	for (size_t i = 0; !s->all_pods && desired_components[i] != NULL; i++)
		strvec_add(&s->skip, MANIFESTS "/%s.yaml",
		           desired_components[i]);
	/* A former worker without Docker may still have its API proxy. */
	strvec_add(&s->skip, MANIFESTS "/lifeboat-nginx-proxy.yaml");
	if (s->all_pods)
		return visit_all_pods(s, r, e);
	return visit_directory(s, &r, 0, e);
}

/* ---- one file ---- */

static struct state_file_access access_of(const struct stat *st)
{
	return (struct state_file_access){
		st->st_mode & 0777, st->st_uid, st->st_gid,
	};
}

/* Does a directory above `path` keep other users out?  Destroys `path`. */
static bool is_private(char *path)
{
	struct stat st;
	char *slash;

	while ((slash = strrchr(path, '/')) != NULL && slash != path) {
		*slash = '\0';
		if (stat(path, &st) < 0 || (st.st_mode & S_IXOTH) == 0)
			return true;
	}
	return false;
}

/* Record the mode and owner of a file and of its directory. The directories
 * above are not restored, so if one of them keeps other users out, remove their
 * access here. Otherwise a restore would expose the file. */
static int read_access(char *path, char *target, const struct stat *st,
                       struct state_file *out)
{
	struct stat link, directory;

	if (lstat(path, &link) < 0)
		return -1;
	strrchr(path, '/')[1] = '\0';
	if (stat(path, &directory) < 0)
		return -1;
	out->access = access_of(st);
	out->directory = access_of(&directory);
	if (!is_private(target))
		return 0;
	if (S_ISLNK(link.st_mode))
		out->access.mode &= ~(unsigned)S_IRWXO;
	else
		out->directory.mode &= ~(unsigned)S_IRWXO;
	return 0;
}

/* Like rooted_path(), but do not follow a link in the last component. */
static void rooted_entry(const char *root, const char *path, char out[PATH_MAX])
{
	const char *name = strrchr(path, '/');
	char directory[PATH_MAX];

	str_copy_upto(directory, PATH_MAX, path, (size_t)(name - path));
	rooted_path(root, directory, out);
	(void)snprintf(out + strlen(out), PATH_MAX - strlen(out), "%s", name);
}

static size_t max_files(const struct scanner *s)
{
	return s->all_pods ? 4 * CUSTOM_FILES_SCAN_MAX : CUSTOM_FILES_SCAN_MAX;
}

/* Read the file into `text`.  Return why it cannot be saved, or NULL. */
static const char *load(struct scanner *s, const struct reference *r,
                        const struct stat *st,
                        struct custom_files_scan_item *item, struct buf *text)
{
	char path[PATH_MAX], target[PATH_MAX];
	struct err why = ERR_INIT;

	rooted_path(s->root, r->path, path);
	if (s->out->count == max_files(s))
		return s->all_pods
		       ? "and all further files exceed the limit of 1024 files"
		       : "and all further files exceed the limit of 256 files";
	if (st->st_size > STATE_CUSTOM_FILES_BYTES)
		return "is larger than 1 MiB";
	if (s->bytes + (size_t)st->st_size > CUSTOM_FILES_SCAN_TOTAL_BYTES)
		return "exceeds the limit of 4 MiB for all files of a node";
	if (realpath(path, target) == NULL ||
	    file_read(target, text, &why) < 0 ||
	    digest_of_hex(text->data, text->len, item->file.digest, &why) < 0)
		return "cannot be read";
	if (strlen(r->path) >= STATE_CUSTOM_FILES_PATH ||
	    strlen(target) >= STATE_CUSTOM_FILES_PATH)
		return "has a path of 200 bytes or more";
	(void)snprintf(item->target, sizeof(item->target), "%.199s", target);
	rooted_entry(s->root, r->path, path);
	if (read_access(path, target, st, &item->file) < 0) {
		item->target[0] = '\0';
		return "cannot be read";
	}
	s->bytes += text->len;
	return NULL;
}

/* Parse a file that may name others.  Return its problem, or NULL. */
static const char *parse(const struct scanner *s, const struct reference *r,
                         const struct buf *text,
                         struct custom_files_scan_item *item, struct yaml **out)
{
	bool manifest = r->kind == STATE_FILE_MANIFEST;
	struct err why = ERR_INIT;      /* never shown: it may quote a secret */

	if ((r->inside == NULL && !manifest) || text->len == 0)
		return NULL;
	if (yaml_parse_loose(out, r->path, text->data, text->len,
	                     &(struct yaml_notes){ .report = NULL }, &why) < 0)
		return manifest || str_has_suffix(r->path, ".yaml") ||
		       str_has_suffix(r->path, ".yml")
		       ? "is invalid YAML, so files that it names are not saved"
		       : NULL;
	if (!manifest || s->all_pods || !desired_is_component(config_text_in(
	    yaml_get(yaml_root(*out), "metadata"), "name", "")))
		return NULL;
	/* Do not save this file: on a new host, the kubelet would have two
	 * manifests for the same static pod. */
	item->target[0] = '\0';
	return "is a second manifest of a control plane component";
}

static int visit(struct scanner *s, const struct reference *r, struct err *e)
{
	struct custom_files_scan_item item = { .file.kind = r->kind };
	struct buf text = BUF_INIT(STATE_CUSTOM_FILES_BYTES);
	AUTO_YAML struct yaml *yaml = NULL;
	const char *problem;
	char path[PATH_MAX];
	struct stat st;

	if (s->out->count > max_files(s) ||
	    (!r->requested && is_excluded(s, r->path)) ||
	    custom_files_scan_find(s->out, r->path) != NULL)
		return 0;
	rooted_path(s->root, r->path, path);
	if (stat(path, &st) < 0) {
		item.missing = errno == ENOENT || errno == ENOTDIR;
		if (!r->required && (item.missing || errno == ELOOP))
			return 0;
		problem = item.missing ? "does not exist" : "cannot be read";
	} else if (!S_ISREG(st.st_mode)) {
		if (r->kind != STATE_FILE_ENCRYPTION)
			return 0;
		problem = "is not a regular file";
	} else {
		problem = load(s, r, &st, &item, &text);
	}
	if (problem == NULL)
		problem = parse(s, r, &text, &item, &yaml);
	file_wipe(&text);
	STR_COPY(item.file.path, r->path);
	STR_COPY(item.file.source, r->source);
	STR_COPY(item.problem, problem == NULL ? "" : problem);
	if (append(s->out, &item, e) < 0)
		return -1;
	if (problem != NULL || yaml == NULL)
		return 0;
	return r->kind == STATE_FILE_MANIFEST
	       ? follow_pod(s, r, yaml_root(yaml), e)
	       : follow(s, r, yaml_root(yaml), e);
}

/* ---- the request ---- */

static int scan_flag(struct scanner *s, const char *word, struct err *e)
{
	char flag[STATE_CUSTOM_FILES_PATH], path[PATH_MAX];
	size_t n = strcspn(word, "=");
	struct reference r = {
		.path = path, .inside = word + n + (word[n] == '='),
		.source = flag, .required = true,
	};

	(void)snprintf(flag, sizeof(flag), "%.*s", (int)n, word);
	if (strcmp(flag, CUSTOM_FILES_SCAN_ENCRYPTION_FLAG) == 0)
		r.kind = STATE_FILE_ENCRYPTION;
	return custom_files_scan_to_host(&s->binds, r.inside, path)
	               ? visit(s, &r, e)
	               : 0;
}

static int scan_mounts(struct scanner *s, struct err *e)
{
	struct kubeadm_patch_volume v;
	char path[PATH_MAX];
	const struct reference r = { .path = path, .source = "extra_binds" };

	for (size_t i = 0; i < s->binds.count; i++) {
		kubeadm_patch_volume(s->binds.list[i], &v);
		normalize(v.from, path);
		if (v.from[0] == '/' && visit(s, &r, e) < 0)
			return -1;
	}
	return 0;
}

static int scan_path(struct scanner *s, const char *path, struct err *e)
{
	const struct reference r = {
		.path = path, .source = "the request", .requested = true,
	};

	return visit(s, &r, e) < 0 ? -1 : visit_directory(s, &r, DEPTH_MAX, e);
}

static int scan_pod_directories(struct scanner *s, struct err *e)
{
	for (size_t i = 0; i < s->directories.count; i++) {
		const struct reference r = {
			.path = s->directories.list[i], .source = MANIFESTS,
		};

		if (visit_directory(s, &r, DEPTH_MAX, e) < 0)
			return -1;
	}
	return 0;
}

static int scan_word(struct scanner *s, const char *word, struct err *e)
{
	const char *value;

	if ((value = str_skip_prefix(word, CUSTOM_FILES_SCAN_FILE)) != NULL)
		return scan_flag(s, value, e);
	if (strcmp(word, CUSTOM_FILES_SCAN_MOUNTS) == 0)
		return scan_mounts(s, e);
	if ((value = str_skip_prefix(word, CUSTOM_FILES_SCAN_PATH)) != NULL)
		return scan_path(s, value, e);
	if (strcmp(word, CUSTOM_FILES_SCAN_POD_DIRECTORIES) == 0)
		return scan_pod_directories(s, e);
	s->all_pods = strcmp(word, CUSTOM_FILES_SCAN_ALL_PODS) == 0;
	if (s->all_pods || strcmp(word, CUSTOM_FILES_SCAN_PODS) == 0)
		return scan_pods(s, e);
	if ((value = str_skip_prefix(word, CUSTOM_FILES_SCAN_SKIP)) != NULL)
		strvec_add(&s->skip, "%s", value);
	else if ((value = str_skip_prefix(word,
	                                  CUSTOM_FILES_SCAN_BIND)) != NULL)
		strvec_add(&s->binds, "%s", value);
	else if (strcmp(word, CUSTOM_FILES_SCAN_CONTAINER) == 0)
		strvec_clear(&s->binds);
	else
		return err_set(e, ERR_USAGE, "invalid request '%.100s'", word);
	return strvec_check(&s->binds, e);
}

int custom_files_scan_run(const char *root, const char *const *request,
                          struct custom_files_scan *out, struct err *e)
{
	struct scanner s = { .root = root, .out = out };
	int rc = 0;

	/* A directory that cannot be listed must not hide the other files. */
	for (; *request != NULL && (rc == 0 || s.all_pods); request++)
		if (scan_word(&s, *request, e) < 0)
			rc = -1;
	if (rc == 0)
		rc = strvec_check(&s.skip, e);
	strvec_clear(&s.skip);
	strvec_clear(&s.binds);
	strvec_clear(&s.directories);
	return rc;
}
