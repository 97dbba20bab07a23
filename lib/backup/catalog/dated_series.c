/* dated_series.c - orders the snapshots of other programs by their names. */
#include "backup/catalog/dated_series.h"

#include "util/base/shown.h"
#include "util/base/str.h"

struct dated_name {
	char stem[STORE_NAME_MAX + 1];
	char pattern[STORE_NAME_MAX + 1];       /* the date's digits are '/' */
};

/* A year of this century, or a Unix time. */
static bool starts_date(const char *at)
{
	const size_t digits = strspn(at, "0123456789");

	return (digits >= 4 && str_has_prefix(at, "20")) ||
	       (digits == 10 && at[0] == '1');
}

/* Is the number after a date part of a name, as in "m1", "prod-2" or "prod02"?
 * The fields of a date are padded, and at most one letter separates them. */
static bool is_in_name(const char *at)
{
	const size_t digits = strspn(at, "0123456789");
	const int letters = (isalpha((unsigned char)at[-1]) != 0) +
	                    (isalpha((unsigned char)at[-2]) != 0);

	return (digits == 1 && letters > 0) || (digits == 2 && letters == 2);
}

static void parse(const struct catalog_entry *en, struct dated_name *out)
{
	bool in_date = false;
	char *dot;

	(void)memcpy(out->stem, en->name, sizeof(out->stem));
	while ((dot = strrchr(out->stem, '.')) != NULL &&
	       str_list_has(".age .gz .zst .xz .bz2 .lz4 .tgz .tar .zip .db",
	                    " ", dot))
		*dot = '\0';
	(void)memcpy(out->pattern, out->stem, sizeof(out->pattern));
	for (char *at = out->pattern; *at != '\0'; ) {
		const size_t digits = strspn(at, "0123456789");

		if (in_date ? !is_in_name(at) : starts_date(at)) {
			in_date = true;
			(void)memset(at, '/', digits);
		}
		at += digits > 0 ? digits : 1;
	}
}

bool dated_series_has_date(const char *name)
{
	for (const char *at = name; *at != '\0'; at++)
		if (starts_date(at) &&
		    (at == name || !isdigit((unsigned char)at[-1])))
			return true;
	return false;
}

bool dated_series_is_opaque(const struct catalog_entry *en)
{
	const char *dot = strrchr(en->name, '.');

	return dot != NULL && en->name[0] != '.' &&
	       str_list_has(".age .gz .xz .bz2 .tgz .tar", " ", dot);
}

static const struct catalog_entry *
find_last(const struct catalog *c, bool (*fits)(const struct catalog_entry *))
{
	for (size_t i = c->count; i-- > 0; )
		if (fits(&c->entries[i]))
			return &c->entries[i];
	return NULL;
}

static void refuse(const struct catalog_entry *a, const struct catalog_entry *b,
                   const char *why, struct err *e)
{
	(void)err_set(e, ERR_MISSING, "'%.120s' and '%.120s' %s",
	              SHOWN_NAME(a->name), SHOWN_NAME(b->name), why);
	(void)err_hint(e, "name a file; 'lifeboat snapshot info FILE' shows "
	               "its revision");
}

const struct catalog_entry *dated_series_newest(const struct catalog *c,
                                                struct err *e)
{
	bool (*counts)(const struct catalog_entry *) =
		find_last(c, catalog_is_snapshot) != NULL
		? catalog_is_snapshot : dated_series_is_opaque;
	const struct catalog_entry *model = find_last(c, counts), *found = NULL;
	struct dated_name last, next;

	if (model == NULL)
		return NULL;
	parse(model, &last);
	for (size_t i = 0; i < c->count; i++) {
		const struct catalog_entry *en = &c->entries[i];
		int order;

		parse(en, &next);
		if (strcmp(next.pattern, last.pattern) != 0) {
			if (!counts(en))
				continue;
			refuse(en, model, "are not in one dated series, and "
			       "may be from different clusters", e);
			return NULL;
		}
		order = found != NULL ? strcmp(next.stem, last.stem) : 1;
		if (order < 0) {
			refuse(found, en, "have dates that contradict their "
			       "modification times", e);
			return NULL;
		}
		/* Of two files with one date, the later may be compressed from
		 * the earlier, but may also hold newer data. */
		if (order > 0 || counts(en))
			found = en;
		last = next;
	}
	return found;
}
