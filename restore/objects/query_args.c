/* query_args.c - tell backups from resource types, and supply defaults. */
#include "restore/objects/query_args.h"

#include "cluster/unmanaged/profile.h"
#include "db/objects/label_selector.h"
#include "util/base/env.h"
#include "util/base/str.h"

static bool is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

bool query_args_is_kind(const char *word)
{
	const char *dot = strchr(word, '.');

	if (strchr(word, ',') != NULL || strcmp(word, "all") == 0)
		return true;
	if (dot != NULL && strchr(dot + 1, '.') != NULL)
		return strstr(word, ".tar") == NULL &&
		       strstr(word, ".db") == NULL &&
		       strstr(word, ".zip") == NULL;
	return (dot == NULL || strcmp(dot, ".apps") == 0 ||
	        strcmp(dot, ".batch") == 0) && resource_key_is_builtin(word);
}

/* A file or a snapshot of exactly that name takes precedence over a kind, but a
 * directory or the start of a name does not.  With `guess`, an unknown word is
 * the name of a custom resource type. */
static bool is_selector(struct locator *l, const char *arg, bool guess)
{
	struct err ignored = ERR_INIT;  /* reported when a name is looked up */
	const char *slash = strchr(arg, '/');
	char word[256];
	bool is_kind;

	if (access(arg, F_OK) == 0 && !is_directory(arg))
		return false;
	if (str_has_prefix(arg, SELECTOR_KEY_MARK))
		return !locator_is_elsewhere(l, arg);
	if (arg[0] == '/')
		return resource_key_has_default_prefix(arg, strlen(arg) + 1);
	str_copy_upto(word, sizeof(word), arg, strcspn(arg, "/"));
	if (!isalpha((unsigned char)word[0]) || strpbrk(word, ":_") != NULL ||
	    backup_ref_name(word) == NULL ||
	    (slash != NULL && strchr(slash + 1, '/') != NULL))
		return false;
	is_kind = query_args_is_kind(word);
	if (!is_kind &&
	    (!guess || strchr(word, '.') != NULL || is_directory(word)))
		return false;
	if (slash != NULL)
		return !is_directory(word) ||
		       backup_ref_name(slash + 1) != NULL;
	if (locator_has_snapshot(l, arg, !is_kind)) {
		if (is_kind)
			notice_send(print_notice, "warning: using the snapshot "
			            "'%s'; for the resource type, give "
			            "'latest' before it", word);
		return false;
	}
	if (is_kind)
		return true;
	if (location_is_destination(&l->options, word, &ignored) == 1)
		return false;
	notice_send(print_notice, "lifeboat: no snapshot is named '%s'; "
	            "reading it as a resource type", word);
	return true;
}

void query_args_split(struct query_args *q, const struct query_flags *s,
                      int count, int argc, char **argv)
{
	const bool guess = argc == 1 &&
	                   (s->space != NULL || s->all_namespaces);

	*q = (struct query_args){
		.s = *s, .backups = argv, .count = count,
		.locator = backup_flags_locator(&s->backups, false,
		                                print_notice),
	};
	etcd_prefix_init(&q->prefix, s->etcd_prefix, print_notice);
	while (q->given < count && q->given < argc &&
	       (s->backups.legacy ||
	        !is_selector(&q->locator, argv[q->given], guess)))
		q->given++;
	q->argc = argc - q->given;
	q->argv = argv + q->given;
}

int query_args_select(const struct query_args *q, struct selector *out,
                      struct err *e)
{
	const struct query_flags *s = &q->s;

	if (selector_parse(out, q->argc, q->argv, query_flags_namespace(s),
	                   e) < 0 ||
	    (s->labels != NULL && label_selector_check(s->labels, e) < 0))
		return -1;
	if (q->argc == 1 && out->prefix == NULL && s->space == NULL &&
	    !s->all_namespaces && !s->backups.legacy)
		out->maybe_key = q->argv[0];
	return 0;
}

struct etcd_prefix *query_args_prefix(struct query_args *q,
                                      const struct selector *pick)
{
	return pick->prefix == NULL || q->s.etcd_prefix != NULL ? &q->prefix
	                                                        : NULL;
}

static bool lacks_kubeconfig(const struct query_args *q)
{
	const struct undo_flags *u = &q->undo;

	return (u->apply || q->needs_cluster) && u->kubeconfig == NULL &&
	       u->context == NULL && !u->other_cluster;
}

/* An unreadable state is reported when the command connects to the hosts. */
static void use_cluster(struct query_args *q, const char *file)
{
	struct state state = STATE_INIT;
	struct err ignored = ERR_INIT;
	struct query_flags *s = &q->s;
	struct undo_flags *u = &q->undo;

	if (s->encryption_config == NULL &&
	    state_file_read(file, &state, q->state, &ignored) == 0 &&
	    state_encryption(&state) != NULL)
		s->encryption_config = q->state;
	state_clear(&state);
	if (!lacks_kubeconfig(q) || env_get("KUBECONFIG") != NULL ||
	    state_file_admin_path(file, q->kubeconfig, &ignored) < 0 ||
	    access(q->kubeconfig, F_OK) < 0)
		return;
	u->kubeconfig = q->kubeconfig;
	notice_send(print_notice, "lifeboat: using the kubeconfig %s",
	            u->kubeconfig);
}

int query_args_locate(struct query_args *q, struct err *e)
{
	const struct backup_ref *first = &q->refs[0];

	for (int i = 0; i < q->count; i++)
		/* If A is a location, so is an omitted B. */
		if (i == q->given && i > 0 && first->is_location)
			q->refs[i] = *first;
		else if (locator_find(&q->locator,
		                      i < q->given ? q->backups[i] : NULL,
		                      &q->refs[i], e) < 0)
			return -1;
	if (backup_flags_cluster(&q->locator) != NULL) {
		use_cluster(q, backup_flags_cluster(&q->locator));
	} else if (profile_choice.used != NULL && lacks_kubeconfig(q)) {
		/* Unlike the current context, this stays with its cluster. */
		q->undo.kubeconfig = profile_choice.used->kubeconfig;
		q->undo.context = profile_choice.used->context;
	}
	return 0;
}

int query_args_none(const struct query_args *q, const struct selector *pick,
                    const struct keyspace *v, struct err *e)
{
	if (q->s.labels == NULL)
		return selector_none(pick, v, q->refs[0].text, e);
	return err_set(e, ERR_MISSING, "none of the selected objects in '%s' "
	               "has the labels '%.200s'", q->refs[0].text, q->s.labels);
}

/* A path is read as a file name, unless it is below /registry. */
const char *query_args_possible_key(const struct query_args *q)
{
	for (int i = q->given; q->argc == 0 && i-- > 0; ) {
		const char *arg = q->backups[i], *name = basename(arg);

		if (strchr(arg, '/') != NULL && strchr(arg, ':') == NULL &&
		    strchr(name, '.') == NULL &&
		    backup_ref_name(name) != NULL && access(arg, F_OK) < 0)
			return arg;
	}
	return NULL;
}

int query_args_finish(struct query_args *q, int rc, struct err *e)
{
	const char *key = query_args_possible_key(q);

	rc = etcd_prefix_check_found(&q->prefix, rc, e);
	if (rc < 0 && q->s.backups.legacy &&
	    etcd_prefix_is_ambiguous(&q->prefix))
		(void)err_hint(e, "only the 'lifeboat' program has that "
		               "option");
	etcd_prefix_clear(&q->prefix);
	locator_close(&q->locator);
	if (rc == 0)
		return 0;
	if (e->kind == ERR_MISSING && key != NULL && !q->s.backups.legacy)
		(void)err_hint(e, "if '%s' is an etcd key, give %s before it, "
		               "such as 'latest'", key,
		               q->count == 1 ? "a snapshot" : "two snapshots");
	return cli_fail(e);
}
