/** MySQL's errors about stored procedures, functions, triggers and events. They are part of `sqlErrors`. */

import { clip, error, generalError } from './sql-error.ts';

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
  spWrongNoOfFetchArgs: () => generalError(1328, 'Incorrect number of FETCH variables'),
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
  trgOnViewOrTempTable: (table: string) => generalError(1361, `Trigger's '${table}' is view or temporary table`),
  trgCantChangeRow: (row: string, time: string) =>
    generalError(1362, `Updating of ${row} row is not allowed in ${time}trigger`),
  trgNoSuchRowInTrg: (row: string, event: string) =>
    generalError(1363, `There is no ${row} row in on ${event} trigger`),
  spNoDropSp: (kind: string) => generalError(1357, `Can't drop or alter a ${kind} from within another stored routine`),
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
    generalError(
      1419,
      'You do not have the SUPER privilege and binary logging is enabled (you *might* want to use the less safe log_bin_trust_function_creators variable)',
    ),
  spNoRecursion: () => generalError(1424, 'Recursive stored functions and triggers are not allowed.'),
  cantUpdateUsedTableInSfOrTrg: (table: string) =>
    generalError(
      1442,
      `Can't update table '${table}' in stored function/trigger because it is already used by statement which invoked this stored function/trigger.`,
    ),
  psNoRecursion: () =>
    generalError(
      1444,
      "The prepared statement contains a stored routine call that refers to that same statement. It's not allowed to execute a prepared statement in such a recursive manner",
    ),
  condItemTooLong: (item: string) => generalError(1648, `Data too long for condition item '${item}'`),
  spRecursionLimit: (limit: number, routine: string) =>
    generalError(
      1456,
      `Recursive limit ${limit} (as set by the max_sp_recursion_depth variable) was exceeded for routine ${routine}`,
    ),
  noTriggersOnSystemSchema: () => generalError(1465, 'Triggers can not be created on system tables'),
  wrongStringLength: (text: string, what: string, length: number) =>
    generalError(1470, `String '${text.slice(0, 70)}' is too long for ${what} (should be no longer than ${length})`),
  eventAlreadyExists: (name: string) => generalError(1537, `Event '${name}' already exists`),
  eventIntervalNotPositiveOrTooBig: () => generalError(1542, 'INTERVAL is either not positive or too big'),
  eventEndsBeforeStarts: () => generalError(1543, 'ENDS is either invalid or before STARTS'),
  eventExecTimeInThePast: () => generalError(1544, 'Event execution time is in the past. Event has been disabled'),
  eventCannotCreateInThePast: () =>
    generalError(
      1588,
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
    generalError(
      1589,
      'Event execution time is in the past and ON COMPLETION NOT PRESERVE is set. The event was not changed. Specify a time in the future.',
    ),
  eventRecursionForbidden: () =>
    generalError(1576, 'Recursion of EVENT DDL statements is forbidden when body is present'),
  eventSameName: () => generalError(1551, 'Same old and new event name'),
  referencedTrgDoesNotExist: (name: string) =>
    generalError(3011, `Referenced trigger '${name}' for the given action time and event type does not exist.`),
  spAlreadyExists: (kind: string, name: string) => error(1304, '42000', `${kind} ${name} already exists`),
  spUndeclaredVar: (name: string) => error(1327, '42000', `Undeclared variable: ${clip(name, 64)}`),
  spDoesNotExist: (kind: string, name: string) => error(1305, '42000', `${kind} ${name} does not exist`),
  spBadStatement: (what: string) => error(1314, '0A000', `${what} is not allowed in stored procedures`),
  spWrongNoOfArgs: (kind: string, name: string, expected: number, got: number) =>
    error(1318, '42000', `Incorrect number of arguments for ${kind} ${name}; expected ${expected}, got ${got}`),
  spFetchNoData: () => error(1329, '02000', 'No data - zero rows fetched, selected, or processed'),
  spDupParam: (name: string) => error(1330, '42000', `Duplicate parameter: ${name}`),
  trgAlreadyExists: () => generalError(1359, 'Trigger already exists'),
  trgDoesNotExist: () => generalError(1360, 'Trigger does not exist'),
  binlogUnsafeRoutine: () =>
    generalError(
      1418,
      'This function has none of DETERMINISTIC, NO SQL, or READS SQL DATA in its declaration and binary logging is enabled (you *might* want to use the less safe log_bin_trust_function_creators variable)',
    ),
  commitNotAllowedInSfOrTrg: () =>
    generalError(1422, 'Explicit or implicit commit is not allowed in stored function or trigger.'),
  trgOnAnotherTable: (database: string, name: string) =>
    generalError(
      4100,
      `Trigger '${database}'.'${name}' already exists on a different table. The 'IF NOT EXISTS' clause is only supported for triggers associated with the same table.`,
    ),
  trgInWrongSchema: () => generalError(1435, 'Trigger in wrong schema'),
  dupSignalSet: (name: string) => error(1641, '42000', `Duplicate condition information item '${name}'`),
  signalNotFound: () => error(1643, '02000', 'Unhandled user-defined not found condition'),
  signalException: (message = 'Unhandled user-defined exception condition', sqlState = '45000') =>
    error(1644, sqlState, message),
  resignalWithoutActiveHandler: () => error(1645, '0K000', 'RESIGNAL when handler not active'),
  signalBadConditionType: () => generalError(1646, 'SIGNAL/RESIGNAL can only use a CONDITION defined with SQLSTATE'),
  sqlLogBinInFunction: () => generalError(1695, 'Cannot change the sql_log_bin inside a stored function or trigger'),
};
