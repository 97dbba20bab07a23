/* install_signing.h - gives all hosts of an installation one signing key.
 *
 * Note each host, decide, install, and then record the signers.  A key that a
 * host already has is kept, and copied to the others. */
#pragma once

#include "cluster/hosts/fleet.h"
#include "snapshotd/install/install_input.h"

/* The values of --sign. */
enum install_signing_mode {
	INSTALL_SIGNING_AUTO, INSTALL_SIGNING_ON, INSTALL_SIGNING_OFF,
	INSTALL_SIGNING_NEW_KEY,
};

/* Complete the request for the hosts of `hosts`, or for NULL this one.  etcd
 * has `members`.  Nothing is written. */
int install_signing_decide(struct install_input *in,
                           const struct install_flags *f, struct fleet *hosts,
                           size_t members, struct err *e) MUST_USE;
/* After the installation, put the signers into the operator's age key files. */
int install_signing_record(const struct install_input *in,
                           const struct install_flags *f,
                           struct err *e) MUST_USE;
