/** User-level locks: GET_LOCK, RELEASE_LOCK, RELEASE_ALL_LOCKS, IS_FREE_LOCK, IS_USED_LOCK. The session holds them. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { SessionFunctions } from '../evaluation-context.ts';
import { BLOCKING_TRAITS } from '../function-traits.ts';
import { booleanType, widestIntegerType, withNullable } from '../result-types.ts';
import { defineRowByRowFunction } from '../scalar.ts';

const MAX_NAME_CHARACTERS = 64;

/** Normalizes a lock name, which is case-insensitive. Throws error 3057 for an invalid name. */
function lockName(value: Datum): string {
  const name = value === null ? '' : String(value);
  if (name === '' || name.length > MAX_NAME_CHARACTERS) {
    throw sqlErrors.userLockWrongName(value === null ? 'NULL' : name);
  }
  return name.toLowerCase();
}

function lockFunction(
  name: string,
  args: readonly ('text' | 'real')[],
  type: FieldType,
  evaluate: (session: SessionFunctions, name: string, timeoutSeconds: number) => number | null,
): FunctionDefinition {
  return defineRowByRowFunction({
    name,
    traits: BLOCKING_TRAITS,
    args,
    result: withNullable(type, args.length > 0),
    evaluate: ({ session }, argument) =>
      evaluate(session, args.length === 0 ? '' : lockName(argument(0) ?? null), Number(argument(1) ?? 0)),
  });
}

export const userLockFunctions: readonly FunctionDefinition[] = [
  lockFunction('get_lock', ['text', 'real'], booleanType(), (session, name, timeout) => session.getLock(name, timeout)),
  lockFunction('release_lock', ['text'], booleanType(), (session, name) => session.releaseLock(name)),
  lockFunction('release_all_locks', [], booleanType(), (session) => session.releaseAllLocks()),
  lockFunction('is_free_lock', ['text'], booleanType(), (session, name) => (session.lockHolder(name) === null ? 1 : 0)),
  lockFunction('is_used_lock', ['text'], widestIntegerType(true), (session, name) => session.lockHolder(name)),
];
