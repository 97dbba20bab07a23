/* sudo_call.h - one program that runs on a host through `lifeboat-onhost
 * serve`; the client side of agent_wire.h. */
#pragma once

#include "cluster/hosts/agent.h"
#include "cluster/hosts/ssh_exec.h"

struct sudo_call {
	const struct agent *agent;
	bool exclusive;                 /* see AGENT_WIRE_EXCLUSIVE */
	const struct stream_sink *output;       /* or NULL */
	/* Return as soon as the program prints something, and leave it running
	 * until `x` is closed. */
	bool background;
};

/* Send the request to the server that was started in `x`, and read the
 * response.  Errors are as for agent_run().  *out_exited is set if the program
 * has exited, with any code, and the server awaits the next call. */
int sudo_call_run(struct ssh_exec *x, const struct sudo_call *c,
                  bool *out_exited, struct err *e) MUST_USE;
