/** The operator for a search in a vector index that runs as a query, because it has conditions or spans several nodes. */

import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { PhysicalScan, VectorProbe } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import type { Candidate } from './candidates.ts';
import { searchIndex, type ViewAt } from './index-search.ts';
import { argumentsOf, candidateBatch } from './search-messages.ts';

export function compileProbe(plan: PhysicalScan, probe: VectorProbe, viewAt: ViewAt): OperatorFactory {
  const output = typesOf(plan);
  return ({ evaluation, parameters, statement }: ExecutionContext) => {
    let found: Candidate[] = [];
    return {
      output,
      open: async () => {
        found = await searchIndex(probe, argumentsOf(probe, parameters, statement), {
          viewAt,
          evaluation,
          memory: evaluation.memory,
          yieldIfDue: () => evaluation.yieldIfDue?.(),
          checkInterrupted: () => evaluation.checkInterrupted(),
        });
      },
      next: () => (found.length === 0 ? null : candidateBatch(found.splice(0), output)),
      close: () => undefined,
    };
  };
}
