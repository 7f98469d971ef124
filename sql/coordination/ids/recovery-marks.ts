/**
 * The marks with which a single server recovers its unused AUTO_INCREMENT values after a crash. Allocation then resumes
 * after the largest id in the table (`sql/schema/table/resume-ids.ts`). That must not reuse the id of a deleted row, so
 * a watermark is stored with the counter: no committed row with an id at or above `openFrom` has been deleted. The
 * watermark is raised before such a delete.
 */

import type { Key } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { encodeCounter } from '../../metadata/json-records.ts';
import { idRecoveryMarkKey } from '../../metadata/meta-keys.ts';
import { type CountedTable, counterKeys } from './stored-counter.ts';

/** The mark stored with a counter. It is valid while the counter equals `last`. */
export interface RecoveryMark {
  readonly openFrom: bigint;
  readonly last: bigint;
}

export function recoveryMarkKeyOf(table: CountedTable): Key {
  return idRecoveryMarkKey(counterKeys(table).autoIncrement);
}

export function parseRecoveryMark(value: Uint8Array): RecoveryMark {
  const [openFrom = '0', last = '0'] = Buffer.from(value).toString('latin1').split(' ');
  return { openFrom: BigInt(openFrom), last: BigInt(last) };
}

/** Stores the mark of a counter, or removes it if `openFrom` is undefined. */
export async function writeRecoveryMark(
  transaction: Transaction,
  counter: Key,
  openFrom: bigint | undefined,
  last: bigint,
): Promise<void> {
  const key = idRecoveryMarkKey(counter);
  if (openFrom !== undefined) transaction.put(key, Buffer.from(`${openFrom} ${last}`, 'latin1'));
  else if ((await transaction.get(key)) !== undefined) transaction.delete(key);
}

/** Lowers a counter to its last used id. Call it only before the server has run a statement. */
export function writeRecoveredCounter(transaction: Transaction, table: CountedTable, used: bigint): void {
  transaction.put(counterKeys(table).autoIncrement, encodeCounter(used));
}
