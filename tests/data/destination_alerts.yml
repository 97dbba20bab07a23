# promtool tests of the alerts for destinations; see tests/etcd/dashboard.bats.
# Each destination is named after its state.
rule_files: [../../share/prometheus/lifeboat.rules.yml]
evaluation_interval: 1h
tests:
- interval: 1h
  input_series:
  - {series: 'up{job="lifeboat"}', values: 1x200}
  - {series: 'lifeboat_destination_healthy{destination="good"}', values: 1x200}
  - {series: 'lifeboat_destination_recoverable{destination="good"}', values: 1x200}
  - {series: 'lifeboat_destination_lag_seconds{destination="good"}', values: 3x200}
  - {series: 'lifeboat_destination_max_lag_seconds{destination="good"}', values: 910x200}
  - {series: 'lifeboat_destination_drill_ok{destination="good"}', values: 1x200}
  - {series: 'lifeboat_destination_drill_passed_timestamp_seconds{destination="good"}', values: 0x200}
  - {series: 'lifeboat_destination_other_cluster{destination="good"}', values: 0x200}
  - {series: 'lifeboat_destination_recipients_differ{destination="good"}', values: 0x200}
  - {series: 'lifeboat_destination_healthy{destination="empty"}', values: 0x200}
  - {series: 'lifeboat_destination_recoverable{destination="empty"}', values: 0x200}
  - {series: 'lifeboat_destination_max_lag_seconds{destination="empty"}', values: 910x200}
  - {series: 'lifeboat_destination_healthy{destination="late"}', values: 0x200}
  - {series: 'lifeboat_destination_lag_seconds{destination="late"}', values: 911x200}
  - {series: 'lifeboat_destination_max_lag_seconds{destination="late"}', values: 910x200}
  - {series: 'lifeboat_destination_healthy{destination="hourly"}', values: 1x200}
  - {series: 'lifeboat_destination_lag_seconds{destination="hourly"}', values: 3600x200}
  - {series: 'lifeboat_destination_max_lag_seconds{destination="hourly"}', values: 4500x200}
  - {series: 'lifeboat_destination_healthy{destination="unreadable"}', values: 0x200}
  - {series: 'lifeboat_destination_other_cluster{destination="shared"}', values: 1x200}
  - {series: 'lifeboat_destination_recipients_differ{destination="keys"}', values: 1x200}
  - {series: 'lifeboat_destination_unsigned_files{destination="forged"}', values: 2x200}
  - {series: 'lifeboat_destination_healthy{destination="failed"}', values: 0x200}
  - {series: 'lifeboat_destination_recoverable{destination="failed"}', values: 1x200}
  - {series: 'lifeboat_destination_drill_ok{destination="failed"}', values: 0x200}
  - {series: 'lifeboat_destination_healthy{destination="new"}', values: 1x200}
  - {series: 'lifeboat_destination_recoverable{destination="new"}', values: 1x200}
  promql_expr_test:
  - expr: count by (alertname, destination) (ALERTS{alertstate="firing"})
    eval_time: 0m
    exp_samples: []
  - expr: count by (alertname, destination) (ALERTS{alertstate="firing"})
    eval_time: 1h
    exp_samples:
    - {labels: '{alertname="LifeboatDestinationUnusable",destination="empty"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationLagging",destination="late"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationUnhealthy",destination="unreadable"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationShared",destination="shared"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationDrillFailed",destination="failed"}', value: 1}
    - {labels: '{alertname="LifeboatRecipientsDiffer",destination="keys"}', value: 1}
    - {labels: '{alertname="LifeboatUnknownWriter",destination="forged"}', value: 1}
  - expr: count by (alertname, destination) (ALERTS{alertstate="firing"})
    eval_time: 8d
    exp_samples:
    - {labels: '{alertname="LifeboatDestinationUnusable",destination="empty"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationLagging",destination="late"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationUnhealthy",destination="unreadable"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationShared",destination="shared"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationDrillFailed",destination="failed"}', value: 1}
    - {labels: '{alertname="LifeboatRecipientsDiffer",destination="keys"}', value: 1}
    - {labels: '{alertname="LifeboatUnknownWriter",destination="forged"}', value: 1}
    - {labels: '{alertname="LifeboatDestinationNeverDrilled",destination="new"}', value: 1}
  - expr: count by (destination) (ALERTS{alertname=~".*DrillTooOld",alertstate="firing"})
    eval_time: 8d2h
    exp_samples:
    - {labels: '{destination="good"}', value: 1}
# Ill health raises an alert without the help of any other metric, unless it is
# as brief as after a restore.
- interval: 1m
  input_series:
  - {series: 'lifeboat_healthy{instance="good"}', values: 1x60}
  - {series: 'lifeboat_healthy{instance="restored"}', values: 1x55 0x4}
  - {series: 'lifeboat_healthy{instance="failing"}', values: 0x60}
  promql_expr_test:
  - expr: count by (instance) (ALERTS{alertname="LifeboatUnhealthy",alertstate="firing"})
    eval_time: 1h
    exp_samples:
    - {labels: '{instance="failing"}', value: 1}
