/* rooted.c - resolves a host's paths below a prefix. */
#include "util/files/rooted.h"

enum { LINKS_MAX = 40 };                /* as in the kernel */

/* Append the components of `path` to `out`, whose first `top` bytes are the
 * root. */
static int resolve(char out[PATH_MAX], size_t top, const char *path, int *links)
{
	if (path[0] == '/')
		out[top] = '\0';
	for (size_t len; *(path += strspn(path, "/")) != '\0'; path += len) {
		char target[PATH_MAX];
		size_t end = strlen(out);
		ssize_t n;

		len = strcspn(path, "/");
		if (len == 2 && strncmp(path, "..", 2) == 0 && end > top)
			*strrchr(out, '/') = '\0';
		if (len <= 2 && strncmp(path, "..", len) == 0)
			continue;
		if (end + 1 + len >= PATH_MAX)
			return -1;
		(void)snprintf(out + end, len + 2, "/%s", path);
		n = readlink(out, target, sizeof(target) - 1);
		if (n < 0)
			continue;
		target[n] = out[end] = '\0';
		if (++*links > LINKS_MAX ||
		    resolve(out, top, target, links) < 0)
			return -1;
	}
	return 0;
}

void rooted_path(const char *root, const char *path, char out[PATH_MAX])
{
	size_t top = strlen(root);
	int links = 0;

	while (top > 0 && root[top - 1] == '/')
		top--;
	if (snprintf(out, PATH_MAX, "%.*s%s", (int)top, root,
	             top == 0 ? path : "") >= PATH_MAX ||
	    (top > 0 && resolve(out, top, path, &links) < 0))
		out[0] = '\0';
}
