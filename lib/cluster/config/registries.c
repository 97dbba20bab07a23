/* registries.c - find an image's credentials in `private_registries`. */
#include "cluster/config/registries.h"

#include <string.h>

#include "util/base/str.h"

/* Find the registry of an image. It is the first path component if that
 * contains a dot or a colon, and docker.io otherwise. */
static void registry_of(const char *image, char *out, size_t size)
{
	size_t n = strcspn(image, "/");

	if (image[n] == '\0' || memchr(image, '.', n) == NULL) {
		if (image[n] == '\0' || memchr(image, ':', n) == NULL) {
			image = "docker.io";
			n = strlen(image);
		}
	}
	str_copy_upto(out, size, image, n);
}

void registries_find(const struct config *c, const char *image,
                     struct registries_login *out)
{
	const struct yaml_node *list = config_find(c, "private_registries");
	const struct yaml_node *n = list == NULL ? NULL : list->first;

	registry_of(image, out->registry, sizeof(out->registry));
	while (n != NULL && strcmp(config_text_in(n, "url", "docker.io"),
	                           out->registry) != 0)
		n = n->next;
	out->user = n == NULL ? "" : config_text_in(n, "user", "");
	out->password = n == NULL ? "" : config_text_in(n, "password", "");
}
