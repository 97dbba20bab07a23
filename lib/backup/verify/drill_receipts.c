/* drill_receipts.c - read and write the drill receipts of a destination. */
#include "backup/verify/drill_receipts.h"

#include "util/base/str.h"
#include "util/formats/json.h"

/* The file is named like a verification record, which earlier releases leave
 * alone. */
#define OWNER "lifeboat-drills"

#define TIME_MAX INT64_C(9000000000)    /* fits into 64 bits of nanoseconds */

/* The text is shown on terminals and in /healthz, and may come from anyone who
 * can write to the destination. */
void drill_receipts_set_reason(struct drill_receipt *r, const char *text)
{
	str_copy_upto(r->reason, sizeof(r->reason), text, strcspn(text, "\n"));
	for (char *s = r->reason; *s != '\0'; s++)
		if (*s < ' ' || *s > '~')
			*s = '?';
}

static int parse_one(struct drill_receipt *out, const struct json *j,
                     struct err *e)
{
	const char *reason = "";
	uint64_t crc = 0;

	*out = (struct drill_receipt){ .at = 0 };
	if (json_get_i64(j, "time", &out->at, e) < 0 ||
	    json_get_bool(j, "ok", &out->ok, e) < 0 ||
	    json_get_bool(j, "latest", &out->is_latest, e) < 0 ||
	    json_opt_i64(j, "duration_ms", &out->took_ms, e) < 0 ||
	    json_opt_u64(j, "revision", &out->revision, e) < 0 ||
	    json_opt_u64(j, "recipients_crc", &crc, e) < 0 ||
	    json_opt_str(j, "reason", &reason, e) < 0)
		return -1;
	if (out->at <= 0 || out->at > TIME_MAX || out->took_ms < 0)
		return err_set(e, ERR_CORRUPT, "invalid time");
	out->recipients_crc = (uint32_t)crc;
	drill_receipts_set_reason(out, out->ok ? "" : reason);
	return 0;
}

/* Drills of earlier points in time must not displace the receipts that decide
 * the health. */
static void append(struct drill_receipts *all, const struct drill_receipt *r)
{
	if (all->count == DRILL_RECEIPTS_MAX) {
		size_t i = 0;

		while (&all->list[i] == drill_receipts_last(all, false) ||
		       &all->list[i] == drill_receipts_last(all, true))
			i++;
		all->count--;
		(void)memmove(all->list + i, all->list + i + 1,
		              (all->count - i) * sizeof(*r));
	}
	all->list[all->count++] = *r;
}

int drill_receipts_parse(struct drill_receipts *out, const char *text,
                         size_t len, struct err *e)
{
	const struct json *list = NULL;
	struct drill_receipt one;
	struct drill_receipts all = { .count = 0 };
	AUTO_JSON struct json *j = NULL;

	out->count = 0;
	if (json_parse(&j, text, len, BUF_MAX_TEXT, e) < 0 ||
	    json_get_list(j, "drills", &list, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(list); i++) {
		if (parse_one(&one, json_item(list, i), e) < 0)
			return -1;
		append(&all, &one);
	}
	*out = all;
	return 0;
}

int drill_receipts_read(struct drill_receipts *out, struct store *s,
                        struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = store_get_sidecar(s, OWNER, &text, e);

	out->count = 0;
	if (rc == 0)
		rc = drill_receipts_parse(out, text.data, text.len, e);
	else if (e->kind == ERR_MISSING)
		rc = 0;
	else if (text.failed && text.len > text.max / 2)
		rc = err_set(e, ERR_CORRUPT, "the file is too large");
	return rc < 0 ? err_wrap(e, "drill receipts") : 0;
}

int drill_receipts_add(struct store *s, const struct drill_receipt *r,
                       struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct drill_receipts all;

	if (drill_receipts_read(&all, s, e) < 0 && e->kind != ERR_CORRUPT)
		return -1;
	append(&all, r);
	jsonout_object(&o, NULL);
	drill_receipts_print(&all, "drills", &o);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	/* This overwrites only earlier receipts, which are no backup data. */
	return store_set_sidecar(s, OWNER, &text, e);
}

const struct drill_receipt *drill_receipts_last(const struct drill_receipts *r,
                                                bool passed)
{
	for (size_t i = r->count; i-- > 0; )
		if (r->list[i].is_latest && (r->list[i].ok || !passed))
			return &r->list[i];
	return NULL;
}

const struct drill_receipt *drill_receipts_failed(
	const struct drill_receipts *r)
{
	const struct drill_receipt *last = drill_receipts_last(r, false);

	return last != NULL && !last->ok ? last : NULL;
}

void drill_receipts_print(const struct drill_receipts *r, const char *key,
                          struct jsonout *o)
{
	jsonout_list(o, key);
	for (const struct drill_receipt *d = r->list; d < r->list + r->count;
	     d++) {
		jsonout_object(o, NULL);
		jsonout_i64(o, "time", d->at);
		jsonout_bool(o, "ok", d->ok);
		jsonout_bool(o, "latest", d->is_latest);
		jsonout_i64(o, "duration_ms", d->took_ms);
		jsonout_u64(o, "revision", d->revision);
		jsonout_u64(o, "recipients_crc", d->recipients_crc);
		jsonout_str(o, "reason", d->ok ? NULL : d->reason);
		jsonout_end(o);
	}
	jsonout_end(o);
}
