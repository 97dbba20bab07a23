/* network_manifest.c - select and customize the manifest of a pod network. */
#include "cluster/plan/network_manifest.h"

#include "cluster/config/network_plugin.h"
#include "cluster/config/yaml_json.h"
#include "util/base/embed.h"

EMBED_FILE(network_manifest_table, "share/kubernetes/networks.tsv");

#define PODS "services.kube-controller.cluster_cidr"

/* ---- selecting the manifest ---- */

static void find_row(const char *network, const struct version *v,
                     struct network_manifest *out)
{
	const char *row = strchr(network_manifest_table, '\n') + 1;
	char since[32], name[32], from[400], sha256[DIGEST_HEX + 1];
	struct version first;

	/* The rows of each network are ordered from oldest to newest. */
	for (; sscanf(row, "%31s %31s %399s %64s", since, name, from,
	              sha256) == 4; row = strchr(row, '\n') + 1) {
		if (strcmp(name, network) != 0 ||
		    !version_parse(since, &first) || first.major != v->major ||
		    first.minor > v->minor)
			continue;
		STR_COPY(out->from, from);
		STR_COPY(out->sha256, sha256);
	}
}

bool network_manifest_find(const struct config *c, const struct k8s_release *k,
                           struct network_manifest *out)
{
	const struct network_plugin *n = network_plugin_of(c);
	const char *url = config_text(c, "network.manifest.url");

	*out = (struct network_manifest){ .network = n == NULL ? "" : n->name };
	if (config_find(c, "network.manifest") != NULL) {
		out->named = true;
		STR_COPY(out->from, url[0] != '\0' ? url
		         : config_text(c, "network.manifest.file"));
		STR_COPY(out->sha256,
		         config_text(c, "network.manifest.sha256"));
		return out->from[0] != '\0';
	}
	/* The upstream manifests support only IPv4, and IPv6 would take more
	 * than a changed setting. */
	if (n != NULL && n->installer == NETWORK_PLUGIN_UPSTREAM &&
	    strchr(config_text(c, PODS), ':') == NULL)
		find_row(n->name, &k->version, out);
	return out->from[0] != '\0';
}

/* ---- settings ---- */

/* Look up an RKE network option. For canal, "flannel_backend_type" is named
 * "canal_flannel_backend_type". */
static const char *option(const struct config *c, const char *network,
                          const char *name, const char *missing)
{
	const struct yaml_node *all = config_find(c, "network.options");
	char key[64];

	(void)snprintf(key, sizeof(key), "%s%s", strcmp(network, "canal") == 0
	               ? "canal_" : "", name);
	return config_text_in(all, key, missing);
}

void network_manifest_backend(const struct config *c, const char *network,
                              struct buf *out)
{
	const char *type = option(c, network, "flannel_backend_type", "vxlan");

	buf_printf(out, "{\"Type\": \"%s\"", type);
	if (strcmp(type, "vxlan") == 0)
		buf_printf(out, ", \"VNI\": %s, \"Port\": %s",
		           option(c, network, "flannel_backend_vni", "1"),
		           option(c, network, "flannel_backend_port", "8472"));
	buf_puts(out, "}");
}

/* Print the value for a ConfigMap key, or nothing to keep the upstream
 * value. */
static void print_value(const struct config *c, const char *network,
                        const char *key, struct buf *out)
{
	long long mtu = config_number(c, "network.mtu");

	if (strcmp(key, "net-conf.json") == 0) {
		buf_printf(out, "{\"Network\": \"%s\", \"Backend\": ",
		           config_text(c, PODS));
		network_manifest_backend(c, network, out);
		buf_puts(out, "}");
	} else if (strcmp(key, "veth_mtu") == 0 && mtu != 0) {
		buf_printf(out, "%lld", mtu);
	} else if (strcmp(key, "canal_iface") == 0) {
		buf_puts(out, option(c, network, "iface", ""));
	}
}

/* Image name suffixes, and the matching `system_images` keys without the
 * network's name as their prefix. */
static const char *const parts[][2] = {
	{ "/node", "node" }, { "/cni", "cni" }, { "/flannel", "flannel" },
	{ "/kube-controllers", "controllers" },
};

static void print_image(const struct config *c, const char *network,
                        const char *image, struct buf *out)
{
	const char *tag = strrchr(image, ':'), *slash = strchr(image, '/');
	size_t len = tag == NULL ? strlen(image) : (size_t)(tag - image);
	char key[80], registry[128];

	for (size_t i = 0; i < COUNT(parts); i++) {
		size_t n = strlen(parts[i][0]);

		(void)snprintf(key, sizeof(key), "system_images.%s_%s",
		               network, parts[i][1]);
		if (len > n && strncmp(image + len - n, parts[i][0], n) == 0 &&
		    config_find(c, key) != NULL) {
			buf_puts(out, config_text(c, key));
			return;
		}
	}
	k8s_release_registry(c, registry);
	/* "docker.io/calico/node" is "calico/node" in another registry. */
	if (registry[0] != '\0' && slash != NULL &&
	    memchr(image, '.', (size_t)(slash - image)) != NULL)
		image = slash + 1;
	buf_printf(out, "%s%s", registry, image);
}

void network_manifest_settings(const struct config *c, struct buf *out)
{
	static const char *const paths[] = { "network", "system_images" };
	char registry[128];

	k8s_release_registry(c, registry);
	buf_printf(out, "%s\n%s\n", config_text(c, PODS), registry);
	for (size_t i = 0; i < 2; i++)
		if (config_find(c, paths[i]) != NULL)
			yaml_json_print(config_find(c, paths[i]), out);
}

/* ---- rewriting the objects ---- */

#define POOL "CALICO_IPV4POOL_CIDR"

enum inside { ELSEWHERE, CONTAINERS, CONTAINER, VARIABLES };

struct print {
	const struct config *c;
	const char *network;
	struct jsonout o;
	const char *container;          /* name of the current container */
	bool placed;                    /* the pod CIDR has been written */
};

static enum inside where(enum inside in, const struct yaml_node *n)
{
	if (in == CONTAINERS)
		return CONTAINER;
	if (n->key == NULL || in == VARIABLES)
		return ELSEWHERE;
	if (in == CONTAINER && strcmp(n->key, "env") == 0)
		return VARIABLES;
	return strcmp(n->key, "containers") == 0 ||
	       strcmp(n->key, "initContainers") == 0 ? CONTAINERS : ELSEWHERE;
}

/* Set the IP pool that calico-node creates if there is none. */
static void print_pool(struct print *p)
{
	jsonout_object(&p->o, NULL);
	jsonout_str(&p->o, "name", POOL);
	jsonout_str(&p->o, "value", config_text(p->c, PODS));
	jsonout_end(&p->o);
	p->placed = true;
}

static void print_node(struct print *p, const struct yaml_node *n,
                       enum inside in);

static void print_children(struct print *p, const struct yaml_node *n,
                           enum inside in)
{
	if (in == CONTAINER)
		p->container = config_text_in(n, "name", "");
	for (const struct yaml_node *i = n->first; i != NULL; i = i->next)
		if (in != VARIABLES ||
		    strcmp(config_text_in(i, "name", ""), POOL) != 0)
			print_node(p, i, where(in, i));
	if (in == VARIABLES && strcmp(p->network, "calico") == 0 &&
	    strcmp(p->container, "calico-node") == 0)
		print_pool(p);
}

static void print_node(struct print *p, const struct yaml_node *n,
                       enum inside in)
{
	AUTO(buf_close) struct buf image = BUF_INIT(BUF_MAX_LINE);

	if (n->kind == YAML_MAP || n->kind == YAML_LIST) {
		if (n->kind == YAML_MAP)
			jsonout_object(&p->o, n->key);
		else
			jsonout_list(&p->o, n->key);
		print_children(p, n, in);
		jsonout_end(&p->o);
	} else if (n->key != NULL && strcmp(n->key, "image") == 0) {
		print_image(p->c, p->network, n->text, &image);
		jsonout_str(&p->o, n->key, image.data);
	} else {
		yaml_json_put(&p->o, n->key, n);
	}
}

static void print_map(struct print *p, const struct yaml_node *root)
{
	jsonout_object(&p->o, NULL);
	for (const struct yaml_node *n = root->first; n != NULL; n = n->next) {
		if (strcmp(n->key, "data") != 0) {
			yaml_json_put(&p->o, n->key, n);
			continue;
		}
		jsonout_object(&p->o, n->key);
		for (const struct yaml_node *i = n->first; i != NULL;
		     i = i->next) {
			AUTO(buf_close) struct buf own = BUF_INIT(BUF_MAX_TEXT);

			print_value(p->c, p->network, i->key, &own);
			jsonout_str(&p->o, i->key, own.len > 0 ? own.data
			            : i->text);
			p->placed = p->placed ||
			            strcmp(i->key, "net-conf.json") == 0;
		}
		jsonout_end(&p->o);
	}
	jsonout_end(&p->o);
}

static int set_one(struct print *p, struct kube_manifests *all,
                   struct kube_object *o, struct err *e)
{
	const struct yaml_notes no_warnings = { .report = NULL };
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	AUTO_YAML struct yaml *y = NULL;

	if (yaml_parse_loose(&y, o->name, o->text, o->len, &no_warnings, e) < 0)
		return -1;
	p->o = (struct jsonout)JSONOUT_INIT(&text, 1);
	if (strcmp(o->kind, "ConfigMap") == 0)
		print_map(p, yaml_root(y));
	else
		print_node(p, yaml_root(y), ELSEWHERE);
	if (buf_check(&text, e) < 0)
		return -1;
	o->text = arena_text(&all->texts, text.data, text.len);
	o->len = text.len;
	return o->text == NULL ? err_nomem(e) : 0;
}

int network_manifest_set(const struct network_manifest *m,
                         const struct config *c, struct kube_manifests *all,
                         struct err *e)
{
	struct print p = { .c = c, .network = m->network };

	for (size_t i = 0; i < all->count; i++) {
		struct kube_object *o = &all->list[i];

		if ((strcmp(o->kind, "ConfigMap") == 0 ||
		     strcmp(o->kind, "DaemonSet") == 0 ||
		     strcmp(o->kind, "Deployment") == 0) &&
		    set_one(&p, all, o, e) < 0)
			return -1;
	}
	return p.placed ? 0
	       : err_set(e, ERR_USAGE, "'%s' is not a %s manifest: it has no "
	                 "setting for the pod CIDR", m->from,
	                 m->network);
}
