/* etcd_version.c - kubeadm's etcd versions, and etcd's upgrade rules. */
#include "cluster/plan/etcd_version.h"

#include "cluster/config/service_settings.h"
#include "util/base/str.h"

const char *etcd_version_default(unsigned minor)
{
	/* DefaultEtcdVersion in kubeadm's constants.go, newest first. */
	static const struct {
		unsigned minor;
		const char *tag;
	} rows[] = { { 37, "3.7.0-0" }, { 36, "3.6.8-0" }, { 35, "3.6.6-0" } };

	for (size_t i = 0; i < COUNT(rows); i++)
		if (minor >= rows[i].minor)
			return rows[i].tag;
	return "";
}

/* Since 1.36, kubeadm always passes --feature-gates, which etcd 3.5 lacks. */
bool etcd_version_fits_kubeadm(const struct version *etcd, unsigned minor)
{
	return minor < 36 || etcd->major != 3 || etcd->minor >= 6;
}

bool etcd_version_is_older(const struct version *a, const struct version *b)
{
	return a->minor != b->minor ? a->minor < b->minor : a->patch < b->patch;
}

/* Return the oldest release of 3.`minor` from which etcd's upgrade guide allows
 * an upgrade, or NULL. For example, 3.5.16 does not record the promotion of a
 * learner in the database, so 3.6 finds too many learners and exits. */
static const char *required_patch(unsigned minor)
{
	if (minor == 5)
		return "3.5.32-0";
	return minor == 6 ? "3.6.11-0" : NULL;
}

int etcd_version_check_step(const struct version *from,
                            const struct version *to, const char **out_via,
                            struct err *e)
{
	const char *via = required_patch(from->minor);
	struct version required;

	*out_via = NULL;
	if (from->major != 3 || to->major != 3 || from->minor == to->minor ||
	    (from->minor < 6 && to->minor < 6))
		return 0;
	if (to->minor < from->minor) {
		(void)err_set(e, ERR_REFUSED, "cannot downgrade etcd from %s "
		              "to %s", from->text, to->text);
		return err_hint(e, "set system_images.etcd to the image that "
		                "the cluster runs");
	}
	if (to->minor > from->minor + 1) {
		(void)err_set(e, ERR_REFUSED, "etcd upgrades by one minor "
		              "version at a time, not from %s to %s",
		              from->text, to->text);
		return err_hint(e, "set system_images.etcd to the latest "
		                "release of 3.%u first", from->minor + 1);
	}
	if (via != NULL && version_parse(via, &required) &&
	    etcd_version_is_older(from, &required))
		*out_via = via;
	return 0;
}

/* Return why etcd 3.`minor` rejects the flag, or NULL. `gated` is true if
 * Lifeboat sets the feature gate InitialCorruptCheck. */
static const char *why_rejected(const char *flag, unsigned minor, bool gated)
{
	if (minor < 6)
		return NULL;
	if (str_list_has("enable-v2 experimental-enable-v2v3 proxy "
	                 "proxy-dial-timeout proxy-failure-wait "
	                 "proxy-read-timeout proxy-refresh-interval "
	                 "proxy-write-timeout", " ", flag))
		return "remove it";
	if ((minor > 6 || gated) &&
	    strcmp(flag, "experimental-initial-corrupt-check") == 0)
		return "use the feature gate InitialCorruptCheck";
	if (minor > 6 && str_has_prefix(flag, "experimental-"))
		return "use the flag without 'experimental-', or its feature "
		       "gate";
	return NULL;
}

int etcd_version_check_flags(const struct config *c, const struct version *etcd,
                             bool by_kubeadm, struct err *e)
{
	for (size_t i = 0; etcd->major == 3 && i <= c->count; i++) {
		const struct config_node *node = i < c->count ? &c->nodes[i]
		                                              : NULL;
		const struct yaml_node *n = service_settings_find(
			c, node, "etcd", "extra_args");
		bool gated = by_kubeadm && !service_settings_has_flag(
			c, "etcd", "feature-gates");

		for (n = n == NULL ? NULL : n->first; n != NULL; n = n->next) {
			const char *advice = n->key == NULL ? NULL
			        : why_rejected(n->key, etcd->minor, gated);

			if (advice != NULL)
				return err_set(e, ERR_USAGE, "etcd %s does not "
				               "accept '%.60s' in extra_args: "
				               "%s", etcd->text, n->key,
				               advice);
		}
	}
	return 0;
}
