/* metrics_table.h - the name, type and help text of every metric.
 *
 *	METRIC(id, type, name, labels, legacy name or "", help)
 *
 * metrics.c includes this file twice, with different definitions of METRIC.
 * scripts/reference-metrics generates docs/reference/metrics.md from it, with
 * a section for each heading below. */

/* ---- Process ---- */

METRIC(BUILD_INFO, gauge, "lifeboat_build_info", "version commit", "",
       "Always 1; the labels are the version and the git commit of Lifeboat.")
METRIC(NODE_INFO, gauge, "lifeboat_node_info", "node dir", "",
       "Always 1; the labels are the node name and the snapshot directory.")
METRIC(CLUSTER_INFO, gauge, "lifeboat_cluster_info", "name", "",
       "Always 1; the label is cluster_name, or else etcd's cluster ID; absent "
       "until one is known.")
METRIC(START_TIME, gauge, "process_start_time_seconds", "", "",
       "Start time of the daemon, in Unix seconds.")
METRIC(HEALTHY, gauge, "lifeboat_healthy", "", "",
       "1 if /healthz returns status 200, otherwise 0.")
METRIC(PING_FAILURES, gauge, "lifeboat_ping_failures_consecutive", "", "",
       "Undelivered pings since the last delivered one; absent without a ping "
       "URL.")
METRIC(CERTIFICATE_EXPIRY, gauge,
       "lifeboat_certificate_expiry_timestamp_seconds", "", "",
       "Time at which the first of this node's certificates expires; absent "
       "if none is known.")

/* ---- Snapshots ---- */

METRIC(MAX_AGE, gauge, "lifeboat_snapshot_max_age_seconds", "", "",
       "Maximum age of the last verified snapshot that the schedule allows.")
METRIC(NEXT_RUN, gauge, "lifeboat_snapshot_next_run_timestamp_seconds", "", "",
       "Time of the next scheduled snapshot.")
METRIC(VERIFIED_TIME, gauge,
       "lifeboat_snapshot_last_verified_timestamp_seconds", "", "",
       "Time of the last verified snapshot; absent if there is none.")
METRIC(VERIFIED_AGE, gauge, "lifeboat_snapshot_last_verified_age_seconds", "",
       "",
       "Age of the last verified snapshot, by the monotonic clock if this "
       "process took it.")
METRIC(VERIFIED_REVISION, gauge, "lifeboat_snapshot_last_verified_revision", "",
       "",
       "etcd revision of the last verified snapshot.")
METRIC(VERIFIED_SIZE, gauge, "lifeboat_snapshot_last_verified_size_bytes", "",
       "",
       "File size of the last verified snapshot.")
METRIC(LAST_DURATION, gauge, "lifeboat_snapshot_last_duration_seconds", "", "",
       "Duration of the last snapshot attempt.")
METRIC(DURATION, histogram, "lifeboat_snapshot_duration_seconds", "le", "",
       "Duration of snapshot attempts.")
METRIC(SNAPSHOTS, counter, "lifeboat_snapshots_total", "result", "",
       "Snapshot attempts, by result.")
METRIC(FAILURES, counter, "lifeboat_snapshot_failures_total", "cause", "",
       "Failed snapshot attempts, by cause.")
METRIC(CONSECUTIVE_FAILURES, gauge, "lifeboat_snapshot_failures_consecutive",
       "", "lifeboat_snapshot_failures_in_row",
       "Failed snapshot attempts since the last success.")
METRIC(REFUSED, gauge, "lifeboat_snapshot_refused", "", "",
       "1 if snapshots fail with an error that needs an operator, such as a "
       "full disk.")

/* ---- Consistency ---- */

METRIC(HASHKV_MISMATCHES, counter, "lifeboat_hashkv_mismatches_total", "", "",
       "Hash mismatches between etcd members and snapshots.")
METRIC(MEMBERS_DIVERGED, gauge, "lifeboat_members_diverged", "", "",
       "Members that differed in the last consistency check; absent until one "
       "has run.")
METRIC(DATA_LOST, gauge, "lifeboat_data_lost", "", "",
       "1 if etcd restarted empty, until it is restored or the reset is "
       "accepted.")

/* ---- etcd database ---- */

METRIC(DATABASE_SIZE, gauge, "lifeboat_database_size_bytes", "", "",
       "Size of the database of the fullest etcd member among the endpoints; "
       "absent if none responds.")
METRIC(DATABASE_QUOTA, gauge, "lifeboat_database_quota_bytes", "", "",
       "Backend quota of that member; absent if etcd does not report it.")
METRIC(DATABASE_NOSPACE, gauge, "lifeboat_database_nospace", "", "",
       "1 if etcd has a NOSPACE alarm and rejects writes, otherwise 0.")
METRIC(DATABASE_LARGEST, gauge, "lifeboat_database_largest_part_bytes", "part",
       "",
       "Size of the largest resource with its history, or of the unused pages, "
       "in a local snapshot; absent below 80% of the quota.")

/* ---- Snapshot directory ---- */

METRIC(ARCHIVES, gauge, "lifeboat_archives", "verdict", "",
       "Snapshots in the directory, by verdict.")
METRIC(ARCHIVES_SIZE, gauge, "lifeboat_archives_size_bytes", "verdict", "",
       "Total size of the snapshots in the directory, by verdict.")
METRIC(ARCHIVES_OTHER, gauge, "lifeboat_archives_of_other_clusters", "", "",
       "Snapshots from other clusters, or from before a restore.")
METRIC(ARCHIVES_WAITING, gauge, "lifeboat_archives_waiting", "", "",
       "Snapshots with a pending consistency check.")
METRIC(ARCHIVES_PRUNED, counter, "lifeboat_archives_pruned_total", "", "",
       "Snapshots deleted by the retention policy.")
METRIC(DIRECTORY_FREE, gauge, "lifeboat_directory_free_bytes", "",
       "lifeboat_folder_free_bytes",
       "Free space on the file system of the snapshot directory.")
METRIC(DIRECTORY_RESERVE, gauge, "lifeboat_directory_reserve_bytes", "", "",
       "Free space that backups leave on that file system.")
METRIC(DIRECTORY_SIZE, gauge, "lifeboat_directory_size_bytes", "",
       "lifeboat_folder_size_bytes",
       "Size of the file system of the snapshot directory.")

/* ---- Change log ---- */

METRIC(CHANGES_AT_RISK, gauge, "lifeboat_changes_at_risk_seconds", "", "",
       "How far the change log on disk may lag behind etcd.")
METRIC(CHANGES_REVISION, gauge, "lifeboat_changes_revision", "", "",
       "Last etcd revision in the change log on disk.")
METRIC(CHANGES_GAPS, counter, "lifeboat_changes_gaps_total", "",
       "lifeboat_changes_holes_total",
       "Gaps in the change log since the daemon started.")
METRIC(CHANGES_VERIFIED, gauge, "lifeboat_changes_verified", "",
       "lifeboat_changes_proof_ok",
       "1 if replaying the change log reproduced the last snapshot; absent "
       "until that was tested, which needs an unencrypted log.")
METRIC(PITR_FIRST, gauge, "lifeboat_pitr_first_timestamp_seconds", "",
       "lifeboat_moments_first_timestamp_seconds",
       "Earliest point in time that can be restored.")
METRIC(PITR_UNBROKEN, gauge, "lifeboat_pitr_unbroken_timestamp_seconds", "",
       "lifeboat_moments_unbroken_timestamp_seconds",
       "Start of the newest recovery window, which has no gaps.")

/* ---- Destinations ---- */

METRIC(DESTINATION_VERIFIED, gauge,
       "lifeboat_destination_last_verified_timestamp_seconds", "destination",
       "lifeboat_place_last_verified_timestamp_seconds",
       "Time of the newest verified snapshot in the destination; absent if "
       "there is none.")
METRIC(DESTINATION_COPIED, counter, "lifeboat_destination_copied_total",
       "destination", "lifeboat_place_copied_total",
       "Snapshots copied to the destination.")
METRIC(DESTINATION_REMOVED, counter, "lifeboat_destination_removed_total",
       "destination", "lifeboat_place_removed_total",
       "Snapshots deleted from the destination by its retention policy.")
METRIC(DESTINATION_FAILURES, gauge, "lifeboat_destination_failures_consecutive",
       "destination", "lifeboat_place_failures_in_row",
       "Failed attempts to copy snapshots since the last success.")
METRIC(DESTINATION_AT_RISK, gauge,
       "lifeboat_destination_changes_at_risk_seconds", "destination",
       "lifeboat_place_changes_at_risk_seconds",
       "How far the change log in the destination may lag behind etcd.")

/* ---- Recovery from destinations ---- */

METRIC(DESTINATION_HEALTHY, gauge, "lifeboat_destination_healthy",
       "destination", "",
       "1 if the destination can restore a recent state, 0 if it fails the "
       "health check; absent while neither is known.")
METRIC(DESTINATION_RECOVERABLE, gauge, "lifeboat_destination_recoverable",
       "destination", "",
       "1 if the destination can restore the cluster, 0 if it can restore "
       "nothing; absent while its contents are unknown.")
METRIC(DESTINATION_CHECKED, gauge,
       "lifeboat_destination_checked_timestamp_seconds", "destination", "",
       "Time at which the contents of the destination were last read.")
METRIC(DESTINATION_LAG, gauge, "lifeboat_destination_lag_seconds",
       "destination", "",
       "Period of changes that a restore from the destination alone may lack.")
METRIC(DESTINATION_MAX_LAG, gauge, "lifeboat_destination_max_lag_seconds",
       "destination", "",
       "Maximum lag that the upload interval allows, or without a change log, "
       "the schedule.")
METRIC(DESTINATION_WINDOW_START, gauge,
       "lifeboat_destination_window_start_timestamp_seconds", "destination", "",
       "Start of the destination's newest recovery window, which has no gaps.")
METRIC(DESTINATION_WINDOW_END, gauge,
       "lifeboat_destination_window_end_timestamp_seconds", "destination", "",
       "Time of the newest state that the destination can restore.")
METRIC(DESTINATION_REPAIRS, counter, "lifeboat_destination_repairs_total",
       "destination", "",
       "Missing or damaged files that were uploaded again.")
METRIC(DESTINATION_SHARED, gauge, "lifeboat_destination_other_cluster",
       "destination", "",
       "1 if the destination also has the backups of another cluster.")
METRIC(DESTINATION_UNSIGNED, gauge, "lifeboat_destination_unsigned_files",
       "destination", "",
       "Files that no known signer has signed, other than older backups.")
METRIC(DESTINATION_KEYS_DIFFER, gauge,
       "lifeboat_destination_recipients_differ", "destination", "",
       "1 if the nodes encrypt their snapshots to different recipients.")
METRIC(DESTINATION_DRILL_TIME, gauge,
       "lifeboat_destination_drill_passed_timestamp_seconds", "destination", "",
       "Time at which the destination's newest state last passed a drill.")
METRIC(DESTINATION_DRILL_OK, gauge, "lifeboat_destination_drill_ok",
       "destination", "",
       "1 if the last drill of the destination's newest state passed, 0 if "
       "it failed; absent without a receipt.")

/* ---- Restore drills ---- */

METRIC(DRILL_TIME, gauge, "lifeboat_drill_last_timestamp_seconds", "", "",
       "Time of the last restore drill.")
METRIC(DRILL_OK, gauge, "lifeboat_drill_ok", "", "",
       "1 if the last restore drill passed, otherwise 0.")
METRIC(DRILL_DURATION, gauge, "lifeboat_drill_duration_seconds", "", "",
       "Time that the last drill took to build a data directory and start "
       "etcd.")
