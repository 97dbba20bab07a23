/* node_tar_fuzz.c - fuzz node-files.tar, and the manifests in it. */
#include <stdlib.h>

#include "cluster/plan/node_inspect.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* An archive that was written must be accepted. */
static void write_back(const struct node_tar *t)
{
	struct node_tar again = NODE_TAR_INIT;
	struct memtar out = MEMTAR_INIT;
	struct err e = ERR_INIT;

	if (t->count > 0 && node_tar_write(t, &out, &e) == 0 &&
	    (node_tar_parse(&again, out.tar.data, out.tar.len, &e) < 0 ||
	     again.count != t->count))
		abort();
	node_tar_clear(&again);
	memtar_clear(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct strvec missing = STRVEC_INIT;
	struct node_tar t = NODE_TAR_INIT;
	struct node_inspect_owner owner;
	struct err e = ERR_INIT;

	if (node_tar_parse(&t, data, size, &e) < 0)
		return 0;
	node_inspect_owner(&t, &owner);
	(void)!node_inspect_missing(&t, &missing, &e);
	for (size_t i = 0; i < missing.count; i++)
		(void)!node_tar_put(&t, missing.list[i], 0600, "x", 1, &e);
	node_tar_remove(&t, "/etc/kubernetes/pki/etcd");
	write_back(&t);
	strvec_clear(&missing);
	node_tar_clear(&t);
	return 0;
}
