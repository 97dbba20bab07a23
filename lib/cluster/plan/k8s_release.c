/* k8s_release.c - look up images and flags in the built-in release tables. */
#include "cluster/plan/k8s_release.h"

#include "cluster/config/kubeadm.h"
#include "cluster/config/type_check.h"
#include "util/base/embed.h"

EMBED_FILE(kube_options, "share/kubernetes/options.json");
EMBED_FILE(kube_images, "share/kubernetes/images.tsv");

#define DEFAULT_REPOSITORY "registry.k8s.io"

static const char *next_row(const char *row)
{
	return strchr(row, '\n') + 1;
}

/* Skip the header row. */
static const char *first_row(void)
{
	return next_row(kube_images);
}

/* Find the row of this exact version, or else the newest build of it: "v1.20.4"
 * matches "v1.20.4-rancher1-1". */
static const char *find_row(const char *version)
{
	const char *found = NULL;
	size_t n = strlen(version);

	for (const char *at = first_row(); *at != '\0'; at = next_row(at)) {
		if (strncmp(at, version, n) != 0)
			continue;
		if (at[n] == '\t')
			return at;
		if (at[n] == '-')
			found = at;
	}
	return found;
}

static void copy_name(const char *row, char out[64])
{
	(void)snprintf(out, 64, "%.*s", (int)strcspn(row, "\t"), row);
}

/* Find the last row whose minor version is not newer than `v`, or the first row
 * if all are newer. */
static const char *find_nearest(const struct version *v)
{
	const char *found = first_row();
	struct version is;
	char name[64];

	for (const char *at = first_row(); *at != '\0'; at = next_row(at)) {
		copy_name(at, name);
		if (version_parse(name, &is) &&
		    (is.major < v->major ||
		     (is.major == v->major && is.minor <= v->minor)))
			found = at;
	}
	return found;
}

void k8s_release_newest(const char *release, char out[64])
{
	size_t n = strlen(release);

	(void)snprintf(out, 64, "%s", release);
	for (const char *at = first_row(); *at != '\0'; at = next_row(at)) {
		const char *image = strstr(at, "\trancher/hyperkube:");

		/* Consider only releases with public images; those of the
		 * latest releases require a subscription. */
		if (strncmp(at, release, n) == 0 && (n == 0 || at[n] == '.') &&
		    image != NULL && image < next_row(at))
			copy_name(at, out);
	}
}

/* Return true if cluster.yml names all essential images. */
static bool names_all(const struct config *c)
{
	return config_find(c, "system_images.etcd") != NULL &&
	       config_find(c, "system_images.kubernetes") != NULL &&
	       config_find(c, "system_images.kubernetes_services_sidecar") !=
	       NULL &&
	       config_find(c, "system_images.pod_infra_container") != NULL;
}

void k8s_release_registry(const struct config *c, char out[128])
{
	const struct yaml_node *n = config_first(c, "private_registries");
	bool is = false;

	out[0] = '\0';
	for (; n != NULL && !is; n = n->next) {
		const struct yaml_node *mark = yaml_get(n, "is_default");

		if (mark != NULL && type_check_bool(mark, &is) && is)
			(void)snprintf(out, 128, "%.126s/",
			               config_text_in(n, "url", "docker.io"));
	}
}

/* Return a column of the row, and its length in `len`. */
static const char *column(const char *row, int number, size_t *len)
{
	const char *at = row + strcspn(row, "\t") + 1;

	for (; number > 0; number--)
		at += strcspn(at, "\t\n") + 1;
	*len = strcspn(at, "\t\n");
	return at;
}

static void read_images(struct k8s_release *k, const struct config *c,
                        const char *row)
{
	char registry[128];

	k8s_release_registry(c, registry);
	for (int i = 0; i < K8S_RELEASE_IMAGES; i++) {
		size_t n;
		const char *at = column(row, i, &n);

		/* The rows of early versions lack some images. */
		(void)snprintf(k->images[i], sizeof(k->images[i]), "%s%.*s",
		               n > 0 ? registry : "", (int)n, at);
	}
}

/* For a version that is not in the tables, guess an image of that version, even
 * though it may not exist: an older API server might not understand the data in
 * etcd. The build "v1.32.4-rancher1-1" has the image tag "v1.32.4-rancher1". */
static void guess_image(struct k8s_release *k)
{
	char *image = k->images[K8S_RELEASE_KUBERNETES];
	const char *text = k->version.text, *build = strstr(text, "-rancher");
	size_t name = (size_t)(strrchr(image, ':') - image);

	build = build == NULL ? NULL : strchr(build + 1, '-');
	(void)snprintf(image + name, sizeof(k->images[0]) - name, ":%s%.*s",
	               text[0] == 'v' ? "" : "v",
	               build == NULL ? (int)strlen(text) : (int)(build - text),
	               text);
}

/* Apply `system_images`, whose keys are the column headers. */
static void read_named_images(struct k8s_release *k, const struct config *c)
{
	char path[64];

	for (int i = 0; i < K8S_RELEASE_IMAGES; i++) {
		const struct yaml_node *n;
		size_t len;
		const char *key = column(kube_images, i, &len);

		(void)snprintf(path, sizeof(path), "system_images.%.*s",
		               (int)len, key);
		n = config_find(c, path);
		if (n != NULL && n->kind == YAML_SCALAR)
			STR_COPY(k->images[i], n->text);
	}
}

/* Without `engine`, use kubeadm for versions that have no RKE images. */
static bool wants_kubeadm(const struct k8s_release *k, const struct config *c)
{
	return config_find(c, "engine") != NULL
	               ? kubeadm_is_named(c)
	               : k->version.major == 1 &&
	                         k->version.minor >= KUBEADM_WITHOUT_RKE &&
	                         k->version.minor <= KUBEADM_NEWEST &&
	                         config_find(c, "system_images.kubernetes") ==
	                                 NULL;
}

void k8s_release_set_etcd(struct k8s_release *k, const struct config *c,
                          const char *tag)
{
	char repository[128];

	k8s_release_repository(c, repository);
	(void)snprintf(k->images[K8S_RELEASE_ETCD], sizeof(k->images[0]),
	               "%s/etcd:%.23s", repository, tag);
}

static void choose_etcd(struct k8s_release *k, const struct config *c)
{
	const char *tag = etcd_version_default(k->version.minor);

	if (k->kept_minor == k->version.minor)
		tag = k->kept_etcd_tag;
	if (k->engine != ENGINE_KUBEADM ||
	    config_find(c, "system_images.etcd") != NULL)
		tag = "";
	STR_COPY(k->etcd_tag, tag);
	if (tag[0] != '\0')
		k8s_release_set_etcd(k, c, tag);
}

/* RKE's tables end at 1.32.  Later versions get the CoreDNS of their kubeadm,
 * which omits the image's directory in a custom repository. */
static void choose_coredns(struct k8s_release *k, const struct config *c)
{
	/* CoreDNSVersion in kubeadm's constants.go, newest first. */
	static const struct {
		unsigned minor;
		const char *tag;
	} rows[] = {
		{ 37, "v1.14.6" }, { 36, "v1.14.2" }, { 35, "v1.13.1" },
		{ 34, "v1.12.1" }, { 33, "v1.12.0" },
	};
	char repository[128];

	k8s_release_repository(c, repository);
	for (size_t i = 0; i < COUNT(rows); i++) {
		if (k->version.minor < rows[i].minor)
			continue;
		(void)snprintf(k->images[K8S_RELEASE_COREDNS],
		               sizeof(k->images[0]), "%s%s/coredns:%.8s",
		               repository,
		               strcmp(repository, DEFAULT_REPOSITORY) == 0
		               ? "/coredns" : "", rows[i].tag);
		return;
	}
}

/* Set everything that follows from k->version. */
static void resolve(struct k8s_release *k, const struct config *c)
{
	char name[72];
	const char *row;

	(void)snprintf(name, sizeof(name), "%s%s",
	               k->version.text[0] == 'v' ? "" : "v", k->version.text);
	row = find_row(name);
	if (!k->engine_set)
		k->engine = wants_kubeadm(k, c) ? ENGINE_KUBEADM : ENGINE_RKE;
	if (row != NULL)
		k->source = K8S_RELEASE_TABLES;
	else if (names_all(c))
		k->source = K8S_RELEASE_FILE;
	else if (k->engine == ENGINE_KUBEADM)
		k->source = K8S_RELEASE_KUBEADM;
	else
		k->source = K8S_RELEASE_GUESS;
	if (row == NULL)
		row = find_nearest(&k->version);
	copy_name(row, k->like);
	read_images(k, c, row);
	if (k->source == K8S_RELEASE_GUESS)
		guess_image(k);
	choose_etcd(k, c);
	if (k->engine == ENGINE_KUBEADM)
		choose_coredns(k, c);
	read_named_images(k, c);
}

/* A release without its own entry uses the flags of its minor version. */
static const struct json *minor_flags(const struct json *options,
                                      const char *version)
{
	struct version v = { .text = "" };
	char minor[32];

	(void)version_parse(version, &v);
	(void)snprintf(minor, sizeof(minor), "v%u.%u", v.major, v.minor);
	return json_member(options, minor);
}

int k8s_release_check_tables(const char *images, const struct json *options,
                             struct err *e)
{
	char name[64];

	for (const char *at = next_row(images); *at != '\0';
	     at = next_row(at)) {
		copy_name(at, name);
		if (minor_flags(options, name) == NULL) {
			(void)err_set(e, ERR_CORRUPT, "the built-in flags for "
			              "Kubernetes %s are missing", name);
			return err_hint(e, "this version is in "
			                "share/kubernetes/images.tsv but not "
			                "in options.json: add it and rebuild");
		}
	}
	return 0;
}

int k8s_release_open(struct k8s_release *k, const struct config *c,
                     struct err *e)
{
	const struct yaml_node *node = NULL;
	char newest[64];

	k->named = version_of(c, &k->version, &node);
	if (!k->named) {
		if (node != NULL)
			STR_COPY(k->not_taken, node->text);
		k8s_release_newest("", newest);
		(void)version_parse(newest, &k->version);
	}
	k->assumed = !k->named;
	resolve(k, c);
	return json_parse(&k->options, kube_options, strlen(kube_options),
	                  BUF_MAX_TEXT, e) < 0 ? -1
	       : k8s_release_check_tables(kube_images, k->options, e);
}

/* ---- kubeadm ---- */

void k8s_release_set_engine(struct k8s_release *k, const struct config *c,
                            enum engine_id engine)
{
	k->engine_set = true;
	k->engine = engine;
	resolve(k, c);
}

void k8s_release_keep_engine(struct k8s_release *k, const struct config *c,
                             const char *last)
{
	if (last[0] != '\0' && !kubeadm_is_named(c))
		k8s_release_set_engine(k, c, ENGINE_RKE);
}

static const char custom_etcd[] = "custom";

const char *k8s_release_etcd_record(const struct k8s_release *k,
                                    const struct config *c)
{
	return k->engine == ENGINE_KUBEADM &&
	       etcd_version_default(k->version.minor)[0] != '\0' &&
	       config_find(c, "system_images.etcd") != NULL ? custom_etcd
	                                                    : k->etcd_tag;
}

void k8s_release_keep_etcd(struct k8s_release *k, const struct config *c,
                           const char *last, const char *tag)
{
	static const struct version rkes_etcd = { .major = 3, .minor = 5 };
	struct version v;

	/* A cluster without a tag runs RKE's image, unless its kubeadm cannot
	 * start that; it then ran an image that cluster.yml named. */
	if (!version_parse(last, &v) || strcmp(tag, custom_etcd) == 0 ||
	    (tag[0] == '\0' && !etcd_version_fits_kubeadm(&rkes_etcd, v.minor)))
		return;
	k->kept_minor = v.minor;
	STR_COPY(k->kept_etcd_tag, tag);
	resolve(k, c);
}

void k8s_release_repository(const struct config *c, char out[128])
{
	const char *named = config_text(c, "kubeadm.image_repository");

	k8s_release_registry(c, out);
	if (named[0] != '\0' || out[0] == '\0')
		(void)snprintf(out, 128, "%s", named[0] != '\0' ? named
		               : DEFAULT_REPOSITORY);
	if (out[strlen(out) - 1] == '/')
		out[strlen(out) - 1] = '\0';
}

void k8s_release_release(const struct k8s_release *k, char out[40])
{
	(void)snprintf(out, 40, "v%u.%u.%u", k->version.major, k->version.minor,
	               k->version.patch);
}

void k8s_release_kubeadm_image(const struct k8s_release *k,
                               const struct config *c, const char *component,
                               char out[160])
{
	char repository[128], release[40];

	k8s_release_repository(c, repository);
	k8s_release_release(k, release);
	(void)snprintf(out, 160, "%.110s/%.25s:%.20s", repository, component,
	               release);
}

/* ---- the running version ---- */

const char *const k8s_release_parts[K8S_RELEASE_PARTS] = {
	"kube-apiserver", "kubelet", "etcd", "service-sidekick",
};

bool k8s_release_is_unknown(const struct k8s_release *k)
{
	return !k->named || k->source == K8S_RELEASE_GUESS;
}

static bool is_same_release(const struct version *a, const struct version *b)
{
	return a->major == b->major && a->minor == b->minor &&
	       a->patch == b->patch;
}

static void set_images(struct k8s_release *k, const struct observed *runs,
                       const struct observed_container *kubernetes)
{
	const struct observed_container *etcd = observed_find(runs, "etcd");
	const struct observed_container *tools = observed_find(
		runs, "service-sidekick");
	const char *const images[] = {
		[K8S_RELEASE_ETCD] = etcd == NULL ? NULL : etcd->image,
		[K8S_RELEASE_KUBERNETES] = kubernetes->engine == ENGINE_RKE
		                           ? kubernetes->image : NULL,
		[K8S_RELEASE_TOOLS] = tools == NULL ? NULL : tools->image,
		[K8S_RELEASE_PAUSE] = observed_flag(
			observed_find(runs, "kubelet"),
			"--pod-infra-container-image"),
	};

	for (size_t i = 0; i < COUNT(images); i++)
		if (images[i] != NULL)
			STR_COPY(k->images[i], images[i]);
}

void k8s_release_take_running(struct k8s_release *k, const struct config *c,
                              const struct observed *runs, const char *last)
{
	const struct observed_container *r = observed_find(runs,
	                                                   "kube-apiserver");
	struct version is = { .text = "" }, built = { .text = "" };

	if (!k8s_release_is_unknown(k))
		return;
	if (r == NULL)
		r = observed_find(runs, "kubelet");
	if (r != NULL && !version_of_image(r->image, &is))
		r = NULL;
	/* Prefer the version in the state file, which includes RKE's build
	 * suffix; an image tag does not. */
	if (version_parse(last, &built) &&
	    (r == NULL || is_same_release(&is, &built)))
		is = built;
	k->untold = runs->count > 0 && is.text[0] == '\0';
	if (is.text[0] == '\0')
		return;
	if (k->named && is_same_release(&is, &k->version))
		is = k->version;
	else if (k->named)
		STR_COPY(k->not_taken, k->version.text);
	k->version = is;
	k->assumed = false;
	resolve(k, c);
	if (r == NULL)
		return;
	set_images(k, runs, r);
	read_named_images(k, c);
	if (k->source == K8S_RELEASE_GUESS)
		k->source = K8S_RELEASE_HOSTS;
}

/* ---- warnings and errors ---- */

static const char unknown[] = "is not a known version";

/* Return true if the flags come from the same minor version. */
static bool has_own_flags(const struct k8s_release *k)
{
	struct version like;

	if (k->engine == ENGINE_KUBEADM)
		return k->version.major == 1 &&
		       k->version.minor <= KUBEADM_NEWEST;
	return version_parse(k->like, &like) &&
	       like.major == k->version.major &&
	       like.minor == k->version.minor;
}

bool k8s_release_warning(const struct k8s_release *k,
                         char out[K8S_RELEASE_UNTESTED])
{
	const char *is = k->version.text;

	out[0] = '\0';
	if (k->not_taken[0] != '\0')
		(void)snprintf(out, K8S_RELEASE_UNTESTED,
		               "Kubernetes %s %s: %s %s", k->not_taken, unknown,
		               k->assumed ? "assuming"
		                          : "using the cluster's version", is);
	else if (k->assumed)
		(void)snprintf(out, K8S_RELEASE_UNTESTED,
		               "no Kubernetes version is set or known to be "
		               "running: assuming %s", is);
	else if (k->source == K8S_RELEASE_GUESS || !has_own_flags(k))
		(void)snprintf(out, K8S_RELEASE_UNTESTED,
		               "Kubernetes %s %s: using the flags of %s", is,
		               unknown, k->like);
	return out[0] != '\0';
}

int k8s_release_check(const struct k8s_release *k, struct err *e)
{
	static const struct version any = { .major = ~0U };
	char first[64], last[64];

	copy_name(first_row(), first);
	copy_name(find_nearest(&any), last);
	if (k->untold && k->not_taken[0] == '\0') {
		(void)err_set(e, ERR_USAGE, "no Kubernetes version is set, and "
		              "the cluster's images do not show it");
		return err_hint(e, "set 'kubernetes_version' to the running "
		                "version");
	}
	if (k->engine == ENGINE_KUBEADM && k->version.minor < KUBEADM_OLDEST) {
		(void)err_set(e, ERR_USAGE, "kubeadm requires Kubernetes 1.%d "
		              "or later, not %s",
		              KUBEADM_OLDEST, k->version.text);
		return err_hint(e, "upgrade without 'engine: kubeadm' first");
	}
	if (k->source != K8S_RELEASE_GUESS && k->not_taken[0] == '\0')
		return 0;
	(void)err_set(e, ERR_USAGE, "Kubernetes %s %s", k->not_taken[0] != '\0'
	              ? k->not_taken : k->version.text, unknown);
	return err_hint(e, "the known versions are RKE's, from %s to %s; for "
	                "others, set system_images.etcd, kubernetes, "
	                "kubernetes_services_sidecar and pod_infra_container; "
	                "for later ones, use 'engine: kubeadm'", first, last);
}

int k8s_release_check_etcd(const struct k8s_release *k, const struct config *c,
                           struct err *e)
{
	bool by_kubeadm = k->engine == ENGINE_KUBEADM;
	struct version etcd;

	if (!version_of_image(k->images[K8S_RELEASE_ETCD], &etcd))
		return 0;
	if (by_kubeadm && !etcd_version_fits_kubeadm(&etcd, k->version.minor))
		return err_set(e, ERR_USAGE, "kubeadm 1.%u cannot start etcd "
		               "%s: upgrade etcd to 3.6 with Kubernetes 1.35 "
		               "first", k->version.minor, etcd.text);
	return etcd_version_check_flags(c, &etcd, by_kubeadm, e);
}

/* ---- flags ---- */

/* Find the flags of this exact version, or else of its minor version. */
static const struct json *find_flags(const struct k8s_release *k)
{
	const struct json *v = json_member(k->options, k->version.text);

	return v != NULL ? v : minor_flags(k->options, k->like);
}

void k8s_release_flags(const struct k8s_release *k, const char *component,
                       struct strvec *flags)
{
	const struct json *all = json_member(find_flags(k), component), *value;
	const char *name;
	void *it = NULL;

	while (all != NULL && (name = json_each(all, &it, &value)) != NULL) {
		const char *text = json_text(value);

		if (text == NULL || text[0] == '\0')
			strvec_drop(flags, name);
		else
			strvec_set(flags, name, "%s", text);
	}
}

void k8s_release_close(struct k8s_release *k)
{
	json_free(k->options);
	*k = (struct k8s_release)K8S_RELEASE_INIT;
}
