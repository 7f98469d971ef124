/**
 * The statements that real binlog consumers send, with the results of a MySQL that has GTIDs and full row metadata. `*`
 * stands for server-specific values.
 */

/** Columns and rows, or undefined for statements that return OK. */
export type CdcAnswer = readonly [columns: string, ...rows: readonly (readonly (string | null)[])[]] | undefined;

export const CDC_SETUP = [
  'CREATE DATABASE shop',
  'CREATE TABLE shop.item (id INT PRIMARY KEY, name VARCHAR(30) NOT NULL, KEY (name))',
  "INSERT INTO shop.item VALUES (1, 'tea')",
  'ANALYZE TABLE shop.item',
];

export const CDC_STATEMENTS: Readonly<Record<string, readonly (readonly [sql: string, answer?: CdcAnswer])[]>> = {
  'Debezium 3.7': [
    [
      'SHOW BINARY LOG STATUS',
      ['File,Position,Binlog_Do_DB,Binlog_Ignore_DB,Executed_Gtid_Set', ['*', '*', '', '', '*']],
    ],
    ['SELECT version()', ['version()', ['*']]],
    ["SHOW GLOBAL VARIABLES LIKE 'binlog_format'", ['Variable_name,Value', ['binlog_format', 'ROW']]],
    ["SHOW GLOBAL VARIABLES LIKE 'binlog_row_image'", ['Variable_name,Value', ['binlog_row_image', 'FULL']]],
    ['SELECT 1', ['1', ['1']]],
    [
      "SHOW FULL TABLES IN `shop` where Table_Type = 'BASE TABLE'",
      ['Tables_in_shop,Table_type', ['item', 'BASE TABLE']],
    ],
    ['SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ'],
    ['SET SESSION lock_wait_timeout=10'],
    ['SET SESSION innodb_lock_wait_timeout=10'],
    ['FLUSH TABLES WITH READ LOCK'],
    ['SET TRANSACTION ISOLATION LEVEL REPEATABLE READ'],
    ['START TRANSACTION WITH CONSISTENT SNAPSHOT'],
    [
      'SHOW BINARY LOG STATUS',
      ['File,Position,Binlog_Do_DB,Binlog_Ignore_DB,Executed_Gtid_Set', ['*', '*', '', '', '*']],
    ],
    [
      "SHOW VARIABLES WHERE Variable_name IN ('character_set_server','collation_server')",
      ['Variable_name,Value', ['character_set_server', 'utf8mb4'], ['collation_server', 'utf8mb4_0900_ai_ci']],
    ],
    [
      "SHOW VARIABLES WHERE Variable_name = 'sql_mode'",
      [
        'Variable_name,Value',
        [
          'sql_mode',
          'IGNORE_SPACE,ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION',
        ],
      ],
    ],
    [
      "SELECT schema_name, default_character_set_name, default_collation_name FROM information_schema.schemata WHERE schema_name = 'shop'",
      ['SCHEMA_NAME,DEFAULT_CHARACTER_SET_NAME,DEFAULT_COLLATION_NAME', ['shop', 'utf8mb4', 'utf8mb4_0900_ai_ci']],
    ],
    [
      'SHOW CREATE TABLE `shop`.`item`',
      [
        'Table,Create Table',
        [
          'item',
          'CREATE TABLE `item` (\n  `id` int NOT NULL,\n  `name` varchar(30) NOT NULL,\n  PRIMARY KEY (`id`),\n  KEY `name` (`name`)\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci',
        ],
      ],
    ],
    ['UNLOCK TABLES'],
    ['SELECT CURRENT_TIMESTAMP', ['CURRENT_TIMESTAMP', ['*']]],
    ['SET net_write_timeout=600'],
    ['SELECT `id`, `name` FROM `shop`.`item`', ['id,name', ['1', 'tea']]],
    ['SET net_write_timeout=60'],
    ['ROLLBACK'],
    ["SHOW SESSION STATUS LIKE 'Ssl_version'", ['Variable_name,Value', ['Ssl_version', '']]],
    ["SHOW GLOBAL VARIABLES LIKE 'GTID_MODE'", ['Variable_name,Value', ['gtid_mode', 'ON']]],
    ['SELECT @@global.gtid_purged', ['@@global.gtid_purged', ['']]],
    ["show global variables like 'binlog_checksum'", ['Variable_name,Value', ['binlog_checksum', 'CRC32']]],
    ['set @master_binlog_checksum= @@global.binlog_checksum'],
    ['select @@server_id', ['@@server_id', ['*']]],
    ['set @master_heartbeat_period=48000000000'],
    ['SHOW BINARY LOGS', ['Log_name,File_size,Encrypted', ['*', '*', 'No']]],
    [
      "SELECT GTID_SUBTRACT('9f7f516d-1f80-446d-a147-75058e5f89b0:1-5', '9f7f516d-1f80-446d-a147-75058e5f89b0:2')",
      [
        "GTID_SUBTRACT('9f7f516d-1f80-446d-a147-75058e5f89b0:1-5', '9f7f516d-1f80-446d-a147-75058e5f89b0:2')",
        ['9f7f516d-1f80-446d-a147-75058e5f89b0:1:3-5'],
      ],
    ],
  ],
  'Canal 1.1.7': [
    ["show global variables like 'rds\\_%'", ['Variable_name,Value']],
    ["show global variables like 'polarx\\_%'", ['Variable_name,Value']],
    [
      "show full tables from `shop` where Table_type = 'BASE TABLE'",
      ['Tables_in_shop,Table_type', ['item', 'BASE TABLE']],
    ],
    ["show variables like 'server_id'", ['Variable_name,Value', ['server_id', '*']]],
    ['set wait_timeout=9999999'],
    ['set net_write_timeout=7200'],
    ['set net_read_timeout=7200'],
    ["set names 'binary'"],
    ['set @master_binlog_checksum= @@global.binlog_checksum'],
    ['set @slave_uuid=uuid()'],
    ["SET @mariadb_slave_capability='4'"],
    ['SET @master_heartbeat_period=15000000000'],
    ['select @@global.binlog_checksum', ['@@global.binlog_checksum', ['CRC32']]],
    ['select @@version_comment', ['@@version_comment', ['*']]],
    ['set names utf8mb4'],
    [
      'show binlog events limit 1',
      ['Log_name,Pos,Event_type,Server_id,End_log_pos,Info', ['*', '*', '*', '*', '*', '*']],
    ],
    ["show variables like 'binlog_format'", ['Variable_name,Value', ['binlog_format', 'ROW']]],
  ],
  'go-mysql 1.16': [
    ["SHOW GLOBAL VARIABLES LIKE 'BINLOG_CHECKSUM'", ['Variable_name,Value', ['binlog_checksum', 'CRC32']]],
    ["SET @master_binlog_checksum='NONE', @source_binlog_checksum='NONE'"],
    ['SET @master_heartbeat_period = 2000000000, @source_heartbeat_period = 2000000000'],
    [
      "SET @slave_uuid = 'b7f1c1d2-0000-11ef-8000-000000000001', @replica_uuid = 'b7f1c1d2-0000-11ef-8000-000000000001'",
    ],
    [
      'show full columns from `shop`.`item`',
      [
        'Field,Type,Collation,Null,Key,Default,Extra,Privileges,Comment',
        ['id', 'int', null, 'NO', 'PRI', null, '', 'select,insert,update,references', ''],
        ['name', 'varchar(30)', 'utf8mb4_0900_ai_ci', 'NO', 'MUL', null, '', 'select,insert,update,references', ''],
      ],
    ],
    [
      'show index from `shop`.`item`',
      [
        'Table,Non_unique,Key_name,Seq_in_index,Column_name,Collation,Cardinality,Sub_part,Packed,Null,Index_type,Comment,Index_comment,Visible,Expression',
        ['item', '0', 'PRIMARY', '1', 'id', 'A', '1', null, null, '', 'BTREE', '', '', 'YES', null],
        ['item', '1', 'name', '1', 'name', 'A', '1', null, null, '', 'BTREE', '', '', 'YES', null],
      ],
    ],
    [
      "SHOW VARIABLES WHERE Variable_name IN ('rpl_semi_sync_master_enabled', 'rpl_semi_sync_source_enabled')",
      ['Variable_name,Value'],
    ],
    ['SELECT @@GLOBAL.GTID_EXECUTED', ['@@GLOBAL.GTID_EXECUTED', ['*']]],
    ['FLUSH BINARY LOGS'],
  ],
  'python-mysql-replication 1.0': [
    ['SET NAMES utf8'],
    ['SET AUTOCOMMIT = 0'],
    ['SET AUTOCOMMIT = 1'],
    ["SHOW VARIABLES LIKE 'BINLOG_ROW_METADATA'", ['Variable_name,Value', ['binlog_row_metadata', 'FULL']]],
    ['SET @mariadb_slave_capability=4'],
  ],
  'zongji 0.9': [
    ['SELECT VERSION() AS version', ['version', ['*']]],
    ['select @@GLOBAL.binlog_checksum as checksum', ['checksum', ['CRC32']]],
    ['set @master_binlog_checksum=@@global.binlog_checksum'],
  ],
  'Flink CDC 3.6': [
    ['SELECT @@session.transaction_read_only', ['@@session.transaction_read_only', ['0']]],
    ['SELECT @@session.transaction_isolation', ['@@session.transaction_isolation', ['REPEATABLE-READ']]],
    [
      "SHOW GLOBAL VARIABLES LIKE 'binlog_row_value_options'",
      ['Variable_name,Value', ['binlog_row_value_options', '']],
    ],
    ['SELECT TIME_TO_SEC(TIMEDIFF(NOW(), UTC_TIMESTAMP()))', ['TIME_TO_SEC(TIMEDIFF(NOW(), UTC_TIMESTAMP()))', ['*']]],
  ],
  'MySQL replica': [
    ['SELECT UNIX_TIMESTAMP()', ['UNIX_TIMESTAMP()', ['*']]],
    ['SELECT @@GLOBAL.SERVER_ID', ['@@GLOBAL.SERVER_ID', ['*']]],
    ['SET @master_heartbeat_period = 30000001024, @source_heartbeat_period = 30000001024'],
    ['SET @master_binlog_checksum = @@global.binlog_checksum, @source_binlog_checksum = @@global.binlog_checksum'],
    ['SELECT @source_binlog_checksum', ['@source_binlog_checksum', ['CRC32']]],
    ['SELECT @@GLOBAL.GTID_MODE', ['@@GLOBAL.GTID_MODE', ['ON']]],
    ['SELECT @@GLOBAL.SERVER_UUID', ['@@GLOBAL.SERVER_UUID', ['*']]],
  ],
  'MariaDB replica': [
    ["SHOW VARIABLES LIKE 'SERVER_ID'", ['Variable_name,Value', ['server_id', '*']]],
    ['SET @master_binlog_checksum= @@global.binlog_checksum'],
    ['SELECT @master_binlog_checksum', ['@master_binlog_checksum', ['CRC32']]],
  ],
  Maxwell: [
    ['SHOW MASTER STATUS', ['File,Position,Binlog_Do_DB,Binlog_Ignore_DB,Executed_Gtid_Set', ['*', '*', '', '', '*']]],
    ['SELECT @@server_id as server_id', ['server_id', ['*']]],
    ["SHOW VARIABLES LIKE 'log_bin'", ['Variable_name,Value', ['log_bin', 'ON']]],
    ["SHOW VARIABLES LIKE 'read_only'", ['Variable_name,Value', ['read_only', 'OFF']]],
    ["SHOW VARIABLES LIKE 'log_slave_updates'", ['Variable_name,Value', ['log_slave_updates', 'ON']]],
    ["SHOW VARIABLES LIKE 'enforce_gtid_consistency'", ['Variable_name,Value', ['enforce_gtid_consistency', 'ON']]],
    ['select @@lower_case_table_names', ['@@lower_case_table_names', ['0']]],
    ['select @@character_set_server', ['@@character_set_server', ['utf8mb4']]],
  ],
};
