/* source_default.c - supplies the arguments that a query leaves out. */
#include "lifeboat/source_default.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/source/locator.h"
#include "cluster/certs/state_file.h"
#include "db/objects/resource_key.h"
#include "lifeboat/fetch.h"
#include "lifeboat/frontend.h"
#include "lifeboat/source.h"
#include "util/base/env.h"
#include "util/base/str.h"

enum { ARGS_MAX = 8 };

/* ---- a snapshot or a resource type? ---- */

static _Bool is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* If the lookup fails, the command reports why when it opens "latest". */
static _Bool names_snapshot(const struct invocation *inv, const char *name)
{
	const struct fetch_request request = {
		.cluster = invocation_get(inv, "cluster"), .name = name,
		.accept_new_hosts = invocation_flag(inv, "accept-new-hosts"),
	};
	struct source source = SOURCE_INIT;
	char file[STORE_NAME_MAX + 1];
	struct err ignored = ERR_INIT;
	struct store *store = NULL;
	_Bool found;

	if (request.cluster != NULL && source_is_on_hosts(inv, name))
		return fetch_has_snapshot(&request);
	found = source_locate(&source, inv, name, &ignored) == 0 &&
	        !is_directory(source.text) &&
	        locator_open(&store, source.text, file, NULL, &ignored) == 0;
	store_close(store);
	return found;
}

/* Is it certainly written like a kind: "pods", "a,b" or "boats.example.org"? */
static _Bool is_kind(const char *word)
{
	const char *dot = strchr(word, '.');

	if (strchr(word, ',') != NULL || strcmp(word, "all") == 0)
		return 1;
	if (dot != NULL && strchr(dot + 1, '.') != NULL)
		return strstr(word, ".tar") == NULL &&
		       strstr(word, ".db") == NULL &&
		       strstr(word, ".zip") == NULL;
	return (dot == NULL || strcmp(dot, ".apps") == 0 ||
	        strcmp(dot, ".batch") == 0) && resource_key_is_builtin(word);
}

/* A file or a snapshot of that name takes precedence.  With `guess`, an unknown
 * word is the name of a custom resource type. */
static _Bool is_selector(const struct invocation *inv, const char *arg,
                         _Bool guess)
{
	const _Bool is_log = strcmp(inv->command->cmd.name, "log") == 0;
	const char *slash = strchr(arg, '/');
	char word[256];

	if (access(arg, F_OK) == 0 && (is_log || !is_directory(arg)))
		return 0;
	if (arg[0] == '/')
		return resource_key_has_default_prefix(arg, strlen(arg) + 1);
	str_copy_upto(word, sizeof(word), arg, strcspn(arg, "/"));
	if (!isalpha((unsigned char)word[0]) || strpbrk(word, ":_") != NULL ||
	    strcmp(word, CATALOG_LATEST) == 0 ||
	    (slash != NULL && strchr(slash + 1, '/') != NULL))
		return 0;
	if (!is_kind(word) &&
	    (!guess || strchr(word, '.') != NULL || is_directory(word)))
		return 0;
	if (slash != NULL)
		return !is_directory(word) ||
		       strcmp(slash + 1, CATALOG_LATEST) != 0;
	if (names_snapshot(inv, arg))
		return 0;
	if (!is_kind(word))
		(void)fprintf(stderr, "lifeboat: no snapshot is named '%s'; "
		              "reading it as a resource type\n", word);
	return 1;
}

/* ---- the cluster ---- */

/* An unreadable state is reported when the command connects to the hosts. */
static void use_cluster(struct invocation *inv, const char *arg)
{
	const char *file = invocation_get(inv, "cluster");
	struct state state = STATE_INIT;
	struct err ignored = ERR_INIT;
	char path[STATE_FILE_PATH];

	if (file == NULL &&
	    (!source_is_on_hosts(inv, arg) || access(arg, F_OK) == 0 ||
	     invocation_get(inv, "config") != NULL || locator_has_directory() ||
	     access(SOURCE_CLUSTER, F_OK) < 0))
		return;
	if (state_file_read(file != NULL ? file : SOURCE_CLUSTER, &state, path,
	                    &ignored) == 0) {
		if (file == NULL)
			invocation_set(inv, "cluster", SOURCE_CLUSTER);
		if (state_encryption(&state) != NULL &&
		    invocation_get(inv, "encryption-config") == NULL &&
		    backend_option(&inv->command->route,
		                   "encryption-config") != NULL)
			invocation_set(inv, "encryption-config", path);
	}
	state_clear(&state);
}

void source_default_kubeconfig(struct invocation *inv)
{
	const char *file = invocation_get(inv, "cluster");
	struct err ignored = ERR_INIT;  /* the command reports the path */
	char path[STATE_FILE_PATH];

	if (file == NULL || !invocation_flag(inv, "apply") ||
	    invocation_get(inv, "kubeconfig") != NULL ||
	    invocation_get(inv, "context") != NULL ||
	    invocation_flag(inv, "other-cluster") ||
	    env_get("KUBECONFIG") != NULL ||
	    state_file_admin_path(file, path, &ignored) < 0 ||
	    access(path, F_OK) < 0)
		return;
	(void)fprintf(stderr, "lifeboat: using the kubeconfig %s\n", path);
	invocation_set(inv, "kubeconfig", path);
}

void source_default_insert(struct invocation *inv, int position)
{
	static char latest[] = CATALOG_LATEST, *argv[ARGS_MAX];

	assert(inv->argc + 1 < ARGS_MAX);
	for (int i = inv->argc; i-- > 0; )
		argv[i + (i >= position)] = inv->argv[i];
	argv[position] = latest;
	argv[++inv->argc] = NULL;
	inv->argv = argv;
}

int source_default_apply(struct invocation *inv, int count)
{
	const _Bool guess = inv->argc == 1 &&
	                    (invocation_get(inv, "namespace") != NULL ||
	                     invocation_flag(inv, "all-namespaces"));
	int given = 0;

	/* The cluster's hosts may have a snapshot of that name. */
	if (inv->argc > 0)
		use_cluster(inv, inv->argv[0]);
	while (given < count && given < inv->argc &&
	       !is_selector(inv, inv->argv[given], guess))
		given++;
	for (int i = given; i < count; i++)
		source_default_insert(inv, i);
	if (given == 0)
		use_cluster(inv, inv->argv[0]);
	return count - given;
}
