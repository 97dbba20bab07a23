#include "commands.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/ends.h"
#include "base/colour.h"
#include "base/escape.h"
#include "change.h"
#include "changes/changes_list.h"
#include "formats/jsonout.h"
#include "selector.h"
#include "settings.h"
#include "snapshot/locator.h"
#include "store/address.h"
#include "store/folder.h"
#include "when.h"

struct job {
	const struct settings *s;
	struct selector pick;
	int64_t since_ms, until_ms;
	struct store *store;
	struct changes_list list;
	struct age_keys own;            /* what opens encrypted changes */
	struct buf line;                /* of JSON */
	uint64_t printed;               /* revision */
	int64_t printed_ms;             /* all until then was looked at */
	size_t found, quiet;            /* changes */
};

/* What Kubernetes writes all the time, and nobody looks for. */
static _Bool is_quiet(const struct job *j, const struct names *n)
{
	static const char *const resources[] = {
		"leases", "masterleases", "events",
	};

	if (j->pick.prefix != NULL || j->pick.word[0] != '\0')
		return 0;
	for (size_t i = 0; i < sizeof(resources) / sizeof(resources[0]); i++)
		if (strcmp(n->resource, resources[i]) == 0)
			return 1;
	return 0;
}

static int print_json(struct job *j, const struct changes_in_item *it,
                      const struct change *c, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(&j->line, 0);
	char time[CLOCK_TEXT];

	clock_format_utc(it->time_ms * CLOCK_MS, time);
	time[strlen(time) - 1] = '\0';  /* its Z */
	buf_clear(&j->line);
	jsonout_object(&o, NULL);
	jsonout_fmt(&o, "time", "%s.%03dZ", time, (int)(it->time_ms % 1000));
	jsonout_u64(&o, "revision", it->revision.main);
	jsonout_str(&o, "change", c->verb);
	selector_json(&o, &c->record, &c->names);
	jsonout_bool(&o, "beingDeleted", c->ending);
	jsonout_i64(&o, "version", c->record.version);
	jsonout_u64(&o, "bytes", c->record.value_len);
	jsonout_end(&o);
	if (buf_check(&j->line, e) < 0)
		return -1;
	(void)printf("%s\n", j->line.data);
	return 0;
}

/* With a namespace goes all that is in it. */
static _Bool is_grave(const struct change *c)
{
	return strcmp(c->names.resource, "namespaces") == 0 &&
	       (c->ending || strcmp(c->verb, "delete") == 0);
}

static void print_text(const struct changes_in_item *it, const struct change *c)
{
	char when[WHEN_TEXT], title[1024], shown[ESCAPE_MAX];
	const enum colour colour = is_grave(c) ? COLOUR_BAD : COLOUR_NONE;

	when_format(it->time_ms, when);
	selector_title(&c->record, &c->names, title, sizeof(title));
	(void)printf("%s%s  %10" PRIu64 "  %s  %-15s  %s%s%s\n",
	             colour_begin(colour), when, it->revision.main,
	             c->verb, c->names.space, escape_name(title, shown),
	             c->ending ? "  is being deleted" : "",
	             colour_end(colour));
}

static int look(struct job *j, const struct changes_in_item *it, struct err *e)
{
	struct change c;

	change_read(&c, &it->revision, it->value, it->len);
	if (!selector_has(&j->pick, &c.record, &c.names))
		return 0;
	if (is_quiet(j, &c.names)) {
		j->quiet++;
		return 0;
	}
	j->found++;
	if (j->s->json)
		return print_json(j, it, &c, e);
	print_text(it, &c);
	return 0;
}

static int look_at_file(struct job *j, int fd, struct err *e)
{
	struct changes_in_item it = { .type = CHANGES_FILE_ROW };
	struct changes_in *c = NULL;
	int rc = changes_in_new(&c, fd, &j->own, e);

	while (rc == 0 && (rc = changes_in_next(c, &it, e)) == 0 &&
	       it.type != 0 && it.time_ms <= j->until_ms) {
		if (it.type != CHANGES_FILE_ROW ||
		    it.revision.main <= j->printed || it.time_ms < j->since_ms)
			continue;
		rc = look(j, &it, e);
	}
	changes_in_free(c);
	return rc;
}

/* ---- chain by chain ---- */

static int by_begin(const void *a, const void *b)
{
	const struct changes_list_chain *x = a, *y = b;

	return (x->from_ms > y->from_ms) - (x->from_ms < y->from_ms);
}

/* Several nodes may have written the same down.  A chain that begins later than
 * all until now is another piece of history, even when its revisions are lower:
 * etcd was restored. */
static _Bool is_new(struct job *j, const struct changes_list_chain *c)
{
	char from[WHEN_TEXT], until[WHEN_TEXT];

	if (c->until_ms < j->since_ms || c->from_ms > j->until_ms)
		return 0;
	if (c->from_ms < j->printed_ms)
		return c->last > j->printed;
	if (j->printed_ms != 0 && c->after != j->printed) {
		when_format(j->printed_ms, from);
		when_format(c->from_ms, until);
		(void)fprintf(stderr, "nothing is known of what changed from "
		              "%s until %s\n", from, until);
	}
	j->printed = c->after;
	return 1;
}

static int look_at_chain(struct job *j, const struct changes_list_chain *c,
                         struct err *e)
{
	struct changes_list_point p = CHANGES_LIST_POINT_INIT;
	int *fds = NULL, rc = 0;
	size_t n = 0;

	if (j->since_ms > c->from_ms)
		rc = changes_list_find(&j->list, c, j->since_ms, UINT64_MAX, &p,
		                       e);
	else
		p.revision = c->after;
	if (rc == 0)
		rc = changes_list_open(&j->list, c, p.revision, c->last, &fds,
		                       &n, e);
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = look_at_file(j, fds[i], e);
	free(fds);
	buf_close(&p.record);
	j->printed = c->last;
	j->printed_ms = c->until_ms;
	return rc;
}

static int look_at_all(struct job *j, const char *where, struct err *e)
{
	struct changes_list *l = &j->list;

	if (changes_list_read(l, j->store, e) < 0)
		return -1;
	l->own = &j->own;
	if (l->count == 0) {
		(void)err_set(e, ERR_MISSING, "no changes are kept in '%s'",
		              where);
		return err_hint(e, "lifeboat-snapshotd run keeps them, beside "
		                "its snapshots");
	}
	qsort(l->chains, l->count, sizeof(*l->chains), by_begin);
	for (size_t i = 0; i < l->count; i++)
		if (is_new(j, &l->chains[i]) &&
		    look_at_chain(j, &l->chains[i], e) < 0)
			return -1;
	return 0;
}

/* A folder here or far away, "PLACE:", or a snapshot in one of these. */
static int open_place(struct job *j, const char *text, struct err *e)
{
	char name[STORE_NAME_MAX + 1], any[PATH_MAX];
	_Bool far = address_is_remote(text) &&
	            name_stem(text) == strlen(text) &&
	            !ends_with(text, "/" CATALOG_LATEST);
	struct stat st;

	if (stat(text, &st) == 0 && S_ISDIR(st.st_mode))
		return folder_open(&j->store, text, e);
	(void)snprintf(any, sizeof(any), "%s%s", text,
	               far ? "/any" : ends_with(text, ":") ? "any" : "");
	return locator_open(&j->store, any, name, NULL, e);
}

static int read_times(struct job *j, struct err *e)
{
	int64_t now = clock_wall_ns() / CLOCK_MS;

	if (j->s->since != NULL &&
	    when_parse(j->s->since, now, &j->since_ms, e) < 0)
		return err_wrap(e, "--since");
	if (j->s->until != NULL &&
	    when_parse(j->s->until, now, &j->until_ms, e) < 0)
		return err_wrap(e, "--until");
	return 0;
}

int log_run(void *config, int argc, char **argv)
{
	struct job j = {
		.s = config, .list = CHANGES_LIST_INIT,
		.until_ms = INT64_MAX, .line = BUF_INIT(BUF_MAX_TEXT),
		.own = AGE_KEYS_INIT,
	};
	struct err e = ERR_INIT;
	int rc = selector_parse(&j.pick, argc - 1, argv + 1,
	                        settings_space(j.s), &e);

	if (rc == 0)
		rc = read_times(&j, &e);
	if (rc == 0 && j.s->identity != NULL)
		rc = age_key_read(&j.own, j.s->identity, &e);
	if (rc == 0)
		rc = open_place(&j, argv[0], &e);
	if (rc == 0)
		rc = look_at_all(&j, argv[0], &e);
	if (rc == 0 && j.found == 0)
		(void)fprintf(stderr, "nothing changed\n");
	if (rc == 0 && j.quiet > 0)
		(void)fprintf(stderr, "left out: %zu changes of leases and "
		              "events; name the kind to see them\n", j.quiet);
	changes_list_clear(&j.list);
	store_close(j.store);
	age_key_clear(&j.own);
	buf_close(&j.line);
	return rc == 0 ? 0 : settings_fail(&e);
}
