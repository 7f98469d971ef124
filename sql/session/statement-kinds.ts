/** What the session needs to know of a statement before anybody runs it. */

import type { Statement } from '../../parser/index.ts';
import type { StatementKind } from '../statement/statement-context.ts';
import { LONG_STATEMENT_BYTES } from './limits.ts';

export function statementKindOf(statement: Statement): StatementKind {
  const { kind } = statement;
  if (kind === 'query') return 'select';
  if (kind === 'insert' || kind === 'update' || kind === 'delete') return kind;
  return kind === 'create-table' && statement.as !== undefined ? 'insert' : 'other';
}

/** INSERT IGNORE and its like. */
export function isIgnore(statement: Statement): boolean {
  return 'ignore' in statement && statement.ignore === true;
}

/** Whether a query, or a subquery of it, locks rows (FOR UPDATE, FOR SHARE): then all of it reads the newest data. */
export function locksRows(node: unknown): boolean {
  if (Array.isArray(node)) return node.some(locksRows);
  if (node === null || typeof node !== 'object' || node instanceof Uint8Array) return false;
  if ('locking' in node && Array.isArray(node.locking) && node.locking.length > 0) return true;
  return Object.values(node).some(locksRows);
}

/** Others get their turns while it is parsed and planned. */
export function isLong({ start, end }: Statement): boolean {
  return end - start >= LONG_STATEMENT_BYTES;
}
