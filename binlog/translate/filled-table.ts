/**
 * LOAD DATA into an empty table fills another key range, which takes the place of the table's when it is full; CREATE TABLE … SELECT
 * fills one that has no table yet. To others these are rows that one transaction wrote: they are read as of that change.
 */

import type { Ts } from '../../base/index.ts';
import { recordRanges } from '../../engine/index.ts';
import type { DdlJob } from '../../sql/index.ts';
import { ChangesGone, type Storage } from '../../tikv-lite/index.ts';
import type { Turns } from '../turns.ts';
import type { DefinitionChange, FollowedSchema, FollowedTable } from './followed-schema.ts';
import type { TransactionEvents } from './transaction-events.ts';

const PAGE_ROWS = 1024;
/** As if they were the first statement. */
export const FILLING_ORDER = 2 ** 28;

/** The table that `definitions` put in the place of the empty one, or of none; `schema` has them. */
export function filledTable(
  definitions: readonly DefinitionChange[],
  schema: FollowedSchema,
  job: DdlJob | undefined,
): FollowedTable | undefined {
  for (const { definition, value, isKnown } of definitions) {
    if (definition.kind !== 'table' || value === undefined || isKnown) continue;
    const table = schema.table(definition.id);
    const emptied = table?.info.filledFrom;
    if (emptied === 0 && job?.type === 'create table') return table;
    const isInItsPlace = definitions.some(
      (other) => other.definition.kind === 'table' && other.value === undefined && other.definition.id === emptied,
    );
    if (emptied !== undefined && isInItsPlace) return table;
  }
  return undefined;
}

export async function writeRows(
  events: TransactionEvents,
  table: FollowedTable,
  { storage, turns }: { readonly storage: Pick<Storage, 'snapshot' | 'garbage'>; readonly turns: Turns },
  commitTs: Ts,
): Promise<void> {
  for (const range of recordRanges(table.info)) {
    const scanner = storage.snapshot(commitTs, { isWaitedFor: true }).scan(range, {});
    try {
      for (let page = await scanner.next(PAGE_ROWS); page.length > 0; page = await scanner.next(PAGE_ROWS)) {
        for (const { key, value } of page)
          events.change(FILLING_ORDER, table, { beforeKey: key, before: undefined, afterKey: key, after: value });
        await (events.whenWritten() ?? turns.next());
      }
    } finally {
      scanner.close();
    }
  }
  const safePoint = await storage.garbage?.safePoint();
  if (safePoint !== undefined && safePoint > commitTs)
    throw new ChangesGone(`the rows loaded at ${commitTs} are gone: garbage was collected up to ${safePoint}`);
}
