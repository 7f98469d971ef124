/** Compiles window plans to the engine's Window operator. */

import {
  columnExpressions,
  compileExpression,
  compileWindowFunction,
  type Expression,
  makeWindow,
  mayTakeLong,
  Projection,
  type WindowOptions,
} from '../../../engine/index.ts';
import type { FrameBound } from '../../planning/plan/logical-plan.ts';
import type { PhysicalWindow } from '../../planning/plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';
import { withYielding } from './expensive-calls.ts';

type CompiledFrame = NonNullable<WindowOptions['frame']>;

function compileBound(bound: FrameBound): CompiledFrame['start'] {
  if (bound.kind === 'rows') return { kind: 'rows', sign: bound.sign, count: compileExpression(bound.count) };
  return bound.kind === 'range' ? { kind: 'range', target: compileExpression(bound.target) } : bound;
}

/**
 * A window evaluates its expressions for a whole partition at once, so slow ones are precomputed as columns below it.
 */
export function compileWindow(plan: PhysicalWindow, child: OperatorFactory): OperatorFactory {
  const width = plan.child.columns.length;
  const early: Expression[] = [];
  const quick = (expression: Expression): Expression => {
    if (!mayTakeLong(expression)) return expression;
    return { kind: 'column', index: width + early.push(expression) - 1, type: expression.type, name: '' };
  };
  const options = optionsOf(plan, quick);
  if (early.length === 0) return (context) => makeWindow(child(context), options, context.evaluation);
  const types = plan.columns.map(({ type }) => type);
  const before = [...columnExpressions(types.slice(0, width)), ...early.map(compileExpression)];
  const withEarly = [...before.map(({ type }) => type), ...types.slice(width)];
  const after = columnExpressions(withEarly).toSpliced(width, early.length);
  const input = withYielding(child);
  return (context) => {
    const { evaluation } = context;
    const window = makeWindow(new Projection(input(context), before, evaluation), options, evaluation);
    return new Projection(window, after, evaluation);
  };
}

function optionsOf(plan: PhysicalWindow, quick: (expression: Expression) => Expression): WindowOptions {
  const { frame } = plan;
  return {
    partitionBy: plan.partitionBy.map(quick).map(compileExpression),
    orderBy: plan.orderBy.map(({ expression, descending }) => ({
      expression: compileExpression(quick(expression)),
      descending,
    })),
    frame:
      frame === undefined
        ? undefined
        : { unit: frame.unit, start: compileBound(frame.start), end: compileBound(frame.end) },
    functions: plan.calls.map(({ descriptor }) =>
      compileWindowFunction({ ...descriptor, args: descriptor.args.map(quick) }),
    ),
  };
}
