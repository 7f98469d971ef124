/** Online ADD INDEX, and DROP INDEX that does not wait for writers. */

import { isDeepStrictEqual } from 'node:util';
import { type Key, keyFromHex, keyToHex } from '../../../base/index.ts';
import {
  hasEntryPerRow,
  type IndexInfo,
  isVectorIndex,
  type SchemaState,
  type TableInfo,
} from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { NO_JOB, type SchemaEdit, TableIsChanging } from '../../schema/catalog/catalog.ts';
import { encodeTable, isSameTable } from '../../schema/catalog/meta-json.ts';
import { changeSchema, type DdlContext, type TableChange } from './ddl-context.ts';
import { loadIndexes } from './index-load.ts';
import { newJobWork, type OnlineChange } from './online-job.ts';
import { replaceTable } from './reference-check.ts';
import { needsTableCopy } from './stored-form.ts';
import { completeUniqueIndex, mayLackIndexEntries } from './unique-index-check.ts';

/** Returns whether the two tables differ only in ordinary secondary indexes and spatial indexes. */
export function changesIndexesOnly(before: TableInfo, after: TableInfo): boolean {
  const { indexes, nextIndexId } = before;
  if (!encodeTable({ ...after, indexes, nextIndexId }).equals(encodeTable(before))) return false;
  if (needsTableCopy(before, after)) return false;
  const [added, dropped] = [addedIndexes(before, after), addedIndexes(after, before)];
  const isPlain = (index: IndexInfo): boolean => !index.primary && hasEntryPerRow(index);
  if (!added.every(isPlain) || !dropped.every(isPlain)) return false;
  return added.length + dropped.length > 0;
}

/** Returns the indexes to backfill. A vector index is not among them, because the columnar replica builds it. */
export function addedIndexes(before: TableInfo, after: TableInfo): readonly IndexInfo[] {
  return after.indexes.filter((index) => !isVectorIndex(index) && before.indexes.every(({ id }) => id !== index.id));
}

export function addIndexChange(context: DdlContext, { database, before, after }: TableChange): OnlineChange {
  const work = context.job?.job?.work ?? newJobWork('index', before);
  const added = addedIndexes(before, after);
  const during = (state: SchemaState): TableInfo => ({
    ...before,
    indexes: [...before.indexes, ...added.map((index) => ({ ...index, state }))],
    nextIndexId: after.nextIndexId,
  });
  const { evaluation } = context.statement;
  return {
    work,
    during,
    fill: async (report) => {
      const { position } = work;
      let hasPosition = position !== undefined;
      const reached = (rowCount: number, key?: Key): Promise<void> | undefined => {
        // A resumed job adds to the count that was reported with its position, so that count covers whole windows only.
        if (key === undefined) return hasPosition ? undefined : report({ rowCount, work });
        hasPosition = true;
        return report({ rowCount, work: { ...work, position: keyToHex(key) } });
      };
      const from = position === undefined ? undefined : keyFromHex(position);
      const load = { storage: context.catalog.storage, evaluation };
      const table = during('write-only');
      let hasSeveralWindows = from !== undefined;
      const onFullWindow = (): void => {
        hasSeveralWindows = true;
      };
      const rows = await loadIndexes({ ...load, reached, onFullWindow }, table, added, from);
      for (const index of added)
        if (mayLackIndexEntries(index, { hasSeveralWindows })) await completeUniqueIndex(load, table, index);
      return rows;
    },
    publish: (change) =>
      change((schema) => {
        replaceTable(context, schema, { database, before: during('write-only'), after });
        for (const index of addedIndexes(after, before)) schema.discardIndex(before, index);
      }),
  };
}

/** Tables with fewer rows are altered quickly, so the online protocol is not worthwhile. */
export const MIN_ROWS_FOR_ONLINE_DDL = 1000;

/**
 * Returns whether the change only drops indexes and need not wait for writers. An index is no longer read by the time
 * it is no longer maintained.
 */
export function mayDropOnline({ job }: DdlContext, { before, after }: TableChange): boolean {
  return job !== undefined && changesIndexesOnly(before, after) && addedIndexes(before, after).length === 0;
}

/**
 * Drops indexes. With several gateways, a first schema change makes them write-only, and from then on they count as
 * dropped. If the second change, which removes them, fails, `UnfinishedChanges` completes it.
 */
export async function dropIndexes(context: DdlContext, change: TableChange): Promise<void> {
  const { catalog, statement } = context;
  if (!catalog.isShared) return removeIndexesFromSchema(context, change);
  const { database, before, after } = change;
  const ids = new Set(addedIndexes(after, before).map(({ id }) => id));
  const indexes = before.indexes.map((index) =>
    ids.has(index.id) ? { ...index, state: 'write-only' as const } : index,
  );
  await changeSchema(context, async (schema) => {
    await catalog.checkTableUnlocked(schema, before.id, statement.ownLocks?.name);
    requireUnchanged(schema, before);
    replaceTable(context, schema, { database, before, after: { ...before, indexes } });
  });
  try {
    await removeIndexesFromSchema(context, change);
  } catch (error) {
    const isLeft = error instanceof TransactionError || error instanceof TableIsChanging;
    if (!isLeft || changedIndexes(change).size > 0) throw error;
  }
}

/** Returns the indexes whose name or visibility the statement changes. */
function changedIndexes({ before, after }: TableChange): ReadonlyMap<number, IndexInfo> {
  const isNew = (index: IndexInfo): boolean => !before.indexes.some((old) => isDeepStrictEqual(old, index));
  return new Map(after.indexes.filter(isNew).map((index) => [index.id, index]));
}

async function removeIndexesFromSchema(context: DdlContext, change: TableChange): Promise<void> {
  const { database, before, after } = change;
  const dropped = addedIndexes(after, before);
  const ids = new Set(dropped.map(({ id }) => id));
  const changed = changedIndexes(change);
  await changeSchema(context, (schema) => {
    if (!context.catalog.isShared) requireUnchanged(schema, before);
    // Another gateway may have changed the table since the indexes became write-only.
    const current = schema.snapshot.tableById(before.id);
    if (current === undefined) return;
    const indexes = current.indexes.filter(({ id }) => !ids.has(id)).map((index) => changed.get(index.id) ?? index);
    replaceTable(context, schema, { database, before: current, after: { ...current, indexes } });
    for (const index of dropped) schema.discardIndex(before, index);
  });
}

/** Makes the statement restart if another gateway has changed the table. */
export function requireUnchanged({ snapshot }: Pick<SchemaEdit, 'snapshot'>, before: TableInfo): void {
  const current = snapshot.tableById(before.id);
  if (current === undefined || !isSameTable(current, before)) throw new TableIsChanging(NO_JOB);
}
