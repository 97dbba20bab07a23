/* diagnosis_backups.c - reads the members' addresses from this host's newest
 * snapshot. */
#include <string.h>
#include <unistd.h>

#include "backup/archive/manifest_parse.h"
#include "backup/catalog/catalog.h"
#include "backup/source/location.h"
#include "backup/store/local_store.h"
#include "restore/doctor/diagnosis.h"

/* The directory may also have copies of another cluster's snapshots, whose
 * members can have the same names. */
static _Bool is_from_here(const struct manifest *m, const char *member)
{
	char host[256] = "";

	(void)gethostname(host, sizeof(host) - 1);
	return m->host != NULL && strcmp(m->host, host) == 0 &&
	       m->member_name != NULL && strcmp(m->member_name, member) == 0;
}

static int read_manifest(struct manifest *m, const struct catalog_entry *en,
                         struct err *e)
{
	int fd, rc;

	if (store_open(en->store, en->name, &fd, e) < 0)
		return -1;
	rc = manifest_parse_fast(m, fd, e);
	(void)close(fd);
	return rc;
}

/* A snapshot has no endpoint for a member that was down at the time. */
static int add_newest(const struct catalog *c, const char *member,
                      struct strvec *out, struct err *e)
{
	int rc = 0;

	for (size_t n = c->count; rc == 0 && out->count == 0 && n-- > 0;) {
		const struct catalog_entry *en = &c->entries[n];
		struct manifest m = MANIFEST_INIT;

		if (en->kind != CATALOG_ARCHIVE || !en->ours)
			continue;
		rc = read_manifest(&m, en, e);
		for (size_t i = 0; rc == 0 && i < m.member_count; i++)
			if (m.members[i].id != m.member_id &&
			    m.members[i].endpoint != NULL &&
			    is_from_here(&m, member))
				strvec_add(out, "%s", m.members[i].endpoint);
		manifest_clear(&m);
	}
	return rc < 0 ? -1 : strvec_check(out, e);
}

int diagnosis_backups_endpoints(const char *member, struct strvec *out,
                                struct err *e)
{
	const struct location_options defaults = { .config = NULL };
	struct catalog c = CATALOG_INIT;
	struct store *store = NULL;
	char dir[PATH_MAX];
	int rc;

	if (location_dir(&defaults, dir, e) < 0)
		return -1;
	if (local_store_open(&store, dir, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	rc = catalog_read(&c, store, e);
	if (rc == 0)
		rc = add_newest(&c, member, out, e);
	catalog_clear(&c);
	store_close(store);
	return rc;
}
