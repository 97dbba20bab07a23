/* sidecar.c - read and update the verification record of a snapshot. */
#include "backup/catalog/sidecar.h"

#include "util/base/clock.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

enum { RECORD_MAX = 16 << 10 };         /* with room for future fields */

/* ---- reading ---- */

static int read_verdict(const struct json *j, enum verdict *out, struct err *e)
{
	const char *word = NULL;

	if (json_get_str(j, "verdict", &word, e) < 0)
		return -1;
	for (enum verdict v = 0; v < VERDICT_N; v++)
		if (strcmp(verdict_word(v), word) == 0) {
			*out = v;
			return 0;
		}
	return err_set(e, ERR_CORRUPT, "'verdict': unknown value '%.40s'",
	               word);
}

/* Copy the first line of `text`, replacing control characters. */
static void copy_text(char *out, size_t size, const char *text)
{
	(void)snprintf(out, size, "%.*s", (int)strcspn(text, "\n"), text);
	for (char *s = out; *s != '\0'; s++)
		if ((unsigned char)*s < 0x20 || *s == 0x7f)
			*s = ' ';
}

static int read_finding(const struct json *root, const char *key,
                        struct sidecar_finding *out, struct err *e)
{
	const struct json *j = json_member(root, key);
	const char *by = NULL, *at = NULL, *text = "";
	struct err bad = ERR_INIT;
	uint64_t different = 0;
	int64_t ns;

	if (j == NULL)
		return 0;
	if (json_get_str(j, "by", &by, e) < 0 ||
	    json_get_str(j, "at", &at, e) < 0 ||
	    json_opt_str(j, "text", &text, e) < 0 ||
	    json_opt_u64(j, "different", &different, e) < 0 ||
	    json_opt_bool(j, "quorum", &out->quorum, e) < 0 ||
	    read_verdict(j, &out->verdict, e) < 0)
		return err_wrap(e, "'%s'", key);
	if (by[0] == '\0' || clock_parse(at, &ns, &bad) < 0)
		return err_set(e, ERR_CORRUPT, "'%s': invalid 'by' or 'at'",
		               key);
	copy_text(out->by, sizeof(out->by), by);
	copy_text(out->text, sizeof(out->text), text);
	out->at = ns / CLOCK_NS;
	out->different = different < UINT_MAX ? (unsigned)different : UINT_MAX;
	return 0;
}

static int read_restored(const struct json *root, int64_t *out, struct err *e)
{
	struct err bad = ERR_INIT;
	const char *at = NULL;
	int64_t ns;

	if (json_opt_str(root, "restored", &at, e) < 0)
		return -1;
	if (at == NULL)
		return 0;
	if (clock_parse(at, &ns, &bad) < 0 || ns < CLOCK_NS)
		return err_set(e, ERR_CORRUPT, "'restored': invalid time");
	*out = ns / CLOCK_NS;
	return 0;
}

int sidecar_parse(struct sidecar *out, const char *text, size_t len,
                  struct err *e)
{
	struct sidecar r = { .size = 0 };
	AUTO_JSON struct json *j = NULL;
	const char *end = NULL;

	if (json_parse(&j, text, len, RECORD_MAX, e) < 0 ||
	    json_get_u64(j, "size", &r.size, e) < 0 ||
	    json_get_str(j, "end", &end, e) < 0 ||
	    read_finding(j, "damage", &r.damage, e) < 0 ||
	    read_finding(j, "compared", &r.compared, e) < 0 ||
	    read_restored(j, &r.restored, e) < 0)
		return -1;
	if (!digest_unhex(end, r.end, DIGEST_LEN))
		return err_set(e, ERR_CORRUPT, "'end': expected %d hex digits",
		               DIGEST_HEX);
	/* Only `damage` may have the verdict "damaged", and it has no other. */
	if ((r.damage.by[0] != '\0' && r.damage.verdict != VERDICT_DAMAGED) ||
	    r.compared.verdict > VERDICT_DIVERGED)
		return err_set(e, ERR_CORRUPT,
		               "invalid verdict for this kind of finding");
	*out = r;
	return 0;
}

int sidecar_read(struct sidecar *out, struct store *s, const char *name,
                 struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(RECORD_MAX);
	const bool was_read = store_get_sidecar(s, name, &text, e) == 0;

	if (was_read && sidecar_parse(out, text.data, text.len, e) == 0)
		return 0;
	if (was_read || text.failed)
		(void)err_reclassify(e, ERR_CORRUPT);
	if (e->kind == ERR_MISSING)
		return -1;
	return err_wrap(e, "verification record of '%s'", name);
}

/* ---- matching and applying a record ---- */

static int hash_tail(int fd, uint64_t size, unsigned char out[DIGEST_LEN],
                     struct err *e)
{
	char end[SIDECAR_END];
	size_t len = size < sizeof(end) ? (size_t)size : sizeof(end);
	ssize_t n = file_read_at(fd, end, len, size - len);

	return n < 0 ? err_sys(e, "cannot read the end of the file")
	       : digest_of(end, (size_t)n, out, e);
}

bool sidecar_matches(const struct sidecar *r, int fd, uint64_t size)
{
	unsigned char end[DIGEST_LEN];
	struct err ignored = ERR_INIT;

	return r->size == size && hash_tail(fd, size, end, &ignored) == 0 &&
	       memcmp(end, r->end, sizeof(end)) == 0;
}

enum verdict sidecar_judge(const struct sidecar *r, enum verdict written,
                           const struct sidecar_finding **out_why)
{
	*out_why = NULL;
	if (r->damage.by[0] != '\0')
		*out_why = &r->damage;
	else if (r->compared.by[0] != '\0' && written == VERDICT_UNPROVEN)
		*out_why = &r->compared;
	return *out_why != NULL ? (*out_why)->verdict : written;
}

/* ---- writing ---- */

int sidecar_lock(struct lock *l, const char *dir,
                 const volatile sig_atomic_t *stop, struct err *e)
{
	return lock_wait(l, dir, SIDECAR_LOCK, WAIT_SIDECAR_LOCK, stop, e);
}

static void print_finding(struct jsonout *o, const char *key,
                          const struct sidecar_finding *f)
{
	char at[CLOCK_TEXT];

	if (f->by[0] == '\0')
		return;
	clock_format_utc(f->at * CLOCK_NS, at);
	jsonout_object(o, key);
	jsonout_str(o, "verdict", verdict_word(f->verdict));
	jsonout_str(o, "by", f->by);
	jsonout_str(o, "at", at);
	jsonout_str(o, "text", f->text);
	if (f->different > 0)
		jsonout_u64(o, "different", f->different);
	if (f->quorum)
		jsonout_bool(o, "quorum", true);
	jsonout_end(o);
}

static int write_record(struct store *s, const char *name,
                        const struct sidecar *r, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(RECORD_MAX);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char end[DIGEST_HEX + 1], at[CLOCK_TEXT];

	digest_hex(r->end, DIGEST_LEN, end);
	jsonout_object(&o, NULL);
	jsonout_u64(&o, "size", r->size);
	jsonout_str(&o, "end", end);
	print_finding(&o, "damage", &r->damage);
	print_finding(&o, "compared", &r->compared);
	if (r->restored != 0) {
		clock_format_utc(r->restored * CLOCK_NS, at);
		jsonout_str(&o, "restored", at);
	}
	jsonout_end(&o);
	buf_puts(&text, "\n");
	if (buf_check(&text, e) < 0)
		return -1;
	return store_set_sidecar(s, name, &text, e);
}

/* Load the record of a file, or start an empty one if the existing record is
 * missing, corrupt or for another file. */
static int load_record(struct store *s, const char *name, struct sidecar *out,
                       struct err *e)
{
	struct sidecar now = { .size = 0 }, old;
	struct err why = ERR_INIT;
	struct store_item i;
	AUTO_FD int fd = -1;

	if (store_stat(s, name, &i, e) < 0 ||
	    store_open_ends(s, &i, SIDECAR_END, &fd, e) < 0 ||
	    hash_tail(fd, i.size, now.end, e) < 0)
		return -1;
	now.size = i.size;
	if (sidecar_read(&old, s, name, &why) == 0) {
		if (old.size == now.size &&
		    memcmp(old.end, now.end, sizeof(now.end)) == 0)
			now = old;
	} else if (why.kind != ERR_MISSING && why.kind != ERR_CORRUPT) {
		/* Writing now would erase the findings that it holds. */
		return err_copy(e, &why);
	}
	*out = now;
	return 0;
}

static int begin_update(struct store *s, const char *name, struct sidecar *out,
                        struct err *e)
{
	if (load_record(s, name, out, e) == 0)
		return 0;
	(void)err_wrap(e, "cannot update the verification record of '%s'",
	               name);
	return -1;
}

int sidecar_add(struct store *s, const char *name,
                const struct sidecar_finding *f, struct err *e)
{
	struct sidecar_finding *at;
	struct sidecar r;

	if (begin_update(s, name, &r, e) < 0)
		return -1;
	at = f->verdict == VERDICT_DAMAGED ? &r.damage : &r.compared;
	/* In a locked bucket, each write adds an object. */
	if (f->at != 0 && at->at == f->at && at->verdict == f->verdict &&
	    at->quorum == f->quorum && strcmp(at->text, f->text) == 0)
		return 0;
	*at = *f;
	copy_text(at->text, sizeof(at->text), f->text);
	if (at->at == 0)
		at->at = clock_wall_ns() / CLOCK_NS;
	return write_record(s, name, &r, e);
}

int sidecar_restored(struct store *s, const char *name, struct err *e)
{
	struct sidecar r;

	if (begin_update(s, name, &r, e) < 0)
		return -1;
	if (r.restored != 0)
		return 0;
	r.restored = clock_wall_ns() / CLOCK_NS;
	return write_record(s, name, &r, e);
}

int sidecar_clear_damage(struct store *s, const char *name, struct err *e)
{
	struct sidecar r;

	if (begin_update(s, name, &r, e) < 0)
		return -1;
	/* This also removes a stale record of an earlier file with this
	 * name. */
	if (r.compared.by[0] == '\0' && r.restored == 0)
		return store_set_sidecar(s, name, NULL, e);
	if (r.damage.by[0] == '\0')
		return 0;
	r.damage = (struct sidecar_finding){ .at = 0 };
	return write_record(s, name, &r, e);
}
