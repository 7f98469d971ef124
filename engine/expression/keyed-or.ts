/**
 * A long OR whose sides all compare the same columns with fixed values, as `(a, b) IN ((1, 2), …)` and the batches of ORMs do. The
 * values of a row lead to the few sides that can be true for it; all others are false, and are not looked at.
 */

import type { Datum } from '../types/datum.ts';
import { type CompiledNode, liftRows, NO_ROW } from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { type CallExpression, type Expression, operandsOf } from './expression.ts';
import { compositeKey, groupKeyOf } from './group-key.ts';
import { onceInExecution } from './once-in-execution.ts';
import { findFunction } from './registry.ts';
import { truthOf } from './truth.ts';

/** Fewer are compared as fast one after the other. */
const MANY_SIDES = 32;
const KEYED_CLASSES: ReadonlySet<string> = new Set(['int', 'decimal', 'string', 'bytes', 'datetime']);

/** `column = value`, by the position of the column. */
type Equalities = ReadonlyMap<number, readonly [column: Expression, value: Expression]>;

/** Undefined for any other OR. */
export function compileKeyedOr(
  or: CallExpression,
  compile: (expression: Expression) => CompiledNode,
): CompiledNode | undefined {
  const written = operandsOf('or', or);
  if (written.length < MANY_SIDES) return undefined;
  const equalities = written.map(equalitiesOf);
  const shared = [...equalities[0]!.keys()].filter((at) => equalities.every((side) => side.has(at)));
  if (shared.length === 0) return undefined;
  const sides = written.map(compile);
  if (sides.some((side) => side.sequential)) return undefined;
  const columns = shared.map((at) => compile(equalities[0]!.get(at)![0]));
  const keyers = columns.map(({ type }) => groupKeyOf(type));
  const keyOf = (values: readonly Datum[]): string | undefined =>
    values.includes(null) ? undefined : compositeKey(values.map((value, i) => keyers[i]!(value)));
  const fixed = equalities.map((side) => shared.map((at) => side.get(at)![1]));
  const valueIn = (context: EvaluationContext) => (value: Expression) => compile(value).row(NO_ROW, context);
  const indexIn = onceInExecution(fixed.flat(), (context) =>
    indexOf(
      sides,
      fixed.map((values) => keyOf(values.map(valueIn(context)))),
    ),
  );
  return liftRows({ type: or.type, pure: true, quiet: true }, sides, (row, context) => {
    const key = keyOf(columns.map((column) => column.row(row, context)));
    if (key === undefined) return anyOf(sides, row, context);
    const { byKey, withNull } = indexIn(context);
    return anyOf([...(byKey.get(key) ?? []), ...withNull], row, context);
  });
}

/** A side with a NULL among its values has no key, and may be unknown for any row. */
function indexOf(sides: readonly CompiledNode[], keys: readonly (string | undefined)[]) {
  const byKey = new Map<string, CompiledNode[]>();
  const withNull: CompiledNode[] = [];
  for (const [i, key] of keys.entries()) {
    if (key !== undefined && !byKey.has(key)) byKey.set(key, []);
    (key === undefined ? withNull : byKey.get(key)!).push(sides[i]!);
  }
  return { byKey, withNull };
}

function anyOf(sides: readonly CompiledNode[], row: readonly Datum[], context: EvaluationContext): Datum {
  let answer: Datum = 0;
  for (const side of sides) {
    const truth = truthOf(side.type)(side.row(row, context));
    if (truth === 1) return 1;
    if (truth === null) answer = null;
  }
  return answer;
}

function equalitiesOf(side: Expression): Equalities {
  const found = new Map<number, readonly [Expression, Expression]>();
  for (const part of operandsOf('and', side)) {
    if (part.kind !== 'call' || part.name !== '=') continue;
    const [column, value] = part.args as [Expression, Expression];
    const { class: kind, collation } = column.type;
    const isAlike =
      value.type.class === 'null' ||
      (value.type.class === kind && (kind !== 'string' || value.type.collation === collation));
    if (column.kind === 'column' && KEYED_CLASSES.has(kind) && isAlike && isFixed(value))
      found.set(column.index, [column, value]);
  }
  return found;
}

function isFixed(value: Expression): boolean {
  if (value.kind !== 'call') return value.kind !== 'column';
  return findFunction(value.name)?.pure === true && value.args.every(isFixed);
}
