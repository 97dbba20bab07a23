/* take.c - the steps of taking a snapshot, from naming to publishing. */
#include "backup/take/take.h"

#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/archive/name.h"
#include "backup/archive/rkezip_out.h"
#include "backup/catalog/consistency_pending.h"
#include "backup/take/take_run.h"
#include "db/etcd/etcd_compaction.h"
#include "util/base/clock.h"
#include "util/files/file.h"

enum { NAMES_MAX = 60 };               /* names to try, one second apart */

static const char *suffix(const struct take_run *t)
{
	if (t->o->format == TAKE_RKE_ZIP)
		return RKEZIP_OUT_SUFFIX;
	if (t->to.count > 0)
		return ARCHIVE_OUT_SUFFIX ENCRYPTED_SUFFIX;
	return ARCHIVE_OUT_SUFFIX;
}

static bool is_taken(const struct take_run *t)
{
	char file[sizeof(t->name) + 16];

	(void)snprintf(file, sizeof(file), "%s%s", t->name, suffix(t));
	return faccessat(t->stage.dirfd, file, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Names have a resolution of one second. If one is taken, use the next
 * second. */
static void make_name(struct take_run *t)
{
	char time[CLOCK_TEXT];

	for (int64_t at = t->started; at < t->started + NAMES_MAX; at++) {
		if (t->o->format == TAKE_RKE_ZIP) {
			clock_format_utc(at * CLOCK_NS, time);
			(void)snprintf(t->name, sizeof(t->name), "%s_etcd",
			               time);
		} else {
			name_make(t->name, at, t->o->node,
			          t->image.sum.revision);
		}
		if (!is_taken(t))
			return;
	}
}

/* A zip needs its name now, because the paths inside it contain the name. A
 * generated archive name contains the revision, so it is chosen after the
 * download. */
static int choose_name(struct take_run *t, struct err *e)
{
	if (t->o->name != NULL) {
		if (name_check(t->o->name, t->name, e) < 0)
			return -1;
	} else if (t->o->format == TAKE_RKE_ZIP) {
		make_name(t);
	} else {
		return 0;
	}
	if (is_taken(t))
		return err_set(e, ERR_REFUSED, "'%s/%s%s' already exists",
		               t->o->dir, t->name, suffix(t));
	return 0;
}

/* A partial list would be misleading, so a longer one is not recorded. */
static void record_recipients(struct take_run *t)
{
	char key[AGE_KEY_TEXT];

	if (t->to.count > MANIFEST_RECIPIENTS)
		return;
	for (size_t i = 0; i < t->to.count; i++) {
		age_key_format(t->to.list[i], key);
		manifest_add_recipient(t->m, key);
	}
}

static int read_signer(struct take_run *t, struct err *e)
{
	if (t->o->signing_key_file == NULL || t->to.count == 0)
		return 0;
	if (age_signer_read(&t->signer, t->o->signing_key_file, e) < 0)
		return -1;
	t->to.signer = &t->signer;
	manifest_set(t->m, &t->m->signer, SHOWN_SIGNER(t->signer.public));
	return 0;
}

static int open_file(struct take_run *t, struct err *e)
{
	char temporary[64];

	if (t->o->recipients != NULL && t->o->recipients[0] != '\0' &&
	    age_key_add_all(&t->to, t->o->recipients, e) < 0)
		return -1;
	record_recipients(t);
	(void)snprintf(temporary, sizeof(temporary), "lifeboat-%ld",
	               (long)getpid());
	if (read_signer(t, e) < 0 ||
	    atomic_file_open(&t->stage, t->o->dir, temporary, 0600, e) < 0 ||
	    choose_name(t, e) < 0)
		return -1;
	if (t->o->format == TAKE_RKE_ZIP)
		return rkezip_out_new(&t->sink, &t->stage, t->name, e);
	if (archive_out_new(&t->sink, &t->stage, t->o->level,
	                    t->o->one_thread ? 0 : 1, e) < 0)
		return -1;
	return t->to.count == 0 ? 0
	                        : snapshot_writer_encrypt(t->sink, &t->to, e);
}

static int add_part(struct take_run *t, enum tar_entry_role role,
                    const struct buf *text, struct err *e)
{
	unsigned char sha256[DIGEST_LEN];

	if (digest_of(text->data, text->len, sha256, e) < 0 ||
	    snapshot_writer_whole(t->sink, role, t->started, text->data,
	                          text->len, e) < 0)
		return -1;
	manifest_add_part(t->m, tar_entry_name(role), text->len, sha256);
	return 0;
}

static int add_file(struct take_run *t, enum tar_entry_role role,
                    const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	if (path == NULL || !snapshot_writer_takes(t->sink, role))
		return 0;
	if (file_read(path, &text, e) < 0)
		return -1;
	return add_part(t, role, &text, e);
}

static int finish_file(struct take_run *t, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	if (manifest_print(t->m, &text, e) < 0 ||
	    snapshot_writer_finish(t->sink, text.data, text.len, e) < 0 ||
	    atomic_file_sync(&t->stage, e) < 0)
		return -1;
	return snapshot_writer_readback(t->sink, e);
}

static void set_times(struct take_run *t, int64_t begun_ms)
{
	char text[CLOCK_TEXT];

	clock_format_utc(t->started * CLOCK_NS, text);
	manifest_set(t->m, &t->m->started, text);
	clock_format_utc(clock_wall_ns(), text);
	manifest_set(t->m, &t->m->finished, text);
	t->m->duration_ms = (uint64_t)(clock_monotonic_ms() - begun_ms);
}

/* Save the rows for a deferred consistency check at etcd's next compaction. A
 * failure is only a warning, so that the snapshot is not lost. */
static void keep_rows(struct take_run *t, struct take_result *out)
{
	const struct consistency_pending p = {
		.cluster_id = t->m->cluster_id, .revision = t->m->revision,
		.compaction = t->m->hash_compact_revision, .taken = t->started,
	};
	struct err why = ERR_INIT;

	if (t->m->verdict != VERDICT_UNPROVEN || t->o->without_leader ||
	    !etcd_compaction_is_cached(t->status.version))
		return;
	out->pending = consistency_pending_write(t->o->dir, out->file, &p,
	                                         &t->image.rows, &why) == 0;
	if (!out->pending)
		manifest_warn(t->m, "cannot prepare the deferred consistency "
		              "check: %s",
		              ERR_TEXT(&why));
}

/* Returns 1 if the snapshot should be taken from another member instead. */
static int run(struct take_run *t, struct take_result *out, struct err *e)
{
	const struct take_options *o = t->o;
	int64_t begun_ms = clock_monotonic_ms();

	t->client = etcd_client_new(&o->etcd, e);
	if (t->client == NULL || take_discover(t, e) < 0 ||
	    take_space_check(t, e) < 0 || open_file(t, e) < 0 ||
	    take_stream(t, e) < 0 || take_verify(t, e) < 0)
		return -1;
	if (t->outvoted == 0 && take_verify_is_outvoted(t))
		return 1;
	if (o->stamp != NULL &&
	    o->stamp(o->history_arg, &(struct take_facts){
	             &t->image.rows, t->confirmed_revision }, t->m, e) < 0)
		return -1;
	if (t->name[0] == '\0')
		make_name(t);
	manifest_set(t->m, &t->m->name, t->name);
	(void)snprintf(out->file, sizeof(out->file), "%s%s", t->m->name,
	               suffix(t));
	keep_rows(t, out);
	if (add_file(t, TAR_ENTRY_CONFIG, o->config_file, e) < 0 ||
	    add_file(t, TAR_ENTRY_STATE, o->state_file, e) < 0)
		return -1;
	if (o->node_files != NULL && o->node_files->len > 0 &&
	    add_part(t, TAR_ENTRY_NODE_FILES, o->node_files, e) < 0)
		return -1;
	set_times(t, begun_ms);
	if (finish_file(t, e) < 0)
		return -1;
	out->file_bytes = t->stage.size;
	return atomic_file_publish_as(&t->stage, out->file, e);
}

/* Take a snapshot, avoiding `*member`, and set `*member` to the member used. */
static int attempt(const struct take_options *o, uint64_t *member,
                   struct take_result *out, struct err *e)
{
	struct take_run t = {
		.o = o, .m = &out->manifest, .stage = ATOMIC_FILE_INIT,
		.image = DB_CHECK_INIT, .digest = DIGEST_INIT,
		.members = ETCD_CLUSTER_INIT, .outvoted = *member,
		.started = clock_wall_ns() / CLOCK_NS,
	};
	int rc = run(&t, out, e);

	*member = t.status.member_id;
	out->db_bytes = t.status.db_size;
	out->needed_bytes = t.needed_bytes;
	/* This run wrote the rows, for a snapshot that does not exist. */
	if (rc < 0 && out->pending)
		consistency_pending_remove(o->dir, out->file);
	snapshot_writer_free(t.sink);
	age_key_clear(&t.to);
	age_signer_clear(&t.signer);
	atomic_file_close(&t.stage);
	db_check_close(&t.image);
	digest_clear(&t.digest);
	etcd_cluster_clear(&t.members);
	etcd_client_free(t.client);
	return rc;
}

int take_snapshot(const struct take_options *o, struct take_result *out,
                  struct err *e)
{
	size_t callers_warnings = out->manifest.warning_count;
	struct manifest discarded, *m = &out->manifest;
	uint64_t member = 0;
	int rc = attempt(o, &member, out, e);

	if (rc <= 0)
		return rc;
	discarded = out->manifest;
	out->manifest = (struct manifest)MANIFEST_INIT;
	for (size_t i = 0; i < callers_warnings; i++)
		manifest_warn(&out->manifest, "%s", discarded.warnings[i]);
	manifest_set(m, &m->files_node, discarded.files_node);
	manifest_set(m, &m->files_address, discarded.files_address);
	manifest_set(m, &m->files_missing, discarded.files_missing);
	manifest_clear(&discarded);
	return attempt(o, &member, out, e);
}

void take_clear(struct take_result *r)
{
	manifest_clear(&r->manifest);
}
