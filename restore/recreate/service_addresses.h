/* service_addresses.h - release the node ports and cluster IPs of a deleted
 * Service if other Services have them by now. */
#pragma once

#include "restore/objects/live_objects.h"
#include "util/base/strvec.h"

/* Zero it before its first use. */
struct service_addresses {
	struct strvec used;             /* "ADDRESS=NAMESPACE/NAME" */
	bool loaded;
};

/* Remove the addresses of `service` that another Service has in `now`, so that
 * the API server allocates new ones. Append a line to `notes` for each. */
int service_addresses_adapt(struct service_addresses *a,
                            struct live_objects *now, struct json *service,
                            struct buf *notes, struct err *e) MUST_USE;
/* The same for the address that the API server's error `message` rejects.
 * Returns false if the message is about something else. */
bool service_addresses_drop_rejected(struct json *service, const char *message,
                                     struct buf *notes);
void service_addresses_clear(struct service_addresses *a);
