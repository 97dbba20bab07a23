/* cmd_etcd_digest.c - the "ask" command: print a digest of etcd's data. */
#include "agent/onhost/commands.h"

#include "db/etcd/etcd_digest.h"
#include "util/base/wait.h"
#include "util/formats/jsonout.h"

int cmd_etcd_digest_run(int argc, char **argv, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct etcd_client_options client = { .endpoints = argv[0] };
	struct etcd_digest digest;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

	if (argc != 2)
		return err_set(e, ERR_USAGE,
		               "ask requires a URL and a revision");
	c = etcd_client_new(&client, e);
	if (c == NULL ||
	    etcd_digest_read(c, strtoull(argv[1], NULL, 10),
	                     wait_ms(WAIT_ETCD_CALL), &digest, e) < 0)
		return -1;
	jsonout_object(&o, NULL);
	jsonout_str(&o, "version", digest.version);
	jsonout_u64(&o, "revision", digest.revision);
	jsonout_u64(&o, "keys", digest.keys);
	jsonout_u64(&o, "hash", digest.hash);
	jsonout_end(&o);
	return cmd_print(&text, e);
}
