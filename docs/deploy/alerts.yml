# Alert rules for Prometheus. Scrape every process of the cluster under a job whose name begins with "shoal", as in prometheus.yml
# in this folder. Severity "page" means that something is failing or about to fail; "ticket" can wait for working hours.
groups:
  - name: shoal
    rules:
      - alert: ShoalProcessGone
        expr: up{job=~"shoal.*"} == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} does not respond'
          remedy: Check its log and restart it. A single server is down until then. A cluster keeps working as long as PD and every region have a quorum.

      - alert: ShoalNoLeadingDriver
        expr: sum(shoal_pd_leader) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: PD has no leader, so no transaction can start
          remedy: A majority of the PD members must be running and connected. If their data is lost, rebuild PD from the stores (docs/operate/lost-majority.md).

      - alert: ShoalDriverQuorumAtRisk
        expr: |
          count(shoal_pd_leader) <= floor(max(shoal_pd_members) / 2) + 1
          and count(shoal_pd_leader) < max(shoal_pd_members)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Only {{ $value }} PD members are up, and losing one more stops the cluster
          remedy: Start the missing member, or remove it and add a new one (docs/operate/operation.md#pd-members).

      - alert: ShoalPdDiskTrouble
        expr: shoal_pd_disk_full + shoal_pd_disk_slow > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The disk of the PD member {{ $labels.instance }} is full or slow
          remedy: Free some space, or look for other users of the disk.

      - alert: ShoalForeignCluster
        expr: increase(shoal_foreign_cluster_requests[5m]) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} refuses requests from another cluster'
          remedy: Its log names the sender. Stop that process, or correct its addresses.

      - alert: ShoalStoreDown
        expr: sum by (state) (shoal_pd_store_states{state=~"disconnected|down"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} stores are {{ $labels.state }}'
          remedy: '`shoal ctl health` lists them with the cause. Restart each one, or start a new store with an empty directory at the same address.'

      - alert: ShoalStoreFailed
        expr: max by (store) (shoal_health_problems{condition="store-failed"}) > 0
        labels: { severity: page }
        annotations:
          summary: Store {{ $labels.store }} has failed and serves nothing
          remedy: '`shoal ctl health` shows the cause. Repair the disk and restart the store, or restart it with an empty directory (docs/operate/troubleshooting.md).'

      - alert: ShoalReplicaDiverged
        expr: max by (store) (shoal_health_problems{condition="replica-diverged"}) > 0
        labels: { severity: page }
        annotations:
          summary: Store {{ $labels.store }} has replicas that differ from the majority
          remedy: PD rebuilds these replicas from the majority. Check the disk and the memory of that machine.

      - alert: ShoalStoreDiskFull
        expr: max by (store) (shoal_health_problems{condition="disk-full"}) > 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: Store {{ $labels.store }} has a full disk and refuses writes
          remedy: Free some space, enlarge the disk, or add a store.

      - alert: ShoalStoreWithoutPd
        expr: max by (store) (shoal_health_problems{condition="store-without-pd"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Store {{ $labels.store }} cannot reach PD
          remedy: Check the network and the firewall between this store and PD, and its --pd addresses.

      - alert: ShoalStoreUnreachable
        expr: |
          avg_over_time(shoal_store_reconnecting[2m]) > 0.5
          unless on (store) shoal_health_problems{condition=~"store-down|store-failed"} > 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} cannot reach store {{ $labels.store }}'
          remedy: Check that the store is not frozen or overloaded, and the network and the firewall between the two.

      - alert: ShoalReplicasDown
        expr: max by (store) (shoal_health_problems{condition="replica-down"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Store {{ $labels.store }} is up, but its replicas do not respond to their leaders
          remedy: '`shoal ctl health` names the regions. Check the network and the firewall between the stores, and their logs.'

      - alert: ShoalReplicasMissing
        expr: max(shoal_health_problems{condition="replica-missing"}) > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: Regions have fewer replicas than the placement rules ask for
          remedy: '`shoal ctl health` names the regions, and `shoal ctl why region ID` says what prevents their repair.'

      - alert: ShoalRegionWithoutMajority
        expr: sum(shoal_pd_regions_without_majority) > 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} regions have lost their quorum, and can be neither read nor written'
          remedy: Restart the stores that are down. If they are permanently lost, run `shoal ctl recover` (docs/operate/operation.md).

      - alert: ShoalDiskNearlyFull
        expr: |
          shoal_disk_free_bytes < 2 * 1024 * 1024 * 1024
          or (predict_linear(shoal_disk_free_bytes[6h], 24 * 3600) < 0 and shoal_disk_free_bytes offset 3h > 0)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full, or will be full within a day
          remedy: Free some space, add a store, or purge binary logs. A store with a full disk refuses writes.

      - alert: ShoalOpenFilesNearLimit
        expr: shoal_process_open_fds > 0.9 * shoal_process_max_fds
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The process {{ $labels.instance }} uses over 90% of its file descriptors
          remedy: Raise the hard limit on open files (docs/operate/sizing.md), or close idle connections.

      - alert: ShoalStoreSlow
        expr: shoal_store_slow_score > 80
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: Disk writes on {{ $labels.instance }} are slow
          remedy: Check for other users of the disk. `shoal ctl scheduler evict-leaders` moves load away from the store.

      - alert: ShoalDiskSlowerThanOthers
        expr: max by (store) (shoal_health_problems{condition="disk-slow"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The disk of store {{ $labels.store }} is much slower than those of the other stores
          remedy: Look for other users of the disk, or replace it. Its leaders have moved to other stores.

      - alert: ShoalStoreStarved
        expr: max by (store) (shoal_health_problems{condition="store-starved"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The process of store {{ $labels.store }} stalls again and again
          remedy: Look for CPU limits, swapping, other processes and long statements on that machine.

      - alert: ShoalBinlogBehind
        expr: shoal_binlog_delay_seconds > 60
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The binary log of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind
          remedy: '`shoal_binlog_held_up_by` gives the id of the region that the binlog is waiting for.'

      - alert: ShoalBinlogHistoryLost
        expr: shoal_binlog_history_lost == 1
        labels: { severity: page }
        annotations:
          summary: The binary log of {{ $labels.instance }} has stopped, because history that it needs was garbage collected
          remedy: Run RESET MASTER, take a new backup, and give every replica and CDC tool a new snapshot (docs/operate/garbage-collection.md).

      - alert: ShoalBinlogDiffers
        expr: shoal_binlog_differs == 1
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} does not serve its binary log, because it differs from that of other nodes'
          remedy: Find the right copy with `shoal ctl binlog check`, and run `shoal ctl binlog rebuild --from ADDRESS` (docs/integrate/binlog.md).

      - alert: ShoalClockSkew
        expr: abs(shoal_clock_skew_seconds) > 5
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: Timestamps differ from the clock of {{ $labels.instance }} by {{ $value | humanizeDuration }}
          remedy: Check the clocks of this machine and of PD. A restore to a time in this period is refused (docs/operate/clocks.md).

      - alert: ShoalReplicaBehind
        expr: shoal_binlog_reader_delay_seconds > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A replica that reads from {{ $labels.instance }} is {{ $value | humanizeDuration }} behind
          remedy: Find it in information_schema.BINLOG_READERS. It has stalled, or cannot keep up with the writes.

      - alert: ShoalReplicationFailed
        expr: max by (channel) (shoal_replication_error) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The replication channel '{{ $labels.channel }}' has error {{ $value }}
          remedy: SHOW REPLICA STATUS shows the reason. Remove it before the source purges its binlog, and run START REPLICA.

      - alert: ShoalReplicationBehind
        expr: max by (channel) (shoal_replication_lag_seconds) > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The replication channel '{{ $labels.channel }}' is {{ $value | humanizeDuration }} behind its source
          remedy: Look for running DDL, a large transaction, or a table without a key. Raise this threshold if you use SOURCE_DELAY.

      - alert: ShoalColumnarCopyBehind
        expr: shoal_columnar_delay_seconds > 60
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The columnar replicas of {{ $labels.instance }} are {{ $value | humanizeDuration }} behind
          remedy: Look for a long transaction or a region without a leader. Until then, large queries use the row store and are slower.

      - alert: ShoalBackupLogBehind
        expr: min by (target) (shoal_backup_log_lag_seconds) > 300
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The commits of the last {{ $value | humanizeDuration }} are not in the backup {{ $labels.target }}
          remedy: SHOW BACKUP LOGS STATUS shows the reason.

      - alert: ShoalBackupNotRestorable
        expr: |
          max by (target) (shoal_backup_chain_broken) == 1
          or time() - (max by (target) (shoal_backup_restorable_timestamp_seconds) > 0) > 900
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The latest commits cannot be restored from the backup {{ $labels.target }}
          remedy: SHOW BACKUP LOGS STATUS shows the reason. If the chain is broken, take a new backup.

      - alert: ShoalBackupFailed
        expr: shoal_backup_failed == 1
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} reports that the last backup has failed'
          remedy: SHOW BACKUPS shows the reason. Run the same command again to resume the backup.

      - alert: ShoalManyErrors
        expr: |
          sum by (instance) (rate(shoal_sql_errors[5m])) > 1
          and sum by (instance) (rate(shoal_sql_errors[5m])) > 0.1 * sum by (instance) (rate(shoal_sql_query_seconds_count[5m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: More than 10% of the statements on {{ $labels.instance }} fail
          remedy: The errno label of shoal_sql_errors shows the errors, and events_statements_summary_by_digest shows the statements.

      - alert: ShoalConnectionsNearLimit
        expr: shoal_sql_connections > 0.8 * shoal_sql_connection_limit
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} connections, which is close to its limit'
          remedy: Add a gateway, raise `max_connections`, or find the client that does not close its connections (SHOW PROCESSLIST).

      - alert: ShoalXaTransactionForgotten
        expr: max(shoal_xa_oldest_prepared_seconds) > 300
        labels: { severity: page }
        annotations:
          summary: An XA transaction has been prepared for {{ $value | humanizeDuration }}, and blocks writers and DDL
          remedy: Find it in information_schema.prepared_xa_transactions, and let its transaction manager commit it or roll it back.

      - alert: ShoalCertificateRefused
        expr: shoal_certificate_reload_failed == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The changed certificate files of {{ $labels.instance }} were refused
          remedy: The log has the reason. Correct the files before the process restarts.

      - alert: ShoalCertificateExpires
        expr: shoal_certificate_expires_seconds - time() < 14 * 24 * 3600
        labels: { severity: page }
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          remedy: Replace the certificate and restart the process.
