/* sftp_wire.h - SFTP packets, round trips and the ssh process that carries
 * them. Internal to sftp.c and sftp_io.c. */
#pragma once

#include "util/base/buf.h"
#include "util/base/proc.h"
#include "util/base/strvec.h"
#include "util/net/retry.h"

/* ---- decoding untrusted packets ---- */

enum { SFTP_PACKET_MAX = 1 << 18 };

enum sftp_type {
	SFTP_INIT = 1, SFTP_VERSION, SFTP_OPEN, SFTP_CLOSE, SFTP_READ,
	SFTP_WRITE, SFTP_LSTAT, SFTP_OPENDIR = 11, SFTP_READDIR, SFTP_REMOVE,
	SFTP_RENAME = 18,
	SFTP_STATUS = 101, SFTP_HANDLE, SFTP_DATA, SFTP_NAME, SFTP_ATTRS,
	SFTP_EXTENDED = 200,
};

struct sftp_response {
	enum sftp_type type;
	uint32_t id;                    /* request ID, or protocol version */
	const unsigned char *at, *end;  /* the unread bytes; borrowed */
};

struct sftp_item {
	char name[256];                 /* set only in directory listings */
	uint64_t size;
	uint32_t mode;                  /* as in struct stat */
	int64_t mtime;
};

/* Parse a packet without its length prefix. Returns false if it is too
 * short. */
bool sftp_wire_parse(struct sftp_response *a, const void *data, size_t len);

/* Read the next field. These return false if it is truncated. */
bool sftp_wire_get_u32(struct sftp_response *a, uint32_t *out);
bool sftp_wire_get_text(struct sftp_response *a, const char **out, size_t *len);
/* Read file attributes. */
bool sftp_wire_get_attrs(struct sftp_response *a, struct sftp_item *out);
/* Read a directory entry. A name that is too long is returned as "". */
bool sftp_wire_get_item(struct sftp_response *a, struct sftp_item *out);

/* ---- the connection ---- */

struct sftp_wire {
	int fd;
	struct proc proc;
	const volatile sig_atomic_t *stop;      /* or NULL */
	char host[256], user[64];       /* for messages */
	uint32_t last_id;
	struct buf out;                 /* the packet being built */
	struct buf in;                  /* received bytes */
	size_t taken;                   /* consumed bytes of `in` */
};

/* Start the ssh command `argv`. Call sftp_wire_close() even on failure. */
int sftp_wire_open(struct sftp_wire *w, const char *const *argv,
                   struct err *e) MUST_USE;
void sftp_wire_close(struct sftp_wire *w);

/* Start a packet, append fields and send it. sftp_wire_begin() returns the
 * request ID, which the response repeats. */
uint32_t sftp_wire_begin(struct sftp_wire *w, enum sftp_type type);
void sftp_wire_u32(struct sftp_wire *w, uint32_t v);
void sftp_wire_u64(struct sftp_wire *w, uint64_t v);
void sftp_wire_text(struct sftp_wire *w, const void *data, size_t len);
int sftp_wire_send(struct sftp_wire *w, struct err *e) MUST_USE;

/* Receive a packet. It is valid until the next call. */
int sftp_wire_receive(struct sftp_wire *w, struct sftp_response *out,
                      struct err *e) MUST_USE;

/* ---- round trips ---- */

struct sftp {
	struct strvec argv;             /* the ssh command */
	struct sftp_wire w;
	struct retry retry;
	unsigned reconnects;
	bool has_fsync, has_posix_rename;
};

/* The server's handle for an open file or directory. */
struct sftp_handle {
	char name[256];
	size_t len;
};

enum { SFTP_FOR_READ = 1, SFTP_FOR_WRITE = 2, SFTP_CREATE = 8, SFTP_NEW = 32 };

/* Start a request on a path or on a handle. These return the request ID. */
uint32_t sftp_wire_begin_path(struct sftp *s, enum sftp_type type,
                              const char *path);
uint32_t sftp_wire_begin_at(struct sftp *s, enum sftp_type type,
                            const struct sftp_handle *h);
/* Send the current request and receive its response. */
int sftp_wire_request(struct sftp *s, uint32_t id, struct sftp_response *out,
                      struct err *e) MUST_USE;
/* Send the current request and check the status response. */
int sftp_wire_request_done(struct sftp *s, uint32_t id, const char *path,
                           struct err *e) MUST_USE;
/* Report a response that matches no pending request, as ERR_REMOTE. */
int sftp_wire_stray(const struct sftp *s, struct err *e);
/* Convert a status response to an error. `path` is used in the message. */
int sftp_wire_check(const struct sftp *s, struct sftp_response *a,
                    const char *path, struct err *e) MUST_USE;
bool sftp_wire_is_end(struct sftp_response *a);

/* Send the current request and receive the handle that it opens. */
int sftp_wire_request_handle(struct sftp *s, uint32_t id, const char *path,
                             struct sftp_handle *out, struct err *e) MUST_USE;
int sftp_wire_open_path(struct sftp *s, const char *path, uint32_t flags,
                        struct sftp_handle *out, struct err *e) MUST_USE;
/* Returns `rc`, or -1. */
int sftp_wire_close_handle(struct sftp *s, const struct sftp_handle *h,
                           const char *path, int rc, struct err *e) MUST_USE;
/* Sync the remote file if the server supports it. */
int sftp_wire_sync_handle(struct sftp *s, const struct sftp_handle *h,
                          const char *path, struct err *e) MUST_USE;
