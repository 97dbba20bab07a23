/* node_adapt.c - substitute a node's name and address in its text files. */
#include "cluster/rebuild/node_adapt.h"

#include "backup/source/location.h"
#include "db/distro/distro.h"
#include "util/base/str.h"

#define ETCD_MANIFEST DISTRO_MANIFESTS "etcd.yaml"
#define MEMBERS_FLAG "--initial-cluster="
#define STATE_FLAG "--initial-cluster-state="
#define FORCE_FLAG "--force-new-cluster"

/* ---- names and addresses ---- */

/* In these files, the node's address refers to the node itself.  In any other,
 * it may be one entry in a list of all nodes. */
static bool describes_own_node(const struct node_plan *p,
                               const struct node_tar_file *f)
{
	static const char *const paths[] = {
		(ETCD_MANIFEST), (DISTRO_MANIFESTS "kube-apiserver.yaml"),
		(DISTRO_MANIFESTS "kube-controller-manager.yaml"),
		(DISTRO_MANIFESTS "kube-scheduler.yaml"),
		(KUBEADM_DIR "kubeadm-config.yaml"), "/etc/default/kubelet",
		"/etc/sysconfig/kubelet", LOCATION_CONFIG, NULL,
	};

	for (size_t i = 0; paths[i] != NULL; i++)
		if (node_tar_find(&p->files, paths[i]) == f)
			return true;
	return str_has_prefix(f->path, NODE_PROFILE_KUBELET_DIR);
}

/* A name such as "master" also has other meanings, so it needs a context.
 * Existing tokens are valid only with their issuer and audience. */
static void map_own_node(const struct node_plan *p, struct word_map *m)
{
	static const char *const kept[] = {
		"--service-account-issuer=https://", "--api-audiences=https://",
		"--service-account-issuer=https://[",
		"--api-audiences=https://[", NULL,
	};
	static const char *const named[] = {
		"--name=", "--hostname-override=", "--hostname-override ",
		"https://", "http://", "node: ", "node: \"", "node: '", NULL,
	};
	const struct node_profile *old = &p->from->is;

	for (size_t i = 0; kept[i] != NULL; i++) {
		word_map_add(m, kept[i], old->address, old->address);
		word_map_add(m, kept[i], old->name, old->name);
		word_map_add(m, kept[i], old->endpoint.host,
		             old->endpoint.host);
	}
	for (size_t i = 0; named[i] != NULL; i++)
		word_map_add(m, named[i], old->name, p->name);
	word_map_add(m, "", old->address, p->address);
}

/* Return what the file has that may be wrong on this host, or NULL. */
static const char *find_leftover(const struct node_adapt *a,
                                 const struct node_plan *p,
                                 const struct node_tar_file *f)
{
	const struct node_profile *old = &p->from->is;

	if (describes_own_node(p, f) || str_has_prefix(f->data.data, "-----"))
		return NULL;
	if (p->is_copy && word_map_occurs(&f->data, old->address))
		return old->address;
	if (strcmp(old->name, p->name) != 0 &&
	    word_map_occurs(&f->data, old->name))
		return old->name;
	if (a->endpoint != NULL &&
	    strcmp(a->endpoint->host, old->endpoint.host) != 0 &&
	    word_map_occurs(&f->data, old->endpoint.host))
		return old->endpoint.host;
	return NULL;
}

/* ---- static pods that would be harmful on the new host ---- */

/* The kubelet would run a copy such as etcd.yaml.bak before etcd has data.  It
 * ignores a file that it cannot parse. */
static bool is_stray_copy(const struct node_tar *files, const char *path,
                          const char *file_name)
{
	struct err ignored = ERR_INIT;
	AUTO_YAML struct yaml *manifest = NULL;

	return node_profile_yaml(&manifest, files, path, &ignored) == 0 &&
	       node_inspect_stray_pod(manifest, file_name) != NULL;
}

static const char *why_disabled(const struct node_plan *p, const char *path,
                                const char *name)
{
	if (name == NULL)
		return NULL;
	if (is_stray_copy(&p->files, path, name))
		return "it duplicates one of kubeadm's manifests";
	if (p->is_copy &&
	    word_map_occurs(node_profile_text(&p->files, path), "keepalived"))
		return "keepalived needs its own priority and addresses on "
		       "this host; set them, and remove the dot";
	return NULL;
}

/* Hide the manifests that must not start. */
static int exclude_pods(const struct node_adapt *a,
                        struct node_plan *p, struct err *e)
{
	const struct node_tar *saved = &p->from->files;
	char hidden[NODE_TAR_PATH];

	for (size_t i = 0; i < saved->count; i++) {
		const struct node_tar_file *f = &saved->list[i];
		const char *name = node_profile_manifest_name(saved, f);
		const char *reason = why_disabled(p, f->path, name);
		const struct buf *text = node_profile_text(&p->files, f->path);

		if (reason == NULL)
			continue;
		(void)snprintf(hidden, sizeof(hidden), DISTRO_MANIFESTS ".%s",
		               name);
		reporter_warn(a->events, p->host, "%s is disabled as '%s', "
		              "because %s", name, hidden, reason);
		if (node_tar_put(&p->files, hidden, 0600, text->data, text->len,
		                 e) < 0)
			return -1;
		node_tar_remove(&p->files, f->path);
	}
	return 0;
}

/* ---- the kubelet ---- */

static bool is_own_address(const struct node_plan *p, const char *address)
{
	return strcmp(address, p->from->is.address) == 0 ||
	       str_list_has("0.0.0.0 ::", " ", address) ||
	       node_plan_is_host(p, address);
}

static void map_node_ip(const struct node_adapt *a, const struct node_plan *p,
                        const char *all, struct word_map *m)
{
	char address[NODE_PROFILE_ADDRESS];
	const char *at = all, *item;
	size_t len;

	while (at != NULL && str_list_next(&at, ",", &item, &len)) {
		str_copy_upto(address, sizeof(address), item, len);
		if (is_own_address(p, address))
			continue;
		reporter_warn(a->events, p->host, "the kubelet gets "
		              "--node-ip=%s, because the host lacks %s",
		              p->address, address);
		word_map_add(m, "--node-ip=", all, p->address);
		word_map_add(m, "--node-ip ", all, p->address);
		return;
	}
}

/* A Node's provider ID cannot change, and a cloud controller deletes the Node
 * when that instance is gone. */
static void map_provider_id(const struct node_adapt *a,
                            const struct node_plan *p, const char *id,
                            struct word_map *m)
{
	if (id == NULL || id[0] == '\0' || p->in_place)
		return;
	if (strcmp(p->name, p->from->is.name) == 0) {
		reporter_warn(a->events, p->host, "the node keeps the provider "
		              "ID %.200s; give another instance a new host "
		              "name", id);
		return;
	}
	reporter_warn(a->events, p->host, "the kubelet gets no provider ID, "
	              "because %.200s is another host's", id);
	word_map_add(m, "--provider-id ", id, "''");
	word_map_add(m, "", id, "");
}

/* Add substitutions for the kubelet settings that identify another host. */
static int exclude_identity(const struct node_adapt *a,
                            const struct node_plan *p,
                            struct word_map *m, struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	AUTO_YAML struct yaml *config = NULL;

	if (node_profile_yaml(&config, &p->files, NODE_INSPECT_KUBELET_CONFIG,
	                      e) < 0)
		return -1;
	node_inspect_kubelet_flags(&l, &p->files);
	map_node_ip(a, p, launch_flag(&l, "node-ip"), m);
	map_provider_id(a, p, launch_flag(&l, "provider-id"), m);
	map_provider_id(a, p,
	                config_text_in(yaml_root(config), "providerID", ""), m);
	return launch_check(&l, e);
}

/* ---- all files ---- */

static int substitute(const struct node_adapt *a, struct node_plan *p,
                      struct err *e)
{
	AUTO(word_map_clear) struct word_map own = { STRVEC_INIT };
	int rc = exclude_identity(a, p, &own, e);

	map_own_node(p, &own);
	word_map_add_all(&own, &a->moved);
	for (size_t i = 0; rc >= 0 && i < p->files.count; i++) {
		struct node_tar_file *f = &p->files.list[i];
		const bool is_own = describes_own_node(p, f);
		const char *left;

		if (f->type != NODE_TAR_FILE || f->data.len == 0 ||
		    node_adapt_kubeconfigs_has(p, f))
			continue;
		rc = word_map_apply(is_own ? &own : &a->moved, &f->data, e);
		if (rc == 1 && !is_own)
			reporter_change(a->events, p->host, f->path,
			                "gets the new addresses");
		left = find_leftover(a, p, f);
		if (left != NULL)
			reporter_warn(a->events, p->host, "review '%.200s' "
			              "afterwards: it contains %.100s", f->path,
			              left);
	}
	return rc < 0 ? -1 : 0;
}

int node_adapt_peers(const struct node_adapt *a, struct node_plan *p,
                     struct err *e)
{
	AUTO(word_map_clear) struct word_map m = { STRVEC_INIT };
	int rc = node_tar_copy(&p->files, &p->from->files, e);

	map_own_node(p, &m);
	word_map_add_all(&m, &a->moved);
	for (size_t i = 0; rc >= 0 && i < p->files.count; i++) {
		struct node_tar_file *f = &p->files.list[i];

		if (f->type != NODE_TAR_FILE ||
		    f == node_tar_find(&p->files, ETCD_MANIFEST))
			continue;
		rc = word_map_apply(&m, &f->data, e);
		if (rc == 1)
			reporter_change(a->events, p->host, f->path,
			                "gets the new addresses");
	}
	return rc < 0 ? -1 : 0;
}

/* ---- etcd's members ---- */

/* Append what separates two items of the YAML list that has MEMBERS_FLAG: the
 * quotes, and a comma or a new line with a dash. */
static void put_separator(const struct buf *manifest, struct buf *out)
{
	for (const char *at = manifest->data;
	     (at = strstr(at, MEMBERS_FLAG)) != NULL; at++) {
		const char *line = at;
		int quotes;

		while (line > manifest->data && line[-1] != '\n')
			line--;
		if (at == line || memchr(line, '#', (size_t)(at - line)))
			continue;
		quotes = at[-1] == '"' || at[-1] == '\'';
		buf_printf(out, "%.*s", quotes, at - 1);
		if (line[strspn(line, " ")] == '-' &&
		    line + strspn(line, " -\"'") > at)
			buf_printf(out, "\n%.*s", (int)(at - line), line);
		else
			buf_printf(out, ", %.*s", quotes, at - 1);
		return;
	}
}

static int check_members(const struct node_plan *p, const char *members,
                         struct err *e)
{
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;
	int rc = node_inspect_pod(&p->files, "etcd", &l, e) < 0 ? -1 : 0;

	if (rc == 0 &&
	    (strcmp(launch_setting(&l, "name"), p->name) != 0 ||
	     strcmp(launch_setting(&l, "initial-cluster"), members) != 0 ||
	     strcmp(launch_setting(&l, "initial-cluster-state"),
	            "existing") != 0))
		rc = err_set(e, ERR_REFUSED, "cannot edit etcd.yaml: it must "
		             "have --name= and " MEMBERS_FLAG " as separate "
		             "arguments");
	return rc;
}

/* With the state "existing", as after `kubeadm join`, a member without data
 * never starts an empty cluster. */
int node_adapt_members(struct node_plan *p, const char *members, struct err *e)
{
	struct node_tar_file *f = node_profile_file(&p->files, ETCD_MANIFEST);
	AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_TEXT);
	AUTO(word_map_clear) struct word_map m = { STRVEC_INIT };
	AUTO(launch_clear) struct launch l = LAUNCH_INIT;

	if (node_inspect_pod(&p->files, "etcd", &l, e) < 0)
		return -1;
	buf_puts(&value, members);
	if (launch_setting(&l, "initial-cluster-state")[0] == '\0') {
		put_separator(&f->data, &value);
		buf_puts(&value, STATE_FLAG "existing");
	}
	if (buf_check(&value, e) < 0)
		return -1;
	word_map_add(&m, MEMBERS_FLAG, launch_setting(&l, "initial-cluster"),
	             value.data);
	word_map_add(&m, STATE_FLAG, "new", "existing");
	/* An attempt to repair the lost cluster may have left this flag. */
	word_map_add(&m, FORCE_FLAG, "=true", "=false");
	if (strvec_has(&l.args, FORCE_FLAG))
		word_map_add(&m, "", FORCE_FLAG, FORCE_FLAG "=false");
	if (word_map_apply(&m, &f->data, e) < 0)
		return -1;
	return check_members(p, members, e);
}

/* ---- all steps ---- */

static int set_keys(const struct node_adapt *a, struct node_plan *p,
                    struct err *e)
{
	const char *path = p->from->is.encryption;
	const struct buf *keys;

	if (a->keys == NULL || a->keys->is.encryption[0] == '\0')
		return 0;
	keys = node_profile_text(&a->keys->files, a->keys->is.encryption);
	return node_tar_put(&p->files, path, 0600, keys->data, keys->len, e);
}

int node_adapt_run(const struct node_adapt *a, struct node_plan *p,
                   struct err *e)
{
	node_tar_clear(&p->files);
	if (node_tar_copy(&p->files, &p->from->files, e) < 0 ||
	    exclude_pods(a, p, e) < 0 ||
	    substitute(a, p, e) < 0 || set_keys(a, p, e) < 0 ||
	    node_adapt_members(p, a->members != NULL ? a->members : p->name,
	                       e) < 0 || node_adapt_certs(a, p, e) < 0 ||
	    node_adapt_kubeconfigs(a, p, e) < 0)
		return err_wrap(e, "the files of %.64s", p->from->is.name);
	return 0;
}
