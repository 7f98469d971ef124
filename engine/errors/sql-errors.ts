/**
 * The table of SQL errors. Each constructor returns a SqlError with the number, SQLSTATE and wording of MySQL 8.0, and
 * is named after MySQL's symbol without `ER_`. Values that MySQL truncates in a message (`%-.64s`) are truncated here
 * too.
 */

import { accountErrors } from './account-errors.ts';
import { ddlErrors } from './ddl-errors.ts';
import { fileErrors } from './file-errors.ts';
import { foreignKeyErrors } from './foreign-key-errors.ts';
import { jsonErrors } from './json-errors.ts';
import { partitionErrors } from './partition-errors.ts';
import { placementErrors } from './placement-errors.ts';
import { programErrors } from './program-errors.ts';
import { recoveryErrors } from './recovery-errors.ts';
import { replicationErrors } from './replication-errors.ts';
import { resourceErrors } from './resource-errors.ts';
import { cut, error, type SqlError, type SqlWarning } from './sql-error.ts';
import { ttlErrors } from './ttl-errors.ts';
import { vectorErrors } from './vector-errors.ts';
import { windowErrors } from './window-errors.ts';

/** Escapes the NUL bytes that pad a BINARY value. */
function withoutNuls(text: string): string {
  return text.replaceAll('\0', '\\x00');
}

/** Rounding causes this note for many rows, so it is built without an error object and its stack trace. */
export function dataTruncatedNote(column: string, row: number): SqlWarning {
  return { level: 'Note', errno: 1265, message: `Data truncated for column '${column}' at row ${row}` };
}

export const sqlErrors = {
  ...ddlErrors,
  ...fileErrors,
  ...jsonErrors,
  ...windowErrors,
  ...foreignKeyErrors,
  ...replicationErrors,
  ...partitionErrors,
  ...placementErrors,
  ...ttlErrors,
  ...vectorErrors,
  ...programErrors,
  ...recoveryErrors,
  ...accountErrors,
  ...resourceErrors,
  dbCreateExists: (name: string) => error(1007, 'HY000', `Can't create database '${name}'; database exists`),
  dbDropExists: (name: string) => error(1008, 'HY000', `Can't drop database '${name}'; database doesn't exist`),
  diskFull: (path: string) =>
    error(
      1021,
      'HY000',
      `Disk full (${path}); waiting for someone to free some space... (errno: 28 - No space left on device)`,
    ),
  errorOnWrite: (path: string, errno: number, reason: string) =>
    error(1026, 'HY000', `Error writing file '${path}' (errno: ${errno} - ${reason})`),
  keyNotFound: (table: string) => error(1032, 'HY000', `Can't find record in '${table}'`),
  getErrno: (errno: number, reason: string) =>
    error(1030, 'HY000', `Got error ${errno} - '${reason}' from storage engine`),
  conCountError: () => error(1040, '08004', 'Too many connections'),
  handshakeError: () => error(1043, '08S01', 'Bad handshake'),
  dbAccessDenied: (user: string, host: string, database: string) =>
    error(1044, '42000', `Access denied for user '${user}'@'${host}' to database '${database}'`),
  accessDenied: (user: string, host: string, usingPassword: boolean) =>
    error(
      1045,
      '28000',
      `Access denied for user '${user}'@'${host}' (using password: ${usingPassword ? 'YES' : 'NO'})`,
    ),
  noDb: () => error(1046, '3D000', 'No database selected'),
  unknownCommand: () => error(1047, '08S01', 'Unknown command'),
  badNull: (column: string) => error(1048, '23000', `Column '${column}' cannot be null`),
  badDb: (name: string) => error(1049, '42000', `Unknown database '${name}'`),
  tableExists: (name: string) => error(1050, '42S01', `Table '${name}' already exists`),
  /** `name` may be a list, as DROP TABLE reports it: 'db.a,db.b'. */
  badTable: (name: string) => error(1051, '42S02', `Unknown table '${name}'`),
  nonUniq: (column: string, clause: string) => error(1052, '23000', `Column '${column}' in ${clause} is ambiguous`),
  serverShutdown: () => error(1053, '08S01', 'Server shutdown in progress'),
  badField: (column: string, clause: string) => error(1054, '42S22', `Unknown column '${column}' in '${clause}'`),
  /** ONLY_FULL_GROUP_BY's long form of 1055; `where` is 'SELECT list', 'ORDER BY clause' or 'HAVING clause'. */
  wrongFieldWithGroupV2: (position: number, where: string, column: string) =>
    error(
      1055,
      '42000',
      `Expression #${position} of ${where} is not in GROUP BY clause and contains nonaggregated column '${column}' which is not functionally dependent on columns in GROUP BY clause; this is incompatible with sql_mode=only_full_group_by`,
    ),
  wrongGroupField: (expression: string) => error(1056, '42000', `Can't group on '${expression}'`),
  tooLongIdent: (name: string) => error(1059, '42000', `Identifier name '${cut(name, 100)}' is too long`),
  dupFieldName: (name: string) => error(1060, '42S21', `Duplicate column name '${name}'`),
  dupKeyName: (name: string) => error(1061, '42000', `Duplicate key name '${name}'`),
  /** `key` is `table.index`. Composite values are joined with '-'. */
  dupEntry: (value: string, key: string) =>
    error(1062, '23000', `Duplicate entry '${cut(value, 64)}' for key '${cut(key, 385)}'`),
  wrongFieldSpec: (column: string) => error(1063, '42000', `Incorrect column specifier for column '${column}'`),
  /** `near` is the rest of the statement from the offending token on; MySQL shows 80 characters of it. */
  parseError: (near: string, line: number) =>
    error(
      1064,
      '42000',
      `You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax to use near '${cut(near, 80)}' at line ${line}`,
    ),
  emptyQuery: () => error(1065, '42000', 'Query was empty'),
  nonUniqTable: (alias: string) => error(1066, '42000', `Not unique table/alias: '${alias}'`),
  invalidDefault: (column: string) => error(1067, '42000', `Invalid default value for '${column}'`),
  multiplePriKey: () => error(1068, '42000', 'Multiple primary key defined'),
  tooManyKeys: (max: number) => error(1069, '42000', `Too many keys specified; max ${max} keys allowed`),
  tooManyKeyParts: (max: number) => error(1070, '42000', `Too many key parts specified; max ${max} parts allowed`),
  tooLongKey: (maxBytes: number) =>
    error(1071, '42000', `Specified key was too long; max key length is ${maxBytes} bytes`),
  tooLongStoredKey: (limit: string) => error(1071, '42000', `Specified key was too long; ${limit}`),
  keyColumnDoesNotExist: (column: string) => error(1072, '42000', `Key column '${column}' doesn't exist in table`),
  tooBigFieldLength: (column: string, max: number) =>
    error(1074, '42000', `Column length too big for column '${column}' (max = ${max}); use BLOB or TEXT instead`),
  wrongAutoKey: () =>
    error(
      1075,
      '42000',
      'Incorrect table definition; there can be only one auto column and it must be defined as a key',
    ),
  wrongSubKey: () =>
    error(
      1089,
      'HY000',
      "Incorrect prefix key; the used key part isn't a string, the used length is longer than the key part, or the storage engine doesn't support unique prefix keys",
    ),
  cantRemoveAllFields: () =>
    error(1090, '42000', "You can't delete all columns with ALTER TABLE; use DROP TABLE instead"),
  cantDropFieldOrKey: (name: string) => error(1091, '42000', `Can't DROP '${name}'; check that column/key exists`),
  updateTableUsed: (table: string) =>
    error(1093, 'HY000', `You can't specify target table '${table}' for update in FROM clause`),
  noSuchThread: (id: number | bigint) => error(1094, 'HY000', `Unknown thread id: ${id}`),
  killDenied: (id: number | bigint) => error(1095, 'HY000', `You are not owner of thread ${id}`),
  noTablesUsed: () => error(1096, 'HY000', 'No tables used'),
  tableNotLockedForWrite: (table: string) =>
    error(1099, 'HY000', `Table '${table}' was locked with a READ lock and can't be updated`),
  tableNotLocked: (table: string) => error(1100, 'HY000', `Table '${table}' was not locked with LOCK TABLES`),
  autoConvert: (column: string, from: string, to: string) =>
    error(1246, 'HY000', `Converting column '${column}' from ${from} to ${to}`),
  tooLongFieldValue: (column: string) => error(3505, 'HY000', `Too long enumeration/set value for column ${column}.`),
  tooBigSet: (column: string) => error(1097, 'HY000', `Too many strings for column ${column} and SET`),
  blobCantHaveDefault: (column: string) =>
    error(1101, '42000', `BLOB, TEXT, GEOMETRY or JSON column '${column}' can't have a default value`),
  wrongDbName: (name: string) => error(1102, '42000', `Incorrect database name '${cut(name, 100)}'`),
  wrongTableName: (name: string) => error(1103, '42000', `Incorrect table name '${cut(name, 100)}'`),
  xpathSyntax: (rest: string) => error(1105, 'HY000', `XPATH syntax error: '${cut(rest, 32)}'`),
  xpathError: (reason: string) => error(1105, 'HY000', `XPATH error: ${reason}`),
  unknownError: (message = 'Unknown error') => error(1105, 'HY000', message),
  bindingMismatch: (original: string, hinted: string) =>
    error(
      1105,
      'HY000',
      `The statements of a binding must differ only in hints, but they are '${cut(original, 200)}' and '${cut(hinted, 200)}'`,
    ),
  statementNotBindable: () =>
    error(1105, 'HY000', 'A binding must be for SELECT, UPDATE, DELETE, INSERT ... SELECT or REPLACE ... SELECT'),
  bindingTooLong: (bytes: number) => error(1105, 'HY000', `The statement of a binding is longer than ${bytes} bytes`),
  tooManyBindings: (limit: number) => error(1105, 'HY000', `There are ${limit} bindings already; drop one first`),
  noSuchBinding: (scope: string) => error(1105, 'HY000', `There is no ${scope} binding for this statement`),
  helperEnded: (how: string) => error(1105, 'HY000', `The helper process that ran the query ${how}; try again`),
  unknownTable: (table: string, clause: string) => error(1109, '42S02', `Unknown table '${table}' in ${clause}`),
  fieldSpecifiedTwice: (column: string) => error(1110, '42000', `Column '${column}' specified twice`),
  invalidGroupFuncUse: () => error(1111, 'HY000', 'Invalid use of group function'),
  tableMustHaveColumns: () => error(1113, '42000', 'A table must have at least 1 column'),
  recordFileFull: (table: string) => error(1114, 'HY000', `The table '${table}' is full`),
  unknownCharacterSet: (name: string) => error(1115, '42000', `Unknown character set: '${cut(name, 64)}'`),
  tooManyFields: () => error(1117, 'HY000', 'Too many columns'),
  tooBigRowSize: (maxBytes: number) =>
    error(
      1118,
      '42000',
      `Row size too large. The maximum row size for the used table type, not counting BLOBs, is ${maxBytes}. This includes storage overhead, check the manual. You have to change some columns to TEXT or BLOBs`,
    ),
  functionNotDefined: (name: string) => error(1128, 'HY000', `Function '${name}' is not defined`),
  proxyHeaderNotAccepted: (peer: string) =>
    error(1130, 'HY000', `Proxy header is not accepted from ${peer}, which is not in proxy-protocol.networks`),
  proxyHeaderRequired: (peer: string) =>
    error(1130, 'HY000', `A proxy header is required from ${peer}, which is in proxy-protocol.networks`),
  proxyHeaderInvalid: (peer: string, reason: string) =>
    error(1130, 'HY000', `The proxy header from ${peer} is invalid: ${reason}`),
  passwordNoMatch: () => error(1133, '42000', "Can't find any matching row in the user table"),
  createdTemporaryTablesRemain: () =>
    error(1751, 'HY000', 'The creation of some temporary tables could not be rolled back.'),
  droppedTemporaryTablesRemain: () =>
    error(1752, 'HY000', 'Some temporary tables were dropped, but these operations could not be rolled back.'),
  cantReopenTable: (table: string) => error(1137, 'HY000', `Can't reopen table: '${table}'`),
  wrongValueCountOnRow: (row: number) => error(1136, '21S01', `Column count doesn't match value count at row ${row}`),
  invalidUseOfNull: () => error(1138, '22004', 'Invalid use of NULL value'),
  mixOfGroupFuncAndFieldsV2: (position: number, where: string, column: string) =>
    error(
      1140,
      '42000',
      `In aggregated query without GROUP BY, expression #${position} of ${where} contains nonaggregated column '${column}'; this is incompatible with sql_mode=only_full_group_by`,
    ),
  nonexistingGrant: (user: string, host: string) =>
    error(1141, '42000', `There is no such grant defined for user '${user}' on host '${host}'`),
  tableAccessDenied: (command: string, user: string, host: string, table: string) =>
    error(1142, '42000', `${command} command denied to user '${user}'@'${host}' for table '${cut(table, 64)}'`),
  columnAccessDenied: (command: string, user: string, host: string, column: string, table: string) =>
    error(
      1143,
      '42000',
      `${command} command denied to user '${user}'@'${host}' for column '${column}' in table '${table}'`,
    ),
  illegalGrantForTable: () =>
    error(1144, '42000', 'Illegal GRANT/REVOKE command; please consult the manual to see which privileges can be used'),
  noSuchTable: (database: string, table: string) => error(1146, '42S02', `Table '${database}.${table}' doesn't exist`),
  psManyParam: () => error(1390, 'HY000', 'Prepared statement contains too many placeholders'),
  nonexistingRoutineGrant: (user: string, host: string, routine: string) =>
    error(1403, '42000', `There is no such grant defined for user '${user}' on host '${host}' on routine '${routine}'`),
  viewPreventsUpdate: (view: string, operation: string, table: string) =>
    error(1443, 'HY000', `The definition of table '${view}' prevents operation ${operation} on table '${table}'.`),
  nonexistingTableGrant: (user: string, host: string, table: string) =>
    error(1147, '42000', `There is no such grant defined for user '${user}' on host '${host}' on table '${table}'`),
  notAllowedCommand: () => error(1148, '42000', 'The used command is not allowed with this MySQL version'),
  updateWithoutKeyInSafeMode: () =>
    error(
      1175,
      'HY000',
      'You are using safe update mode and you tried to update a table without a WHERE that uses a KEY column. ',
    ),
  syntaxError: () =>
    error(
      1149,
      '42000',
      'You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax to use',
    ),
  netPacketTooLarge: () => error(1153, '08S01', "Got a packet bigger than 'max_allowed_packet' bytes"),
  netPacketsOutOfOrder: () => error(1156, '08S01', 'Got packets out of order'),
  netReadInterrupted: () => error(1159, '08S01', 'Got timeout reading communication packets'),
  netErrorOnWrite: () => error(1160, '08S01', 'Got an error writing communication packets'),
  wrongColumnName: (name: string) => error(1166, '42000', `Incorrect column name '${cut(name, 100)}'`),
  wrongKeyColumn: (column: string) => error(1167, '42000', `The used storage engine can't index column '${column}'`),
  blobKeyWithoutLength: (column: string) =>
    error(1170, '42000', `BLOB/TEXT column '${column}' used in key specification without a key length`),
  primaryCantHaveNull: () =>
    error(1171, '42000', 'All parts of a PRIMARY KEY must be NOT NULL; if you need NULL in a key, use UNIQUE instead'),
  tooManyRows: () => error(1172, '42000', 'Result consisted of more than one row'),
  requiresPrimaryKey: () => error(1173, '42000', 'This table type requires a primary key'),
  keyDoesNotExist: (key: string, table: string) =>
    error(1176, '42000', `Key '${key}' doesn't exist in table '${table}'`),
  checkNotImplemented: (what: string) =>
    error(1178, '42000', `The storage engine for the table doesn't support ${what}`),
  errorDuringCommit: (errno: number, reason: string) =>
    error(1180, 'HY000', `Got error ${errno} - '${reason}' during COMMIT`),
  fulltextTempTable: () => error(1796, 'HY000', 'Cannot create FULLTEXT index on temporary InnoDB table'),
  /** A syntax error in a full-text search string, which has its own grammar. */
  searchSyntax: (message: string) => error(1064, '42000', message),
  tooManyWordsInPhrase: () =>
    error(1030, 'HY000', "Got error 182 - 'Too many words in a FTS phrase or proximity search' from storage engine"),
  fulltextMatchingKeyNotFound: () => error(1191, 'HY000', "Can't find FULLTEXT index matching the column list"),
  lockOrActiveTransaction: () =>
    error(
      1192,
      'HY000',
      "Can't execute the given command because you have active locked tables or an active transaction",
    ),
  unknownSystemVariable: (name: string) => error(1193, 'HY000', `Unknown system variable '${cut(name, 64)}'`),
  tooManyUserConnections: (user: string) =>
    error(1203, '42000', `User ${user} already has more than 'max_user_connections' active connections`),
  lockWaitTimeout: () => error(1205, 'HY000', 'Lock wait timeout exceeded; try restarting transaction'),
  wrongArguments: (where: string) => error(1210, 'HY000', `Incorrect arguments to ${where}`),
  lockDeadlock: () => error(1213, '40001', 'Deadlock found when trying to get lock; try restarting transaction'),
  tableCantHandleFulltext: () => error(1214, 'HY000', "The used table type doesn't support FULLTEXT indexes"),
  errorWhenExecutingCommand: (command: string, reason: string) =>
    error(1220, 'HY000', `Error when executing command ${command}: ${cut(reason, 128)}`),
  wrongUsage: (first: string, second: string) => error(1221, 'HY000', `Incorrect usage of ${first} and ${second}`),
  wrongNumberOfColumnsInSelect: () =>
    error(1222, '21000', 'The used SELECT statements have a different number of columns'),
  cantUpdateWithReadLock: () =>
    error(1223, 'HY000', "Can't execute the query because you have a conflicting read lock"),
  userLimitReached: (user: string, resource: string, current: number) =>
    error(1226, '42000', `User '${user}' has exceeded the '${resource}' resource (current value: ${current})`),
  xaerRmerr: () =>
    error(
      1401,
      'XAE03',
      'XAER_RMERR: Fatal error occurred in the transaction branch - check your data for consistency',
    ),
  specificAccessDenied: (privilege: string) =>
    error(1227, '42000', `Access denied; you need (at least one of) the ${privilege} privilege(s) for this operation`),
  localVariable: (name: string) =>
    error(1228, 'HY000', `Variable '${cut(name, 64)}' is a SESSION variable and can't be used with SET GLOBAL`),
  globalVariable: (name: string) =>
    error(1229, 'HY000', `Variable '${cut(name, 64)}' is a GLOBAL variable and should be set with SET GLOBAL`),
  wrongValueForVariable: (name: string, value: string) =>
    error(1231, '42000', `Variable '${cut(name, 64)}' can't be set to the value of '${cut(value, 200)}'`),
  wrongTypeForVariable: (name: string) =>
    error(1232, '42000', `Incorrect argument type to variable '${cut(name, 64)}'`),
  cantUseOptionHere: (what: string) => error(1234, '42000', `Incorrect usage/placement of '${what}'`),
  notSupportedYet: (what: string) => error(1235, '42000', `This version of MySQL doesn't yet support '${what}'`),
  /** `kind` is 'read only' or 'SESSION' or 'GLOBAL'. */
  incorrectGlobalLocalVariable: (name: string, kind: string) =>
    error(1238, 'HY000', `Variable '${name}' is a ${kind} variable`),
  operandColumns: (count: number) => error(1241, '21000', `Operand should contain ${count} column(s)`),
  subqueryNo1Row: () => error(1242, '21000', 'Subquery returns more than 1 row'),
  unknownStatementHandler: (name: string, command: string) =>
    error(1243, 'HY000', `Unknown prepared statement handler (${name}) given to ${command}`),
  illegalReference: (name: string, reason: string) =>
    error(1247, '42S22', `Reference '${cut(name, 64)}' not supported (${reason})`),
  derivedMustHaveAlias: () => error(1248, '42000', 'Every derived table must have its own alias'),
  tablenameNotAllowedHere: (table: string, clause: string) =>
    error(1250, '42000', `Table '${table}' from one of the SELECTs cannot be used in ${clause}`),
  notSupportedAuthMode: () =>
    error(
      1251,
      '08004',
      'Client does not support authentication protocol requested by server; consider upgrading MySQL client',
    ),
  collationCharsetMismatch: (collation: string, charset: string) =>
    error(1253, '42000', `COLLATION '${collation}' is not valid for CHARACTER SET '${charset}'`),
  cutValueGroupConcat: (row: number) => error(1260, 'HY000', `Row ${row} was cut by GROUP_CONCAT()`),
  warnTooFewRecords: (row: number) => error(1261, '01000', `Row ${row} doesn't contain data for all columns`),
  warnTooManyRecords: (row: number) =>
    error(1262, '01000', `Row ${row} was truncated; it contained more data than there were input columns`),
  warnNullToNotNull: (column: string, row: number) =>
    error(1263, '22004', `Column set to default value; NULL supplied to NOT NULL column '${column}' at row ${row}`),
  warnDataOutOfRange: (column: string, row: number) =>
    error(1264, '22003', `Out of range value for column '${column}' at row ${row}`),
  warnDataTruncated: (column: string, row: number) => error(1265, '01000', dataTruncatedNote(column, row).message),
  /** Pairs are [collation, coercibility], e.g. ['utf8mb4_bin', 'IMPLICIT']. */
  cantAggregate2Collations: (left: readonly [string, string], right: readonly [string, string], operation: string) =>
    error(1267, 'HY000', `Illegal mix of collations (${left}) and (${right}) for operation '${operation}'`),
  cantAggregate3Collations: (
    first: readonly [string, string],
    second: readonly [string, string],
    third: readonly [string, string],
    operation: string,
  ) =>
    error(1270, 'HY000', `Illegal mix of collations (${first}), (${second}), (${third}) for operation '${operation}'`),
  cantAggregateNCollations: (operation: string) =>
    error(1271, 'HY000', `Illegal mix of collations for operation '${operation}'`),
  unknownCollation: (name: string) => error(1273, 'HY000', `Unknown collation: '${cut(name, 64)}'`),
  wrongNameForIndex: (name: string) => error(1280, '42000', `Incorrect index name '${cut(name, 100)}'`),
  spatialCantHaveNull: () => error(1252, '42000', 'All parts of a SPATIAL index must be NOT NULL'),
  unknownKeyCache: (name: string) => error(1284, 'HY000', `Unknown key cache '${cut(name, 100)}'`),
  conflictingDeclarations: (first: string, second: string) =>
    error(1302, 'HY000', `Conflicting declarations: '${first}' and '${second}'`),
  badFtColumn: (column: string) => error(1283, 'HY000', `Column '${column}' cannot be part of FULLTEXT index`),
  unknownStorageEngine: (name: string) => error(1286, '42000', `Unknown storage engine '${name}'`),
  warnDeprecatedSyntax: (what: string, instead: string) =>
    error(
      1287,
      'HY000',
      `'${what}' is deprecated and will be removed in a future release. Please use ${instead} instead`,
    ),
  nonUpdatableTable: (table: string, statement: string) =>
    error(1288, 'HY000', `The target table ${cut(table, 100)} of the ${statement} is not updatable`),
  optionPreventsStatement: (option: string) =>
    error(1290, 'HY000', `The MySQL server is running with the ${option} option so it cannot execute this statement`),
  duplicatedValueInType: (column: string, value: string, type: string) =>
    error(1291, 'HY000', `Column '${cut(column, 100)}' has duplicated value '${cut(value, 64)}' in ${type}`),
  truncatedWrongValue: (kind: string, value: string) =>
    error(1292, '22007', `Truncated incorrect ${kind} value: '${cut(withoutNuls(value), 128)}'`),
  /** 1292 as a column reports it: Incorrect datetime value: 'x' for column 'c' at row 1. */
  incorrectTemporalForColumn: (kind: string, value: string, column: string, row: number) =>
    error(1292, '22007', `Incorrect ${kind} value: '${cut(value, 128)}' for column '${column}' at row ${row}`),
  /** 1292 as an expression reports it. */
  incorrectTemporal: (kind: string, value: string) =>
    error(1292, '22007', `Incorrect ${kind} value: '${cut(withoutNuls(value), 128)}'`),
  invalidOnUpdate: (column: string) => error(1294, 'HY000', `Invalid ON UPDATE clause for '${column}' column`),
  unsupportedPs: () => error(1295, 'HY000', 'This command is not supported in the prepared statement protocol yet'),
  tooBigForUncompress: (limit: number) =>
    error(
      1256,
      'HY000',
      `Uncompressed data size too large; the maximum size is ${limit} (probably, length of uncompressed data was corrupted)`,
    ),
  zlibDataError: () => error(1259, 'HY000', 'ZLIB: Input data corrupted'),
  unknownTimeZone: (name: string) => error(1298, 'HY000', `Unknown or incorrect time zone: '${cut(name, 64)}'`),
  warnInvalidTimestamp: (column: string, row: number) =>
    error(1299, 'HY000', `Invalid TIMESTAMP value in column '${column}' at row ${row}`),
  invalidCharacterString: (charset: string, value: string) =>
    error(1300, 'HY000', `Invalid ${charset} character string: '${cut(value, 64)}'`),
  warnAllowedPacketOverflowed: (functionName: string, maxBytes: number) =>
    error(1301, 'HY000', `Result of ${functionName}() was larger than max_allowed_packet (${maxBytes}) - truncated`),
  queryInterrupted: () => error(1317, '70100', 'Query execution was interrupted'),
  wrongObject: (database: string, name: string, kind: string) =>
    error(1347, 'HY000', `'${database}.${name}' is not ${kind}`),
  nonUpdatableColumn: (column: string) => error(1348, 'HY000', `Column '${column}' is not updatable`),
  viewSelectClause: (clause: string) => error(1350, 'HY000', `View's SELECT contains a '${clause}' clause`),
  viewSelectVariable: () => error(1351, 'HY000', "View's SELECT contains a variable or parameter"),
  viewSelectTmptable: (table: string) => error(1352, 'HY000', `View's SELECT refers to a temporary table '${table}'`),
  viewWrongList: () =>
    error(
      1353,
      'HY000',
      'In definition of view, derived table or common table expression, SELECT list and column names list have different column counts',
    ),
  viewNoExplain: () => error(1345, 'HY000', 'EXPLAIN/SHOW can not be issued; lacking privileges for underlying table'),
  viewInvalid: (database: string, view: string) =>
    error(
      1356,
      'HY000',
      `View '${database}.${view}' references invalid table(s) or column(s) or function(s) or definer/invoker of view lack rights to use them`,
    ),
  noDefaultForField: (column: string) => error(1364, 'HY000', `Field '${column}' doesn't have a default value`),
  divisionByZero: () => error(1365, '22012', 'Division by 0'),
  truncatedWrongValueForField: (kind: string, value: string, column: string, row: number) =>
    error(1366, 'HY000', `Incorrect ${kind} value: '${cut(value, 128)}' for column '${column}' at row ${row}`),
  illegalValueForType: (type: string, value: string) =>
    error(1367, '22007', `Illegal ${type} '${cut(value, 192)}' value found during parsing`),
  viewNonupdCheck: (database: string, view: string) =>
    error(1368, 'HY000', `CHECK OPTION on non-updatable view '${database}.${view}'`),
  viewCheckFailed: (database: string, view: string) =>
    error(1369, 'HY000', `CHECK OPTION failed '${database}.${view}'`),
  procAccessDenied: (command: string, user: string, host: string, routine: string) =>
    error(1370, '42000', `${command} command denied to user '${user}'@'${host}' for routine '${routine}'`),
  noSuchDefiner: (user: string, host: string) =>
    error(1449, 'HY000', `The user specified as a definer ('${user}'@'${host}') does not exist`),
  viewRecursive: (database: string, view: string) =>
    error(1462, 'HY000', `\`${database}\`.\`${view}\` contains view recursion`),
  autoIncrementReadFailed: () => error(1467, 'HY000', 'Failed to read auto-increment value from storage engine'),
  tooHighLevelOfNestingForSelect: () => error(1473, 'HY000', 'Too high level of nesting for select'),
  keyPart0: (name: string) => error(1391, 'HY000', `Key part '${name}' length cannot be 0`),
  viewMultiupdate: (database: string, view: string) =>
    error(1393, 'HY000', `Can not modify more than one base table through a join view '${database}.${view}'`),
  viewNoInsertFieldList: (database: string, view: string) =>
    error(1394, 'HY000', `Can not insert into join view '${database}.${view}' without fields list`),
  viewDeleteMergeView: (database: string, view: string) =>
    error(1395, 'HY000', `Can not delete from join view '${database}.${view}'`),
  cannotUser: (operation: string, users: string) =>
    error(1396, 'HY000', `Operation ${operation} failed for ${cut(users, 256)}`),
  xaerNota: () => error(1397, 'XAE04', 'XAER_NOTA: Unknown XID'),
  xaerInval: () => error(1398, 'XAE05', 'XAER_INVAL: Invalid arguments (or unsupported command)'),
  xaerOutside: () => error(1400, 'XAE09', 'XAER_OUTSIDE: Some work is done outside global transaction'),
  xaRbrollback: () => error(1402, 'XA100', 'XA_RBROLLBACK: Transaction branch was rolled back'),
  xaRbdeadlock: () => error(1614, 'XA102', 'XA_RBDEADLOCK: Transaction branch was rolled back: deadlock was detected'),
  xaerDupid: () => error(1440, 'XAE08', 'XAER_DUPID: The XID already exists'),
  xaerRmfail: (state: string) =>
    error(
      1399,
      'XAE07',
      `XAER_RMFAIL: The command cannot be executed when global transaction is in the  ${state} state`,
    ),
  dataTooLong: (column: string, row: number) =>
    error(1406, '22001', `Data too long for column '${column}' at row ${row}`),
  cantCreateUserWithGrant: () => error(1410, '42000', 'You are not allowed to create a user with GRANT'),
  wrongValueForFunction: (kind: string, value: string, functionName: string) =>
    error(1411, 'HY000', `Incorrect ${kind} value: '${cut(value, 128)}' for function ${functionName}`),
  tableDefChanged: () => error(1412, 'HY000', 'Table definition has changed, please retry transaction'),
  statementHasNoOpenCursor: (id: number) => error(1421, 'HY000', `The statement (${id}) has no open cursor.`),
  tooBigScale: (scale: number, name: string, max: number) =>
    error(1425, '42000', `Too big scale ${scale} specified for column '${name}'. Maximum is ${max}.`),
  tooBigPrecision: (precision: number | bigint, name: string, max: number) =>
    error(1426, '42000', `Too-big precision ${precision} specified for '${name}'. Maximum is ${max}.`),
  mBiggerThanD: (column: string) =>
    error(1427, '42000', `For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column '${column}').`),
  stackOverrunNeedMore: (used: number, size: number, needed: number) =>
    error(
      1436,
      'HY000',
      `Thread stack overrun:  ${used} bytes used of a ${size} byte stack, and ${needed} bytes needed.  Use 'mysqld --thread_stack=#' to specify a bigger stack.`,
    ),
  tooBigDisplayWidth: (column: string, max: number) =>
    error(1439, '42000', `Display width out of range for column '${column}' (max = ${max})`),
  datetimeFunctionOverflow: (kind: string) => error(1441, '22008', `Datetime function: ${kind} field overflow`),
  maxPreparedStmtCountReached: (current: number) =>
    error(1461, '42000', `Can't create more than max_prepared_stmt_count statements (current value: ${current})`),
  nonInsertableTable: (table: string, statement: string) =>
    error(1471, 'HY000', `The target table ${cut(table, 100)} of the ${statement} is not insertable-into`),
  illegalHaCreateOption: (engine: string, option: string) =>
    error(1478, 'HY000', `Table storage engine '${engine}' does not support the create option '${option}'`),
  wrongValue: (kind: string, value: string) => error(1525, 'HY000', `Incorrect ${kind} value: '${cut(value, 128)}'`),
  pluginIsNotLoaded: (name: string) => error(1524, 'HY000', `Plugin '${name}' is not loaded`),
  eventDoesNotExist: (name: string) => error(1539, 'HY000', `Unknown event '${name}'`),
  cantChangeTxCharacteristics: () =>
    error(1568, '25001', "Transaction characteristics can't be changed while a transaction is in progress"),
  wrongParamcountToNativeFct: (name: string) =>
    error(1582, '42000', `Incorrect parameter count in the call to native function '${name}'`),
  wrongParametersToNativeFct: (name: string) =>
    error(1583, '42000', `Incorrect parameters in the call to native function '${name}'`),
  aesInvalidVector: (name: string, length: number) =>
    error(
      1882,
      'HY000',
      `The initialization vector supplied to ${name} is too short. Must be at least ${length} bytes long`,
    ),
  aesInvalidKdfName: () =>
    error(3235, 'HY000', 'KDF method name is not valid. Please use hkdf or pbkdf2_hmac method name'),
  aesInvalidKdfIterations: () =>
    error(
      3236,
      'HY000',
      'For KDF method pbkdf2_hmac iterations value less than 1000 or more than 65535 is not allowed due to security reasons. Please provide iterations >= 1000 and iterations < 65535',
    ),
  warnOptionIgnored: (option: string) => error(1618, 'HY000', `<${option}> option ignored`),
  variableIsReadonly: (scope: string, name: string, where: string) =>
    error(1621, 'HY000', `${scope} variable '${name}' is read-only. Use SET ${where} to assign the value`),
  unknownLocale: (name: string) => error(1649, 'HY000', `Unknown locale: '${cut(name, 64)}'`),
  fullAsIdentifier: () =>
    error(
      4119,
      'HY000',
      'Using FULL as unquoted identifier is deprecated, please use quotes or rename the identifier.',
    ),
  spatialMustHaveGeometry: () => error(1687, '42000', 'A SPATIAL index may only contain a geometrical type column'),
  /** `type` is 'BIGINT', 'BIGINT UNSIGNED', 'DOUBLE' or 'DECIMAL'; `expression` as MySQL prints it, e.g. (1 + 2). */
  dataOutOfRange: (type: string, expression: string) =>
    error(1690, '22003', `${type} value is out of range in '${expression}'`),
  wrongSpVarInLimit: () => error(1691, 'HY000', 'A variable of a non-integer based type in LIMIT clause'),
  cantExecuteInReadOnlyTransaction: () => error(1792, '25006', 'Cannot execute statement in a READ ONLY transaction.'),
  tooLongTableComment: (table: string, max: number) =>
    error(1628, 'HY000', `Comment for table '${table}' is too long (max = ${max})`),
  tooLongFieldComment: (column: string, max: number) =>
    error(1629, 'HY000', `Comment for field '${column}' is too long (max = ${max})`),
  internalError: (message: string) => error(1815, 'HY000', `Internal error: ${message}`),
  noColumnarAccess: (reason: string) =>
    error(
      1815,
      'HY000',
      `Internal : No access path is found with 'tidb_isolation_read_engines' = 'tiflash': ${reason}`,
    ),
  mustChangePassword: () =>
    error(1820, 'HY000', 'You must reset your password using ALTER USER statement before executing this statement.'),
  dupIndex: (index: string, database: string, table: string) =>
    error(
      1831,
      'HY000',
      `Duplicate index '${index}' defined on the table '${database}.${table}'. This is deprecated and will be disallowed in a future release.`,
    ),
  malformedPacket: () => error(1835, 'HY000', 'Malformed communication packet.'),
  alterOperationNotSupported: (what: string, instead: string) =>
    error(1845, '0A000', `${what} is not supported for this operation. Try ${instead}.`),
  alterOperationNotSupportedReason: (what: string, reason: string, instead: string) =>
    error(1846, '0A000', `${what} is not supported. Reason: ${reason}. Try ${instead}.`),
  mustChangePasswordLogin: () =>
    error(
      1862,
      'HY000',
      'Your password has expired. To log in you must change it using a client that supports expired passwords.',
    ),
  accessDeniedNoPassword: (user: string, host: string) =>
    error(1698, '28000', `Access denied for user '${user}'@'${host}'`),
  explainNotSupported: () =>
    error(3012, 'HY000', 'EXPLAIN FOR CONNECTION command is supported only for SELECT/UPDATE/INSERT/DELETE/REPLACE'),
  invalidYearLength: () => error(1818, 'HY000', 'Supports only YEAR or YEAR(4) column.'),
  removedSpaces: (name: string, left: string) =>
    left === ''
      ? error(1474, 'HY000', `Name '${name}' has become ''`)
      : error(1466, 'HY000', `Leading spaces are removed from name '${name}'`),
  digestOfNoStatement: (message: string) =>
    error(3676, 'HY000', `Could not parse argument to digest function: "${message}".`),
  invalidCast: (to: string) => error(3998, '22018', `Cannot cast value to ${to}.`),
  wrongColumnSize: (column: string) => error(3013, '42000', `Invalid size for column '${column}'.`),
  invalidArgumentForLogarithm: () => error(3020, '2201E', 'Invalid argument for logarithm'),
  aggregateOrderForUnion: (position: number) =>
    error(
      3028,
      'HY000',
      `Expression #${position} of ORDER BY contains aggregate function and applies to a UNION, EXCEPT or INTERSECT`,
    ),
  aggregateOrderNonAggQuery: (position: number) =>
    error(
      3029,
      'HY000',
      `Expression #${position} of ORDER BY contains aggregate function and applies to the result of a non-aggregated query`,
    ),
  queryTimeout: () =>
    error(3024, 'HY000', 'Query execution was interrupted, maximum statement execution time exceeded'),
  userLockDeadlock: () =>
    error(
      3058,
      'HY000',
      'Deadlock found when trying to get user-level lock; try rolling back transaction/releasing locks and restarting lock acquisition.',
    ),
  aggregateInOrderNotSelect: (position: number, reason: string) =>
    error(
      3066,
      'HY000',
      `Expression #${position} of ORDER BY clause is not in SELECT list, contains aggregate function; this is incompatible with ${reason}`,
    ),
  fieldInOrderNotSelect: (position: number, column: string, reason: string) =>
    error(
      3065,
      'HY000',
      `Expression #${position} of ORDER BY clause is not in SELECT list, references column '${column}' which is not in SELECT list; this is incompatible with ${reason}`,
    ),
  nonDefaultValueForGeneratedColumn: (column: string, table: string) =>
    error(3105, 'HY000', `The value specified for generated column '${column}' in table '${table}' is not allowed.`),
  unsupportedActionOnGeneratedColumn: (what: string) =>
    error(3106, 'HY000', `'${what}' is not supported for generated columns.`),
  userLockWrongName: (name: string) => error(3057, '42000', `Incorrect user-level lock name '${name}'.`),
  generatedColumnNonPrior: () =>
    error(3107, 'HY000', 'Generated column can refer only to generated columns defined prior to it.'),
  dependentByGeneratedColumn: (column: string) =>
    error(3108, 'HY000', `Column '${column}' has a generated column dependency.`),
  generatedColumnRefAutoInc: (column: string) =>
    error(3109, 'HY000', `Generated column '${column}' cannot refer to auto-increment column.`),
  warnSqlModeRemoved: (mode: string) =>
    error(3090, 'HY000', `Changing sql mode '${mode}' is deprecated. It will be removed in a future release.`),
  warnSqlModeMerged: () =>
    error(
      3135,
      'HY000',
      "'NO_ZERO_DATE', 'NO_ZERO_IN_DATE' and 'ERROR_FOR_DIVISION_BY_ZERO' sql modes should be used with strict mode. They will be merged with strict mode in a future release.",
    ),
  accountHasBeenLocked: (user: string, host: string) =>
    error(3118, 'HY000', `Access denied for user '${user}'@'${host}'. Account is locked.`),
  incorrectArgumentType: (argument: number, functionName: string) =>
    error(3064, 'HY000', `Incorrect type for argument ${argument} in function ${functionName}.`),
  tooManyNestedPaths: (count: number, table: string) =>
    error(3670, '42000', `More than supported ${count} NESTED PATHs were found in JSON_TABLE '${table}'`),
  secureTransportRequired: () =>
    error(3159, 'HY000', 'Connections using insecure transport are prohibited while --require_secure_transport=ON.'),
  capacityExceeded: (bytes: number, what: string, consequence: string) =>
    error(3170, 'HY000', `Memory capacity of ${bytes} bytes for '${what}' exceeded. ${consequence}`),
  pkIndexCantBeInvisible: () => error(3522, 'HY000', 'A primary key index cannot be invisible'),
  unresolvedTableLock: (table: string) => error(3568, 'HY000', `Unresolved table name \`${table}\` in locking clause.`),
  fieldInGroupingNotGroupBy: (argument: number) =>
    error(3602, 'HY000', `Argument #${argument} of GROUPING function is not in GROUP BY`),
  defaultValGeneratedNamedFunctionIsNotAllowed: (column: string, functionName: string) =>
    error(
      3770,
      'HY000',
      `Default value expression of column '${column}' contains a disallowed function: ${functionName}.`,
    ),
  roleNotGranted: (role: string, account: string) => error(3530, 'HY000', `${role} is not granted to ${account}`),
  noSuchAuthid: (account: string) => error(3162, 'HY000', `Authorization ID ${account} does not exist.`),
  renameRole: () => error(3532, 'HY000', 'Renaming of a role identifier is forbidden'),
  severalAccessDenied: (privileges: string) =>
    error(3630, 'HY000', `Access denied; you need ${privileges} privileges for this operation`),
  illegalPrivilegeLevel: (privilege: string) =>
    error(3619, 'HY000', `Illegal privilege level specified for ${privilege}`),
  unknownAuthid: (account: string) => error(3523, 'HY000', `Unknown authorization ID ${account}`),
  invalidBitwiseOperandsSize: () =>
    error(3513, 'HY000', 'Binary operands of bitwise operators must be of equal length'),
  invalidBitwiseAggregateOperandsSize: () =>
    error(
      3514,
      'HY000',
      'Aggregate bitwise functions cannot accept arguments longer than 511 bytes; consider using the SUBSTRING() function',
    ),
  lockNowait: () =>
    error(3572, 'HY000', 'Statement aborted because lock(s) could not be acquired immediately and NOWAIT is set.'),
  cteMaxRecursionDepth: (depth: number) =>
    error(
      3636,
      'HY000',
      `Recursive query aborted after ${depth} iterations. Try increasing @@cte_max_recursion_depth to a larger value.`,
    ),
  regexpIllegalArgument: () => error(3685, 'HY000', 'Illegal argument to a regular expression.'),
  regexpBufferOverflow: () => error(3684, 'HY000', 'The result string is larger than the result buffer.'),
  regexpIndexOutOfBounds: () => error(3686, 'HY000', 'Index out of bounds in regular expression search.'),
  regexpBadEscapeSequence: () => error(3689, 'HY000', 'Unrecognized escape sequence in regular expression.'),
  regexpRuleSyntax: (line: number, character: number) =>
    error(3688, 'HY000', `Syntax error in regular expression on line ${line}, character ${character}.`),
  wrongLockOfSystemTable: () =>
    error(1428, 'HY000', "You can't combine write-locking of system tables with other tables or lock types"),
  explainIntoFormat: (format: string | undefined) =>
    format === undefined
      ? error(6006, '0A000', 'EXPLAIN INTO does not support implicit FORMAT.')
      : error(6007, '0A000', `EXPLAIN INTO does not support FORMAT=${format.toUpperCase()}.`),
  wrongMergeTable: () =>
    error(
      1168,
      'HY000',
      "Unable to open underlying table which is differently defined or of non-MyISAM type or doesn't exist",
    ),
  regexpUnimplemented: () =>
    error(3690, 'HY000', 'The regular expression contains a feature that is not implemented in this library version.'),
  regexpMismatchedParen: () => error(3691, 'HY000', 'Mismatched parenthesis in regular expression.'),
  regexpBadInterval: () => error(3692, 'HY000', 'Incorrect description of a {min,max} interval.'),
  regexpMaxLessThanMin: () => error(3693, 'HY000', 'The maximum is less than the minumum in a {min,max} interval.'),
  regexpInvalidBackReference: () => error(3694, 'HY000', 'Invalid back-reference in regular expression.'),
  regexpLookBehindLimit: () =>
    error(3695, 'HY000', 'The look-behind assertion exceeds the limit in regular expression.'),
  regexpMissingCloseBracket: () =>
    error(3696, 'HY000', 'The regular expression contains an unclosed bracket expression.'),
  regexpInvalidRange: () =>
    error(3697, 'HY000', 'The regular expression contains an [x-y] character range where x comes after y.'),
  regexpStackOverflow: () => error(3698, 'HY000', 'Overflow in the regular expression backtrack stack.'),
  regexpPatternTooBig: () =>
    error(3700, 'HY000', 'The regular expression pattern exceeds limits on size or complexity.'),
  regexpInvalidGroupName: () => error(3887, 'HY000', 'A capture group has an invalid name.'),
  regexpInvalidFlag: () => error(3900, 'HY000', 'Invalid match mode flag in regular expression.'),
  regexpNumberTooBig: () => error(4007, 'HY000', 'Decimal number in regular expression is too large.'),
  regexpTimeOut: () => error(3699, 'HY000', 'Timeout exceeded in regular expression match.'),
  characterSetMismatch: (left: string, right: string, functionName: string) =>
    error(
      3995,
      'HY000',
      `Character set '${left}' cannot be used in conjunction with '${right}' in call to ${functionName}.`,
    ),
  checkConstraintViolated: (name: string) => error(3819, 'HY000', `Check constraint '${name}' is violated.`),
  columnCheckConstraintReferencesOtherColumn: (name: string) =>
    error(3813, 'HY000', `Column check constraint '${name}' references other column.`),
  checkConstraintNamedFunctionIsNotAllowed: (name: string, functionName: string) =>
    error(
      3814,
      'HY000',
      `An expression of a check constraint '${name}' contains disallowed function: ${functionName}.`,
    ),
  checkConstraintRefersUnknownColumn: (name: string, column: string) =>
    error(3820, 'HY000', `Check constraint '${name}' refers to non-existing column '${column}'.`),
  multiUpdateKeyConflict: (first: string, second: string) =>
    error(
      1706,
      'HY000',
      `Primary key/partition key update is not allowed since the table is updated both as '${first}' and '${second}'.`,
    ),
  defaultOfExpression: () => error(3773, 'HY000', 'DEFAULT function cannot be used with default value expressions'),
  checkConstraintNotFound: (name: string) =>
    error(3821, 'HY000', `Check constraint '${name}' is not found in the table.`),
  checkConstraintDupName: (name: string) => error(3822, 'HY000', `Duplicate check constraint name '${name}'.`),
  clientLocalFilesDisabled: () =>
    error(3948, '42000', 'Loading local data is disabled; this must be enabled on both the client and server sides'),
  constraintNotFound: (name: string) => error(3940, 'HY000', `Constraint '${name}' does not exist.`),
  tableValueConstructorMustHaveColumns: () =>
    error(
      3942,
      'HY000',
      'Each row of a VALUES clause must have at least one column, unless when used as source in an INSERT statement.',
    ),
  dependentByCheckConstraint: (constraint: string, column: string) =>
    error(
      3959,
      'HY000',
      `Check constraint '${constraint}' uses column '${column}', hence column cannot be dropped or renamed.`,
    ),
  tableWithoutPrimaryKey: () =>
    error(
      3750,
      'HY000',
      "Unable to create or change a table without a primary key, when the system variable 'sql_require_primary_key' is set. Add a primary key to the table or unset this variable to avoid this message. Note that tables without a primary key can cause performance problems in row-based replication, so please consult your DBA before changing this setting.",
    ),
  cannotConvertString: (value: string, from: string, to: string) =>
    error(3854, 'HY000', `Cannot convert string '${cut(value, 64)}' from ${from} to ${to}`),
  impossibleStringConversion: (from: string, to: string) =>
    error(3988, 'HY000', `Conversion from collation ${from} into ${to} impossible for parameter`),
  clientInteractionTimeout: () =>
    error(
      4031,
      'HY000',
      'The client was disconnected by the server because of inactivity. See wait_timeout and interactive_timeout for configuring this behavior.',
    ),
  base64DecodeError: () => error(1575, 'HY000', 'Decoding of base64 string failed'),
  replicaConversionFailed: (position: number, table: string, from: string, to: string) =>
    error(
      1677,
      'HY000',
      `Column ${position} of table '${table}' cannot be converted from type '${from}' to type '${to}'`,
    ),
  sqlLogBinInTransaction: () => error(1694, 'HY000', 'Cannot modify @@session.sql_log_bin inside a transaction'),
  notSettableInTransaction: (name: string) =>
    error(1766, 'HY000', `The system variable ${name} cannot be set when there is an ongoing transaction.`),
  gtidNextIsUndefined: (gtid: string) =>
    error(
      1837,
      'HY000',
      `When @@SESSION.GTID_NEXT is set to a GTID, you must explicitly set it to a different value after a COMMIT or ROLLBACK. Please check GTID_NEXT variable manual page for detailed explanation. Current @@SESSION.GTID_NEXT is '${gtid}'.`,
    ),
  /** These two use TiDB's numbers, because MySQL has no such limits. */
  transactionTooLarge: (reason: string) => error(8004, 'HY000', `Transaction is too large: ${reason}`),
  entryTooLarge: (reason: string) => error(8025, 'HY000', `entry too large: ${reason}`),
  informationSchemaOutOfDate: (reason: string) =>
    error(
      8027,
      'HY000',
      `Information schema is out of date: the schema lease of this gateway expired, and ${reason}. The gateway is overloaded or cannot reach the cluster. [try again later]`,
    ),
  /** TiDB's error for a table that another server altered while the transaction was writing to it. */
  informationSchemaChanged: () =>
    error(
      8028,
      'HY000',
      'Information schema is changed during the execution of the statement (for example, table definition may be updated by other DDL ran in parallel). [try again later]',
    ),
  backupFailed: (cause: string) => error(8124, 'HY000', `Backup failed: ${cause}`),
  restoreFailed: (cause: string) => error(8125, 'HY000', `Restore failed: ${cause}`),
  invalidAsOf: (cause: string) => error(8135, 'HY000', `invalid as of timestamp: ${cause}`),
  readTimestampInFuture: () => error(9006, 'HY000', 'cannot set read timestamp to a future time.'),
  gcTooEarly: (detail: string) => error(9006, 'HY000', `GC life time is shorter than transaction duration, ${detail}`),
  /** TiDB's error for an unreachable PD. */
  pdServerTimeout: () => error(9001, 'HY000', 'PD server timeout'),
  /** TiDB's error for an index that is inconsistent with its table. */
  dataInconsistent: (
    table: string,
    index: string,
    fault: { readonly kind: 'missing' | 'extra'; readonly handle: string; readonly values: readonly unknown[] },
  ) => {
    const values = `"handle: ${fault.handle}, values: [${fault.values.map(String).join(' ')}]"`;
    const [inIndex, inRecord] = fault.kind === 'missing' ? ['""', values] : [values, '""'];
    return error(
      8223,
      'HY000',
      `data inconsistency in table: ${table}, index: ${index}, handle: ${fault.handle}, index-values:${inIndex} != record-values:${inRecord}`,
    );
  },
  batchFailed: (progress: string, { errno, message }: SqlError) =>
    error(8143, 'HY000', `BATCH failed: ${progress}. Error ${errno}: ${message}`),
  /** Adds to an error how far a BATCH statement had come. */
  batchStopped: (progress: string, { errno, sqlState, message }: SqlError) =>
    error(errno, sqlState, `${message} (BATCH: ${progress})`),
  invalidBatch: (rule: string) => error(8200, 'HY000', `BATCH ${rule}`),
  cancelledDdlJob: () => error(8214, 'HY000', 'Cancelled DDL job'),
  invalidAutoRandom: (cause: string) => error(8216, 'HY000', `Invalid auto random: ${cause}`),
  invalidSplitRegionRanges: (cause: string) => error(8212, 'HY000', `Failed to split region ranges: ${cause}`),
  writeWithSnapshotSet: () => error(1105, 'HY000', "can not execute write statement when 'tidb_snapshot' is set"),
} as const;
