/* ssh_errors.c - maps OpenSSH error output to messages and hints. */
#include "util/net/ssh_errors.h"

struct reason {
	const char *output;               /* substring of ssh's output */
	enum err_kind kind;
	enum err_cause cause;
	const char *what, *hint;
};

/* ssh prints this if sshd disconnects during the version exchange. */
#define CLOSED "_exchange_identification: "

static const char unresolved[] = "cannot resolve the host name";
static const char unreachable[] = "the host is unreachable";
static const char silent[] =
	"no response; the host is down or behind a firewall";

/* The first match wins, so causes are listed before their consequences. */
static const struct reason reasons[] = {
	{ "HOST IDENTIFICATION HAS CHANGED", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "the host key does not match the one in known_hosts",
	  "if the host was reinstalled, remove the old key with 'ssh-keygen -R "
	  "ADDRESS'; otherwise, suspect a man-in-the-middle attack" },
	{ "host key is known for", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "the host key is not in known_hosts yet",
	  "log in once with ssh and verify the fingerprint; for cluster hosts, "
	  "you can also use --accept-new-hosts" },
	{ "Host key verification failed", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "host key verification failed",
	  "log in once with ssh to see why" },
	{ "UNPROTECTED PRIVATE KEY FILE", ERR_USAGE, ERR_CAUSE_DENIED,
	  "ssh ignores the key file because other users can read it",
	  "restrict its permissions with chmod 600" },
	{ "Too many authentication failures", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "the SSH agent offered too many keys before the right one",
	  "specify the key with IdentityFile in ~/.ssh/config, or ssh_key_path "
	  "in cluster.yml" },
	{ "Permission denied (", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "sshd rejected the keys offered for this user",
	  "try 'ssh' with the same user and key; a key with a passphrase must "
	  "be in the agent (ssh-add)" },
	{ "Could not resolve hostname", ERR_USAGE, ERR_CAUSE_UNAVAILABLE,
	  unresolved, NULL },
	{ "Connection refused", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "sshd is not listening", NULL },
	{ "No route to host", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  unreachable, NULL },
	{ "Network is unreachable", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  unreachable, NULL },
	/* With a jump host, ssh does not know whether the host accepted the
	 * connection, and prints this in place of its address. */
	{ "UNKNOWN port 65535 timed out", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  silent, NULL },
	{ "timed out during banner exchange", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "the connection was accepted, but sshd did not respond", NULL },
	{ "timed out", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, silent, NULL },
	{ "stdio forwarding failed", ERR_REFUSED, ERR_CAUSE_OTHER,
	  "the jump host cannot connect to this host",
	  "the jump host must be able to reach this address, and needs "
	  "'AllowTcpForwarding yes' in its sshd_config" },
	{ CLOSED, ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "sshd closed the connection before login",
	  "there may be too many concurrent logins; see MaxStartups in "
	  "sshd_config" },
	{ "Connection closed by", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "sshd closed the connection before login", NULL },
	{ "not responding", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "the host stopped responding", NULL },
	{ "", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  "the ssh connection was closed", NULL },
};

static const struct reason forwards[] = {
	{ "administratively prohibited", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "sshd does not allow forwarding to the Docker socket",
	  "set AllowTcpForwarding and AllowStreamLocalForwarding to yes in "
	  "its sshd_config" },
	{ "unknown channel type", ERR_REFUSED, ERR_CAUSE_OTHER,
	  "sshd is too old to forward Unix sockets",
	  "OpenSSH 6.7 or later is needed" },
	{ "open failed: connect failed", ERR_REFUSED, ERR_CAUSE_OTHER,
	  "cannot reach the Docker socket: dockerd is not running, or the user "
	  "is not in the docker group",
	  "to find out which, run 'docker version' on the host as that user" },
};

static void last_line(const char *output, const char **from, size_t *len)
{
	size_t n = strlen(output);

	while (n > 0 && strchr("\r\n .", output[n - 1]) != NULL)
		n--;
	*from = output + n;
	while (*from > output && (*from)[-1] != '\n')
		--*from;
	*len = (size_t)(output + n - *from);
}

static void report(const struct reason *r, const char *output, const char *user,
                   const char *address, struct err *e)
{
	const char *line;
	size_t len;

	last_line(output, &line, &len);
	(void)err_set(e, r->kind, "%.100s%s%.40s%s: %s%s%.*s%s", address,
	              user[0] != '\0' ? ", as '" : "", user,
	              user[0] != '\0' ? "'" : "", r->what, len > 0 ? " (" : "",
	              (int)(len < 120 ? len : 120), line, len > 0 ? ")" : "");
	(void)err_because(e, r->cause, address);
	if (r->what == unreachable || r->what == silent)
		e->detail = ERR_DETAIL_SILENT_HOST;
	if (r->hint != NULL)
		(void)err_hint(e, "%s", r->hint);
}

static const struct reason *find(const char *output)
{
	const struct reason *r = reasons;

	while (strstr(output, r->output) == NULL)
		r++;
	return r;
}

int ssh_errors(const char *output, const char *user, const char *address,
               struct err *e)
{
	report(find(output), output, user, address, e);
	return -1;
}

bool ssh_errors_is_throttled(const char *output)
{
	return strcmp(find(output)->output, CLOSED) == 0;
}

bool ssh_errors_is_unreachable(const char *output)
{
	const char *what = find(output)->what;

	return what == unresolved || what == unreachable || what == silent;
}

bool ssh_errors_forward(const char *output, const char *user,
                        const char *address, struct err *e)
{
	for (size_t i = 0; i < COUNT(forwards); i++)
		if (strstr(output, forwards[i].output) != NULL) {
			report(&forwards[i], output, user, address, e);
			return true;
		}
	return false;
}
