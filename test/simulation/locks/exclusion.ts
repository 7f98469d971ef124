/**
 * Checks that a transaction which committed held each of its locks until it asked to commit. A serializable history does
 * not show that, because a lock also protects rules that concern other rows than the locked one.
 */

import type { Statement, Transaction, Version } from '../check/serializability.ts';
import { check } from '../support/outcome.ts';

/** A 'gap' lock is on a key that has no row. */
export type LockMode = 'gap' | 'shared' | 'exclusive' | 'write';
/** The locks that the result of a statement proves, by the key of the row. */
export type StatementLocks = ReadonlyMap<number, LockMode>;

interface Grant {
  readonly transaction: Transaction;
  readonly statement: Statement;
  readonly mode: LockMode;
}

function areInConflict(a: LockMode, b: LockMode): boolean {
  if (a === 'write' || b === 'write') return true;
  return a !== 'gap' && b !== 'gap' && (a === 'exclusive' || b === 'exclusive');
}

/** Returns whether `other` was certainly granted while the transaction of `held` relied on that lock. */
function isGrantedDuring(other: Grant, held: Grant): boolean {
  const { startedAt, endedAt } = other.statement;
  if (endedAt < held.statement.endedAt || endedAt > (held.transaction.commitStartedAt ?? 0)) return false;
  const { committedAt, commitStartedAt = 0 } = other.transaction;
  // A statement that ran at the same time may have been first, and have lost or released its lock.
  return startedAt > held.statement.endedAt || (committedAt !== undefined && commitStartedAt > endedAt);
}

/** `locks` has the locks of each statement by its id. Every version proves a further one. Throws CheckFailed. */
export function checkExclusion(
  transactions: readonly Transaction[],
  locks: ReadonlyMap<number, StatementLocks>,
  versions: ReadonlyMap<number, readonly Version[]>,
): void {
  for (const [key, list] of versions) {
    const writers = new Set(list.map(({ writer }) => writer));
    const grants = transactions.flatMap((transaction) =>
      transaction.statements.flatMap((statement): Grant[] => {
        const mode = writers.has(statement.id) ? 'write' : locks.get(statement.id)?.get(key);
        return mode === undefined ? [] : [{ transaction, statement, mode }];
      }),
    );
    for (const held of grants) {
      if (held.transaction.committedAt === undefined) continue;
      for (const other of grants) {
        if (other.transaction === held.transaction || !areInConflict(held.mode, other.mode)) continue;
        check(
          !isGrantedDuring(other, held),
          () => `${describe(held)} committed, although ${describe(other)} was granted row ${key} meanwhile`,
        );
      }
    }
  }
}

function describe({ transaction, statement, mode }: Grant): string {
  return `T${transaction.id} (${mode} lock of statement ${statement.id}: ${statement.text.trim()})`;
}
