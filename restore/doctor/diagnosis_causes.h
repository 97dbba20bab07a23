/* diagnosis_causes.h - everything that `doctor` can find. */
#pragma once

/* From the least to the most severe. */
enum diagnosis_severity {
	DIAGNOSIS_NOTE,                 /* etcd works in spite of it */
	DIAGNOSIS_PROBLEM,
	DIAGNOSIS_DAMAGE,               /* a member's data is lost or wrong */
};

/* Columns: cause, its code in JSON, its severity, and its effect on etcd. */
#define DIAGNOSIS_CAUSES(X) \
	X(DB_DAMAGED, "database-damaged", DAMAGE, \
	  "etcd crashes when it reads that page, usually at startup") \
	X(DB_ZEROED, "database-zeroed-value", DAMAGE, \
	  "etcd starts and serves wrong data") \
	X(DB_STALE, "database-stale-page", DAMAGE, \
	  "etcd starts and serves wrong data") \
	X(DB_TRUNCATED, "database-truncated", DAMAGE, \
	  "etcd crashes at startup") \
	X(DB_INVALID, "database-invalid", DAMAGE, \
	  "etcd does not start (\"invalid database\")") \
	X(DB_BEHIND, "database-behind", DAMAGE, \
	  "etcd does not start (\"failed to find database snapshot file\")") \
	X(DB_RESTORED, "restored-data-lost", DAMAGE, \
	  "do not start etcd: it would run without the restored data") \
	X(UNRECOVERABLE, "unrecoverable", DAMAGE, \
	  "etcd does not start, or starts without its data") \
	X(DB_SPARSE, "database-unconfirmed-zeros", NOTE, \
	  "etcd starts, and serves the value with those zeros") \
	X(DB_META, "database-meta-page", NOTE, \
	  "etcd uses the other meta page, and replays the WAL") \
	X(DB_SHORT, "database-free-pages-cut", NOTE, "etcd starts normally") \
	X(DB_REBUILT, "database-rebuilt", NOTE, \
	  "etcd recreates it from the WAL or from a received snapshot") \
	X(WAL_TORN, "wal-torn", NOTE, \
	  "etcd discards that unacknowledged record, and starts") \
	X(WAL_CHECKSUM, "wal-checksum", DAMAGE, \
	  "etcd does not start (\"crc mismatch\")") \
	X(WAL_GAP, "wal-gap", DAMAGE, \
	  "do not start etcd: it may discard all later entries") \
	X(WAL_SEGMENT, "wal-segment-missing", DAMAGE, "etcd does not start") \
	X(WAL_BEHIND, "wal-behind", DAMAGE, \
	  "etcd may start, but then it crashes or its writes time out") \
	X(WAL_OLD, "wal-rolled-back", DAMAGE, \
	  "etcd crashes when the leader contacts it") \
	X(NO_VOTERS, "no-voters", DAMAGE, \
	  "etcd crashes (\"removed all voters\"), or has no leader") \
	X(WRITES_HANG, "writes-time-out", DAMAGE, \
	  "etcd serves reads, but discards writes, which time out") \
	X(SNAP_LOST, "raft-snapshot-lost", DAMAGE, "etcd does not start") \
	X(SNAP_UNUSED, "raft-snapshot-unneeded", NOTE, \
	  "etcd replays the WAL from an earlier entry") \
	X(NO_DATA, "data-missing", DAMAGE, \
	  "etcd fails to join its cluster, or starts a new, empty one") \
	X(READ_ERROR, "read-error", DAMAGE, \
	  "the disk is failing, and etcd crashes when it reads that block") \
	X(DISK_FULL, "disk-full", PROBLEM, \
	  "etcd exits when it needs space (\"no space left on device\")") \
	X(ADDRESS, "address-missing", PROBLEM, \
	  "etcd does not start (\"cannot assign requested address\")") \
	X(OWNER, "wrong-owner", PROBLEM, \
	  "etcd does not start as that user (\"permission denied\")") \
	X(DOWNGRADE, "data-too-new", PROBLEM, \
	  "etcd does not start, because it cannot be downgraded") \
	X(LEFTOVER, "defrag-leftover", NOTE, \
	  "it takes up disk space, and etcd does not use it") \
	X(CERTIFICATE, "certificate-expired", PROBLEM, \
	  "TLS connections that use it fail") \
	X(CA_EXPIRED, "ca-expired", PROBLEM, \
	  "TLS connections that use it fail") \
	X(EXPIRING, "certificate-expiring", NOTE, "") \
	X(REJECTED, "certificate-rejected", PROBLEM, "") \
	X(HOST, "host-unreachable", PROBLEM, "") \
	X(NO_HOST, "host-not-named", NOTE, "") \
	X(EMPTY, "host-empty", PROBLEM, "") \
	X(FILES, "node-files-missing", PROBLEM, "") \
	X(CHANGED, "node-files-changed", NOTE, "") \
	X(UPGRADED, "node-upgraded", NOTE, "") /* subject: the backup */ \
	X(SERVICE, "service-stopped", PROBLEM, "") /* subject: the unit */ \
	X(COMPONENT, "component-down", PROBLEM, "") \
	X(HIDDEN, "manifest-hidden", PROBLEM, "") \
	X(CANNOT_RESTART, "node-cannot-restart", NOTE, \
	  "the node may fail after a restart, so a restore is refused") \
	X(CANNOT_START, "node-cannot-start", PROBLEM, "") \
	X(API, "api-not-ready", PROBLEM, "") \
	X(NO_READYZ, "api-not-checked", NOTE, "") \
	X(NO_VERSION, "version-not-checked", NOTE, "") \
	X(SKEW, "kubelet-too-new", NOTE, "Kubernetes does not support this; " \
	  "downgrade the package, or upgrade the control plane") \
	X(ENDPOINT, "endpoint-down", PROBLEM, "") \
	X(CLOCK, "certificate-not-yet-valid", PROBLEM, \
	  "TLS connections fail on hosts whose clock is behind") \
	X(NO_ESTIMATE, "rescue-not-computed", NOTE, "") \
	X(NO_PROBE, "writes-not-checked", NOTE, "") \
	X(UNCHECKED, "not-checked", PROBLEM, "") \
	X(IN_USE, "running", PROBLEM, "") \
	X(DOWN, "member-down", PROBLEM, "") \
	X(REMOVED, "member-removed", PROBLEM, \
	  "etcd cannot rejoin with these files (\"permanently removed\")") \
	X(UNSTARTED, "member-never-started", PROBLEM, \
	  "it counts towards quorum, like a member that is down") \
	X(COPY, "directory-copy", NOTE, "") \
	X(AHEAD, "directory-ahead", PROBLEM, \
	  "starting the other members would lose acknowledged writes") \
	X(NO_LEADER, "no-leader", PROBLEM, "") \
	X(PEER_ONLY, "member-not-checked", NOTE, "") \
	X(NO_QUORUM, "quorum-lost", PROBLEM, "etcd rejects reads and writes") \
	X(SPLIT, "split-brain", DAMAGE, \
	  "clients see different data, depending on the member") \
	X(DATA_LOST, "restarted-empty", DAMAGE, \
	  "etcd runs without your data") \
	X(DIVERGED, "diverged", DAMAGE, \
	  "clients see different data, depending on the member") \
	X(CORRUPT, "corrupt-alarm", PROBLEM, "etcd rejects writes") \
	X(NOSPACE, "nospace-alarm", PROBLEM, \
	  "etcd rejects writes, but has lost no data") \
	X(LEARNER_FULL, "learner-full", PROBLEM, \
	  "it raises the NOSPACE alarm, and cannot be defragmented") \
	X(NEARLY_FULL, "nearly-full", NOTE, \
	  "etcd rejects writes once it reaches the quota")

enum diagnosis_cause {
#define X(cause, code, severity, effect) CAUSE_##cause,
	DIAGNOSIS_CAUSES(X)
#undef X
	CAUSE_COUNT
};
