/* custom_files_plan.c - build scan requests, and merge their results into the
 * cluster state. */
#include "cluster/plan/custom_files_plan.h"

#include "cluster/config/engine_traits.h"
#include "cluster/config/kubeadm.h"
#include "cluster/plan/kubeadm_patch.h"
#include "cluster/plan/node_files.h"
#include "cluster/plan/node_files_kubeadm.h"
#include "util/base/str.h"
#include "util/files/file.h"

/* ---- the request ---- */

struct builder {
	struct strvec skip;             /* host paths */
	struct strvec binds;            /* of the current container */
	struct strvec words;
	struct custom_files_plan_request *out;
};

/* Return true for flags that name a component's output files, which are not
 * configuration and are not saved. */
static bool is_output(const char *flag)
{
	return str_has_suffix(flag, "-dir") || str_has_suffix(flag, "_DIR") ||
	       str_list_has("--audit-log-path --log-file --log-outputs "
	                    "--write-config-to", " ", flag);
}

static void add_path(struct builder *b, const char *flag, const char *inside)
{
	char path[PATH_MAX];

	if (!custom_files_scan_to_host(&b->binds, inside, path) ||
	    strvec_has(&b->skip, path))
		return;
	if (is_output(flag)) {
		strvec_add(&b->skip, "%s", path);
		return;
	}
	strvec_add(&b->words, CUSTOM_FILES_SCAN_FILE "%s=%s", flag, inside);
	b->out->files++;
	if (strcmp(flag, CUSTOM_FILES_SCAN_ENCRYPTION_FLAG) == 0)
		(void)snprintf(b->out->encryption, PATH_MAX, "%s", path);
}

/* A value may list several paths, as "--tls-sni-cert-key=/a.crt,/a.key:name".
 * Values that no bind covers may be secrets, and stay out of the request. */
static void add_settings(struct builder *b, const struct strvec *settings)
{
	char flag[STATE_CUSTOM_FILES_PATH], inside[PATH_MAX];

	for (size_t i = 0; i < settings->count; i++) {
		const char *word = settings->list[i], *item;
		const char *at = word + strcspn(word, "=");
		size_t len;

		str_copy_upto(flag, sizeof(flag), word, (size_t)(at - word));
		if (*at++ == '\0' || *at != '/')
			continue;
		while (str_list_next(&at, ",:", &item, &len)) {
			str_copy_upto(inside, sizeof(inside), item, len);
			add_path(b, flag, inside);
		}
	}
}

static void add_container(struct builder *b, const struct desired_container *d)
{
	if (d->kind == DESIRED_POD) {
		kubeadm_patch_trust_binds(&b->binds);
		strvec_add(&b->binds, KUBEADM_PKI ":" KUBEADM_PKI);
	}
	strvec_add_all(&b->binds, &d->binds);
	strvec_add(&b->words, CUSTOM_FILES_SCAN_CONTAINER);
	for (size_t i = 0; i < b->binds.count; i++)
		strvec_add(&b->words, CUSTOM_FILES_SCAN_BIND "%s",
		           b->binds.list[i]);
	add_settings(b, &d->entrypoint);
	add_settings(b, &d->args);
	add_settings(b, &d->env);
	strvec_add(&b->words, CUSTOM_FILES_SCAN_MOUNTS);
	b->words.failed |= b->binds.failed;
	strvec_clear(&b->binds);
}

static void join(const struct builder *b, bool pods, struct strvec *out)
{
	for (size_t i = 0; i < b->skip.count; i++)
		strvec_add(out, CUSTOM_FILES_SCAN_SKIP "%s", b->skip.list[i]);
	strvec_add_all(out, &b->words);
	if (pods)
		strvec_add(out, CUSTOM_FILES_SCAN_PODS);
}

int custom_files_plan_request(const struct config *c,
                              const struct k8s_release *k, size_t node,
                              struct custom_files_plan_request *out,
                              struct err *e)
{
	const struct engine_traits *engine = engine_traits(k->engine);
	struct builder b = { .out = out };
	AUTO(desired_clear) struct desired d = { .count = 0 };
	AUTO(node_files_clear) struct node_files managed = NODE_FILES_INIT;

	if ((c->nodes[node].roles & (CONFIG_CONTROL | CONFIG_ETCD)) == 0)
		return 0;
	if (desired_node(c, k, node, &d, e) < 0 ||
	    node_files_list(c, k, node, &d, &managed, e) < 0)
		return -1;
	if (engine->uses_kubeadm_pki)
		node_files_kubeadm_list(&b.skip);
	for (size_t i = 0; i < managed.count; i++)
		strvec_add(&b.skip, "%s%s", config_prefix(c),
		           managed.list[i].path);
	for (size_t i = 0; i < d.count; i++)
		if (desired_is_component(d.list[i].name) &&
		    strcmp(d.list[i].name, "kubelet") != 0)
			add_container(&b, &d.list[i]);
	if (engine->has_static_pods || out->files > 0)
		join(&b, engine->has_static_pods, &out->words);
	out->words.failed |= b.skip.failed || b.words.failed;
	strvec_clear(&b.skip);
	strvec_clear(&b.words);
	return strvec_check(&out->words, e);
}

/* ---- the host and the state ---- */

static bool can_save(const struct custom_files_scan_item *item)
{
	return item->target[0] != '\0';
}

static bool is_same(const struct state_file *a, const struct state_file *b)
{
	return strcmp(a->digest, b->digest) == 0 && a->kind == b->kind &&
	       memcmp(&a->access, &b->access, sizeof(a->access)) == 0;
}

/* Return true if the scan found `f` missing or otherwise impossible to save. If
 * the scan did not reach `f`, check the file that refers to it instead, and so
 * on up the chain: the scan cannot follow the references in a file that it
 * could not read. */
static bool is_unavailable(const struct state_fileset *saved,
                           const struct custom_files_scan *host,
                           const struct state_file *f)
{
	const struct custom_files_scan_item *item = NULL;

	for (size_t i = 0; f != NULL && item == NULL && i < saved->count; i++) {
		item = custom_files_scan_find(host, f->path);
		f = state_custom_files_find(saved, f->source);
	}
	return item != NULL && !can_save(item);
}

void custom_files_plan_compare(const struct state_fileset *saved, bool own,
                               const struct custom_files_scan *host,
                               struct strvec *out)
{
	for (size_t i = 0; i < host->count; i++) {
		const struct custom_files_scan_item *item = &host->list[i];
		const char *path = item->file.path;
		const struct state_file *copy =
			state_custom_files_find(saved, path);

		if (item->missing && copy != NULL)
			strvec_add(out, "%s is missing on the host", path);
		else if (can_save(item) && copy == NULL)
			strvec_add(out, "%s is not saved in the cluster state",
			           path);
		else if (can_save(item) && !is_same(copy, &item->file))
			strvec_add(out, "%s differs from its copy in the "
			           "cluster state", path);
	}
	for (size_t i = 0; i < saved->count; i++) {
		const struct state_file *f = &saved->list[i];

		if ((own || f->kind == STATE_FILE_MANIFEST) &&
		    custom_files_scan_find(host, f->path) == NULL &&
		    !is_unavailable(saved, host, f))
			strvec_add(out, "%s is no longer in use, but is still "
			           "in the cluster state", f->path);
	}
}

int custom_files_plan_problems(const struct state_fileset *saved,
                               const struct custom_files_scan *host,
                               struct strvec *out, struct err *e)
{
	for (size_t i = 0; i < host->count; i++) {
		const struct custom_files_scan_item *item = &host->list[i];
		const struct state_file *f = &item->file;

		if (item->problem[0] == '\0' ||
		    (item->missing &&
		     state_custom_files_find(saved, f->path) != NULL))
			continue;
		if (f->kind == STATE_FILE_ENCRYPTION && !can_save(item)) {
			(void)err_set(e, ERR_REFUSED, "the encryption "
			              "configuration %s %s%s", f->path,
			              item->problem, item->missing
			              ? ", and the cluster state has no copy"
			              : "");
			return err_hint(e, "encrypted Secrets cannot be read "
			                "without it; put the file on the host "
			                "and run the command again");
		}
		strvec_add(out, "%s (used by %s) %s%s", f->path, f->source,
		           item->problem, can_save(item) ? ""
		           : "; it is not saved in the cluster state");
	}
	return strvec_check(out, e);
}

static int fetch(const struct custom_files_scan_item *item,
                 custom_files_plan_reader read, void *arg,
                 struct state_fileset *out, struct err *e)
{
	AUTO(file_wipe) struct buf data = BUF_INIT(STATE_CUSTOM_FILES_BYTES);
	char digest[DIGEST_HEX + 1];

	if (read(arg, item->target, &data, e) < 0 ||
	    digest_of_hex(data.data, data.len, digest, e) < 0)
		return err_wrap(e, "cannot read %s", item->file.path);
	if (strcmp(digest, item->file.digest) != 0)
		return err_set(e, ERR_BUSY, "%s changed while it was being "
		               "read; run the command again", item->file.path);
	return state_custom_files_add(out, &item->file, &data, e);
}

int custom_files_plan_merge(const struct state_fileset *saved,
                            const struct custom_files_scan *host,
                            custom_files_plan_reader read, void *arg,
                            struct state_fileset *out, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < host->count; i++) {
		const struct custom_files_scan_item *item = &host->list[i];
		const struct state_file *copy = state_custom_files_find(
			saved, item->file.path);

		if (!can_save(item))
			continue;
		if (copy != NULL && is_same(copy, &item->file))
			rc = state_custom_files_add(out, &item->file,
			                            &copy->data, e);
		else
			rc = fetch(item, read, arg, out, e);
	}
	for (size_t i = 0; rc == 0 && i < saved->count; i++)
		if (is_unavailable(saved, host, &saved->list[i]))
			rc = state_custom_files_add(out, &saved->list[i],
			                            &saved->list[i].data, e);
	return rc;
}
