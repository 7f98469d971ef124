/** The order in which ALTER TABLE copies rows. It matters for ORDER BY, and for numbering an AUTO_INCREMENT column. */

import type { Key, KeyRange } from '../../../base/index.ts';
import {
  type Batch,
  type ColumnInfo,
  compileExpression,
  type EvaluationContext,
  fieldTypes,
  isClusteredKey,
  RowStore,
  recordRanges,
  Sort,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { findById, findNamed } from '../../schema/find-named.ts';
import { implicitPrimaryKey } from '../../schema/table/promoted-key.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { warnOfIgnored } from '../../statement/compatibility.ts';
import { batchesOf, GeneratorOperator } from '../executor/generator-operator.ts';
import type { DdlContext, TableChange } from './ddl-context.ts';

const PAGE_ROWS = 512;

export interface OrderColumn {
  /** A column of the table before the change. */
  readonly column: ColumnInfo;
  readonly descending: boolean;
}

/** Returns undefined if the statement has no ORDER BY, or if a key determines the order, as it does in InnoDB. */
export function requestedOrder(
  { statement }: DdlContext,
  node: ddl.AlterTable,
  { before, after }: TableChange,
): readonly OrderColumn[] | undefined {
  const action = node.actions.findLast((one) => one.kind === 'order-by');
  if (action === undefined) return undefined;
  if (after.indexes.some(({ primary }) => primary) || implicitPrimaryKey(after) !== undefined) {
    warnOfIgnored(statement, {
      what: 'ALTER TABLE ... ORDER BY',
      instead: 'the key of the table determines the order',
    });
    return undefined;
  }
  return action.items.flatMap(({ expression, descending }) => {
    const id = expression.kind === 'column' ? findNamed(after.columns, expression.name.name)?.id : undefined;
    const column = findById(before.columns, id);
    return column === undefined ? [] : [{ column, descending }];
  });
}

/** Returns the order in which InnoDB stores the rows, if no scan of a key gives that order here. */
export function clusteredOrder(table: TableInfo): readonly OrderColumn[] | undefined {
  const key = table.indexes.find(({ primary }) => primary) ?? implicitPrimaryKey(table);
  if (key === undefined) return undefined;
  const isScanned = isClusteredKey(key) || table.partitioning === undefined;
  if (isScanned && key.columns.every(({ descending }) => !descending)) return undefined;
  return key.columns.map(({ columnOffset, descending }) => ({
    column: table.columns[columnOffset] as ColumnInfo,
    descending,
  }));
}

/** Yields the record keys of each partition in the given order. The sort spills to disk if necessary. */
export async function* sortedKeys(
  reader: Reader,
  table: TableInfo,
  order: readonly OrderColumn[],
  evaluation: EvaluationContext,
): AsyncGenerator<readonly Key[]> {
  const items = order.map(({ column: { type, name }, descending }, i) => ({
    expression: compileExpression({ kind: 'column', index: i + 1, type, name }),
    descending,
  }));
  const types = [fieldTypes.blob(), ...order.map(({ column }) => column.type)];
  const codec = tableCodec(table);
  /** Yields each record's key, followed by its sort columns. */
  async function* scan(range: KeyRange): AsyncGenerator<Batch, void> {
    for await (const page of pagesOf(reader.scan(range, {}), PAGE_ROWS)) {
      const rows = new RowStore(types);
      for (const { key, value } of page) {
        const row = codec.rowDecoder().decode(codec.handleOf(key), value, evaluation.timeZone);
        rows.appendRow([Buffer.from(key, 'latin1'), ...order.map(({ column }) => row[column.offset] ?? null)]);
      }
      yield rows.view();
    }
  }
  for (const range of recordRanges(table)) {
    for await (const batch of batchesOf(new Sort(new GeneratorOperator(types, () => scan(range)), items, evaluation))) {
      yield (batch.columns[0]?.values ?? []).map((key) => Buffer.from(key as Uint8Array).toString('latin1') as Key);
    }
  }
}
