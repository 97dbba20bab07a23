/* follow.c - records a change log as the daemon does, for tests. It stops at a
 * given revision and writes a section after each message.
 *
 * follow URL DIR FROM UNTIL [NODE] */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/changelog/changelog_writer.h"
#include "db/etcd/etcd_watch.h"
#include "db/mvcc/record.h"
#include "util/base/clock.h"

static volatile sig_atomic_t stop;

struct follow {
	struct changelog_writer_options o;
	struct changelog_writer *out;
	struct etcd_client *asks;       /* for leases */
	uint64_t from, until;
	int64_t leases[64];             /* already recorded */
	size_t n_leases;
};

static int64_t now_ms(void)
{
	return clock_wall_ns() / (CLOCK_NS / 1000);
}

static int begin(void *arg, uint64_t cluster_id, uint64_t revision,
                 struct err *e)
{
	struct follow *f = arg;

	f->o.cluster_id = cluster_id;
	f->o.chain = (uint64_t)clock_wall_ns();
	if (changelog_writer_new(&f->out, &f->o,
	                         f->from == 0 ? revision : f->from - 1,
	                         now_ms(), e) < 0)
		return -1;
	printf("%s\n", changelog_writer_name(f->out));
	return fflush(stdout);
}

static int record_lease(struct follow *f, int64_t id, struct err *e)
{
	int64_t ttl;

	for (size_t i = 0; i < f->n_leases; i++)
		if (f->leases[i] == id)
			return 0;
	if (id == 0 || f->n_leases == 64)
		return 0;
	f->leases[f->n_leases++] = id;
	if (etcd_watch_lease(f->asks, 0, id, &ttl, e) < 0)
		return -1;
	return ttl == 0 ? 0 : changelog_writer_lease(f->out, id, ttl, e);
}

static int row(void *arg, const struct revision *r, const void *value,
               size_t len, struct err *e)
{
	struct follow *f = arg;
	struct record rec;

	if (changelog_writer_row(f->out, r, value, len, now_ms(), e) < 0)
		return -1;
	if (!record_parse(&rec, value, len))
		return 0;
	return record_lease(f, rec.lease, e);
}

static int on_complete(void *arg, struct err *e)
{
	struct follow *f = arg;
	uint32_t crc;

	if (changelog_writer_section(f->out, now_ms(), e) < 0)
		return -1;
	stop = changelog_writer_revision(f->out, &crc) >= f->until;
	return 0;
}

int main(int argc, char **argv)
{
	struct follow f = { .o.node = argc > 5 ? argv[5] : "tests" };
	const struct watch_stream_sink sink = { begin, row, on_complete, &f };
	struct err e = ERR_INIT;
	struct etcd_client *c;
	enum etcd_errors fault;
	uint32_t crc;
	int rc = 1;

	if (argc < 5)
		return 2;
	f.from = strtoull(argv[3], NULL, 10);
	f.until = strtoull(argv[4], NULL, 10);
	f.o.dir = open(argv[2], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	c = etcd_client_new(&(struct etcd_client_options){
		.endpoints = argv[1], .stop = &stop }, &e);
	f.asks = etcd_client_new(&(struct etcd_client_options){
		.endpoints = argv[1] }, &e);
	if (f.o.dir >= 0 && c != NULL && f.asks != NULL &&
	    etcd_watch(c, 0, f.from, &sink, &fault, &e) < 0 &&
	    f.out != NULL && changelog_writer_revision(f.out, &crc) >= f.until)
		rc = 0;
	if (rc != 0)
		(void)fprintf(stderr, "%s\n", ERR_TEXT(&e));
	changelog_writer_free(f.out);
	etcd_client_free(c);
	etcd_client_free(f.asks);
	return rc;
}
