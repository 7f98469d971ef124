/**
 * Encodes the position of a change within its transaction, from which the binlog restores the order of the changes. The
 * position is a 48-bit integer that combines the statement number and the row number, and grows with each change.
 *
 * The position also carries the "session kind", a small id for the session's settings. It needs no extra space, because
 * it is encoded in the number at which a statement's row numbers start.
 */

const ROWS_PER_STATEMENT = 2 ** 28;
const MAX_STATEMENT_NUMBER = 2 ** 20 - 1;
const SESSION_SETTINGS_ID_STRIDE = 2 ** 20;
/** The largest session kind. Half of a statement's numbers remain for its rows. */
export const MAX_SESSION_SETTINGS_ID = 127;
/** The largest order that the storage and wire formats can hold. */
export const MAX_STATEMENT_ORDER = 2 ** 48 - 1;

/**
 * Returns the statement number, counted from 1; 0 is the transaction itself. All statements beyond the maximum share
 * the last number.
 */
export function statementNumberOf(order: StatementOrder): number {
  return Math.floor(order / ROWS_PER_STATEMENT);
}

/** Returns the session kind encoded in a statement's first change, or 0 if none was given. */
export function settingsIdOf(order: StatementOrder): number {
  return Math.min(Math.floor((order % ROWS_PER_STATEMENT) / SESSION_SETTINGS_ID_STRIDE), MAX_SESSION_SETTINGS_ID);
}

/** Returns the first order number of the next statement. */
export function nextStatement(order: StatementOrder, sessionKind = 0): StatementOrder {
  const next = statementNumberOf(order) + 1;
  return next > MAX_STATEMENT_NUMBER ? order : next * ROWS_PER_STATEMENT + sessionKind * SESSION_SETTINGS_ID_STRIDE;
}

/** The position of a change in its transaction, by which the binlog restores the order of statements. */
export type StatementOrder = number;
