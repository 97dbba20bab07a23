/* kube_identity.c - find the UID of kube-system in a stream of rows. */
#include "backup/archive/kube_identity.h"

#include <string.h>

#include "db/objects/object.h"
#include "util/base/crc32c.h"

void kube_identity_see(void *identity, const struct record *r)
{
	static const char key[] = "/registry/namespaces/kube-system";
	struct kube_identity *id = identity;
	struct object_meta meta;
	struct object o;

	if (r->key_len != strlen(key) || memcmp(r->key, key, r->key_len) != 0 ||
	    r->mod_revision <= id->revision || r->value_len == 0)
		return;
	object_read(&o, r->value, r->value_len);
	object_meta(&o, &meta);
	id->revision = r->mod_revision;
	id->uid_crc = crc32c_update(0, meta.uid, strlen(meta.uid));
}
