/* registries.c - find an image's credentials in `private_registries`. */
#include "cluster/config/registries.h"

#include "util/base/str.h"

void registries_find(const struct config *c, const char *image,
                     struct registries_login *out)
{
	const struct yaml_node *n = config_first(c, "private_registries");
	const size_t len = strcspn(image, "/");

	/* The first path component is the registry if it contains a dot or a
	 * colon. */
	if (image[len] == '/' && strcspn(image, ".:") < len)
		str_copy_upto(out->registry, sizeof(out->registry), image, len);
	else
		STR_COPY(out->registry, "docker.io");
	while (n != NULL && strcmp(config_text_in(n, "url", "docker.io"),
	                           out->registry) != 0)
		n = n->next;
	out->user = config_text_in(n, "user", "");
	out->password = config_text_in(n, "password", "");
}
