/**
 * Computes the constant subexpressions that the gateway sends to the stores as parameters, once per execution.
 *
 * Without pushdown, such an expression raises its warning or error for each row that reaches it, and never if none does.
 * If one raises anything, the execution therefore puts the expressions back in place, and runs its DAGs on the gateway.
 */

import type { KeyRange } from '../../../base/index.ts';
import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  NO_ROW,
} from '../../../engine/index.ts';
import type { DagExecutor, DagRequest, DagStream } from '../../../tikv-lite/index.ts';
import { rewrite } from '../../planning/plan/expressions.ts';
import type { PhysicalReader } from '../../planning/plan/physical-plan.ts';
import type { ReadSource } from '../../statement/usage.ts';
import { openDagRows, openLocalDagRows } from './dag-rows.ts';
import type { ExecutionContext } from './execution-context.ts';
import { tryEvaluate } from './prediction.ts';

/** Runs one of a reader's DAGs with the parameters of one execution. */
export type PushdownStreamOpener = (dag: DagRequest, ranges: readonly KeyRange[], source?: ReadSource) => DagStream;

export function compileDagParameters(
  computed: PhysicalReader['computed'],
): (context: ExecutionContext) => PushdownStreamOpener {
  const compiled = computed.map(({ slot, expression }) => ({
    slot,
    evaluateRow: compileExpression(expression).evaluateRow,
  }));
  const originals = new Map<DagRequest, DagRequest>();

  const parametersOf = (evaluation: EvaluationContext): Datum[] => {
    const parameters = evaluation.parameters.slice();
    for (const { slot, evaluateRow } of compiled) parameters[slot] = evaluateRow(NO_ROW, evaluation);
    return parameters;
  };

  return (context) => {
    const parameters = tryEvaluate(context.evaluation, parametersOf);
    return (dag, ranges, source) => {
      if (parameters !== undefined) return openDagRows(context, dag, ranges, parameters, source);
      const original = originals.get(dag) ?? withExpressions(dag, computed);
      originals.set(dag, original);
      return openLocalDagRows(context, original, ranges, source);
    };
  };
}

/** Returns the DAG with the expressions that its computed parameters stand for. */
export function withExpressions(dag: DagRequest, computed: PhysicalReader['computed']): DagRequest {
  const bySlot = new Map(computed.map(({ slot, expression }) => [slot, expression]));
  const restore = (expression: Expression): Expression =>
    rewrite(expression, (node) => (node.kind === 'parameter' ? bySlot.get(node.index) : undefined));
  const executors = dag.executors.map((step): DagExecutor => {
    switch (step.kind) {
      case 'selection':
        return { ...step, conditions: step.conditions.map(restore) };
      case 'projection':
        return { ...step, expressions: step.expressions.map(restore) };
      case 'aggregation': {
        const aggregates = step.aggregates.map((each) => ({ ...each, args: each.args.map(restore) }));
        return { ...step, groupBy: step.groupBy.map(restore), aggregates };
      }
      case 'top-n':
        return { ...step, items: step.items.map((item) => ({ ...item, expression: restore(item.expression) })) };
      default:
        return step;
    }
  });
  return { ...dag, executors };
}
