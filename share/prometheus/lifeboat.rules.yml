# Prometheus alerts for the Lifeboat daemon. The scrape job must be named
# "lifeboat". The daemon exports the maximum snapshot age that its schedule
# allows, so no threshold here depends on the schedule.
#
# The expressions use the legacy names of renamed metrics. These work with every
# version of the daemon, and keep the alert label "place" for routes and
# silences. The comment in each alert is copied to docs/reference/metrics.md.
groups:
  - name: lifeboat
    rules:
      - alert: LifeboatDown
        # Prometheus cannot scrape the daemon.
        expr: up{job="lifeboat"} == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The Lifeboat daemon on {{ $labels.instance }} is unreachable"
          description: "Backups may have stopped. Run `systemctl status lifeboat-snapshotd` on the host."

      - alert: LifeboatAbsent
        # The job `lifeboat` has no targets.
        expr: absent(up{job="lifeboat"})
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: "No Lifeboat daemon is being monitored"
          description: "Add the daemons to the scrape job `lifeboat`."

      - alert: LifeboatUnhealthy
        # The health check fails, for any reason.
        expr: lifeboat_healthy == 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "The backups of {{ $labels.instance }} fail the health check"
          description: "A recovery might be impossible or incomplete. Run `lifeboat status` on the host to see the reason."

      - alert: LifeboatSnapshotTooOld
        # The last verified snapshot is older than the schedule allows.
        expr: lifeboat_snapshot_last_verified_age_seconds > lifeboat_snapshot_max_age_seconds
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The last verified etcd snapshot on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "Run `lifeboat snapshot save` on the host to see the error."

      - alert: LifeboatSnapshotNone
        # There is no verified snapshot after the startup grace period.
        expr: lifeboat_healthy == 0 unless lifeboat_snapshot_last_verified_timestamp_seconds
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "There is no verified etcd snapshot on {{ $labels.instance }}"
          description: "Check the daemon's log, or run `lifeboat snapshot save` on the host to see the error."

      - alert: LifeboatClockMoved
        # The last verified snapshot is dated over 5 minutes in the future.
        expr: lifeboat_snapshot_last_verified_timestamp_seconds > time() + 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last verified snapshot on {{ $labels.instance }} is dated in the future"
          description: "Check the host's clock. Snapshots continue, but their timestamps are unreliable."

      - alert: LifeboatSnapshotDiverged
        # A diverged snapshot is stored, or was taken in the last hour.
        expr: increase(lifeboat_snapshots_total{result="diverged"}[1h]) > 0 or lifeboat_archives{verdict="diverged"} > 0
        labels:
          severity: critical
        annotations:
          summary: "A snapshot on {{ $labels.instance }} differs from the data of the etcd members"
          description: "The members have different hashes at the same revision. Investigate before you restore or compact etcd."

      - alert: LifeboatMemberDiverged
        # A member differed in the last consistency check.
        expr: lifeboat_members_diverged > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} etcd members differ from the last snapshot on {{ $labels.instance }}"
          description: "`lifeboat snapshot list` names the diverged members. Replace them, then take a snapshot."

      - alert: LifeboatSnapshotDamaged
        # The snapshot directory contains a damaged snapshot.
        expr: lifeboat_archives{verdict="damaged"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} snapshots on {{ $labels.instance }} are damaged"
          description: "`lifeboat snapshot list` names the damaged snapshots. Check the disk for errors."

      - alert: LifeboatSnapshotFailing
        # At least three consecutive snapshot attempts failed.
        expr: lifeboat_snapshot_failures_in_row >= 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} consecutive snapshot attempts failed on {{ $labels.instance }}"
          description: "See the daemon's log for the errors, and `lifeboat_snapshot_failures_total` for their causes."

      - alert: LifeboatSnapshotRefused
        # Snapshots fail with an error that needs an operator.
        expr: lifeboat_snapshot_refused == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Snapshots are refused on {{ $labels.instance }}"
          description: "The error will not clear by itself. Run `lifeboat status` on the host to see it."

      - alert: LifeboatDataLost
        # etcd restarted empty.
        expr: lifeboat_data_lost == 1
        labels:
          severity: critical
        annotations:
          summary: "etcd on {{ $labels.instance }} has lost its data and restarted empty"
          description: "Other members or the backups may have the data. Follow `lifeboat doctor`, or confirm an intended reset with `lifeboat snapshot save --accept-reset`."

      - alert: LifeboatDatabaseNearlyFull
        # etcd's database has reached 80% of its quota.
        expr: >-
          (lifeboat_database_size_bytes / lifeboat_database_quota_bytes >= 0.8)
          + ignoring(part) group_left(part) 0 * lifeboat_database_largest_part_bytes
          or ignoring(part)
          lifeboat_database_size_bytes / lifeboat_database_quota_bytes >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The etcd database on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its quota{{ with $labels.part }}; largest part in a local snapshot: {{ . }}{{ end }}"
          description: "etcd rejects writes at its quota. Run `lifeboat defrag --dry-run` on the host to see what fills the database, and `lifeboat defrag` to free space."

      - alert: LifeboatDatabaseFull
        # etcd has a NOSPACE alarm.
        expr: lifeboat_database_nospace == 1
        labels:
          severity: critical
        annotations:
          summary: "etcd on {{ $labels.instance }} has reached its quota and rejects writes"
          description: "Run `lifeboat defrag` on one etcd host."

      - alert: LifeboatOtherCluster
        # The number of snapshots from other clusters rose in the last day.
        expr: delta(lifeboat_archives_of_other_clusters[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} now backs up a different or restored cluster"
          description: "This is expected after a restore. Otherwise, check the endpoints: one leads to the wrong cluster, and yours is not being backed up."

      - alert: LifeboatPlaceTooOld
        # The newest copy in a destination exceeds the maximum age by 15 minutes.
        expr: time() - lifeboat_place_last_verified_timestamp_seconds > ignoring(place) group_left() (lifeboat_snapshot_max_age_seconds + 900)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The newest snapshot from {{ $labels.instance }} in destination {{ $labels.place }} is {{ $value | humanizeDuration }} old"
          description: "Look for `copy-failed` events in the daemon's log."

      - alert: LifeboatDestinationUnusable
        # A destination can restore nothing.
        expr: lifeboat_destination_recoverable == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Destination {{ $labels.destination }} of {{ $labels.instance }} can restore nothing"
          description: "Run `lifeboat status` on the host to see why the daemon cannot repair it."

      - alert: LifeboatDestinationLagging
        # A restore from a destination would lack more changes than its upload interval or the schedule allows.
        expr: lifeboat_destination_lag_seconds > lifeboat_destination_max_lag_seconds
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A restore from destination {{ $labels.destination }} of {{ $labels.instance }} would lack {{ $value | humanizeDuration }} of changes"
          description: "These changes would be lost with the nodes. Run `lifeboat status` on the host to see the error."

      - alert: LifeboatDestinationUnhealthy
        # A destination fails the health check for another reason, for example because it is unreadable.
        expr: >-
          lifeboat_destination_healthy == 0
          unless lifeboat_destination_recoverable == 0
          unless lifeboat_destination_lag_seconds > lifeboat_destination_max_lag_seconds
          unless lifeboat_destination_drill_ok == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Destination {{ $labels.destination }} of {{ $labels.instance }} fails the health check"
          description: "Run `lifeboat status` on the host to see the reason."

      - alert: LifeboatDestinationShared
        # A destination also has the backups of another cluster.
        expr: lifeboat_destination_other_cluster == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Destination {{ $labels.destination }} of {{ $labels.instance }} also has the backups of another cluster"
          description: "`latest` is ambiguous there. Move this cluster to a new, empty prefix."

      - alert: LifeboatUnknownWriter
        # A destination has files that no known signer has signed.
        expr: lifeboat_destination_unsigned_files > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Destination {{ $labels.destination }} of {{ $labels.instance }} has files from an unknown writer"
          description: "`lifeboat status` names the newest. Unless a node lacks the signing key, replace the destination's credentials."

      - alert: LifeboatRecipientsDiffer
        # The newest snapshots of two nodes in a destination have different recipients.
        expr: lifeboat_destination_recipients_differ == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The nodes encrypt their backups in destination {{ $labels.destination }} to different recipients"
          description: "`lifeboat status` names the nodes. Set the same `recipients` on all of them."

      - alert: LifeboatDestinationDrillFailed
        # The last drill of a destination failed.
        expr: lifeboat_destination_drill_ok == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The last drill of destination {{ $labels.destination }} failed"
          description: "`lifeboat status` shows the error. Fix it, and run `lifeboat snapshot drill` again on the machine with the key."

      - alert: LifeboatDestinationDrillTooOld
        # A destination last passed a drill more than 8 days ago.
        expr: time() - lifeboat_destination_drill_passed_timestamp_seconds > 8 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Destination {{ $labels.destination }} last passed a drill {{ $value | humanizeDuration }} ago"
          description: "Check the drill's timer on the machine with the key."

      - alert: LifeboatDestinationNeverDrilled
        # A destination has backups, but no receipt of a drill.
        expr: lifeboat_destination_recoverable == 1 unless lifeboat_destination_drill_ok
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "Destination {{ $labels.destination }} has no record of a drill"
          description: "Run `lifeboat snapshot drill` for it on the machine with the key. The drill needs write access to leave its receipt."

      - alert: LifeboatDrillFailed
        # The last restore drill failed.
        expr: lifeboat_drill_ok == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The restore drill failed on {{ $labels.instance }}"
          description: "Run `lifeboat snapshot drill` on the host to see the error."

      - alert: LifeboatChangesNotKept
        # The change log is more than a minute behind etcd.
        expr: lifeboat_changes_at_risk_seconds > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The change log on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind etcd"
          description: "Recent writes are protected only by snapshots. Run `lifeboat status` on the host to see the error."

      - alert: LifeboatChangesNotCopied
        # The change log in a destination is more than 15 minutes behind etcd.
        expr: lifeboat_place_changes_at_risk_seconds > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The change log from {{ $labels.instance }} in destination {{ $labels.place }} is {{ $value | humanizeDuration }} behind etcd"
          description: "Recent writes would be lost with the host. Run `lifeboat status` on it to see the error."

      - alert: LifeboatChangesWrong
        # Replaying the change log did not reproduce the last snapshot.
        expr: lifeboat_changes_proof_ok == 0
        labels:
          severity: warning
        annotations:
          summary: "The change log on {{ $labels.instance }} failed verification"
          description: "To restore a point in time before the last snapshot, use another host's change log. `lifeboat snapshot verify` shows the affected range."

      - alert: LifeboatFolderLow
        # Free space is below 10%, or below 1.25 times the reserve plus three snapshots.
        expr: >-
          lifeboat_folder_free_bytes < 0.1 * lifeboat_folder_size_bytes
          or
          lifeboat_folder_free_bytes < 3 * lifeboat_snapshot_last_verified_size_bytes
          or
          lifeboat_folder_free_bytes < 1.25 * lifeboat_directory_reserve_bytes
          + 3 * lifeboat_snapshot_last_verified_size_bytes
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Only {{ $value | humanize1024 }}B are free for snapshots on {{ $labels.instance }}"
          description: "Free up disk space or shorten the retention. Snapshots are refused when they would not fit."

      - alert: LifeboatCertificateExpiring
        # A certificate of the node has expired, or expires within 30 days.
        expr: lifeboat_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A certificate on {{ $labels.instance }} has expired, or expires within 30 days"
          description: "Run `lifeboat status` on the host to see which one. `lifeboat cert rotate` renews the control plane's certificates."
