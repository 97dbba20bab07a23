/* sftp.c - SFTP session setup and operations on paths. */
#include "util/net/sftp.h"

#include "util/base/str.h"
#include "util/base/wait.h"

static const char posix_rename[] = "posix-rename@openssh.com";

/* ---- connecting ---- */

static int set_argv(struct strvec *a, const struct sftp_options *o,
                    struct err *e)
{
	strvec_add(a, "ssh");
	strvec_add(a, "-T");
	strvec_add(a, "-oBatchMode=yes");
	strvec_add(a, "-oConnectTimeout=%u", wait_ms(WAIT_SSH) / 1000);
	strvec_add(a, "-oServerAliveInterval=10");
	strvec_add(a, "-oServerAliveCountMax=3");
	strvec_add(a, "-oForwardAgent=no");
	strvec_add(a, "-oClearAllForwardings=yes");
	if (o->user != NULL)
		strvec_add(a, "-l%s", o->user);
	if (o->port != NULL)
		strvec_add(a, "-p%s", o->port);
	strvec_add(a, "-s");
	strvec_add(a, "--");
	strvec_add(a, "%s", o->host);
	strvec_add(a, "sftp");
	return strvec_check(a, e);
}

static int start_session(struct sftp *s, struct err *e)
{
	struct sftp_response a;
	const char *name, *version;
	size_t len, n;

	sftp_wire_close(&s->w);
	if (sftp_wire_open(&s->w, (const char *const *)s->argv.list, e) < 0)
		return -1;
	(void)sftp_wire_begin(&s->w, SFTP_INIT);
	if (sftp_wire_send(&s->w, e) < 0 || sftp_wire_receive(&s->w, &a, e) < 0)
		return -1;
	if (a.type != SFTP_VERSION || a.id < 3)
		return err_set(e, ERR_REMOTE, "%s: the SFTP server is too old",
		               s->w.host);
	s->has_fsync = s->has_posix_rename = false;
	while (sftp_wire_get_text(&a, &name, &len) &&
	       sftp_wire_get_text(&a, &version, &n)) {
		s->has_fsync |= str_equals("fsync@openssh.com", name, len);
		s->has_posix_rename |= str_equals(posix_rename, name, len);
	}
	return 0;
}

/* A lost connection is about the host, and any other error about a file. */
bool sftp_again(struct sftp *s, int rc, struct err *e)
{
	while (rc < 0 && err_is_about(e, s->w.host)) {
		if (!retry_again(&s->retry, rc, e))
			return false;
		s->reconnects++;
		if (start_session(s, e) == 0)
			return true;
	}
	retry_note_progress(&s->retry);
	return false;
}

int sftp_open(struct sftp **out, const struct sftp_options *o, struct err *e)
{
	struct sftp *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return err_nomem(e);
	s->w.stop = o->stop;
	STR_COPY(s->w.host, o->host);
	STR_COPY(s->w.user, o->user == NULL ? "" : o->user);
	s->w.fd = -1;
	s->w.proc = (struct proc)PROC_INIT;
	s->argv = (struct strvec)STRVEC_INIT;
	s->retry = (struct retry){ .name = s->w.host, .stop = o->stop };
	/* For a silent host, ssh has already waited. */
	if (set_argv(&s->argv, o, e) < 0 ||
	    (start_session(s, e) < 0 &&
	     (e->detail == ERR_DETAIL_SILENT_HOST || !sftp_again(s, -1, e)))) {
		sftp_close(s);
		return -1;
	}
	retry_note_progress(&s->retry);
	*out = s;
	return 0;
}

void sftp_close(struct sftp *s)
{
	if (s == NULL)
		return;
	sftp_wire_close(&s->w);
	strvec_clear(&s->argv);
	free(s);
}

/* ---- path operations ---- */

int sftp_stat(struct sftp *s, const char *path, struct sftp_item *out,
              struct err *e)
{
	struct sftp_response a;
	int rc;

	do
		rc = sftp_wire_request(
			s, sftp_wire_begin_path(s, SFTP_LSTAT, path), &a, e);
	while (sftp_again(s, rc, e));
	if (rc < 0)
		return -1;
	if (a.type == SFTP_ATTRS && sftp_wire_get_attrs(&a, out))
		return 0;
	return sftp_wire_check(s, &a, path, e) < 0 ? -1
	       : err_set(e, ERR_REMOTE, "%s: no attributes returned for '%s'",
	                 s->w.host, path);
}

/* Read one batch of entries. Returns 1 if more may follow. */
static int list_batch(struct sftp *s, const struct sftp_handle *h,
                      const char *directory,
                      int (*visit)(void *arg, const struct sftp_item *i,
                                struct err *e),
                     void *arg, struct err *e)
{
	struct sftp_response a;
	struct sftp_item i;
	uint32_t n = 0;

	if (sftp_wire_request(s, sftp_wire_begin_at(s, SFTP_READDIR, h),
	                      &a, e) < 0)
		return -1;
	if (sftp_wire_is_end(&a))
		return 0;
	if (a.type != SFTP_NAME || !sftp_wire_get_u32(&a, &n))
		return err_set(e, ERR_REMOTE, "%s: cannot list '%s'",
		               s->w.host, directory);
	for (; n > 0; n--) {
		if (!sftp_wire_get_item(&a, &i))
			return err_set(e, ERR_REMOTE,
			               "%s: the listing of '%s' is truncated",
			               s->w.host, directory);
		if (i.name[0] != '\0' && strcmp(i.name, ".") != 0 &&
		    strcmp(i.name, "..") != 0 && visit(arg, &i, e) < 0)
			return -1;
	}
	return 1;
}

int sftp_list(struct sftp *s, const char *directory,
              int (*visit)(void *arg, const struct sftp_item *i, struct err *e),
              void *arg, struct err *e)
{
	struct sftp_handle h;
	uint32_t id = sftp_wire_begin_path(s, SFTP_OPENDIR, directory);
	int rc = sftp_wire_request_handle(s, id, directory, &h, e);

	if (rc < 0)
		return -1;
	do
		rc = list_batch(s, &h, directory, visit, arg, e);
	while (rc > 0);
	return sftp_wire_close_handle(s, &h, directory, rc, e);
}

static int move(struct sftp *s, const char *from, const char *to, bool replaces,
                struct err *e)
{
	const unsigned reconnects = s->reconnects;
	struct sftp_item moved;
	int rc;

	do {
		const uint32_t id = sftp_wire_begin(
			&s->w, replaces ? SFTP_EXTENDED : SFTP_RENAME);

		if (replaces)
			sftp_wire_text(&s->w, posix_rename,
			               strlen(posix_rename));
		sftp_wire_text(&s->w, from, strlen(from));
		sftp_wire_text(&s->w, to, strlen(to));
		rc = sftp_wire_request_done(s, id, replaces ? to : from, e);
	} while (sftp_again(s, rc, e));
	/* The request may have succeeded before the connection was lost. */
	if (rc < 0 && e->kind == ERR_MISSING && s->reconnects != reconnects)
		return sftp_stat(s, to, &moved, e);
	return rc;
}

int sftp_rename(struct sftp *s, const char *from, const char *to, struct err *e)
{
	struct err ignored = ERR_INIT;
	struct sftp_item existing;

	if (move(s, from, to, false, e) == 0)
		return 0;
	/* The status is a generic failure, so check whether the target
	 * exists. */
	if (e->kind == ERR_REMOTE && sftp_stat(s, to, &existing, &ignored) == 0)
		return err_set(e, ERR_REFUSED, "%s: '%s' already exists",
		               s->w.host, to);
	return -1;
}

int sftp_replace(struct sftp *s, const char *from, const char *to,
                 struct err *e)
{
	if (s->has_posix_rename)
		return move(s, from, to, true, e);
	if (sftp_remove(s, to, e) < 0)
		return -1;
	return sftp_rename(s, from, to, e);
}

int sftp_remove(struct sftp *s, const char *path, struct err *e)
{
	int rc;

	do
		rc = sftp_wire_request_done(
			s, sftp_wire_begin_path(s, SFTP_REMOVE, path), path, e);
	while (sftp_again(s, rc, e));
	return rc == 0 || e->kind == ERR_MISSING ? 0 : -1;
}

void sftp_sync(struct sftp *s, const char *directory)
{
	struct err ignored = ERR_INIT;
	struct sftp_handle h;
	int rc;

	if (!s->has_fsync ||
	    sftp_wire_open_path(s, directory, SFTP_FOR_READ, &h, &ignored) < 0)
		return;
	rc = sftp_wire_sync_handle(s, &h, directory, &ignored);
	(void)!sftp_wire_close_handle(s, &h, directory, rc, &ignored);
}
