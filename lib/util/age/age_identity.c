/* age_identity.c - reads identity files, and remembers those that are pipes. */
#include "util/age/age_identity.h"

#include <poll.h>
#include <pthread.h>

#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/process/foreground.h"

enum { BLOCK = 4096 };

struct stream {
	struct stream *next;
	struct buf text;
	struct err error;
	char path[];
};

static struct stream *streams;
static const char *key_command;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((destructor))
static void wipe_streams(void)
{
	while (streams != NULL) {
		struct stream *s = streams;

		streams = s->next;
		file_wipe(&s->text);
		free(s);
	}
}

bool age_identity_next(const char **identity, char path[PATH_MAX])
{
	const char *at = *identity;
	size_t len;

	if (at == NULL)
		return false;
	len = strcspn(at, "\n");
	str_copy_upto(path, PATH_MAX, at, len);
	*identity = at[len] != '\0' ? at + len + 1 : NULL;
	return true;
}

/* After sudo, /dev/stdin may belong to another user, so it is not opened. */
static bool is_stdin(const char *path)
{
	return strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0;
}

void age_identity_set_command(const char *command)
{
	key_command = command;
}

static bool is_command(const char *path)
{
	return key_command != NULL && strcmp(path, AGE_IDENTITY_COMMAND) == 0;
}

static struct stream *find_stream(const char *path)
{
	struct stream *s = streams;

	while (s != NULL && strcmp(s->path, path) != 0)
		s = s->next;
	return s;
}

bool age_identity_is_stream(const char *path)
{
	struct stat st;
	bool known;

	/* The writer may have removed a named pipe since it was read. */
	(void)pthread_mutex_lock(&lock);
	known = find_stream(path) != NULL;
	(void)pthread_mutex_unlock(&lock);
	return known || is_stdin(path) || is_command(path) ||
	       (stat(path, &st) == 0 && S_ISFIFO(st.st_mode));
}

/* poll() waits for a named pipe's writer, and returns after any signal. */
static int drain(int fd, struct stream *s, struct err *e)
{
	struct pollfd ready = { .fd = fd, .events = POLLIN };
	ssize_t n;

	do {
		void *to = buf_reserve(&s->text, BLOCK);

		if (to == NULL && buf_check(&s->text, e) < 0)
			return err_wrap(e, "'%s'", s->path);
		n = poll(&ready, 1, -1) < 0 ? -1 : read(fd, to, BLOCK);
		if (n < 0 && errno == EINTR)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
		if (n < 0)
			return err_sys(e, "cannot read '%s'", s->path);
		s->text.len += (size_t)n;
	} while (n > 0);
	return 0;
}

static void run_command(struct stream *s)
{
	AUTO(strvec_clear) struct strvec argv = STRVEC_INIT;
	const struct foreground f = {
		.argv = &argv, .env = &(struct strvec){ .list = environ },
		.shares_input = isatty(STDIN_FILENO),
		.timeout_ms = wait_ms(WAIT_PROGRAM),
	};
	struct err *e = &s->error;

	strvec_add(&argv, "/bin/sh");
	strvec_add(&argv, "-c");
	strvec_add(&argv, "%s", key_command);
	if (strvec_check(&argv, e) < 0 ||
	    foreground_run(&f, &s->text, e) == 0 || e->kind == ERR_STOPPED)
		return;
	(void)err_reclassify(e, ERR_USAGE);
	(void)err_wrap(e, "the profile's identity_command");
	(void)err_hint(e, "%sgive the key with --identity FILE instead",
	               f.shares_input ? "" : "it can prompt only on a "
	               "terminal; run this command in one, or ");
}

/* Returns NULL without memory.  Any other error is stored in the result. */
static struct stream *add_stream(const char *path)
{
	struct stream *s = calloc(1, sizeof(*s) + strlen(path) + 1);
	int fd;

	if (s == NULL)
		return NULL;
	(void)memcpy(s->path, path, strlen(path));
	s->text = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	if (is_command(path)) {
		run_command(s);
	} else if (is_stdin(path)) {
		(void)drain(STDIN_FILENO, s, &s->error);
	} else if (file_open(path, &fd, &s->error) == 0) {
		(void)drain(fd, s, &s->error);
		(void)close(fd);
	}
	s->next = streams;
	streams = s;
	return s;
}

int age_identity_read(const char *path, struct buf *text, struct err *e)
{
	const struct stream *s;

	if (!age_identity_is_stream(path))
		return file_read_secret(path, text, e);
	(void)pthread_mutex_lock(&lock);
	s = find_stream(path);
	if (s == NULL)
		s = add_stream(path);
	(void)pthread_mutex_unlock(&lock);
	if (s == NULL)
		return err_nomem(e);
	if (s->error.kind != ERR_NONE)
		return err_copy(e, &s->error);
	return buf_collect(text, s->text.data, s->text.len, e);
}
