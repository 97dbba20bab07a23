/* encryption_config.h - the EncryptionConfiguration, which holds the keys that
 * the API server uses to encrypt Secrets at rest. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum { ENCRYPTION_CONFIG_KEYS = 32 };

struct encryption_config_key {
	char provider[16], name[256];   /* "aescbc", "key1" */
	unsigned char key[32];
	size_t len;
};

struct encryption_config {
	struct encryption_config_key keys[ENCRYPTION_CONFIG_KEYS];
	size_t count;
	/* Secrets have providers, and `identity` is not among them. */
	bool rejects_plaintext;
};

/* Read the keys from an EncryptionConfiguration or a cluster state file. Wipe
 * them with encryption_config_clear(). */
int encryption_config_read(struct encryption_config *x, const char *path,
                           struct err *e) MUST_USE;
/* Parse the keys in `text`, in order. `path` is used in messages. */
int encryption_config_parse(struct encryption_config *x, const char *path,
                            const struct buf *text, struct err *e) MUST_USE;
/* Like encryption_config_parse(), but accept a configuration without keys. */
struct yaml_node;
int encryption_config_load(struct encryption_config *x,
                           const struct yaml_node *root, struct err *e)
	MUST_USE;
/* Decrypt an etcd value that begins with "k8s:enc:"; `key` is its etcd key.
 * Fails with ERR_REFUSED if no encryption key fits. Wipe `out` with
 * file_wipe(). */
int encryption_config_decrypt(const struct encryption_config *x,
                              const void *key, size_t key_len,
                              const void *value, size_t len, struct buf *out,
                              struct err *e) MUST_USE;
/* Get the provider and key name of such a value, or "" if it has none. */
void encryption_config_key_of(const void *value, size_t len,
                              struct encryption_config_key *out);
void encryption_config_clear(struct encryption_config *x);
