/* manifest_print.c - serialise a manifest as JSON. */
#include "backup/archive/manifest_print.h"

#include "util/formats/jsonout.h"

static void print_texts(struct jsonout *o, const char *key, char *const *texts,
                        size_t count)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < count; i++)
		jsonout_str(o, NULL, texts[i]);
	jsonout_end(o);
}

static void print_head(struct jsonout *o, const struct manifest *m)
{
	jsonout_u64(o, "schema", MANIFEST_SCHEMA);
	jsonout_str(o, "name", m->name);
	jsonout_str(o, "verdict", verdict_word(m->verdict));
	jsonout_str(o, "trigger", manifest_triggers[m->trigger]);
	if (m->is_extra)
		jsonout_bool(o, "extra", true);
	jsonout_str(o, "lifeboat", m->lifeboat);
	jsonout_str(o, "host", m->host);
	jsonout_str(o, "node", m->node);
	jsonout_str(o, "started", m->started);
	jsonout_str(o, "finished", m->finished);
	jsonout_u64(o, "durationMs", m->duration_ms);
	if (m->signer != NULL)
		jsonout_str(o, "signer", m->signer);
	if (m->recipient_count > 0)
		print_texts(o, "recipients", m->recipients, m->recipient_count);
}

static void print_etcd(struct jsonout *o, const struct manifest *m)
{
	jsonout_object(o, "etcd");
	jsonout_hex(o, "clusterId", m->cluster_id);
	jsonout_hex(o, "memberId", m->member_id);
	jsonout_str(o, "memberName", m->member_name);
	jsonout_str(o, "serverVersion", m->server_version);
	jsonout_str(o, "clusterVersion", m->cluster_version);
	jsonout_str(o, "storageVersion", m->storage_version);
	print_texts(o, "endpoints", m->endpoints, m->endpoint_count);
	jsonout_end(o);
}

static void print_timeline(struct jsonout *o, const struct manifest *m)
{
	if (!timeline_is_set(m->timeline))
		return;
	jsonout_object(o, "timeline");
	jsonout_str(o, "id", SHOWN_TIMELINE(m->timeline));
	jsonout_str(o, "origin", timeline_origin_word(m->origin));
	if (m->timeline_differs != 0)
		jsonout_u64(o, "differs", m->timeline_differs);
	if (m->kube_uid_crc != 0)
		jsonout_u64(o, "kubeUidCrc", m->kube_uid_crc);
	jsonout_u64(o, "revisionCrc", m->revision_crc);
	jsonout_end(o);
}

static void print_database(struct jsonout *o, const struct manifest *m)
{
	jsonout_object(o, "database");
	jsonout_u64(o, "revision", m->revision);
	jsonout_i64(o, "compactRevision", m->compact_revision);
	jsonout_u64(o, "raftIndex", m->raft_index);
	jsonout_u64(o, "raftTerm", m->raft_term);
	jsonout_u64(o, "totalKeys", m->total_keys);
	jsonout_u64(o, "liveKeys", m->live_keys);
	jsonout_u64(o, "imageSize", m->image_size);
	jsonout_fmt(o, "statusHash", "%08x", m->status_hash);
	jsonout_list(o, "buckets");
	for (size_t i = 0; i < m->bucket_count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "name", m->buckets[i].name);
		jsonout_u64(o, "keys", m->buckets[i].keys);
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_end(o);
}

static void print_members(struct jsonout *o, const struct manifest *m)
{
	jsonout_object(o, "hashKv");
	jsonout_u64(o, "revision", m->hash_revision);
	jsonout_i64(o, "compactRevision", m->hash_compact_revision);
	jsonout_u64(o, "hash", m->hash);
	jsonout_end(o);
	jsonout_list(o, "members");
	for (size_t i = 0; i < m->member_count; i++) {
		const struct manifest_member *p = &m->members[i];

		jsonout_object(o, NULL);
		jsonout_hex(o, "id", p->id);
		jsonout_str(o, "name", p->name);
		jsonout_str(o, "endpoint", p->endpoint);
		jsonout_str(o, "result", manifest_matches[p->result]);
		jsonout_u64(o, "hash", p->hash);
		jsonout_i64(o, "compactRevision", p->compact_revision);
		jsonout_str(o, "reason", p->reason);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void print_checks(struct jsonout *o, const struct manifest *m)
{
	char hex[DIGEST_HEX + 1];

	if (m->files_node != NULL) {
		jsonout_object(o, "nodeFiles");
		jsonout_str(o, "node", m->files_node);
		jsonout_str(o, "address", m->files_address);
		jsonout_str(o, "missing", m->files_missing);
		jsonout_end(o);
	}
	jsonout_list(o, "parts");
	for (size_t i = 0; i < m->part_count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "name", m->parts[i].name);
		jsonout_u64(o, "size", m->parts[i].size);
		digest_hex(m->parts[i].sha256, DIGEST_LEN, hex);
		jsonout_str(o, "sha256", hex);
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_list(o, "checks");
	for (size_t i = 0; i < m->check_count; i++) {
		jsonout_object(o, NULL);
		jsonout_str(o, "name", m->checks[i].name);
		jsonout_str(o, "result", manifest_results[m->checks[i].result]);
		jsonout_str(o, "note", m->checks[i].note);
		jsonout_end(o);
	}
	jsonout_end(o);
	print_texts(o, "warnings", m->warnings, m->warning_count);
}

int manifest_print(const struct manifest *m, struct buf *b, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(b, 1);

	if (m->failed)
		return err_set(e, ERR_SYS, "cannot build the manifest: too "
		               "many entries, or out of memory");
	jsonout_object(&o, NULL);
	print_head(&o, m);
	print_etcd(&o, m);
	print_timeline(&o, m);
	if (m->fork.start != 0)
		timeline_fork_print(&m->fork, &o, "fork");
	print_database(&o, m);
	print_members(&o, m);
	print_checks(&o, m);
	if (m->rescue_json != NULL)
		jsonout_raw(&o, "rescue", m->rescue_json);
	jsonout_end(&o);
	return buf_check(b, e);
}
