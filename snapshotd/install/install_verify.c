/* install_verify.c - watches the directory, the destinations and the log. */
#include "snapshotd/install/install_verify.h"

#include <err.h>

#include "backup/archive/encrypted.h"
#include "backup/store/store_check.h"
#include "backup/store/store_url.h"
#include "snapshotd/conf/destinations.h"
#include "snapshotd/install/install_report.h"
#include "snapshotd/install/systemctl.h"
#include "snapshotd/repository/repository.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/memfile.h"

enum {
	SERVICE_POLL_MS = 1000,
	/* Three retries of a snapshot, or one of a copy, begin in this time. */
	RETRIES_MS = 150000,
};

/* Its credentials are in the environment of the service, not in this one. */
static bool is_opaque(const struct destination *p)
{
	return store_url_is_bucket(p->at) && p->keys == NULL &&
	       !p->machine_role;
}

/* ---- access ---- */

/* Point `*path` at the contents that the plan has for that file, if any. */
static int preview(const struct install_plan *plan, char **path,
                   struct memfile *file, struct err *e)
{
	const struct install_step *step =
		*path != NULL ? install_plan_find(plan, *path) : NULL;

	if (step == NULL)
		return 0;
	*path = file->path;
	return memfile_open(file, step->contents.data, step->contents.len, e);
}

/* Put the file's real path into the message, and close the preview. */
static void end_preview(struct memfile *file, const char *path, struct err *e)
{
	err_rename(e, file->path, path);
	memfile_close(file);
}

/* A destination that is full or limited must not prevent the installation,
 * which may be the last step of a rebuild. */
static int check_store(const struct settings *s, const struct destination *p,
                       struct store *store, struct err *e)
{
	struct store_check test = { .deletes = !p->append_only, .bytes = 1 };
	struct err why = ERR_INIT;

	if (store_check_run(store, &test, e) < 0 && e->cause != ERR_CAUSE_FULL)
		return -1;
	test.appends = !p->snapshots_only && s->changes_ms > 0;
	test.bytes = STORE_CHECK_BYTES;
	if (store_check_run(store, &test, &why) == 0)
		why = test.warning;
	if (why.kind != ERR_NONE)
		warnx("warning: destination '%s': %s", destination_name(p),
		      ERR_TEXT(&why));
	return 0;
}

static int check_access(const struct settings *s, const struct destination *p,
                        const struct install_plan *plan, struct err *e)
{
	struct memfile ca = MEMFILE_INIT, keys = MEMFILE_INIT;
	struct memfile password = MEMFILE_INIT;
	char off[] = PROXY_OFF;
	struct destination planned = *p;
	struct store *store = NULL;
	int rc = -1;

	/* The service does not see the proxy variables of this command. */
	if (p->proxy == NULL)
		planned.proxy = off;
	if (preview(plan, &planned.ca, &ca, e) == 0 &&
	    preview(plan, &planned.proxy_password_file, &password, e) == 0 &&
	    preview(plan, &planned.keys, &keys, e) == 0 &&
	    destination_open(&store, &planned, NULL, &settings_stop, e) == 0)
		rc = check_store(s, p, store, e);
	store_close(store);
	end_preview(&keys, p->keys, e);
	end_preview(&ca, p->ca, e);
	end_preview(&password, p->proxy_password_file, e);
	if (rc < 0 && wait_can_cure(e) && p->proxy == NULL &&
	    store_url_is_bucket(p->at))
		return err_hint(e, "if the host needs a proxy, give it to "
		                "'lifeboat daemon install' with --proxy");
	return rc;
}

static bool is_on_root_disk(const char *path)
{
	struct stat dir, root;

	return !store_url_is_remote(path) && stat(path, &dir) == 0 &&
	       stat("/", &root) == 0 && dir.st_dev == root.st_dev;
}

int install_verify_access(const struct settings *s,
                          const struct install_plan *plan, struct err *e)
{
	for (size_t i = 0; i < s->dests.count; i++) {
		const struct destination *p = destinations_at(s, i);

		if (!is_opaque(p) && check_access(s, p, plan, e) < 0)
			return err_wrap(e, "cannot copy to destination '%s'",
			                destination_name(p));
		if (is_on_root_disk(p->at))
			warnx("warning: destination '%s' is on the root file "
			      "system, and would be lost with this host",
			      p->at);
	}
	return 0;
}

/* ---- the snapshot ---- */

static bool is_own(const struct settings *s, const struct catalog_entry *en)
{
	return en->ours && catalog_is_snapshot(en) &&
	       strncmp(en->node, SETTINGS_NODE(s), sizeof(en->node) - 1) == 0;
}

int install_verify_begin(struct install_verify *v, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;

	if (repository_open(&repo, v->s, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	for (size_t i = 0; i < repo.list.count; i++) {
		const struct catalog_entry *en = &repo.list.entries[i];

		if (catalog_is_snapshot(en))
			strvec_add(&v->known, "%s", en->name);
		if (!is_own(v->s, en))
			continue;
		v->has_own = true;
		v->has_plaintext |= !str_has_suffix(en->name, ENCRYPTED_SUFFIX);
	}
	return strvec_check(&v->known, e);
}

/* A snapshot that began before the start may have the former recipients. */
static int find_new(struct install_verify *v, struct err *e)
{
	AUTO(repository_close) struct repository repo = REPOSITORY_INIT;

	if (repository_open(&repo, v->s, e) < 0)
		return -1;
	for (size_t i = 0; i < repo.list.count; i++) {
		const struct catalog_entry *en = &repo.list.entries[i];

		if (is_own(v->s, en) && en->verdict != VERDICT_DAMAGED &&
		    en->taken >= v->started_ns / CLOCK_NS &&
		    !strvec_has(&v->known, en->name))
			(void)memcpy(v->name, en->name, sizeof(v->name));
	}
	return 0;
}

/* ---- waiting ---- */

/* The log is in either format. */
static bool has_field(const char *line, const char *name, const char *value)
{
	char text[64], json[64];
	const char *quote = strcmp(value, "true") == 0 ? "" : "\"";

	(void)snprintf(text, sizeof(text), " %s=%s", name, value);
	(void)snprintf(json, sizeof(json), "\"%s\":%s%s", name, quote, value);
	return strstr(line, text) != NULL || strstr(line, json) != NULL;
}

/* The daemon retries if a server is unavailable, so give it time for that. */
static bool awaits_retry(struct install_verify *v, const char *line)
{
	if (!has_field(line, "cause", err_word(ERR_REMOTE)) &&
	    !has_field(line, "cause", err_word(ERR_BUSY)))
		return false;
	if (v->failed_ms == 0) {
		v->failed_ms = clock_monotonic_ms();
		warnx("waiting for the service to retry after: %s", line);
	}
	return clock_monotonic_ms() - v->failed_ms < RETRIES_MS;
}

static int check_log(struct install_verify *v, char *log, struct err *e)
{
	const bool taken = v->name[0] != '\0';
	const char *event = taken ? "copy-failed" : "snapshot-failed", *line;

	while ((line = strsep(&log, "\n")) != NULL) {
		if (strstr(line, "reload-failed") != NULL)
			return err_set(e, ERR_REMOTE, "the service could not "
			               "reload its configuration");
		/* An older, unencrypted snapshot is withheld on purpose. */
		if (strstr(line, event) != NULL &&
		    !has_field(line, "withheld", "true") &&
		    !awaits_retry(v, line))
			return err_set(e, ERR_REMOTE, "the first %s failed",
			               taken ? "copy" : "snapshot");
	}
	return 0;
}

static int check_service(struct install_verify *v, struct err *e)
{
	AUTO(buf_close) struct buf log = BUF_INIT(BUF_MAX_TEXT);
	/* If the journal is unreadable, a failure shows as a timeout. */
	struct err ignored = ERR_INIT;
	struct systemctl_state now;
	int rc = 0;

	if (clock_monotonic_ms() - v->checked_ms < SERVICE_POLL_MS)
		return 0;
	if (systemctl_state(&now, e) < 0)
		return -1;
	if (!now.active)
		return err_set(e, ERR_REMOTE, "the service has stopped");
	if (systemctl_log(v->since_ns, &log, &ignored) == 0)
		rc = check_log(v, log.data, e);
	v->checked_ms = clock_monotonic_ms();
	return rc;
}

static int pause_polling(struct install_verify *v, struct wait *w,
                         struct err *e)
{
	if (settings_stop != 0 || !wait_more(w))
		return err_set(e, ERR_STOPPED, "stopped waiting");
	return check_service(v, e);
}

static int wait_for_snapshot(struct install_verify *v, struct err *e)
{
	struct wait w = wait_begin(WAIT_SAVE_LOCK);
	int64_t absent_ns = v->started_ns;

	do {
		const int64_t now_ns = clock_wall_ns();

		if (find_new(v, e) < 0)
			return -1;
		if (v->name[0] != '\0') {
			v->since_ns = absent_ns;
			v->failed_ms = 0;
			return 0;
		}
		absent_ns = now_ns;
	} while (pause_polling(v, &w, e) == 0);
	return -1;
}

/* A copy gets its name only after it has been verified.  Retention may skip a
 * snapshot once there is a newer one, so follow the newest. */
static int poll_copy(struct install_verify *v, struct store *store,
                     struct err *e)
{
	struct wait w = wait_begin(WAIT_SAVE_LOCK);
	struct wait outage = wait_begin_ms(RETRIES_MS);
	struct err failure = ERR_INIT;
	struct store_item item;
	bool failed = false;

	while (store_stat(store, v->name, &item, e) < 0) {
		if (e->kind == ERR_MISSING)
			outage = wait_begin_ms(RETRIES_MS);
		else if (!wait_retry(&outage, e))
			return -1;
		if (find_new(v, e) < 0)
			return -1;
		if (failed)
			return err_copy(e, &failure);
		/* The failure may concern a later step, so look once more. */
		failed = pause_polling(v, &w, &failure) < 0;
	}
	return 0;
}

static int wait_for_copy(struct install_verify *v, const struct destination *p,
                         struct err *e)
{
	AUTO_STORE struct store *store = NULL;

	if (is_opaque(p)) {
		warnx("warning: cannot confirm the copy in '%s', which has no "
		      "'credentials_file'; see 'lifeboat status'",
		      destination_name(p));
		return 0;
	}
	if (destination_open(&store, p, NULL, &settings_stop, e) < 0 ||
	    poll_copy(v, store, e) < 0)
		return err_wrap(e, "no new snapshot is in '%s'",
		                destination_name(p));
	install_report(v->json, "copied %s to %s", v->name,
	               destination_name(p));
	return 0;
}

int install_verify_wait(struct install_verify *v, struct err *e)
{
	const size_t copies = v->needs_copies ? v->s->dests.count : 0;
	int rc;

	v->since_ns = v->started_ns;
	v->checked_ms = clock_monotonic_ms();
	rc = wait_for_snapshot(v, e);
	for (size_t i = 0; rc == 0 && i < copies; i++)
		rc = wait_for_copy(v, destinations_at(v->s, i), e);
	if (rc < 0 && (settings_stop != 0 || e->kind == ERR_STOPPED))
		return err_set(e, ERR_STOPPED, "stopped waiting for the first "
		               "%s", v->name[0] == '\0' ? "snapshot" : "copy");
	return rc;
}
