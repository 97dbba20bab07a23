/* custom_files.c - collect the custom files (certs/state_custom_files.h) of
 * control plane and etcd nodes, and restore them. */
#include "cluster/session/custom_files.h"

#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/custom_files_plan.h"
#include "cluster/session/file_sync.h"

/* What is known about the custom files of one node. */
struct host_files {
	bool live;                      /* the node has its components */
	struct custom_files_plan_request request;
	struct state_fileset saved;
	struct custom_files_scan found;
};

static void close_node(struct host_files *n)
{
	strvec_clear(&n->request.words);
	state_custom_files_clear_set(&n->saved);
	custom_files_scan_clear(&n->found);
}

/* The host is not contacted if there is nothing to look for or to restore. */
static int open_node(struct host_files *n, struct fleet_host *h,
                     const struct session *session, struct err *e)
{
	const struct state_custom_files *all = &session->state.files;

	if (custom_files_plan_request(&session->c, &session->k, h->number,
	                              &n->request, e) < 0)
		return -1;
	if (n->request.words.count == 0 &&
	    state_custom_files_source(all, h->node) == NULL)
		return 0;
	if (component_has(h, (h->node->roles & CONFIG_CONTROL) != 0
	                  ? "kube-apiserver" : "etcd", &n->live, e) < 0)
		return -1;
	return state_custom_files_select(all, h->node, !n->live, &n->saved, e);
}

/* Run "lifeboat-onhost custom VERB WORDS...". */
static int run(struct fleet_host *h, const char *verb,
               const struct strvec *words, const struct memtar *files,
               struct json **out, struct err *e)
{
	struct agent o = AGENT_CALL("custom", verb);

	if (strvec_check(words, e) < 0)
		return -1;
	o.more = (const char *const *)words->list;
	o.files = files;
	return agent_ask(h, &o, out, e);
}

static int scan(struct host_files *n, struct fleet_host *h,
                const struct session *session, struct err *e)
{
	struct agent_bundle image = session->own;  /* borrowed */
	AUTO_JSON struct json *list = NULL;

	custom_files_scan_clear(&n->found);
	if (n->request.words.count == 0)
		return 0;
	/* Hosts of a kubeadm cluster got the image when they were connected. */
	if (!engine_traits(h->engine)->is_native &&
	    agent_bundle_send(h, &image, e) < 0)
		return -1;
	if (run(h, "scan", &n->request.words, NULL, &list, e) < 0)
		return -1;
	return custom_files_scan_read(&n->found, list, e);
}

static int warn_about_problems(const struct host_files *n,
                               const struct fleet_host *h,
                               const struct session *session, struct err *e)
{
	AUTO(strvec_clear) struct strvec lines = STRVEC_INIT;
	int rc = custom_files_plan_problems(&n->saved, &n->found, &lines, e);

	for (size_t i = 0; i < lines.count; i++)
		reporter_warn(&session->events, h->node->address, "%s",
		              lines.list[i]);
	return rc == 0 ? 0 : err_wrap(e, "%s", h->node->address);
}

static void compare(const struct host_files *n, const struct fleet_host *h,
                    const struct session *session, struct strvec *out)
{
	custom_files_plan_compare(
		&n->saved,
		state_custom_files_own(&session->state.files, h->node) != NULL,
		&n->found, out);
}

int custom_files_check(struct fleet_host *h, const struct session *session,
                       struct strvec *outdated, struct strvec *problems,
                       struct err *e)
{
	AUTO(close_node) struct host_files n = { .live = false };
	struct err why = ERR_INIT;

	if (open_node(&n, h, session, e) < 0)
		return -1;
	if (n.live) {
		if (scan(&n, h, session, e) < 0)
			return -1;
		compare(&n, h, session, outdated);
		if (strvec_check(outdated, e) < 0)
			return -1;
	}
	if (problems == NULL)
		return 0;
	/* The problem that would make `up` fail is listed last. */
	if (custom_files_plan_problems(&n.saved, &n.found, problems, &why) < 0)
		strvec_add(problems, "%s", ERR_BRIEF(&why));
	return strvec_check(problems, e);
}

/* ---- collecting ---- */

struct collection {
	const struct session *session;
	struct state_fileset *sets;     /* indexed by node number */
	size_t differences;
};

static int read_file(void *arg, const char *target, struct buf *out,
                     struct err *e)
{
	return file_sync_read_host(arg, "", target, out, e);
}

static int collect_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct collection *c = arg;
	struct state_fileset *set = &c->sets[h->number];
	AUTO(close_node) struct host_files n = { .live = false };
	AUTO(strvec_clear) struct strvec lines = STRVEC_INIT;

	if (open_node(&n, h, c->session, e) < 0)
		return -1;
	if (!n.live)
		return 0;
	if (scan(&n, h, c->session, e) < 0 ||
	    warn_about_problems(&n, h, c->session, e) < 0)
		return -1;
	if (custom_files_plan_merge(&n.saved, &n.found, read_file, h, set,
	                            e) < 0)
		return err_wrap(e, "%s", h->node->address);
	STR_COPY(set->name, h->node->name);
	STR_COPY(set->address, h->node->address);
	set->control = (h->node->roles & CONFIG_CONTROL) != 0;
	compare(&n, h, c->session, &lines);
	for (size_t i = 0; i < lines.count; i++)
		reporter_change(&c->session->events, h->node->address,
		                "custom file", lines.list[i]);
	(void)__atomic_add_fetch(&c->differences, lines.count,
	                         __ATOMIC_RELAXED);
	return strvec_check(&lines, e);
}

static void warn_about_key_mismatch(const struct session *session)
{
	const struct state_custom_files *all = &session->state.files;
	const struct state_file *newest = state_custom_files_encryption(all);

	for (size_t i = 0; newest != NULL && i < all->count; i++) {
		const struct state_file *f =
			state_custom_files_find(&all->list[i], newest->path);

		if (f != NULL && strcmp(f->digest, newest->digest) != 0)
			reporter_warn(&session->events, all->list[i].address,
			              "%s differs between control plane nodes; "
			              "every node needs all encryption keys",
			              f->path);
	}
}

int custom_files_collect(struct session *session, bool *out_changed,
                         struct err *e)
{
	struct collection c = { .session = session };
	int rc;

	c.sets = calloc(session->c.count + 1, sizeof(*c.sets));
	if (c.sets == NULL)
		return err_nomem(e);
	rc = fleet_all(&session->fleet, CONFIG_CONTROL | CONFIG_ETCD,
	               collect_host, &c, e);
	if (rc == 0 && c.differences > 0) {
		rc = state_custom_files_update(&session->state.files,
		                               &session->c, c.sets, e);
		*out_changed = true;
	}
	if (rc == 0)
		warn_about_key_mismatch(session);
	for (size_t i = 0; i < session->c.count; i++)
		state_custom_files_clear_set(&c.sets[i]);
	free(c.sets);
	return rc;
}

/* ---- restoring ---- */

/* `directories` is sorted, so that parents are created first. */
static int pack(const struct state_file *f, struct memtar *p,
                struct strvec *directories, struct err *e)
{
	const struct tar_entry part = {
		.mode = f->access.mode, .uid = f->access.uid,
		.gid = f->access.gid,
	};
	char name[STATE_CUSTOM_FILES_PATH + 8];

	(void)snprintf(name, sizeof(name), "%.*s",
	               (int)(strrchr(f->path, '/') + 1 - f->path), f->path);
	strvec_set(directories, name, "%o:%u:%u", f->directory.mode,
	           f->directory.uid, f->directory.gid);
	(void)snprintf(name, sizeof(name), "%s%s",
	               f->kind == STATE_FILE_MANIFEST ? "pods" : "stage",
	               f->path);
	return memtar_add(p, name, &part, f->data.data, f->data.len, e);
}

static int send_files(const struct host_files *n, struct fleet_host *h,
                      const struct session *session, bool *out_changed,
                      struct err *e)
{
	AUTO(strvec_clear) struct strvec directories = STRVEC_INIT;
	AUTO(memtar_clear) struct memtar p = MEMTAR_INIT;
	AUTO_JSON struct json *created = NULL;

	for (size_t i = 0; i < n->saved.count; i++) {
		if (n->live && n->saved.list[i].kind == STATE_FILE_MANIFEST)
			continue;
		if (pack(&n->saved.list[i], &p, &directories, e) < 0)
			return -1;
	}
	if (memtar_finish(&p, e) < 0 ||
	    run(h, "create", &directories, &p, &created, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(created); i++) {
		reporter_change(&session->events, h->node->address,
		                json_text(json_item(created, i)), "restored");
		*out_changed = true;
	}
	return 0;
}

/* Static pods copied from another node may contain its addresses and interface
 * names. */
static void warn_about_static_pods(const struct host_files *n,
                                   const struct fleet_host *h,
                                   const struct session *session)
{
	const struct state_custom_files *all = &session->state.files;
	const struct state_fileset *from =
		state_custom_files_source(all, h->node);

	for (size_t i = 0; i < all->count; i++)
		for (size_t k = 0; k < all->list[i].count; k++) {
			const struct state_fileset *set = &all->list[i];
			const struct state_file *f = &set->list[k];
			bool copied = state_custom_files_find(&n->saved,
			                                      f->path) != NULL;

			if (f->kind != STATE_FILE_MANIFEST)
				continue;
			if (copied && set == from &&
			    strcmp(set->address, h->node->address) != 0)
				reporter_warn(&session->events,
				              h->node->address,
				              "%s is a copy from %.60s; check "
				              "its host-specific settings",
				              f->path, set->address);
			else if (!copied &&
			         state_custom_files_own(all, h->node) == NULL)
				reporter_warn(
					&session->events, h->node->address,
					"%s was not copied from %.60s because "
					"not all nodes run it",
					f->path, set->address);
		}
}

static int restore_fresh(struct host_files *n, struct fleet_host *h,
                         const struct session *session, bool *out_changed,
                         struct err *e)
{
	if (n->saved.count == 0 && n->request.files == 0)
		return 0;
	if (n->saved.count > 0 && send_files(n, h, session, out_changed, e) < 0)
		return -1;
	warn_about_static_pods(n, h, session);
	if (scan(n, h, session, e) < 0)
		return -1;
	for (size_t i = 0; i < n->found.count; i++) {
		const struct state_file *f = &n->found.list[i].file;
		const struct state_file *copy =
			state_custom_files_find(&n->saved, f->path);

		if (copy != NULL && strcmp(copy->digest, f->digest) != 0)
			reporter_warn(&session->events, h->node->address,
			              "%s differs "
			              "from its copy in the cluster state, and "
			              "was left unchanged",
			              f->path);
	}
	return warn_about_problems(n, h, session, e);
}

int custom_files_restore(struct fleet_host *h, const struct session *session,
                         bool *out_changed, struct err *e)
{
	AUTO(close_node) struct host_files n = { .live = false };

	if (open_node(&n, h, session, e) < 0)
		return -1;
	if (!n.live)
		return restore_fresh(&n, h, session, out_changed, e);
	if (n.saved.count == 0)
		return 0;
	if (scan(&n, h, session, e) < 0)
		return -1;
	for (size_t i = 0; i < n.found.count; i++)
		if (n.found.list[i].missing && state_custom_files_find(
		    &n.saved, n.found.list[i].file.path) != NULL)
			return send_files(&n, h, session, out_changed, e);
	return 0;
}
