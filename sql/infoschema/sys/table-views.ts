/** The sys views about tables, indexes and AUTO_INCREMENT usage. See `parse-views.ts` for the format. */

const ROW_AND_IO_COLUMNS = `rows_fetched bigint unsigned NOT NULL = t.count_fetch
  fetch_latency bigint unsigned NOT NULL as time = t.sum_timer_fetch
  rows_inserted bigint unsigned NOT NULL = t.count_insert
  insert_latency bigint unsigned NOT NULL as time = t.sum_timer_insert
  rows_updated bigint unsigned NOT NULL = t.count_update
  update_latency bigint unsigned NOT NULL as time = t.sum_timer_update
  rows_deleted bigint unsigned NOT NULL = t.count_delete
  delete_latency bigint unsigned NOT NULL as time = t.sum_timer_delete
  io_read_requests decimal(42,0) = f.count_read
  io_read decimal(41,0) as bytes = f.sum_number_of_bytes_read
  io_read_latency decimal(42,0) as time = f.sum_timer_read
  io_write_requests decimal(42,0) = f.count_write
  io_write decimal(41,0) as bytes = f.sum_number_of_bytes_write
  io_write_latency decimal(42,0) as time = f.sum_timer_write
  io_misc_requests decimal(42,0) = f.count_misc
  io_misc_latency decimal(42,0) as time = f.sum_timer_misc`;

export const TABLE_VIEWS = `
schema_object_overview
  db varchar(64) COLLATE utf8mb3_bin NOT NULL = db
  object_type varchar(19) COLLATE utf8mb3_bin = object_type
  count bigint NOT NULL = COUNT(*)
FROM (SELECT table_schema AS db, table_type AS object_type FROM information_schema.tables
    UNION ALL SELECT routine_schema, routine_type FROM information_schema.routines
    UNION ALL SELECT table_schema, CONCAT('INDEX (', index_type, ')') FROM information_schema.statistics
    UNION ALL SELECT trigger_schema, 'TRIGGER' FROM information_schema.triggers
    UNION ALL SELECT event_schema, 'EVENT' FROM information_schema.events) AS objects
GROUP BY db, object_type
ORDER BY db, object_type

schema_auto_increment_columns
  table_schema varchar(64) COLLATE utf8mb3_bin NOT NULL = table_schema
  table_name varchar(64) COLLATE utf8mb3_bin NOT NULL = table_name
  column_name varchar(64) = column_name
  data_type longtext COLLATE utf8mb3_bin = data_type
  column_type mediumtext COLLATE utf8mb3_bin NOT NULL = column_type
  is_signed int NOT NULL = is_signed
  is_unsigned int NOT NULL = NOT is_signed
  max_value bigint unsigned = max_value
  auto_increment bigint unsigned = auto_increment
  auto_increment_ratio decimal(25,4) unsigned = auto_increment / max_value
FROM (SELECT c.table_schema, c.table_name, c.column_name, c.data_type, c.column_type, t.auto_increment,
    LOCATE('unsigned', c.column_type) = 0 AS is_signed,
    ~0 >> (64 + (LOCATE('unsigned', c.column_type) = 0) - CASE c.data_type WHEN 'tinyint' THEN 8
    WHEN 'smallint' THEN 16 WHEN 'mediumint' THEN 24 WHEN 'int' THEN 32 ELSE 64 END) AS max_value
    FROM information_schema.columns AS c
    JOIN information_schema.tables AS t ON t.table_schema = c.table_schema AND t.table_name = c.table_name
    WHERE c.extra = 'auto_increment' AND t.table_type = 'BASE TABLE'
    AND c.table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')) AS ids
ORDER BY auto_increment / max_value DESC, max_value

x$schema_flattened_keys
  table_schema varchar(64) COLLATE utf8mb3_bin NOT NULL = table_schema
  table_name varchar(64) COLLATE utf8mb3_bin NOT NULL = table_name
  index_name varchar(64) = index_name
  non_unique int = MAX(non_unique)
  subpart_exists bigint = MAX(sub_part IS NOT NULL)
  index_columns text = GROUP_CONCAT(column_name ORDER BY seq_in_index)
FROM information_schema.statistics
WHERE index_type = 'BTREE' AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
GROUP BY table_schema, table_name, index_name

schema_redundant_indexes
  table_schema varchar(64) COLLATE utf8mb3_bin NOT NULL = redundant.table_schema
  table_name varchar(64) COLLATE utf8mb3_bin NOT NULL = redundant.table_name
  redundant_index_name varchar(64) = redundant.index_name
  redundant_index_columns text = redundant.index_columns
  redundant_index_non_unique int = redundant.non_unique
  dominant_index_name varchar(64) = dominant.index_name
  dominant_index_columns text = dominant.index_columns
  dominant_index_non_unique int = dominant.non_unique
  subpart_exists int NOT NULL = redundant.subpart_exists OR dominant.subpart_exists
  sql_drop_index varchar(223) = CONCAT('ALTER TABLE \`', redundant.table_schema, '\`.\`', redundant.table_name,
    '\` DROP INDEX \`', redundant.index_name, '\`')
FROM x$schema_flattened_keys AS redundant
JOIN x$schema_flattened_keys AS dominant USING (table_schema, table_name)
WHERE redundant.index_name <> dominant.index_name AND CASE
    WHEN redundant.index_columns = dominant.index_columns THEN redundant.non_unique > dominant.non_unique
    OR (redundant.non_unique = dominant.non_unique
    AND IF(redundant.index_name = 'PRIMARY', '', redundant.index_name) > IF(dominant.index_name = 'PRIMARY', '', dominant.index_name))
    WHEN LOCATE(CONCAT(redundant.index_columns, ','), dominant.index_columns) = 1 THEN redundant.non_unique = 1
    ELSE LOCATE(CONCAT(dominant.index_columns, ','), redundant.index_columns) = 1 AND dominant.non_unique = 0 END

schema_index_statistics x$
  table_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = object_schema
  table_name varchar(64) COLLATE utf8mb4_0900_ai_ci = object_name
  index_name varchar(64) COLLATE utf8mb4_0900_ai_ci = index_name
  rows_selected bigint unsigned NOT NULL = count_fetch
  select_latency bigint unsigned NOT NULL as time = sum_timer_fetch
  rows_inserted bigint unsigned NOT NULL = count_insert
  insert_latency bigint unsigned NOT NULL as time = sum_timer_insert
  rows_updated bigint unsigned NOT NULL = count_update
  update_latency bigint unsigned NOT NULL as time = sum_timer_update
  rows_deleted bigint unsigned NOT NULL = count_delete
  delete_latency bigint unsigned NOT NULL as time = sum_timer_delete
FROM performance_schema.table_io_waits_summary_by_index_usage
WHERE index_name IS NOT NULL
ORDER BY sum_timer_wait DESC

schema_unused_indexes
  object_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = object_schema
  object_name varchar(64) COLLATE utf8mb4_0900_ai_ci = object_name
  index_name varchar(64) COLLATE utf8mb4_0900_ai_ci = index_name
FROM performance_schema.table_io_waits_summary_by_index_usage
WHERE index_name <> 'PRIMARY' AND count_star = 0 AND object_schema <> 'mysql'
    AND (object_schema, object_name, index_name) NOT IN (SELECT table_schema, table_name, index_name
    FROM information_schema.statistics WHERE non_unique = 0)
ORDER BY object_schema, object_name

schema_tables_with_full_table_scans x$
  object_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = object_schema
  object_name varchar(64) COLLATE utf8mb4_0900_ai_ci = object_name
  rows_full_scanned bigint unsigned NOT NULL = count_read
  latency bigint unsigned NOT NULL as time = sum_timer_wait
FROM performance_schema.table_io_waits_summary_by_index_usage
WHERE index_name IS NULL AND count_read > 0
ORDER BY count_read DESC

x$ps_schema_table_statistics_io
  table_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = extract_schema_from_file_name(file_name)
  table_name varchar(64) COLLATE utf8mb4_0900_ai_ci = extract_table_from_file_name(file_name)
  count_read decimal(42,0) = SUM(count_read)
  sum_number_of_bytes_read decimal(41,0) = SUM(sum_number_of_bytes_read)
  sum_timer_read decimal(42,0) = SUM(sum_timer_read)
  count_write decimal(42,0) = SUM(count_write)
  sum_number_of_bytes_write decimal(41,0) = SUM(sum_number_of_bytes_write)
  sum_timer_write decimal(42,0) = SUM(sum_timer_write)
  count_misc decimal(42,0) = SUM(count_misc)
  sum_timer_misc decimal(42,0) = SUM(sum_timer_misc)
FROM performance_schema.file_summary_by_instance
GROUP BY table_schema, table_name

schema_table_statistics x$
  table_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = t.object_schema
  table_name varchar(64) COLLATE utf8mb4_0900_ai_ci = t.object_name
  total_latency bigint unsigned NOT NULL as time = t.sum_timer_wait
  ${ROW_AND_IO_COLUMNS}
FROM performance_schema.table_io_waits_summary_by_table AS t
LEFT JOIN x$ps_schema_table_statistics_io AS f ON f.table_schema = t.object_schema AND f.table_name = t.object_name
ORDER BY t.sum_timer_wait DESC

schema_table_statistics_with_buffer x$
  table_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = t.object_schema
  table_name varchar(64) COLLATE utf8mb4_0900_ai_ci = t.object_name
  ${ROW_AND_IO_COLUMNS}
  innodb_buffer_allocated decimal(44,0) as bytes = b.allocated
  innodb_buffer_data decimal(44,0) as bytes = b.data
  innodb_buffer_free decimal(45,0) as bytes = b.allocated - b.data
  innodb_buffer_pages bigint = b.pages
  innodb_buffer_pages_hashed bigint = b.pages_hashed
  innodb_buffer_pages_old bigint = b.pages_old
  innodb_buffer_rows_cached decimal(45,0) = b.rows_cached
FROM performance_schema.table_io_waits_summary_by_table AS t
LEFT JOIN x$ps_schema_table_statistics_io AS f ON f.table_schema = t.object_schema AND f.table_name = t.object_name
LEFT JOIN x$innodb_buffer_stats_by_table AS b ON b.object_schema = t.object_schema AND b.object_name = t.object_name
ORDER BY t.sum_timer_wait DESC

innodb_buffer_stats_by_table x$
  object_schema text = SUBSTRING_INDEX(REPLACE(table_name, '\`', ''), '.', 1)
  object_name text = SUBSTRING_INDEX(REPLACE(table_name, '\`', ''), '.', -1)
  allocated decimal(44,0) as bytes = SUM(IF(compressed_size = 0, 16384, compressed_size))
  data decimal(44,0) as bytes = SUM(data_size)
  pages bigint NOT NULL = COUNT(*)
  pages_hashed bigint NOT NULL = COUNT(IF(is_hashed = 'YES', 1, NULL))
  pages_old bigint NOT NULL = COUNT(IF(is_old = 'YES', 1, NULL))
  rows_cached decimal(45,0) = SUM(number_records)
FROM information_schema.innodb_buffer_page
WHERE table_name IS NOT NULL
GROUP BY object_schema, object_name
ORDER BY SUM(IF(compressed_size = 0, 16384, compressed_size)) DESC

innodb_buffer_stats_by_schema x$
  object_schema text = object_schema
  allocated decimal(44,0) as bytes = SUM(allocated)
  data decimal(44,0) as bytes = SUM(data)
  pages bigint NOT NULL = SUM(pages)
  pages_hashed bigint NOT NULL = SUM(pages_hashed)
  pages_old bigint NOT NULL = SUM(pages_old)
  rows_cached decimal(45,0) = SUM(rows_cached)
FROM x$innodb_buffer_stats_by_table
GROUP BY object_schema
ORDER BY SUM(allocated) DESC
`;
