# promtool test rules: everything is wrong at once, and everything is as it should be.
rule_files: [../../../docs/deploy/alerts.yml]
evaluation_interval: 15s
tests:
  - name: everything is wrong
    interval: 15s
    input_series:
      - { series: 'up{job="shoal", instance="a"}', values: '0x800' }
      - { series: 'shoal_pd_leader{instance="pd-1"}', values: '0x800' }
      - { series: 'shoal_pd_leader{instance="pd-2"}', values: '0x800' }
      - { series: 'shoal_pd_members{instance="pd-1"}', values: '3x800' }
      - { series: 'shoal_pd_store_states{instance="pd-1", state="down"}', values: '1x800' }
      - { series: 'shoal_pd_store_states{instance="pd-1", state="disconnected"}', values: '0x800' }
      - { series: 'shoal_pd_regions_without_majority{instance="pd-1"}', values: '7x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-failed", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-diverged", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="disk-full", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-without-pd", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-down", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-missing", store=""}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="disk-slow", store="4"}', values: '1x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-starved", store="4"}', values: '1x800' }
      # Store 4 has an alert of its own.
      - { series: 'shoal_store_reconnecting{instance="a", store="4"}', values: '1x800' }
      - { series: 'shoal_store_reconnecting{instance="a", store="5"}', values: '1x800' }
      - { series: 'shoal_pd_disk_full{instance="pd-1"}', values: '1x800' }
      - { series: 'shoal_pd_disk_slow{instance="pd-1"}', values: '0x800' }
      - { series: 'shoal_foreign_cluster_requests{instance="a"}', values: '0+10x800' }
      # It is full in a day.
      - { series: 'shoal_disk_free_bytes{instance="a"}', values: '400000000000-100000000x800' }
      - { series: 'shoal_disk_free_bytes{instance="b"}', values: '1000000000x800' }
      - { series: 'shoal_process_open_fds{instance="a"}', values: '1000x800' }
      - { series: 'shoal_process_max_fds{instance="a"}', values: '1024x800' }
      - { series: 'shoal_store_slow_score{instance="a"}', values: '100x800' }
      - { series: 'shoal_binlog_delay_seconds{instance="a"}', values: '61x800' }
      - { series: 'shoal_binlog_reader_delay_seconds{instance="a"}', values: '301x800' }
      - { series: 'shoal_replication_error{instance="a", channel="shop"}', values: '1032x800' }
      - { series: 'shoal_replication_lag_seconds{instance="a", channel="shop"}', values: '301x800' }
      - { series: 'shoal_columnar_delay_seconds{instance="a"}', values: '61x800' }
      - { series: 'shoal_backup_log_lag_seconds{instance="a", target="s3://b/x"}', values: '301x800' }
      - { series: 'shoal_backup_failed{instance="a"}', values: '1x800' }
      - { series: 'shoal_backup_chain_broken{instance="a", target="s3://b/x"}', values: '1x800' }
      - { series: 'shoal_backup_restorable_timestamp_seconds{instance="b", target="s3://b/y"}', values: '1x800' }
      - { series: 'shoal_binlog_history_lost{instance="a"}', values: '1x800' }
      - { series: 'shoal_binlog_differs{instance="a"}', values: '1x800' }
      - { series: 'shoal_clock_skew_seconds{instance="a"}', values: '3600x800' }
      - { series: 'shoal_sql_errors{instance="a", errno="1105"}', values: '0+300x800' }
      - { series: 'shoal_sql_query_seconds_count{instance="a"}', values: '0+1000x800' }
      - { series: 'shoal_sql_connections{instance="a"}', values: '81x800' }
      - { series: 'shoal_sql_connection_limit{instance="a"}', values: '100x800' }
      - { series: 'shoal_xa_oldest_prepared_seconds{instance="a"}', values: '301x800' }
      - { series: 'shoal_certificate_expires_seconds{instance="a", use="clients"}', values: '1000000x800' }
      - { series: 'shoal_certificate_reload_failed{instance="a"}', values: '1x800' }
    promql_expr_test:
      # What passes by itself wakes nobody.
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 0s
        exp_samples:
          - { labels: '{alertname="ShoalStoreFailed"}', value: 1 }
          - { labels: '{alertname="ShoalReplicaDiverged"}', value: 1 }
          - { labels: '{alertname="ShoalBinlogHistoryLost"}', value: 1 }
          - { labels: '{alertname="ShoalBinlogDiffers"}', value: 1 }
          - { labels: '{alertname="ShoalXaTransactionForgotten"}', value: 1 }
          - { labels: '{alertname="ShoalCertificateExpires"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 200m
        exp_samples:
          - { labels: '{alertname="ShoalProcessGone"}', value: 1 }
          - { labels: '{alertname="ShoalNoLeadingDriver"}', value: 1 }
          - { labels: '{alertname="ShoalDriverQuorumAtRisk"}', value: 1 }
          - { labels: '{alertname="ShoalStoreDown"}', value: 1 }
          - { labels: '{alertname="ShoalPdDiskTrouble"}', value: 1 }
          - { labels: '{alertname="ShoalForeignCluster"}', value: 1 }
          - { labels: '{alertname="ShoalStoreFailed"}', value: 1 }
          - { labels: '{alertname="ShoalReplicaDiverged"}', value: 1 }
          - { labels: '{alertname="ShoalStoreDiskFull"}', value: 1 }
          - { labels: '{alertname="ShoalStoreWithoutPd"}', value: 1 }
          - { labels: '{alertname="ShoalReplicasDown"}', value: 1 }
          - { labels: '{alertname="ShoalReplicasMissing"}', value: 1 }
          - { labels: '{alertname="ShoalDiskSlowerThanOthers"}', value: 1 }
          - { labels: '{alertname="ShoalStoreStarved"}', value: 1 }
          - { labels: '{alertname="ShoalStoreUnreachable"}', value: 1 }
          - { labels: '{alertname="ShoalRegionWithoutMajority"}', value: 1 }
          - { labels: '{alertname="ShoalDiskNearlyFull"}', value: 2 }
          - { labels: '{alertname="ShoalOpenFilesNearLimit"}', value: 1 }
          - { labels: '{alertname="ShoalStoreSlow"}', value: 1 }
          - { labels: '{alertname="ShoalBinlogBehind"}', value: 1 }
          - { labels: '{alertname="ShoalBinlogHistoryLost"}', value: 1 }
          - { labels: '{alertname="ShoalBinlogDiffers"}', value: 1 }
          - { labels: '{alertname="ShoalClockSkew"}', value: 1 }
          - { labels: '{alertname="ShoalReplicaBehind"}', value: 1 }
          - { labels: '{alertname="ShoalReplicationFailed"}', value: 1 }
          - { labels: '{alertname="ShoalReplicationBehind"}', value: 1 }
          - { labels: '{alertname="ShoalColumnarCopyBehind"}', value: 1 }
          - { labels: '{alertname="ShoalBackupLogBehind"}', value: 1 }
          - { labels: '{alertname="ShoalBackupNotRestorable"}', value: 2 }
          - { labels: '{alertname="ShoalBackupFailed"}', value: 1 }
          - { labels: '{alertname="ShoalManyErrors"}', value: 1 }
          - { labels: '{alertname="ShoalConnectionsNearLimit"}', value: 1 }
          - { labels: '{alertname="ShoalXaTransactionForgotten"}', value: 1 }
          - { labels: '{alertname="ShoalCertificateExpires"}', value: 1 }
          - { labels: '{alertname="ShoalCertificateRefused"}', value: 1 }

  - name: everything is as it should be
    interval: 15s
    input_series:
      - { series: 'up{job="shoal", instance="a"}', values: '1x800' }
      # Of another system.
      - { series: 'up{job="other", instance="b"}', values: '0x800' }
      - { series: 'shoal_pd_leader{instance="pd-1"}', values: '0x800' }
      - { series: 'shoal_pd_leader{instance="pd-2"}', values: '1x800' }
      - { series: 'shoal_pd_leader{instance="pd-3"}', values: '0x800' }
      - { series: 'shoal_pd_members{instance="pd-1"}', values: '3x800' }
      - { series: 'shoal_pd_store_states{instance="pd-2", state="up"}', values: '3x800' }
      - { series: 'shoal_pd_store_states{instance="pd-2", state="down"}', values: '0x800' }
      - { series: 'shoal_pd_regions_without_majority{instance="pd-2"}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-failed", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-diverged", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="disk-full", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-without-pd", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-down", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="replica-missing", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="disk-slow", store=""}', values: '0x800' }
      - { series: 'shoal_health_problems{instance="pd-1", condition="store-starved", store=""}', values: '0x800' }
      - { series: 'shoal_store_reconnecting{instance="a", store="4"}', values: '0x800' }
      - { series: 'shoal_disk_free_bytes{instance="a"}', values: '400000000000-1000x800' }
      - { series: 'shoal_pd_disk_full{instance="pd-1"}', values: '0x800' }
      - { series: 'shoal_pd_disk_slow{instance="pd-1"}', values: '0x800' }
      - { series: 'shoal_foreign_cluster_requests{instance="a"}', values: '7x800' }
      - { series: 'shoal_store_slow_score{instance="a"}', values: '1x800' }
      - { series: 'shoal_binlog_delay_seconds{instance="a"}', values: '1x800' }
      - { series: 'shoal_binlog_reader_delay_seconds{instance="a"}', values: '0x800' }
      - { series: 'shoal_replication_error{instance="a", channel="shop"}', values: '0x800' }
      - { series: 'shoal_replication_lag_seconds{instance="a", channel="shop"}', values: '1x800' }
      - { series: 'shoal_columnar_delay_seconds{instance="a"}', values: '1x800' }
      # The gateway that had the log before still tells where it left off.
      - { series: 'shoal_backup_log_lag_seconds{instance="a", target="s3://b/x"}', values: '1x800' }
      - { series: 'shoal_backup_log_lag_seconds{instance="b", target="s3://b/x"}', values: '900x800' }
      - { series: 'shoal_backup_failed{instance="a"}', values: '0x800' }
      - { series: 'shoal_backup_chain_broken{instance="a", target="s3://b/x"}', values: '0x800' }
      - { series: 'shoal_backup_restorable_timestamp_seconds{instance="a", target="s3://b/x"}', values: '0+15x800' }
      - { series: 'shoal_binlog_history_lost{instance="a"}', values: '0x800' }
      - { series: 'shoal_binlog_differs{instance="a"}', values: '0x800' }
      - { series: 'shoal_clock_skew_seconds{instance="a"}', values: '3x800' }
      - { series: 'shoal_sql_errors{instance="a", errno="1062"}', values: '0+20x800' }
      - { series: 'shoal_sql_query_seconds_count{instance="a"}', values: '0+1000x800' }
      - { series: 'shoal_sql_connections{instance="a"}', values: '40x800' }
      - { series: 'shoal_sql_connection_limit{instance="a"}', values: '100x800' }
      - { series: 'shoal_certificate_expires_seconds{instance="a", use="clients"}', values: '100000000x800' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 200m
        exp_samples: []
