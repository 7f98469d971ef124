/** MySQL's errors about stored procedures, functions, triggers and events. They are part of `sqlErrors`. */

import { cut, error } from './sql-error.ts';

export const programErrors = {
  spNoRecursiveCreate: (kind: string) =>
    error(1303, '2F003', `Can't create a ${kind} from within another stored routine`),
  spLilabelMismatch: (statement: string, label: string) =>
    error(1308, '42000', `${statement} with no matching label: ${label}`),
  spLabelRedefine: (label: string) => error(1309, '42000', `Redefining label ${label}`),
  spLabelMismatch: (label: string) => error(1310, '42000', `End-label ${label} without match`),
  spBadReturn: () => error(1313, '42000', 'RETURN is only allowed in a FUNCTION'),
  spCondMismatch: (name: string) => error(1319, '42000', `Undefined CONDITION: ${name}`),
  spNoReturn: (name: string) => error(1320, '42000', `No RETURN found in FUNCTION ${name}`),
  spNoReturnEnd: (name: string) => error(1321, '2F005', `FUNCTION ${name} ended without RETURN`),
  spBadCursorSelect: () => error(1323, '42000', 'Cursor SELECT must not have INTO'),
  spCursorMismatch: (name: string) => error(1324, '42000', `Undefined CURSOR: ${name}`),
  spCursorAlreadyOpen: () => error(1325, '24000', 'Cursor is already open'),
  spCursorNotOpen: () => error(1326, '24000', 'Cursor is not open'),
  spWrongNoOfFetchArgs: () => error(1328, 'HY000', 'Incorrect number of FETCH variables'),
  spDupVar: (name: string) => error(1331, '42000', `Duplicate variable: ${name}`),
  spDupCond: (name: string) => error(1332, '42000', `Duplicate condition: ${name}`),
  spDupCurs: (name: string) => error(1333, '42000', `Duplicate cursor: ${name}`),
  stmtNotAllowedInSfOrTrg: (what: string) =>
    error(1336, '0A000', `${what} is not allowed in stored function or trigger`),
  spVarcondAfterCurshndlr: () =>
    error(1337, '42000', 'Variable or condition declaration after cursor or handler declaration'),
  spCursorAfterHandler: () => error(1338, '42000', 'Cursor declaration after handler declaration'),
  spCaseNotFound: () => error(1339, '20000', 'Case not found for CASE statement'),
  spWrongName: (name: string) => error(1458, '42000', `Incorrect routine name '${name}'`),
  trgOnViewOrTempTable: (table: string) => error(1361, 'HY000', `Trigger's '${table}' is view or temporary table`),
  trgCantChangeRow: (row: string, time: string) =>
    error(1362, 'HY000', `Updating of ${row} row is not allowed in ${time}trigger`),
  trgNoSuchRowInTrg: (row: string, event: string) =>
    error(1363, 'HY000', `There is no ${row} row in on ${event} trigger`),
  spNoDropSp: (kind: string) =>
    error(1357, 'HY000', `Can't drop or alter a ${kind} from within another stored routine`),
  spBadSqlstate: (sqlState: string) => error(1407, '42000', `Bad SQLSTATE: '${sqlState}'`),
  spDupHandler: () => error(1413, '42000', 'Duplicate handler declared in the same block'),
  spNotVarArg: (at: number, routine: string) =>
    error(
      1414,
      '42000',
      `OUT or INOUT argument ${at} for routine ${routine} is not a variable or NEW pseudo-variable in BEFORE trigger`,
    ),
  spNoRetset: (kind: string) => error(1415, '0A000', `Not allowed to return a result set from a ${kind}`),
  binlogCreateRoutineNeedSuper: () =>
    error(
      1419,
      'HY000',
      'You do not have the SUPER privilege and binary logging is enabled (you *might* want to use the less safe log_bin_trust_function_creators variable)',
    ),
  spNoRecursion: () => error(1424, 'HY000', 'Recursive stored functions and triggers are not allowed.'),
  cantUpdateUsedTableInSfOrTrg: (table: string) =>
    error(
      1442,
      'HY000',
      `Can't update table '${table}' in stored function/trigger because it is already used by statement which invoked this stored function/trigger.`,
    ),
  psNoRecursion: () =>
    error(
      1444,
      'HY000',
      "The prepared statement contains a stored routine call that refers to that same statement. It's not allowed to execute a prepared statement in such a recursive manner",
    ),
  condItemTooLong: (item: string) => error(1648, 'HY000', `Data too long for condition item '${item}'`),
  spRecursionLimit: (limit: number, routine: string) =>
    error(
      1456,
      'HY000',
      `Recursive limit ${limit} (as set by the max_sp_recursion_depth variable) was exceeded for routine ${routine}`,
    ),
  noTriggersOnSystemSchema: () => error(1465, 'HY000', 'Triggers can not be created on system tables'),
  wrongStringLength: (text: string, what: string, length: number) =>
    error(1470, 'HY000', `String '${text.slice(0, 70)}' is too long for ${what} (should be no longer than ${length})`),
  eventAlreadyExists: (name: string) => error(1537, 'HY000', `Event '${name}' already exists`),
  eventIntervalNotPositiveOrTooBig: () => error(1542, 'HY000', 'INTERVAL is either not positive or too big'),
  eventEndsBeforeStarts: () => error(1543, 'HY000', 'ENDS is either invalid or before STARTS'),
  eventExecTimeInThePast: () => error(1544, 'HY000', 'Event execution time is in the past. Event has been disabled'),
  eventCannotCreateInThePast: () =>
    error(
      1588,
      'HY000',
      'Event execution time is in the past and ON COMPLETION NOT PRESERVE is set. The event was dropped immediately after creation.',
    ),
  funcInexistentNameCollision: (name: string) =>
    error(
      1630,
      '42000',
      `FUNCTION ${name} does not exist. Check the 'Function Name Parsing and Resolution' section in the Reference Manual`,
    ),
  daInvalidConditionNumber: () => error(1758, '35000', 'Invalid condition number'),
  getStackedDaWithoutActiveHandler: () => error(3004, '0Z002', 'GET STACKED DIAGNOSTICS when handler not active'),
  eventCannotAlterInThePast: () =>
    error(
      1589,
      'HY000',
      'Event execution time is in the past and ON COMPLETION NOT PRESERVE is set. The event was not changed. Specify a time in the future.',
    ),
  eventRecursionForbidden: () =>
    error(1576, 'HY000', 'Recursion of EVENT DDL statements is forbidden when body is present'),
  eventSameName: () => error(1551, 'HY000', 'Same old and new event name'),
  referencedTrgDoesNotExist: (name: string) =>
    error(3011, 'HY000', `Referenced trigger '${name}' for the given action time and event type does not exist.`),
  spAlreadyExists: (kind: string, name: string) => error(1304, '42000', `${kind} ${name} already exists`),
  spUndeclaredVar: (name: string) => error(1327, '42000', `Undeclared variable: ${cut(name, 64)}`),
  spDoesNotExist: (kind: string, name: string) => error(1305, '42000', `${kind} ${name} does not exist`),
  spBadStatement: (what: string) => error(1314, '0A000', `${what} is not allowed in stored procedures`),
  spWrongNoOfArgs: (kind: string, name: string, expected: number, got: number) =>
    error(1318, '42000', `Incorrect number of arguments for ${kind} ${name}; expected ${expected}, got ${got}`),
  spFetchNoData: () => error(1329, '02000', 'No data - zero rows fetched, selected, or processed'),
  spDupParam: (name: string) => error(1330, '42000', `Duplicate parameter: ${name}`),
  trgAlreadyExists: () => error(1359, 'HY000', 'Trigger already exists'),
  trgDoesNotExist: () => error(1360, 'HY000', 'Trigger does not exist'),
  binlogUnsafeRoutine: () =>
    error(
      1418,
      'HY000',
      'This function has none of DETERMINISTIC, NO SQL, or READS SQL DATA in its declaration and binary logging is enabled (you *might* want to use the less safe log_bin_trust_function_creators variable)',
    ),
  commitNotAllowedInSfOrTrg: () =>
    error(1422, 'HY000', 'Explicit or implicit commit is not allowed in stored function or trigger.'),
  trgOnAnotherTable: (database: string, name: string) =>
    error(
      4100,
      'HY000',
      `Trigger '${database}'.'${name}' already exists on a different table. The 'IF NOT EXISTS' clause is only supported for triggers associated with the same table.`,
    ),
  trgInWrongSchema: () => error(1435, 'HY000', 'Trigger in wrong schema'),
  dupSignalSet: (name: string) => error(1641, '42000', `Duplicate condition information item '${name}'`),
  signalNotFound: () => error(1643, '02000', 'Unhandled user-defined not found condition'),
  signalException: (message = 'Unhandled user-defined exception condition', sqlState = '45000') =>
    error(1644, sqlState, message),
  resignalWithoutActiveHandler: () => error(1645, '0K000', 'RESIGNAL when handler not active'),
  signalBadConditionType: () => error(1646, 'HY000', 'SIGNAL/RESIGNAL can only use a CONDITION defined with SQLSTATE'),
  sqlLogBinInFunction: () => error(1695, 'HY000', 'Cannot change the sql_log_bin inside a stored function or trigger'),
};
