/* download.c - download a file or a directory from a host. */
#include "cluster/backups/download.h"

#include <pthread.h>
#include <sys/socket.h>

#include "cluster/hosts/agent.h"
#include "util/pack/tarball.h"

/* The Docker client pushes data but the tar reader pulls it, so a thread writes
 * the archive into a pipe from which the reader takes it.  The pipe is a socket
 * pair, so that a reader that fails causes no SIGPIPE. */
struct transfer {
	struct fleet_host *h;
	const struct download *d;
	int in, out;                    /* ends of the pipe */
	int rc;                         /* of the thread */
	struct err err;
	char block[1 << 16];
};

static int push(void *arg, const void *data, size_t len, struct err *e)
{
	const struct transfer *f = arg;
	const char *at = data;

	while (len > 0) {
		ssize_t n = send(f->in, at, len, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, "cannot continue downloading '%s'",
			               f->d->path);
		at += n;
		len -= (size_t)n;
	}
	return 0;
}

static void *request(void *arg)
{
	struct transfer *f = arg;
	const struct stream_sink tar = { .write = push, .arg = f };
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), AGENT_ROOT "%s", f->d->path);
	f->rc = f->h->transport->read(f->h, NULL, path, &tar, &f->err);
	(void)close(f->in);
	return NULL;
}

static int pull(void *arg, const void **out_data, size_t *out_len,
                struct err *e)
{
	struct transfer *f = arg;
	ssize_t n;

	do {
		n = read(f->out, f->block, sizeof(f->block));
	} while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_sys(e, "cannot read '%s'", f->d->path);
	*out_data = f->block;
	*out_len = (size_t)n;
	return 0;
}

static int unpack_file(struct transfer *f, struct err *e)
{
	bool found;

	if (tarball_read_one(pull, f, f->d->write, f->d->arg, &found, e) < 0)
		return -1;
	if (!found)
		return err_set(e, ERR_REMOTE, "%s: '%s' is not a regular file",
		               f->h->node->address, f->d->path);
	return 0;
}

static int unpack_directory(struct transfer *f, struct err *e)
{
	AUTO_TARBALL struct tarball_in *t = NULL;
	struct tar_entry file;
	bool found;
	int rc = tarball_in_stream(&t, pull, f, e);

	while (rc == 0 && (rc = tarball_in_next(t, &file, &found, e)) == 0 &&
	       found) {
		rc = f->d->begin(f->d->arg, &file, e);
		if (rc == 0)
			rc = tarball_in_copy(t, f->d->write, f->d->arg, e);
	}
	return rc;
}

static int unpack(struct transfer *f, struct err *e)
{
	const void *data;
	size_t len;

	if ((f->d->begin != NULL ? unpack_directory : unpack_file)(f, e) < 0)
		return -1;
	/* Drain the pipe so that the request can finish. */
	while (pull(f, &data, &len, e) == 0 && len > 0)
		;
	return 0;
}

int download_run(struct fleet_host *h, const struct download *d, struct err *e)
{
	struct transfer f = { .h = h, .d = d };
	pthread_t thread;
	int ends[2], rc;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, "cannot create a pipe");
	f.out = ends[0];
	f.in = ends[1];
	rc = pthread_create(&thread, NULL, request, &f);
	if (rc != 0) {
		(void)close(f.in);
		(void)close(f.out);
		return err_set(e, ERR_SYS, "cannot start a thread");
	}
	rc = unpack(&f, e);
	/* This makes the thread's next write fail, so it exits at once. */
	(void)close(f.out);
	(void)pthread_join(thread, NULL);
	/* If the request failed, its error is the real cause. */
	if (f.rc < 0 && (rc == 0 || f.err.kind != ERR_SYS))
		return err_copy(e, &f.err);
	return rc;
}
