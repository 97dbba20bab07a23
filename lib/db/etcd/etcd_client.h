/* etcd_client.h - a client for the endpoints of an etcd cluster.
 *
 * A `struct etcd_client` keeps connections and auth tokens between calls. If a
 * user and password are given, it authenticates once per endpoint, and again
 * when the token expires. It also works with servers that have authentication
 * disabled. Every call blocks, up to its timeout. Calls to all endpoints run
 * concurrently, so dead endpoints cost only one timeout. The RPCs are declared
 * in etcd_kv.h, etcd_maintenance.h and etcd_cluster.h. A client must not be
 * used by two threads at once, or from a call's callback. */
#pragma once

#include "db/etcd/etcd_errors.h"
#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/net/grpc_frame.h"

enum {
	ETCD_CLIENT_ENDPOINTS_MAX = 64,
	ETCD_CLIENT_URL_MAX = 256,
};

/* Pass this as the endpoint index to try all endpoints in turn, starting with
 * the last one that worked. */
#define ETCD_CLIENT_ANY SIZE_MAX

struct etcd_client;

struct etcd_client_options {
	/* "https://a:2379,https://b:2379", as described in etcd_endpoints.h.
	 * The default scheme is https if a TLS file is given, and otherwise
	 * http. */
	const char *endpoints;
	const char *ca_file, *cert_file, *key_file;     /* PEM, or NULL */
	/* The same for the members' peer URLs; see etcd_peer.h. */
	const char *peer_ca_file, *peer_cert_file, *peer_key_file;
	const char *unix_socket;        /* connect through it; NULL for TCP */
	const char *user, *password;    /* or NULL; copied, and wiped later */
	unsigned connect_ms;            /* TCP and TLS; 0: 3 s */
	unsigned call_ms;               /* a quick call; 0: 5 s */
	unsigned slow_ms;               /* a hash or compaction; 0: 60 s */
	unsigned idle_ms;               /* an idle stream; 0: 30 s */
	/* abort if non-zero; optional */
	const volatile sig_atomic_t *stop;
};

struct etcd_client *etcd_client_new(const struct etcd_client_options *o,
                                    struct err *e) MUST_USE;
void etcd_client_free(struct etcd_client *c);
/* Free a client at the end of its scope; see AUTO(). */
#define AUTO_ETCD_CLIENT AUTO(etcd_client_free_at)
static inline void etcd_client_free_at(struct etcd_client **c)
{
	etcd_client_free(*c);
}

size_t etcd_client_count(const struct etcd_client *c);
/* The URL of endpoint `i`, for messages. */
const char *etcd_client_url(const struct etcd_client *c, size_t i);
/* Return the etcd error of the last call, if it failed. */
enum etcd_errors etcd_client_fault(const struct etcd_client *c);
/* Return whether the last call failed before the request was sent. */
bool etcd_client_unsent(const struct etcd_client *c);

/* Return whether the last response exceeded the size limit of its buffer. */
bool etcd_client_too_long(const struct etcd_client *c);

/* ---- for the modules that implement RPCs ---- */

struct ProtobufCMessage;
struct ProtobufCMessageDescriptor;

struct etcd_client_rpc {
	const char *method;             /* "Service/Method" in etcdserverpb */
	const struct ProtobufCMessage *request;
	bool idempotent;                /* safe to retry */
	bool slow;                      /* use slow_ms instead of call_ms */
	bool bulk;                      /* call_ms limits only silence */
	unsigned total_ms;              /* overrides the others if non-zero */
	/* Receives the bytes of a stream, whose only timeout is idle_ms. */
	const struct grpc_frame_sink *sink;
	size_t max;
	bool endless;                   /* no timeout at all, only `stop` */
};

/* The result of one of several concurrent calls. Always close `reply`. */
struct etcd_client_result {
	int rc;
	struct err err;
	enum etcd_errors fault;
	struct buf reply;
};

/* Call one endpoint or ETCD_CLIENT_ANY, and store the response in `reply`,
 * which is ignored for a stream. */
int etcd_client_call(struct etcd_client *c, size_t endpoint,
                     const struct etcd_client_rpc *rpc, struct buf *reply,
                     struct err *e) MUST_USE;
/* Like etcd_client_call(), but decode the response as a message of `type`.
 * Returns the message, which the caller frees, or NULL on failure. */
void *etcd_client_ask(struct etcd_client *c, size_t endpoint,
                      const struct etcd_client_rpc *rpc,
                      const struct ProtobufCMessageDescriptor *type,
                      struct err *e) MUST_USE;
/* Free a decoded message, or NULL, at the end of its scope; see AUTO(). */
#define AUTO_MESSAGE AUTO(etcd_client_free_message_at)
void etcd_client_free_message_at(void *pointer);
/* Call all endpoints concurrently. `answers` has etcd_client_count()
 * entries. */
void etcd_client_call_all(struct etcd_client *c,
                          const struct etcd_client_rpc *rpc,
                          struct etcd_client_result *answers);
/* Append the body of an HTTP GET of `path`, such as "/metrics", to `body`. */
int etcd_client_get(struct etcd_client *c, size_t endpoint, const char *path,
                    struct buf *body, struct err *e) MUST_USE;
/* Report that the response to `method` could not be decoded. */
int etcd_client_undecodable(const char *method, struct err *e);
