/* take_fault.c - faults while a snapshot of a real database is taken. Only the
 * network is replaced: this file's grpc_run_all() responds like an etcd
 * member. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/verify/verify.h"
#include "db/etcd/rpc.pb-c.h"
#include "snapshotd/repository/repository.h"
#include "torture.h"
#include "util/base/digest.h"
#include "util/net/grpc.h"

enum { FILE_MAX = 256 << 10, PIECE = 32 << 10 };
#define OLD "old.tar.zst"

struct bytes {
	unsigned char data[FILE_MAX];
	size_t len;
};
static struct bytes database, old, status, members, hash, message[8];
static unsigned messages;

/* ---- the member ---- */

static void respond(struct grpc_call *c, const struct bytes *b)
{
	buf_append(c->reply, b->data, b->len);
	c->rc = buf_check(c->reply, &c->err);
}

static void stream(struct grpc_call *c)
{
	const struct grpc_frame_sink *s = c->sink;

	c->rc = 0;
	for (unsigned i = 0; c->rc == 0 && i < messages; i++) {
		const struct bytes *m = &message[i];

		if (s->begin(s->arg, m->len, &c->err) < 0 ||
		    s->bytes(s->arg, m->data, m->len / 3, &c->err) < 0 ||
		    s->bytes(s->arg, m->data + m->len / 3,
		             m->len - m->len / 3, &c->err) < 0 ||
		    s->end(s->arg, &c->err) < 0)
			c->rc = -1;
	}
}

void grpc_run_all(struct http *, struct grpc_call *const *calls, size_t n,
                  const volatile sig_atomic_t *)
{
	for (size_t i = 0; i < n; i++) {
		struct grpc_call *c = calls[i];

		c->rc = c->status = 0;
		c->unsent = c->too_long = c->began = false;
		c->err = (struct err)ERR_INIT;
		if (strstr(c->method, "/Snapshot") != NULL)
			stream(c);
		else if (strstr(c->method, "/Status") != NULL)
			respond(c, &status);
		else if (strstr(c->method, "/HashKV") != NULL)
			respond(c, &hash);
		else if (strstr(c->method, "/MemberList") != NULL)
			respond(c, &members);
		else
			c->rc = err_set(&c->err, ERR_REFUSED, "unknown method");
	}
}

int grpc_run(struct http *h, struct grpc_call *call,
             const volatile sig_atomic_t *stop, struct err *e)
{
	grpc_run_all(h, &call, 1, stop);
	if (call->rc < 0)
		*e = call->err;
	return call->rc;
}

static void pack(const ProtobufCMessage *m, struct bytes *to)
{
	to->len = protobuf_c_message_pack(m, to->data);
}

/* A SnapshotResponse: remaining_bytes (2) and blob (3). */
static void pack_blob(uint64_t remaining, const void *blob, size_t len)
{
	struct bytes *m = &message[messages++];
	unsigned char *p = m->data;

	*p++ = 2 << 3;
	for (; remaining > 0x7f; remaining >>= 7)
		*p++ = (unsigned char)(remaining | 0x80);
	*p++ = (unsigned char)remaining;
	*p++ = 3 << 3 | 2;
	*p++ = (unsigned char)(len | 0x80);
	*p++ = (unsigned char)(len >> 7 | 0x80);
	*p++ = (unsigned char)(len >> 14);
	(void)memcpy(p, blob, len);
	m->len = (size_t)(p - m->data) + len;
}

static int prepare_stream(void)
{
	unsigned char sha256[DIGEST_LEN];
	struct err e = ERR_INIT;

	for (size_t at = 0; at < database.len; at += PIECE) {
		size_t left = database.len - at;
		size_t n = left < PIECE ? left : PIECE;

		pack_blob(database.len - at - n, database.data + at, n);
	}
	if (digest_of(database.data, database.len, sha256, &e) < 0)
		return -1;
	pack_blob(0, sha256, sizeof(sha256));
	return 0;
}

static int prepare_answers(void)
{
	Etcd__Header head = ETCD__HEADER__INIT;
	Etcd__StatusResponse st = ETCD__STATUS_RESPONSE__INIT;
	Etcd__HashKvResponse kv = ETCD__HASH_KV_RESPONSE__INIT;
	Etcd__Members list = ETCD__MEMBERS__INIT;
	Etcd__Member m = ETCD__MEMBER__INIT, *all[] = { &m };
	char url[] = "http://127.0.0.1:1", *urls[] = { url };
	char name[] = "one", version[] = "3.5.30";
	struct db_check im = DB_CHECK_INIT;
	struct err e = ERR_INIT;

	if (db_check_open(&im, database.len, true, "/tmp", &e) < 0 ||
	    db_check_feed(&im, database.data, database.len, &e) < 0 ||
	    db_check_finish(&im, &e) < 0 ||
	    db_check_hash_kv(&im, im.sum.revision,
	                     db_check_effective_compaction(&im.sum), &kv.hash,
	                     &e) < 0)
		return -1;
	head.cluster_id = 7;
	head.member_id = m.id = st.leader = 8;
	head.revision = kv.hash_revision = (int64_t)im.sum.revision;
	kv.compact_revision = db_check_effective_compaction(&im.sum);
	st.header = kv.header = list.header = &head;
	st.version = version;
	st.db_size = st.db_size_in_use = (int64_t)database.len;
	m.name = name;
	m.client_urls = urls;
	m.n_client_urls = list.n_members = 1;
	list.members = all;
	pack(&st.base, &status);
	pack(&kv.base, &hash);
	pack(&list.base, &members);
	db_check_close(&im);
	return prepare_stream();
}

/* ---- files ---- */

static int load(const char *path, struct bytes *b)
{
	FILE *f = fopen(path, "rb");

	if (f == NULL)
		return -1;
	b->len = fread(b->data, 1, sizeof(b->data), f);
	return fclose(f);
}

static int put(const char *dir, const char *name, const struct bytes *b)
{
	char path[300];
	FILE *f;
	size_t n;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	f = fopen(path, "wb");
	if (f == NULL)
		return -1;
	n = fwrite(b->data, 1, b->len, f);
	return fclose(f) != 0 || n != b->len ? -1 : 0;
}

static int load_database(void)
{
	FILE *f = popen("zcat tests/data/etcd/tree-3.5.30.db.gz", "r");

	if (f == NULL)
		return -1;
	database.len = fread(database.data, 1, sizeof(database.data), f);
	if (pclose(f) != 0)
		return -1;
	database.len -= database.len % 512;
	return 0;
}

/* ---- the scenarios ---- */

static int save(const char *dir, const char *name, enum take_format format,
                bool in_dir, struct err *e)
{
	char config[300], state[300], directory[256];
	struct take_result r = TAKE_RESULT_INIT;
	struct settings s = { .dir = directory };
	struct take_options o = {
		.etcd.endpoints = "http://127.0.0.1:1", .dir = dir,
		.name = name, .node = "n", .format = format, .level = 1,
		.config_file = config, .state_file = state,
	};
	int rc;

	STR_COPY(directory, dir);
	(void)snprintf(config, sizeof(config), "%s/parts/yml", dir);
	(void)snprintf(state, sizeof(state), "%s/parts/state", dir);
	rc = in_dir ? repository_save(&s, &o, &r, e)
	            : take_snapshot(&o, &r, e);
	take_clear(&r);
	/* An interrupted run may have published the snapshot already. */
	if (rc < 0 && e->kind == ERR_REFUSED && strstr(ERR_TEXT(e), "exists"))
		rc = 0;
	return rc;
}

static int prepare_parts(const char *dir)
{
	char parts[300];

	(void)snprintf(parts, sizeof(parts), "%s/parts", dir);
	return mkdir(parts, 0700) < 0 ? -1 :
	       torture_put(parts, "yml", "nodes:\n") < 0 ? -1 :
	       torture_put(parts, "state", "{\"a\":1}");
}

static int prepare_old(const char *dir)
{
	return prepare_parts(dir) < 0 ? -1 : put(dir, OLD, &old);
}

static int take_archive(const char *dir, struct err *e)
{
	return save(dir, "new", TAKE_ARCHIVE, false, e);
}

static int take_zip(const char *dir, struct err *e)
{
	return save(dir, "new", TAKE_RKE_ZIP, false, e);
}

static int save_archive(const char *dir, struct err *e)
{
	return save(dir, "new", TAKE_ARCHIVE, true, e);
}

/* Return whether the file is a complete snapshot, or -1 if it does not
 * exist. */
static int is_complete(const char *dir, const char *name, bool verdict)
{
	const struct verify_options o = { .spill_dir = "/tmp" };
	struct verify_report r = VERIFY_REPORT_INIT;
	struct err e = ERR_INIT;
	char path[300];
	int fd, ok;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	fd = open(path, O_RDONLY);
	if (fd < 0)
		return -1;
	ok = verify_file(fd, &o, &r, &e) == 0 && r.ok &&
	     (!verdict || r.manifest.verdict == VERDICT_VERIFIED);
	verify_clear(&r);
	(void)close(fd);
	return ok;
}

static const char *check_snapshot(const char *dir, const char *name,
                                  bool verdict, unsigned allowed,
                                  const struct torture_case *c)
{
	static struct bytes now;
	char path[300];
	int ok = is_complete(dir, name, verdict);

	(void)snprintf(path, sizeof(path), "%s/%s", dir, OLD);
	if (load(path, &now) < 0 || now.len != old.len ||
	    memcmp(now.data, old.data, old.len) != 0)
		return "the older snapshot was touched";
	if (ok == 0)
		return "an incomplete snapshot has the final name";
	if (ok < 0 && c->rc == 0)
		return "no snapshot after a success";
	if (torture_leftovers(dir) > allowed)
		return "a temporary file was left";
	return NULL;
}

/* A temporary file may remain only after a crash, or if removing it failed. */
static unsigned may_leave(const struct torture_case *c)
{
	return c->mode == TORTURE_CRASH ||
	       (c->mode == TORTURE_FAIL && strcmp(c->call, "unlinkat") == 0);
}

/* take_snapshot() is not responsible for the leftovers of earlier runs. */
static unsigned may_find(const struct torture_case *c)
{
	return may_leave(c) || c->mode == TORTURE_RECOVER;
}

static const char *check_taken(const char *dir, const struct torture_case *c)
{
	return check_snapshot(dir, "new.tar.zst", true, may_find(c), c);
}

static const char *check_zip(const char *dir, const struct torture_case *c)
{
	return check_snapshot(dir, "new.zip", false, may_find(c), c);
}

/* The timeline record is written while the archive is still unfinished, so a
 * crash can leave a temporary file of each. */
static const char *check_saved(const char *dir, const struct torture_case *c)
{
	char part[300];
	unsigned parts;

	(void)snprintf(part, sizeof(part), "%s/." TIMELINE_STATE_FILE ".part",
	               dir);
	parts = access(part, F_OK) == 0 ? 2 : 1;
	return check_snapshot(dir, "new.tar.zst", true, parts * may_leave(c),
	                      c);
}

/* Create the older snapshot with the code under test. */
static int make_old(void)
{
	char dir[64], path[128], cmd[128];
	struct err e = ERR_INIT;
	int rc = -1;

	torture_dir(dir, sizeof(dir));
	if (mkdtemp(dir) == NULL)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/%s", dir, OLD);
	if (prepare_parts(dir) == 0 &&
	    save(dir, "old", TAKE_ARCHIVE, true, &e) == 0)
		rc = load(path, &old);
	if (rc < 0)
		(void)printf("FAILED take: %s\n", ERR_TEXT(&e));
	(void)snprintf(cmd, sizeof(cmd), "rm -rf %s", dir);
	return system(cmd) != 0 ? -1 : rc;
}

static const struct torture all[] = {
	{ .name = "take: archive", .prepare = prepare_old, .run = take_archive,
	  .check = check_taken },
	{ .name = "take: zip", .prepare = prepare_old, .run = take_zip,
	  .check = check_zip },
	/* Listing the directory and recording the lock's holder may fail. The
	 * scenarios above cover all other failures of these calls. */
	{ .name = "take: save", .prepare = prepare_old, .run = save_archive,
	  .check = check_saved, .may_ignore = "openat pread malloc calloc "
	  "realloc strndup ftruncate pwrite" },
};

int main(int argc, char **argv)
{
	if (load_database() < 0 || prepare_answers() < 0 || make_old() < 0)
		return 1;
	return torture_main(argc, argv, all, COUNT(all));
}
