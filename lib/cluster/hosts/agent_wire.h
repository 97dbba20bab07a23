/* agent_wire.h - the protocol between the sudo transport and `lifeboat-onhost
 * serve`, which runs one program at a time.
 *
 * Both ends are the same build.  Before each call, the server prints a line
 * with AGENT_WIRE_GREETING and a new public key.  Then both send frames: a
 * type, a 32-bit little-endian length, and that many bytes.  The client keeps
 * the connection open after its request; when it closes, the server kills the
 * program. */
#pragma once

#include "util/base/macro.h"

#define AGENT_WIRE_GREETING "lifeboat-serve "

enum { AGENT_WIRE_HEADER = 5, AGENT_WIRE_MAX = 128 << 10 };

enum agent_wire_type {
	/* The request starts with one of these, which contain the run ID.  The
	 * next holder of the cluster lock kills an exclusive call. */
	AGENT_WIRE_EXCLUSIVE = 'x',
	AGENT_WIRE_SHARED = 's',
	AGENT_WIRE_KEY = 'k',           /* the client's public key */
	/* The fields of struct agent.  The first argument is the program. */
	AGENT_WIRE_ARGUMENT = 'a',
	AGENT_WIRE_DIRECTORY = 'd',
	AGENT_WIRE_VOLUMES = 'v',
	AGENT_WIRE_NETWORK = 'n',
	AGENT_WIRE_FILES = 't',         /* the next part of the tar archive */
	AGENT_WIRE_FILE = 'f',          /* the next part of /stage/file */
	AGENT_WIRE_START = 'g',         /* ends the request */

	/* The response. */
	AGENT_WIRE_STDOUT = 'O',
	AGENT_WIRE_STDERR = 'E',
	AGENT_WIRE_KEEPALIVE = 'K',     /* lets sshd detect a dead client */
	AGENT_WIRE_EXIT = 'X',          /* one byte, the exit code; the last */
};

/* Files and output can contain secrets; see agent_cipher.h.  Arguments never
 * do, and stay readable so that sudo's log still shows what was run. */
static inline bool agent_wire_is_encrypted(int type)
{
	return type == AGENT_WIRE_FILES || type == AGENT_WIRE_FILE ||
	       type == AGENT_WIRE_STDOUT || type == AGENT_WIRE_STDERR;
}
