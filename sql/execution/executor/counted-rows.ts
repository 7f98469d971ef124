/**
 * COUNT(*) of a whole table. It uses the store's cached row count if there is one. Otherwise, it counts the rows and
 * reports the result to the store.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, type FieldType, type Operator, Values } from '../../../engine/index.ts';
import type { PhysicalAggregate } from '../../planning/plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';

/** `counting` is the ordinary aggregation, which returns one row with the count. */
export function compileCountedRows(plan: PhysicalAggregate, counting: OperatorFactory): OperatorFactory {
  const table = plan.countedTable;
  if (table === undefined) return counting;
  const output = plan.columns.map(({ type }) => type);
  return (context) => {
    const count = context.reader.countRecords?.(table);
    if (count === undefined) return counting(context);
    if (count.kind === 'wanted') return new ReportingOperator(counting(context), count.tell);
    return new Values(output, [output.map(() => count.records)]);
  };
}

class ReportingOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #counting: Operator;
  readonly #tell: (records: number) => void;

  constructor(counting: Operator, tell: (records: number) => void) {
    this.output = counting.output;
    this.#counting = counting;
    this.#tell = tell;
  }

  open(): ValueOrPromise<void> {
    return this.#counting.open();
  }

  next(): ValueOrPromise<Batch | null> {
    return chain(this.#counting.next(), (batch) => {
      if (batch !== null) this.#tell(Number(batch.columns[0]!.values[0]));
      return batch;
    });
  }

  close(): ValueOrPromise<void> {
    return this.#counting.close();
  }
}
