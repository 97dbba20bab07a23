/* session.c - a connection to a cluster: its cluster.yml, its state and its
 * hosts. */
#include "cluster/session/session.h"

#include <pthread.h>

#include "cluster/certs/kubeconfig.h"
#include "cluster/certs/pki.h"
#include "cluster/config/validate.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/transport_choice.h"
#include "cluster/plan/host_facts.h"
#include "cluster/session/cluster_lock.h"
#include "cluster/session/ownership.h"
#include "util/age/age_signer.h"
#include "util/base/clock.h"
#include "util/files/file.h"

int session_read(struct session *s, const char *file, struct err *e)
{
	s->file = file;
	if (state_file_check_config(file, e) < 0 ||
	    validate_read(file, &s->c, e) < 0 ||
	    (s->store != NULL && s3_flags_apply(s->store, &s->c, e) < 0))
		return -1;
	return k8s_release_open(&s->k, &s->c, e);
}

/* Read each Kubernetes component from the first host that has it. A host that
 * fails is marked as down, as in inspect_host(); otherwise its components would
 * count as absent. */
static void read_running(struct session *s, struct observed *out)
{
	for (size_t i = 0; i < K8S_RELEASE_PARTS; i++)
		for (size_t k = 0; k < s->fleet.count; k++) {
			struct fleet_host *h = &s->fleet.hosts[k];
			struct err why = ERR_INIT;

			if (!h->up)
				continue;
			if (component_read(h, k8s_release_parts[i], out,
			                   &why) == 0)
				break;
			if (why.kind != ERR_MISSING) {
				h->err = why;
				h->up = false;
			}
		}
}

static void find_version(struct session *s)
{
	AUTO(observed_clear) struct observed runs = OBSERVED_INIT;
	char warning[K8S_RELEASE_UNTESTED];

	if (k8s_release_is_unknown(&s->k))
		read_running(s, &runs);
	k8s_release_take_running(&s->k, &s->c, &runs, s->state.kubernetes);
	if (!s->defer_warning && k8s_release_warning(&s->k, warning))
		reporter_warn(&s->events, s->file, "%s", warning);
}

/* A fleet_step: read the host facts that the plan depends on. Without them the
 * plan would replace healthy containers, so a host that does not respond is
 * marked as down, and later steps report it. */
static int inspect_host(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const names[] = { "kubelet", "kube-apiserver" };
	struct session *s = arg;
	struct config_host *out = &s->c.nodes[h->number].host;
	AUTO(observed_clear) struct observed runs = OBSERVED_INIT;
	const struct json *look = NULL;
	struct transport_facts facts;
	int rc = h->transport->facts(h, &facts, e);

	if (rc == 0)
		STR_COPY(h->architecture, facts.architecture);
	if (rc == 0 && h->exclusive)
		rc = h->transport->remove_orphans(h, &s->events, e);
	if (rc == 0 && engine_traits(h->engine)->is_native)
		rc = agent_bundle_send(h, &s->own, e) < 0 ||
		     transport_choice_confirm(h, e) < 0 ? -1
		     : kubeadm_host_look(h, &look, e);
	for (int i = 0; i < 2 && rc == 0; i++)
		if (component_read(h, names[i], &runs, e) < 0 &&
		    e->kind != ERR_MISSING)
			rc = -1;
	if (rc == 0) {
		host_facts_by_containers(out, &runs);
		host_facts_by_docker(out, facts.docker_root,
		                     facts.cgroup_driver, facts.architecture);
		host_facts_by_agent(out, look);
	}
	h->up = rc == 0;
	return rc;
}

/* Check now that Lifeboat has an executable for each host's CPU architecture,
 * so that a change does not fail halfway through. */
static int check_architectures(const struct session *s, struct err *e)
{
	for (size_t i = 0; i < s->fleet.count; i++) {
		const struct fleet_host *h = &s->fleet.hosts[i];
		const char *foreign = agent_bundle_foreign(h->architecture);
		AUTO(agent_bundle_clear) struct agent_bundle other =
			AGENT_BUNDLE_INIT;

		if (foreign != NULL &&
		    agent_bundle_find_foreign(&other, &s->own, foreign, e) < 0)
			return err_wrap(e, "%s", h->node->address);
	}
	return 0;
}

/* A host whose owner cannot be determined must not block a repair of the
 * cluster, but a host of another cluster does. */
static int check_owner(struct session *s, struct err *e)
{
	s->owns = ownership_check(s, e) == 0;
	if (s->owns)
		return 0;
	if (e->kind == ERR_REFUSED || e->kind == ERR_STOPPED)
		return -1;
	for (size_t i = 0; i < s->fleet.count; i++) {
		const struct fleet_host *h = &s->fleet.hosts[i];

		if (h->up && h->err.kind != ERR_NONE)
			reporter_warn(&s->events, h->node->address,
			              "cannot check which cluster the host "
			              "belongs to: %.300s", FLEET_REASON(h));
	}
	fleet_clear_errors(&s->fleet);
	return 0;
}

/* During a migration and during its rollback, hosts have both engines. */
static enum engine_id engine_in_use(const struct session *s)
{
	return s->k.engine == ENGINE_KUBEADM ? ENGINE_KUBEADM : s->state.engine;
}

struct image_search {
	struct agent_bundle *image;
	int rc;
	struct err why;
};

static void *find_image(void *arg)
{
	struct image_search *s = arg;

	s->rc = agent_bundle_find(s->image, &s->why);
	return NULL;
}

/* Locate the image while SSH logs in. The ssh processes are started from this
 * thread, because a child process exits with the thread that started it. */
static int open_fleet(struct session *s, struct fleet_options o, struct err *e)
{
	struct image_search search = { .image = &s->own, .why = ERR_INIT };
	pthread_t thread;
	bool threaded = pthread_create(&thread, NULL, find_image, &search) == 0;
	int rc;

	o.engine = engine_in_use(s);
	o.bundle = &s->own;
	rc = fleet_open(&s->fleet, &s->c, &o, e);
	if (threaded)
		(void)pthread_join(thread, NULL);
	else
		(void)find_image(&search);
	if (search.rc < 0)
		*e = search.why;
	return search.rc < 0 ? -1 : rc;
}

int session_connect(struct session *s, const struct fleet_options *o,
                    struct err *e)
{
	if (s->state.count > 0 && !s->may_migrate)
		k8s_release_set_engine(&s->k, &s->c, s->state.engine);
	else if (s->state.engine == ENGINE_RKE)
		k8s_release_keep_engine(&s->k, &s->c, s->state.kubernetes);
	k8s_release_keep_etcd(&s->k, &s->c, s->state.kubernetes,
	                      s->state.etcd_tag);
	if (open_fleet(s, *o, e) < 0)
		return -1;
	/* Lock first, because anything read earlier could be stale. */
	if (o->changes && cluster_lock_take(s, e) < 0)
		return -1;
	(void)fleet_each(&s->fleet, ~0U, inspect_host, s);
	if (o->changes && check_architectures(s, e) < 0)
		return -1;
	find_version(s);
	return o->changes ? check_owner(s, e) : 0;
}

int session_connect_unmanaged(struct session *s, const struct fleet_options *o,
                              struct err *e)
{
	s->k.engine = ENGINE_KUBEADM;
	return open_fleet(s, *o, e);
}

/* Return true if `planned` is the member's release or a later patch release. */
static bool can_join(const struct version *planned, const struct version *is)
{
	return planned->minor == is->minor && planned->patch >= is->patch;
}

int session_keep_running_etcd(struct session *s,
                              const struct fleet_host *except, struct err *e)
{
	char *image = s->k.images[K8S_RELEASE_ETCD];
	char found[sizeof(s->k.images[0])] = "";
	struct version planned, oldest = { .minor = ~0U }, is;
	bool fits = !version_of_image(image, &planned);
	struct fleet_host *h = NULL;
	int rc = 0;

	while (!fits && (h = fleet_next(&s->fleet, CONFIG_ETCD, h)) != NULL) {
		AUTO(observed_clear) struct observed runs = OBSERVED_INIT;
		struct err why = ERR_INIT;

		if (h == except)
			continue;
		if (component_read(h, "etcd", &runs, &why) == 0 &&
		    version_of_image(runs.list[0].image, &is)) {
			fits = can_join(&planned, &is);
			if (etcd_version_is_older(&is, &oldest)) {
				oldest = is;
				STR_COPY(found, runs.list[0].image);
			}
		} else if (why.kind != ERR_NONE && why.kind != ERR_MISSING) {
			*e = why;
			rc = -1;
		}
	}
	if (fits || found[0] == '\0')
		return fits || rc == 0 ? 0 : err_wrap(
			e, "cannot determine the running version of etcd");
	reporter_warn(&s->events, s->file, "new etcd members use the running "
	              "image %s instead of %s; only 'lifeboat cluster up' "
	              "changes the etcd version", found, image);
	(void)memcpy(image, found, sizeof(found));
	return 0;
}

int session_log_in(struct session *s, const char *path, struct err *e)
{
	tunnel_http_identity_close(&s->id);
	file_contents_clear(&s->contents);
	s->contents.state = &s->state;
	pki_configure(&s->state, &s->c);
	if (file_read(path, &s->contents.state_text, e) < 0 ||
	    file_read(s->file, &s->contents.cluster, e) < 0)
		return -1;
	return tunnel_http_identity_open(&s->id, &s->state, e);
}

int session_settle(struct session *s, enum cert_key key,
                   char path[STATE_FILE_PATH], struct err *e)
{
	AUTO(pki_changes_clear) struct pki_changes made = PKI_CHANGES_INIT;
	const char *tag = k8s_release_etcd_record(&s->k, &s->c);
	bool other = strcmp(s->state.kubernetes, s->k.version.text) != 0 ||
	             strcmp(s->state.etcd_tag, tag) != 0 ||
	             engine_in_use(s) != s->state.engine;
	const bool had_signer = s->state.signer[0] != '\0';

	s->state.engine = engine_in_use(s);
	if (pki_update(&s->state, &s->c, key, clock_wall_ns() / CLOCK_NS, true,
	               &made, e) < 0 ||
	    state_nodes_update(&s->state.nodes, &s->c, &other, e) < 0)
		return -1;
	STR_COPY(s->state.kubernetes, s->k.version.text);
	STR_COPY(s->state.etcd_tag, tag);
	if ((made.count > 0 || other || path[0] == '\0') &&
	    (state_file_path(s->file, path, e) < 0 ||
	     state_write(&s->state, path, true, e) < 0))
		return -1;
	if (!had_signer && s->state.signer[0] != '\0')
		reporter_warn(&s->events, "backups", "to authenticate them if "
		              "the state file is lost, add this line to the "
		              "age key file:\n" AGE_SIGNER_COMMENT "%s",
		              s->state.signer);
	return kubeconfig_admin_write(s->file, &s->c, &s->state, e);
}

/* The state was read from this file, whose lock excludes other writers. */
int session_save(struct session *s, struct err *e)
{
	char path[STATE_FILE_PATH];

	file_wipe(&s->contents.state_text);
	return state_file_path(s->file, path, e) < 0 ||
	       state_write(&s->state, path, true, e) < 0 ? -1
	       : file_read(path, &s->contents.state_text, e);
}

int session_open(struct session *s, const char *file,
                 const struct fleet_options *o, struct err *e)
{
	char path[STATE_FILE_PATH];

	/* Report a missing state before contacting any host. */
	if (state_file_read(file, &s->state, path, e) < 0 ||
	    session_read(s, file, e) < 0 || session_connect(s, o, e) < 0)
		return -1;
	state_trust(&s->state);
	return session_log_in(s, path, e);
}

int session_etcd_host(struct session *s, const char *name,
                      struct fleet_host **out, struct err *e)
{
	for (size_t i = 0; i < s->fleet.count; i++) {
		struct fleet_host *h = &s->fleet.hosts[i];

		if (strcmp(name, h->node->address) != 0 &&
		    strcmp(name, h->node->internal) != 0 &&
		    strcmp(name, h->node->name) != 0)
			continue;
		*out = h;
		if ((h->node->roles & CONFIG_ETCD) == 0)
			return err_set(e, ERR_USAGE, "host '%s' does not have "
			               "the etcd role in '%s'", name, s->file);
		*e = h->err;
		return h->up ? 0 : -1;
	}
	return err_set(e, ERR_MISSING, "host '%s' not found in '%s'", name,
	               s->file);
}

struct engine_cluster session_for_engine(const struct session *s)
{
	return (struct engine_cluster){
		.c = &s->c, .k = &s->k, .contents = &s->contents,
		.events = &s->events,
	};
}

void session_close(struct session *s)
{
	agent_bundle_clear(&s->own);
	tunnel_http_identity_close(&s->id);
	file_contents_clear(&s->contents);
	state_clear(&s->state);
	fleet_close(&s->fleet);
	k8s_release_close(&s->k);
	config_clear(&s->c);
}
