/* precheck_hosts.c - find differences between the hosts and cluster.yml that
 * would lose data in a migration. */

#include "cluster/engine/component.h"
#include "cluster/members/member.h"
#include "cluster/migrate/precheck.h"
#include "cluster/session/file_sync.h"
#include "util/files/file.h"

#define REFUSE(...) diag_add(j->notes, DIAG_ERROR, 0, 0, j->h->node->address, \
	                     __VA_ARGS__)
#define FIRST "; apply that change first with 'lifeboat cluster up', without " \
	"'engine: kubeadm'"
#define ENCRYPTION "--encryption-provider-config"
#define ISSUER "--service-account-issuer"

struct host_check {
	const struct session *session;
	struct fleet_host *h;
	struct diag *notes;
	struct observed is;
	struct desired want;
};

static void check_name(const struct host_check *j)
{
	const char *name = observed_flag(
		observed_find(&j->is, "kubelet"), "--hostname-override");

	if (name != NULL && strcmp(name, j->h->node->name) != 0)
		REFUSE("the Node is named %.100s, but cluster.yml has %.100s; "
		       "set hostname_override to the Node's name", name,
		       j->h->node->name);
}

static void check_components(struct host_check *j)
{
	for (const char *const *name = desired_components + 1; *name != NULL;
	     name++) {
		const struct observed_container *is = observed_find(&j->is,
		                                                    *name);
		const struct desired_container *want = desired_find(&j->want,
		                                                    *name);
		struct version from, to;

		if ((is == NULL) != (want == NULL)) {
			REFUSE("the node's roles would change" FIRST);
			return;
		}
		if (is != NULL && version_of_image(is->image, &from) &&
		    version_of_image(want->image, &to) &&
		    from.minor != to.minor) {
			REFUSE("%s would change from %u.%u to %u.%u; migrate "
			       "with the running version, and upgrade "
			       "afterwards", *name, from.major, from.minor,
			       to.major, to.minor);
			return;
		}
	}
}

static void check_issuer(struct host_check *j)
{
	const char *is = observed_flag(
		observed_find(&j->is, "kube-apiserver"), ISSUER);
	const struct desired_container *api = desired_find(&j->want,
	                                                   "kube-apiserver");
	char flag[400];

	if (is == NULL || api == NULL)
		return;
	(void)snprintf(flag, sizeof(flag), ISSUER "=%s", is);
	if (!strvec_has(&api->args, flag))
		REFUSE("existing service account tokens would be rejected, "
		       "because cluster.yml removes %.200s", flag);
}

static int check_data(const struct host_check *j, struct err *e)
{
	struct etcd_paths want;
	struct member is;

	if (observed_find(&j->is, "etcd") == NULL ||
	    (j->h->node->roles & CONFIG_ETCD) == 0)
		return 0;
	if (member_find(j->session, j->h, &is, e) < 0 ||
	    etcd_paths_planned(&want, &j->session->c, &j->session->k,
	                       j->h->number, e) < 0)
		return -1;
	if (strcmp(is.is.data, want.data) != 0 ||
	    strcmp(is.is.wal, want.wal) != 0)
		REFUSE("etcd stores its data in %.100s %.100s, but cluster.yml "
		       "specifies %.100s %.100s", is.is.data, is.is.wal,
		       want.data, want.wal);
	return 0;
}

/* Check whether `saved` contains every key of the host's encryption
 * configuration. */
static bool has_keys(char *host_config, const struct buf *saved)
{
	const char *line;

	while ((line = strsep(&host_config, "\n")) != NULL) {
		const char *key = strstr(line, "secret: ");

		if (key != NULL && (saved->len == 0 ||
		                    strstr(saved->data, key + 8) == NULL))
			return false;
	}
	return true;
}

static int check_secrets(struct host_check *j, struct err *e)
{
#define AT "services.kube-api.secrets_encryption_config."
	const char *file = observed_flag(
		observed_find(&j->is, "kube-apiserver"), ENCRYPTION);
	const struct desired_container *api = desired_find(&j->want,
	                                                   "kube-apiserver");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (file == NULL || api == NULL)
		return 0;
	if (strvec_get(&api->args, ENCRYPTION) == NULL)
		REFUSE("Secrets are encrypted, but cluster.yml does not set " AT
		       "enabled; they would become unreadable");
	if (!config_bool(&j->session->c, AT "enabled") ||
	    config_find(&j->session->c, AT "custom_config") != NULL)
		return 0;
#undef AT
	if (file_sync_read(j->h, file, &text, e) < 0)
		return -1;
	if (!has_keys(text.data, &j->session->state.encryption))
		REFUSE("Secrets are encrypted with a key in %.100s that the "
		       "cluster state lacks; run 'lifeboat cert recover' to "
		       "recover the state from a snapshot", file);
	return 0;
}

/* A host without components is new and needs no checks. */
static int check(struct fleet_host *h, void *arg, struct err *e)
{
	struct host_check *j = arg;
	int rc = desired_node(&j->session->c, &j->session->k, h->number,
	                      &j->want, e);

	j->h = h;
	for (const char *const *name = desired_components;
	     rc == 0 && *name != NULL; name++)
		if (component_read(h, *name, &j->is, e) < 0 &&
		    e->kind != ERR_MISSING)
			rc = -1;
	if (rc == 0 && j->is.count > 0) {
		check_name(j);
		check_components(j);
		check_issuer(j);
		rc = check_data(j, e) < 0 ? -1 : check_secrets(j, e);
	}
	observed_clear(&j->is);
	desired_clear(&j->want);
	return rc;
}

void precheck_hosts(struct session *session, struct diag *notes)
{
	struct host_check j = {
		.session = session, .notes = notes, .is = OBSERVED_INIT};

	for (size_t i = 0; i < session->fleet.count; i++)
		(void)fleet_one(&session->fleet, i, ~0U, check, &j);
}
