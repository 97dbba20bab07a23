/* fill.c - write Kubernetes-like objects to etcd, under /registry or PREFIX.
 *
 * Usage: fill [--long] ENDPOINTS BYTES SEED [CA CERT KEY [PREFIX]]
 *
 * The values are JSON of 300 bytes to 6 KiB. They mix repeated words with
 * unique ones (UIDs, hashes and addresses), so that zstd level 1 compresses
 * them to about a fifth. A tenth of the keys are written twice. --long adds 64
 * KiB to each value, like a large ConfigMap, to reach many gigabytes in
 * minutes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/etcd/kv_write.h"
#include "util/base/buf.h"

enum {
	BATCH = 100, VALUE_MAX = 8192, WORDS = 2000,
	LONG = 64 << 10, LONG_BATCH = 10, STOCK = 8 << 20,
};

static uint64_t state;

/* xorshift64* (Vigna, 2016): the same values for the same seed. */
static uint64_t draw(uint64_t below)
{
	state ^= state >> 12;
	state ^= state << 25;
	state ^= state >> 27;
	return (state * UINT64_C(2685821657736338717)) % below;
}

static const char *word(void)
{
	static char words[WORDS][12];

	if (words[0][0] == '\0')
		for (size_t i = 0; i < WORDS; i++)
			for (size_t k = 0; k < 4 + i % 7; k++)
				words[i][k] = (char)('a' + draw(26));
	return words[draw(WORDS)];
}

static void fields(struct buf *b)
{
	buf_puts(b, ",\"managedFields\":[{\"manager\":\"kubelet\","
	         "\"operation\":\"Update\",\"apiVersion\":\"v1\","
	         "\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:status\":{"
	         "\"f:conditions\":{\"k:{\\\"type\\\":"
	         "\\\"ContainersReady\\\"}\":{\".\":{},"
	         "\"f:lastProbeTime\":{},\"f:lastTransitionTime\":{},"
	         "\"f:status\":{},\"f:type\":{}},"
	         "\"k:{\\\"type\\\":\\\"Ready\\\"}\":{\".\":{},"
	         "\"f:lastProbeTime\":{},\"f:lastTransitionTime\":{},"
	         "\"f:status\":{},\"f:type\":{}}},"
	         "\"f:containerStatuses\":{},"
	         "\"f:hostIP\":{},\"f:phase\":{},\"f:podIP\":{}}}}]");
}

static void object(struct buf *b, uint64_t i)
{
	uint64_t lines = draw(10) == 0 ? draw(60) : draw(14);

	buf_printf(b, "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{"
	           "\"name\":\"%s-%" PRIu64 "\",\"namespace\":\"team-%" PRIu64
	           "\",\"uid\":\"%08" PRIx64 "-%04" PRIx64 "-%012" PRIx64
	           "\",\"creationTimestamp\":\"2026-01-%02" PRIu64
	           "T08:00:00Z\",\"labels\":{\"app\":\"%s\","
	           "\"pod-template-hash\":\"%08" PRIx64 "\"}",
	           word(), i, i % 40, draw(UINT32_MAX), draw(65536),
	           draw(UINT64_C(1) << 48), 1 + i % 28, word(),
	           draw(UINT32_MAX));
	if (draw(3) > 0)
		fields(b);
	buf_puts(b, "},\"spec\":{\"containers\":[{\"env\":[");
	for (uint64_t k = 0; k < lines; k++)
		buf_printf(b, "%s{\"name\":\"%s\",\"value\":\"%s-%04" PRIx64
		           "\"}", k > 0 ? "," : "", word(), word(),
		           draw(65536));
	buf_printf(b, "],\"image\":\"registry.local/%s/%s:1.%" PRIu64
	           "\",\"resources\":{\"limits\":{"
	           "\"cpu\":\"100m\","
	           "\"memory\":\"%" PRIu64 "Mi\"}}}],"
	           "\"nodeName\":\"node-%" PRIu64 "\"},"
	           "\"status\":{\"phase\":\"Running\","
	           "\"podIP\":\"10.42.%" PRIu64 ".%" PRIu64 "\","
	           "\"containerStatuses\":[{\"containerID\":\"docker://%016"
	           PRIx64 "%016" PRIx64 "\"}]}}", word(),
	           word(), draw(99), 64 * draw(16), draw(40), draw(40),
	           draw(250), draw(UINT64_MAX), draw(UINT64_MAX));
}

/* Append object text from a random position in a prepared pool. */
static void lengthen(struct buf *b)
{
	static struct buf stock = BUF_INIT(STOCK + VALUE_MAX);

	while (stock.len < STOCK)
		object(&stock, stock.len);
	buf_append(b, stock.data + draw(STOCK - LONG), LONG);
}

static int put_batch(struct etcd_client *c, const char *directory,
                     uint64_t first, uint64_t batch, uint64_t *bytes,
                     struct err *e)
{
	static char keys[BATCH][80];
	static struct buf values[BATCH];
	struct etcd_kv_pair pairs[BATCH] = {};

	for (uint64_t i = 0; i < batch; i++) {
		/* Every tenth write updates an existing key. */
		uint64_t n = first + i;
		uint64_t id = n % 10 == 9 ? draw(n + 1) : n;

		values[i].max = VALUE_MAX + LONG;
		buf_clear(&values[i]);
		object(&values[i], id);
		if (batch < BATCH)
			lengthen(&values[i]);
		(void)snprintf(keys[i], sizeof(keys[i]), "%.30s/pods/team-%"
		               PRIu64 "/p%" PRIu64 "%s", directory, id % 40, id,
		               n % 10 == 9 && id >= first ? "-new" : "");
		/* etcd rejects a transaction that writes a key twice. */
		for (uint64_t k = 0; k < i; k++)
			if (strcmp(keys[k], keys[i]) == 0)
				(void)snprintf(keys[i], sizeof(keys[i]),
				               "%.30s/pods/again/p%" PRIu64,
				               directory, n);
		pairs[i].key.data = keys[i];
		pairs[i].key.len = strlen(keys[i]);
		pairs[i].value.data = values[i].data;
		pairs[i].value.len = values[i].len;
		*bytes += values[i].len;
	}
	return kv_write_all(c, pairs, batch, NULL, e);
}

int main(int argc, char **argv)
{
	struct etcd_client_options o = { .call_ms = 60000 };
	struct etcd_client *c;
	struct err e = ERR_INIT;
	uint64_t bytes = 0, n = 0, want, batch = BATCH;
	int rc = 0;

	if (argc > 1 && strcmp(argv[1], "--long") == 0) {
		batch = LONG_BATCH;
		argv++;
		argc--;
	}

	if (argc != 4 && argc != 7 && argc != 8) {
		(void)fprintf(stderr, "usage: fill [--long] ENDPOINTS BYTES "
		              "SEED [CA CERT KEY [PREFIX]]\n");
		return 2;
	}
	o.endpoints = argv[1];
	want = strtoull(argv[2], NULL, 10);
	if (argc >= 7) {
		o.ca_file = argv[4];
		o.cert_file = argv[5];
		o.key_file = argv[6];
	}
	state = strtoull(argv[3], NULL, 10) + UINT64_C(0x9e3779b97f4a7c15);
	c = etcd_client_new(&o, &e);
	if (c == NULL)
		rc = -1;
	for (; rc == 0 && bytes < want; n += batch)
		rc = put_batch(c, argc == 8 ? argv[7] : "/registry", n, batch,
		               &bytes, &e);
	if (rc < 0)
		(void)fprintf(stderr, "fill: %s\n", ERR_TEXT(&e));
	else
		(void)printf("%" PRIu64 " writes, %" PRIu64 " bytes\n", n,
		             bytes);
	etcd_client_free(c);
	return rc < 0;
}
