/* sudo_errors.c - maps the error output of sudo to messages and hints. */
#include "cluster/hosts/sudo_errors.h"

#include <stdio.h>
#include <string.h>

#define NOPASSWD "give the user a sudoers rule with 'NOPASSWD: ALL', or log " \
	"in as root"

enum { SSH_FAILED = 255, SHOWN_MAX = 380 };

/* The first match wins. */
static const struct {
	const char *output, *what, *hint;
} reasons[] = {
	{ "must have a tty", "sudo requires a terminal",
	  "add 'Defaults !requiretty' for the user to sudoers, or log in as "
	  "root" },
	{ "a password is required", "sudo requires a password", NOPASSWD },
	{ "authentication is required", "sudo requires a password", NOPASSWD },
	{ "not in the sudoers", "sudo is not permitted", NOPASSWD },
	{ "not allowed to execute", "sudo is not permitted", NOPASSWD },
	{ "may not run sudo", "sudo is not permitted", NOPASSWD },
	{ "I can't do that", "sudo is not permitted", NOPASSWD }, /* sudo-rs */
	{ "'sudo': No such file", "sudo is not installed",
	  "install sudo, or log in as root" },
};

int sudo_errors(const char *output, int status, const char *user,
                struct err *e)
{
	size_t len = strlen(output);
	char who[64] = "the SSH user";

	if (user[0] != '\0')
		(void)snprintf(who, sizeof(who), "user '%.40s'", user);
	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
		if (strstr(output, reasons[i].output) != NULL) {
			(void)err_set(e, ERR_REFUSED, "%s cannot become root: "
			              "%s", who, reasons[i].what);
			return err_hint(e, "%s", reasons[i].hint);
		}
	while (len > 0 && strchr("\r\n", output[len - 1]) != NULL)
		len--;
	if (len > SHOWN_MAX) {
		output += len - SHOWN_MAX;
		len = SHOWN_MAX;
	}
	if (status == SSH_FAILED)
		return err_set(e, ERR_REMOTE,
		               "the SSH session was closed%s%.*s",
		               len > 0 ? ": " : "", (int)len, output);
	if (len == 0)
		return err_set(e, ERR_REMOTE, "a command on the host exited "
		               "early, with code %d", status);
	return err_set(e, status == err_exit_code(ERR_REFUSED) ? ERR_REFUSED
	               : ERR_REMOTE, "%.*s", (int)len, output);
}
