/**
 * The place of a change in its transaction: the number of its statement, and of the row in that statement, in one whole
 * number of 48 bits that grows with each change. Rows are not counted from 0 but from where the kind of their session says: so it
 * travels with them at no cost.
 */

const ROWS_PER_STATEMENT = 2 ** 28;
const MAX_STATEMENT = 2 ** 20 - 1;
const ROWS_PER_KIND = 2 ** 20;
/** Of sessions; half of a statement's numbers are left to its rows. */
export const MAX_SESSION_KIND = 127;
/** Fits wherever a change is stored or sent. */
export const MAX_STATEMENT_ORDER = 2 ** 48 - 1;

/** Counted from 1; 0 is the transaction itself. The last number stands for all statements from there on. */
export function statementOf(order: StatementOrder): number {
  return Math.floor(order / ROWS_PER_STATEMENT);
}

/** Of the first change of a statement: the kind of its session, 0 where nothing was said of it. */
export function sessionKindOf(order: StatementOrder): number {
  return Math.min(Math.floor((order % ROWS_PER_STATEMENT) / ROWS_PER_KIND), MAX_SESSION_KIND);
}

/** Where the changes of the statement after the one that `order` belongs to begin. */
export function nextStatement(order: StatementOrder, sessionKind = 0): StatementOrder {
  const next = statementOf(order) + 1;
  return next > MAX_STATEMENT ? order : next * ROWS_PER_STATEMENT + sessionKind * ROWS_PER_KIND;
}

/** The position of a change in its transaction, by which the binlog restores the order of statements. */
export type StatementOrder = number;
