/* sftp_io.c - pipelined SFTP reads and writes. */
#include "util/net/sftp_io.h"

#include <sys/param.h>

#include "util/files/file.h"
#include "util/net/sftp_wire.h"

/* Every server accepts requests of 32 KiB. */
enum { PIECE = 1 << 15, MAX_IN_FLIGHT = 64 };

struct piece {
	uint32_t id;
	uint32_t len;                   /* 0 if the slot is free */
	uint64_t at;
};

struct pipeline {
	struct sftp *s;
	struct sftp_handle h;
	const char *path;
	uint64_t from, next;            /* of this attempt; its next request */
	size_t n;                       /* requests in flight */
	struct piece pieces[MAX_IN_FLIGHT];
};

/* A slot is always free while fewer than MAX_IN_FLIGHT requests are pending. */
static struct piece *find_free(struct pipeline *f)
{
	struct piece *p = f->pieces;

	while (p->len > 0)
		p++;
	return p;
}

static struct piece *find(struct pipeline *f, uint32_t id)
{
	for (size_t i = 0; i < MAX_IN_FLIGHT; i++)
		if (f->pieces[i].len > 0 && f->pieces[i].id == id)
			return &f->pieces[i];
	return NULL;
}

static int receive_any(struct pipeline *f, struct sftp_response *a,
                       struct piece **out, struct err *e)
{
	if (sftp_wire_receive(&f->s->w, a, e) < 0)
		return -1;
	*out = find(f, a->id);
	return *out != NULL ? 0 : sftp_wire_stray(f->s, e);
}

/* Discard pending responses after a failure, so that the next request does not
 * receive them. */
static void drain(struct pipeline *f)
{
	struct err ignored = ERR_INIT;
	struct sftp_response a;

	while (f->n > 0 && sftp_wire_receive(&f->s->w, &a, &ignored) == 0)
		f->n--;
}

/* Prepare another attempt, if the last one lost its connection. */
static bool resume(struct pipeline *f, int rc, struct err *e)
{
	for (struct piece *p = f->pieces; p < f->pieces + MAX_IN_FLIGHT; p++) {
		if (p->len > 0 && p->at < f->next)
			f->next = p->at;
		p->len = 0;
	}
	if (f->next > f->from)
		retry_note_progress(&f->s->retry);
	f->from = f->next;
	f->n = 0;
	return sftp_again(f->s, rc, e);
}

static int request_piece(struct pipeline *f, struct piece *p, uint64_t at,
                         uint32_t len, struct err *e)
{
	*p = (struct piece){
		.id = sftp_wire_begin_at(f->s, SFTP_READ, &f->h), .at = at,
		.len = len,
	};
	sftp_wire_u64(&f->s->w, at);
	sftp_wire_u32(&f->s->w, len);
	return sftp_wire_send(&f->s->w, e);
}

/* A server may return fewer bytes than requested. */
static int receive_piece(struct pipeline *f,
                         int (*take)(void *arg, uint64_t at, const void *data,
                                     size_t len, struct err *e),
                         void *arg, struct err *e)
{
	struct sftp_response a;
	struct piece *p;
	const char *data;
	size_t len;
	int rc;

	if (receive_any(f, &a, &p, e) < 0)
		return -1;
	if (a.type != SFTP_DATA || !sftp_wire_get_text(&a, &data, &len) ||
	    len == 0 || len > p->len) {
		f->n--;
		return sftp_wire_check(f->s, &a, f->path, e) < 0 ? -1
		       : err_set(e, ERR_REMOTE, "%s: no data returned for '%s'",
		                 f->s->w.host, f->path);
	}
	rc = take(arg, p->at, data, len, e);
	if (rc == 0 && len < p->len)
		return request_piece(f, p, p->at + len, p->len - (uint32_t)len,
		                     e);
	p->len = 0;
	f->n--;
	return rc;
}

int sftp_io_read(struct sftp *s, const char *path, uint64_t from,
                 uint64_t to,
                 int (*take)(void *arg, uint64_t at, const void *data,
                             size_t len, struct err *e),
                 void *arg, struct err *e)
{
	struct pipeline f = {
		.s = s, .path = path, .from = from, .next = from,
	};
	int rc;

	do {
		rc = sftp_wire_open_path(s, path, SFTP_FOR_READ, &f.h, e);
		if (rc < 0)
			continue;
		while (rc == 0 && (f.next < to || f.n > 0)) {
			const uint32_t len = (uint32_t)MIN(to - f.next, PIECE);

			if (len == 0 || f.n == MAX_IN_FLIGHT) {
				rc = receive_piece(&f, take, arg, e);
				continue;
			}
			rc = request_piece(&f, find_free(&f), f.next, len, e);
			f.next += len;
			f.n++;
		}
		drain(&f);
		rc = sftp_wire_close_handle(s, &f.h, path, rc, e);
	} while (resume(&f, rc, e));
	return rc;
}

static int receive_written(struct pipeline *f, struct err *e)
{
	struct sftp_response a;
	struct piece *p;

	if (receive_any(f, &a, &p, e) < 0)
		return -1;
	f->n--;
	if (sftp_wire_check(f->s, &a, f->path, e) == 0) {
		p->len = 0;
		return 0;
	}
	if (e->kind != ERR_REMOTE || e->cause != ERR_CAUSE_OTHER)
		return -1;
	e->cause = ERR_CAUSE_FULL;
	return err_hint(e, "the remote disk may be full; SFTP does not report "
	                "the cause");
}

static int send_piece(struct pipeline *f, const char *data, size_t len,
                      struct err *e)
{
	if (f->n == MAX_IN_FLIGHT && receive_written(f, e) < 0)
		return -1;
	*find_free(f) = (struct piece){
		.id = sftp_wire_begin_at(f->s, SFTP_WRITE, &f->h),
		.at = f->next, .len = (uint32_t)len,
	};
	f->n++;
	sftp_wire_u64(&f->s->w, f->next);
	f->next += len;
	sftp_wire_text(&f->s->w, data, len);
	return sftp_wire_send(&f->s->w, e);
}

/* Wait for all writes, then sync and close. `rc` is the result of sending. */
static int end_writing(struct pipeline *f, int rc, struct err *e)
{
	while (rc == 0 && f->n > 0)
		rc = receive_written(f, e);
	drain(f);
	if (rc == 0)
		rc = sftp_wire_sync_handle(f->s, &f->h, f->path, e);
	return sftp_wire_close_handle(f->s, &f->h, f->path, rc, e);
}

int sftp_io_write(struct sftp *s, const char *path, int fd, struct err *e)
{
	struct pipeline f = { .s = s, .path = path };
	uint32_t flags = SFTP_FOR_WRITE | SFTP_CREATE | SFTP_NEW;
	char data[PIECE];
	ssize_t n;
	int rc;

	do {
		rc = sftp_wire_open_path(s, path, flags, &f.h, e);
		flags = SFTP_FOR_WRITE | SFTP_CREATE;
		if (rc < 0)
			continue;
		while (rc == 0 &&
		       (n = file_read_at(fd, data, PIECE, f.next)) != 0)
			rc = n > 0 ? send_piece(&f, data, (size_t)n, e)
			     : err_sys(e, "cannot read the file to upload");
		rc = end_writing(&f, rc, e);
	} while (resume(&f, rc, e));
	return rc;
}

/* The whole block is repeated: it is not read back, and a server that has
 * crashed may have lost the writes that it had confirmed. */
int sftp_io_append(struct sftp *s, const char *path, uint64_t at,
                   const void *data, size_t len, struct err *e)
{
	int rc;

	do {
		struct pipeline f = { .s = s, .path = path, .next = at };

		rc = sftp_wire_open_path(s, path, SFTP_FOR_WRITE, &f.h, e);
		if (rc < 0)
			continue;
		for (size_t done = 0; rc == 0 && done < len; done += PIECE)
			rc = send_piece(&f, (const char *)data + done,
			                MIN(len - done, PIECE), e);
		rc = end_writing(&f, rc, e);
	} while (sftp_again(s, rc, e));
	return rc;
}
