/* ssh.c - an OpenSSH connection that forwards local Unix sockets to a host. */
#include "cluster/hosts/ssh.h"

#include "util/base/strvec.h"
#include "util/base/wait.h"
#include "util/net/ssh_errors.h"

void ssh_socket(const char *dir, size_t i, char out[108])
{
	(void)snprintf(out, 108, "%.80s/%zu", dir, i);
}

void ssh_control_socket(const char *dir, char out[108])
{
	(void)snprintf(out, 108, "%.80s/c", dir);
}

static void add_login(struct strvec *a, const struct ssh_login *l)
{
	if (l->user[0] != '\0')
		strvec_add(a, "-l%s", l->user);
	if (l->port != NULL)
		strvec_add(a, "-p%s", l->port);
	if (l->key_file != NULL)
		strvec_add(a, "-i%s", l->key_file);
	if (l->cert_file != NULL)
		strvec_add(a, "-oCertificateFile=\"%s\"", l->cert_file);
}

/* Quote a word for the shell that runs a ProxyCommand. ssh expands % first, so
 * that is escaped too. */
static void quote(struct buf *out, const char *text)
{
	buf_puts(out, " '");
	for (; *text != '\0'; text++)
		if (*text == '\'')
			buf_puts(out, "'\\''");
		else if (*text == '%')
			buf_puts(out, "%%");
		else
			buf_append(out, text, 1);
	buf_puts(out, "'");
}

static void add_common(struct strvec *a, const struct ssh_options *o)
{
	enum { PROBES = 3 };

	strvec_add(a, "-oBatchMode=yes");
	strvec_add(a, "-oConnectTimeout=%u", wait_ms(WAIT_TCP) / 1000);
	strvec_add(a, "-oServerAliveInterval=%u",
	           wait_ms(WAIT_SSH_IDLE) / 1000 / PROBES);
	strvec_add(a, "-oServerAliveCountMax=%d", PROBES);
	if (o->accept_new)
		strvec_add(a, "-oStrictHostKeyChecking=accept-new");
}

/* Connect through the jump host with a ProxyCommand, because -J cannot set its
 * key and options. */
static void add_jump(struct strvec *a, const struct ssh_options *o)
{
	AUTO(strvec_clear) struct strvec proxy = STRVEC_INIT;
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_LINE);

	strvec_add(&proxy, "ssh");
	add_common(&proxy, o);
	add_login(&proxy, o->jump);
	for (size_t i = 0; i < proxy.count; i++)
		quote(&command, proxy.list[i]);
	buf_puts(&command, " -W '[%h]:%p' --");
	quote(&command, o->jump->address);
	strvec_add(a, "-oProxyCommand=%s",
	           command.data == NULL ? "" : command.data + 1);
	a->failed |= proxy.failed || command.failed;
}

int ssh_start(struct ssh *s, const struct ssh_options *o, struct err *e)
{
	AUTO(strvec_clear) struct strvec a = STRVEC_INIT;
	char control[108], path[108];

	*s = (struct ssh)SSH_INIT;
	STR_COPY(s->address, o->to.address);
	STR_COPY(s->user, o->to.user);
	ssh_socket(o->dir, o->n - 1, s->last);
	strvec_add(&a, "ssh");
	strvec_add(&a, "-N");
	strvec_add(&a, "-T");
	/* Do not share the user's ControlMaster connection, which might close
	 * before we are done.  ssh_exec.h uses this private one. */
	ssh_control_socket(o->dir, control);
	strvec_add(&a, "-S%s", control);
	strvec_add(&a, "-oControlMaster=yes");
	strvec_add(&a, "-oControlPersist=no");
	strvec_add(&a, "-oForwardAgent=no");
	add_common(&a, o);
	add_login(&a, &o->to);
	if (o->jump != NULL)
		add_jump(&a, o);
	strvec_add(&a, "-oExitOnForwardFailure=yes");
	strvec_add(&a, "-oStreamLocalBindUnlink=yes");
	for (size_t i = 0; i < o->n; i++) {
		ssh_socket(o->dir, i, path);
		strvec_add(&a, "-L%s:%s", path, o->targets[i]);
	}
	strvec_add(&a, "--");
	strvec_add(&a, "%s", o->to.address);
	if (strvec_check(&a, e) < 0)
		return -1;
	return proc_start(&s->proc, (const char *const *)a.list, e);
}

int ssh_poll(struct ssh *s, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);
	const char *text;

	if (!proc_exited(&s->proc)) {
		s->ready = s->ready || access(s->last, F_OK) == 0;
		return s->ready;
	}
	proc_output(&s->proc, &output);
	text = buf_text(&output);
	s->turned_away = !s->ready && ssh_errors_is_throttled(text);
	s->unreachable = !s->ready && ssh_errors_is_unreachable(text);
	(void)ssh_errors(text, s->user, s->address, e);
	return -1;
}

/* The connection replaces the old socket, because of StreamLocalBindUnlink. */
int ssh_forward(const struct ssh *s, const char *dir, size_t i,
                const char *target, struct err *e)
{
	char control[108], path[108], forward[512];
	const char *const argv[] = {
		"ssh", "-F/dev/null", "-S", control, "-Oforward", forward, "--",
		s->address, NULL,
	};
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);
	AUTO(proc_stop) struct proc p = PROC_INIT;

	ssh_control_socket(dir, control);
	ssh_socket(dir, i, path);
	(void)snprintf(forward, sizeof(forward), "-L%s:%s", path, target);
	if (proc_start(&p, argv, e) < 0 ||
	    proc_wait(&p, "ssh", WAIT_SSH, e) < 0)
		return -1;
	if (p.status == 0)
		return 0;
	proc_output(&p, &output);
	return err_set(e, ERR_REMOTE, "%s: ssh cannot forward to %s: %.200s",
	               s->address, target,
	               output.len > 0 ? output.data : "no output");
}

bool ssh_refused(const struct ssh *s, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_LINE);

	proc_output(&s->proc, &output);
	return output.data != NULL &&
	       ssh_errors_forward(output.data, s->user, s->address, e);
}

void ssh_close(struct ssh *s)
{
	proc_stop(&s->proc);
	s->ready = false;
}
