/* ssh_errors_test.c - tests the explanations of ssh failures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/net/ssh_errors.h"

/* The inputs are real output of OpenSSH 9. */
static void explains_cause_and_remedy(void **)
{
	static const struct {
		const char *output;
		enum err_kind kind;
		const char *want;
	} t[] = {
		{ "rke@h: Permission denied (publickey,password).\r\n",
		  ERR_REFUSED,
		  "h, as 'rke': sshd rejected the keys offered for this user "
		  "(rke@h: Permission denied (publickey,password))\nhint: try "
		  "'ssh' with the same user and key; a key with a passphrase "
		  "must be in the agent (ssh-add)" },
		{ "@@@\n@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\n"
		  "Host key verification failed.\n", ERR_REFUSED,
		  "h, as 'rke': the host key does not match the one in "
		  "known_hosts (Host key verification failed)\nhint: if the "
		  "host was reinstalled, remove the old key with 'ssh-keygen "
		  "-R ADDRESS'; otherwise, suspect a man-in-the-middle "
		  "attack" },
		{ "No ED25519 host key is known for h and you have requested "
		  "strict checking.\nHost key verification failed.\n",
		  ERR_REFUSED, "h, as 'rke': the host key is not in "
		  "known_hosts yet (Host key verification failed)\nhint: log "
		  "in once with ssh and verify the fingerprint; for cluster "
		  "hosts, you can also use --accept-new-hosts" },
		{ "ssh: connect to host h port 22: Connection refused\r\n",
		  ERR_REMOTE, "h, as 'rke': sshd is not listening (ssh: "
		  "connect to host h port 22: Connection refused)" },
		{ "ssh: Could not resolve hostname h: Name or service not "
		  "known\n", ERR_USAGE,
		  "h, as 'rke': cannot resolve the host name (ssh: Could not "
		  "resolve hostname h: Name or service not known)" },
		{ "kex_exchange_identification: Connection closed by remote "
		  "host\r\nConnection closed by 10.0.0.1 port 22\r\n",
		  ERR_REMOTE, "h, as 'rke': sshd closed the connection before "
		  "login (Connection closed by 10.0.0.1 port 22)\nhint: there "
		  "may be too many concurrent logins; see MaxStartups in "
		  "sshd_config" },
		{ "channel 0: open failed: administratively prohibited: open "
		  "failed\r\nstdio forwarding failed\r\n"
		  "kex_exchange_identification: Connection closed by remote "
		  "host\r\n", ERR_REFUSED, "h, as 'rke': the jump host cannot "
		  "connect to this host (kex_exchange_identification: "
		  "Connection closed by remote host)\nhint: the jump host must "
		  "be able to reach this address, and needs "
		  "'AllowTcpForwarding yes' in its sshd_config" },
		{ "", ERR_REMOTE,
		  "h, as 'rke': the ssh connection was closed" },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(ssh_errors(t[i].output, "rke", "h", &e), -1);
		assert_string_equal(ERR_TEXT(&e), t[i].want);
		assert_int_equal(e.kind, t[i].kind);
	}
}

static void detects_retryable_disconnects(void **)
{
	assert_true(ssh_errors_is_throttled(
		"kex_exchange_identification: read: Connection reset by "
		"peer\r\n"));
	assert_false(ssh_errors_is_throttled(
		"stdio forwarding failed\r\nkex_exchange_identification: "
		"Connection closed by remote host\r\n"));
	assert_false(ssh_errors_is_throttled("Permission denied (publickey)."));
}

static void only_a_silent_host_is_unreachable(void **)
{
#define BANNER "Connection timed out during banner exchange\r\nConnection to "
	static const struct {
		const char *output;
		bool want;
	} t[] = {
		{ "ssh: connect to host h port 22: No route to host", true },
		{ "ssh: connect to host h port 22: Connection timed out",
		  true },
		{ "ssh: Could not resolve hostname h", true },
		{ BANNER "UNKNOWN port 65535 timed out", true },
		{ BANNER "192.0.2.1 port 22 timed out", false },
		{ "ssh: connect to host h port 22: Connection refused", false },
		{ "Connection closed by 192.0.2.1 port 22", false },
		{ "rke@h: Permission denied (publickey).", false },
		{ "an unknown error", false },
	};

	for (size_t i = 0; i < COUNT(t); i++)
		if (ssh_errors_is_unreachable(t[i].output) != t[i].want)
			fail_msg("%s", t[i].output);
}

static void explains_forwarding_failures(void **)
{
	struct err e = ERR_INIT;

	assert_false(ssh_errors_forward("", "rke", "h", &e));
	assert_int_equal(e.kind, ERR_NONE);
	assert_true(ssh_errors_forward(
		"channel 2: open failed: administratively prohibited: open "
		"failed\n", "rke", "h", &e));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "sshd does not allow forwarding to the "
	                       "Docker socket"));
	assert_true(ssh_errors_forward(
		"channel 2: open failed: connect failed: open failed\n",
		"rke", "h", &e));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "dockerd is not running, or the user is "
	                       "not in the docker group"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(explains_cause_and_remedy),
		cmocka_unit_test(detects_retryable_disconnects),
		cmocka_unit_test(only_a_silent_host_is_unreachable),
		cmocka_unit_test(explains_forwarding_failures),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
