/** Common table expressions that several references read. Their rows are computed once, and kept as numbers. */

import { defined } from '../../../../base/index.ts';
import { type Batch, type FieldType, type Operator, Spool } from '../../../../engine/index.ts';
import { type ComputedRows, typesOf } from '../source.ts';
import { type Stream, streamOf } from '../stream.ts';
import { Attempt } from './attempt.ts';
import type { PipelineBuilder } from './builder.ts';
import type { PlanOf } from './fusable.ts';
import { decodeRows, encodeRows } from './operator-rows.ts';

/**
 * The numbers behind spools. An execution finds a common table expression by its spool, so ordinary operators read the
 * same rows, and discarding the spool discards the numbers.
 */
const spooled = new WeakMap<Spool, ComputedRows>();

export async function sharedStream(builder: PipelineBuilder, plan: PlanOf<'cte-scan'>): Promise<Stream> {
  const { statement } = builder.run.attempt;
  const { context } = statement;
  const known = context.spools.get(plan.definition);
  if (known !== undefined) {
    return streamOf(spooled.get(known) ?? (await encodeRows(known.reader(), builder.memory, builder.pacing)));
  }
  // The rows and their warnings outlast the fused part that reads them first, even if that part fails.
  const attempt = new Attempt(statement);
  try {
    const rows = await builder.forAttempt(attempt).materialize(defined(plan.plan, 'a fused reference has a plan'));
    attempt.commit();
    const spool = new Spool(new StoredRows(rows, typesOf(plan), statement.batchRows, attempt), context.evaluation);
    context.spools.set(plan.definition, spool);
    spooled.set(spool, rows);
    return streamOf(rows);
  } catch (error) {
    attempt.fail(error);
    throw error;
  }
}

class StoredRows implements Operator {
  readonly output: readonly FieldType[];
  readonly #batches: Generator<Batch>;
  readonly #attempt: Attempt;

  constructor(rows: ComputedRows, types: readonly FieldType[], batchRows: number, attempt: Attempt) {
    this.output = types;
    this.#batches = decodeRows(rows, types, batchRows);
    this.#attempt = attempt;
  }

  open(): void {}

  next(): Batch | null {
    return this.#batches.next().value ?? null;
  }

  close(): void {
    this.#attempt.memory.release();
  }
}
