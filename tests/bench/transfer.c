/* transfer.c - upload or download one file, without any other work.
 *
 * Usage: transfer put FILE DESTINATION | get DESTINATION/NAME */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/source/locator.h"
#include "backup/store/store_url.h"
#include "util/files/file.h"

static int put(const char *file, const char *place, struct err *e)
{
	const struct store_url a = { .at = place };
	const char *name = strrchr(file, '/');
	struct store *s = NULL;
	int fd, rc;

	if (file_open(file, &fd, e) < 0)
		return -1;
	rc = store_url_open(&s, &a, NULL, e);
	if (rc == 0)
		rc = store_put(s, name == NULL ? file : name + 1, fd, e);
	store_close(s);
	(void)close(fd);
	return rc;
}

static int get(const char *url, struct err *e)
{
	struct locator l = { .legacy = true };
	struct snapshot_file file;
	int fd, rc = locator_find_file(&l, url, &file, e);

	if (rc == 0)
		rc = snapshot_file_open(&file, NULL, &fd, e);
	locator_close(&l);
	return rc;
}

int main(int argc, char **argv)
{
	struct err e = ERR_INIT;
	int rc = -1;

	if (argc == 4 && strcmp(argv[1], "put") == 0)
		rc = put(argv[2], argv[3], &e);
	else if (argc == 3 && strcmp(argv[1], "get") == 0)
		rc = get(argv[2], &e);
	if (rc < 0)
		(void)fprintf(stderr, "transfer: %s\n", ERR_TEXT(&e));
	return rc < 0;
}
