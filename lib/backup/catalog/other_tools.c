/* other_tools.c - count the snapshots that other backup tools have written. */
#include "backup/catalog/other_tools.h"

#include "backup/catalog/dated_series.h"
#include "util/base/escape.h"
#include "util/base/str.h"

static int count_directories(struct other_tools *t, struct store *s,
                             struct err *e)
{
	AUTO(strvec_clear) struct strvec names = STRVEC_INIT;

	if (store_list_dirs(s, &names, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	for (size_t i = 0; i < names.count; i++) {
		const char *name = names.list[i];

		if (name[0] == '.' || !dated_series_has_date(name))
			continue;
		t->directories++;
		if (strcmp(name, t->example) > 0)
			STR_COPY(t->example, name);
	}
	return 0;
}

/* A truncated archive has lost the manifest that identifies it. */
static bool may_be_own_archive(const struct catalog_entry *en)
{
	return en->ours || en->kind == CATALOG_ARCHIVE ||
	       strstr(en->name, ".tar.zst") != NULL;
}

int other_tools_count(struct other_tools *out, const struct catalog *c,
                      struct store *s, struct err *e)
{
	bool has_own = false;

	*out = (struct other_tools){ .snapshots = 0 };
	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];

		has_own |= en->ours;
		if (may_be_own_archive(en))
			continue;
		if (catalog_is_snapshot(en) && en->verdict != VERDICT_DAMAGED)
			out->snapshots++;
		else if (en->kind == CATALOG_FOREIGN &&
		         dated_series_is_opaque(en))
			out->files++;
		else
			continue;
		STR_COPY(out->example, en->name);
	}
	if (has_own || out->example[0] != '\0' || s == NULL)
		return 0;
	return count_directories(out, s, e);
}

const char *other_tools_describe(const struct other_tools *t,
                                 char out[OTHER_TOOLS_TEXT])
{
	const size_t possible = t->files + t->directories;
	char known[40] = "", guessed[60] = "";

	if (t->snapshots > 0)
		(void)snprintf(known, sizeof(known), "%zu snapshot%s%s",
		               t->snapshots, t->snapshots == 1 ? "" : "s",
		               possible > 0 ? " and " : "");
	if (possible > 0)
		(void)snprintf(guessed, sizeof(guessed),
		               "%zu possible snapshot%s of other tools",
		               possible, possible == 1 ? "" : "s");
	(void)snprintf(out, OTHER_TOOLS_TEXT, "%s%s%s, not verified", known,
	               guessed, t->directories > 0 ? " in subdirectories" : "");
	return out;
}

const char *other_tools_next(const struct other_tools *t,
                             char out[OTHER_TOOLS_TEXT])
{
	if (t->directories > 0)
		(void)snprintf(out, OTHER_TOOLS_TEXT, "run 'lifeboat snapshot "
		               "list' on a subdirectory, such as '%s'",
		               t->example);
	else
		(void)snprintf(out, OTHER_TOOLS_TEXT, "run 'lifeboat snapshot "
		               "verify'%s on a file, such as '%s'",
		               str_has_suffix(t->example, ".age")
		               ? " with --identity" : "", t->example);
	return out;
}

void other_tools_print(const struct other_tools *t, FILE *to)
{
	char text[OTHER_TOOLS_TEXT], shown[ESCAPE_MAX];

	(void)fprintf(to, "%s\n", other_tools_describe(t, text));
	(void)fprintf(to, "next: %s\n",
	              escape_name(other_tools_next(t, text), shown));
}
