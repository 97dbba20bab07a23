/* rescue_v2.c - finds keys of etcd's v2 API, which no snapshot can hold. */
#include <string.h>

#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"

/* The v2 store has the clients' keys here, and the members below "/0". */
#define KEYS "/1/"

enum { V2_METHOD = 2, V2_PATH = 3 };    /* fields of etcdserverpb.Request */

static bool starts_with(struct protobuf_field f, const char *text)
{
	return f.len >= strlen(text) && memcmp(f.data, text, strlen(text)) == 0;
}

static bool writes_key(const void *request, size_t len)
{
	const struct protobuf_field method =
		protobuf_find(request, len, V2_METHOD);

	return (starts_with(method, "PUT") || starts_with(method, "POST")) &&
	       starts_with(protobuf_find(request, len, V2_PATH), KEYS);
}

static bool has_keys(const struct rescue *r)
{
	static const char node[] = "\"Path\":\"" KEYS;
	const struct snapfile *store = &r->roles.snapshot;

	for (size_t i = raft_log_position(r->log, store->index + 1);
	     i < r->log->count; i++) {
		const struct raft_log_entry *entry = &r->log->entries[i];
		const struct protobuf_field body = rescue_body(entry);

		/* The request may be wrapped in an InternalRaftRequest. */
		if (body.number == REQUEST_V2 &&
		    (writes_key(entry->request, entry->len) ||
		     writes_key(body.data, body.len)))
			return true;
	}
	return store->data_len > 0 &&
	       memmem(store->data, store->data_len, node, strlen(node)) != NULL;
}

void rescue_v2_warn(struct rescue *r)
{
	if (has_keys(r))
		buf_puts(&r->report.warnings, "clients wrote keys with the v2 "
		         "API, which are not rescued; keep the data "
		         "directories if you need them\n");
}
