/* unmanaged_pod.c - stop and start a static pod by renaming its manifest. */
#include "agent/node/unmanaged_pod.h"

#include <glob.h>

#include "agent/node/static_pod.h"
#include "agent/system/systemd.h"
#include "cluster/config/config.h"
#include "cluster/config/yaml_json.h"
#include "db/distro/distro.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

#define TEMPORARY "# Written by 'lifeboat member replace'.  The original is " \
	DISTRO_STOPPED "etcd.yaml.\n"

struct paths {
	char live[128], stopped[128];
};

static struct paths paths_of(const char *name)
{
	struct paths p;

	(void)snprintf(p.live, sizeof(p.live), DISTRO_MANIFESTS "%.40s.yaml",
	               name);
	(void)snprintf(p.stopped, sizeof(p.stopped),
	               DISTRO_MANIFESTS DISTRO_STOPPED "%.40s.yaml", name);
	return p;
}

/* ---- manifests ---- */

bool unmanaged_pod_is_stopped(const char *name)
{
	return host_ns_has(paths_of(name).stopped);
}

bool unmanaged_pod_manifest(const char *name, char out[PATH_MAX])
{
	const struct paths p = paths_of(name);

	(void)snprintf(out, PATH_MAX, "%s",
	               host_ns_has(p.stopped) ? p.stopped : p.live);
	return host_ns_has(out);
}

/* An unreadable file counts as the user's, so it is never removed. */
static bool is_temporary(const char *path)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct err ignored = ERR_INIT;

	return file_read(path, &text, &ignored) == 0 && text.len > 0 &&
	       str_has_prefix(text.data, TEMPORARY);
}

static int check_one_copy(const struct paths *p, struct err *e)
{
	if (!host_ns_has(p->stopped) || !host_ns_has(p->live) ||
	    is_temporary(p->live))
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%s' was created while Lifeboat kept "
	              "the original as '%s'", p->live, p->stopped);
	return err_hint(e, "move one of them out of that directory");
}

/* The kubelet also ignores a file that it cannot parse. */
static int check_file(const char *path, struct err *e)
{
	const struct yaml_notes quiet = { .report = NULL };
	struct err ignored = ERR_INIT;
	AUTO_YAML struct yaml *manifest = NULL;
	const char *name;

	if (yaml_read_loose(&manifest, path, &quiet, &ignored) < 0)
		return 0;
	name = node_inspect_stray_pod(manifest, strrchr(path, '/') + 1);
	if (name == NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "'%.200s' defines %s, so the kubelet "
	              "would keep running it without %s.yaml", path, name,
	              name);
	return err_hint(e, "move that file out of the directory");
}

int unmanaged_pod_check_unique(struct err *e)
{
	glob_t all;
	int found = glob(DISTRO_MANIFESTS "*", 0, NULL, &all), rc = 0;

	if (found != 0 && found != GLOB_NOMATCH)
		rc = err_set(e, ERR_SYS, "cannot list '" DISTRO_MANIFESTS "'");
	for (size_t i = 0; rc == 0 && found == 0 && i < all.gl_pathc; i++)
		rc = check_file(all.gl_pathv[i], e);
	globfree(&all);
	for (size_t i = 0; rc == 0 && node_inspect_pods[i] != NULL; i++) {
		const struct paths p = paths_of(node_inspect_pods[i]);

		rc = check_one_copy(&p, e);
	}
	return rc;
}

/* ---- stopping and starting ---- */

/* A restart also ends the delay of a kubelet that has failed. */
int unmanaged_pod_start_kubelet(struct err *e)
{
	return systemd_is_active("kubelet") ? 0
	       : SYSTEMCTL(e, "restart", "kubelet");
}

/* If both manifests exist, check_one_copy() ensures that the live one is
 * Lifeboat's temporary copy. No other is deleted here, or replaced at the
 * start. */
int unmanaged_pod_stop(const char *name, unsigned grace_s, struct err *e)
{
	const struct paths p = paths_of(name);

	if (check_one_copy(&p, e) < 0 ||
	    host_ns_move(p.live, host_ns_has(p.stopped) ? NULL : p.stopped,
	                 e) < 0)
		return -1;
	return static_pod_halt(name, grace_s, unmanaged_pod_start_kubelet, e);
}

int unmanaged_pod_start(const char *name, struct err *e)
{
	const struct paths p = paths_of(name);

	if (check_one_copy(&p, e) < 0 || host_ns_move(p.stopped, p.live, e) < 0)
		return -1;
	return unmanaged_pod_start_kubelet(e);
}

/* ---- joining ---- */

struct join {
	const struct yaml_node *words;  /* the list that gets the flags */
	const char *members;
};

/* etcd exits if a flag is also set in its environment. */
static bool is_replaced_variable(const struct yaml_node *n)
{
	static const char *const names[] = {
		"ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE", NULL,
	};

	return n->kind == YAML_MAP &&
	       str_is_one_of(config_text_in(n, "name", ""), names);
}

/* The last value of a flag applies, so the old ones can stay. */
static void put_node(struct jsonout *o, const struct yaml_node *n,
                     const struct join *j)
{
	if (n->kind == YAML_SCALAR) {
		yaml_json_put(o, n->key, n);
		return;
	}
	if (n->kind == YAML_LIST)
		jsonout_list(o, n->key);
	else
		jsonout_object(o, n->key);
	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		if (!is_replaced_variable(i))
			put_node(o, i, j);
	if (n == j->words) {
		jsonout_fmt(o, NULL, "--initial-cluster=%s", j->members);
		jsonout_str(o, NULL, "--initial-cluster-state=existing");
	}
	jsonout_end(o);
}

static bool has_config_file(const struct yaml_node *list)
{
	for (const struct yaml_node *n = list != NULL ? list->first : NULL;
	     n != NULL; n = n->next) {
		if (n->kind == YAML_SCALAR &&
		    strstr(n->text, "-config-file") != NULL)
			return true;
		if (n->kind == YAML_MAP &&
		    strcmp(config_text_in(n, "name", ""),
		           "ETCD_CONFIG_FILE") == 0)
			return true;
	}
	return false;
}

/* Return the list to which etcd's flags can be appended, or NULL. */
static const struct yaml_node *find_words(const struct yaml *manifest)
{
	const struct yaml_node *container =
		yaml_first(yaml_get(yaml_root(manifest), "spec"), "containers");
	const struct yaml_node *command = yaml_get(container, "command");
	const struct yaml_node *args = yaml_get(container, "args");
	const char *program;

	if (command == NULL || command->first == NULL ||
	    command->first->kind != YAML_SCALAR || has_config_file(command) ||
	    has_config_file(args) ||
	    has_config_file(yaml_get(container, "env")))
		return NULL;
	program = command->first->text;
	if (strcmp(program, "etcd") != 0 && !str_has_suffix(program, "/etcd"))
		return NULL;
	return args != NULL && args->kind == YAML_LIST ? args : command;
}

int unmanaged_pod_join(const char *members, struct err *e)
{
	const struct yaml_notes quiet = { .report = NULL };
	const struct paths p = paths_of("etcd");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct join j = { .members = members };
	AUTO_YAML struct yaml *manifest = NULL;
	char path[PATH_MAX];

	if (!unmanaged_pod_manifest("etcd", path) ||
	    (members != NULL && (!host_ns_has(p.stopped) ||
	                         host_ns_has(p.live))))
		return err_set(e, ERR_REFUSED, "etcd has no stopped manifest");
	if (yaml_read_loose(&manifest, path, &quiet, e) < 0)
		return -1;
	j.words = find_words(manifest);
	if (j.words == NULL)
		return err_set(e, ERR_REFUSED, "'%.200s' starts etcd through a "
		               "script or with --config-file, so Lifeboat "
		               "cannot add the flags for joining", path);
	if (members == NULL)
		return 0;
	buf_puts(&text, TEMPORARY);
	put_node(&o, yaml_root(manifest), &j);
	if (buf_check(&text, e) < 0 ||
	    atomic_file_save(p.live, &text, 0600, true, e) < 0)
		return -1;
	return unmanaged_pod_start_kubelet(e);
}
