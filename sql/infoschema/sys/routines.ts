/** The functions and procedures of the `sys` schema, implemented as ordinary stored programs. */

import type { DatabaseId } from '../../../base/index.ts';
import { type ProgramInfo, programKey, type RoutineInfo } from '../../statement/program-info.ts';
import { SYS_DEFINER } from './parse-views.ts';

interface Routine {
  readonly name: string;
  readonly parameters: string;
  /** The return type of a function. */
  readonly returns?: string;
  readonly dataAccess: RoutineInfo['dataAccess'];
  /** The function's result depends on more than its arguments. */
  readonly isVolatile?: true;
  readonly body: string;
}

const YES_OR_NO = "enum('YES','NO') CHARSET utf8mb4";

const FUNCTIONS: readonly Routine[] = [
  {
    name: 'extract_schema_from_file_name',
    parameters: 'path VARCHAR(512)',
    returns: 'varchar(64) CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: "RETURN LEFT(SUBSTRING_INDEX(SUBSTRING_INDEX(REPLACE(path, '\\\\', '/'), '/', -2), '/', 1), 64)",
  },
  {
    name: 'extract_table_from_file_name',
    parameters: 'path VARCHAR(512)',
    returns: 'varchar(64) CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: "RETURN LEFT(SUBSTRING_INDEX(SUBSTRING_INDEX(REPLACE(path, '\\\\', '/'), '/', -1), '.', 1), 64)",
  },
  {
    name: 'format_bytes',
    parameters: 'bytes TEXT',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: 'RETURN FORMAT_BYTES(bytes)',
  },
  {
    name: 'format_path',
    parameters: 'in_path VARCHAR(512)',
    returns: 'varchar(512) CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: `RETURN CASE
  WHEN in_path LIKE CONCAT(@@datadir, '_%') THEN CONCAT('@@datadir/', SUBSTRING(in_path, CHAR_LENGTH(@@datadir) + 1))
  WHEN in_path LIKE CONCAT(@@tmpdir, '/%') THEN CONCAT('@@tmpdir', SUBSTRING(in_path, CHAR_LENGTH(@@tmpdir) + 1))
  ELSE in_path END`,
  },
  {
    name: 'format_statement',
    parameters: 'statement LONGTEXT',
    returns: 'longtext CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: `BEGIN
  DECLARE half INT;
  IF @sys.statement_truncate_len IS NULL THEN
    SET @sys.statement_truncate_len = sys_get_config('statement_truncate_len', 64);
  END IF;
  IF CHAR_LENGTH(statement) > @sys.statement_truncate_len THEN
    SET half = GREATEST(@sys.statement_truncate_len DIV 2 - 2, 0);
    SET statement = CONCAT(LEFT(statement, half), ' ... ', RIGHT(statement, half));
  END IF;
  RETURN REPLACE(statement, '\\n', ' ');
END`,
  },
  {
    name: 'format_time',
    parameters: 'picoseconds TEXT',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: `RETURN CASE
  WHEN picoseconds >= 604800000000000000 THEN CONCAT(ROUND(picoseconds / 604800000000000000, 2), ' w')
  WHEN picoseconds >= 86400000000000000 THEN CONCAT(ROUND(picoseconds / 86400000000000000, 2), ' d')
  WHEN picoseconds >= 3600000000000000 THEN CONCAT(ROUND(picoseconds / 3600000000000000, 2), ' h')
  WHEN picoseconds >= 60000000000000 THEN CONCAT(ROUND(picoseconds / 60000000000000, 2), ' m')
  WHEN picoseconds >= 1000000000000 THEN CONCAT(ROUND(picoseconds / 1000000000000, 2), ' s')
  WHEN picoseconds >= 1000000000 THEN CONCAT(ROUND(picoseconds / 1000000000, 2), ' ms')
  WHEN picoseconds >= 1000000 THEN CONCAT(ROUND(picoseconds / 1000000, 2), ' us')
  WHEN picoseconds >= 1000 THEN CONCAT(ROUND(picoseconds / 1000, 2), ' ns')
  ELSE CONCAT(picoseconds, ' ps') END`,
  },
  {
    name: 'list_add',
    parameters: 'in_list TEXT, in_add_value TEXT',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'CONTAINS SQL',
    body: `BEGIN
  IF in_add_value IS NULL THEN
    SIGNAL SQLSTATE '02200' SET MYSQL_ERRNO = 1138,
      MESSAGE_TEXT = 'Function sys.list_add: in_add_value input variable should not be NULL';
  END IF;
  RETURN IF(IFNULL(in_list, '') = '', in_add_value, CONCAT(TRIM(TRAILING ',' FROM in_list), ',', in_add_value));
END`,
  },
  {
    // Doubling each comma gives every item its own pair of delimiters, which is removed with it.
    name: 'list_drop',
    parameters: 'in_list TEXT, in_drop_value TEXT',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'CONTAINS SQL',
    body: `BEGIN
  DECLARE items LONGTEXT DEFAULT CONCAT(',', REPLACE(in_list, ',', ',,'), ',');
  IF in_drop_value IS NULL THEN
    SIGNAL SQLSTATE '02200' SET MYSQL_ERRNO = 1138,
      MESSAGE_TEXT = 'Function sys.list_drop: in_drop_value input variable should not be NULL';
  END IF;
  SET items = REPLACE(REPLACE(items, CONCAT(',', in_drop_value, ','), ''), CONCAT(', ', in_drop_value, ','), '');
  RETURN TRIM(BOTH ',' FROM REPLACE(items, ',,', ','));
END`,
  },
  {
    name: 'ps_is_account_enabled',
    parameters: 'in_host VARCHAR(255), in_user VARCHAR(32)',
    returns: YES_OR_NO,
    dataAccess: 'READS SQL DATA',
    body: `RETURN IF(EXISTS(SELECT 1 FROM performance_schema.setup_actors
  WHERE host IN ('%', in_host) AND user IN ('%', in_user) AND enabled = 'YES'), 'YES', 'NO')`,
  },
  {
    name: 'ps_is_consumer_enabled',
    parameters: 'in_consumer VARCHAR(64)',
    returns: YES_OR_NO,
    dataAccess: 'READS SQL DATA',
    body: `BEGIN
  DECLARE found VARCHAR(3) DEFAULT (SELECT enabled FROM performance_schema.setup_consumers WHERE name = in_consumer);
  DECLARE problem TEXT DEFAULT CONCAT('Invalid argument error: ', in_consumer, ' in function sys.ps_is_consumer_enabled.');
  IF found IS NULL AND in_consumer IS NOT NULL THEN
    SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 3047, MESSAGE_TEXT = problem;
  END IF;
  RETURN found;
END`,
  },
  {
    name: 'ps_is_thread_instrumented',
    parameters: 'in_connection_id BIGINT UNSIGNED',
    returns: "enum('YES','NO','UNKNOWN') CHARSET utf8mb4",
    dataAccess: 'READS SQL DATA',
    isVolatile: true,
    body: `RETURN IF(in_connection_id IS NULL, NULL, IFNULL(
  (SELECT instrumented FROM performance_schema.threads WHERE processlist_id = in_connection_id), 'UNKNOWN'))`,
  },
  {
    name: 'ps_thread_account',
    parameters: 'in_thread_id BIGINT UNSIGNED',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'READS SQL DATA',
    isVolatile: true,
    body: `RETURN (SELECT IF(type = 'FOREGROUND', CONCAT(processlist_user, '@', processlist_host), type)
  FROM performance_schema.threads WHERE thread_id = in_thread_id)`,
  },
  {
    name: 'ps_thread_id',
    parameters: 'in_connection_id BIGINT UNSIGNED',
    returns: 'bigint unsigned',
    dataAccess: 'READS SQL DATA',
    isVolatile: true,
    body: `RETURN (SELECT thread_id FROM performance_schema.threads
  WHERE processlist_id = IFNULL(in_connection_id, CONNECTION_ID()))`,
  },
  {
    name: 'quote_identifier',
    parameters: 'in_identifier TEXT',
    returns: 'text CHARSET utf8mb4',
    dataAccess: 'NO SQL',
    body: "RETURN CONCAT('`', REPLACE(in_identifier, '`', '``'), '`')",
  },
  {
    name: 'sys_get_config',
    parameters: 'in_variable_name VARCHAR(128), in_default_value VARCHAR(128)',
    returns: 'varchar(128) CHARSET utf8mb4',
    dataAccess: 'READS SQL DATA',
    body: 'RETURN IFNULL((SELECT value FROM sys.sys_config WHERE variable = in_variable_name), in_default_value)',
  },
  {
    name: 'version_major',
    parameters: '',
    returns: 'tinyint unsigned',
    dataAccess: 'NO SQL',
    isVolatile: true,
    body: "RETURN SUBSTRING_INDEX(VERSION(), '.', 1)",
  },
  {
    name: 'version_minor',
    parameters: '',
    returns: 'tinyint unsigned',
    dataAccess: 'NO SQL',
    isVolatile: true,
    body: "RETURN SUBSTRING_INDEX(SUBSTRING_INDEX(VERSION(), '.', 2), '.', -1)",
  },
  {
    name: 'version_patch',
    parameters: '',
    returns: 'tinyint unsigned',
    dataAccess: 'NO SQL',
    isVolatile: true,
    body: "RETURN SUBSTRING_INDEX(SUBSTRING_INDEX(VERSION(), '-', 1), '.', -1)",
  },
];

const PROCEDURES: readonly Routine[] = [
  {
    name: 'create_synonym_db',
    parameters: 'in_db_name VARCHAR(64), in_synonym VARCHAR(64)',
    dataAccess: 'MODIFIES SQL DATA',
    body: `BEGIN
  DECLARE made INT DEFAULT 0;
  DECLARE is_done BOOLEAN DEFAULT FALSE;
  DECLARE name, problem TEXT;
  DECLARE names CURSOR FOR SELECT table_name FROM information_schema.tables WHERE table_schema = in_db_name;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET is_done = TRUE;
  IF NOT EXISTS(SELECT 1 FROM information_schema.schemata WHERE schema_name = in_db_name) THEN
    SET problem = CONCAT('Unknown database ', in_db_name);
  ELSEIF EXISTS(SELECT 1 FROM information_schema.schemata WHERE schema_name = in_synonym) THEN
    SET problem = CONCAT('Can''t create database ', in_synonym, '; database exists');
  END IF;
  IF problem IS NOT NULL THEN
    SIGNAL SQLSTATE 'HY000' SET MESSAGE_TEXT = problem;
  END IF;
  CALL sys.execute_prepared_stmt(CONCAT('CREATE DATABASE ', sys.quote_identifier(in_synonym)));
  OPEN names;
  every_name: LOOP
    FETCH names INTO name;
    IF is_done THEN
      LEAVE every_name;
    END IF;
    CALL sys.execute_prepared_stmt(CONCAT('CREATE SQL SECURITY INVOKER VIEW ',
      sys.quote_identifier(in_synonym), '.', sys.quote_identifier(name),
      ' AS SELECT * FROM ', sys.quote_identifier(in_db_name), '.', sys.quote_identifier(name)));
    SET made = made + 1;
  END LOOP;
  CLOSE names;
  SELECT CONCAT('Created ', made, ' view', IF(made = 1, '', 's'), ' in the ', sys.quote_identifier(in_synonym), ' database')
    AS summary;
END`,
  },
  {
    name: 'execute_prepared_stmt',
    parameters: 'IN in_query LONGTEXT',
    dataAccess: 'READS SQL DATA',
    body: `BEGIN
  IF IFNULL(in_query, '') = '' THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'The @sys.execute_prepared_stmt.sql must contain a query';
  END IF;
  SET @sys.execute_prepared_stmt.sql = in_query;
  PREPARE sys_statement FROM @sys.execute_prepared_stmt.sql;
  EXECUTE sys_statement;
  DEALLOCATE PREPARE sys_statement;
  SET @sys.execute_prepared_stmt.sql = NULL;
END`,
  },
  {
    name: 'ps_setup_show_disabled_consumers',
    parameters: '',
    dataAccess: 'READS SQL DATA',
    body: `SELECT name AS disabled_consumers FROM performance_schema.setup_consumers
  WHERE enabled = 'NO' ORDER BY disabled_consumers`,
  },
  {
    name: 'ps_setup_show_enabled_consumers',
    parameters: '',
    dataAccess: 'READS SQL DATA',
    body: `SELECT name AS enabled_consumers FROM performance_schema.setup_consumers
  WHERE enabled = 'YES' ORDER BY enabled_consumers`,
  },
  {
    name: 'ps_truncate_all_tables',
    parameters: 'IN in_verbose BOOLEAN',
    dataAccess: 'MODIFIES SQL DATA',
    body: `BEGIN
  TRUNCATE TABLE performance_schema.events_statements_summary_by_digest;
  TRUNCATE TABLE performance_schema.events_statements_summary_global_by_event_name;
  SELECT 'Truncated 2 tables' AS summary;
END`,
  },
  {
    // Temporary tables are not in information_schema.
    name: 'table_exists',
    parameters:
      "IN in_db VARCHAR(64), IN in_table VARCHAR(64), OUT out_exists ENUM('', 'BASE TABLE', 'VIEW', 'TEMPORARY')",
    dataAccess: 'CONTAINS SQL',
    body: `BEGIN
  DECLARE is_missing BOOLEAN DEFAULT FALSE;
  DECLARE CONTINUE HANDLER FOR 1146 SET is_missing = TRUE;
  SET out_exists = (SELECT IF(table_type = 'BASE TABLE', table_type, 'VIEW') FROM information_schema.tables
    WHERE table_schema = in_db AND table_name = in_table);
  IF out_exists IS NULL THEN
    SET @sys.table_exists.sql = CONCAT('SELECT 1 FROM ', sys.quote_identifier(in_db), '.', sys.quote_identifier(in_table));
    PREPARE sys_table_exists FROM @sys.table_exists.sql;
    SET out_exists = IF(is_missing, '', 'TEMPORARY');
    IF NOT is_missing THEN
      DEALLOCATE PREPARE sys_table_exists;
    END IF;
    SET @sys.table_exists.sql = NULL;
  END IF;
END`,
  },
];

const SQL_MODE =
  'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';

function programInfo(
  kind: 'function' | 'procedure',
  { name, parameters, returns, dataAccess, isVolatile, body }: Routine,
  databaseId: DatabaseId,
  id: number,
): ProgramInfo {
  return {
    id,
    databaseId,
    database: 'sys',
    kind,
    name,
    definer: SYS_DEFINER,
    body,
    comment: '',
    sqlMode: SQL_MODE,
    characterSetClient: 'utf8mb4',
    collationConnection: 'utf8mb4_0900_ai_ci',
    databaseCollation: 'utf8mb4_0900_ai_ci',
    createdAt: 0,
    alteredAt: 0,
    routine: {
      parameters,
      returns: returns ?? '',
      isDeterministic: kind === 'function' && isVolatile !== true,
      dataAccess,
      security: 'INVOKER',
    },
  };
}

/** Returns the routines by `programKey`. */
export function sysRoutines(databaseId: DatabaseId): ReadonlyMap<string, ProgramInfo> {
  const all = [
    ...FUNCTIONS.map((routine) => ['function', routine] as const),
    ...PROCEDURES.map((routine) => ['procedure', routine] as const),
  ];
  return new Map(
    all.map(([kind, routine], i) => [programKey(kind, routine.name), programInfo(kind, routine, databaseId, i + 1)]),
  );
}
