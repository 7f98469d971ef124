/**
 * The sys views about server-wide file I/O, waits, memory, metrics and version. See `parse-views.ts` for the format.
 */

/** The source of the per-event file statistics. */
const FILE_SUMMARY_FROM_CLAUSE = 'FROM performance_schema.file_summary_by_event_name';

function waitClassesViewText(order: string): string {
  return `
  event_class varchar(128) COLLATE utf8mb4_0900_ai_ci = SUBSTRING_INDEX(event_name, '/', 3)
  total decimal(42,0) = SUM(count_star)
  total_latency decimal(42,0) as time = SUM(sum_timer_wait)
  min_latency bigint unsigned as time = MIN(min_timer_wait)
  avg_latency decimal(46,4) NOT NULL as time = IFNULL(SUM(sum_timer_wait) / NULLIF(SUM(count_star), 0), 0)
  max_latency bigint unsigned as time = MAX(max_timer_wait)
FROM performance_schema.events_waits_summary_global_by_event_name
WHERE event_name <> 'idle' AND sum_timer_wait > 0
GROUP BY event_class
ORDER BY ${order} DESC`;
}

export const INSTRUMENT_VIEWS = `
version
  sys_version varchar(5) COLLATE utf8mb4_0900_ai_ci NOT NULL = '2.1.2'
  mysql_version varchar(60) NOT NULL = VERSION()

metrics
  Variable_name varchar(193) COLLATE utf8mb4_0900_ai_ci NOT NULL = variable_name
  Variable_value text COLLATE utf8mb4_0900_ai_ci = variable_value
  Type varchar(210) NOT NULL = type
  Enabled varchar(7) COLLATE utf8mb4_0900_ai_ci NOT NULL = enabled
FROM (SELECT LOWER(variable_name) AS variable_name, variable_value, 'Global Status' AS type, 'YES' AS enabled
    FROM performance_schema.global_status
    UNION ALL SELECT name, count, CONCAT('InnoDB Metrics - ', subsystem), IF(status = 'enabled', 'YES', 'NO')
    FROM information_schema.innodb_metrics
    UNION ALL SELECT 'memory_current_allocated', SUM(current_number_of_bytes_used), 'Performance Schema', 'YES'
    FROM performance_schema.memory_summary_global_by_event_name
    UNION ALL SELECT 'memory_total_allocated', SUM(sum_number_of_bytes_alloc), 'Performance Schema', 'YES'
    FROM performance_schema.memory_summary_global_by_event_name
    UNION ALL SELECT 'NOW()', NOW(3), 'System Time', 'YES'
    UNION ALL SELECT 'UNIX_TIMESTAMP()', ROUND(UNIX_TIMESTAMP(NOW(3)), 3), 'System Time', 'YES') AS figures
ORDER BY type, variable_name

ps_check_lost_instrumentation
  variable_name varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL = variable_name
  variable_value varchar(1024) COLLATE utf8mb4_0900_ai_ci = variable_value
FROM performance_schema.global_status
WHERE variable_name LIKE 'Performance\\_schema\\_%\\_lost' AND variable_value > 0

memory_global_total x$
  total_allocated decimal(41,0) as bytes = SUM(current_number_of_bytes_used)
FROM performance_schema.memory_summary_global_by_event_name

memory_global_by_current_bytes x$
  event_name varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = event_name
  current_count bigint NOT NULL = current_count_used
  current_alloc bigint NOT NULL as bytes = current_number_of_bytes_used
  current_avg_alloc decimal(23,4) NOT NULL as bytes = IFNULL(current_number_of_bytes_used / NULLIF(current_count_used, 0), 0)
  high_count bigint NOT NULL = high_count_used
  high_alloc bigint NOT NULL as bytes = high_number_of_bytes_used
  high_avg_alloc decimal(23,4) NOT NULL as bytes = IFNULL(high_number_of_bytes_used / NULLIF(high_count_used, 0), 0)
FROM performance_schema.memory_summary_global_by_event_name
WHERE current_number_of_bytes_used > 0
ORDER BY current_number_of_bytes_used DESC

memory_by_thread_by_current_bytes x$
  thread_id bigint unsigned NOT NULL = thread_id
  user varchar(288) COLLATE utf8mb4_0900_ai_ci = IF(t.processlist_id IS NULL, SUBSTRING(t.name, 8),
    CONCAT(t.processlist_user, '@', t.processlist_host))
  current_count_used decimal(41,0) = SUM(m.current_count_used)
  current_allocated decimal(41,0) as bytes = SUM(m.current_number_of_bytes_used)
  current_avg_alloc decimal(45,4) NOT NULL as bytes = IFNULL(SUM(m.current_number_of_bytes_used) / SUM(m.current_count_used), 0)
  current_max_alloc bigint as bytes = MAX(m.current_number_of_bytes_used)
  total_allocated decimal(42,0) as bytes = SUM(m.sum_number_of_bytes_alloc)
FROM performance_schema.memory_summary_by_thread_by_event_name AS m
JOIN performance_schema.threads AS t USING (thread_id)
GROUP BY thread_id, user
ORDER BY SUM(m.current_number_of_bytes_used) DESC

waits_global_by_latency x$
  events varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = event_name
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
FROM performance_schema.events_waits_summary_global_by_event_name
WHERE event_name <> 'idle' AND sum_timer_wait > 0
ORDER BY sum_timer_wait DESC

wait_classes_global_by_latency x$${waitClassesViewText('SUM(sum_timer_wait)')}

wait_classes_global_by_avg_latency x$${waitClassesViewText('SUM(sum_timer_wait) / SUM(count_star)')}

io_global_by_file_by_bytes x$
  file varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL as path = file_name
  count_read bigint unsigned NOT NULL = count_read
  total_read bigint NOT NULL as bytes = sum_number_of_bytes_read
  avg_read decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_read / NULLIF(count_read, 0), 0)
  count_write bigint unsigned NOT NULL = count_write
  total_written bigint NOT NULL as bytes = sum_number_of_bytes_write
  avg_write decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_write / NULLIF(count_write, 0), 0)
  total bigint NOT NULL as bytes = sum_number_of_bytes_read + sum_number_of_bytes_write
  write_pct decimal(26,2) NOT NULL = IFNULL(ROUND(100 * sum_number_of_bytes_write
    / NULLIF(sum_number_of_bytes_read + sum_number_of_bytes_write, 0), 2), 0)
FROM performance_schema.file_summary_by_instance
ORDER BY sum_number_of_bytes_read + sum_number_of_bytes_write DESC

io_global_by_file_by_latency x$
  file varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL as path = file_name
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  count_read bigint unsigned NOT NULL = count_read
  read_latency bigint unsigned NOT NULL as time = sum_timer_read
  count_write bigint unsigned NOT NULL = count_write
  write_latency bigint unsigned NOT NULL as time = sum_timer_write
  count_misc bigint unsigned NOT NULL = count_misc
  misc_latency bigint unsigned NOT NULL as time = sum_timer_misc
FROM performance_schema.file_summary_by_instance
ORDER BY sum_timer_wait DESC

io_global_by_wait_by_bytes x$
  event_name varchar(128) COLLATE utf8mb4_0900_ai_ci = SUBSTRING_INDEX(event_name, '/', -2)
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  min_latency bigint unsigned NOT NULL as time = min_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
  count_read bigint unsigned NOT NULL = count_read
  total_read bigint NOT NULL as bytes = sum_number_of_bytes_read
  avg_read decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_read / NULLIF(count_read, 0), 0)
  count_write bigint unsigned NOT NULL = count_write
  total_written bigint NOT NULL as bytes = sum_number_of_bytes_write
  avg_written decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_write / NULLIF(count_write, 0), 0)
  total_requested bigint NOT NULL as bytes = sum_number_of_bytes_read + sum_number_of_bytes_write
${FILE_SUMMARY_FROM_CLAUSE}
WHERE event_name LIKE 'wait/io/file/%' AND count_star > 0
ORDER BY sum_number_of_bytes_read + sum_number_of_bytes_write DESC

io_global_by_wait_by_latency x$
  event_name varchar(128) COLLATE utf8mb4_0900_ai_ci = SUBSTRING_INDEX(event_name, '/', -2)
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
  read_latency bigint unsigned NOT NULL as time = sum_timer_read
  write_latency bigint unsigned NOT NULL as time = sum_timer_write
  misc_latency bigint unsigned NOT NULL as time = sum_timer_misc
  count_read bigint unsigned NOT NULL = count_read
  total_read bigint NOT NULL as bytes = sum_number_of_bytes_read
  avg_read decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_read / NULLIF(count_read, 0), 0)
  count_write bigint unsigned NOT NULL = count_write
  total_written bigint NOT NULL as bytes = sum_number_of_bytes_write
  avg_written decimal(23,4) NOT NULL as bytes = IFNULL(sum_number_of_bytes_write / NULLIF(count_write, 0), 0)
${FILE_SUMMARY_FROM_CLAUSE}
WHERE event_name LIKE 'wait/io/file/%' AND count_star > 0
ORDER BY sum_timer_wait DESC

io_by_thread_by_latency x$
  user varchar(288) COLLATE utf8mb4_0900_ai_ci = IF(t.processlist_id IS NULL, SUBSTRING(t.name, 8),
    CONCAT(t.processlist_user, '@', t.processlist_host))
  total decimal(42,0) = SUM(w.count_star)
  total_latency decimal(42,0) as time = SUM(w.sum_timer_wait)
  min_latency bigint unsigned as time = MIN(w.min_timer_wait)
  avg_latency decimal(24,4) as time = AVG(w.avg_timer_wait)
  max_latency bigint unsigned as time = MAX(w.max_timer_wait)
  thread_id bigint unsigned NOT NULL = t.thread_id
  processlist_id bigint unsigned = t.processlist_id
FROM performance_schema.events_waits_summary_by_thread_by_event_name AS w
JOIN performance_schema.threads AS t ON t.thread_id = w.thread_id
WHERE w.event_name LIKE 'wait/io/file/%' AND w.sum_timer_wait > 0
GROUP BY t.thread_id, t.processlist_id, user
ORDER BY SUM(w.sum_timer_wait) DESC

latest_file_io x$
  thread varchar(317) COLLATE utf8mb4_0900_ai_ci = IF(t.processlist_id IS NULL, CONCAT(SUBSTRING(t.name, 8), ':', w.thread_id),
    CONCAT(t.processlist_user, '@', t.processlist_host, ':', t.processlist_id))
  file varchar(512) COLLATE utf8mb4_0900_ai_ci as path = w.object_name
  latency bigint unsigned as time = w.timer_wait
  operation varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = w.operation
  requested bigint as bytes = w.number_of_bytes
FROM performance_schema.events_waits_history_long AS w
JOIN performance_schema.threads AS t ON t.thread_id = w.thread_id
WHERE w.object_name IS NOT NULL AND w.event_name LIKE 'wait/io/file/%'
ORDER BY w.timer_start
`;
