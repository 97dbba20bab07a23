/* secrets_key_guard.c - compares the hosts' Secrets keys with the state's. */
#include "cluster/session/secrets_key_guard.h"

#include "cluster/certs/encryption_rotate.h"
#include "cluster/engine/component.h"
#include "cluster/plan/desired_builder.h"
#include "cluster/session/file_sync.h"
#include "util/files/file.h"

#define SETTINGS "services.kube-api.secrets_encryption_config."

static int check_host(struct fleet_host *h, void *arg, struct err *e)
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

int secrets_key_guard_check(struct session *session, struct err *e)
{
	if (!config_bool(&session->c, SETTINGS "enabled") ||
	    config_find(&session->c, SETTINGS "custom_config") != NULL)
		return 0;
	return fleet_all(&session->fleet, CONFIG_CONTROL, check_host, session,
	                 e);
}
