/** Scans a virtual table, such as one in information_schema. */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, type Datum, emptyVectors, type FieldType, type Operator } from '../../engine/index.ts';
import type { PhysicalVirtualScan } from '../plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compileSystemTableFilters, mayWant, type SystemTableFilters } from './system-table-filters.ts';
import { batchOf } from './table-access.ts';

const BATCH_ROWS = 1024;

export function compileVirtualScan(plan: PhysicalVirtualScan): OperatorFactory {
  const output = plan.columns.map((column) => column.type);
  const tests = compileSystemTableFilters(plan);
  return (context) => new VirtualScan(plan, output, tests, context);
}

class VirtualScan implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalVirtualScan;
  readonly #tests: SystemTableFilters;
  readonly #context: ExecutionContext;
  #rows: Iterator<readonly Datum[]> | undefined;

  constructor(
    plan: PhysicalVirtualScan,
    output: readonly FieldType[],
    tests: SystemTableFilters,
    context: ExecutionContext,
  ) {
    this.#plan = plan;
    this.#tests = tests;
    this.output = output;
    this.#context = context;
  }

  open(): ValueOrPromise<void> {
    const { table, offsets } = this.#plan;
    const { statement, evaluation } = this.#context;
    return chain(table.rows(statement, offsets, mayWant(this.#tests, evaluation)), (rows) => {
      this.#rows = rows[Symbol.iterator]();
    });
  }

  next(): Batch | null {
    const vectors = emptyVectors(this.output.length);
    let count = 0;
    while (count < BATCH_ROWS) {
      const row = this.#rows?.next();
      if (row === undefined || row.done === true) break;
      this.#plan.offsets.forEach((offset, i) => {
        (vectors[i] as Datum[]).push(row.value[offset] ?? null);
      });
      count++;
    }
    return count === 0 ? null : batchOf(vectors, this.output, count);
  }

  close(): void {
    this.#rows = undefined;
  }
}
