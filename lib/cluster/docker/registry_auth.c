/* registry_auth.c - registry credentials from `private_registries`. */
#include "cluster/docker/registry_auth.h"

#include <string.h>

#include "util/base/base64.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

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

static const char *text(const struct yaml_node *map, const char *key)
{
	return config_text_in(map, key, "");
}

int registry_auth_header(const struct config *c, const char *image,
                         struct buf *out, struct err *e)
{
	const struct yaml_node *list = config_find(c, "private_registries");
	const struct yaml_node *n = list == NULL ? NULL : list->first;
	struct buf json = BUF_INIT(BUF_MAX_LINE);
	struct jsonout j = JSONOUT_INIT(&json, 0);
	char registry[256];
	int rc;

	registry_of(image, registry, sizeof(registry));
	while (n != NULL &&
	       strcmp(config_text_in(n, "url", "docker.io"), registry) != 0)
		n = n->next;
	if (n == NULL || text(n, "user")[0] == '\0')
		return 0;
	jsonout_object(&j, NULL);
	jsonout_str(&j, "username", text(n, "user"));
	jsonout_str(&j, "password", text(n, "password"));
	jsonout_str(&j, "serveraddress", registry);
	jsonout_end(&j);
	rc = buf_check(&json, e);
	if (rc == 0) {
		base64_encode(out, json.data, json.len, 1);
		rc = buf_check(out, e);
	}
	file_wipe(&json);
	return rc;
}
