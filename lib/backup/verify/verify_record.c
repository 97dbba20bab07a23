/* verify_record.c - store the result of a verification next to the snapshot. */
#include "backup/verify/verify_record.h"

#include "backup/archive/name.h"
#include "backup/catalog/sidecar.h"
#include "util/base/str.h"

const char *verify_record_damage(const struct verify_report *r,
                                 const struct err *failure)
{
	if (failure != NULL)
		return failure->kind == ERR_CORRUPT ? failure->text : NULL;
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		if (r->verdict == VERDICT_DAMAGED &&
		    r->checks[c].result == MANIFEST_FAILED)
			return r->checks[c].note;
	return NULL;
}

int verify_record_entry(struct store *s, const struct catalog_entry *en,
                        const struct verify_report *r,
                        const struct err *failure,
                        const volatile sig_atomic_t *stop, struct err *e)
{
	const char *damage = verify_record_damage(r, failure);
	struct sidecar_finding f = {
		.by = SIDECAR_BY_VERIFY, .verdict = VERDICT_DAMAGED,
	};
	AUTO(lock_drop) struct lock lock = LOCK_INIT;

	/* k3s and RKE2 take every file in their directory for a snapshot. */
	if (!en->ours && name_is_k3s(en->name))
		return 0;
	if (damage == NULL && (failure != NULL || !r->ok ||
	                       en->sidecar_size == 0))
		return 0;
	/* Remote stores have no locks. */
	if (s->path != NULL && sidecar_lock(&lock, s->path, stop, e) < 0)
		return -1;
	if (damage == NULL)
		return sidecar_clear_damage(s, en->name, e);
	str_copy_upto(f.text, sizeof(f.text), damage, strlen(damage));
	return sidecar_add(s, en->name, &f, e);
}

int verify_record_write(const struct snapshot_file *v,
                        const struct verify_report *r,
                        const struct err *failure,
                        const volatile sig_atomic_t *stop, struct err *e)
{
	bool damaged = verify_record_damage(r, failure) != NULL;
	struct catalog_entry en;

	if (v->store == NULL || (!damaged && failure != NULL))
		return 0;
	if (catalog_read_one(&en, v->store, v->name, e) < 0)
		return -1;
	if (en.kind == CATALOG_UNREADABLE)
		return err_set(e, ERR_SYS, "%s", en.note);
	/* A listing already has the right verdict. */
	if (!en.ours || damaged == (en.verdict == VERDICT_DAMAGED))
		return 0;
	return verify_record_entry(v->store, &en, r, failure, stop, e);
}
