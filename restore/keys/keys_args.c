/* keys_args.c - recognise the arguments that select plain etcd keys. */
#include "restore/keys/keys_args.h"

#include "backup/archive/name.h"
#include "db/objects/object.h"
#include "db/secrets/k3s_bootstrap.h"
#include "util/base/shell_quote.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/cli/cli_hint.h"

#define OBJECT_OPTIONS "namespace all-namespaces selector salvage " \
	"from-revision for-version all-kinds show-omitted kubeconfig " \
	"context etcd-prefix to-namespace"
#define KEY_OPTIONS "exact prune endpoints cacert cert key user password-file"

static bool parent_exists(const char *path)
{
	const char *slash = strrchr(path, '/');
	char parent[PATH_MAX];

	if (slash == NULL || slash == path)
		return false;
	str_copy_upto(parent, sizeof(parent), path, (size_t)(slash - path));
	return access(parent, F_OK) == 0;
}

/* "DIR/NAME" is a snapshot even if no file has exactly that name.  After
 * another backup, a directory is a key if that backup has one. */
static bool is_backup(const struct query_flags *s, const char *arg,
                      bool is_first)
{
	const struct locator l = backup_flags_locator(&s->backups, false,
	                                              print_notice);
	const char *name = basename(arg);
	struct stat st;

	if (stat(arg, &st) == 0)
		return is_first || !S_ISDIR(st.st_mode);
	return locator_is_elsewhere(&l, arg) ||
	       backup_ref_name(name) == NULL ||
	       name_stem(name) < strlen(name) || str_has_suffix(name, ".db") ||
	       (is_first && parent_exists(arg));
}

/* A bare word is a kind or a snapshot, and so is "secret/db".  If such a key
 * exists as well, selector_learn() reports the ambiguity. */
static bool is_custom_object(const char *arg)
{
	char word[256];

	str_copy_upto(word, sizeof(word), arg, strcspn(arg, "/"));
	return strchr(arg, '/') != NULL && strpbrk(word, ".,") == NULL &&
	       strcmp(word, "all") != 0 && !resource_key_is_builtin(word);
}

bool keys_args_split(struct keys_args *a, const struct query_flags *s,
                     const struct undo_flags *undo, int backups, int argc,
                     char **argv)
{
	const char *arg, *prefix;
	bool is_marked;

	if (argc == 0 || argc > backups + 1 || s->backups.legacy)
		return false;
	arg = argv[argc - 1];
	prefix = selector_key_prefix(arg);
	is_marked = str_has_prefix(arg, SELECTOR_KEY_MARK);
	a->prefix = prefix != NULL ? prefix : arg;
	a->is_certain = is_marked || cli_first_typed(s->cli, KEY_OPTIONS);
	a->may_be_kind = prefix == NULL && !a->is_certain;
	a->backups = backups;
	a->may_be_backup = !a->is_certain && argc <= backups && !undo->apply &&
	                   (parent_exists(arg) || access(arg, F_OK) == 0);
	if (a->prefix[0] == '\0' ||
	    (!is_marked && argc <= backups && is_backup(s, arg, argc == 1)))
		return false;
	if (!a->is_certain &&
	    (cli_first_typed(s->cli, OBJECT_OPTIONS) != NULL ||
	     resource_key_has_default_prefix(arg, strlen(arg) + 1) ||
	     (a->may_be_kind && !is_custom_object(arg))))
		return false;
	query_args_split(&a->q, s, backups, argc - 1, argv);
	a->q.undo = *undo;
	a->q.count = a->q.given > 1 ? a->q.given : 1;
	if (a->q.argc == 0)
		return true;
	locator_close(&a->q.locator);
	return false;
}

int keys_args_check(const struct query_flags *s, bool selects_keys,
                    struct err *e)
{
	const char *foreign = cli_first_typed(s->cli, OBJECT_OPTIONS);
	const char *own = cli_first_typed(s->cli, KEY_OPTIONS);

	if (own != NULL && foreign != NULL)
		return err_set(e, ERR_USAGE, "--%s applies only to etcd keys, "
		               "and --%s only to Kubernetes objects", own,
		               foreign);
	if (own != NULL && !selects_keys)
		return err_set(e, ERR_USAGE, "--%s applies only to etcd keys; "
		               "select them as '" SELECTOR_KEY_MARK "PREFIX'",
		               own);
	if (foreign != NULL && selects_keys)
		return err_set(e, ERR_USAGE, "--%s applies only to Kubernetes "
		               "objects, not to etcd keys", foreign);
	return 0;
}

bool keys_args_selects(const struct keys_args *a, const struct record *r)
{
	const size_t len = strlen(a->prefix);

	return (a->q.undo.exact ? r->key_len == len : r->key_len >= len) &&
	       memcmp(r->key, a->prefix, len) == 0;
}

static enum keyspace_keep keep(const void *a, const struct record *r)
{
	return keys_args_selects(a, r) ? KEYSPACE_ROW : KEYSPACE_DROP;
}

struct keyspace_options keys_args_view(const struct keys_args *a,
                                       uint64_t revision)
{
	return (struct keyspace_options){
		.revision = revision, .prefix = a->prefix,
		.filter = { keep, a },
	};
}

/* The API server writes the first key, and k3s and RKE2 write the second. */
static bool is_bookkeeping(const struct record *r)
{
	enum { TOKEN_HASH_DIGITS = 12 };
	const size_t len = strlen(K3S_BOOTSTRAP_PREFIX);
	char key[32];

	str_copy_upto(key, sizeof(key), r->key, r->key_len);
	return strcmp(key, "compact_rev_key") == 0 ||
	       (r->key_len == len + TOKEN_HASH_DIGITS &&
	        str_has_prefix(key, K3S_BOOTSTRAP_PREFIX) &&
	        strspn(key + len, "0123456789abcdef") == TOKEN_HASH_DIGITS);
}

/* Any program may store JSON or CBOR, so the key must fit an object too. */
bool keys_args_is_kubernetes(const struct record *r)
{
	struct resource_key n;
	struct object o;

	if (is_bookkeeping(r))
		return true;
	object_read(&o, r->value, r->value_len);
	if (o.form == OBJECT_JSON || o.form == OBJECT_CBOR)
		return resource_key_parse(&n, r->key, r->key_len) &&
		       resource_key_has_known_layout(r->key, r->key_len);
	return o.form != OBJECT_OTHER;
}

int keys_args_refuse(const struct record *r, struct err *e)
{
	char key[200];

	str_copy_upto(key, sizeof(key), r->key, r->key_len);
	(void)err_set(e, ERR_REFUSED, "the key %.200s belongs to Kubernetes, "
	              "whose keys are never written directly", SHOWN_NAME(key));
	return err_hint(e, "select a longer prefix, or select objects with -n "
	                "or as KIND/NAME");
}

/* A bare name is in the location that the options select. */
void keys_args_command(const struct keys_args *a, const char *verb,
                       struct buf *out)
{
	const struct backup_ref *ref = &a->q.refs[0];

	buf_printf(out, "lifeboat %s", verb);
	if (a->q.given > 0 && ref->kind != BACKUP_FILE &&
	    (ref->is_location || strpbrk(a->q.backups[0], "/:") != NULL)) {
		buf_puts(out, " ");
		shell_quote(out, ref->is_location ? a->q.backups[0]
		                                  : ref->set->members[0].label);
	}
	buf_puts(out, " " SELECTOR_KEY_MARK);
	shell_quote(out, a->prefix);
	cli_hint_repeat(a->q.s.cli, CLI_SOURCE | CLI_KEYS | CLI_ETCD,
	                "exact accept-loss timeout-factor", out);
	/* A suggested `revert` undoes only keys that were written. */
	if (strcmp(verb, "undelete") == 0)
		cli_hint_repeat(a->q.s.cli, 0, "exclude", out);
}
