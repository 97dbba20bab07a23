/* tempfile_fault.c - temporary files leave no name behind, on any file
 * system. */
#include <string.h>

#include "torture.h"
#include "util/files/tempfile.h"

#define TEXT "what does not fit into memory"

enum { FAR = 5 << 20 };

static int write_and_read(const char *dir, struct err *e)
{
	struct tempfile t = TEMPFILE_INIT;
	char got[sizeof(TEXT)] = "";
	int rc = tempfile_open(&t, dir, e);

	if (rc == 0)
		rc = tempfile_write(&t, FAR, TEXT, sizeof(TEXT), e);
	if (rc == 0)
		rc = tempfile_read(&t, FAR, got, sizeof(got), e);
	if (rc == 0 && strcmp(got, TEXT) != 0)
		rc = err_set(e, ERR_CORRUPT, "the content differs");
	tempfile_close(&t);
	tempfile_close(&t);
	return rc;
}

/* A name may remain if the run crashed while opening the file, or if removing
 * the name failed. */
static const char *gone(const char *dir, const struct torture_case *c)
{
	unsigned allowed = c->mode != TORTURE_CLEAN &&
	                   strcmp(c->call, "unlinkat") == 0;

	if (c->rc == 0 && c->err.text[0] != '\0')
		return "an error is set after a success";
	if (torture_leftovers(dir) > allowed)
		return "a temporary file was left";
	return NULL;
}

static const struct torture all[] = {
	{ .name = "tempfile", .run = write_and_read, .check = gone },
	{ .name = "tempfile: on a share", .run = write_and_read,
	  .check = gone, .disk = TORTURE_SHARE },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
