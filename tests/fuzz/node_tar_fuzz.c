/* node_tar_fuzz.c - fuzz node-files.tar, and the manifests in it. */
#include <stdlib.h>

#include "cluster/plan/node_inspect.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_needs.h"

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

static void rebuild(const struct node_tar *t)
{
	const struct reporter events = { .quiet = true };
	const struct node_adapt a = { .events = &events };
	struct node_plan_source source = { .files = *t };
	struct node_plan p = {
		.host = "h", .from = &source, .name = "n", .address = "::2",
	};
	struct node_needs needs = { .minor = 0 };
	struct err e = ERR_INIT;

	if (node_profile_read(&source.is, t, &e) == 0 &&
	    node_adapt_run(&a, &p, &e) == 0)
		write_back(&p.files);
	(void)!node_needs_read(&needs, t, &e);
	node_needs_clear(&needs);
	node_tar_clear(&p.files);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct strvec missing = STRVEC_INIT;
	struct node_tar t = NODE_TAR_INIT;
	struct node_inspect_owner owner;
	struct err e = ERR_INIT;

	if (node_tar_parse(&t, data, size, &e) < 0)
		return 0;
	rebuild(&t);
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
