# Tests of the alert rules, run by 'promtool test rules'. In each, the job ninebark-bad must fire the alert, and the job
# ninebark-good, which is just not bad enough, must not.
rule_files: [../../../../monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: what is wrong now
    interval: 1m
    input_series:
      - {series: 'up{job="ninebark-bad", instance="a"}', values: "0x90"}
      - {series: 'up{job="ninebark-good", instance="a"}', values: "1x90"}
      - {series: 'up{job="other", instance="a"}', values: "0x90"}
      - {series: 'ninebark_status_health{job="ninebark-bad", instance="a"}', values: "2x90"}
      - {series: 'ninebark_status_health{job="ninebark-good", instance="a"}', values: "1x90"}
      - {series: 'ninebark_check_lost_stripes{job="ninebark-bad", instance="a"}', values: "3x90"}
      - {series: 'ninebark_check_lost_stripes{job="ninebark-good", instance="a"}', values: "0x90"}
      - {series: 'ninebark_status_remaining_redundancy{job="ninebark-bad", scheme="RS(6,2)"}', values: "0x90"}
      - {series: 'ninebark_status_missing_shards{job="ninebark-bad", scheme="RS(6,2)"}', values: "2x90"}
      - {series: 'ninebark_status_remaining_redundancy{job="ninebark-bad", scheme="RS(10,4)"}', values: "1x90"}
      - {series: 'ninebark_status_missing_shards{job="ninebark-bad", scheme="RS(10,4)"}', values: "3x90"}
      # A store on one drive.
      - {series: 'ninebark_status_remaining_redundancy{job="ninebark-good", scheme="RS(6,2)"}', values: "0x90"}
      - {series: 'ninebark_status_missing_shards{job="ninebark-good", scheme="RS(6,2)"}', values: "0x90"}
      # A code with a single parity shard, and all shards present.
      - {series: 'ninebark_status_remaining_redundancy{job="ninebark-good", scheme="RS(2,1)"}', values: "1x90"}
      - {series: 'ninebark_status_missing_shards{job="ninebark-good", scheme="RS(2,1)"}', values: "0x90"}
      - {series: 'ninebark_status_disk_state{job="ninebark-bad", name="/mnt/d1", disk="1", state="offline"}', values: "1x90"}
      - {series: 'ninebark_status_disk_state{job="ninebark-bad", name="/mnt/d2", disk="2", state="failed"}', values: "1x90"}
      - {series: 'ninebark_status_disk_state{job="ninebark-bad", name="/mnt/d3", disk="3", state="full"}', values: "1x90"}
      - {series: 'ninebark_status_disk_state{job="ninebark-good", name="/mnt/d1", disk="1", state="up"}', values: "1x90"}
      # The test begins at the time 0, so this is 13 and 15 days later.
      - {series: 'ninebark_tls_certificate_expiry_timestamp_seconds{job="ninebark-bad", instance="a", use="clients"}', values: "1123200x90"}
      - {series: 'ninebark_tls_certificate_expiry_timestamp_seconds{job="ninebark-good", instance="a", use="clients"}', values: "1296000x90"}
      - {series: 'ninebark_status_replica_online{job="ninebark-bad", replica="index-2"}', values: "0x90"}
      - {series: 'ninebark_status_replica_online{job="ninebark-good", replica="index-2"}', values: "1x90"}
      - {series: 'ninebark_index_failed_commands{job="ninebark-bad", instance="a"}', values: "0x60 1x30"}
      - {series: 'ninebark_index_failed_commands{job="ninebark-good", instance="a"}', values: "1x90"}
      - {series: 'ninebark_worker_backlog_seconds{job="ninebark-bad", worker="scrub"}', values: "900000x90"}
      - {series: 'ninebark_worker_late{job="ninebark-bad", worker="scrub"}', values: "1x90"}
      - {series: 'ninebark_worker_backlog_seconds{job="ninebark-good", worker="scrub"}', values: "900000x90"}
      - {series: 'ninebark_worker_late{job="ninebark-good", worker="scrub"}', values: "0x90"}
      - {series: 'ninebark_worker_failing_seconds{job="ninebark-bad", worker="scrub"}', values: "0+60x90"}
      - {series: 'ninebark_worker_failing_seconds{job="ninebark-good", worker="scrub"}', values: "30x90"}
      - {series: 'ninebark_index_snapshots_newest_timestamp_seconds{job="ninebark-bad", instance="a"}', values: "600x90"}
      - {series: 'ninebark_index_snapshots_newest_timestamp_seconds{job="ninebark-good", instance="a"}', values: "600x90"}
      - {series: 'ninebark_index_snapshots_newest_timestamp_seconds{job="ninebark-good", instance="b"}', values: "600+60x90"}
      - {series: 'ninebark_s3_first_byte_seconds_count{job="ninebark-bad", operation="GetObject", status="2xx"}', values: "0+980x90"}
      - {series: 'ninebark_s3_first_byte_seconds_count{job="ninebark-bad", operation="GetObject", status="5xx"}', values: "0+20x90"}
      - {series: 'ninebark_s3_first_byte_seconds_count{job="ninebark-good", operation="GetObject", status="2xx"}', values: "0+995x90"}
      - {series: 'ninebark_s3_first_byte_seconds_count{job="ninebark-good", operation="GetObject", status="5xx"}', values: "0+5x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-bad", operation="GetObject", le="2.0"}', values: "0+980x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-bad", operation="GetObject", le="5.0"}', values: "0+1000x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-bad", operation="GetObject", le="+Inf"}', values: "0+1000x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-good", operation="GetObject", le="2.0"}', values: "0+995x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-good", operation="GetObject", le="5.0"}', values: "0+1000x90"}
      - {series: 'ninebark_s3_first_byte_seconds_bucket{job="ninebark-good", operation="GetObject", le="+Inf"}', values: "0+1000x90"}
      - {series: 'ninebark_quota_used_ratio{job="ninebark-bad", scope="bucket", name="photos"}', values: "0.95x90"}
      - {series: 'ninebark_quota_used_ratio{job="ninebark-good", scope="bucket", name="photos"}', values: "0.85x90"}
      - {series: 'ninebark_notifications_delay_seconds{job="ninebark-bad", instance="a"}', values: "400x90"}
      - {series: 'ninebark_notifications_delay_seconds{job="ninebark-good", instance="a"}', values: "200x90"}
      - {series: 'ninebark_replication_delay_seconds{job="ninebark-bad", instance="a"}', values: "400x90"}
      - {series: 'ninebark_replication_delay_seconds{job="ninebark-good", instance="a"}', values: "200x90"}
      - {series: 'ninebark_replication_missing_versions{job="ninebark-bad", instance="a", direction="incoming"}', values: "1x90"}
      - {series: 'ninebark_replication_missing_versions{job="ninebark-good", instance="a", direction="incoming"}', values: "0x90"}
      - {series: 'ninebark_replication_unverified_sites{job="ninebark-bad", instance="a", direction="incoming"}', values: "1x90"}
      - {series: 'ninebark_replication_unverified_sites{job="ninebark-good", instance="a", direction="incoming"}', values: "0x90"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples:
          - {labels: '{alertname="NinebarkProcessDown", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkCritical", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkDataLost", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkRedundancyGone", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkRedundancyLow", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkDiskOffline", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkDiskFailed", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkDiskFull", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkCertificateExpires", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkIndexReplicaOffline", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkIndexCommandFailed", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkWorkerFails", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkWorkerLate", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkIndexSnapshotLate", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkErrors", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkSlow", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkNotificationsLate", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkReplicationLate", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkReplicationIncomplete", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkReplicationUnverified", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkQuotaAlmostUsed", job="ninebark-bad"}', value: 1}

  - name: a maintenance explains the absence of its own machine, until it ends
    interval: 1m
    input_series:
      - {series: 'up{job="ninebark", instance="host-a"}', values: "1 0x90"}
      - {series: 'up{job="ninebark", instance="host-b"}', values: "1 0x90"}
      - {series: 'ninebark_member{job="ninebark", instance="host-a", machine="a"}', values: "1 stale"}
      - {series: 'ninebark_member{job="ninebark", instance="host-b", machine="b"}', values: "1 stale"}
      - {series: 'ninebark_status_maintenance{job="ninebark", instance="host-c", machine="a"}', values: "1x50 0x40"}
      - {series: 'ninebark_status_maintenance{job="ninebark", instance="host-c", machine="b"}', values: "0x90"}
      - {series: 'ninebark_status_disk_state{job="ninebark", name="a:/d1", disk="1", state="maintenance"}', values: "1x50 stale"}
      - {series: 'ninebark_status_replica_online{job="ninebark", replica="a"}', values: "0x90"}
      - {series: 'ninebark_status_remaining_redundancy{job="ninebark", scheme="RS(7,5)"}', values: "1x90"}
      - {series: 'ninebark_status_missing_shards{job="ninebark", scheme="RS(7,5)"}', values: "4x90"}
      - {series: 'ninebark_worker_failing_seconds{job="ninebark", worker="scrub"}', values: "0+60x90"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="NinebarkProcessDown", instance="host-b"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="NinebarkProcessDown"}', value: 2}
          - {labels: '{alertname="NinebarkIndexReplicaOffline"}', value: 1}
          - {labels: '{alertname="NinebarkRedundancyLow"}', value: 1}
          - {labels: '{alertname="NinebarkWorkerFails"}', value: 1}
