/* query_each.c - run a command once for each namespace and object. */
#include "restore/objects/query_each.h"

#include "db/objects/resource_key.h"
#include "restore/objects/query_args.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/strvec.h"

enum { BACKUPS_MAX = 2 };

static void list_namespaces(const struct cli *cli, struct strvec *out)
{
	for (int i = 0; i < cli->n_words; i++) {
		const char *at = cli->words[i].value;

		if (strcmp(cli->words[i].opt->name, "namespace") != 0)
			continue;
		for (size_t len; *at != '\0'; at += len + (at[len] == ',')) {
			char name[256];

			len = strcspn(at, ",");
			str_copy_upto(name, sizeof(name), at, len);
			if (len > 0 && !strvec_has(out, name))
				strvec_add(out, "%s", name);
		}
	}
}

/* A path and a snapshot in a destination can have this form too. */
static bool is_object(const char *argument)
{
	const char *slash = strchr(argument, '/');
	char kind[256];

	if (slash == NULL || strchr(slash + 1, '/') != NULL || slash[1] == '\0')
		return false;
	str_copy_upto(kind, sizeof(kind), argument, (size_t)(slash - argument));
	return resource_key_is_builtin(kind) ? access(argument, F_OK) < 0
	       : isalpha((unsigned char)kind[0]) && strchr(kind, ':') == NULL &&
	         access(kind, F_OK) < 0;
}

static void announce(const char *space, const char *object)
{
	(void)fflush(stdout);
	(void)fprintf(stderr, "==> %s%s%s%s\n",
	              object != NULL ? SHOWN_NAME(object) : "",
	              object != NULL && space != NULL ? " in " : "",
	              space != NULL ? "namespace " : "",
	              space != NULL ? SHOWN_NAME(space) : "");
}

/* The arguments from `first` on each name an object. */
static int run_objects(const struct query_flags *s, int argc, char **argv,
                       int first, query_each_fn run, void *arg)
{
	char *own[BACKUPS_MAX + 1];
	int code = 0;

	(void)memcpy(own, argv, (size_t)first * sizeof(*own));
	for (int i = first; i < argc && *interrupt_flag() == 0; i++) {
		int result;

		own[first] = argv[i];
		announce(s->space, argv[i]);
		result = run(s, first + 1, own, arg);
		code = code != 0 ? code : result;
	}
	return code;
}

static int run_each(const struct query_flags *s, int argc, char **argv,
                    query_each_fn run, void *arg, struct err *e)
{
	AUTO(strvec_clear) struct strvec spaces = STRVEC_INIT;
	struct query_flags own = *s;
	int first = argc, code = 0;

	list_namespaces(s->cli, &spaces);
	if (strvec_check(&spaces, e) < 0)
		return -1;
	own.has_several_spaces = spaces.count > 1;
	while (first > 0 && !s->backups.legacy && is_object(argv[first - 1]))
		first--;
	for (size_t i = 0; i == 0 ||
	     (i < spaces.count && *interrupt_flag() == 0); i++) {
		int result;

		if (spaces.count > 0)
			own.space = spaces.list[i];
		if (argc - first > 1 && first <= BACKUPS_MAX) {
			result = run_objects(&own, argc, argv, first, run, arg);
		} else {
			if (spaces.count > 1)
				announce(own.space, NULL);
			result = run(&own, argc, argv, arg);
		}
		code = code != 0 ? code : result;
	}
	return code;
}

/* Return the position of KIND in "KIND NAME NAME...", or -1. */
static int find_kind(int argc, char **argv)
{
	for (int i = 0; i <= BACKUPS_MAX && i + 2 < argc; i++)
		if (query_args_is_kind(argv[i]) && access(argv[i], F_OK) < 0 &&
		    strchr(argv[i], '/') == NULL &&
		    !query_args_is_kind(argv[i + 1]))
			return i;
	return -1;
}

int query_each_run(const struct query_flags *s, int argc, char **argv,
                   query_each_fn run, void *arg, struct err *e)
{
	const int kind = s->backups.legacy ? -1 : find_kind(argc, argv);
	AUTO(strvec_clear) struct strvec own = STRVEC_INIT;

	if (kind < 0)
		return run_each(s, argc, argv, run, arg, e);
	for (int i = 0; i < argc; i++)
		if (i != kind)
			strvec_add(&own, "%s%s%s", i > kind ? argv[kind] : "",
			           i > kind ? "/" : "", argv[i]);
	if (strvec_check(&own, e) < 0)
		return -1;
	return run_each(s, (int)own.count, own.list, run, arg, e);
}
