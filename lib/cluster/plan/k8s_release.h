/* k8s_release.h - the images and flags for a Kubernetes version.
 *
 * Both come from the built-in tables in share/kubernetes; images in cluster.yml
 * take precedence. Opening never rejects a version, because a cluster that
 * needs recovery may run any. An unknown version gets the flags of the nearest
 * older one, and k8s_release_warning() warns about it. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/config/version.h"
#include "cluster/plan/etcd_version.h"
#include "cluster/plan/observed.h"
#include "util/base/strvec.h"
#include "util/formats/json.h"

/* The columns of images.tsv, whose headers are the keys of `system_images`. */
enum k8s_release_image {
	K8S_RELEASE_ETCD,
	K8S_RELEASE_KUBERNETES,
	K8S_RELEASE_TOOLS,
	K8S_RELEASE_PAUSE,
	K8S_RELEASE_COREDNS,
	K8S_RELEASE_METRICS,
	K8S_RELEASE_INGRESS,
	K8S_RELEASE_FLANNEL,
	K8S_RELEASE_FLANNEL_CNI,
	K8S_RELEASE_IMAGES,
};

enum k8s_release_source {       /* where the essential images come from */
	K8S_RELEASE_TABLES,     /* the built-in tables */
	K8S_RELEASE_FILE,       /* cluster.yml */
	K8S_RELEASE_KUBEADM,    /* kubeadm derives them from the version */
	K8S_RELEASE_HOSTS,      /* the running containers */
	K8S_RELEASE_GUESS,      /* guessed from another version's images */
};

struct k8s_release {
	struct version version;
	enum k8s_release_source source;
	enum engine_id engine;
	bool engine_set;                /* by k8s_release_set_engine() */
	bool named;                     /* cluster.yml sets the version */
	bool assumed;                   /* the version is only a default */
	bool untold;                    /* containers exist, but do not show
	                                 * their version */
	char not_taken[64];             /* the configured version if another is
	                                 * used; otherwise "" */
	char like[64];                  /* the version whose flags are used */
	/* The tag of the default etcd image; "" if the image is RKE's, or if
	 * cluster.yml names one. */
	char etcd_tag[ETCD_VERSION_TAG];
	/* See k8s_release_keep_etcd(). */
	char kept_etcd_tag[ETCD_VERSION_TAG];
	unsigned kept_minor;
	struct json *options;
	char images[K8S_RELEASE_IMAGES][160];
};
#define K8S_RELEASE_INIT { .options = NULL }

/* The containers that show a cluster's version and images. */
enum { K8S_RELEASE_PARTS = 4 };
extern const char *const k8s_release_parts[K8S_RELEASE_PARTS];

/* Resolve the release from cluster.yml and the tables. Fails only if memory
 * runs out or the tables are inconsistent. Call k8s_release_close() even
 * then. */
int k8s_release_open(struct k8s_release *k, const struct config *c,
                     struct err *e) MUST_USE;
/* Check that `options` has flags for each version in `images`, the text of
 * images.tsv. An API server without its flags would accept any client, so this
 * fails with ERR_CORRUPT. */
int k8s_release_check_tables(const char *images, const struct json *options,
                             struct err *e) MUST_USE;
/* If the release is still undetermined, use that of the cluster. `runs` has up
 * to one of each of k8s_release_parts, from any host. `last` is the version in
 * the state file, or "". */
void k8s_release_take_running(struct k8s_release *k, const struct config *c,
                              const struct observed *runs, const char *last);
/* Plan for this engine, regardless of cluster.yml. */
void k8s_release_set_engine(struct k8s_release *k, const struct config *c,
                            enum engine_id engine);
/* Keep a cluster on RKE's containers unless cluster.yml names kubeadm. `last`
 * is the version that it has run in them, or "" for a new cluster. */
void k8s_release_keep_engine(struct k8s_release *k, const struct config *c,
                             const char *last);
/* Keep a cluster's default etcd until its Kubernetes minor version changes.
 * `last` is the version in the state file, and `tag` the result of
 * k8s_release_etcd_record() that was stored with it. */
void k8s_release_keep_etcd(struct k8s_release *k, const struct config *c,
                           const char *last, const char *tag);
/* Return what the state file records about the etcd image: etcd_tag, or a
 * marker if cluster.yml overrides a default other than RKE's image. */
const char *k8s_release_etcd_record(const struct k8s_release *k,
                                    const struct config *c);
/* Use the etcd image with this tag from kubeadm's repository. */
void k8s_release_set_etcd(struct k8s_release *k, const struct config *c,
                          const char *tag);
/* Return true if the version or its images are undetermined, so that inspecting
 * the hosts can help. */
bool k8s_release_is_unknown(const struct k8s_release *k);
/* Format a warning about the version. Return false if there is none. */
enum { K8S_RELEASE_UNTESTED = 300 };
bool k8s_release_warning(const struct k8s_release *k,
                         char out[K8S_RELEASE_UNTESTED]);
/* Fails with ERR_USAGE if a cluster cannot be built or upgraded to the
 * release. */
int k8s_release_check(const struct k8s_release *k, struct err *e) MUST_USE;
/* Fails with ERR_USAGE if the planned etcd would not start. */
int k8s_release_check_etcd(const struct k8s_release *k, const struct config *c,
                           struct err *e) MUST_USE;
/* Find the newest version with public images, overall ("") or within a minor
 * version ("v1.30"). If there is none, `release` is copied to `out`. */
void k8s_release_newest(const char *release, char out[64]);
/* Set and remove the flags of a component ("kubelet") for this version. */
void k8s_release_flags(const struct k8s_release *k, const char *component,
                       struct strvec *flags);
/* Return the default registry as "host/", or "". It applies to images that
 * cluster.yml does not name. */
void k8s_release_registry(const struct config *c, char out[128]);
/* Build kubeadm's image repository, and a component's image in it. */
void k8s_release_repository(const struct config *c, char out[128]);
void k8s_release_kubeadm_image(const struct k8s_release *k,
                               const struct config *c, const char *component,
                               char out[160]);
/* Format the version without its build: "v1.30.14". */
void k8s_release_release(const struct k8s_release *k, char out[40]);
void k8s_release_close(struct k8s_release *k);
