/* kube_client.h - Kubernetes API requests with the user's kubeconfig. Unlike
 * kube_api.h, it needs neither a cluster.yml nor SSH. All calls block. */
#pragma once

#include "util/formats/json.h"
#include "util/net/http.h"

struct kube_client_session;

struct kube_client {
	char context[256], server[1024];
	bool insecure;                  /* the server is not verified */
	const char *node_file;          /* the admin.conf chosen, or NULL */
	struct kube_client_session *session;
};

/* One request. Zero means "default" or "none" in every field. */
struct kube_client_call {
	const char *method;             /* NULL: GET */
	const char *path;               /* already percent-encoded */
	const char *body;
	const char *header;             /* an Accept or Content-Type header */
	struct json **out;              /* the response; the caller frees it */
	size_t max_bytes;               /* of the response */
	struct buf *warnings;           /* receives one line for each */

	/* Results: */
	int status;                     /* HTTP status, or 0 if no response */
	char reason[64];                /* of a failure, such as "Invalid" */
	char explanation[1024];         /* the API server's own words */
};

/* The arguments are those of kubeconfig_in_read(). No request is sent. Call
 * kube_client_close() even on failure. */
int kube_client_open(struct kube_client *c, const char *kubeconfig,
                     const char *context, struct err *e) MUST_USE;
/* Use this https URL in place of the kubeconfig's server. */
int kube_client_set_server(struct kube_client *c, const char *url,
                           struct err *e) MUST_USE;
/* Open another connection like `c`, which must outlive it, for use in another
 * thread.  With an exec credential plugin, which may prompt, out->session stays
 * NULL.  Call kube_client_close() even on failure. */
int kube_client_open_second(struct kube_client *out,
                            const struct kube_client *c, struct err *e)
	MUST_USE;
/* Send a request. A response other than 2xx fails with the server's message:
 * ERR_MISSING for 404, ERR_REMOTE for 429 and 5xx, and otherwise ERR_REFUSED.
 * A GET is retried for a while after 429 and 5xx. A caught signal (interrupt.h)
 * aborts the request with ERR_STOPPED.
 *
 * An exec credential plugin runs before the first request, when its credentials
 * have expired, and after a 401, which repeats the request once. If the plugin
 * fails, all later requests fail with the same error. */
int kube_client_send(struct kube_client *c, struct kube_client_call *call,
                     struct err *e) MUST_USE;
/* Accepts a zeroed client. */
void kube_client_close(struct kube_client *c);
