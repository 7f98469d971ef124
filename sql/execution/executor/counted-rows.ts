/**
 * COUNT(*) of a whole table. It uses the store's cached row count if there is one. Otherwise, it counts the rows and
 * reports the result to the store.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, type Operator, Values } from '../../../engine/index.ts';
import type { PhysicalAggregate } from '../../planning/plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';
import { ForwardingOperator } from './forwarding-operator.ts';

/** `counting` is the ordinary aggregation, which returns one row with the count. */
export function compileTableRowCount(plan: PhysicalAggregate, counting: OperatorFactory): OperatorFactory {
  const table = plan.countedTable;
  if (table === undefined) return counting;
  const output = plan.columns.map(({ type }) => type);
  return (context) => {
    const count = context.reader.countRecords?.(table);
    if (count === undefined) return counting(context);
    if (count.kind === 'wanted') return new RowCountReporter(counting(context), count.tell);
    return new Values(output, [output.map(() => count.records)]);
  };
}

class RowCountReporter extends ForwardingOperator {
  readonly #reportRowCount: (records: number) => void;

  constructor(counting: Operator, report: (records: number) => void) {
    super(counting);
    this.#reportRowCount = report;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.input.next(), (batch) => {
      if (batch !== null) this.#reportRowCount(Number(batch.columns[0]!.values[0]));
      return batch;
    });
  }
}
