/* passphrase.c - read the passphrase of a key from a file or the terminal. */
#include "provision/cmd/passphrase.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "util/files/fd.h"
#include "util/files/file.h"

enum { LENGTH = 1024 };

static int prompt(int tty, const char *key_file, struct buf *out,
                  struct err *e)
{
	struct termios before, quiet;
	char line[LENGTH];
	ssize_t n;

	if (tcgetattr(tty, &before) < 0)
		return err_sys(e, "cannot prompt for the passphrase");
	quiet = before;
	/* Disable signals too, so that an interrupt cannot leave echo turned
	 * off. */
	quiet.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
	(void)dprintf(tty, "passphrase for '%s': ", key_file);
	(void)tcsetattr(tty, TCSAFLUSH, &quiet);
	n = read(tty, line, sizeof(line));
	(void)tcsetattr(tty, TCSAFLUSH, &before);
	(void)dprintf(tty, "\n");
	if (n > 0 && line[n - 1] == '\n')
		n--;
	if (n > 0)
		buf_append(out, line, (size_t)n);
	explicit_bzero(line, sizeof(line));
	return n > 0 ? buf_check(out, e)
	             : err_set(e, ERR_USAGE,
	                       "no passphrase was given for the key '%s'",
	                       key_file);
}

int passphrase_get(void *arg, const char *key_file, struct buf *out,
                   struct err *e)
{
	AUTO_FD int tty = -1;

	if (arg != NULL)
		return file_read_secret(arg, out, e);
	tty = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
	if (tty < 0) {
		(void)err_set(e, ERR_USAGE,
		              "the key '%s' is encrypted, and there is no "
		              "terminal to prompt for the passphrase",
		              key_file);
		return err_hint(e, "store it in a file with mode 600, and pass "
		                "--ca-passphrase-file");
	}
	return prompt(tty, key_file, out, e);
}
