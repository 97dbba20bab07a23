/* up_rotate.c - change the keys in the cluster state before a rollout. */
#include "provision/cmd/up.h"

#include "cluster/certs/ca_rotate.h"
#include "cluster/certs/encryption_rotate.h"
#include "cluster/certs/pki.h"
#include "cluster/certs/sa_key_rotate.h"
#include "util/base/clock.h"

struct rotation {
	struct session *session;
	const struct up_flags *s;
	enum up_certs certs;
	char *path;
};

/* Create a new CA, unless the previous rotation is still in progress. */
static int renew_ca(const struct rotation *j, struct err *e)
{
	struct state *s = &j->session->state;

	if (ca_rotate_has_old(s))
		return 0;
	if (ca_rotate_renew(s, (enum cert_key)j->s->key_type,
	                    clock_wall_ns() / CLOCK_NS, e) < 0)
		return -1;
	pki_retire(s, NULL);
	return 0;
}

/* A host that lacks the new CA would be locked out. */
static int drop_ca(const struct rotation *j, struct err *e)
{
	struct fleet *f = &j->session->fleet;

	if (!ca_rotate_has_old(&j->session->state))
		return 0;
	if (fleet_count(f, ~0U) < f->count) {
		(void)!fleet_failure(f, ~0U, e);
		return err_wrap(e, "the old CA is kept, because some hosts are "
		                "unreachable");
	}
	ca_rotate_drop_old(&j->session->state);
	j->path[0] = '\0';
	return 0;
}

/* An API server that lacks the new key would reject data signed or encrypted
 * with it. */
static int check_servers(const struct rotation *j, const char *what,
                         struct err *e)
{
	struct fleet *f = &j->session->fleet;

	if (fleet_count(f, CONFIG_CONTROL) <
	    config_count(&j->session->c, CONFIG_CONTROL)) {
		(void)!fleet_failure(f, CONFIG_CONTROL, e);
		return err_wrap(e, "the key for %s is not rotated, because "
		                "some API servers are unreachable", what);
	}
	j->path[0] = '\0';
	return 0;
}

static int change_secrets(const struct rotation *j, struct err *e)
{
#define AT "services.kube-api.secrets_encryption_config."
	struct state *s = &j->session->state;

	if (config_find(&j->session->c, AT "custom_config") != NULL)
		return err_set(e, ERR_REFUSED,
		               "the Secrets encryption keys are user-managed: "
		               "change them in " AT "custom_config");
	if (!config_bool(&j->session->c, AT "enabled") ||
	    s->encryption.len == 0) {
		(void)err_set(e, ERR_REFUSED, "the cluster does not encrypt "
		              "its Secrets");
		return err_hint(e, "set " AT "enabled to true and run "
		                "'lifeboat cluster up'");
	}
#undef AT
	if (check_servers(j, "Secrets", e) < 0)
		return -1;
	return j->certs == UP_LEARN_SECRETS ? encryption_rotate_begin(s, e)
	       : encryption_rotate_switch(s, e);
}

static int change_tokens(const struct rotation *j, struct err *e)
{
	struct state *s = &j->session->state;

	if (check_servers(j, "tokens", e) < 0)
		return -1;
	if (j->certs == UP_LEARN_TOKENS)
		return sa_key_rotate_begin(s, (enum cert_key)j->s->key_type,
		                           clock_wall_ns() / CLOCK_NS, e);
	if (j->certs == UP_SIGN_TOKENS)
		return sa_key_rotate_switch(s, e);
	sa_key_rotate_drop_old(s);
	return 0;
}

/* In an RKE cluster, etcd accepts every certificate of the cluster CA. It gets
 * a dedicated CA on request, and always under kubeadm. */
static bool wants_etcd_ca(const struct session *session)
{
	return config_bool(&session->c, "services.etcd.own_ca") ||
	       engine_traits(session->k.engine)->needs_etcd_ca;
}

static int change_certs(const struct rotation *j, struct err *e)
{
	if (j->session->state.count == 0) {
		(void)err_set(e, ERR_MISSING, "there are no certificates yet");
		return err_hint(e, "'lifeboat cluster up' creates them with "
		                "the cluster");
	}
	if (j->certs == UP_ROTATE) {
		pki_retire(&j->session->state, j->s->service);
		return 0;
	}
	if (j->certs == UP_LEARN_SECRETS || j->certs == UP_WRITE_SECRETS)
		return change_secrets(j, e);
	if (j->certs == UP_NEW_CA)
		return renew_ca(j, e);
	if (j->certs == UP_DROP_OLD_CA)
		return drop_ca(j, e);
	return change_tokens(j, e);
}

int up_rotate_change(struct session *session, const struct up_flags *s,
                     enum up_certs certs, char *path, struct err *e)
{
	struct rotation j = { .session = session, .s = s, .certs = certs };

	j.path = path;
	if (certs != UP_KEEP && certs != UP_PREPARE && change_certs(&j, e) < 0)
		return -1;
	if (certs != UP_KEEP &&
	    !engine_traits(session->k.engine)->needs_etcd_ca)
		return 0;
	if (!wants_etcd_ca(session) ||
	    pki_has_etcd_ca(&session->state, &session->c))
		return 0;
	path[0] = '\0';
	return ca_rotate_split_etcd(&session->state, (enum cert_key)s->key_type,
	                            clock_wall_ns() / CLOCK_NS, e);
}

/* Do nothing unless all hosts are reachable: a member that missed the new etcd
 * CA would be rejected by the others when it returns. */
bool up_rotate_close_etcd(struct session *session, char *path)
{
	if (!wants_etcd_ca(session) ||
	    !ca_rotate_etcd_has_old(&session->state) ||
	    fleet_count(&session->fleet, ~0U) < session->fleet.count)
		return false;
	ca_rotate_etcd_drop_old(&session->state);
	path[0] = '\0';
	return true;
}
