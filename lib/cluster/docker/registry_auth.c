/* registry_auth.c - registry credentials from `private_registries`. */
#include "cluster/docker/registry_auth.h"

#include "cluster/config/registries.h"
#include "util/base/base64.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

int registry_auth_header(const struct config *c, const char *image,
                         struct buf *out, struct err *e)
{
	struct buf json = BUF_INIT(BUF_MAX_LINE);
	struct jsonout j = JSONOUT_INIT(&json, 0);
	struct registries_login login;
	int rc;

	registries_find(c, image, &login);
	if (login.user[0] == '\0')
		return 0;
	jsonout_object(&j, NULL);
	jsonout_str(&j, "username", login.user);
	jsonout_str(&j, "password", login.password);
	jsonout_str(&j, "serveraddress", login.registry);
	jsonout_end(&j);
	rc = buf_check(&json, e);
	if (rc == 0) {
		base64_encode(out, json.data, json.len, 1);
		rc = buf_check(out, e);
	}
	file_wipe(&json);
	return rc;
}
