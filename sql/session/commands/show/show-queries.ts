/** The information_schema queries that implement simple SHOW statements, with MySQL's column names. */

import { quoteIdentifier } from '../../../../parser/index.ts';

interface ShowQueryDefinition {
  readonly firstColumn: string;
  readonly text: string;
  /** The column that names the database. */
  readonly schemaColumn: string;
}

function defineShowQuery(
  table: string,
  schemaColumn: string,
  columns: readonly (readonly [column: string, title: string])[],
  /** The column that LIKE filters. The default is the first one. */
  named = columns[0]?.[1] ?? '',
): ShowQueryDefinition {
  const list = columns.map(([column, title]) => `${column} AS ${quoteIdentifier(title)}`).join(', ');
  return {
    firstColumn: named,
    text: `SELECT ${list} FROM information_schema.${table}`,
    schemaColumn,
  };
}

const CREATION_CONTEXT_COLUMNS = [
  ['CHARACTER_SET_CLIENT', 'character_set_client'],
  ['COLLATION_CONNECTION', 'collation_connection'],
  ['DATABASE_COLLATION', 'Database Collation'],
] as const;

const ROUTINE_COLUMNS = [
  ['ROUTINE_SCHEMA', 'Db'],
  ['ROUTINE_NAME', 'Name'],
  ['ROUTINE_TYPE', 'Type'],
  ['DEFINER', 'Definer'],
  ['LAST_ALTERED', 'Modified'],
  ['CREATED', 'Created'],
  ['SECURITY_TYPE', 'Security_type'],
  ['ROUTINE_COMMENT', 'Comment'],
  ...CREATION_CONTEXT_COLUMNS,
] as const;

function routineStatusQuery(type: 'PROCEDURE' | 'FUNCTION'): ShowQueryDefinition {
  const fixed = defineShowQuery('ROUTINES', 'ROUTINE_SCHEMA', ROUTINE_COLUMNS, 'Name');
  return { ...fixed, text: `${fixed.text} WHERE ROUTINE_TYPE = '${type}'` };
}

const STATS_TABLE_COLUMNS = [
  ['TABLE_SCHEMA', 'Db_name'],
  ['TABLE_NAME', 'Table_name'],
  ['PARTITION_NAME', 'Partition_name'],
] as const;

/** For the columns whose titles differ from their names only in case. */
function titled(titles: string): (readonly [column: string, title: string])[] {
  return titles.split(' ').map((title) => [title.toUpperCase(), title]);
}

export const SHOW_QUERIES = {
  stats_meta: defineShowQuery('STATS_META', '', [
    ...STATS_TABLE_COLUMNS,
    ...titled('Update_time Modify_count Row_count Last_analyze_time'),
  ]),
  stats_healthy: defineShowQuery('STATS_META', '', [...STATS_TABLE_COLUMNS, ...titled('Healthy')]),
  'analyze status': defineShowQuery('ANALYZE_STATUS', '', [
    ...titled('Table_schema Table_name Partition_name Job_info Processed_rows Start_time End_time State Fail_reason'),
    ...titled('Instance Process_ID Remaining_seconds Progress Estimated_total_rows'),
  ]),
  index: defineShowQuery('STATISTICS', 'TABLE_SCHEMA', [
    ['TABLE_NAME', 'Table'],
    ['NON_UNIQUE', 'Non_unique'],
    ['INDEX_NAME', 'Key_name'],
    ['SEQ_IN_INDEX', 'Seq_in_index'],
    ['COLUMN_NAME', 'Column_name'],
    ['COLLATION', 'Collation'],
    ['CARDINALITY', 'Cardinality'],
    ['SUB_PART', 'Sub_part'],
    ['PACKED', 'Packed'],
    ['NULLABLE', 'Null'],
    ['INDEX_TYPE', 'Index_type'],
    ['COMMENT', 'Comment'],
    ['INDEX_COMMENT', 'Index_comment'],
    ['IS_VISIBLE', 'Visible'],
    ['EXPRESSION', 'Expression'],
  ]),
  'table status': defineShowQuery('TABLES', 'TABLE_SCHEMA', [
    ['TABLE_NAME', 'Name'],
    ['ENGINE', 'Engine'],
    ['VERSION', 'Version'],
    ['ROW_FORMAT', 'Row_format'],
    ['TABLE_ROWS', 'Rows'],
    ['AVG_ROW_LENGTH', 'Avg_row_length'],
    ['DATA_LENGTH', 'Data_length'],
    ['MAX_DATA_LENGTH', 'Max_data_length'],
    ['INDEX_LENGTH', 'Index_length'],
    ['DATA_FREE', 'Data_free'],
    ['AUTO_INCREMENT', 'Auto_increment'],
    ['CREATE_TIME', 'Create_time'],
    ['UPDATE_TIME', 'Update_time'],
    ['CHECK_TIME', 'Check_time'],
    ['TABLE_COLLATION', 'Collation'],
    ['CHECKSUM', 'Checksum'],
    ['CREATE_OPTIONS', 'Create_options'],
    ['TABLE_COMMENT', 'Comment'],
  ]),
  triggers: defineShowQuery(
    'TRIGGERS',
    'TRIGGER_SCHEMA',
    [
      ['TRIGGER_NAME', 'Trigger'],
      ['EVENT_MANIPULATION', 'Event'],
      ['EVENT_OBJECT_TABLE', 'Table'],
      ['ACTION_STATEMENT', 'Statement'],
      ['ACTION_TIMING', 'Timing'],
      ['CREATED', 'Created'],
      ['SQL_MODE', 'sql_mode'],
      ['DEFINER', 'Definer'],
      ...CREATION_CONTEXT_COLUMNS,
    ],
    'Table',
  ),
  events: defineShowQuery(
    'EVENTS',
    'EVENT_SCHEMA',
    [
      ['EVENT_SCHEMA', 'Db'],
      ['EVENT_NAME', 'Name'],
      ['DEFINER', 'Definer'],
      ['TIME_ZONE', 'Time zone'],
      ['EVENT_TYPE', 'Type'],
      ['EXECUTE_AT', 'Execute at'],
      ['INTERVAL_VALUE', 'Interval value'],
      ['INTERVAL_FIELD', 'Interval field'],
      ['STARTS', 'Starts'],
      ['ENDS', 'Ends'],
      ['STATUS', 'Status'],
      ['ORIGINATOR', 'Originator'],
      ...CREATION_CONTEXT_COLUMNS,
    ],
    'Name',
  ),
  'character set': defineShowQuery('CHARACTER_SETS', '', [
    ['CHARACTER_SET_NAME', 'Charset'],
    ['DESCRIPTION', 'Description'],
    ['DEFAULT_COLLATE_NAME', 'Default collation'],
    ['MAXLEN', 'Maxlen'],
  ]),
  collation: defineShowQuery('COLLATIONS', '', [
    ['COLLATION_NAME', 'Collation'],
    ['CHARACTER_SET_NAME', 'Charset'],
    ['ID', 'Id'],
    ['IS_DEFAULT', 'Default'],
    ['IS_COMPILED', 'Compiled'],
    ['SORTLEN', 'Sortlen'],
    ['PAD_ATTRIBUTE', 'Pad_attribute'],
  ]),
  engines: defineShowQuery('ENGINES', '', [
    ['ENGINE', 'Engine'],
    ['SUPPORT', 'Support'],
    ['COMMENT', 'Comment'],
    ['TRANSACTIONS', 'Transactions'],
    ['XA', 'XA'],
    ['SAVEPOINTS', 'Savepoints'],
  ]),
  plugins: defineShowQuery('PLUGINS', '', [
    ['PLUGIN_NAME', 'Name'],
    ['PLUGIN_STATUS', 'Status'],
    ['PLUGIN_TYPE', 'Type'],
    ['PLUGIN_LIBRARY', 'Library'],
    ['PLUGIN_LICENSE', 'License'],
  ]),
  config: defineShowQuery('CLUSTER_CONFIG', '', [
    ['TYPE', 'Type'],
    ['INSTANCE', 'Instance'],
    ['`KEY`', 'Name'],
    ['VALUE', 'Value'],
  ]),
  'procedure status': routineStatusQuery('PROCEDURE'),
  'function status': routineStatusQuery('FUNCTION'),
} as const;
