/* file_sync.c - write a node's files to its host. */
#include "cluster/session/file_sync.h"

#include "cluster/certs/encryption_rotate.h"
#include "cluster/certs/pki.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/desired_builder.h"
#include "cluster/session/custom_files.h"
#include "util/files/file.h"
#include "util/pack/tarball.h"

#define SECRETS "services.kube-api.secrets_encryption_config."

static void set_owner(const char *owner, struct tar_entry *p)
{
	char *colon;

	if (owner[0] == '\0')
		return;
	p->uid = (uid_t)strtoul(owner, &colon, 10);
	p->gid = (gid_t)strtoul(colon + (*colon == ':'), NULL, 10);
}

/* `out` has an entry for each of `files`. */
static int build_file_list(const struct file_sync *in,
                           const struct node_files *files,
                           struct file_sync_file *out, struct err *e)
{
	for (size_t i = 0; i < files->count; i++) {
		const struct node_files_entry *f = &files->list[i];
		struct file_sync_file *w = &out[i];

		w->text = file_contents_of(&in->session->contents, f);
		if (w->text == NULL)
			return err_set(e, ERR_MISSING, "the cluster state has "
			               "no '%s', which '%s' requires",
			               f->name, f->path);
		w->inside = f->path;
		(void)snprintf(w->path, sizeof(w->path), "%.150s%s",
		               config_prefix(&in->session->c), f->path);
		w->part.mode = f->secret ? 0600 : 0644;
		set_owner(f->owner, &w->part);
	}
	return 0;
}

/* ---- reading the host's files ---- */

/* In the archive of a directory, names include that directory
 * ("kubernetes/ssl/x.pem"); that of a single file has only the base name. */
static bool has_tar_name(const struct file_sync_file *w, const char *name)
{
	return strcmp(strncmp(w->inside, "/etc/", 5) == 0 ? w->inside + 5
	              : strrchr(w->inside, '/') + 1, name) == 0;
}

static int compare(struct tarball_in *t, const struct tar_entry *p,
                   struct file_sync_file *w, struct err *e)
{
	const char *want = w->text->data;
	size_t at = 0, len;
	const void *data;
	bool same = p->size == w->text->len && p->uid == w->part.uid &&
	            p->gid == w->part.gid && p->mode == w->part.mode;
	int rc;

	while ((rc = tarball_in_read(t, &data, &len, e)) == 0 && len > 0) {
		same = same && memcmp(want + at, data, len) == 0;
		at += len;
	}
	w->there = same;
	return rc;
}

static int read_tar(struct file_sync_file *list, size_t n,
                    const struct buf *tar, struct err *e)
{
	struct memtar_block unread = { tar->data, tar->len };
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry p;
	bool found = true;
	int rc = tarball_in_stream(&t, memtar_pull, &unread, e);

	while (rc == 0 && (rc = tarball_in_next(t, &p, &found, e)) == 0 &&
	       found)
		for (size_t i = 0; i < n; i++)
			if (has_tar_name(&list[i], p.name)) {
				rc = compare(t, &p, &list[i], e);
				break;
			}
	return rc;
}

/* Read a host file or directory through a container that mounts it. */
static int fetch(struct fleet_host *h, const char *path, struct buf *tar,
                 struct err *e)
{
	static const char *const containers[] = {
		"kubelet", "etcd", DESIRED_BALANCER,
	};
	const struct stream_sink to = { .write = buf_collect, .arg = tar };
	char there[400];
	int rc = -1;

	/* With kubeadm, read through the agent: the host may have no container
	 * that mounts the path, or only ones that mount the old files. */
	(void)snprintf(there, sizeof(there), AGENT_ROOT "%s", path);
	if (engine_traits(h->engine)->is_native)
		return h->transport->read(h, NULL, there, &to, e);
	for (int i = 0; i < 3 && rc < 0; i++) {
		buf_clear(tar);
		rc = h->transport->read(h, containers[i], path, &to, e);
		if (rc < 0 && e->kind != ERR_MISSING)
			break;
	}
	return rc;
}

/* Append the content of the only file of `tar`. */
static int extract_file(const struct buf *tar, struct buf *out, struct err *e)
{
	struct memtar_block unread = { tar->data, tar->len };
	bool found;

	if (tarball_read_one(memtar_pull, &unread, buf_collect, out, &found,
	                     e) < 0)
		return -1;
	return buf_check(out, e);
}

int file_sync_read(struct fleet_host *h, const char *inside, struct buf *out,
                   struct err *e)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);

	if (fetch(h, inside, &tar, e) < 0)
		return -1;
	return extract_file(&tar, out, e);
}

int file_sync_read_host(struct fleet_host *h, const char *prefix,
                        const char *inside, struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);
	const struct stream_sink to = { .write = buf_collect, .arg = &tar };
	char path[400];

	(void)snprintf(path, sizeof(path), AGENT_ROOT "%.150s%.200s", prefix,
	               inside);
	if (h->transport->read(h, NULL, path, &to, e) < 0)
		return -1;
	return extract_file(&tar, out, e);
}

/* Compare the host's files below `path`. If the host has no container to read
 * them through, they all count as missing. */
static int compare_path(struct fleet_host *h, struct file_sync_file *list,
                        size_t n, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);

	if (fetch(h, path, &tar, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return read_tar(list, n, &tar, e);
}

int file_sync_compare(struct fleet_host *h, struct file_sync_file *list,
                      size_t n, struct err *e)
{
	int rc = compare_path(h, list, n, "/etc/kubernetes", e);

	for (size_t i = 0; rc == 0 && i < n; i++)
		if (strncmp(list[i].inside, "/etc/", 5) != 0)
			rc = compare_path(h, list, n, list[i].path, e);
	return rc;
}

/* ---- sending ---- */

/* Sets *out_changed if any file on the host differed. */
static int send(struct fleet_host *h, const struct file_sync_file *list,
                size_t n, bool plugins, bool *out_changed, struct err *e)
{
	AUTO(memtar_clear) struct memtar p = MEMTAR_INIT;
	/* The CNI plugins are in our image, at /cni. */
	struct agent o = AGENT_CALL("install", plugins ? "/cni" : NULL);
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	char name[400];
	int rc;

	for (size_t i = 0; i < n; i++) {
		const struct file_sync_file *w = &list[i];

		(void)snprintf(name, sizeof(name), "stage%s", w->path);
		if (!w->there && memtar_add(&p, name, &w->part, w->text->data,
		                            w->text->len, e) < 0)
			return -1;
	}
	if (memtar_finish(&p, e) < 0)
		return -1;
	o.more = (const char *const[]){ "/stage", AGENT_ROOT, NULL };
	o.files = &p;
	rc = agent_run(h, &o, &output, e);
	*out_changed = output.len > 0;
	return rc;
}

static void report(const struct fleet_host *h, struct file_sync *in)
{
	(void)__atomic_add_fetch(&in->changed, 1, __ATOMIC_RELAXED);
	reporter_change(&in->session->events, h->node->address, "files",
	                "writing");
}

int file_sync_files(struct fleet_host *h, struct file_sync *in,
                    struct file_sync_file *list, size_t n, struct err *e)
{
	bool all_there = true, changed = false;
	int rc;

	/* Let the agent compare the files on the host. Downloading the
	 * directory could be slow, because kubeadm may keep full copies of the
	 * etcd data in it. */
	if (engine_traits(h->engine)->is_native) {
		rc = send(h, list, n, in->plugins, &changed, e);
		if (changed)
			report(h, in);
		return rc;
	}
	if (file_sync_compare(h, list, n, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++)
		all_there = all_there && list[i].there;
	if (all_there)
		return 0;
	report(h, in);
	return send(h, list, n, in->plugins, &changed, e);
}

/* List the files that the host should have. */
static int plan(const struct session *session, const struct fleet_host *h,
                struct node_files *out, struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };

	if (desired_node(&session->c, &session->k, h->number, &d, e) < 0)
		return -1;
	return node_files_list(&session->c, &session->k, h->number, &d, out, e);
}

int file_sync_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct file_sync *in = arg;
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	AUTO_FREE struct file_sync_file *list = NULL;
	bool restored = false;
	int rc;

	if (plan(in->session, h, &files, e) < 0 ||
	    file_contents_fill(&in->session->contents, &files, e) < 0)
		return -1;
	list = calloc(files.count + 1, sizeof(*list));
	if (list == NULL)
		return err_nomem(e);
	if (build_file_list(in, &files, list, e) < 0 ||
	    file_sync_files(h, in, list, files.count, e) < 0)
		return -1;
	rc = custom_files_restore(h, in->session, &restored, e);
	(void)__atomic_add_fetch(&in->changed, restored, __ATOMIC_RELAXED);
	return rc;
}

/* ---- removing ---- */

/* Append the paths of the files that `is_unused` selects from `tar`, an archive
 * of a directory in /etc/kubernetes. */
static int find_unused(const struct session *session,
                       const struct node_files *files,
                       bool (*is_unused)(const struct node_files *f,
                                       const char *path),
                       const struct buf *tar, struct strvec *out, struct err *e)
{
	struct memtar_block unread = { tar->data, tar->len };
	AUTO_TARBALL struct tarball_in *t = NULL;
	char path[1100];
	struct tar_entry p;
	bool found = true;
	int rc = tarball_in_stream(&t, memtar_pull, &unread, e);

	while (rc == 0 && (rc = tarball_in_next(t, &p, &found, e)) == 0 &&
	       found) {
		(void)snprintf(path, sizeof(path), "/etc/kubernetes/%s",
		               p.name);
		if (is_unused(files, path))
			strvec_add(out, "%s%s", config_prefix(&session->c),
			           path);
	}
	return rc == 0 ? strvec_check(out, e) : -1;
}

int file_sync_find_rkes(struct fleet_host *h, const struct session *session,
                        struct strvec *out, struct err *e)
{
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;

	if (fetch(h, "/etc/kubernetes/ssl", &tar, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (plan(session, h, &files, e) < 0)
		return -1;
	return find_unused(session, &files, node_files_stale_rke, &tar, out, e);
}

#define CA_KEY DESIRED_SSL PKI_CA "-key.pem"

/* RKE puts the CA key on every control plane node, although it is rarely needed
 * there. It may be deleted only if the state has it. */
static int find_ca_key(struct fleet_host *h, const struct session *session,
                       const struct node_files *files, bool *out,
                       struct err *e)
{
	static const char *const key[] = { CA_KEY };
	const struct cert_pair *ca = state_get(&session->state, PKI_CA);
	bool kubelet = false;
	int found = -1;

	if (ca != NULL && ca->key.len > 0 && !node_files_have(files, CA_KEY) &&
	    (h->services->has(h, "kubelet", &kubelet, e) < 0 ||
	     (kubelet &&
	      h->transport->find(h, "kubelet", key, 1, &found, e) < 0)))
		return -1;
	*out = found == 0;
	return 0;
}

int file_sync_has_ca_key(struct fleet_host *h, const struct session *session,
                         bool *out, struct err *e)
{
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;

	if (plan(session, h, &files, e) < 0)
		return -1;
	return find_ca_key(h, session, &files, out, e);
}

/* This deletes only files that Lifeboat can write again from the state and
 * cluster.yml. */
int file_sync_sweep(struct fleet_host *h, void *arg, struct err *e)
{
	const struct session *session = arg;
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	bool ours = fetch(h, "/etc/kubernetes/lifeboat", &tar, e) == 0;
	bool key = false;

	if (!ours && e->kind != ERR_MISSING)
		return -1;
	if (plan(session, h, &files, e) < 0)
		return -1;
	if (ours &&
	    find_unused(session, &files, node_files_stale, &tar, &args, e) < 0)
		return -1;
	if (find_ca_key(h, session, &files, &key, e) < 0)
		return -1;
	if (key)
		strvec_add(&args, "%s" CA_KEY, config_prefix(&session->c));
	if (args.count == 0)
		return strvec_check(&args, e);
	reporter_change(&session->events, h->node->address, "files",
	                "removing unused files");
	return agent_clean(h, &args, e);
}

static int check_keys(struct fleet_host *h, void *arg, struct err *e)
{
	const struct session *session = arg;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	bool has_api = false;
	int rc = component_has(h, "kube-apiserver", &has_api, e);

	if (rc < 0 || !has_api)
		return rc;
	if (file_sync_read(h, DESIRED_SSL "encryption.yaml", &text, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (!encryption_rotate_drops(&text, &session->state.encryption))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s has a Secrets encryption key that "
	              "the cluster state lacks, and Secrets could become "
	              "unreadable without it", h->node->address);
	return err_hint(e, "use the current state file, or move this one aside "
	                "and run 'lifeboat cert recover'; keys from "
	                "'custom_config' must stay in cluster.yml");
}

int file_sync_check_secrets_keys(struct session *session, struct err *e)
{
	if (!config_bool(&session->c, SECRETS "enabled") ||
	    config_find(&session->c, SECRETS "custom_config") != NULL)
		return 0;
	return fleet_all(&session->fleet, CONFIG_CONTROL, check_keys, session,
	                 e);
}
