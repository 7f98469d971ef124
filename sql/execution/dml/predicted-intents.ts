/** Predicts the write intents of a statement that changes one row, so that the request for the row's lock can carry them. */

import type { Key } from '../../../base/index.ts';
import { type Datum, isRecordKey } from '../../../engine/index.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import { type TableWriter, touchesIndex } from '../../schema/table/table-writer.ts';
import type { WriteSession } from '../../schema/table/write-session.ts';
import { evaluateUntilFailure } from '../executor/prediction.ts';

/** Returns whether the plan yields the row with a given key whatever its values. */
export function isUnfilteredPointGet(plan: PhysicalPlan): boolean {
  return plan.kind === 'point-get' && plan.conditions.length === 0;
}

/** Returns whether the stores are remote, and a row's only other keys are one entry in each index. */
export function mayPredictIntents({ statement, transaction }: WriteSession, { codec, table }: TableWriter): boolean {
  if (statement.transaction.sendsWriteIntents !== true || transaction.lockAhead === undefined) return false;
  if (table.partitioning !== undefined || table.notesId !== undefined) return false;
  return codec.indexes.length > 0 && codec.arrays.length + codec.texts.length + codec.fading.length === 0;
}

/** Call it before the row is locked. `update` returns the row's new values without any effect. A DELETE omits it. */
export function predictIntents(
  session: WriteSession,
  writer: TableWriter,
  update?: (row: StoredRow) => readonly Datum[],
): void {
  const changedEntries = (key: Key, value: Uint8Array): Key[] => {
    const row = writer.decode(session, writer.codec.handleOf(key), value);
    const after = update?.(row);
    const keys: Key[] = [];
    for (const index of writer.codec.indexes) {
      if (after !== undefined && !touchesIndex(index, row.values, after)) continue;
      keys.push(index.encodeKey(row.values, row.handle, session.zone));
      if (after !== undefined) keys.push(index.encodeKey(after, row.handle, session.zone));
    }
    return keys;
  };
  session.locks.intentsFor = (key, value) =>
    evaluateUntilFailure(0, 1, () => (isRecordKey(key) ? value && changedEntries(key, value) : undefined))[0] ?? [];
}
