/* component.c - control etcd, the control plane and the kubelet on a host,
 * whether Docker or kubeadm runs them. */
#include "cluster/hosts/component.h"

#include <stdio.h>
#include <string.h>

#include "cluster/hosts/kubeadm_host.h"

/* Find kubeadm's component of that name; *out is NULL if there is none. */
static int find_any(struct fleet_host *h, const char *name,
                    const struct json **out, struct err *e)
{
	const struct json *look = NULL, *all;

	*out = NULL;
	if (!desired_is_component(name))
		return 0;
	if (kubeadm_host_look(h, &look, e) < 0)
		return -1;
	all = json_member(look, "components");
	for (size_t i = 0; i < json_count(all); i++)
		if (json_is_text(json_item(all, i), "Name", name))
			*out = json_item(all, i);
	return 0;
}

/* Like find_any(), but ignore a stopped kubeadm component if the Docker
 * container is the active one. */
static int find_active(struct fleet_host *h, const char *name,
                       const struct json **out, struct err *e)
{
	struct observed container = OBSERVED_INIT;
	struct err why = ERR_INIT;
	int rc;

	if (find_any(h, name, out, e) < 0)
		return -1;
	if (*out == NULL || json_is_text(*out, "State.Status", "running"))
		return 0;
	rc = h->services->read(h, name, &container, &why);
	if (rc == 0 && (strcmp(container.list[0].state, "running") == 0 ||
	                strcmp(container.list[0].restart, "always") == 0))
		*out = NULL;
	observed_clear(&container);
	if (rc == 0 || why.kind == ERR_MISSING)
		return 0;
	*e = why;
	return -1;
}

int component_is_kubeadms(struct fleet_host *h, const char *name, _Bool *out,
                          struct err *e)
{
	const struct json *j = NULL;
	int rc = find_active(h, name, &j, e);

	*out = j != NULL;
	return rc;
}

int component_has(struct fleet_host *h, const char *name, _Bool *out,
                  struct err *e)
{
	if (component_is_kubeadms(h, name, out, e) < 0)
		return -1;
	return *out ? 0 : h->services->has(h, name, out, e);
}

int component_read(struct fleet_host *h, const char *name, struct observed *out,
                   struct err *e)
{
	struct buf text = BUF_INIT(OBSERVED_TEXT_MAX);
	const struct json *j = NULL;
	int rc = find_active(h, name, &j, e);

	if (rc < 0)
		return -1;
	if (j == NULL)
		return h->services->read(h, name, out, e);
	json_print(j, &text, 0);
	rc = buf_check(&text, e) < 0 ? -1
	     : observed_read(out, text.data, text.len, e);
	buf_close(&text);
	return rc;
}

int component_runs(struct fleet_host *h, const char *name, _Bool *out,
                   struct err *e)
{
	struct observed r = OBSERVED_INIT;
	int rc = component_read(h, name, &r, e);

	*out = rc == 0 && strcmp(r.list[0].state, "running") == 0;
	observed_clear(&r);
	return rc == 0 || e->kind == ERR_MISSING ? 0 : -1;
}

/* ---- stopping, starting and removing ---- */

int component_stop(struct fleet_host *h, const char *name, unsigned grace_s,
                   struct err *e)
{
	_Bool kubeadm = 0;
	char seconds[16];

	(void)snprintf(seconds, sizeof(seconds), "%u", grace_s);
	if (component_is_kubeadms(h, name, &kubeadm, e) < 0)
		return -1;
	if (kubeadm)
		return kubeadm_host_call(h, "stop", name, seconds, NULL, e);
	if (h->services->enable(h, name, 0, e) < 0)
		return -1;
	return h->services->stop(h, name, grace_s, e);
}

int component_pause(struct fleet_host *h, const char *name, unsigned grace_s,
                    struct err *e)
{
	_Bool kubeadm = 0;

	if (component_is_kubeadms(h, name, &kubeadm, e) < 0)
		return -1;
	if (!kubeadm)
		return h->services->stop(h, name, grace_s, e);
	if (strcmp(name, "kubelet") != 0)
		return component_stop(h, name, grace_s, e);
	return kubeadm_host_call(h, "pause", NULL, NULL, NULL, e);
}

int component_start(struct fleet_host *h, const char *name, struct err *e)
{
	_Bool kubeadm = 0;

	if (component_is_kubeadms(h, name, &kubeadm, e) < 0)
		return -1;
	if (kubeadm)
		return kubeadm_host_call(h, "start", name, NULL, NULL, e);
	if (h->services->enable(h, name, 1, e) < 0)
		return -1;
	return h->services->start(h, name, e);
}

/* Remove the container first, because it would become the active component once
 * kubeadm's is gone. */
int component_remove(struct fleet_host *h, const char *name, struct err *e)
{
	const struct json *j = NULL;

	if (find_any(h, name, &j, e) < 0 ||
	    h->services->remove(h, name, e) < 0)
		return -1;
	return j == NULL ? 0
	       : kubeadm_host_call(h, "remove", name, NULL, NULL, e);
}
