/* up_upgrade.c - checks and warnings before a Kubernetes upgrade. */
#include "provision/cmd/up.h"

#include "cluster/engine/component.h"
#include "cluster/kube/kube_api.h"
#include "cluster/plan/upgrade_path.h"
#include "cluster/rollout/rolling_update.h"

/* Find the oldest and the newest version of a component on the hosts with
 * `role`. Their `text` is "" if no image has a version. */
static int find_running(struct session *session, unsigned role,
                        const char *name, struct version *oldest,
                        struct version *newest, struct err *e)
{
	*oldest = *newest = (struct version){ .text = "" };
	for (size_t i = 0; i < session->fleet.count; i++) {
		struct fleet_host *h = &session->fleet.hosts[i];
		AUTO(observed_clear) struct observed runs = OBSERVED_INIT;
		bool first = oldest->text[0] == '\0';
		struct version is;

		if (!h->up || (h->node->roles & role) == 0)
			continue;
		if (component_read(h, name, &runs, e) < 0) {
			if (e->kind != ERR_MISSING)
				return -1;
		} else if (version_of_image(runs.list[0].image, &is)) {
			if (first || etcd_version_is_older(&is, oldest))
				*oldest = is;
			if (first || etcd_version_is_older(newest, &is))
				*newest = is;
		}
	}
	return 0;
}

int up_upgrade_check(struct session *session, struct version *out,
                     struct err *e)
{
	struct version newest;

	/* Use the oldest API server, so that an interrupted upgrade can still
	 * return to its version. */
	if (find_running(session, CONFIG_CONTROL, "kube-apiserver", out,
	                 &newest, e) < 0)
		return err_wrap(e, "cannot determine the running version of "
		                "Kubernetes");
	if (session->state.engine == ENGINE_KUBEADM && out->text[0] != '\0' &&
	    session->k.version.minor > out->minor + 1) {
		(void)err_set(e, ERR_REFUSED,
		              "kubeadm upgrades by one minor "
		              "version at a time, not from %s to %s; nothing "
		              "was changed",
		              out->text, session->k.version.text);
		return err_hint(e, "upgrade to 1.%u first", out->minor + 1);
	}
	if (out->text[0] == '\0' ||
	    !upgrade_path_lowers(out, &session->k.version))
		return 0;
	(void)err_set(e, ERR_REFUSED, "the cluster runs Kubernetes %s, and "
	              "'%s' specifies the older %s; nothing was changed",
	              out->text,
	              session->file, session->k.version.text);
	return err_hint(e, "older API servers may be unable to read the data "
	                "in etcd: specify the running version or a later one");
}

/* Raise kubeadm's default image to the patch release that a member runs. */
static void keep_patch(struct session *session, const struct version *runs,
                       struct version *to)
{
	struct k8s_release *k = &session->k;
	char tag[ETCD_VERSION_TAG];

	if (k->engine != ENGINE_KUBEADM ||
	    session->state.engine != ENGINE_KUBEADM ||
	    config_find(&session->c, "system_images.etcd") != NULL ||
	    runs->minor != to->minor || runs->patch <= to->patch)
		return;
	(void)snprintf(tag, sizeof(tag), "3.%u.%u-0", runs->minor % 1000,
	               runs->patch % 1000);
	k8s_release_keep_etcd(k, &session->c, k->version.text, tag);
	*to = *runs;
}

/* Lifeboat deploys the intermediate release only if it also chose the final
 * image, and if the installed kubeadm can start that release. */
static int check_via(const struct k8s_release *k, const struct version *from,
                     const struct version *to, const char *via, struct err *e)
{
	int length = (int)strcspn(via, "-");

	if (k->etcd_tag[0] != '\0' &&
	    etcd_version_fits_kubeadm(from, k->version.minor))
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd %s must be upgraded to %.*s or a "
	              "later patch release before %s; nothing was changed",
	              from->text, length, via, to->text);
	return err_hint(e, "set system_images.etcd to an image of %.*s, and "
	                "run 'lifeboat cluster up' with the current Kubernetes "
	                "version and packages", length, via);
}

int up_upgrade_check_etcd(struct session *session, const char **out_via,
                          struct err *e)
{
	const struct k8s_release *k = &session->k;
	struct version from, newest, to;

	*out_via = NULL;
	if (k8s_release_check_etcd(k, &session->c, e) < 0)
		return -1;
	if (!version_of_image(k->images[K8S_RELEASE_ETCD], &to))
		return 0;
	if (find_running(session, CONFIG_ETCD, "etcd", &from, &newest, e) < 0)
		return err_wrap(e, "cannot determine the running version of "
		                "etcd");
	if (from.text[0] == '\0')
		return 0;
	keep_patch(session, &newest, &to);
	/* etcd lets the other members return to the oldest one's version. */
	if (etcd_version_check_step(&from, &to, out_via, e) < 0)
		return -1;
	/* An unreachable member may run an older release than the others. */
	if (to.minor >= 6 && to.minor > from.minor &&
	    fleet_count(&session->fleet, CONFIG_ETCD) <
	            config_count(&session->c, CONFIG_ETCD))
		return err_set(e, ERR_REFUSED, "all etcd hosts must be "
		               "reachable to upgrade etcd from %s to %s; "
		               "nothing was changed", from.text, to.text);
	return *out_via == NULL ? 0 : check_via(k, &from, &to, *out_via, e);
}

int up_upgrade_etcd_via(struct rollout *r, const char *via, struct err *e)
{
	struct session *session = r->session;
	char *image = session->k.images[K8S_RELEASE_ETCD];
	char planned[sizeof(session->k.images[0])];
	int rc;

	(void)memcpy(planned, image, sizeof(planned));
	k8s_release_set_etcd(&session->k, &session->c, via);
	reporter_change(&session->events, NULL, image, "upgrading to this "
	                "patch release first");
	rc = rollout_steps_images(r, e) < 0 ? -1 : rollout_steps_etcd(r, e);
	(void)memcpy(image, planned, sizeof(planned));
	return rc;
}

/* These objects stay in etcd, but the new API servers no longer serve them. */
static void warn_of_lost(const struct session *session,
                         const struct version *from)
{
	enum { LAST_MINOR = 24 };       /* that has PodSecurityPolicy */
	AUTO_JSON struct json *reply = NULL;
	struct tunnel_http_call c = {
		.path = "/apis/policy/v1beta1/podsecuritypolicies",
		.out = &reply,
	};
	struct err why = ERR_INIT;
	const struct json *items;

	if (from->minor > LAST_MINOR || session->k.version.minor <= LAST_MINOR)
		return;
	if (kube_api_call(session, &c, &why) < 0)
		reporter_warn(&session->events, session->file,
		              "cannot list the PodSecurityPolicy objects that "
		              "this upgrade removes: %s", ERR_TEXT(&why));
	items = json_member(reply, "items");
	for (size_t i = 0; i < json_count(items); i++)
		reporter_warn(&session->events, session->file,
		              "PodSecurityPolicy %s will be lost: Kubernetes "
		              "does not support this kind after 1.%d",
		              json_text_at(json_item(items, i),
		                           "metadata.name"), LAST_MINOR);
}

void up_upgrade_warn(const struct session *session, const struct version *from)
{
	AUTO(strvec_clear) struct strvec steps = STRVEC_INIT;

	if (from->text[0] != '\0')
		upgrade_path_list(from, &session->k.version, &steps);
	if (steps.count > 1)
		reporter_warn(&session->events, session->file,
		              "Kubernetes supports upgrading one minor version "
		              "at a time, but %s to %s takes %zu steps: "
		              "'lifeboat cluster plan' lists them",
		              from->text, session->k.version.text, steps.count);
	if (steps.count > 0 && upgrade_path_restart(from, &session->k.version))
		reporter_warn(
			&session->events, session->file,
			"the kubelet of %s restarts all pods on its node: %s",
			session->k.version.text,
			rolling_update_drains(session, NULL, from)
				? "each node is drained first, so the pods are "
					"rescheduled"
				: "to reschedule them first, set "
					"'upgrade_strategy: {drain: true}' and "
					"have a second worker");
	if (steps.count > 0)
		warn_of_lost(session, from);
}
