/** Conditions in stored programs: handler lookup, and the errors that SIGNAL raises. */

import { SqlError, type SqlWarning, type WarningLevel } from '../../../engine/index.ts';
import type { HandlerCondition } from '../../../parser/index.ts';

/** The items of SIGNAL … SET other than the error number and message, by lower-case name. */
export type ConditionItems = Readonly<Record<string, string>>;

export interface Condition {
  readonly level: WarningLevel;
  readonly errno: number;
  readonly sqlState: string;
  readonly message: string;
  readonly items?: ConditionItems | undefined;
}

/** An error of SIGNAL and RESIGNAL. */
export class SignalledError extends SqlError {
  readonly items: ConditionItems;

  constructor({ errno, sqlState, message, items = {} }: Omit<Condition, 'level'>) {
    super(errno, sqlState, message);
    this.items = items;
  }
}

export function conditionOf(error: SqlError): Condition {
  const { errno, sqlState, message } = error;
  return { level: 'Error', errno, sqlState, message, items: error instanceof SignalledError ? error.items : undefined };
}

const NO_DATA = 1329;

/** The SQLSTATEs of the conditions that occur as notes. Only a truncation is in the class that SQLWARNING handles. */
const NOTE_SQLSTATES: ReadonlyMap<number, string> = new Map([
  [1050, '42S01'],
  [1051, '42S02'],
  [1060, '42S21'],
  [1061, '42000'],
  [1091, '42000'],
  [1265, '01000'],
  [1292, '22007'],
  [1304, '42000'],
  [1305, '42000'],
]);

/** Converts an entry of the diagnostics area to a condition. */
export function conditionOfWarning({ level, errno, message, sqlState, items }: SqlWarning): Condition {
  const general = errno === NO_DATA ? '02000' : level === 'Warning' ? '01000' : (NOTE_SQLSTATES.get(errno) ?? 'HY000');
  return { level, errno, message, sqlState: sqlState ?? general, items };
}

export type HandledCondition = Exclude<HandlerCondition, { kind: 'named' }>;

export interface Handler {
  readonly action: 'continue' | 'exit';
  readonly conditions: readonly HandledCondition[];
  /** Its first step. */
  start: number;
  /** The position after the block that declares the handler. */
  readonly exit: { at: number };
}

/** The handlers of one block, linked to those of the enclosing blocks. */
export interface HandlerScope {
  readonly handlers: readonly Handler[];
  readonly outer: HandlerScope | undefined;
}

/** Ranks a match: 3 for an error number, 2 for a SQLSTATE, 1 for a class, and 0 for no match. */
function matchSpecificity(handled: HandledCondition, { errno, sqlState, level }: Condition): number {
  switch (handled.kind) {
    case 'errno':
      return handled.errno === errno ? 3 : 0;
    case 'sqlstate':
      return handled.sqlState === sqlState ? 2 : 0;
    case 'sqlwarning':
      return sqlState.startsWith('01') || (level === 'Warning' && !sqlState.startsWith('02')) ? 1 : 0;
    case 'not-found':
      return sqlState.startsWith('02') ? 1 : 0;
    case 'sqlexception':
      return level === 'Error' && !/^0[012]/.test(sqlState) ? 1 : 0;
  }
}

export function findHandler(scope: HandlerScope | undefined, condition: Condition): Handler | undefined {
  for (let at = scope; at !== undefined; at = at.outer) {
    let found: Handler | undefined;
    let best = 0;
    for (const handler of at.handlers) {
      for (const handled of handler.conditions) {
        const fit = matchSpecificity(handled, condition);
        if (fit > best) [best, found] = [fit, handler];
      }
    }
    if (found !== undefined) return found;
  }
  return undefined;
}
