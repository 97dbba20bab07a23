/* adopt_pod.c - read the settings of static pods, and separate the shared ones
 * from those of a single node. */
#include "provision/cmd/adopt.h"

#include "cluster/plan/desired_kubeadm.h"
#include "cluster/plan/kubeadm_patch.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

#define IMAGE "spec.containers[0].image"
#define FIELD_PATH "valueFrom.fieldRef.fieldPath"

const struct json *adopt_pod_find(const struct adopt_api *a,
                                  const char *component, const char *node)
{
	const struct json *all = json_member(a->pods, "items");

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *pod = json_item(all, i);

		if (json_is_text(pod, "metadata.labels.component", component) &&
		    (node == NULL ||
		        strcmp(json_text_at(pod, "spec.nodeName"), node) == 0))
			return pod;
	}
	return NULL;
}

const char *adopt_pod_flag(const struct json *pod, const char *start)
{
	const struct json *all = json_find(pod, "spec.containers[0].command");

	for (size_t i = 0; i < json_count(all); i++) {
		const char *word = json_text_at(json_item(all, i), "");

		if (str_has_prefix(word, start))
			return word + strlen(start);
	}
	return NULL;
}

/* ---- one pod ---- */

/* FLAGS has the first occurrence of each flag, as "name=value", and REPEATED
 * has the later ones. */
enum { FLAGS, REPEATED, BINDS, VARIABLES, LISTS };

struct pod_settings {
	struct strvec lists[LISTS];
};

static const char *component_of(const struct json *pod)
{
	return json_text_at(pod, "metadata.labels.component");
}

/* Flags that are derived from the nodes or other keys, or that kubeadm sets
 * depending on the version. */
static bool is_planned(const char *name)
{
	return str_list_has("advertise-address advertise-client-urls "
	                    "cluster-cidr etcd-servers "
	                    "experimental-initial-corrupt-check "
	                    "experimental-watch-progress-notify-interval "
	                    "initial-advertise-peer-urls initial-cluster "
	                    "initial-cluster-state listen-client-urls "
	                    "listen-peer-urls name requestheader-allowed-names "
	                    "service-cluster-ip-range "
	                    "watch-progress-notify-interval", " ", name);
}

static void read_flags(const struct json *pod, struct pod_settings *out)
{
	const struct json *all = json_find(pod, "spec.containers[0].command");
	AUTO(strvec_clear) struct strvec seen = STRVEC_INIT;
	char name[160];

	for (size_t i = 1; i < json_count(all); i++) {
		const char *word = json_text_at(json_item(all, i), "");
		size_t n = strcspn(word, "=");

		if (word[n] != '=' || n < 3)
			continue;
		(void)snprintf(name, sizeof(name), "%.*s", (int)n - 2,
		               word + 2);
		if (is_planned(name))
			continue;
		if (strvec_has(&seen, name))
			strvec_add(&out->lists[REPEATED], "%s", word + 2);
		else if (!desired_kubeadm_is_usual(component_of(pod), word))
			strvec_add(&out->lists[FLAGS], "%s", word + 2);
		strvec_add(&seen, "%s", name);
	}
	out->lists[FLAGS].failed |= seen.failed;
}

/* Add a component's implicit defaults where Lifeboat's defaults differ. */
static void add_defaults(const struct json *pod, struct strvec *flags)
{
	static const char *const all[][3] = {
		{ "etcd", "heartbeat-interval", "100" },
		{ "etcd", "election-timeout", "1000" },
		{ "kube-apiserver", "enable-admission-plugins", "" },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (strcmp(all[i][0], component_of(pod)) == 0 &&
		    strvec_get(flags, all[i][1]) == NULL)
			strvec_add(flags, "%s=%s", all[i][1], all[i][2]);
}

static const char *dir_of(const struct json *pod, const char *volume)
{
	const struct json *all = json_find(pod, "spec.volumes");

	return json_text_at(json_lookup_item(all, "name", volume),
	                    "hostPath.path");
}

static void read_binds(const struct json *pod, struct strvec *out)
{
	const struct json *all = json_find(pod, "spec.containers[0]."
	                                   "volumeMounts");

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *m = json_item(all, i);
		const char *name = json_text_at(m, "name");
		/* The API server has validated the type. */
		bool ro = json_lookup_flag(m, "readOnly");

		if (dir_of(pod, name)[0] != '\0' &&
		    strstr(name, "ca-certificates") == NULL &&
		    strncmp(name, "etc-pki", 7) != 0 &&
		    !str_list_has("ca-certs etcd-certs flexvolume-dir "
		                  "k8s-certs kubeconfig", " ", name))
			strvec_add(out, "%s:%s%s", dir_of(pod, name),
			           json_text_at(m, "mountPath"),
			           ro ? ":ro" : "");
	}
}

static void read_variables(const struct json *pod, struct strvec *out)
{
	const struct json *all = json_find(pod, "spec.containers[0].env");

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *variable = json_item(all, i);
		const char *name = json_text_at(variable, "name");
		const char *field = json_text_at(variable, FIELD_PATH);

		if (field[0] != '\0')
			strvec_add(out, "%s=" KUBEADM_PATCH_FIELD "%s)", name,
			           field);
		else
			strvec_add(out, "%s=%s", name,
			           json_text_at(variable, "value"));
	}
}

static struct pod_settings read_settings(const struct json *pod)
{
	struct pod_settings s = { .lists = { STRVEC_INIT } };

	read_flags(pod, &s);
	add_defaults(pod, &s.lists[FLAGS]);
	read_binds(pod, &s.lists[BINDS]);
	read_variables(pod, &s.lists[VARIABLES]);
	return s;
}

/* Return true if an allocation has failed. */
static bool clear_settings(struct pod_settings *s)
{
	bool failed = false;

	for (int i = 0; i < LISTS; i++) {
		failed |= s->lists[i].failed;
		strvec_clear(&s->lists[i]);
	}
	return failed;
}

/* ---- shared settings ---- */

static bool is_same_list(const struct strvec *a, const struct strvec *b)
{
	for (size_t i = 0; i < a->count && i < b->count; i++)
		if (strcmp(a->list[i], b->list[i]) != 0)
			return false;
	return a->count == b->count;
}

/* A colon is part of an IPv6 address, but separates IPv4 from its port. */
static bool extends(char c, const char *address)
{
	return isalnum((unsigned char)c) || c == '.' ||
	       (c == ':' && strchr(address, ':') != NULL);
}

bool adopt_pod_has_address(const char *text, const char *address)
{
	size_t n = address == NULL ? 0 : strlen(address);

	for (const char *at = text; n > 0 && (at = strstr(at, address)) != NULL;
	     at++)
		if ((at == text || !extends(at[-1], address)) &&
		    !extends(at[n], address))
			return true;
	return false;
}

/* Reduce `shared` to what `pod` also has. If it is the only such pod, a setting
 * with the address of its node is not shared, because it would be wrong on a
 * node that is added later. The order matters in REPEATED and VARIABLES, so
 * they are shared whole. */
static void intersect(const struct adopt_api *a, const struct json *pod,
                      bool alone, struct pod_settings *shared)
{
	const char *address = adopt_pod_flag(
		adopt_pod_find(a, "kube-apiserver",
		               json_text_at(pod, "spec.nodeName")),
		"--advertise-address=");
	struct pod_settings own = read_settings(pod);

	for (int i = 0; i < LISTS; i++) {
		struct strvec *old = &shared->lists[i];
		struct strvec kept = { .failed = old->failed };

		for (size_t k = 0; k < old->count; k++)
			if (strvec_has(&own.lists[i], old->list[k]) &&
			    !(alone &&
			      adopt_pod_has_address(old->list[k], address)))
				strvec_add(&kept, "%s", old->list[k]);
		if (i != FLAGS && i != BINDS && !kept.failed &&
		    (kept.count < old->count ||
		     !is_same_list(&kept, &own.lists[i])))
			strvec_clear(&kept);
		strvec_clear(old);
		*old = kept;
	}
	shared->lists[FLAGS].failed |= clear_settings(&own);
}

static struct pod_settings read_shared(const struct adopt_api *a,
                                       const char *component)
{
	const struct json *all = json_member(a->pods, "items");
	struct pod_settings shared = read_settings(
		adopt_pod_find(a, component, NULL));
	size_t pods = 0;

	for (size_t i = 0; i < json_count(all); i++)
		pods += strcmp(component_of(json_item(all, i)), component) == 0;
	for (size_t i = 0; i < json_count(all); i++)
		if (strcmp(component_of(json_item(all, i)), component) == 0)
			intersect(a, json_item(all, i), pods == 1, &shared);
	return shared;
}

static struct pod_settings read_own(const struct adopt_api *a,
                                    const struct json *pod)
{
	struct pod_settings all = read_settings(pod);
	struct pod_settings shared = read_shared(a, component_of(pod));
	struct pod_settings own = { .lists = { STRVEC_INIT } };

	for (int i = 0; i < LISTS; i++)
		for (size_t k = 0; k < all.lists[i].count; k++)
			if (!strvec_has(&shared.lists[i], all.lists[i].list[k]))
				strvec_add(&own.lists[i], "%s",
				           all.lists[i].list[k]);
	own.lists[FLAGS].failed |= clear_settings(&all);
	own.lists[FLAGS].failed |= clear_settings(&shared);
	return own;
}

/* ---- writing ---- */

static void put_flags(const struct strvec *flags, bool repeated,
                      struct jsonout *o)
{
	char name[160];

	for (size_t i = 0; i < flags->count; i++) {
		const char *flag = flags->list[i];
		size_t n = strcspn(flag, "=");

		(void)snprintf(name, sizeof(name), "%.*s", (int)n, flag);
		if (!repeated) {
			jsonout_str(o, name, flag + n + 1);
			continue;
		}
		if (strvec_get(flags, name) != flag + n + 1)
			continue;
		jsonout_list(o, name);
		for (size_t k = i; k < flags->count; k++)
			if (strncmp(flags->list[k], flag, n + 1) == 0)
				jsonout_str(o, NULL, flags->list[k] + n + 1);
		jsonout_end(o);
	}
}

/* Also clears `s`. */
static void put_settings(struct pod_settings *s, struct jsonout *o)
{
	static const char *const keys[LISTS] = {
		"extra_args", "extra_args_array", "extra_binds", "extra_env",
	};

	for (int i = 0; i < LISTS; i++) {
		const struct strvec *list = &s->lists[i];

		if (list->count == 0)
			continue;
		if (i == FLAGS || i == REPEATED) {
			jsonout_object(o, keys[i]);
			put_flags(list, i == REPEATED, o);
		} else {
			jsonout_list(o, keys[i]);
			for (size_t k = 0; k < list->count; k++)
				jsonout_str(o, NULL, list->list[k]);
		}
		jsonout_end(o);
	}
	o->b->failed |= clear_settings(s);
}

void adopt_pod_begin_shared(const struct adopt_api *a, const char *key,
                            const char *component, struct jsonout *o)
{
	struct pod_settings shared = read_shared(a, component);

	jsonout_object(o, key);
	put_settings(&shared, o);
}

void adopt_pod_put_node(const struct adopt_api *a, const char *node,
                        struct jsonout *o)
{
	static const char *const services[][2] = {
		{ "etcd", "etcd" }, { "kube-api", "kube-apiserver" },
		{ "kube-controller", "kube-controller-manager" },
		{ "scheduler", "kube-scheduler" },
	};
	bool begun = false;

	for (size_t i = 0; i < COUNT(services); i++) {
		struct pod_settings own = read_own(
			a, adopt_pod_find(a, services[i][1], node));
		size_t count = 0;

		for (int k = 0; k < LISTS; k++)
			count += own.lists[k].count;
		if (count == 0) {
			o->b->failed |= clear_settings(&own);
			continue;
		}
		if (!begun)
			jsonout_object(o, "services");
		begun = true;
		jsonout_object(o, services[i][0]);
		put_settings(&own, o);
		jsonout_end(o);
	}
	if (begun)
		jsonout_end(o);
}

/* ---- refusals ---- */

/* Refuse settings that the cluster.yml would lose: the next `up` would restart
 * the component without them. */
static int check_container(const struct json *container, struct err *e)
{
	const struct json *words = json_member(container, "command");
	const struct json *env = json_member(container, "env");

	if (json_count(json_member(container, "args")) > 0)
		return err_set(e, ERR_REFUSED, "'args' is not supported: move "
		               "the flags to 'command'");
	for (size_t i = 1; i < json_count(words); i++) {
		const char *word = json_text_at(json_item(words, i), "");

		if (strncmp(word, "--", 2) != 0 || strchr(word, '=') == NULL)
			return err_set(e, ERR_REFUSED, "argument '%.*s' is not "
			               "supported: write it as --name=value",
			               (int)strcspn(word, "="), word);
	}
	for (size_t i = 0; i < json_count(env); i++) {
		const struct json *v = json_item(env, i);

		if (json_find(v, "valueFrom") != NULL &&
		    json_find(v, FIELD_PATH) == NULL)
			return err_set(e, ERR_REFUSED, "variable %.100s: only "
			               "'fieldRef' is supported in "
			               "'valueFrom'; give it a fixed value",
			               json_text_at(v, "name"));
	}
	return 0;
}

static int check_pod(const struct adopt_api *a, const struct json *pod,
                     struct err *e)
{
	const char *first = json_text_at(
		adopt_pod_find(a, component_of(pod), NULL), IMAGE);

	if (strcmp(json_text_at(pod, IMAGE), first) != 0)
		return err_set(e, ERR_REFUSED, "it runs %.150s, but another "
		               "node runs %.150s: use the same image on all "
		               "nodes first", json_text_at(pod, IMAGE), first);
	return check_container(json_find(pod, "spec.containers[0]"), e);
}

int adopt_pod_check(const struct adopt_api *a, struct err *e)
{
	const struct json *all = json_member(a->pods, "items");

	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *pod = json_item(all, i);

		if (desired_is_component(component_of(pod)) &&
		    check_pod(a, pod, e) < 0)
			return err_wrap(e, "static pod %.100s",
			                json_text_at(pod, "metadata.name"));
	}
	return 0;
}
