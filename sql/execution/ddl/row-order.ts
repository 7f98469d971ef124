/** The order in which ALTER TABLE copies rows. It matters for ORDER BY, and for numbering an AUTO_INCREMENT column. */

import type { Key } from '../../../base/index.ts';
import {
  type Batch,
  type ColumnInfo,
  compileExpression,
  type EvaluationContext,
  type FieldType,
  fieldTypes,
  isClusteredKey,
  type Operator,
  RowStore,
  recordRanges,
  Sort,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import type { Reader, Scanner } from '../../../tikv-lite/index.ts';
import { implicitPrimaryKey } from '../../schema/table/promoted-key.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { warnOfIgnored } from '../../statement/compatibility.ts';
import type { DdlContext } from './ddl-context.ts';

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
  before: TableInfo,
  after: TableInfo,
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
    const name = expression.kind === 'column' ? expression.name.name.toLowerCase() : undefined;
    const id = after.columns.find((column) => column.name.toLowerCase() === name)?.id;
    const column = before.columns.find((old) => old.id === id);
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
  const columns = order.map(({ column }) => column);
  for (const range of recordRanges(table)) {
    const sort = new Sort(new KeyAndColumnsScan(reader.scan(range, {}), table, columns, evaluation), items, evaluation);
    try {
      await sort.open();
      for (let batch = await sort.next(); batch !== null; batch = await sort.next()) {
        yield (batch.columns[0]?.values ?? []).map((key) => Buffer.from(key as Uint8Array).toString('latin1') as Key);
      }
    } finally {
      await sort.close();
    }
  }
}

/** Returns each record's key, followed by some of its columns. */
class KeyAndColumnsScan implements Operator {
  readonly output: readonly FieldType[];
  readonly #scanner: Scanner;
  readonly #table: TableInfo;
  readonly #offsets: readonly number[];
  readonly #evaluation: EvaluationContext;

  constructor(scanner: Scanner, table: TableInfo, columns: readonly ColumnInfo[], evaluation: EvaluationContext) {
    this.output = [fieldTypes.blob(), ...columns.map(({ type }) => type)];
    this.#scanner = scanner;
    this.#table = table;
    this.#offsets = columns.map(({ offset }) => offset);
    this.#evaluation = evaluation;
  }

  open(): void {}

  async next(): Promise<Batch | null> {
    const page = await this.#scanner.next(PAGE_ROWS);
    if (page.length === 0) return null;
    const codec = tableCodec(this.#table);
    const rows = new RowStore(this.output);
    for (const { key, value } of page) {
      const row = codec.rowDecoder().decode(codec.handleOf(key), value, this.#evaluation.timeZone);
      rows.appendRow([Buffer.from(key, 'latin1'), ...this.#offsets.map((offset) => row[offset] ?? null)]);
    }
    return rows.view();
  }

  close(): void {
    this.#scanner.close();
  }
}
