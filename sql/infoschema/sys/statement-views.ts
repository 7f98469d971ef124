/** The sys views that analyze statement digests. See `parse-views.ts` for the format. */

const SEEN_AND_DIGEST_COLUMNS = `first_seen timestamp(6) NOT NULL = first_seen
  last_seen timestamp(6) NOT NULL = last_seen
  digest varchar(64) COLLATE utf8mb4_0900_ai_ci = digest`;

const QUERY_AND_DATABASE_COLUMNS = `query longtext COLLATE utf8mb4_0900_ai_ci as text = digest_text
  db varchar(64) COLLATE utf8mb4_0900_ai_ci = schema_name`;

export const STATEMENT_VIEWS = `
statement_analysis x$
  ${QUERY_AND_DATABASE_COLUMNS}
  full_scan varchar(1) COLLATE utf8mb4_0900_ai_ci NOT NULL = IF(sum_no_index_used > 0 OR sum_no_good_index_used > 0, '*', '')
  exec_count bigint unsigned NOT NULL = count_star
  exec_secondary_count bigint unsigned NOT NULL in x$ = count_secondary
  err_count bigint unsigned NOT NULL = sum_errors
  warn_count bigint unsigned NOT NULL = sum_warnings
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  lock_latency bigint unsigned NOT NULL as time = sum_lock_time
  cpu_latency bigint unsigned NOT NULL as time = sum_cpu_time
  rows_sent bigint unsigned NOT NULL = sum_rows_sent
  rows_sent_avg decimal(21,0) NOT NULL = ROUND(sum_rows_sent / count_star)
  rows_examined bigint unsigned NOT NULL = sum_rows_examined
  rows_examined_avg decimal(21,0) NOT NULL = ROUND(sum_rows_examined / count_star)
  rows_affected bigint unsigned NOT NULL = sum_rows_affected
  rows_affected_avg decimal(21,0) NOT NULL = ROUND(sum_rows_affected / count_star)
  tmp_tables bigint unsigned NOT NULL = sum_created_tmp_tables
  tmp_disk_tables bigint unsigned NOT NULL = sum_created_tmp_disk_tables
  rows_sorted bigint unsigned NOT NULL = sum_sort_rows
  sort_merge_passes bigint unsigned NOT NULL = sum_sort_merge_passes
  max_controlled_memory bigint unsigned NOT NULL as bytes = max_controlled_memory
  max_total_memory bigint unsigned NOT NULL as bytes = max_total_memory
  digest varchar(64) COLLATE utf8mb4_0900_ai_ci = digest
  first_seen timestamp(6) NOT NULL = first_seen
  last_seen timestamp(6) NOT NULL = last_seen
FROM performance_schema.events_statements_summary_by_digest
ORDER BY sum_timer_wait DESC

statements_with_errors_or_warnings x$
  ${QUERY_AND_DATABASE_COLUMNS}
  exec_count bigint unsigned NOT NULL = count_star
  errors bigint unsigned NOT NULL = sum_errors
  error_pct decimal(27,4) NOT NULL = sum_errors / count_star * 100
  warnings bigint unsigned NOT NULL = sum_warnings
  warning_pct decimal(27,4) NOT NULL = sum_warnings / count_star * 100
  ${SEEN_AND_DIGEST_COLUMNS}
FROM performance_schema.events_statements_summary_by_digest
WHERE sum_errors > 0 OR sum_warnings > 0
ORDER BY sum_errors DESC, sum_warnings DESC

statements_with_full_table_scans x$
  ${QUERY_AND_DATABASE_COLUMNS}
  exec_count bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  no_index_used_count bigint unsigned NOT NULL = sum_no_index_used
  no_good_index_used_count bigint unsigned NOT NULL = sum_no_good_index_used
  no_index_used_pct decimal(24,0) NOT NULL = ROUND(sum_no_index_used / count_star * 100)
  rows_sent bigint unsigned NOT NULL = sum_rows_sent
  rows_examined bigint unsigned NOT NULL = sum_rows_examined
  rows_sent_avg decimal(21,0) = ROUND(sum_rows_sent / count_star)
  rows_examined_avg decimal(21,0) = ROUND(sum_rows_examined / count_star)
  ${SEEN_AND_DIGEST_COLUMNS}
FROM performance_schema.events_statements_summary_by_digest
WHERE (sum_no_index_used > 0 OR sum_no_good_index_used > 0) AND digest_text NOT LIKE 'SHOW%'
ORDER BY ROUND(sum_no_index_used / count_star * 100) DESC, sum_timer_wait DESC

statements_with_sorting x$
  ${QUERY_AND_DATABASE_COLUMNS}
  exec_count bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  sort_merge_passes bigint unsigned NOT NULL = sum_sort_merge_passes
  avg_sort_merges decimal(21,0) NOT NULL = ROUND(sum_sort_merge_passes / count_star)
  sorts_using_scans bigint unsigned NOT NULL = sum_sort_scan
  sort_using_range bigint unsigned NOT NULL = sum_sort_range
  rows_sorted bigint unsigned NOT NULL = sum_sort_rows
  avg_rows_sorted decimal(21,0) NOT NULL = ROUND(sum_sort_rows / count_star)
  ${SEEN_AND_DIGEST_COLUMNS}
FROM performance_schema.events_statements_summary_by_digest
WHERE sum_sort_rows > 0
ORDER BY sum_timer_wait DESC

statements_with_temp_tables x$
  ${QUERY_AND_DATABASE_COLUMNS}
  exec_count bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  memory_tmp_tables bigint unsigned NOT NULL = sum_created_tmp_tables
  disk_tmp_tables bigint unsigned NOT NULL = sum_created_tmp_disk_tables
  avg_tmp_tables_per_query decimal(21,0) NOT NULL = ROUND(sum_created_tmp_tables / count_star)
  tmp_tables_to_disk_pct decimal(24,0) NOT NULL = ROUND(sum_created_tmp_disk_tables / sum_created_tmp_tables * 100)
  ${SEEN_AND_DIGEST_COLUMNS}
FROM performance_schema.events_statements_summary_by_digest
WHERE sum_created_tmp_tables > 0
ORDER BY sum_created_tmp_disk_tables DESC, sum_created_tmp_tables DESC

statements_with_runtimes_in_95th_percentile x$
  ${QUERY_AND_DATABASE_COLUMNS}
  full_scan varchar(1) COLLATE utf8mb4_0900_ai_ci NOT NULL = IF(sum_no_index_used > 0 OR sum_no_good_index_used > 0, '*', '')
  exec_count bigint unsigned NOT NULL = count_star
  err_count bigint unsigned NOT NULL = sum_errors
  warn_count bigint unsigned NOT NULL = sum_warnings
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  rows_sent bigint unsigned NOT NULL = sum_rows_sent
  rows_sent_avg decimal(21,0) NOT NULL = ROUND(sum_rows_sent / count_star)
  rows_examined bigint unsigned NOT NULL = sum_rows_examined
  rows_examined_avg decimal(21,0) NOT NULL = ROUND(sum_rows_examined / count_star)
  ${SEEN_AND_DIGEST_COLUMNS}
FROM performance_schema.events_statements_summary_by_digest
WHERE ROUND(avg_timer_wait / 1000000) >= (SELECT avg_us FROM x$ps_digest_95th_percentile_by_avg_us)
ORDER BY avg_timer_wait DESC

x$ps_digest_avg_latency_distribution
  cnt bigint NOT NULL = COUNT(*)
  avg_us decimal(21,0) = ROUND(avg_timer_wait / 1000000)
FROM performance_schema.events_statements_summary_by_digest
GROUP BY avg_us

x$ps_digest_95th_percentile_by_avg_us
  avg_us decimal(21,0) = avg_us
  percentile decimal(46,4) NOT NULL = percentile
FROM (SELECT avg_us, SUM(cnt) OVER (ORDER BY avg_us) / SUM(cnt) OVER () AS percentile
    FROM x$ps_digest_avg_latency_distribution) AS shares
WHERE percentile > 0.95
ORDER BY percentile
LIMIT 1
`;
