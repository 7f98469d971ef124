/**
 * Derives the events of a schema change. DDL adds and removes rows by changing which key ranges belong to a table name,
 * so the change feed does not report them. This module compares the definitions before and after, and reads the ranges
 * that differ at the commit timestamp. It therefore needs no knowledge of individual statements.
 *
 * The events and their order depend only on the data, because a token counts them.
 */

import { createHash } from 'node:crypto';
import { defined, type TableId } from '../base/index.ts';
import {
  isReplicated,
  readSnapshotRows,
  type SchemaRecordChange,
  type TrackedSchema,
  type TrackedTable,
} from '../binlog/index.ts';
import {
  type ColumnInfo,
  declaredName,
  physicalIds,
  recordRange,
  stableTableId,
  type TableInfo,
  type TimeZone,
  valueFormatterOf,
} from '../engine/index.ts';
import type { Change, TableChange } from './change-events.ts';
import { fieldOf } from './rows-writer.ts';
import { readerOf } from './stored-rows.ts';

export type RowEvent = Omit<Change, 'transaction' | 'token'>;
export type TableEvent = Omit<TableChange, 'transaction' | 'token'>;
type Row = Record<string, unknown>;
type Source = Parameters<typeof readSnapshotRows>[1] & { readonly zone: TimeZone };

/** The tables that one name refers to before and after a schema change. */
interface Transition {
  before?: TrackedTable;
  after?: TrackedTable;
}

/** Some of a table's key ranges. */
interface TablePart {
  readonly table: TrackedTable;
  readonly ids: readonly TableId[];
}

/** Applies the changes to `schema`, and returns the affected names in sorted order. */
export function applyDefinitions(schema: TrackedSchema, changes: readonly SchemaRecordChange[]): Transition[] {
  const byName = new Map<string, Transition>();
  const collect = (side: keyof Transition): void => {
    for (const { definition } of changes) {
      const table = definition.kind === 'table' ? schema.table(definition.id) : undefined;
      if (table?.info.id !== definition.id) continue;
      const name = `${table.database}\0${table.info.name}`;
      byName.set(name, { ...byName.get(name), [side]: table });
    }
  };
  collect('before');
  schema.apply(changes);
  collect('after');
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, transition]) => transition);
}

/** Yields only inserts, updates and deletes. A column that is added, dropped or renamed does not count as a change. */
export async function* rowEvents({ before, after }: Transition, source: Source): AsyncGenerator<RowEvent> {
  if (before === undefined || after === undefined || stableTableId(before.info) !== stableTableId(after.info)) {
    if (before !== undefined) yield* eventsForAll('delete', partOf(before), source);
    if (after !== undefined) yield* eventsForAll('insert', partOf(after), source);
    return;
  }
  const [oldColumns, newColumns] = [decodingsOf(before.info), decodingsOf(after.info)];
  const common = [...oldColumns.keys()].filter((name) => newColumns.has(name));
  const decodesAlike = common.every((name) => oldColumns.get(name) === newColumns.get(name));
  const removed = partOf(before, decodesAlike ? after : undefined);
  const added = partOf(after, decodesAlike ? before : undefined);
  if (!(await isEmpty(removed, source)) && !(await isEmpty(added, source))) {
    const [old, now] = [await digestsOf(removed, common, source), await digestsOf(added, common, source)];
    if (old.contents === now.contents) return;
    if (old.keys === now.keys && primaryKeyOf(after.info).length > 0)
      return yield* updates(removed, added, common, source);
  }
  yield* eventsForAll('delete', removed, source);
  yield* eventsForAll('insert', added, source);
}

/** Like `rowEvents`, but starts the table again if its columns change or all of its rows are gone. */
export async function* tableEvents(transition: Transition, source: Source): AsyncGenerator<RowEvent | TableEvent> {
  const { before, after } = transition;
  if (after === undefined) {
    const { database, info } = defined(before, 'a transition has a table');
    yield { kind: 'drop', database, table: info.name, fields: [], primaryKey: [] };
    return;
  }
  const reset = resetOf(after);
  if (before !== undefined && JSON.stringify(resetOf(before)) === JSON.stringify(reset)) {
    const hasOnlyNewRanges = partOf(after, before).ids.length === physicalIds(after.info).length;
    if (!(hasOnlyNewRanges && (await isEmpty(partOf(after), source)))) return yield* rowEvents(transition, source);
  }
  yield reset;
  yield* eventsForAll('insert', partOf(after), source);
}

function resetOf({ database, info }: TrackedTable): TableEvent {
  const table = info.name;
  const fields = info.columns.filter(isReplicated).map(({ name, type }) => fieldOf({ name, table, type }));
  return { kind: 'reset', database, table, fields, primaryKey: primaryKeyOf(info) };
}

function primaryKeyOf({ indexes, columns }: TableInfo): string[] {
  const key = indexes.find(({ primary, state }) => primary && state === 'public');
  return key?.columns.map(({ columnOffset }) => (columns[columnOffset] as ColumnInfo).name) ?? [];
}

/** Returns, by column name, a text of everything that decides which value is read from a stored row. */
function decodingsOf({ columns }: TableInfo): Map<string, string> {
  return new Map(
    columns.filter(isReplicated).map(({ name, id, type, originDefault = null }) => {
      const width = type.name === 'bit' || type.zerofill ? type.length : 0;
      const format = [declaredName(type), type.unsigned, width, type.scale, type.charset.name, type.elements];
      return [
        name,
        JSON.stringify([id, format, originDefault === null ? null : valueFormatterOf(type)(originDefault)]),
      ];
    }),
  );
}

/** Returns the key ranges that the table does not share with `other`. */
function partOf(table: TrackedTable, other?: TrackedTable): TablePart {
  const shared = new Set(other && physicalIds(other.info));
  return { table, ids: physicalIds(table.info).filter((id) => !shared.has(id)) };
}

async function* rowsOf({ table, ids }: TablePart, source: Source): AsyncGenerator<Row> {
  const reader = readerOf(table.info, source.zone);
  for await (const page of readSnapshotRows(table, source, ids.map(recordRange))) {
    for (const { key, value } of page) yield reader.read(key, value);
    await source.task.yieldIfDue();
  }
}

async function isEmpty(part: TablePart, source: Source): Promise<boolean> {
  for await (const _ of rowsOf(part, source)) return false;
  return true;
}

async function* eventsForAll(kind: 'insert' | 'delete', part: TablePart, source: Source): AsyncGenerator<RowEvent> {
  const { database, info } = part.table;
  for await (const row of rowsOf(part, source)) {
    const [before, after] = kind === 'insert' ? [undefined, row] : [row, undefined];
    yield { kind, database, table: info.name, before, after };
  }
}

/** Returns a text that is equal for two rows exactly if the columns have equal JavaScript values. */
function textOf(row: Row, columns: readonly string[]): string {
  return JSON.stringify(
    columns.map((name) => {
      const value = row[name];
      if (Buffer.isBuffer(value)) return ['bytes', value.toString('base64')];
      return [value === null ? 'null' : typeof value, typeof value === 'bigint' ? String(value) : value];
    }),
  );
}

/**
 * Hashes the rows, so that a rebuilt table is compared in constant memory. `contents` is a sum, which ignores the order
 * of the rows. `keys` covers the sequence of their primary keys.
 */
async function digestsOf(
  part: TablePart,
  columns: readonly string[],
  source: Source,
): Promise<{ contents: bigint; keys: string }> {
  const primaryKey = primaryKeyOf(part.table.info);
  const keys = createHash('sha256').update(JSON.stringify(primaryKey));
  let contents = 0n;
  for await (const row of rowsOf(part, source)) {
    contents += BigInt(`0x${createHash('sha256').update(textOf(row, columns)).digest('hex')}`);
    keys.update(textOf(row, primaryKey));
  }
  return { contents, keys: keys.digest('hex') };
}

/** Yields the rows that differ between two parts that have the same sequence of primary keys. */
async function* updates(
  removed: TablePart,
  added: TablePart,
  columns: readonly string[],
  source: Source,
): AsyncGenerator<RowEvent> {
  const { database, info } = added.table;
  const oldRows = rowsOf(removed, source);
  try {
    for await (const after of rowsOf(added, source)) {
      const before = (await oldRows.next()).value as Row;
      if (textOf(before, columns) !== textOf(after, columns))
        yield { kind: 'update', database, table: info.name, before, after };
    }
  } finally {
    await oldRows.return(undefined);
  }
}
