/* addons_network.c - deploy a pod network from its upstream manifest. */
#include "cluster/rollout/addons_network.h"

#include "cluster/config/network_plugin.h"
#include "cluster/plan/network_manifest.h"
#include "cluster/rollout/apply_set.h"
#include "util/base/str.h"
#include "util/files/file.h"

enum { TEXT_MAX = 32 << 20 };

#define PIN "network: {manifest: {url: ..., sha256: ...}}"

/* A URL is pinned to the digest that it had on first use. A local file belongs
 * to the user and may change. `note` is "canal https://... SHA256". */
static void pin(struct network_manifest *m, const char *note)
{
	char network[32], from[400], sha256[DIGEST_HEX + 1];

	if (m->sha256[0] == '\0' && addons_load_is_url(m->from) &&
	    sscanf(note, "%31s %399s %64s", network, from, sha256) == 3 &&
	    strcmp(from, m->from) == 0)
		STR_COPY(m->sha256, sha256);
}

/* Fetch the manifest and verify its digest. */
static int fetch_manifest(const struct session *session,
                          const struct network_manifest *m, struct buf *out,
                          char sha256[DIGEST_HEX + 1], struct err *e)
{
	if (addons_load_take(session, m->from, out, e) < 0)
		return err_wrap(e, "cannot read the %s manifest", m->network);
	if (digest_of_hex(buf_text(out), out->len, sha256, e) < 0)
		return -1;
	if (m->sha256[0] == '\0' || strcasecmp(m->sha256, sha256) == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the %s manifest at '%.150s' has "
	              "changed: its SHA-256 is %s, expected %s",
	              m->network, m->from, sha256, m->sha256);
	return err_hint(e, "review the changes; to accept them, pin the new "
	                "digest: " PIN);
}

/* Add the manifest's objects and apply the cluster's settings to them. */
static int add(struct addons_load *t, const struct session *session,
               const struct network_manifest *m, struct buf *text,
               struct err *e)
{
	return addons_load_add(t, m->from, text, e) < 0 ? -1
	       : network_manifest_set(m, &session->c, &t->objects, e);
}

/* Return true if the manifest could not be downloaded from its default upstream
 * URL. That is not fatal: this machine may be offline, and the user can supply
 * the manifest instead. */
static bool is_tolerable(const struct network_manifest *m, const struct err *e)
{
	return !m->named && e->kind != ERR_REFUSED && e->kind != ERR_USAGE;
}

int addons_network_check(const struct session *session, struct err *e)
{
	AUTO(addons_load_clear) struct addons_load t = ADDONS_LOAD_INIT;
	AUTO(file_wipe) struct buf text = BUF_INIT(TEXT_MAX);
	struct network_manifest m;
	char sha256[DIGEST_HEX + 1];

	if (!network_manifest_find(&session->c, &session->k, &m))
		return 0;
	if (fetch_manifest(session, &m, &text, sha256, e) < 0)
		return is_tolerable(&m, e) ? 0 : -1;
	return add(&t, session, &m, &text, e);
}

/* Check whether the user's own addons include the pod network. */
static bool addons_have_network(const struct kube_manifests *own,
                                const struct config *c)
{
	const struct network_plugin *n = network_plugin_of(c);

	for (size_t i = 0; i < own->count; i++)
		if (strncmp(own->list[i].api, "operator.tigera.io/", 19) == 0 ||
		    (n->daemon != NULL &&
		     strcmp(own->list[i].kind, "DaemonSet") == 0 &&
		     strcmp(own->list[i].name, n->daemon) == 0))
			return true;
	return false;
}

/* Check whether an earlier run applied a different network. It is never
 * replaced, because running pods would lose their addresses. */
static bool has_other(const struct apply_set *a, const char *network)
{
	size_t len = strcspn(a->last_note, " ");

	if (a->last.count == 0 || str_equals(network, a->last_note, len))
		return false;
	reporter_warn(&a->session->events, "network.plugin",
	              "the cluster already uses the pod network %.*s, which is "
	              "not replaced",
	              (int)len, a->last_note);
	return true;
}

/* The digest covers the manifest and its settings, so nothing is fetched while
 * both are unchanged. */
static int digest_all(struct apply_set *a, const struct network_manifest *m,
                      const char *sha256, struct err *e)
{
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_RPC);

	buf_printf(&all, "%s\n%s\n%s\n", m->network, m->from, sha256);
	network_manifest_settings(&a->session->c, &all);
	if (buf_check(&all, e) < 0)
		return -1;
	return digest_of_hex(all.data, all.len, a->digest, e);
}

static int apply(struct rollout *r, struct apply_set *a,
                 struct network_manifest *m, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(TEXT_MAX);
	char sha256[DIGEST_HEX + 1], what[120];

	pin(m, a->last_note);
	if (m->sha256[0] != '\0') {
		if (digest_all(a, m, m->sha256, e) < 0)
			return -1;
		if (strcmp(a->digest, a->last_digest) == 0)
			return 0;
	}
	if (fetch_manifest(r->session, m, &text, sha256, e) < 0) {
		if (!is_tolerable(m, e))
			return -1;
		reporter_warn(&r->session->events, "network", "%s",
		              ERR_TEXT(e));
		r->no_manifest = a->last.count == 0;
		return 0;
	}
	if (digest_all(a, m, sha256, e) < 0)
		return -1;
	if (strcmp(a->digest, a->last_digest) == 0)
		return 0;
	(void)snprintf(a->note, sizeof(a->note), "%s %s %s", m->network,
	               m->from, sha256);
	if (m->sha256[0] == '\0' && strcmp(a->note, a->last_note) != 0) {
		(void)snprintf(what, sizeof(what),
		               "the %s manifest, SHA-256 %s",
		               m->network, sha256);
		reporter_change(&a->session->events, NULL, what, "taking");
	}
	if (add(&a->text, a->session, m, &text, e) < 0)
		return -1;
	return apply_set_change(a, e);
}

int addons_network_rollout(struct rollout *r, const struct kube_manifests *own,
                           struct err *e)
{
	struct apply_set a = APPLY_SET_INIT(r->session, "lifeboat-network");
	struct network_manifest m;
	bool found = network_manifest_find(&r->session->c, &r->session->k, &m);
	int rc = apply_set_read(&a, e);

	if (rc == 0 && m.network[0] != '\0' && !has_other(&a, m.network) &&
	    found && (a.last.count > 0 || r->wants_network) &&
	    !addons_have_network(own, &r->session->c))
		rc = apply(r, &a, &m, e);
	r->no_manifest |= !found &&
	                  network_plugin_is(&r->session->c,
	                                    NETWORK_PLUGIN_UPSTREAM);
	r->changed += a.changed;
	apply_set_clear(&a);
	return rc;
}
