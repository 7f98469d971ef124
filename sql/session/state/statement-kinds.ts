/** Classifies a statement from its AST, before it is planned or run. */

import type { Statement } from '../../../parser/index.ts';
import type { StatementKind } from '../../statement/statement-context.ts';
import type { StatementTraits } from '../../statement/traits.ts';
import { LONG_STATEMENT_BYTES } from './limits.ts';

export function statementKindOf(statement: Statement): StatementKind {
  const { kind } = statement;
  if (kind === 'query') return 'select';
  if (kind === 'insert' || kind === 'update' || kind === 'delete') return kind;
  return kind === 'create-table' && statement.as !== undefined ? 'insert' : 'other';
}

/** Returns whether the statement has the IGNORE modifier. */
export function hasIgnoreModifier(statement: Statement): boolean {
  return 'ignore' in statement && statement.ignore === true;
}

/**
 * Returns whether the query or a subquery locks rows (FOR UPDATE, FOR SHARE). If so, the whole query reads the latest
 * data.
 */
export function locksRows(node: unknown): boolean {
  if (Array.isArray(node)) return node.some(locksRows);
  if (node === null || typeof node !== 'object' || node instanceof Uint8Array) return false;
  if ('locking' in node && Array.isArray(node.locking) && node.locking.length > 0) return true;
  return Object.values(node).some(locksRows);
}

/** Returns whether the statement is long enough to yield during parsing and planning. */
export function isLong({ start, end }: Statement): boolean {
  return end - start >= LONG_STATEMENT_BYTES;
}

/** Returns whether the statement may change something that outlasts its session, or undefined if its plan decides that. */
export function hasEffectBeyondSession(statement: Statement, traits: StatementTraits): boolean | undefined {
  switch (statement.kind) {
    case 'query':
      return statement.into === undefined || statement.into.kind === 'variables' ? undefined : true;
    case 'do':
    case 'execute':
      return undefined;
    case 'lock-tables':
    case 'lock-instance':
      return false;
    case 'flush':
      return statement.lock === undefined;
    default:
      return traits.runsAs === 'plan' ? undefined : !traits.returnsRows || traits.refusedOnReadOnlyServer;
  }
}
