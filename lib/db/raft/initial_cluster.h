/* initial_cluster.h - the initial members of a new cluster, and their IDs.
 *
 * The input is the value of etcd's --initial-cluster, and etcd's rules apply: a
 * URL consists only of a scheme and host:port, and is kept verbatim except that
 * the scheme is lower-cased. Host names are never resolved. Whitespace and
 * quotes around an item are trimmed.
 *
 * As in etcd, the IDs are derived from the URLs and the token, not from the
 * names. initial_cluster_bind_to_data() can then change the cluster ID. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum {
	INITIAL_CLUSTER_MAX = 64,
	INITIAL_CLUSTER_URLS = 8,       /* per member */
	INITIAL_CLUSTER_URL_LEN = 255, INITIAL_CLUSTER_NAME_LEN = 255,
	INITIAL_CLUSTER_TEXT_MAX = 64 << 10,  /* limit for the input text */
	INITIAL_CLUSTER_JSON_MAX = 8 << 10,
};

struct initial_cluster_one {
	char name[INITIAL_CLUSTER_NAME_LEN + 1];
	/* The peer URLs, sorted. */
	char urls[INITIAL_CLUSTER_URLS][INITIAL_CLUSTER_URL_LEN + 1];
	size_t n_urls;
	uint64_t id;
};

struct initial_cluster {
	struct initial_cluster_one *list;  /* sorted by ID */
	size_t n;
	uint64_t cluster_id;
};
#define INITIAL_CLUSTER_INIT { .list = NULL }

/* Parse `initial_cluster`. Fails with ERR_USAGE, naming the invalid part. On
 * success, free the result with initial_cluster_close(). */
int initial_cluster_parse(struct initial_cluster *m,
                          const char *initial_cluster, const char *token,
                          struct err *e) MUST_USE;
/* Find the member `name`, and check that its URLs match the comma-separated
 * `peer_urls`, as etcd does with its own flags. */
int initial_cluster_self(const struct initial_cluster *m, const char *name,
                         const char *peer_urls,
                         const struct initial_cluster_one **out, struct err *e)
	MUST_USE;
/* Make the cluster ID depend on `digest`, which identifies the data.  etcd
 * rejects peers with another cluster ID, so members that start with different
 * data cannot form one cluster.  The member IDs do not change. */
int initial_cluster_bind_to_data(struct initial_cluster *m, const void *digest,
                                 size_t len, struct err *e) MUST_USE;
void initial_cluster_close(struct initial_cluster *m);

/* Append a member in etcd's encoding: {"id":...,"peerURLs":[...],"name":...} */
void initial_cluster_json(const struct initial_cluster_one *m, struct buf *b);
/* Append {"peerURLs":[...]}. */
void initial_cluster_attributes_json(const struct initial_cluster_one *m,
                                     struct buf *b);

/* Validate the `len` bytes at `text`, ignoring surrounding whitespace, and
 * write the URL with a lower-case scheme to `out`. Fails with ERR_USAGE. */
int initial_cluster_url(const char *text, size_t len, char *out, size_t size,
                        struct err *e) MUST_USE;
