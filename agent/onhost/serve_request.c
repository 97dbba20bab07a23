/* serve_request.c - reads the frames of a request. */
#include "agent/onhost/serve_request.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/system/host_ns.h"
#include "cluster/hosts/agent_wire.h"
#include "cluster/hosts/host_paths.h"
#include "util/base/bytes.h"
#include "util/base/str.h"
#include "util/files/file.h"

struct frame {
	int type;
	size_t len;
	char data[AGENT_WIRE_MAX + 1];
};

static int read_exactly(void *to, size_t len, struct err *e)
{
	for (size_t at = 0; at < len;) {
		ssize_t n = read(0, (char *)to + at, len - at);

		if (n > 0)
			at += (size_t)n;
		else if (n == 0)
			return err_set(e, ERR_REMOTE,
			               "the request is truncated");
		else if (errno != EINTR)
			return err_sys(e, "cannot read the request");
	}
	return 0;
}

static int read_frame(struct frame *f, struct err *e)
{
	unsigned char header[AGENT_WIRE_HEADER];

	if (read_exactly(header, sizeof(header), e) < 0)
		return -1;
	f->type = header[0];
	f->len = bytes_le32(header + 1);
	if (f->len > AGENT_WIRE_MAX)
		return err_set(e, ERR_USAGE,
		               "a frame of the request is too long");
	f->data[f->len] = '\0';
	return read_exactly(f->data, f->len, e);
}

static int create_file(struct serve_request *r, struct err *e)
{
	char path[PATH_MAX];

	if (r->record.scratch[0] == '\0')
		return err_set(e, ERR_SYS, "cannot store an upload in '%s': "
		               "the file system is full or read-only",
		               HOST_PATHS_SCRATCH);
	(void)snprintf(path, sizeof(path), "%s/stage", r->record.scratch);
	if (host_ns_make_dir(path, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/stage/file", r->record.scratch);
	r->file_fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return r->file_fd >= 0 ? 0 : err_sys(e, "cannot create '%s'", path);
}

static int append_file(struct serve_request *r, const struct frame *f,
                       struct err *e)
{
	if (r->file_fd < 0 && create_file(r, e) < 0)
		return -1;
	if (file_write_at(r->file_fd, f->data, f->len, r->file_size) < 0)
		return err_sys(e, "cannot store an upload in '%s'",
		               HOST_PATHS_SCRATCH);
	r->file_size += f->len;
	return 0;
}

static int copy_text(char *out, size_t size, const struct frame *f,
                     struct err *e)
{
	if (f->len >= size)
		return err_set(e, ERR_USAGE, "'%.100s' is too long", f->data);
	str_copy_upto(out, size, f->data, f->len);
	return 0;
}

static int apply(struct serve_request *r, struct agent_cipher *cipher,
                 struct frame *f, struct err *e)
{
	if (agent_wire_is_encrypted(f->type) &&
	    agent_cipher_decrypt(cipher, f->data, f->len, e) < 0)
		return -1;
	switch (f->type) {
	case AGENT_WIRE_KEY:
		return agent_cipher_agree(cipher, f->data, e);
	case AGENT_WIRE_ARGUMENT:
		strvec_add(&r->argv, "%s", f->data);
		return strvec_check(&r->argv, e);
	case AGENT_WIRE_DIRECTORY:
		return copy_text(r->directory, sizeof(r->directory), f, e);
	case AGENT_WIRE_VOLUMES:
		return copy_text(r->volumes_of, sizeof(r->volumes_of), f, e);
	case AGENT_WIRE_NETWORK:
		return copy_text(r->network_of, sizeof(r->network_of), f, e);
	case AGENT_WIRE_FILES:
		return buf_collect(&r->files.tar, f->data, f->len, e);
	case AGENT_WIRE_FILE:
		return append_file(r, f, e);
	default:
		return err_set(e, ERR_USAGE, "unknown frame type %d", f->type);
	}
}

int serve_request_read(struct serve_request *r, struct agent_cipher *cipher,
                       struct err *e)
{
	static struct frame f;
	int rc = read_frame(&f, e);

	if (rc == 0 && f.type != AGENT_WIRE_EXCLUSIVE &&
	    f.type != AGENT_WIRE_SHARED)
		rc = err_set(e, ERR_USAGE, "the request has no run ID");
	if (rc == 0)
		rc = call_record_open(&r->record, f.data,
		                      f.type == AGENT_WIRE_EXCLUSIVE, e);
	while (rc == 0 && (rc = read_frame(&f, e)) == 0 &&
	       f.type != AGENT_WIRE_START)
		rc = apply(r, cipher, &f, e);
	explicit_bzero(&f, sizeof(f));
	if (rc == 0 && r->argv.count == 0)
		return err_set(e, ERR_USAGE, "the request names no program");
	return rc;
}

void serve_request_close(struct serve_request *r)
{
	if (r->file_fd >= 0)
		(void)close(r->file_fd);
	memtar_clear(&r->files);
	strvec_clear(&r->argv);
	call_record_close(&r->record);
}
