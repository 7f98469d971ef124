# Alert rules for Prometheus. Scrape every process of the cluster under a job whose name begins with "shoal", as in prometheus.yml
# beside this file. Severity "page": something does not work, or is about to; "ticket": it can wait for the morning.
groups:
  - name: shoal
    rules:
      - alert: ShoalProcessGone
        expr: up{job=~"shoal.*"} == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          remedy: Look at its log and start it again. The other processes go on without it as long as majorities are there.

      - alert: ShoalNoLeadingDriver
        expr: sum(shoal_pd_leader) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: No placement driver leads, so no transaction can begin
          remedy: A majority of them has to run and reach each other. Where their directories are lost, begin them anew from the stores (docs/placement-drivers.md).

      - alert: ShoalDriverQuorumAtRisk
        expr: |
          count(shoal_pd_leader) <= floor(max(shoal_pd_members) / 2) + 1
          and count(shoal_pd_leader) < max(shoal_pd_members)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: With {{ $value }} placement drivers left, the loss of one more stops the cluster
          remedy: Start the missing one, or remove it and let another one join (docs/placement-drivers.md).

      - alert: ShoalStoreDown
        expr: sum by (state) (shoal_pd_store_states{state=~"disconnected|down"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} stores are {{ $labels.state }}'
          remedy: '`shoal ctl stores` names them. Start them again, or a new one with an empty directory on the same address.'

      - alert: ShoalRegionWithoutMajority
        expr: sum(shoal_pd_regions_without_majority) > 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} regions have lost most of their replicas, and what is in them can be neither read nor written'
          remedy: Bring the stores back that are down. What never comes back, `shoal ctl recover` makes anew from what survives.

      - alert: ShoalDiskNearlyFull
        expr: |
          shoal_disk_free_bytes < 2 * 1024 * 1024 * 1024
          or (predict_linear(shoal_disk_free_bytes[6h], 24 * 3600) < 0 and shoal_disk_free_bytes offset 3h > 0)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The disk of {{ $labels.instance }} is full within a day, or nearly so now
          remedy: Make room, add a store, or purge binary logs. A store that is full refuses writes.

      - alert: ShoalStoreSlow
        expr: shoal_store_slow_score > 80
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: The disk of {{ $labels.instance }} takes long to write
          remedy: Look for what else uses it. `shoal ctl scheduler evict-leaders` takes the load from the store.

      - alert: ShoalBinlogBehind
        expr: shoal_binlog_delay_seconds > 60
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The binary log of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind
          remedy: '`shoal_binlog_held_up_by` names the regions that it waits for.'

      - alert: ShoalBinlogHistoryLost
        expr: shoal_binlog_history_lost == 1
        labels: { severity: page }
        annotations:
          summary: The binary log of {{ $labels.instance }} has stopped, because history that it needs was garbage collected
          remedy: Run RESET MASTER, take a new backup, and give every replica and CDC tool a new snapshot (docs/garbage-collection.md).

      - alert: ShoalClockSkew
        expr: abs(shoal_clock_skew_seconds) > 5
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: Timestamps differ from the clock of {{ $labels.instance }} by {{ $value | humanizeDuration }}
          remedy: Check the clocks of this machine and of PD. A restore to a time in this period is refused (docs/clocks.md).

      - alert: ShoalReplicaBehind
        expr: shoal_binlog_reader_delay_seconds > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A replica that reads from {{ $labels.instance }} is {{ $value | humanizeDuration }} behind
          remedy: SHOW PROCESSLIST names it. It is slower than the writers, or stands still.

      - alert: ShoalColumnarCopyBehind
        expr: shoal_columnar_delay_seconds > 60
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The columnar copies of {{ $labels.instance }} are {{ $value | humanizeDuration }} behind
          remedy: Large queries read rows meanwhile, and take longer. A long transaction or a region without a leader may hold them up.

      - alert: ShoalBackupLogBehind
        expr: min by (target) (shoal_backup_log_lag_seconds) > 300
        for: 1m
        labels: { severity: page }
        annotations:
          summary: What was committed in the last {{ $value | humanizeDuration }} is not in the backup {{ $labels.target }}
          remedy: SHOW BACKUP LOGS STATUS says why.

      - alert: ShoalBackupFailed
        expr: shoal_backup_failed == 1
        labels: { severity: ticket }
        annotations:
          summary: The last backup of {{ $labels.instance }} has failed
          remedy: SHOW BACKUPS says why. The same command goes on where it was.

      - alert: ShoalManyErrors
        expr: |
          sum by (instance) (rate(shoal_sql_errors[5m])) > 1
          and sum by (instance) (rate(shoal_sql_errors[5m])) > 0.1 * sum by (instance) (rate(shoal_sql_query_seconds_count[5m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} answers more than a tenth of all statements with an error'
          remedy: The label errno of shoal_sql_errors says with which, events_statements_summary_by_digest for which statements.

      - alert: ShoalConnectionsNearLimit
        expr: shoal_sql_connections > 0.8 * shoal_sql_connection_limit
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} connections, and soon refuses more'
          remedy: Add a gateway, raise `max_connections`, or find the client that does not close its connections (SHOW PROCESSLIST).

      - alert: ShoalCertificateExpires
        expr: shoal_certificate_expires_seconds - time() < 14 * 24 * 3600
        labels: { severity: page }
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
          remedy: Put a new one in its place and restart the process.
