/* adopt_kubelet.c - copy the flags in kubeadm-flags.env into cluster.yml. */
#include "provision/cmd/adopt_kubelet.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/config/service_settings.h"
#include "cluster/config/yaml_json.h"
#include "cluster/engine/component.h"
#include "provision/cmd/adopt_pod.h"
#include "util/base/str.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"
#include "util/formats/yamlout.h"

static void name_of(const char *flag, char out[160])
{
	(void)snprintf(out, 160, "%.*s", (int)strcspn(flag, "="), flag);
}

/* ---- reading the flags ---- */

static _Bool is_in_file(const struct config *c, const struct config_node *node,
                        const char *name)
{
	return yaml_get(service_settings_find(c, node, "kubelet", "extra_args"),
	                name) != NULL;
}

/* Return false for flags whose path is a cgroup, or a directory that the
 * kubelet creates. */
static _Bool names_files(const char *name)
{
	return strstr(name, "cgroup") == NULL &&
	       !str_list_has("cert-dir root-dir volume-plugin-dir", " ", name);
}

/* Add `word` to `out` as "name=value", unless the plan already covers it. */
static int add_flag(const struct session *session, const struct fleet_host *h,
                    const struct desired_container *planned, const char *word,
                    struct strvec *out, struct err *e)
{
	const char *value = strchr(word, '=');
	char name[160];

	if (!str_has_prefix(word, "--"))
		return err_set(e, ERR_REFUSED, "%s: a kubelet flag in "
		               "kubeadm-flags.env is not written as "
		               "--name=value", h->node->address);
	name_of(word + 2, name);
	if (strvec_has(&planned->args, word) ||
	    str_list_has("hostname-override pod-infra-container-image", " ",
	                 name) ||
	    is_in_file(&session->c, NULL, name) ||
	    is_in_file(&session->c, h->node, name))
		return 0;
	if (strvec_get(out, name) != NULL)
		return err_set(e, ERR_REFUSED, "%s: kubeadm-flags.env repeats "
		               "--%.60s: combine the values into one flag",
		               h->node->address, name);
	strvec_add(out, "%s=%s", name, value == NULL ? "true" : value + 1);
	if (value != NULL && value[1] == '/' && names_files(name))
		reporter_warn(&session->events, h->node->address, "the kubelet "
		              "flag --%.60s refers to %.200s, which snapshots "
		              "do not contain; copy it to a new host before "
		              "you rebuild the node", name, value + 1);
	return strvec_check(out, e);
}

static int read_flags(const struct session *session, struct fleet_host *h,
                      struct strvec *out, struct err *e)
{
	struct observed kubelet = OBSERVED_INIT;
	struct desired d = { .count = 0 };
	int rc = component_read(h, "kubelet", &kubelet, e);

	if (rc == 0)
		rc = desired_node(&session->c, &session->k, h->number, &d, e);
	for (size_t i = 1; rc == 0 && i < kubelet.list[0].args.count; i++)
		rc = add_flag(session, h, desired_find(&d, "kubelet"),
		              kubelet.list[0].args.list[i], out, e);
	desired_clear(&d);
	observed_clear(&kubelet);
	return rc;
}

/* A node that is added later gets the shared flags. */
static _Bool is_shared(const struct config *c, const struct strvec *by_node,
                       const char *flag)
{
	for (size_t i = 0; i < c->count; i++)
		if (!strvec_has(&by_node[i], flag))
			return 0;
	if (c->count == 1 && adopt_pod_has_address(flag, c->nodes[0].internal))
		return 0;
	return !str_has_prefix(flag, "provider-id=");
}

/* ---- rewriting the file ---- */

struct edit {
	const struct config *c;
	const struct strvec *by_node;
	struct jsonout o;
};

/* Select the shared flags of a node, or the others. */
static struct strvec select_flags(const struct edit *j, size_t node,
                                  _Bool shared)
{
	const struct strvec *all = &j->by_node[node];
	struct strvec out = STRVEC_INIT;

	for (size_t i = 0; i < all->count; i++)
		if (is_shared(j->c, j->by_node, all->list[i]) == shared)
			strvec_add(&out, "%s", all->list[i]);
	return out;
}

/* Copy the members of `map` except `skip`, and add `flags` to the map at `path`
 * below it. `map` and `skip` may be NULL. */
static void put_members(struct jsonout *o, const struct yaml_node *map,
                        const char *skip, const char *const *path,
                        const struct strvec *flags)
{
	const char *next = flags->count > 0 ? path[0] : NULL;
	char name[160];

	for (const struct yaml_node *n = map == NULL ? NULL : map->first;
	     n != NULL; n = n->next)
		if ((next == NULL || strcmp(n->key, next) != 0) &&
		    (skip == NULL || strcmp(n->key, skip) != 0))
			yaml_json_put(o, n->key, n);
	if (next != NULL) {
		jsonout_object(o, next);
		put_members(o, yaml_get(map, next), NULL, path + 1, flags);
		jsonout_end(o);
		return;
	}
	for (size_t i = 0; i < flags->count; i++) {
		name_of(flags->list[i], name);
		jsonout_str(o, name, strchr(flags->list[i], '=') + 1);
	}
}

static void put_with_flags(struct edit *j, const struct yaml_node *map,
                           const char *skip, struct strvec flags)
{
	static const char *const path[] = {
		"services", "kubelet", "extra_args", NULL,
	};

	put_members(&j->o, map, skip, path, &flags);
	j->o.b->failed |= flags.failed;
	strvec_clear(&flags);
}

static int print(const struct config *c, const struct strvec *by_node,
                 struct buf *out, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	struct edit j = {
		.c = c, .by_node = by_node, .o = JSONOUT_INIT(&text, 0),
	};
	struct json *all = NULL;
	int rc;

	jsonout_object(&j.o, NULL);
	put_with_flags(&j, yaml_root(c->file), "nodes", select_flags(&j, 0, 1));
	jsonout_list(&j.o, "nodes");
	for (size_t i = 0; i < c->count; i++) {
		jsonout_object(&j.o, NULL);
		put_with_flags(&j, c->nodes[i].at, NULL,
		               select_flags(&j, i, 0));
		jsonout_end(&j.o);
	}
	jsonout_end(&j.o);
	jsonout_end(&j.o);
	rc = buf_check(&text, e) < 0 ? -1 : json_parse_buf(&all, &text, e);
	if (rc == 0) {
		yamlout_json(out, all, NULL);
		rc = buf_check(out, e);
	}
	json_free(all);
	file_wipe(&text);
	return rc;
}

static int rewrite(const struct session *session, const struct strvec *by_node,
                   struct err *e)
{
	struct buf old = BUF_INIT(BUF_MAX_CONFIG);
	struct buf new = BUF_INIT(BUF_MAX_CONFIG);
	char backup[PATH_MAX];
	int rc = 0;

	(void)snprintf(backup, sizeof(backup), "%.4000s.orig", session->file);
	/* The original is saved first, and replaces no earlier copy. */
	for (unsigned n = 2; access(backup, F_OK) == 0; n++)
		(void)snprintf(backup, sizeof(backup), "%.4000s.orig.%u",
		               session->file, n);
	if (print(&session->c, by_node, &new, e) < 0 ||
	    file_read(session->file, &old, e) < 0 ||
	    atomic_file_save(backup, &old, 0600, 0, e) < 0 ||
	    atomic_file_save(session->file, &new, 0600, 1, e) < 0)
		rc = -1;
	else
		reporter_change(&session->events, NULL, session->file,
		                "adding the kubelets' flags");
	file_wipe(&old);
	file_wipe(&new);
	return rc;
}

int adopt_kubelet_keep_flags(struct session *session, struct err *e)
{
	size_t count = session->c.count, found = 0;
	struct strvec *by_node = calloc(count, sizeof(*by_node));
	int rc = 0;

	if (by_node == NULL)
		return err_nomem(e);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = read_flags(session, &session->fleet.hosts[i], &by_node[i],
		                e);
		found += by_node[i].count;
	}
	if (rc == 0 && found > 0)
		rc = rewrite(session, by_node, e);
	for (size_t i = 0; i < count; i++)
		strvec_clear(&by_node[i]);
	free(by_node);
	return rc;
}
