/* addons.c - deploy the cluster's addons: `addons` and `addons_include` from
 * cluster.yml, DNS and the metrics server. */
#include "cluster/rollout/addons.h"

#include "cluster/kube/kube_api.h"
#include "cluster/plan/default_addons.h"
#include "cluster/rollout/addons_network.h"
#include "cluster/rollout/apply_set.h"

/* Check whether Lifeboat manages the addon. It does not if the cluster got it
 * from elsewhere, such as RKE. */
static int is_managed(const struct apply_set *a, const struct rollout *r,
                      const struct default_addons *b, bool *out, struct err *e)
{
	bool exists;

	*out = strvec_has(&a->last, b->id);
	/* Two pod networks on the same hosts would break pod connectivity. */
	if (*out || (b->network != NULL && !r->wants_network))
		return 0;
	if (kube_api_has(r->session, b->path, &exists, e) < 0)
		return -1;
	*out = !exists;
	return 0;
}

static int add_builtins(struct apply_set *a, const struct rollout *r,
                        struct err *e)
{
	for (size_t i = 0; i < DEFAULT_ADDONS_COUNT; i++) {
		const struct default_addons *b = &default_addons_all[i];
		AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
		bool managed = false;

		if (default_addons_print(b, &r->session->c, &r->session->k,
		                         &text, e) < 0 ||
		    (text.len > 0 && is_managed(a, r, b, &managed, e) < 0))
			return -1;
		if (managed && addons_load_add(&a->text, b->name, &text, e) < 0)
			return -1;
	}
	return 0;
}

static int digest_all(struct apply_set *a, struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;

	if (digest_init(&d, e) < 0)
		return -1;
	for (size_t i = 0; i < a->text.count; i++)
		digest_update(&d, a->text.list[i].data, a->text.list[i].len);
	return digest_final_hex(&d, a->digest, e);
}

int addons_rollout(struct rollout *r, struct err *e)
{
	AUTO(apply_set_clear) struct apply_set a =
		APPLY_SET_INIT(r->session, "lifeboat-addons");
	int rc = 0;

	/* Apply the pod network first: other addons need it. */
	if (apply_set_read(&a, e) < 0 ||
	    addons_load_read(&a.text, r->session, e) < 0 ||
	    addons_network_rollout(r, &a.text.objects, e) < 0 ||
	    add_builtins(&a, r, e) < 0 || digest_all(&a, e) < 0)
		return -1;
	if (strcmp(a.digest, a.last_digest) != 0 &&
	    (a.text.objects.count > 0 || a.last.count > 0))
		rc = apply_set_change(&a, e);
	r->changed += a.changed;
	return rc;
}
