/** Scans a virtual table, such as one in information_schema. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, type Datum, emptyVectors, type FieldType, type Operator } from '../../../engine/index.ts';
import type { PhysicalVirtualScan } from '../../planning/plan/physical-plan.ts';
import type { ColumnFilter, PushedFilters } from '../../schema/catalog/virtual-schema.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compileColumnFilter, conditionsOnColumn, type FilterFactory, scannedColumn } from './system-table-filters.ts';
import { batchOf } from './table-access.ts';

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
  return (context) => new VirtualScan(plan, output, (column) => filtersOf(column, context), context);
}

class VirtualScan implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalVirtualScan;
  readonly #filters: PushedFilters;
  readonly #context: ExecutionContext;
  #rows: Iterator<readonly Datum[]> | undefined;

  constructor(
    plan: PhysicalVirtualScan,
    output: readonly FieldType[],
    filters: PushedFilters,
    context: ExecutionContext,
  ) {
    this.#plan = plan;
    this.#filters = filters;
    this.output = output;
    this.#context = context;
  }

  open(): ValueOrPromise<void> {
    const { table, offsets } = this.#plan;
    return chain(table.rows(this.#context.statement, offsets, this.#filters), (rows) => {
      this.#rows = rows[Symbol.iterator]();
    });
  }

  next(): Batch | null {
    const vectors = emptyVectors(this.output.length);
    let count = 0;
    while (count < BATCH_ROWS) {
      const row = this.#rows?.next();
      if (row === undefined || row.done === true) break;
      for (let i = 0; i < vectors.length; i++) (vectors[i] as Datum[]).push(row.value[i] ?? null);
      count++;
    }
    return count === 0 ? null : batchOf(vectors, this.output, count);
  }

  close(): void {
    this.#rows = undefined;
  }
}
