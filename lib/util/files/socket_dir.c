/* socket_dir.c - chooses where to create a directory for sockets. */
#include "util/files/socket_dir.h"

#include "util/base/env.h"
#include "util/files/temp_dir.h"

#define NAME "lifeboat-sockets."
#define TEMPLATE "/" NAME "XXXXXX"

/* Use $TMPDIR only if it is short enough for a socket address, and has no
 * characters that ssh would interpret, such as ':' and '%'. */
static const char *find_parent(size_t size)
{
	const char *dir = env_get("TMPDIR");

	if (dir == NULL || dir[0] != '/' ||
	    strlen(dir) + sizeof(TEMPLATE) > size ||
	    strpbrk(dir, ":%$[]\\\"' \t\n") != NULL)
		return "/tmp";
	return dir;
}

int socket_dir_open(struct socket_dir *t, struct err *e)
{
	t->fd = temp_dir_create(find_parent(sizeof(t->path)), NAME, t->path,
	                        sizeof(t->path), e);
	return t->fd >= 0 ? 0 : -1;
}

void socket_dir_close(struct socket_dir *t)
{
	if (t->fd >= 0)
		temp_dir_remove(t->fd, t->path);
	*t = (struct socket_dir)SOCKET_DIR_INIT;
}
