/** Scans a virtual table, such as one in information_schema. */

import { chain } from '../../../base/index.ts';
import { type Batch, batchOf, type Datum, emptyVectors, type FieldType } from '../../../engine/index.ts';
import type { PhysicalVirtualScan } from '../../planning/plan/physical-plan.ts';
import type { ColumnFilter } from '../../schema/catalog/virtual-schema.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { GeneratorOperator } from './generator-operator.ts';
import { compileColumnFilter, conditionsOnColumn, type FilterFactory, scannedColumn } from './system-table-filters.ts';

const BATCH_ROWS = 1024;

export function compileVirtualScan(plan: PhysicalVirtualScan): OperatorFactory {
  const output = plan.columns.map((column) => column.type);
  const names = plan.offsets.map((_, position) => scannedColumn(plan, position));
  // A table asks for the filters of only a few columns, so they are compiled on first use.
  const compiled: (readonly FilterFactory[])[] = [];
  const filtersOf = (column: string, { evaluation, joinFilters }: ExecutionContext): readonly ColumnFilter[] => {
    const position = names.indexOf(column);
    if (position < 0) return [];
    compiled[position] ??= conditionsOnColumn(plan, position).map(compileColumnFilter);
    const joined = [...joinFilters.values()].flat().filter((each) => each.scan === plan && each.position === position);
    return [...compiled[position].map((create) => create(evaluation)), ...joined.map(({ filter }) => filter)];
  };
  return (context) =>
    new GeneratorOperator(output, () => {
      const rows = plan.table.rows(context.statement, plan.offsets, (column) => filtersOf(column, context));
      return chain(rows, (ready) => inBatches(ready[Symbol.iterator](), output));
    });
}

function* inBatches(rows: Iterator<readonly Datum[]>, types: readonly FieldType[]): Generator<Batch, void> {
  for (;;) {
    const vectors = emptyVectors(types.length);
    let count = 0;
    for (; count < BATCH_ROWS; count++) {
      const row = rows.next();
      if (row.done === true) break;
      for (let i = 0; i < vectors.length; i++) (vectors[i] as Datum[]).push(row.value[i] ?? null);
    }
    if (count === 0) return;
    yield batchOf(vectors, types, count);
  }
}
