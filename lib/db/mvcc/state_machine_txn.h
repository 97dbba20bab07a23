/* state_machine_txn.h - the requests that write rows. */
#pragma once

#include "db/mvcc/state_machine.h"

#define STATE_MACHINE_TXN_UNKNOWN \
	"an unknown request, probably from a newer etcd (upgrade Lifeboat)"

/* Apply a put, delete, transaction or lease revocation.  `no_space` says that
 * the NOSPACE alarm is active. */
int state_machine_txn_apply(struct state_machine *m,
                            const struct protobuf_field *request,
                            bool no_space, const char **out_undecided,
                            struct err *e) MUST_USE;
