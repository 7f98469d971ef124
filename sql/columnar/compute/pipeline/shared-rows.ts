/** Common table expressions that several references read. Their rows are computed once, and kept as numbers. */

import { defined } from '../../../../base/index.ts';
import { Spool } from '../../../../engine/index.ts';
import { GeneratorOperator } from '../../../execution/executor/generator-operator.ts';
import { typesOf } from '../../../planning/plan/plan-walk.ts';
import type { ComputedRows } from '../source.ts';
import { type Stream, streamOf } from '../stream.ts';
import { FusedExecutionAttempt } from './attempt.ts';
import { builderFor, type PipelineBuilder } from './builder.ts';
import type { PlanOf } from './fusable.ts';
import { decodeRows, encodeRows } from './operator-rows.ts';

/**
 * The numbers behind spools. An execution finds a common table expression by its spool, so ordinary operators read the
 * same rows, and discarding the spool discards the numbers.
 */
const rowsBySpool = new WeakMap<Spool, ComputedRows>();

export async function sharedCteStream(builder: PipelineBuilder, plan: PlanOf<'cte-scan'>): Promise<Stream> {
  const { statement } = builder.run.attempt;
  const { context } = statement;
  const known = context.spools.get(plan.definition);
  if (known !== undefined) {
    return streamOf(rowsBySpool.get(known) ?? (await encodeRows(known.reader(), builder.memory, builder.pacing)));
  }
  // The rows and their warnings outlast the fused part that reads them first, even if that part fails.
  const attempt = new FusedExecutionAttempt(statement);
  try {
    const rows = await builderFor(attempt, builder.run).materialize(defined(plan.plan, 'a fused reference has a plan'));
    attempt.commit();
    await attempt.closeSpillFile();
    const types = typesOf(plan);
    const batches = () => decodeRows(rows, types, statement.batchRows);
    const spool = new Spool(new GeneratorOperator(types, batches, () => attempt.memory.release()), context.evaluation);
    context.spools.set(plan.definition, spool);
    rowsBySpool.set(spool, rows);
    return streamOf(rows);
  } catch (error) {
    await attempt.fail(error);
    throw error;
  }
}
