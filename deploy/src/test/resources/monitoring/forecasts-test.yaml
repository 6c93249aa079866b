# Tests of the alert rules that look at days, see alerts-test.yaml.
rule_files: [../../../../monitoring/alerts.yaml]
evaluation_interval: 15m
tests:
  - name: what becomes wrong in days
    interval: 5m
    input_series:
      - {series: 'ninebark_status_root_key_backup{job="ninebark-bad", instance="a"}', values: "0x600"}
      - {series: 'ninebark_status_root_key_backup{job="ninebark-good", instance="a"}', values: "0x500 1x100"}
      # Both fill at the same rate. The bad store has space for 7 days more, the good one for 15.
      - {series: 'ninebark_disk_capacity_bytes{job="ninebark-bad", disk="1"}', values: "2000x600"}
      - {series: 'ninebark_disk_capacity_bytes{job="ninebark-bad", disk="2"}', values: "2000x600"}
      - {series: 'ninebark_disk_capacity_bytes{job="ninebark-bad", disk="3"}', values: "2000x600"}
      - {series: 'ninebark_disk_capacity_bytes{job="ninebark-good", disk="1"}', values: "4000x600"}
      - {series: 'ninebark_disk_free_bytes{job="ninebark-bad", disk="1"}', values: "500-0.2x600"}
      - {series: 'ninebark_disk_free_bytes{job="ninebark-bad", disk="2"}', values: "500-0.2x600"}
      # This disk is offline.
      - {series: 'ninebark_disk_free_bytes{job="ninebark-bad", disk="3"}', values: "500-0.2x300 _x300"}
      - {series: 'ninebark_disk_free_bytes{job="ninebark-good", disk="1"}', values: "1000-0.2x600"}
      - {series: 'ninebark_scrub_interval_seconds{job="ninebark-bad", disk="1"}', values: "43200x600"}
      - {series: 'ninebark_scrub_oldest_verification_timestamp_seconds{job="ninebark-bad", disk="1"}', values: "0x600"}
      - {series: 'ninebark_scrub_interval_seconds{job="ninebark-good", disk="1"}', values: "43200x600"}
      - {series: 'ninebark_scrub_oldest_verification_timestamp_seconds{job="ninebark-good", disk="1", instance="a"}', values: "0x600"}
      - {series: 'ninebark_backup_delay_seconds{job="ninebark-bad"}', values: "0+300x600"}
      - {series: 'ninebark_backup_delay_seconds{job="ninebark-good"}', values: "20x600"}
      - {series: 'ninebark_backup_problems{job="ninebark-bad"}', values: "1x600"}
      - {series: 'ninebark_tier_problems{job="ninebark-bad"}', values: "1x600"}
      - {series: 'ninebark_backup_problems{job="ninebark-good"}', values: "0x600"}
      - {series: 'ninebark_tier_problems{job="ninebark-good"}', values: "0x600"}
      # The other gateway does the background work.
      - {series: 'ninebark_scrub_oldest_verification_timestamp_seconds{job="ninebark-good", disk="1", instance="b"}', values: "0+300x600"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 48h
        exp_samples:
          - {labels: '{alertname="NinebarkRootKeyWithoutBackup", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkDisksFillUp", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkBackupBehind", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkBackupProblem", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkTierProblem", job="ninebark-bad"}', value: 1}
          - {labels: '{alertname="NinebarkScrubLate", job="ninebark-bad"}', value: 1}
