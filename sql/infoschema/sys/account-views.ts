/**
 * The sys views that summarize activity by user and by host, generated from one template. See `parse-views.ts` for the
 * format.
 */

interface SummaryDimension {
  readonly name: 'user' | 'host';
  readonly type: string;
  /** The other dimension, whose distinct values are counted. */
  readonly other: 'user' | 'host';
  /** The name of the file latency column, which differs between the two in MySQL. */
  readonly fileLatency: string;
}

function summaryViewDefinitions({ name, type, other, fileLatency }: SummaryDimension): string {
  const owner = `IFNULL(${name}, 'background')`;
  const statements = `performance_schema.events_statements_summary_by_${name}_by_event_name`;
  const waits = `performance_schema.events_waits_summary_by_${name}_by_event_name`;
  const stages = `performance_schema.events_stages_summary_by_${name}_by_event_name`;
  return `
${name}_summary x$
  ${name} ${type} = a.${name}
  statements decimal(64,0) = s.total
  statement_latency decimal(64,0) as time = s.total_latency
  statement_avg_latency decimal(65,4) as time = s.total_latency / NULLIF(s.total, 0)
  table_scans decimal(65,0) = s.full_scans
  file_ios decimal(64,0) = f.ios
  file_io_latency decimal(64,0) as time = f.io_latency
  current_connections decimal(41,0) = a.current_connections
  total_connections decimal(41,0) = a.total_connections
  unique_${other}s bigint NOT NULL = a.others
  current_memory decimal(63,0) as bytes = m.current_allocated
  total_memory_allocated decimal(64,0) as bytes = m.total_allocated
FROM (SELECT ${owner} AS ${name}, SUM(current_connections) AS current_connections,
    SUM(total_connections) AS total_connections, COUNT(DISTINCT ${other}) AS others
    FROM performance_schema.accounts GROUP BY ${owner}) AS a
LEFT JOIN x$${name}_summary_by_statement_latency AS s ON s.${name} = a.${name}
LEFT JOIN x$${name}_summary_by_file_io AS f ON f.${name} = a.${name}
LEFT JOIN x$memory_by_${name}_by_current_bytes AS m ON m.${name} = a.${name}
ORDER BY s.total_latency DESC

${name}_summary_by_statement_latency x$
  ${name} ${type} = ${owner}
  total decimal(42,0) = SUM(count_star)
  total_latency decimal(42,0) as time = SUM(sum_timer_wait)
  max_latency bigint unsigned as time = MAX(max_timer_wait)
  lock_latency decimal(42,0) as time = SUM(sum_lock_time)
  cpu_latency decimal(42,0) as time = SUM(sum_cpu_time)
  rows_sent decimal(42,0) = SUM(sum_rows_sent)
  rows_examined decimal(42,0) = SUM(sum_rows_examined)
  rows_affected decimal(42,0) = SUM(sum_rows_affected)
  full_scans decimal(43,0) = SUM(sum_no_index_used + sum_no_good_index_used)
FROM ${statements}
GROUP BY ${owner}
ORDER BY SUM(sum_timer_wait) DESC

${name}_summary_by_statement_type x$
  ${name} ${type} = ${owner}
  statement varchar(128) COLLATE utf8mb4_0900_ai_ci = SUBSTRING_INDEX(event_name, '/', -1)
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
  lock_latency bigint unsigned NOT NULL as time = sum_lock_time
  cpu_latency bigint unsigned NOT NULL as time = sum_cpu_time
  rows_sent bigint unsigned NOT NULL = sum_rows_sent
  rows_examined bigint unsigned NOT NULL = sum_rows_examined
  rows_affected bigint unsigned NOT NULL = sum_rows_affected
  full_scans bigint unsigned NOT NULL = sum_no_index_used + sum_no_good_index_used
FROM ${statements}
WHERE sum_timer_wait > 0
ORDER BY ${owner}, sum_timer_wait DESC

${name}_summary_by_stages x$
  ${name} ${type} = ${owner}
  event_name varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = event_name
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
FROM ${stages}
WHERE sum_timer_wait > 0
ORDER BY ${owner}, sum_timer_wait DESC

${name}_summary_by_file_io x$
  ${name} ${type} = ${owner}
  ios decimal(42,0) = SUM(count_star)
  io_latency decimal(42,0) as time = SUM(sum_timer_wait)
FROM ${waits}
WHERE event_name LIKE 'wait/io/file/%'
GROUP BY ${owner}
ORDER BY SUM(sum_timer_wait) DESC

${name}_summary_by_file_io_type x$
  ${name} ${type} = ${owner}
  event_name varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = event_name
  total bigint unsigned NOT NULL = count_star
  ${fileLatency} bigint unsigned NOT NULL as time = sum_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
FROM ${waits}
WHERE event_name LIKE 'wait/io/file/%' AND count_star > 0
ORDER BY ${owner}, sum_timer_wait DESC

waits_by_${name}_by_latency x$
  ${name} ${type} = ${owner}
  event varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = event_name
  total bigint unsigned NOT NULL = count_star
  total_latency bigint unsigned NOT NULL as time = sum_timer_wait
  avg_latency bigint unsigned NOT NULL as time = avg_timer_wait
  max_latency bigint unsigned NOT NULL as time = max_timer_wait
FROM ${waits}
WHERE event_name <> 'idle' AND sum_timer_wait > 0
ORDER BY ${owner}, sum_timer_wait DESC

memory_by_${name}_by_current_bytes x$
  ${name} ${type} = ${owner}
  current_count_used decimal(41,0) = SUM(current_count_used)
  current_allocated decimal(41,0) as bytes = SUM(current_number_of_bytes_used)
  current_avg_alloc decimal(45,4) NOT NULL as bytes = IFNULL(SUM(current_number_of_bytes_used) / SUM(current_count_used), 0)
  current_max_alloc bigint as bytes = MAX(current_number_of_bytes_used)
  total_allocated decimal(42,0) as bytes = SUM(sum_number_of_bytes_alloc)
FROM performance_schema.memory_summary_by_${name}_by_event_name
GROUP BY ${owner}
ORDER BY SUM(current_number_of_bytes_used) DESC
`;
}

export const ACCOUNT_VIEWS = [
  summaryViewDefinitions({
    name: 'user',
    type: 'varchar(32) COLLATE utf8mb4_bin',
    other: 'host',
    fileLatency: 'latency',
  }),
  summaryViewDefinitions({
    name: 'host',
    type: 'varchar(255) COLLATE ascii_general_ci',
    other: 'user',
    fileLatency: 'total_latency',
  }),
].join('');
