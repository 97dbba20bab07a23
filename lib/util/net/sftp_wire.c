/* sftp_wire.c - encodes, sends, receives and decodes SFTP packets. */
#include "util/net/sftp_wire.h"

#include <endian.h>
#include <poll.h>
#include <sys/socket.h>

#include "util/base/wait.h"
#include "util/files/fd.h"
#include "util/net/ssh_errors.h"

/* ---- decoding ---- */

/* Flags that indicate which attributes are present. */
enum { HAS_SIZE = 1, HAS_OWNER = 2, HAS_MODE = 4, HAS_TIMES = 8 };
#define HAS_EXTENDED UINT32_C(0x80000000)

static bool get(struct sftp_response *a, void *out, size_t len)
{
	if ((size_t)(a->end - a->at) < len)
		return false;
	(void)memcpy(out, a->at, len);
	a->at += len;
	return true;
}

bool sftp_wire_get_u32(struct sftp_response *a, uint32_t *out)
{
	uint32_t v;

	if (!get(a, &v, sizeof(v)))
		return false;
	*out = be32toh(v);
	return true;
}

bool sftp_wire_get_text(struct sftp_response *a, const char **out, size_t *len)
{
	uint32_t n;

	if (!sftp_wire_get_u32(a, &n) || (size_t)(a->end - a->at) < n)
		return false;
	*out = (const char *)a->at;
	*len = n;
	a->at += n;
	return true;
}

bool sftp_wire_parse(struct sftp_response *a, const void *data, size_t len)
{
	const unsigned char *from = data;

	if (len < 5)
		return false;
	*a = (struct sftp_response){
		.type = (enum sftp_type)from[0], .at = from + 1,
		.end = from + len,
	};
	return sftp_wire_get_u32(a, &a->id);
}

/* Skip the extended attributes, which are pairs of strings. */
static bool skip_extended(struct sftp_response *a)
{
	const char *text;
	uint32_t n;
	size_t len;

	if (!sftp_wire_get_u32(a, &n))
		return false;
	for (uint64_t left = 2 * (uint64_t)n; left > 0; left--)
		if (!sftp_wire_get_text(a, &text, &len))
			return false;
	return true;
}

bool sftp_wire_get_attrs(struct sftp_response *a, struct sftp_item *out)
{
	uint32_t has, owner[2], accessed, changed = 0;
	uint64_t size = 0;

	*out = (struct sftp_item){ .size = 0 };
	if (!sftp_wire_get_u32(a, &has) ||
	    ((has & HAS_SIZE) != 0 && !get(a, &size, sizeof(size))) ||
	    ((has & HAS_OWNER) != 0 && !get(a, owner, sizeof(owner))) ||
	    ((has & HAS_MODE) != 0 && !sftp_wire_get_u32(a, &out->mode)) ||
	    ((has & HAS_TIMES) != 0 && (!sftp_wire_get_u32(a, &accessed) ||
	                                !sftp_wire_get_u32(a, &changed))))
		return false;
	out->size = be64toh(size);
	out->mtime = changed;
	return (has & HAS_EXTENDED) == 0 || skip_extended(a);
}

bool sftp_wire_get_item(struct sftp_response *a, struct sftp_item *out)
{
	const char *name, *line;
	size_t len, line_len;

	if (!sftp_wire_get_text(a, &name, &len) ||
	    !sftp_wire_get_text(a, &line, &line_len) ||
	    !sftp_wire_get_attrs(a, out))
		return false;
	if (len < sizeof(out->name) && memchr(name, '\0', len) == NULL)
		(void)memcpy(out->name, name, len);
	return true;
}

/* ---- the connection ---- */

enum { POLL_MS = 200 };        /* interval for checking `stop` */

int sftp_wire_open(struct sftp_wire *w, const char *const *argv, struct err *e)
{
	w->fd = -1;
	w->taken = 0;
	w->out = (struct buf)BUF_INIT(SFTP_PACKET_MAX + 4);
	w->in = (struct buf)BUF_INIT(4 * SFTP_PACKET_MAX);
	return proc_start_connected(&w->proc, argv, &w->fd, e);
}

void sftp_wire_close(struct sftp_wire *w)
{
	fd_close(&w->fd);
	proc_stop(&w->proc);
	buf_close(&w->out);
	buf_close(&w->in);
}

/* The connection has closed. Report the reason from ssh's output. */
static int fail(struct sftp_wire *w, struct err *e)
{
	struct wait end = wait_begin_ms(wait_ms(WAIT_END));
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);

	end.what = "ssh to exit";
	while (!proc_exited(&w->proc) && wait_more(&end))
		continue;
	proc_output(&w->proc, &output);
	(void)ssh_errors(buf_text(&output), w->user, w->host, e);
	return -1;
}

static int wait_for(struct sftp_wire *w, short what, struct err *e)
{
	struct wait answer = wait_begin(WAIT_SFTP);
	struct pollfd p = { .fd = w->fd, .events = what };

	while (poll(&p, 1, POLL_MS) <= 0) {
		if (w->stop != NULL && *w->stop != 0)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
		if (wait_left(&answer) == 0) {
			/* The pending requests must not each wait as long. */
			(void)shutdown(w->fd, SHUT_RDWR);
			proc_dismiss(&w->proc);
			(void)err_set(e, ERR_REMOTE, "%s: no response for %u s",
			              w->host, wait_ms(WAIT_SFTP) / 1000);
			return err_about(e, w->host);
		}
		wait_report(w->host, answer.since_ms);
	}
	return 0;
}

/* ---- requests ---- */

void sftp_wire_u32(struct sftp_wire *w, uint32_t v)
{
	v = htobe32(v);
	buf_append(&w->out, &v, sizeof(v));
}

uint32_t sftp_wire_begin(struct sftp_wire *w, enum sftp_type type)
{
	unsigned char t = (unsigned char)type;

	buf_clear(&w->out);
	sftp_wire_u32(w, 0);               /* the length, filled in later */
	buf_append(&w->out, &t, 1);
	sftp_wire_u32(w, type == SFTP_INIT ? 3 : ++w->last_id);
	return w->last_id;
}

void sftp_wire_u64(struct sftp_wire *w, uint64_t v)
{
	v = htobe64(v);
	buf_append(&w->out, &v, sizeof(v));
}

void sftp_wire_text(struct sftp_wire *w, const void *data, size_t len)
{
	sftp_wire_u32(w, (uint32_t)len);
	buf_append(&w->out, data, len);
}

int sftp_wire_send(struct sftp_wire *w, struct err *e)
{
	uint32_t len = htobe32((uint32_t)w->out.len - 4);
	size_t sent = 0;

	if (buf_check(&w->out, e) < 0)
		return -1;
	(void)memcpy(w->out.data, &len, sizeof(len));
	while (sent < w->out.len) {
		ssize_t n = send(w->fd, w->out.data + sent, w->out.len - sent,
		                 MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n >= 0)
			sent += (size_t)n;
		else if (errno != EAGAIN && errno != EINTR)
			return fail(w, e);
		else if (wait_for(w, POLLOUT, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- responses ---- */

/* Receive until at least `len` unconsumed bytes are buffered. */
static int fill(struct sftp_wire *w, size_t len, struct err *e)
{
	struct buf *in = &w->in;

	while (in->len - w->taken < len) {
		char *tail = buf_reserve(in, SFTP_PACKET_MAX);
		ssize_t n;

		if (tail == NULL)
			return err_nomem(e);
		n = recv(w->fd, tail, SFTP_PACKET_MAX, MSG_DONTWAIT);
		if (n > 0)
			in->len += (size_t)n;
		else if (n == 0 || (errno != EAGAIN && errno != EINTR))
			return fail(w, e);
		else if (wait_for(w, POLLIN, e) < 0)
			return -1;
	}
	return 0;
}

/* Move the unconsumed bytes to the front of the buffer. */
static void compact(struct sftp_wire *w)
{
	w->in.len -= w->taken;
	if (w->in.len > 0)
		(void)memmove(w->in.data, w->in.data + w->taken, w->in.len);
	w->taken = 0;
}

int sftp_wire_receive(struct sftp_wire *w, struct sftp_response *out,
                      struct err *e)
{
	uint32_t len;

	if (w->taken == w->in.len || w->taken > SFTP_PACKET_MAX)
		compact(w);
	if (fill(w, sizeof(len), e) < 0)
		return -1;
	(void)memcpy(&len, w->in.data + w->taken, sizeof(len));
	len = be32toh(len);
	if (len <= SFTP_PACKET_MAX - sizeof(len)) {
		if (fill(w, sizeof(len) + len, e) < 0)
			return -1;
		w->taken += sizeof(len) + len;
		if (sftp_wire_parse(out, w->in.data + w->taken - len, len))
			return 0;
	}
	(void)err_set(e, ERR_REMOTE, "%s: the server does not speak SFTP",
	              w->host);
	return err_hint(e, "'ssh %s true' must print nothing; check the remote "
	                "shell's startup files", w->host);
}

/* ---- round trips ---- */

/* SFTP status codes. */
enum {
	OK, END, NO_FILE, NOT_ALLOWED, FAILURE, NO_CONNECTION = 6,
	CONNECTION_LOST,
};

int sftp_wire_check(const struct sftp *s, struct sftp_response *a,
                    const char *path, struct err *e)
{
	uint32_t code = FAILURE;
	const char *text = "";
	size_t len = 0;

	if (a->type != SFTP_STATUS || !sftp_wire_get_u32(a, &code))
		return err_set(e, ERR_REMOTE,
		               "%s: unexpected SFTP response for '%s'",
		               s->w.host, path);
	if (code == OK)
		return 0;
	(void)sftp_wire_get_text(a, &text, &len);
	if (code == NO_FILE) {
		(void)err_set(e, ERR_MISSING, "%s: '%s' does not exist",
		              s->w.host, path);
		return err_about(e, path);
	}
	if (code == NOT_ALLOWED) {
		(void)err_set(e, ERR_REFUSED, "%s: permission denied for '%s'",
		              s->w.host, path);
		return err_because(e, ERR_CAUSE_DENIED, path);
	}
	(void)err_set(e, ERR_REMOTE, "%s: '%s': %.*s", s->w.host, path,
	              (int)(len < 200 ? len : 200), text);
	/* A gateway may have lost the connection to its own storage. */
	if (code == NO_CONNECTION || code == CONNECTION_LOST)
		return err_about(e, s->w.host);
	return err_because(e, ERR_CAUSE_OTHER, path);
}

int sftp_wire_stray(const struct sftp *s, struct err *e)
{
	return err_set(e, ERR_REMOTE,
	               "%s: an SFTP response does not match any request",
	               s->w.host);
}

int sftp_wire_request(struct sftp *s, uint32_t id, struct sftp_response *out,
                      struct err *e)
{
	if (sftp_wire_send(&s->w, e) < 0 ||
	    sftp_wire_receive(&s->w, out, e) < 0)
		return -1;
	return out->id == id ? 0 : sftp_wire_stray(s, e);
}

bool sftp_wire_is_end(struct sftp_response *a)
{
	uint32_t code;

	return a->type == SFTP_STATUS && sftp_wire_get_u32(a, &code) &&
	       code == END;
}

int sftp_wire_request_done(struct sftp *s, uint32_t id, const char *path,
                           struct err *e)
{
	struct sftp_response a;

	return sftp_wire_request(s, id, &a, e) < 0 ? -1
	       : sftp_wire_check(s, &a, path, e);
}

uint32_t sftp_wire_begin_path(struct sftp *s, enum sftp_type type,
                              const char *path)
{
	uint32_t id = sftp_wire_begin(&s->w, type);

	sftp_wire_text(&s->w, path, strlen(path));
	return id;
}

uint32_t sftp_wire_begin_at(struct sftp *s, enum sftp_type type,
                            const struct sftp_handle *h)
{
	uint32_t id = sftp_wire_begin(&s->w, type);

	sftp_wire_text(&s->w, h->name, h->len);
	return id;
}

/* ---- open files ---- */

int sftp_wire_request_handle(struct sftp *s, uint32_t id, const char *path,
                             struct sftp_handle *out, struct err *e)
{
	struct sftp_response a;
	const char *name;

	if (sftp_wire_request(s, id, &a, e) < 0)
		return -1;
	if (a.type != SFTP_HANDLE ||
	    !sftp_wire_get_text(&a, &name, &out->len) ||
	    out->len > sizeof(out->name))
		return sftp_wire_check(s, &a, path, e) < 0 ? -1
		       : err_set(e, ERR_REMOTE, "%s: cannot open '%s'",
		                 s->w.host, path);
	(void)memcpy(out->name, name, out->len);
	return 0;
}

int sftp_wire_open_path(struct sftp *s, const char *path, uint32_t flags,
                        struct sftp_handle *out, struct err *e)
{
	uint32_t id = sftp_wire_begin_path(s, SFTP_OPEN, path);

	sftp_wire_u32(&s->w, flags);
	if ((flags & SFTP_CREATE) != 0) {
		sftp_wire_u32(&s->w, HAS_MODE);
		sftp_wire_u32(&s->w, 0600);
	} else {
		sftp_wire_u32(&s->w, 0);
	}
	return sftp_wire_request_handle(s, id, path, out, e);
}

int sftp_wire_close_handle(struct sftp *s, const struct sftp_handle *h,
                           const char *path, int rc, struct err *e)
{
	uint32_t id = sftp_wire_begin_at(s, SFTP_CLOSE, h);
	struct err ignored = ERR_INIT;

	return sftp_wire_request_done(s, id, path, rc < 0 ? &ignored : e) < 0
	       ? -1 : rc;
}

int sftp_wire_sync_handle(struct sftp *s, const struct sftp_handle *h,
                          const char *path, struct err *e)
{
	static const char name[] = "fsync@openssh.com";
	uint32_t id;

	if (!s->has_fsync)
		return 0;
	id = sftp_wire_begin(&s->w, SFTP_EXTENDED);
	sftp_wire_text(&s->w, name, sizeof(name) - 1);
	sftp_wire_text(&s->w, h->name, h->len);
	return sftp_wire_request_done(s, id, path, e);
}
