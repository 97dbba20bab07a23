/* cmd_serve.c - the "serve" command: run programs for the sudo transport, one
 * at a time, relay their output, and kill them if the client disconnects. */
#include "agent/onhost/commands.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "agent/onhost/call_record.h"
#include "agent/onhost/sandbox.h"
#include "agent/system/host_ns.h"
#include "cluster/hosts/agent_cipher.h"
#include "cluster/hosts/agent_wire.h"
#include "cluster/hosts/host_paths.h"
#include "util/base/buf.h"
#include "util/base/bytes.h"
#include "util/base/str.h"
#include "util/base/strvec.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/pack/memtar.h"

enum { KEEPALIVE_MS = 3000, SIGNAL_EXIT = 128 };
enum { PROGRAM_STDOUT, PROGRAM_STDERR, CLIENT, SIGNALS, WATCHED };

struct relay {
	pid_t pid;                      /* 0 once the program has exited */
	int status;
	struct agent_cipher *cipher;
	struct pollfd watched[WATCHED];
	bool disconnected;
};

/* ---- the response ---- */

static bool write_all(const void *data, size_t len)
{
	for (size_t at = 0; at < len;) {
		ssize_t n = write(1, (const char *)data + at, len - at);

		if (n < 0 && errno != EINTR)
			return false;
		at += n > 0 ? (size_t)n : 0;
	}
	return true;
}

/* This may encrypt `data` in place. */
static void send_frame(struct relay *r, enum agent_wire_type type, void *data,
                       size_t len)
{
	unsigned char header[AGENT_WIRE_HEADER] = { (unsigned char)type };
	struct err e = ERR_INIT;

	if (agent_wire_is_encrypted((int)type) &&
	    agent_cipher_encrypt(r->cipher, data, len, &e) < 0) {
		(void)fprintf(stderr, "%s\n", ERR_TEXT(&e));
		r->disconnected = true;
		return;
	}
	bytes_put_le32(header + 1, (uint32_t)len);
	if (!write_all(header, sizeof(header)) || !write_all(data, len))
		r->disconnected = true;
}

/* Relay what one of the program's pipes contains; false if it is empty. */
static bool forward(struct relay *r, int which)
{
	static char piece[AGENT_WIRE_MAX];
	struct pollfd *p = &r->watched[which];
	ssize_t n = p->fd < 0 ? -1 : read(p->fd, piece, sizeof(piece));

	if (n == 0)
		fd_close(&p->fd);
	if (n > 0)
		send_frame(r, which == PROGRAM_STDOUT ? AGENT_WIRE_STDOUT
		           : AGENT_WIRE_STDERR, piece, (size_t)n);
	return n > 0 && !r->disconnected;
}

/* ---- the request; see cluster/hosts/agent_wire.h ---- */

struct serve_request {
	struct call_record record;
	struct strvec argv;
	char directory[PATH_MAX], volumes_of[NAME_MAX], network_of[NAME_MAX];
	struct memtar files;
	int file_fd;                    /* receives /stage/file */
	uint64_t file_size;
};
#define SERVE_REQUEST_INIT \
	{ .record = CALL_RECORD_INIT, .files = MEMTAR_INIT, .file_fd = -1 }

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

/* Read the whole request, register the call, and agree on the keys of `cipher`.
 * Call serve_request_close() even on failure. */
static int serve_request_read(struct serve_request *r,
                              struct agent_cipher *cipher, struct err *e)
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

static void serve_request_close(struct serve_request *r)
{
	fd_close(&r->file_fd);
	memtar_clear(&r->files);
	strvec_clear(&r->argv);
	call_record_close(&r->record);
}

/* ---- the program ---- */

/* Runs in the child, and returns only on failure. */
static int exec_program(const struct serve_request *q, const char *bundle,
                        pid_t parent, struct err *e)
{
	static char path[] = "PATH=/usr/bin", home[] = "HOME=/";
	char *const environment[] = { path, home, NULL };
	const struct sandbox s = {
		.bundle = bundle, .scratch = q->record.scratch,
		.has_stage = q->file_fd >= 0, .directory = q->directory,
		.volumes_of = q->volumes_of, .network_of = q->network_of,
		.files = &q->files.tar,
	};
	int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
	char program[PATH_MAX];
	sigset_t none;

	(void)sigemptyset(&none);
	if (null < 0 || dup2(null, 0) < 0 ||
	    sigprocmask(SIG_SETMASK, &none, NULL) < 0 ||
	    signal(SIGPIPE, SIG_DFL) == SIG_ERR ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)
		return err_sys(e, "cannot start '%s'", q->argv.list[0]);
	if (sandbox_enter(&s, e) < 0)
		return -1;
	(void)snprintf(program, sizeof(program), "/usr/bin/%s",
	               q->argv.list[0]);
	(void)execve(program, q->argv.list, environment);
	return err_sys(e, "cannot start '%s'", program);
}

static int watch_signals(struct relay *r, struct err *e)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGCHLD);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGHUP);
	if (sigprocmask(SIG_BLOCK, &set, NULL) < 0 ||
	    (r->watched[SIGNALS].fd = signalfd(-1, &set, SFD_CLOEXEC)) < 0)
		return err_sys(e, "cannot watch for signals");
	return 0;
}

/* After a failure this process exits, which closes the descriptors. */
static int start(struct relay *r, const struct serve_request *q,
                 const char *bundle, struct err *e)
{
	pid_t self = getpid(), pid;
	int out[2], errors[2];

	if (watch_signals(r, e) < 0)
		return -1;
	if (pipe2(out, O_CLOEXEC) < 0 || pipe2(errors, O_CLOEXEC) < 0 ||
	    fcntl(out[0], F_SETFL, O_NONBLOCK) < 0 ||
	    fcntl(errors[0], F_SETFL, O_NONBLOCK) < 0 || (pid = fork()) < 0)
		return err_sys(e, "cannot start '%s'", q->argv.list[0]);
	if (pid == 0) {
		if (dup2(out[1], 1) >= 0 && dup2(errors[1], 2) >= 0 &&
		    exec_program(q, bundle, self, e) < 0)
			(void)fprintf(stderr, "%s\n", ERR_TEXT(e));
		_exit(1);
	}
	(void)close(out[1]);
	(void)close(errors[1]);
	r->pid = pid;
	r->watched[PROGRAM_STDOUT].fd = out[0];
	r->watched[PROGRAM_STDERR].fd = errors[0];
	return 0;
}

static void handle_signal(struct relay *r)
{
	struct signalfd_siginfo info;

	if (read(r->watched[SIGNALS].fd, &info, sizeof(info)) != sizeof(info) ||
	    info.ssi_signo != SIGCHLD)
		r->disconnected = true;
	else if (waitpid(r->pid, &r->status, WNOHANG) == r->pid)
		r->pid = 0;
}

static void supervise(struct relay *r)
{
	for (int i = 0; i < WATCHED; i++)
		r->watched[i].events = POLLIN;
	while (r->pid != 0 && !r->disconnected) {
		int n = poll(r->watched, WATCHED, KEEPALIVE_MS);

		if (n == 0)
			send_frame(r, AGENT_WIRE_KEEPALIVE, NULL, 0);
		if (n < 0 && errno != EINTR)
			r->disconnected = true;
		if (n <= 0)
			continue;
		/* The client sends nothing while the program runs. */
		if (r->watched[CLIENT].revents != 0)
			r->disconnected = true;
		(void)forward(r, PROGRAM_STDOUT);
		(void)forward(r, PROGRAM_STDERR);
		if (r->watched[SIGNALS].revents != 0)
			handle_signal(r);
	}
	while (forward(r, PROGRAM_STDOUT) || forward(r, PROGRAM_STDERR))
		;
}

/* The final SIGKILL also ends this process. */
static void abort_call(struct relay *r, struct serve_request *q)
{
	if (r->pid != 0 && kill(r->pid, SIGKILL) == 0)
		(void)waitpid(r->pid, NULL, 0);
	serve_request_close(q);
	(void)kill(-getpid(), SIGKILL);
}

static unsigned char exit_code(struct relay *r)
{
	char text[40];

	if (WIFEXITED(r->status))
		return (unsigned char)WEXITSTATUS(r->status);
	(void)snprintf(text, sizeof(text), "killed by signal %d",
	               WTERMSIG(r->status));
	send_frame(r, AGENT_WIRE_STDERR, text, strlen(text));
	return (unsigned char)(SIGNAL_EXIT + WTERMSIG(r->status));
}

/* ---- the session ---- */

static int serve_call(const char *bundle, struct agent_cipher *cipher,
                      struct err *e)
{
	struct serve_request q = SERVE_REQUEST_INIT;
	struct relay r = { .cipher = cipher };
	unsigned char code;

	(void)snprintf(q.record.scratch_parent, sizeof(q.record.scratch_parent),
	               "%.*s/tmp", (int)(strstr(bundle, "/bundles/") - bundle),
	               bundle);
	if (serve_request_read(&q, cipher, e) < 0 ||
	    start(&r, &q, bundle, e) < 0) {
		serve_request_close(&q);
		return -1;
	}
	supervise(&r);
	if (r.disconnected) {
		abort_call(&r, &q);
		return err_set(e, ERR_STOPPED, "the client disconnected");
	}
	serve_request_close(&q);
	code = exit_code(&r);
	send_frame(&r, AGENT_WIRE_EXIT, &code, 1);
	return 0;
}

/* Send the greeting.  Return false at the end of the input. */
static bool await_request(const struct agent_cipher *cipher)
{
	struct pollfd p = { .fd = 0, .events = POLLIN };
	int available = 0;

	if (dprintf(1, "\n" AGENT_WIRE_GREETING "%s\n", cipher->public_key) < 0)
		return false;
	while (poll(&p, 1, -1) < 0 && errno == EINTR)
		;
	return ioctl(0, FIONREAD, &available) == 0 && available > 0;
}

/* A child that failed has printed the reason, and ends the session. */
static int await_call(pid_t pid, struct err *e)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return err_sys(e, "cannot wait for a call");
	if (WIFSIGNALED(status))
		return err_set(e, ERR_REMOTE, "the agent was killed by signal "
		               "%d", WTERMSIG(status));
	if (WEXITSTATUS(status) != 0)
		_exit(WEXITSTATUS(status));
	return 0;
}

/* Each call has its own process, which leads the group that a later run kills
 * (see call_record.h). */
int cmd_serve_run(int argc, char **argv, struct err *e)
{
	AUTO(agent_cipher_close) struct agent_cipher cipher = AGENT_CIPHER_INIT;
	const pid_t self = getpid();
	pid_t pid;

	if (argc != 1 || strstr(argv[0], "/bundles/") == NULL)
		return err_set(e, ERR_USAGE, "serve requires the directory of "
		               "the bundle");
	(void)umask(022);
	if (signal(SIGPIPE, SIG_IGN) == SIG_ERR)
		return err_sys(e, "cannot ignore SIGPIPE");
	while (agent_cipher_open(&cipher, e) == 0) {
		if (!await_request(&cipher))
			return 0;
		pid = fork();
		if (pid < 0 || (pid == 0 &&
		                (prctl(PR_SET_PDEATHSIG, SIGTERM) < 0 ||
		                 getppid() != self)))
			return err_sys(e, "cannot start a call");
		if (pid == 0)
			return serve_call(argv[0], &cipher, e);
		agent_cipher_close(&cipher);
		if (await_call(pid, e) < 0)
			return -1;
	}
	return -1;
}
