/* resource_key.c - parses registry keys and matches resource names. */
#include "db/objects/resource_key.h"

#include "util/base/macro.h"
#include "util/base/str.h"

/* ---- the API server's --etcd-prefix ---- */

/* The directories of the built-in resources, between spaces.  The most frequent
 * come first. */
static const char namespaced[] =
	" pods events leases secrets configmaps replicasets deployments "
	"endpointslices serviceaccounts rolebindings roles jobs cronjobs "
	"controllerrevisions daemonsets statefulsets persistentvolumeclaims "
	"ingress networkpolicies horizontalpodautoscalers poddisruptionbudgets "
	"limitranges resourcequotas controllers podtemplates "
	"csistoragecapacities resourceclaims resourceclaimtemplates "
	"leasecandidates podcertificaterequests workloads podgroups ";
static const char cluster_scoped[] =
	" minions namespaces persistentvolumes clusterroles "
	"clusterrolebindings masterleases peerserverleases ranges ipaddresses "
	"servicecidrs csinodes csidrivers volumeattachments storageclasses "
	"volumeattributesclasses priorityclasses runtimeclasses ingressclasses "
	"flowschemas prioritylevelconfigurations certificatesigningrequests "
	"clustertrustbundles podsecuritypolicy deviceclasses resourceslices "
	"storageversions mutatingwebhookconfigurations "
	"validatingwebhookconfigurations mutatingadmissionpolicies "
	"mutatingadmissionpolicybindings validatingadmissionpolicies "
	"validatingadmissionpolicybindings devicetaintrules "
	"storageversionmigrations ";

static bool is_listed(const char *list, const char *word, size_t len)
{
	for (const char *at = list; at[1] != '\0'; at = strchr(at + 1, ' '))
		if (at[1] == word[0] && strcspn(at + 1, " ") == len &&
		    memcmp(at + 1, word, len) == 0)
			return true;
	return false;
}

/* Can an object's key continue with the path component `word`, if `rest` more
 * components follow it? */
static bool is_directory(const char *word, size_t len, size_t rest)
{
	if (memchr(word, '.', len) != NULL)     /* an API group */
		return rest == 2 || rest == 3;
	if (rest == 3)
		return is_listed(" services ", word, len);
	if (rest == 2)
		return is_listed(namespaced, word, len);
	return rest == 1 && is_listed(cluster_scoped, word, len);
}

/* `*is_known` is set if an API group or a built-in resource ends the prefix. */
static size_t find_prefix(const void *key, size_t len, bool *is_known)
{
	const char *start = key, *end = start + len;
	const char *first = len < 3 || start[0] != '/' ? NULL
	                    : memchr(start + 1, '/', len - 1);
	const char *next;
	size_t rest = 0;

	*is_known = false;
	if (first == NULL)
		return 0;
	for (const char *at = first + 1; at < end; at++)
		rest += *at == '/';
	for (const char *at = first; rest > 0; at = next, rest--) {
		next = memchr(at + 1, '/', (size_t)(end - at - 1));
		*is_known = is_directory(at + 1, (size_t)(next - at - 1), rest);
		if (*is_known)
			return (size_t)(at - start);
	}
	return (size_t)(first - start);
}

size_t resource_key_prefix_len(const void *key, size_t len)
{
	bool is_known;

	return find_prefix(key, len, &is_known);
}

bool resource_key_has_known_layout(const void *key, size_t len)
{
	bool is_known;

	return find_prefix(key, len, &is_known) > 0 && is_known;
}

/* ---- keys ---- */

/* Resources whose name in etcd keys differs from their API name. */
static const char *const renamed[][2] = {
	{ "minions", "nodes" }, { "controllers", "replicationcontrollers" },
	{ "ingress", "ingresses" },
	{ "podsecuritypolicy", "podsecuritypolicies" },
	{ "services/specs", "services" }, { "services/endpoints", "endpoints" },
};

/* Copy the next path component. Returns false at the end, or if it is empty or
 * too long. */
static bool part(const char **at, const char *end, char *out, size_t size)
{
	const char *slash;
	size_t n;

	if (*at >= end)
		return false;
	slash = memchr(*at, '/', (size_t)(end - *at));
	n = (size_t)((slash == NULL ? end : slash) - *at);
	str_copy_upto(out, size, *at, n);
	*at += n + 1;
	return n > 0 && n < size;
}

static void rename_resource(struct resource_key *n)
{
	for (size_t i = 0; i < COUNT(renamed); i++)
		if (n->resource[0] == renamed[i][0][0] &&
		    strcmp(n->resource, renamed[i][0]) == 0)
			STR_COPY(n->resource, renamed[i][1]);
}

/* Other programs store keys in the same etcd that can look like object keys.
 * `key` has a prefix, and therefore at least two bytes. */
static bool is_foreign(const char *key, size_t len)
{
	static const char *const all[] = {
		"/calico/", "/coreos.com/", "/cilium/", "/skydns/",
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (key[1] == all[i][1] && len > strlen(all[i]) &&
		    memcmp(key, all[i], strlen(all[i])) == 0)
			return true;
	return false;
}

void resource_key_clear(struct resource_key *n)
{
	n->resource[0] = n->space[0] = n->name[0] = '\0';
}

bool resource_key_has_default_prefix(const void *key, size_t len)
{
	static const char *const all[] = { "/registry/", "/kubernetes.io/" };

	for (size_t i = 0; i < COUNT(all); i++)
		if (len > strlen(all[i]) &&
		    memcmp(key, all[i], strlen(all[i])) == 0)
			return true;
	return false;
}

static bool split_key(struct resource_key *out, const void *key, size_t len)
{
	const size_t prefix_len = resource_key_prefix_len(key, len);
	const char *at = key, *end = at + len;
	char first[100], second[100];

	if (prefix_len == 0 || memchr(key, '\0', len) != NULL ||
	    is_foreign(key, len))
		return false;
	at += prefix_len + 1;
	if (!part(&at, end, first, sizeof(first)))
		return false;
	str_copy_upto(out->resource, sizeof(out->resource), first,
	              strlen(first));
	/* Keys of non-core API groups start with the group. */
	if (strchr(first, '.') != NULL || strcmp(first, "services") == 0) {
		if (!part(&at, end, second, sizeof(second)))
			return false;
		if (strchr(first, '.') != NULL)
			(void)snprintf(out->resource, sizeof(out->resource),
			               "%s.%s", second, first);
		else
			(void)snprintf(out->resource, sizeof(out->resource),
			               "%s/%s", first, second);
	}
	rename_resource(out);
	if (at >= end)
		return false;
	if (memchr(at, '/', (size_t)(end - at)) != NULL &&
	    !part(&at, end, out->space, sizeof(out->space)))
		return false;
	str_copy_upto(out->name, sizeof(out->name), at, (size_t)(end - at));
	return out->name[0] != '\0';
}

bool resource_key_parse(struct resource_key *out, const void *key, size_t len)
{
	resource_key_clear(out);
	if (split_key(out, key, len))
		return true;
	resource_key_clear(out);
	return false;
}

/* ---- resource names ---- */

static const char *const short_names[][2] = {
	{ "cm", "configmaps" }, { "cj", "cronjobs" },
	{ "crd", "customresourcedefinitions" },
	{ "crds", "customresourcedefinitions" },
	{ "csr", "certificatesigningrequests" }, { "deploy", "deployments" },
	{ "ds", "daemonsets" }, { "ep", "endpoints" }, { "ev", "events" },
	{ "hpa", "horizontalpodautoscalers" }, { "ing", "ingresses" },
	{ "ip", "ipaddresses" }, { "limits", "limitranges" },
	{ "netpol", "networkpolicies" },
	{ "no", "nodes" }, { "ns", "namespaces" },
	{ "pc", "priorityclasses" }, { "pdb", "poddisruptionbudgets" },
	{ "po", "pods" }, { "psp", "podsecuritypolicies" },
	{ "pv", "persistentvolumes" }, { "pvc", "persistentvolumeclaims" },
	{ "quota", "resourcequotas" }, { "rc", "replicationcontrollers" },
	{ "rs", "replicasets" }, { "sa", "serviceaccounts" },
	{ "sc", "storageclasses" }, { "sts", "statefulsets" },
	{ "svc", "services" }, { "vac", "volumeattributesclasses" },
};

/* Match a singular or plural: "policy" and "policies", "class" and "classes",
 * "pod" and "pods". */
static bool matches_plural(const char *word, size_t n, const char *plural,
                           size_t m)
{
	if (n == m)
		return strncasecmp(word, plural, n) == 0;
	if (strncasecmp(word, plural, n > 0 ? n - 1 : 0) != 0)
		return false;
	if (m == n + 2 && (word[n - 1] == 'y' || word[n - 1] == 'Y'))
		return strncmp(plural + n - 1, "ies", 3) == 0;
	return strncasecmp(word, plural, n) == 0 &&
	       ((m == n + 1 && plural[n] == 's') ||
	        (m == n + 2 && strncmp(plural + n, "es", 2) == 0));
}

bool resource_key_matches(const char *word, const char *resource)
{
	size_t n = strcspn(word, "."), m = strcspn(resource, ".");

	/* This runs for each key, so compare the first letters first. */
	for (size_t i = 0; i < COUNT(short_names); i++)
		if ((word[0] | ' ') == short_names[i][0][0] &&
		    resource[0] == short_names[i][1][0] &&
		    n == strlen(short_names[i][0]) &&
		    strncasecmp(word, short_names[i][0], n) == 0 &&
		    str_equals(short_names[i][1], resource, m))
			return true;
	if (!matches_plural(word, n, resource, m))
		return false;
	/* If both `word` and the key name a group, they must match. */
	return word[n] == '\0' || resource[m] == '\0' ||
	       strcasecmp(word + n, resource + m) == 0;
}

static bool matches_any(const char *word, const char *list)
{
	struct resource_key n;
	size_t len;

	for (const char *at = list + 1; *at != '\0'; at += len + 1) {
		len = strcspn(at, " ");
		str_copy_upto(n.resource, sizeof(n.resource), at, len);
		rename_resource(&n);
		if (resource_key_matches(word, n.resource))
			return true;
	}
	return false;
}

bool resource_key_is_builtin(const char *word)
{
	return matches_any(word, namespaced) ||
	       matches_any(word, cluster_scoped) ||
	       matches_any(word, " services endpoints apiservices "
	                   "customresourcedefinitions ");
}
