/* sudo_call.c - sends a request to the agent and reads its response. */
#include "cluster/hosts/transport_sudo.h"

#include "cluster/hosts/agent_cipher.h"
#include "cluster/hosts/agent_wire.h"
#include "util/base/bytes.h"
#include "util/base/progress.h"
#include "util/files/fd.h"
#include "util/files/file.h"

struct channel {
	struct ssh_exec *exec;
	struct agent_cipher cipher;
	char *piece;                    /* the data of the current frame */
};

static int send_frame(struct channel *x, enum agent_wire_type type,
                      const void *data, size_t len, struct err *e)
{
	unsigned char header[AGENT_WIRE_HEADER] = { (unsigned char)type };

	if (len > AGENT_WIRE_MAX)
		return err_set(e, ERR_LIMIT, "an argument for the agent is "
		               "longer than %d bytes", AGENT_WIRE_MAX);
	if (agent_wire_is_encrypted((int)type)) {
		data = memmove(x->piece, data, len);
		if (agent_cipher_encrypt(&x->cipher, x->piece, len, e) < 0)
			return -1;
	}
	bytes_put_le32(header + 1, (uint32_t)len);
	if (ssh_exec_write(x->exec, header, sizeof(header), e) < 0)
		return -1;
	return ssh_exec_write(x->exec, data, len, e);
}

static int send_text(struct channel *x, enum agent_wire_type type,
                     const char *text, struct err *e)
{
	return text == NULL ? 0 : send_frame(x, type, text, strlen(text), e);
}

static int send_files(struct channel *x, const struct memtar *files,
                      struct err *e)
{
	for (size_t at = 0; files != NULL && at < files->tar.len;
	     at += AGENT_WIRE_MAX) {
		size_t left = files->tar.len - at;

		if (send_frame(x, AGENT_WIRE_FILES, files->tar.data + at,
		               left < AGENT_WIRE_MAX ? left : AGENT_WIRE_MAX,
		               e) < 0)
			return -1;
	}
	return 0;
}

/* The last frame is empty, so that an empty file is created too. */
static int send_file(struct channel *x, const struct agent *o, struct err *e)
{
	struct stat st;
	uint64_t at = 0;
	ssize_t n = 1;
	AUTO_FD int fd = -1;

	if (file_open(o->file, &fd, e) < 0)
		return -1;
	if (o->bar != NULL && fstat(fd, &st) == 0)
		progress_expect(o->bar, (uint64_t)st.st_size);
	while (n > 0 && !x->exec->input_closed) {
		n = file_read_at(fd, x->piece, AGENT_WIRE_MAX, at);
		if (n < 0)
			return err_sys(e, "cannot read '%s'", o->file);
		if (send_frame(x, AGENT_WIRE_FILE, x->piece, (size_t)n, e) < 0)
			return -1;
		at += (uint64_t)n;
		if (o->bar != NULL)
			progress_add(o->bar, (uint64_t)n);
	}
	return 0;
}

static int send_request(struct channel *x, const struct sudo_call *c,
                        struct err *e)
{
	const struct agent *o = c->agent;

	if (send_text(x, c->exclusive ? AGENT_WIRE_EXCLUSIVE
	              : AGENT_WIRE_SHARED, x->exec->h->run_id, e) < 0 ||
	    send_text(x, AGENT_WIRE_KEY, x->cipher.public_key, e) < 0 ||
	    send_text(x, AGENT_WIRE_ARGUMENT, o->program != NULL ? o->program
	              : "lifeboat-onhost", e) < 0)
		return -1;
	for (size_t i = 0; o->args[i] != NULL; i++)
		if (send_text(x, AGENT_WIRE_ARGUMENT, o->args[i], e) < 0)
			return -1;
	if (send_text(x, AGENT_WIRE_DIRECTORY, o->directory, e) < 0 ||
	    send_text(x, AGENT_WIRE_VOLUMES, o->volumes_of, e) < 0 ||
	    send_text(x, AGENT_WIRE_NETWORK, o->network_of, e) < 0 ||
	    send_files(x, o->files, e) < 0 ||
	    (o->file != NULL && send_file(x, o, e) < 0))
		return -1;
	return send_frame(x, AGENT_WIRE_START, "", 0, e);
}

/* The end of the program's standard error. */
struct error_tail {
	char text[AGENT_ERROR_MAX + 1];
	size_t len;
};

static void keep_tail(struct error_tail *t, const char *data, size_t len)
{
	size_t kept;

	if (len > AGENT_ERROR_MAX) {
		data += len - AGENT_ERROR_MAX;
		len = AGENT_ERROR_MAX;
	}
	kept = t->len < AGENT_ERROR_MAX - len ? t->len : AGENT_ERROR_MAX - len;
	(void)memmove(t->text, t->text + t->len - kept, kept);
	(void)memcpy(t->text + kept, data, len);
	t->len = kept + len;
	t->text[t->len] = '\0';
}

static int read_frame(struct channel *x, int *out_type, size_t *out_len,
                      struct err *e)
{
	unsigned char header[AGENT_WIRE_HEADER];

	if (ssh_exec_read(x->exec, header, sizeof(header), e) < 0)
		return -1;
	*out_type = header[0];
	*out_len = bytes_le32(header + 1);
	if (*out_len > AGENT_WIRE_MAX) {
		(void)err_set(e, ERR_REMOTE, "a frame is too long");
		return agent_bad_response(x->exec->h, e);
	}
	if (ssh_exec_read(x->exec, x->piece, *out_len, e) < 0)
		return -1;
	if (!agent_wire_is_encrypted(*out_type))
		return 0;
	return agent_cipher_decrypt(&x->cipher, x->piece, *out_len, e);
}

static int read_response(struct channel *x, const struct sudo_call *c,
                         bool *out_exited, struct err *e)
{
	const struct stream_sink *out = c->output;
	const char *piece = x->piece;
	struct error_tail errors = { .len = 0 };
	size_t len = 0;
	int type = 0;

	while (read_frame(x, &type, &len, e) == 0) {
		if (type == AGENT_WIRE_EXIT && len == 1) {
			*out_exited = true;
			if (piece[0] == 0 && !c->background)
				return 0;
			return agent_failed(x->exec->h, (unsigned char)piece[0],
			                    errors.text, e);
		}
		if (type == AGENT_WIRE_STDERR) {
			keep_tail(&errors, piece, len);
		} else if (type == AGENT_WIRE_STDOUT) {
			if (c->background)
				return 0;
			if (out != NULL &&
			    out->write(out->arg, piece, len, e) < 0)
				return -1;
		} else if (type != AGENT_WIRE_KEEPALIVE) {
			(void)err_set(e, ERR_REMOTE, "unknown frame type %d",
			              type);
			return agent_bad_response(x->exec->h, e);
		}
	}
	return -1;
}

static int read_greeting(struct channel *x, struct err *e)
{
	if (agent_cipher_open(&x->cipher, e) < 0 ||
	    ssh_exec_expect(x->exec, AGENT_WIRE_GREETING, x->piece,
	                    AGENT_WIRE_MAX, e) < 0)
		return -1;
	if (agent_cipher_agree(&x->cipher, x->piece, e) < 0)
		return agent_bad_response(x->exec->h, e);
	return 0;
}

int sudo_call_run(struct ssh_exec *x, const struct sudo_call *c,
                  bool *out_exited, struct err *e)
{
	struct channel channel = {
		.exec = x, .cipher = AGENT_CIPHER_INIT,
		.piece = malloc(AGENT_WIRE_MAX),
	};
	int rc = -1;

	*out_exited = false;
	if (channel.piece == NULL)
		return err_nomem(e);
	if (read_greeting(&channel, e) == 0 &&
	    send_request(&channel, c, e) == 0)
		rc = read_response(&channel, c, out_exited, e);
	agent_cipher_close(&channel.cipher);
	explicit_bzero(channel.piece, AGENT_WIRE_MAX);
	free(channel.piece);
	return rc;
}
