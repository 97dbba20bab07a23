/* key_check.c - decrypts each encrypted value, and summarises the result. */
#include "backup/keys/key_check.h"

#include "backup/datadir/database_open.h"
#include "backup/query/etcd_prefix.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/file.h"

#define SECRETS "/registry/secrets/"

bool key_check_is_needed(const struct key_set *keys,
                         const struct db_check_summary *sum)
{
	return sum->has_encrypted || keys->config.rejects_plaintext;
}

static enum keyspace_keep keep_encrypted(const void *, const struct record *r)
{
	return record_is_encrypted(r) || etcd_prefix_is_marker(r)
	       ? KEYSPACE_ROW : KEYSPACE_KEY;
}

int key_check_open(struct database *d, int fd, struct err *e)
{
	const struct keyspace_options o = {
		.unsorted = true, .filter.keep = keep_encrypted,
	};

	return database_open_verified(d, fd, &o, e);
}

/* Count an unreadable value, and return true if it is the oldest. */
static bool count_unreadable(struct key_check *c, const struct record *r)
{
	if (c->unreadable++ > 0 && r->mod_revision >= c->first_revision)
		return false;
	c->first_revision = r->mod_revision;
	return true;
}

static void blame_key(struct key_check *c,
                      const struct encryption_config_key *wanted)
{
	const struct encryption_config *all = &c->keys->config;
	bool listed = false;

	for (size_t i = 0; i < all->count; i++)
		listed |= strcmp(all->keys[i].name, wanted->name) == 0 &&
		          strcmp(all->keys[i].provider, wanted->provider) == 0;
	(void)snprintf(c->problem, sizeof(c->problem), "the %s key '%.60s' %s",
	               wanted->provider, SHOWN_NAME(wanted->name),
	               listed ? "has a different secret" : "is missing");
}

static void check_plaintext(struct key_check *c, const struct record *r)
{
	if (c->keys->config.rejects_plaintext && r->key_len > strlen(SECRETS) &&
	    record_has_prefix(r, SECRETS) && count_unreadable(c, r))
		(void)strcpy(c->problem, "the 'identity' provider for "
		             "unencrypted Secrets is missing");
}

/* Each cluster in a shared etcd has its own keys.  If one has the default
 * prefix, only its values are required to fit the keys. */
static bool may_be_foreign(const struct key_check *c, const struct record *r)
{
	struct etcd_prefix own;

	if (!c->is_shared)
		return false;
	etcd_prefix_init(&own, "/registry", NULL);
	return !etcd_prefix_has(&own, r);
}

int key_check_record(struct key_check *c, const struct record *r, struct err *e)
{
	struct buf plain = BUF_INIT(r->value_len + BUF_MAX_LINE);
	struct encryption_config_key wanted;
	int rc;

	if (!record_is_encrypted(r)) {
		check_plaintext(c, r);
		return 0;
	}
	encryption_config_key_of(r->value, r->value_len, &wanted);
	if (c->keys->unknown[0] != '\0' ||
	    !str_list_has("aescbc aesgcm secretbox", " ", wanted.provider)) {
		c->unchecked++;
		return 0;
	}
	rc = encryption_config_decrypt(&c->keys->config, r->key, r->key_len,
	                               r->value, r->value_len, &plain, e);
	file_wipe(&plain);
	if (rc == 0)
		c->readable++;
	else if (e->kind != ERR_REFUSED)
		return -1;
	else if (may_be_foreign(c, r))
		c->foreign++;
	else if (count_unreadable(c, r))
		blame_key(c, &wanted);
	return interrupt_check(e);
}

int key_check_view(struct key_check *c, const struct keyspace *v, struct err *e)
{
	struct etcd_prefix all = { .notice = NULL };
	int rc = etcd_prefix_scan(&all, v, e);
	struct record r;

	c->is_shared = etcd_prefix_is_ambiguous(&all) &&
	               tally_find(&all.known, "/registry") != NULL;
	etcd_prefix_clear(&all);
	for (size_t i = 0; rc == 0 && i < v->count; i++) {
		keyspace_get(v, i, &r);
		rc = key_check_record(c, &r, e);
	}
	return rc;
}

static const char *values(uint64_t count)
{
	return count == 1 ? "value" : "values";
}

enum key_check_result key_check_describe(const struct key_check *c,
                                         char out[KEY_CHECK_TEXT])
{
	const struct key_set *k = c->keys;

	out[0] = '\0';
	if (c->unreadable > 0) {
		(void)snprintf(out, KEY_CHECK_TEXT, "the keys in %.120s cannot "
		               "decrypt %" PRIu64 " %s, written from revision %"
		               PRId64 " on: %s", k->source, c->unreadable,
		               values(c->unreadable), c->first_revision,
		               c->problem);
		return KEY_CHECK_FAILED;
	}
	if (c->foreign > 0) {
		(void)snprintf(out, KEY_CHECK_TEXT, "the keys in %.120s do not "
		               "decrypt %" PRIu64 " %s outside /registry, "
		               "which may belong to other clusters that share "
		               "the etcd", k->source, c->foreign,
		               values(c->foreign));
		return KEY_CHECK_UNKNOWN;
	}
	if (c->unchecked > 0) {
		(void)snprintf(out, KEY_CHECK_TEXT, "the keys for %" PRIu64
		               " encrypted %s were not checked: %s",
		               c->unchecked, values(c->unchecked),
		               k->unknown[0] != '\0' ? k->unknown
		               : "the provider is KMS or unknown");
		return KEY_CHECK_UNKNOWN;
	}
	if (c->readable == 0)
		return KEY_CHECK_UNNEEDED;
	(void)snprintf(out, KEY_CHECK_TEXT, "the keys in %s decrypt %" PRIu64
	               " %s", k->source, c->readable, values(c->readable));
	return KEY_CHECK_PASSED;
}
