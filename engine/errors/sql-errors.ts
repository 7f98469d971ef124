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
import { clip, clipBytes, error, generalError, type SqlError, type SqlWarning } from './sql-error.ts';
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
  dbCreateExists: (name: string) => generalError(1007, `Can't create database '${name}'; database exists`),
  dbDropExists: (name: string) => generalError(1008, `Can't drop database '${name}'; database doesn't exist`),
  diskFull: (path: string) =>
    generalError(
      1021,
      `Disk full (${path}); waiting for someone to free some space... (errno: 28 - No space left on device)`,
    ),
  errorOnWrite: (path: string, errno: number, reason: string) =>
    generalError(1026, `Error writing file '${path}' (errno: ${errno} - ${reason})`),
  keyNotFound: (table: string) => generalError(1032, `Can't find record in '${table}'`),
  getErrno: (errno: number, reason: string) =>
    generalError(1030, `Got error ${errno} - '${reason}' from storage engine`),
  conCountError: () => error(1040, '08004', 'Too many connections'),
  initConnectFailed: (connectionId: number, database: string, user: string, host: string) =>
    error(
      1184,
      '08S01',
      `Aborted connection ${connectionId} to db: '${database}' user: '${user}' host: '${host}' (init_connect command failed)`,
    ),
  serverOfflineMode: () => generalError(3032, 'The server is currently in offline mode'),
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
  tooLongIdent: (name: string) => error(1059, '42000', `Identifier name '${clip(name, 100)}' is too long`),
  dupFieldName: (name: string) => error(1060, '42S21', `Duplicate column name '${name}'`),
  dupKeyName: (name: string) => error(1061, '42000', `Duplicate key name '${name}'`),
  /** `key` is `table.index`. Composite values are joined with '-'. */
  dupEntry: (value: string, key: string) =>
    error(1062, '23000', `Duplicate entry '${clipBytes(value, 64)}' for key '${clip(key, 385)}'`),
  wrongFieldSpec: (column: string) => error(1063, '42000', `Incorrect column specifier for column '${column}'`),
  /** `near` is the rest of the statement from the offending token on; MySQL shows 80 characters of it. */
  parseError: (near: string, line: number) =>
    error(
      1064,
      '42000',
      `You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax to use near '${clip(near, 80)}' at line ${line}`,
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
    generalError(
      1089,
      "Incorrect prefix key; the used key part isn't a string, the used length is longer than the key part, or the storage engine doesn't support unique prefix keys",
    ),
  cantRemoveAllFields: () =>
    error(1090, '42000', "You can't delete all columns with ALTER TABLE; use DROP TABLE instead"),
  cantDropFieldOrKey: (name: string) => error(1091, '42000', `Can't DROP '${name}'; check that column/key exists`),
  updateTableUsed: (table: string) =>
    generalError(1093, `You can't specify target table '${table}' for update in FROM clause`),
  noSuchThread: (id: number | bigint) => generalError(1094, `Unknown thread id: ${id}`),
  killDenied: (id: number | bigint) => generalError(1095, `You are not owner of thread ${id}`),
  noTablesUsed: () => generalError(1096, 'No tables used'),
  tableNotLockedForWrite: (table: string) =>
    generalError(1099, `Table '${table}' was locked with a READ lock and can't be updated`),
  tableNotLocked: (table: string) => generalError(1100, `Table '${table}' was not locked with LOCK TABLES`),
  autoConvert: (column: string, from: string, to: string) =>
    generalError(1246, `Converting column '${column}' from ${from} to ${to}`),
  tooLongFieldValue: (column: string) => generalError(3505, `Too long enumeration/set value for column ${column}.`),
  tooBigEnum: (column: string) => generalError(3504, `Too many enumeration values for column ${column}.`),
  tooManyWindows: (count: number, limit: number) =>
    generalError(
      4086,
      `Too many windows in SELECT: ${count}. Maximum allowed is ${limit}. Use named windows to share windows between window functions.`,
    ),
  tooBigSet: (column: string) => generalError(1097, `Too many strings for column ${column} and SET`),
  blobCantHaveDefault: (column: string) =>
    error(1101, '42000', `BLOB, TEXT, GEOMETRY or JSON column '${column}' can't have a default value`),
  wrongDbName: (name: string) => error(1102, '42000', `Incorrect database name '${clip(name, 100)}'`),
  wrongTableName: (name: string) => error(1103, '42000', `Incorrect table name '${clip(name, 100)}'`),
  xpathSyntax: (rest: string) => generalError(1105, `XPATH syntax error: '${clip(rest, 32)}'`),
  xpathError: (reason: string) => generalError(1105, `XPATH error: ${reason}`),
  unknownError: (message = 'Unknown error') => generalError(1105, message),
  bindingMismatch: (original: string, hinted: string) =>
    generalError(
      1105,
      `The statements of a binding must differ only in hints, but they are '${clip(original, 200)}' and '${clip(hinted, 200)}'`,
    ),
  statementNotBindable: () =>
    generalError(1105, 'A binding must be for SELECT, UPDATE, DELETE, INSERT ... SELECT or REPLACE ... SELECT'),
  bindingTooLong: (bytes: number) => generalError(1105, `The statement of a binding is longer than ${bytes} bytes`),
  tooManyBindings: (limit: number) => generalError(1105, `There are ${limit} bindings already; drop one first`),
  noSuchBinding: (scope: string) => generalError(1105, `There is no ${scope} binding for this statement`),
  helperEnded: (how: string) => generalError(1105, `The helper process that ran the query ${how}; try again`),
  unknownTable: (table: string, clause: string) => error(1109, '42S02', `Unknown table '${table}' in ${clause}`),
  fieldSpecifiedTwice: (column: string) => error(1110, '42000', `Column '${column}' specified twice`),
  invalidGroupFuncUse: () => generalError(1111, 'Invalid use of group function'),
  tableMustHaveColumns: () => error(1113, '42000', 'A table must have at least 1 column'),
  recordFileFull: (table: string) => generalError(1114, `The table '${table}' is full`),
  unknownCharacterSet: (name: string) => error(1115, '42000', `Unknown character set: '${clip(name, 64)}'`),
  tooManyTables: (limit: number) => generalError(1116, `Too many tables; Shoal can only use ${limit} tables in a join`),
  tooManyJoinedColumns: () => generalError(1116, 'Too many tables; the joins of the statement have too many columns'),
  tooManyFields: () => generalError(1117, 'Too many columns'),
  tooBigRowSize: (maxBytes: number) =>
    error(
      1118,
      '42000',
      `Row size too large. The maximum row size for the used table type, not counting BLOBs, is ${maxBytes}. This includes storage overhead, check the manual. You have to change some columns to TEXT or BLOBs`,
    ),
  functionNotDefined: (name: string) => generalError(1128, `Function '${name}' is not defined`),
  proxyHeaderNotAccepted: (peer: string) =>
    generalError(1130, `Proxy header is not accepted from ${peer}, which is not in proxy-protocol.networks`),
  proxyHeaderRequired: (peer: string) =>
    generalError(1130, `A proxy header is required from ${peer}, which is in proxy-protocol.networks`),
  proxyHeaderInvalid: (peer: string, reason: string) =>
    generalError(1130, `The proxy header from ${peer} is invalid: ${reason}`),
  passwordNoMatch: () => error(1133, '42000', "Can't find any matching row in the user table"),
  createdTemporaryTablesRemain: () =>
    generalError(1751, 'The creation of some temporary tables could not be rolled back.'),
  droppedTemporaryTablesRemain: () =>
    generalError(1752, 'Some temporary tables were dropped, but these operations could not be rolled back.'),
  cantReopenTable: (table: string) => generalError(1137, `Can't reopen table: '${table}'`),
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
    error(1142, '42000', `${command} command denied to user '${user}'@'${host}' for table '${clip(table, 64)}'`),
  columnAccessDenied: (command: string, user: string, host: string, column: string, table: string) =>
    error(
      1143,
      '42000',
      `${command} command denied to user '${user}'@'${host}' for column '${column}' in table '${table}'`,
    ),
  illegalGrantForTable: () =>
    error(1144, '42000', 'Illegal GRANT/REVOKE command; please consult the manual to see which privileges can be used'),
  noSuchTable: (database: string, table: string) => error(1146, '42S02', `Table '${database}.${table}' doesn't exist`),
  psManyParam: () => generalError(1390, 'Prepared statement contains too many placeholders'),
  nonexistingRoutineGrant: (user: string, host: string, routine: string) =>
    error(1403, '42000', `There is no such grant defined for user '${user}' on host '${host}' on routine '${routine}'`),
  viewPreventsUpdate: (view: string, operation: string, table: string) =>
    generalError(1443, `The definition of table '${view}' prevents operation ${operation} on table '${table}'.`),
  nonexistingTableGrant: (user: string, host: string, table: string) =>
    error(1147, '42000', `There is no such grant defined for user '${user}' on host '${host}' on table '${table}'`),
  notAllowedCommand: () => error(1148, '42000', 'The used command is not allowed with this MySQL version'),
  updateWithoutKeyInSafeMode: () =>
    generalError(
      1175,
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
  wrongColumnName: (name: string) => error(1166, '42000', `Incorrect column name '${clip(name, 100)}'`),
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
    generalError(1180, `Got error ${errno} - '${reason}' during COMMIT`),
  fulltextTempTable: () => generalError(1796, 'Cannot create FULLTEXT index on temporary InnoDB table'),
  /** A syntax error in a full-text search string, which has its own grammar. */
  searchSyntax: (message: string) => error(1064, '42000', message),
  tooManyWordsInPhrase: () =>
    generalError(1030, "Got error 182 - 'Too many words in a FTS phrase or proximity search' from storage engine"),
  fulltextMatchingKeyNotFound: () => generalError(1191, "Can't find FULLTEXT index matching the column list"),
  lockOrActiveTransaction: () =>
    generalError(
      1192,
      "Can't execute the given command because you have active locked tables or an active transaction",
    ),
  unknownSystemVariable: (name: string) => generalError(1193, `Unknown system variable '${clip(name, 64)}'`),
  tooManyUserConnections: (user: string) =>
    error(1203, '42000', `User ${user} already has more than 'max_user_connections' active connections`),
  lockWaitTimeout: () => generalError(1205, 'Lock wait timeout exceeded; try restarting transaction'),
  wrongArguments: (where: string) => generalError(1210, `Incorrect arguments to ${where}`),
  lockDeadlock: () => error(1213, '40001', 'Deadlock found when trying to get lock; try restarting transaction'),
  tableCantHandleFulltext: () => generalError(1214, "The used table type doesn't support FULLTEXT indexes"),
  errorWhenExecutingCommand: (command: string, reason: string) =>
    generalError(1220, `Error when executing command ${command}: ${clip(reason, 128)}`),
  wrongUsage: (first: string, second: string) => generalError(1221, `Incorrect usage of ${first} and ${second}`),
  wrongNumberOfColumnsInSelect: () =>
    error(1222, '21000', 'The used SELECT statements have a different number of columns'),
  cantUpdateWithReadLock: () => generalError(1223, "Can't execute the query because you have a conflicting read lock"),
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
    generalError(1228, `Variable '${clip(name, 64)}' is a SESSION variable and can't be used with SET GLOBAL`),
  globalVariable: (name: string) =>
    generalError(1229, `Variable '${clip(name, 64)}' is a GLOBAL variable and should be set with SET GLOBAL`),
  wrongValueForVariable: (name: string, value: string) =>
    error(1231, '42000', `Variable '${clip(name, 64)}' can't be set to the value of '${clip(value, 200)}'`),
  slotsReplaced: (dropped: readonly string[]) =>
    error(
      1231,
      '42000',
      `Variable 'binlog_slots' can't add a slot and drop '${clip(dropped.join(), 200)}' at once: list the existing slots too, or drop them first`,
    ),
  wrongTypeForVariable: (name: string) =>
    error(1232, '42000', `Incorrect argument type to variable '${clip(name, 64)}'`),
  cantUseOptionHere: (what: string) => error(1234, '42000', `Incorrect usage/placement of '${what}'`),
  notSupportedYet: (what: string) => error(1235, '42000', `This version of MySQL doesn't yet support '${what}'`),
  /** `kind` is 'read only' or 'SESSION' or 'GLOBAL'. */
  incorrectGlobalLocalVariable: (name: string, kind: string) =>
    generalError(1238, `Variable '${name}' is a ${kind} variable`),
  operandColumns: (count: number) => error(1241, '21000', `Operand should contain ${count} column(s)`),
  inlineReferencesEnforced: (column: string) =>
    error(
      1235,
      '42000',
      `REFERENCES of column '${column}' creates a foreign key, whereas MySQL 8.0 ignores it. Use a FOREIGN KEY clause`,
    ),
  conflictingHint: (hint: string) => error(3126, 'HY000', `Hint ${hint} is ignored as conflicting/duplicated`),
  unresolvedHintName: (name: string, hint: string) =>
    error(3128, 'HY000', `Unresolved name '${name}' for ${hint} hint`),
  notHintUpdatableVariable: (name: string) =>
    error(3637, 'HY000', `Variable '${name}' cannot be set using SET_VAR hint.`),
  subqueryNo1Row: () => error(1242, '21000', 'Subquery returns more than 1 row'),
  unknownStatementHandler: (name: string, command: string) =>
    generalError(1243, `Unknown prepared statement handler (${name}) given to ${command}`),
  illegalReference: (name: string, reason: string) =>
    error(1247, '42S22', `Reference '${clip(name, 64)}' not supported (${reason})`),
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
  cutValueGroupConcat: (row: number) => generalError(1260, `Row ${row} was cut by GROUP_CONCAT()`),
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
    generalError(1267, `Illegal mix of collations (${left}) and (${right}) for operation '${operation}'`),
  cantAggregate3Collations: (
    first: readonly [string, string],
    second: readonly [string, string],
    third: readonly [string, string],
    operation: string,
  ) => generalError(1270, `Illegal mix of collations (${first}), (${second}), (${third}) for operation '${operation}'`),
  cantAggregateNCollations: (operation: string) =>
    generalError(1271, `Illegal mix of collations for operation '${operation}'`),
  unknownCollation: (name: string) => generalError(1273, `Unknown collation: '${clip(name, 64)}'`),
  wrongNameForIndex: (name: string) => error(1280, '42000', `Incorrect index name '${clip(name, 100)}'`),
  spatialCantHaveNull: () => error(1252, '42000', 'All parts of a SPATIAL index must be NOT NULL'),
  unknownKeyCache: (name: string) => generalError(1284, `Unknown key cache '${clip(name, 100)}'`),
  conflictingDeclarations: (first: string, second: string) =>
    generalError(1302, `Conflicting declarations: '${first}' and '${second}'`),
  badFtColumn: (column: string) => generalError(1283, `Column '${column}' cannot be part of FULLTEXT index`),
  unknownStorageEngine: (name: string) => error(1286, '42000', `Unknown storage engine '${name}'`),
  warnDeprecatedSyntax: (what: string, instead: string) =>
    generalError(
      1287,
      `'${what}' is deprecated and will be removed in a future release. Please use ${instead} instead`,
    ),
  nonUpdatableTable: (table: string, statement: string) =>
    generalError(1288, `The target table ${clip(table, 100)} of the ${statement} is not updatable`),
  optionPreventsStatement: (option: string) =>
    generalError(1290, `The MySQL server is running with the ${option} option so it cannot execute this statement`),
  duplicatedValueInType: (column: string, value: string, type: string) =>
    generalError(1291, `Column '${clip(column, 100)}' has duplicated value '${clipBytes(value, 64)}' in ${type}`),
  truncatedWrongValue: (kind: string, value: string) =>
    error(1292, '22007', `Truncated incorrect ${kind} value: '${clipBytes(withoutNuls(value), 128)}'`),
  /** 1292 as a column reports it: Incorrect datetime value: 'x' for column 'c' at row 1. */
  incorrectTemporalForColumn: (kind: string, value: string, column: string, row: number) =>
    error(1292, '22007', `Incorrect ${kind} value: '${clipBytes(value, 128)}' for column '${column}' at row ${row}`),
  /** 1292 as an expression reports it. */
  incorrectTemporal: (kind: string, value: string) =>
    error(1292, '22007', `Incorrect ${kind} value: '${clipBytes(withoutNuls(value), 128)}'`),
  invalidOnUpdate: (column: string) => generalError(1294, `Invalid ON UPDATE clause for '${column}' column`),
  unsupportedPs: () => generalError(1295, 'This command is not supported in the prepared statement protocol yet'),
  tooBigForUncompress: (limit: number) =>
    generalError(
      1256,
      `Uncompressed data size too large; the maximum size is ${limit} (probably, length of uncompressed data was corrupted)`,
    ),
  zlibDataError: () => generalError(1259, 'ZLIB: Input data corrupted'),
  unknownTimeZone: (name: string) => generalError(1298, `Unknown or incorrect time zone: '${clip(name, 64)}'`),
  warnInvalidTimestamp: (column: string, row: number) =>
    generalError(1299, `Invalid TIMESTAMP value in column '${column}' at row ${row}`),
  invalidCharacterString: (charset: string, value: string) =>
    generalError(1300, `Invalid ${charset} character string: '${clipBytes(value, 64)}'`),
  warnAllowedPacketOverflowed: (functionName: string, maxBytes: number) =>
    generalError(1301, `Result of ${functionName}() was larger than max_allowed_packet (${maxBytes}) - truncated`),
  queryInterrupted: () => error(1317, '70100', 'Query execution was interrupted'),
  wrongObject: (database: string, name: string, kind: string) =>
    generalError(1347, `'${database}.${name}' is not ${kind}`),
  nonUpdatableColumn: (column: string) => generalError(1348, `Column '${column}' is not updatable`),
  viewSelectClause: (clause: string) => generalError(1350, `View's SELECT contains a '${clause}' clause`),
  viewSelectVariable: () => generalError(1351, "View's SELECT contains a variable or parameter"),
  viewSelectTmptable: (table: string) => generalError(1352, `View's SELECT refers to a temporary table '${table}'`),
  viewWrongList: () =>
    generalError(
      1353,
      'In definition of view, derived table or common table expression, SELECT list and column names list have different column counts',
    ),
  viewNoExplain: () => generalError(1345, 'EXPLAIN/SHOW can not be issued; lacking privileges for underlying table'),
  viewInvalid: (database: string, view: string) =>
    generalError(
      1356,
      `View '${database}.${view}' references invalid table(s) or column(s) or function(s) or definer/invoker of view lack rights to use them`,
    ),
  noDefaultForField: (column: string) => generalError(1364, `Field '${column}' doesn't have a default value`),
  divisionByZero: () => error(1365, '22012', 'Division by 0'),
  truncatedWrongValueForField: (kind: string, value: string, column: string, row: number) =>
    generalError(1366, `Incorrect ${kind} value: '${clipBytes(value, 128)}' for column '${column}' at row ${row}`),
  illegalValueForType: (type: string, value: string) =>
    error(1367, '22007', `Illegal ${type} '${clip(value, 192)}' value found during parsing`),
  viewNonupdCheck: (database: string, view: string) =>
    generalError(1368, `CHECK OPTION on non-updatable view '${database}.${view}'`),
  viewCheckFailed: (database: string, view: string) => generalError(1369, `CHECK OPTION failed '${database}.${view}'`),
  procAccessDenied: (command: string, user: string, host: string, routine: string) =>
    error(1370, '42000', `${command} command denied to user '${user}'@'${host}' for routine '${routine}'`),
  noSuchDefiner: (user: string, host: string) =>
    generalError(1449, `The user specified as a definer ('${user}'@'${host}') does not exist`),
  viewRecursive: (database: string, view: string) =>
    generalError(1462, `\`${database}\`.\`${view}\` contains view recursion`),
  autoIncrementReadFailed: () => generalError(1467, 'Failed to read auto-increment value from storage engine'),
  tooHighLevelOfNestingForSelect: () => generalError(1473, 'Too high level of nesting for select'),
  keyPart0: (name: string) => generalError(1391, `Key part '${name}' length cannot be 0`),
  viewMultiupdate: (database: string, view: string) =>
    generalError(1393, `Can not modify more than one base table through a join view '${database}.${view}'`),
  viewNoInsertFieldList: (database: string, view: string) =>
    generalError(1394, `Can not insert into join view '${database}.${view}' without fields list`),
  viewDeleteMergeView: (database: string, view: string) =>
    generalError(1395, `Can not delete from join view '${database}.${view}'`),
  cannotUser: (operation: string, users: string) =>
    generalError(1396, `Operation ${operation} failed for ${clip(users, 256)}`),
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
    generalError(1411, `Incorrect ${kind} value: '${clipBytes(value, 128)}' for function ${functionName}`),
  tableDefChanged: () => generalError(1412, 'Table definition has changed, please retry transaction'),
  statementHasNoOpenCursor: (id: number) => generalError(1421, `The statement (${id}) has no open cursor.`),
  tooBigScale: (scale: number, name: string, max: number) =>
    error(1425, '42000', `Too big scale ${scale} specified for column '${name}'. Maximum is ${max}.`),
  tooBigPrecision: (precision: number | bigint, name: string, max: number) =>
    error(1426, '42000', `Too-big precision ${precision} specified for '${name}'. Maximum is ${max}.`),
  mBiggerThanD: (column: string) =>
    error(1427, '42000', `For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column '${column}').`),
  stackOverrunNeedMore: (used: number, size: number, needed: number) =>
    generalError(
      1436,
      `Thread stack overrun:  ${used} bytes used of a ${size} byte stack, and ${needed} bytes needed.  The limit is fixed, so reduce the nesting.`,
    ),
  tooBigDisplayWidth: (column: string, max: number) =>
    error(1439, '42000', `Display width out of range for column '${column}' (max = ${max})`),
  datetimeFunctionOverflow: (kind: string) => error(1441, '22008', `Datetime function: ${kind} field overflow`),
  tooBigSelect: () =>
    error(
      1104,
      '42000',
      'The SELECT would examine more than MAX_JOIN_SIZE rows; check your WHERE and use SET SQL_BIG_SELECTS=1 or SET MAX_JOIN_SIZE=# if the SELECT is okay',
    ),
  maxPreparedStmtCountReached: (current: number) =>
    error(1461, '42000', `Can't create more than max_prepared_stmt_count statements (current value: ${current})`),
  nonInsertableTable: (table: string, statement: string) =>
    generalError(1471, `The target table ${clip(table, 100)} of the ${statement} is not insertable-into`),
  illegalHaCreateOption: (engine: string, option: string) =>
    generalError(1478, `Table storage engine '${engine}' does not support the create option '${option}'`),
  wrongValue: (kind: string, value: string) =>
    generalError(1525, `Incorrect ${kind} value: '${clipBytes(value, 128)}'`),
  pluginIsNotLoaded: (name: string) => generalError(1524, `Plugin '${name}' is not loaded`),
  eventDoesNotExist: (name: string) => generalError(1539, `Unknown event '${name}'`),
  cantChangeTxCharacteristics: () =>
    error(1568, '25001', "Transaction characteristics can't be changed while a transaction is in progress"),
  wrongParamcountToNativeFct: (name: string) =>
    error(1582, '42000', `Incorrect parameter count in the call to native function '${name}'`),
  wrongParametersToNativeFct: (name: string) =>
    error(1583, '42000', `Incorrect parameters in the call to native function '${name}'`),
  aesInvalidVector: (name: string, length: number) =>
    generalError(
      1882,
      `The initialization vector supplied to ${name} is too short. Must be at least ${length} bytes long`,
    ),
  aesInvalidKdfName: () =>
    generalError(3235, 'KDF method name is not valid. Please use hkdf or pbkdf2_hmac method name'),
  aesInvalidKdfIterations: () =>
    generalError(
      3236,
      'For KDF method pbkdf2_hmac iterations value less than 1000 or more than 65535 is not allowed due to security reasons. Please provide iterations >= 1000 and iterations < 65535',
    ),
  warnOptionIgnored: (option: string) => generalError(1618, `<${option}> option ignored`),
  variableIsReadonly: (scope: string, name: string, where: string) =>
    generalError(1621, `${scope} variable '${name}' is read-only. Use SET ${where} to assign the value`),
  unknownLocale: (name: string) => generalError(1649, `Unknown locale: '${clip(name, 64)}'`),
  fullAsIdentifier: () =>
    generalError(4119, 'Using FULL as unquoted identifier is deprecated, please use quotes or rename the identifier.'),
  spatialMustHaveGeometry: () => error(1687, '42000', 'A SPATIAL index may only contain a geometrical type column'),
  /** `type` is 'BIGINT', 'BIGINT UNSIGNED', 'DOUBLE' or 'DECIMAL'; `expression` as MySQL prints it, e.g. (1 + 2). */
  dataOutOfRange: (type: string, expression: string) =>
    error(1690, '22003', `${type} value is out of range in '${expression}'`),
  wrongSpVarInLimit: () => generalError(1691, 'A variable of a non-integer based type in LIMIT clause'),
  cantExecuteInReadOnlyTransaction: () => error(1792, '25006', 'Cannot execute statement in a READ ONLY transaction.'),
  tooLongTableComment: (table: string, max: number) =>
    generalError(1628, `Comment for table '${table}' is too long (max = ${max})`),
  tooLongFieldComment: (column: string, max: number) =>
    generalError(1629, `Comment for field '${column}' is too long (max = ${max})`),
  internalError: (message: string) => generalError(1815, `Internal error: ${message}`),
  noColumnarAccess: (reason: string) =>
    generalError(1815, `Internal : No access path is found with 'tidb_isolation_read_engines' = 'tiflash': ${reason}`),
  mustChangePassword: () =>
    generalError(1820, 'You must reset your password using ALTER USER statement before executing this statement.'),
  dupIndex: (index: string, database: string, table: string) =>
    generalError(
      1831,
      `Duplicate index '${index}' defined on the table '${database}.${table}'. This is deprecated and will be disallowed in a future release.`,
    ),
  malformedPacket: () => generalError(1835, 'Malformed communication packet.'),
  alterOperationNotSupported: (what: string, instead: string) =>
    error(1845, '0A000', `${what} is not supported for this operation. Try ${instead}.`),
  alterOperationNotSupportedReason: (what: string, reason: string, instead: string) =>
    error(1846, '0A000', `${what} is not supported. Reason: ${reason}. Try ${instead}.`),
  mustChangePasswordLogin: () =>
    generalError(
      1862,
      'Your password has expired. To log in you must change it using a client that supports expired passwords.',
    ),
  accessDeniedNoPassword: (user: string, host: string) =>
    error(1698, '28000', `Access denied for user '${user}'@'${host}'`),
  explainNotSupported: () =>
    generalError(3012, 'EXPLAIN FOR CONNECTION command is supported only for SELECT/UPDATE/INSERT/DELETE/REPLACE'),
  invalidYearLength: () => generalError(1818, 'Supports only YEAR or YEAR(4) column.'),
  removedSpaces: (name: string, left: string) =>
    left === ''
      ? generalError(1474, `Name '${name}' has become ''`)
      : generalError(1466, `Leading spaces are removed from name '${name}'`),
  digestOfNoStatement: (message: string) =>
    generalError(3676, `Could not parse argument to digest function: "${message}".`),
  invalidCast: (to: string) => error(3998, '22018', `Cannot cast value to ${to}.`),
  wrongColumnSize: (column: string) => error(3013, '42000', `Invalid size for column '${column}'.`),
  invalidArgumentForLogarithm: () => error(3020, '2201E', 'Invalid argument for logarithm'),
  aggregateOrderForUnion: (position: number) =>
    generalError(
      3028,
      `Expression #${position} of ORDER BY contains aggregate function and applies to a UNION, EXCEPT or INTERSECT`,
    ),
  aggregateOrderNonAggQuery: (position: number) =>
    generalError(
      3029,
      `Expression #${position} of ORDER BY contains aggregate function and applies to the result of a non-aggregated query`,
    ),
  queryTimeout: () => generalError(3024, 'Query execution was interrupted, maximum statement execution time exceeded'),
  userLockDeadlock: () =>
    generalError(
      3058,
      'Deadlock found when trying to get user-level lock; try rolling back transaction/releasing locks and restarting lock acquisition.',
    ),
  aggregateInOrderNotSelect: (position: number, reason: string) =>
    generalError(
      3066,
      `Expression #${position} of ORDER BY clause is not in SELECT list, contains aggregate function; this is incompatible with ${reason}`,
    ),
  fieldInOrderNotSelect: (position: number, column: string, reason: string) =>
    generalError(
      3065,
      `Expression #${position} of ORDER BY clause is not in SELECT list, references column '${column}' which is not in SELECT list; this is incompatible with ${reason}`,
    ),
  nonDefaultValueForGeneratedColumn: (column: string, table: string) =>
    generalError(3105, `The value specified for generated column '${column}' in table '${table}' is not allowed.`),
  unsupportedActionOnGeneratedColumn: (what: string) =>
    generalError(3106, `'${what}' is not supported for generated columns.`),
  userLockWrongName: (name: string) => error(3057, '42000', `Incorrect user-level lock name '${name}'.`),
  generatedColumnNonPrior: () =>
    generalError(3107, 'Generated column can refer only to generated columns defined prior to it.'),
  dependentByGeneratedColumn: (column: string) =>
    generalError(3108, `Column '${column}' has a generated column dependency.`),
  generatedColumnRefAutoInc: (column: string) =>
    generalError(3109, `Generated column '${column}' cannot refer to auto-increment column.`),
  warnSqlModeRemoved: (mode: string) =>
    generalError(3090, `Changing sql mode '${mode}' is deprecated. It will be removed in a future release.`),
  warnSqlModeMerged: () =>
    generalError(
      3135,
      "'NO_ZERO_DATE', 'NO_ZERO_IN_DATE' and 'ERROR_FOR_DIVISION_BY_ZERO' sql modes should be used with strict mode. They will be merged with strict mode in a future release.",
    ),
  accountHasBeenLocked: (user: string, host: string) =>
    generalError(3118, `Access denied for user '${user}'@'${host}'. Account is locked.`),
  incorrectArgumentType: (argument: number, functionName: string) =>
    generalError(3064, `Incorrect type for argument ${argument} in function ${functionName}.`),
  tooManyNestedPaths: (count: number, table: string) =>
    error(3670, '42000', `More than supported ${count} NESTED PATHs were found in JSON_TABLE '${table}'`),
  daSslLibraryError: (cause: string) =>
    generalError(3888, `Failed to set up SSL because of the following SSL library error: ${cause}`),
  secureTransportRequired: () =>
    generalError(3159, 'Connections using insecure transport are prohibited while --require_secure_transport=ON.'),
  capacityExceeded: (bytes: number, what: string, consequence: string) =>
    generalError(3170, `Memory capacity of ${bytes} bytes for '${what}' exceeded. ${consequence}`),
  pkIndexCantBeInvisible: () => generalError(3522, 'A primary key index cannot be invisible'),
  unresolvedTableLock: (table: string) => generalError(3568, `Unresolved table name \`${table}\` in locking clause.`),
  fieldInGroupingNotGroupBy: (argument: number) =>
    generalError(3602, `Argument #${argument} of GROUPING function is not in GROUP BY`),
  defaultValGeneratedNamedFunctionIsNotAllowed: (column: string, functionName: string) =>
    generalError(
      3770,
      `Default value expression of column '${column}' contains a disallowed function: ${functionName}.`,
    ),
  roleNotGranted: (role: string, account: string) => generalError(3530, `${role} is not granted to ${account}`),
  noSuchAuthid: (account: string) => generalError(3162, `Authorization ID ${account} does not exist.`),
  renameRole: () => generalError(3532, 'Renaming of a role identifier is forbidden'),
  severalAccessDenied: (privileges: string) =>
    generalError(3630, `Access denied; you need ${privileges} privileges for this operation`),
  illegalPrivilegeLevel: (privilege: string) =>
    generalError(3619, `Illegal privilege level specified for ${privilege}`),
  unknownAuthid: (account: string) => generalError(3523, `Unknown authorization ID ${account}`),
  invalidBitwiseOperandsSize: () => generalError(3513, 'Binary operands of bitwise operators must be of equal length'),
  invalidBitwiseAggregateOperandsSize: () =>
    generalError(
      3514,
      'Aggregate bitwise functions cannot accept arguments longer than 511 bytes; consider using the SUBSTRING() function',
    ),
  lockNowait: () =>
    generalError(3572, 'Statement aborted because lock(s) could not be acquired immediately and NOWAIT is set.'),
  cteMaxRecursionDepth: (depth: number) =>
    generalError(
      3636,
      `Recursive query aborted after ${depth} iterations. Try increasing @@cte_max_recursion_depth to a larger value.`,
    ),
  regexpIllegalArgument: () => generalError(3685, 'Illegal argument to a regular expression.'),
  regexpBufferOverflow: () => generalError(3684, 'The result string is larger than the result buffer.'),
  regexpIndexOutOfBounds: () => generalError(3686, 'Index out of bounds in regular expression search.'),
  regexpBadEscapeSequence: () => generalError(3689, 'Unrecognized escape sequence in regular expression.'),
  regexpRuleSyntax: (line: number, character: number) =>
    generalError(3688, `Syntax error in regular expression on line ${line}, character ${character}.`),
  wrongLockOfSystemTable: () =>
    generalError(1428, "You can't combine write-locking of system tables with other tables or lock types"),
  explainIntoFormat: (format: string | undefined) =>
    format === undefined
      ? error(6006, '0A000', 'EXPLAIN INTO does not support implicit FORMAT.')
      : error(6007, '0A000', `EXPLAIN INTO does not support FORMAT=${format.toUpperCase()}.`),
  wrongMergeTable: () =>
    generalError(
      1168,
      "Unable to open underlying table which is differently defined or of non-MyISAM type or doesn't exist",
    ),
  regexpUnimplemented: () =>
    generalError(3690, 'The regular expression contains a feature that is not implemented in this library version.'),
  regexpMismatchedParen: () => generalError(3691, 'Mismatched parenthesis in regular expression.'),
  regexpBadInterval: () => generalError(3692, 'Incorrect description of a {min,max} interval.'),
  regexpMaxLessThanMin: () => generalError(3693, 'The maximum is less than the minumum in a {min,max} interval.'),
  regexpInvalidBackReference: () => generalError(3694, 'Invalid back-reference in regular expression.'),
  regexpLookBehindLimit: () => generalError(3695, 'The look-behind assertion exceeds the limit in regular expression.'),
  regexpMissingCloseBracket: () =>
    generalError(3696, 'The regular expression contains an unclosed bracket expression.'),
  regexpInvalidRange: () =>
    generalError(3697, 'The regular expression contains an [x-y] character range where x comes after y.'),
  regexpStackOverflow: () => generalError(3698, 'Overflow in the regular expression backtrack stack.'),
  regexpPatternTooBig: () => generalError(3700, 'The regular expression pattern exceeds limits on size or complexity.'),
  regexpInvalidGroupName: () => generalError(3887, 'A capture group has an invalid name.'),
  regexpInvalidFlag: () => generalError(3900, 'Invalid match mode flag in regular expression.'),
  regexpNumberTooBig: () => generalError(4007, 'Decimal number in regular expression is too large.'),
  regexpTimeOut: () => generalError(3699, 'Timeout exceeded in regular expression match.'),
  characterSetMismatch: (left: string, right: string, functionName: string) =>
    generalError(
      3995,
      `Character set '${left}' cannot be used in conjunction with '${right}' in call to ${functionName}.`,
    ),
  checkConstraintViolated: (name: string) => generalError(3819, `Check constraint '${name}' is violated.`),
  columnCheckConstraintReferencesOtherColumn: (name: string) =>
    generalError(3813, `Column check constraint '${name}' references other column.`),
  checkConstraintNamedFunctionIsNotAllowed: (name: string, functionName: string) =>
    generalError(3814, `An expression of a check constraint '${name}' contains disallowed function: ${functionName}.`),
  checkConstraintRefersUnknownColumn: (name: string, column: string) =>
    generalError(3820, `Check constraint '${name}' refers to non-existing column '${column}'.`),
  multiUpdateKeyConflict: (first: string, second: string) =>
    generalError(
      1706,
      `Primary key/partition key update is not allowed since the table is updated both as '${first}' and '${second}'.`,
    ),
  defaultOfExpression: () => generalError(3773, 'DEFAULT function cannot be used with default value expressions'),
  checkConstraintNotFound: (name: string) =>
    generalError(3821, `Check constraint '${name}' is not found in the table.`),
  checkConstraintDupName: (name: string) => generalError(3822, `Duplicate check constraint name '${name}'.`),
  clientLocalFilesDisabled: () =>
    error(3948, '42000', 'Loading local data is disabled; this must be enabled on both the client and server sides'),
  constraintNotFound: (name: string) => generalError(3940, `Constraint '${name}' does not exist.`),
  tableValueConstructorMustHaveColumns: () =>
    generalError(
      3942,
      'Each row of a VALUES clause must have at least one column, unless when used as source in an INSERT statement.',
    ),
  dependentByCheckConstraint: (constraint: string, column: string) =>
    generalError(
      3959,
      `Check constraint '${constraint}' uses column '${column}', hence column cannot be dropped or renamed.`,
    ),
  tableWithoutPrimaryKey: () =>
    generalError(
      3750,
      "Unable to create or change a table without a primary key, when the system variable 'sql_require_primary_key' is set. Add a primary key to the table or unset this variable to avoid this message. Note that tables without a primary key can cause performance problems in row-based replication, so please consult your DBA before changing this setting.",
    ),
  cannotConvertString: (value: string, from: string, to: string) =>
    generalError(3854, `Cannot convert string '${clipBytes(value, 64)}' from ${from} to ${to}`),
  impossibleStringConversion: (from: string, to: string) =>
    generalError(3988, `Conversion from collation ${from} into ${to} impossible for parameter`),
  clientInteractionTimeout: () =>
    generalError(
      4031,
      'The client was disconnected by the server because of inactivity. See wait_timeout and interactive_timeout for configuring this behavior.',
    ),
  base64DecodeError: () => generalError(1575, 'Decoding of base64 string failed'),
  replicaConversionFailed: (position: number, table: string, from: string, to: string) =>
    generalError(
      1677,
      `Column ${position} of table '${table}' cannot be converted from type '${from}' to type '${to}'`,
    ),
  sqlLogBinInTransaction: () => generalError(1694, 'Cannot modify @@session.sql_log_bin inside a transaction'),
  notSettableInTransaction: (name: string) =>
    generalError(1766, `The system variable ${name} cannot be set when there is an ongoing transaction.`),
  gtidNextIsUndefined: (gtid: string) =>
    generalError(
      1837,
      `When @@SESSION.GTID_NEXT is set to a GTID, you must explicitly set it to a different value after a COMMIT or ROLLBACK. Please check GTID_NEXT variable manual page for detailed explanation. Current @@SESSION.GTID_NEXT is '${gtid}'.`,
    ),
  /** These two use TiDB's numbers, because MySQL has no such limits. */
  transactionTooLarge: (reason: string) => generalError(8004, `Transaction is too large: ${reason}`),
  entryTooLarge: (reason: string) => generalError(8025, `entry too large: ${reason}`),
  informationSchemaOutOfDate: (reason: string) =>
    generalError(
      8027,
      `Information schema is out of date: the schema lease of this gateway expired, and ${reason}. The gateway is overloaded or cannot reach the cluster. [try again later]`,
    ),
  /** TiDB's error for a table that another server altered while the transaction was writing to it. */
  informationSchemaChanged: () =>
    generalError(
      8028,
      'Information schema is changed during the execution of the statement (for example, table definition may be updated by other DDL ran in parallel). [try again later]',
    ),
  backupFailed: (cause: string) => generalError(8124, `Backup failed: ${cause}`),
  restoreFailed: (cause: string) => generalError(8125, `Restore failed: ${cause}`),
  invalidAsOf: (cause: string) => generalError(8135, `invalid as of timestamp: ${cause}`),
  readTimestampInFuture: () => generalError(9006, 'cannot set read timestamp to a future time.'),
  gcTooEarly: (detail: string) => generalError(9006, `GC life time is shorter than transaction duration, ${detail}`),
  /** TiDB's error for an unreachable PD. */
  pdServerTimeout: () => generalError(9001, 'PD server timeout'),
  /** TiDB's error for an index that is inconsistent with its table. */
  dataInconsistent: (
    table: string,
    index: string,
    fault: { readonly kind: 'missing' | 'extra'; readonly handle: string; readonly values: readonly unknown[] },
  ) => {
    const values = `"handle: ${fault.handle}, values: [${fault.values.map(String).join(' ')}]"`;
    const [inIndex, inRecord] = fault.kind === 'missing' ? ['""', values] : [values, '""'];
    return generalError(
      8223,
      `data inconsistency in table: ${table}, index: ${index}, handle: ${fault.handle}, index-values:${inIndex} != record-values:${inRecord}`,
    );
  },
  batchFailed: (progress: string, { errno, message }: SqlError) =>
    generalError(8143, `BATCH failed: ${progress}. Error ${errno}: ${message}`),
  /** Adds to an error how far a BATCH statement had come. */
  batchStopped: (progress: string, { errno, sqlState, message }: SqlError) =>
    error(errno, sqlState, `${message} (BATCH: ${progress})`),
  invalidBatch: (rule: string) => generalError(8200, `BATCH ${rule}`),
  cancelledDdlJob: () => generalError(8214, 'Cancelled DDL job'),
  invalidAutoRandom: (cause: string) => generalError(8216, `Invalid auto random: ${cause}`),
  invalidSplitRegionRanges: (cause: string) => generalError(8212, `Failed to split region ranges: ${cause}`),
  writeWithSnapshotSet: () => generalError(1105, "can not execute write statement when 'tidb_snapshot' is set"),
} as const;
