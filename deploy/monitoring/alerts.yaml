# Alert rules for Prometheus. Each store is one job whose name begins with "ninebark", see deploy/docs/operations/METRICS.md.
# The description of an alert says what it means, and what to do first. 'ninebark status' names the cause of most.
groups:
  - name: ninebark
    rules:
      - alert: NinebarkProcessDown
        # A stopped process exports nothing, so its last metrics tell which machine it is.
        expr: >-
          up{job=~"ninebark.*"} == 0 unless on (job, instance) (
            max_over_time(ninebark_member[7d]) and on (job, machine) ninebark_status_maintenance == 1
          )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not respond"
          description: >-
            Prometheus cannot read the metrics of this process. It is stopped, unreachable, or refuses the token.
            Other processes go on without it. Run 'ninebark status' to see what depends on it, then start it again.

      - alert: NinebarkCritical
        expr: max by (job) (ninebark_status_health{job=~"ninebark.*"}) == 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.job }} is CRITICAL"
          description: >-
            Something does not work, or the next failure may lose data. Run 'ninebark status': it names the cause
            first, with the next step.

      - alert: NinebarkDataLost
        expr: max by (job) (ninebark_check_lost_stripes{job=~"ninebark.*"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has lost parts of objects"
          description: >-
            The last consistency check found too few shards of {{ $value }} stripes. Replace and erase no disk now: one
            that is offline may hold the missing shards. Run 'ninebark disk scrub status' to see which objects are affected,
            and bring back offline disks. Restore from a backup what stays lost.

      - alert: NinebarkRedundancyGone
        # A healthy store on one drive survives no failed drive either, and unverified redundancy is only a warning.
        expr: >-
          min by (job, scheme) (ninebark_status_remaining_redundancy{job=~"ninebark.*"}) <= 0
          and max by (job, scheme) (ninebark_status_missing_shards) > 0
          and on (job) max by (job) (ninebark_status_health) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "One more disk failure makes objects of {{ $labels.job }} unreadable"
          description: >-
            Some objects in {{ $labels.scheme }} have no spare shards left; below 0, they are unreadable now. Run
            'ninebark status' to see which disks and nodes are offline, and bring them back first. Stop nothing else.

      - alert: NinebarkRedundancyLow
        expr: >-
          min by (job, scheme) (ninebark_status_remaining_redundancy{job=~"ninebark.*"}) == 1
          and max by (job, scheme) (ninebark_status_missing_shards) > 0
          unless on (job) ninebark_status_maintenance == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Some objects of {{ $labels.job }} survive only one more disk failure"
          description: >-
            Objects in {{ $labels.scheme }} have missed shards for half an hour. Other disks take them over, if there are
            more disks than an object uses. Run 'ninebark status' to see whether the repair advances, and bring back or
            replace offline disks.

      - alert: NinebarkDiskOffline
        expr: >-
          max by (job, name, state) (ninebark_status_disk_state{job=~"ninebark.*", state=~"offline|suspect"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Disk {{ $labels.name }} is {{ $labels.state }}"
          description: >-
            An offline disk cannot be read, a suspect one fails to write. After 15 minutes other disks take over its data,
            if there are more disks than an object uses. Run 'ninebark status' for the fault. Check mount, cables and
            kernel log, or start its node; a broken drive is replaced with 'ninebark disk replace'.

      - alert: NinebarkDiskFailed
        expr: >-
          max by (job, name) (ninebark_status_disk_state{job=~"ninebark.*", state="failed"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "Disk {{ $labels.name }} has failed"
          description: >-
            The disk was offline for too long and is given up. Run 'ninebark status': it says whether other disks take
            over its data. Replace the drive with 'ninebark disk replace', or remove the disk with 'ninebark disk remove'.

      - alert: NinebarkDiskFull
        expr: >-
          max by (job, name) (ninebark_status_disk_state{job=~"ninebark.*", state="full"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Disk {{ $labels.name }} is full"
          description: >-
            The disk takes no writes. When too many disks are full, uploads fail. Run 'ninebark disk list' for the space of
            all disks. Delete objects, or add disks; data is then moved automatically.

      - alert: NinebarkDisksFillUp
        expr: >-
          count by (job) (
            ninebark_disk_free_bytes{job=~"ninebark.*"} / ninebark_disk_capacity_bytes < 0.4
            and predict_linear(ninebark_disk_free_bytes[2d], 14 * 86400) < 0
          ) > 0.5 * count by (job) (ninebark_disk_free_bytes)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} will be full within two weeks"
          description: >-
            At the rate of the last two days, most disks will have no free space in two weeks. Run 'ninebark bucket quota
            show' to see who uses the space. Plan more disks now, or nodes in a cluster.

      - alert: NinebarkCertificateExpires
        expr: >-
          min by (job, instance, use) (ninebark_tls_certificate_expiry_timestamp_seconds{job=~"ninebark.*"})
          - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: >-
            After the expiry, clients refuse to connect.
            Write new files to the same place; no restart is needed. 'ninebark cert --help' shows how to issue one.

      - alert: NinebarkIndexReplicaOffline
        expr: >-
          min by (job, replica) (ninebark_status_replica_online{job=~"ninebark.*"}) == 0
          unless on (job, replica) label_replace(ninebark_status_maintenance == 1, "replica", "$1", "machine", "(.*)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Index replica {{ $labels.replica }} of {{ $labels.job }} does not respond"
          description: >-
            The index works while a majority of its replicas runs: with three replicas, the store stops if one more
            fails. Run 'ninebark status', then start the replica again. 'ninebark node invite --replace' replaces one that will not
            return.

      - alert: NinebarkIndexCommandFailed
        expr: max by (job) (delta(ninebark_index_failed_commands{job=~"ninebark.*"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The index of {{ $labels.job }} failed to apply a command"
          description: >-
            The command had no effect, and its client got an error. No data is lost, but this is a bug in Ninebark.
            Run 'ninebark diagnose', and report the bug with that file.

      - alert: NinebarkWorkerFails
        expr: >-
          max by (job, worker) (ninebark_worker_failing_seconds{job=~"ninebark.*"}) > 600
          unless on (job) ninebark_status_disk_state{state="maintenance"}
        labels: {severity: warning}
        annotations:
          summary: "The background worker {{ $labels.worker }} of {{ $labels.job }} has failed for {{ $value | humanizeDuration }}"
          description: >-
            The worker retries by itself, but its work is not done meanwhile.
            Run 'ninebark status', which names the reason.

      - alert: NinebarkWorkerLate
        expr: >-
          max by (job, worker) (ninebark_worker_backlog_seconds{job=~"ninebark.*"} and ninebark_worker_late == 1)
          unless on (job) ninebark_status_disk_state{state="maintenance"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Due work of the background worker {{ $labels.worker }} of {{ $labels.job }} has waited for {{ $value | humanizeDuration }}"
          description: >-
            A late worker takes a larger share of the drives by itself. If the time keeps growing, the drives are too
            slow for the load, or the work is blocked. Run 'ninebark status', then reduce the load or add drives.

      - alert: NinebarkIndexSnapshotLate
        expr: >-
          time() - max by (job) (ninebark_index_snapshots_newest_timestamp_seconds{job=~"ninebark.*"} > 0) > 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last index snapshot of {{ $labels.job }} is {{ $value | humanizeDuration }} old"
          description: >-
            Snapshots are stored every ten minutes. If all replicas of the index are lost, small objects and changes to
            users and keys that are newer than the last one are lost too. Run 'ninebark status', and look for 'snapshot' in the log of the process that
            leads the index.

      - alert: NinebarkBackupBehind
        expr: max by (job) (ninebark_backup_delay_seconds{job=~"ninebark.*"}) > 86400
        labels: {severity: critical}
        annotations:
          summary: "The backup of {{ $labels.job }} is more than a day behind"
          description: >-
            Newer changes would be lost with the store. Run 'ninebark backup status' to see why.

      - alert: NinebarkBackupProblem
        expr: max by (job) (ninebark_backup_problems{job=~"ninebark.*"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The backup of {{ $labels.job }} needs attention"
          description: >-
            It is late, has failed its check, or needs a newer copy of the root key. Run 'ninebark backup status'.

      - alert: NinebarkTierProblem
        expr: max by (job) (ninebark_tier_problems{job=~"ninebark.*"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A remote tier of {{ $labels.job }} needs attention"
          description: >-
            It cannot be reached, is paused, or has failed its check. Run 'ninebark lifecycle tier list'.

      - alert: NinebarkRootKeyWithoutBackup
        expr: max by (job) (ninebark_status_root_key_backup{job=~"ninebark.*"}) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "There is no copy of the root key of {{ $labels.job }}"
          description: >-
            Without the root key, no data can be read, not even from intact disks. Run 'ninebark keys root backup FILE' and keep
            the file away from this machine.

      - alert: NinebarkErrors
        expr: >-
          sum by (job) (rate(ninebark_s3_first_byte_seconds_count{job=~"ninebark.*", status="5xx"}[5m]))
          / sum by (job) (rate(ninebark_s3_first_byte_seconds_count[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail"
          description: >-
            These requests got a response 5xx, which clients repeat. Run 'ninebark status' for the cause. If it reports
            none, the log of the gateways has examples of the errors: SlowDown means more load than the memory
            for clients allows.

      - alert: NinebarkSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le) (rate(
          ninebark_s3_first_byte_seconds_bucket{job=~"ninebark.*", operation=~"GetObject|HeadObject|PutObject"}[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the requests to {{ $labels.job }} wait longer than {{ $value | humanizeDuration }}"
          description: >-
            This is the time from the end of a request to the beginning of its response, so slow clients do not matter. The
            dashboard "Ninebark disks and repair" shows slow disks by the duration of their fsyncs, "Ninebark index" the
            index. Run 'ninebark status' to see whether a disk is suspect or a repair runs.

      - alert: NinebarkScrubLate
        expr: >-
          time() - max by (job, disk) (ninebark_scrub_oldest_verification_timestamp_seconds{job=~"ninebark.*"})
          > 2 * max by (job, disk) (ninebark_scrub_interval_seconds)
          unless on (job, disk) ninebark_status_disk_state{state="maintenance"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Data on disk {{ $labels.disk }} was not verified for {{ $value | humanizeDuration }}"
          description: >-
            Scrubbing finds corruption while it can still be repaired. It is late if it was paused, or if the disk is slow
            or offline. Run 'ninebark disk scrub status' to see the progress of each disk, and 'ninebark disk scrub resume' after a
            pause. If the disk cannot keep up, raise scrub.max-bytes-per-second.

      - alert: NinebarkNotificationsLate
        expr: max by (job) (ninebark_notifications_delay_seconds{job=~"ninebark.*"}) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} could not send a notification for {{ $value | humanizeDuration }}"
          description: >-
            A destination does not accept the events of a bucket. They are kept and sent later; after a million, the oldest
            are dropped. Run 'ninebark status' to see which destination fails, and why.

      - alert: NinebarkReplicationLate
        expr: max by (job) (ninebark_replication_delay_seconds{job=~"ninebark.*"}) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} could not copy a change to another store for {{ $value | humanizeDuration }}"
          description: >-
            If this store is lost now, these changes are lost. They are kept and copied later. Run 'ninebark status' to see
            which store does not accept them, and why.

      - alert: NinebarkReplicationIncomplete
        expr: max by (job, direction) (ninebark_replication_missing_versions{job=~"ninebark.*"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} versions are missing in its {{ $labels.direction }} replication"
          description: >-
            They exist only at the source, and are retried automatically. Run 'ninebark replicate missing' at either site to
            see which ones, and why.

      - alert: NinebarkReplicationUnverified
        expr: max by (job, direction) (ninebark_replication_unverified_sites{job=~"ninebark.*"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: its {{ $labels.direction }} replication is not verified"
          description: >-
            The target is being filled, has lost versions, or hears nothing from its source. Run 'ninebark status' to see
            which site it is, and when both were last equal.

      - alert: NinebarkQuotaAlmostUsed
        expr: max by (job, scope, name) (ninebark_quota_used_ratio{job=~"ninebark.*"}) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }} {{ $labels.name }} uses {{ $value | humanizePercentage }} of its quota"
          description: >-
            At 100 %, uploads are refused with QuotaExceeded. Delete objects or raise the quota: 'ninebark bucket quota show', then
            'ninebark bucket quota set'.
