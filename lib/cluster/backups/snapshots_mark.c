/* snapshots_mark.c - save a verification record next to a cluster's
 * snapshot. */
#include "cluster/backups/snapshots_mark.h"

#include <limits.h>
#include <stdio.h>

#include "backup/catalog/sidecar.h"
#include "cluster/backups/snapshots.h"
#include "cluster/hosts/agent.h"

/* Verify the snapshot on the host, which records the verdict. The exit code for
 * damaged data is not a failure here. */
static int verify(struct fleet_host *h, const char *name, struct err *e)
{
	char directory[PATH_MAX];
	const char *const args[] = { "verify", directory, "--", name, NULL };
	const struct agent o = {
		.program = "lifeboat-snapshotd", .args = args,
		.directory = snapshots_dir(h),
	};

	(void)snprintf(directory, sizeof(directory), "--dir=%s", o.directory);
	return agent_run(h, &o, NULL, e) < 0 && e->kind != ERR_CORRUPT ? -1
	                                                               : 0;
}

/* Record in the object store that the snapshot is damaged for the reason `why`,
 * or that it is intact if `why` is NULL. */
static int record_in_store(const struct session *session, const char *name,
                           const char *why, struct err *e)
{
	struct sidecar_finding f = {
		.by = SIDECAR_BY_VERIFY, .verdict = VERDICT_DAMAGED,
	};
	struct store *s = NULL;
	int rc = node_files_s3_open(&s, &session->c,
	                            session->fleet.options.stop, e);

	(void)snprintf(f.text, sizeof(f.text), "%.*s", SIDECAR_TEXT_MAX,
	               why == NULL ? "" : why);
	if (rc == 0)
		rc = why != NULL ? sidecar_add(s, name, &f, e)
		                 : sidecar_clear_damage(s, name, e);
	store_close(s);
	return rc;
}

static int clear_on_host(struct fleet_host *h, const char *name, struct err *e)
{
	const char *const args[] = { "remark", SNAPSHOTS_DIR, name, NULL };
	const struct agent o = { .args = args, .directory = SNAPSHOTS_DIR };

	return agent_run(h, &o, NULL, e);
}

static void warn(struct session *session, const char *name, const struct err *e)
{
	reporter_warn(&session->events, name,
	              "cannot save the verification record: %s",
	              e->text);
}

void snapshots_mark(struct session *session, size_t host, const char *name,
                    const char *why)
{
	struct err e = ERR_INIT;

	if (session->dry_run) {
		reporter_warn(&session->events, name,
		              "a dry run does not mark the snapshot as "
		              "damaged, so 'latest' still selects it; "
		              "'lifeboat snapshot drill --cluster FILE' "
		              "marks it");
		return;
	}
	if ((host < session->fleet.count
	     ? verify(&session->fleet.hosts[host], name, &e)
	     : record_in_store(session, name, why, &e)) < 0)
		warn(session, name, &e);
}

void snapshots_mark_intact(struct session *session, size_t host,
                           const char *name)
{
	struct err e = ERR_INIT;

	if ((host < session->fleet.count
	     ? clear_on_host(&session->fleet.hosts[host], name, &e)
	     : record_in_store(session, name, NULL, &e)) < 0)
		warn(session, name, &e);
}
