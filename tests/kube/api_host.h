/* api_host.h - the main function of test programs that run one step of `up`
 * against an API server without hosts: PROGRAM DIR CLUSTER.YML.
 *
 * DIR has the socket that leads to the API server, as ssh would create it, and
 * the files ca.crt, client.crt and client.key.  The exit code is that of `up`.
 */
#pragma once

#include <stdio.h>

#include "cluster/session/session.h"
#include "util/files/file.h"

typedef int (*api_host_step)(struct session *s, struct err *e);

static int open_key(const char *dir, const char *name, struct memfile *out,
                    struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char path[400];
	int rc;

	(void)snprintf(path, sizeof(path), "%.300s/%s", dir, name);
	rc = file_read(path, &text, e);
	if (rc == 0)
		rc = memfile_open(out, text.data, text.len, e);
	buf_close(&text);
	return rc;
}

static int run_on_host(struct session *s, const char *dir, api_host_step step,
                       struct err *e)
{
	struct fleet_host host = {
		.config = &s->c, .node = &s->c.nodes[0], .up = true,
	};
	int rc;

	STR_COPY(host.dir, dir);
	s->fleet.hosts = &host;
	s->fleet.count = 1;
	rc = step(s, e);
	s->fleet = (struct fleet)FLEET_INIT;
	return rc;
}

static int api_host_main(int argc, char **argv, api_host_step step)
{
	struct session s = SESSION_INIT;
	struct err e = ERR_INIT;
	int code = 0;

	if (argc != 3) {
		(void)fprintf(stderr, "usage: %s DIR CLUSTER.YML\n", argv[0]);
		return 2;
	}
	if (session_read(&s, argv[2], &e) < 0 ||
	    open_key(argv[1], "ca.crt", &s.id.api.ca, &e) < 0 ||
	    open_key(argv[1], "client.crt", &s.id.api.cert, &e) < 0 ||
	    open_key(argv[1], "client.key", &s.id.api.key, &e) < 0 ||
	    run_on_host(&s, argv[1], step, &e) < 0) {
		(void)fprintf(stderr, "%s\n", ERR_TEXT(&e));
		code = err_exit_code(e.kind);
	}
	session_close(&s);
	return code;
}
