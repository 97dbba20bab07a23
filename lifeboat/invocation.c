/* invocation.c - a front end's command line on its way to a backend. */
#include "lifeboat/invocation.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lifeboat/frontend.h"
#include "util/base/strvec.h"

static void append(struct invocation *inv, const char *name, const char *value,
                   _Bool internal)
{
	char *copy = strdup(value);
	struct invocation_option *list = NULL;

	if (copy != NULL)
		list = realloc(inv->options, (inv->count + 1) * sizeof(*list));
	if (list == NULL) {
		free(copy);
		inv->out_of_memory = 1;
		return;
	}
	inv->options = list;
	list[inv->count++] = (struct invocation_option){
		.name = name, .value = copy, .internal = internal,
	};
}

void invocation_add(struct invocation *inv, const char *name, const char *value)
{
	append(inv, name, value, 0);
}

void invocation_set(struct invocation *inv, const char *name, const char *value)
{
	append(inv, name, value, 1);
}

const char *invocation_get(const struct invocation *inv, const char *name)
{
	for (size_t i = inv->count; i > 0; i--)
		if (strcmp(inv->options[i - 1].name, name) == 0)
			return inv->options[i - 1].value;
	return NULL;
}

_Bool invocation_flag(const struct invocation *inv, const char *name)
{
	const char *value = invocation_get(inv, name);

	return value != NULL && strcasecmp(value, "true") == 0;
}

const char *invocation_take(struct invocation *inv, const char *name)
{
	for (size_t i = 0; i < inv->count; i++)
		if (strcmp(inv->options[i].name, name) == 0)
			inv->options[i].taken = 1;
	return invocation_get(inv, name);
}

int invocation_refuse(const char *fmt, ...)
{
	struct err e = { .kind = ERR_USAGE };
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	return cli_fail_usage(&e);
}

static _Bool is_passed(const struct invocation_option *o)
{
	return !o->taken && strcmp(o->name, "cluster") != 0;
}

/* Return a given option that the backend command `r` does not accept, or NULL.
 * A command that runs a different backend command with --cluster accepts the
 * options of both, so the parser cannot catch this. */
static const char *find_foreign(const struct invocation *inv,
                                const struct backend_route *r)
{
	for (size_t i = 0; i < inv->count; i++) {
		const struct invocation_option *o = &inv->options[i];

		if (is_passed(o) && !o->internal &&
		    backend_option(r, o->name) == NULL)
			return o->name;
	}
	return NULL;
}

static void build_argv(const struct invocation *inv,
                       const struct backend_route *r, struct strvec *argv)
{
	const char *cluster = invocation_get(inv, "cluster");

	strvec_add(argv, "%s", backend_program(r->backend)->name);
	strvec_add(argv, "%s", r->command);
	for (size_t i = 0; i < inv->count; i++)
		if (is_passed(&inv->options[i]))
			strvec_add(argv, "--%s=%s", inv->options[i].name,
			           inv->options[i].value);
	if (inv->print_config)
		strvec_add(argv, "--print-config");
	if (cluster != NULL && cli_find_option(backend_program(r->backend),
	                                       backend_command(r),
	                                       "cluster") != NULL)
		strvec_add(argv, "--cluster=%s", cluster);
	strvec_add(argv, "--");
	if (r->action != NULL)
		strvec_add(argv, "%s", r->action);
	for (int i = 0; i < inv->argc; i++)
		strvec_add(argv, "%s", inv->argv[i]);
	if (cluster != NULL && r->backend == BACKEND_PROVISION)
		strvec_add(argv, "%s", cluster);
}

int invocation_run(const struct invocation *inv, const struct backend_route *r)
{
	const char *foreign = find_foreign(inv, r);
	struct strvec argv = STRVEC_INIT;
	struct err e = ERR_INIT;
	int code;

	if (foreign != NULL && r == &inv->command->cluster_route)
		return invocation_refuse("--%s cannot be combined with "
		                         "--cluster", foreign);
	if (foreign != NULL)
		return invocation_refuse("--%s needs --cluster", foreign);
	build_argv(inv, r, &argv);
	argv.failed |= inv->out_of_memory;
	if (strvec_check(&argv, &e) < 0)
		code = cli_fail(&e);
	else
		code = backend_main(r->backend, (int)argv.count, argv.list);
	strvec_clear(&argv);
	return code;
}

void invocation_clear(struct invocation *inv)
{
	for (size_t i = 0; i < inv->count; i++) {
		char *value = inv->options[i].value;

		explicit_bzero(value, strlen(value));
		free(value);
	}
	free(inv->options);
	inv->options = NULL;
	inv->count = 0;
}
