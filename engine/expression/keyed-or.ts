/**
 * Hash-based evaluation of a long OR whose disjuncts ("sides") all compare the same columns with fixed values, as `(a,
 * b) IN ((1, 2), …)` and batched ORM queries do. A row's values are looked up to find the few disjuncts that can be
 * true, and the others are skipped.
 */

import type { Datum } from '../types/datum.ts';
import { type CompiledNode, nodeFromRowFunction } from './compiled-node.ts';
import { type CallExpression, type Expression, operandsOf } from './expression.ts';
import { type Compile, compileRuntimeConstants, isSameForAllRows } from './fixed-values.ts';
import { compositeKey, groupKeyOf } from './group-key.ts';
import { memoizePerExecution } from './once-in-execution.ts';
import { truthOf } from './truth.ts';

/** Fewer disjuncts are just as fast to evaluate in sequence. */
export const MIN_INDEXED_DISJUNCTS = 32;
const HASHABLE_TYPE_CLASSES: ReadonlySet<string> = new Set([
  'int',
  'real',
  'decimal',
  'string',
  'bytes',
  'datetime',
  'time',
]);

/** A condition `column = value`. `subject` identifies the column. */
interface Equality {
  readonly subject: number;
  readonly column: Expression;
  readonly value: Expression;
}

/** The indexes of the disjuncts by key. A disjunct with a NULL value has no key, and may be unknown for any row. */
interface DisjunctsByKey {
  readonly byKey: ReadonlyMap<string, readonly number[]>;
  readonly withNull: readonly number[];
}

/** Returns undefined if the OR does not have this form. */
export function compileOrAsHashLookup(or: CallExpression, compile: Compile): CompiledNode | undefined {
  const written = operandsOf('or', or);
  if (written.length < MIN_INDEXED_DISJUNCTS) return undefined;
  const { shared, isAll } = sharedEqualities(written);
  if (shared.length === 0) return undefined;
  const columns = shared.map(({ column }) => compile(column));
  // Disjuncts that consist only of these equalities are compiled lazily.
  const sides: CompiledNode[] = isAll ? new Array(written.length) : written.map(compile);
  if (sides.some((side) => side.sequential)) return undefined;
  const keyers = columns.map(({ type }) => groupKeyOf(type));
  const keyOf = (values: readonly Datum[]): string | undefined =>
    values.includes(null) ? undefined : compositeKey(values.map((value, i) => keyers[i]!(value)));
  const fixed = written.flatMap((side) => {
    const own = equalitiesOf(side);
    return shared.map(({ subject }) => equalityOn(subject, own)!.value);
  });
  const { quiet, valuesIn } = compileRuntimeConstants(fixed, compile);
  const sidesIn = memoizePerExecution(fixed, (context) => {
    const values = valuesIn(context);
    return groupDisjunctsByKey(written.map((_, i) => keyOf(values.slice(i * shared.length, (i + 1) * shared.length))));
  });
  const traits = { type: or.type, pure: true, quiet };
  return nodeFromRowFunction(traits, isAll ? columns : sides, (row, context) => {
    const key = keyOf(columns.map((column) => column.row(row, context)));
    let answer: Datum = 0;
    for (const at of key === undefined ? written.keys() : candidateDisjuncts(sidesIn(context), key)) {
      const side = (sides[at] ??= compile(written[at]!));
      const truth = truthOf(side.type)(side.row(row, context));
      if (truth === 1) return 1;
      if (truth === null) answer = null;
    }
    return answer;
  });
}

function groupDisjunctsByKey(keys: readonly (string | undefined)[]): DisjunctsByKey {
  const byKey = new Map<string, number[]>();
  const withNull: number[] = [];
  for (const [i, key] of keys.entries()) {
    const others = key === undefined ? withNull : byKey.get(key);
    if (others === undefined) byKey.set(key!, [i]);
    else others.push(i);
  }
  return { byKey, withNull };
}

function candidateDisjuncts({ byKey, withNull }: DisjunctsByKey, key: string): readonly number[] {
  return [...(byKey.get(key) ?? []), ...withNull];
}

/**
 * Returns the equalities of the first disjunct on columns that every disjunct constrains. `isAll` is true if the
 * disjuncts contain nothing else.
 */
function sharedEqualities(sides: readonly Expression[]): {
  readonly shared: readonly Equality[];
  readonly isAll: boolean;
} {
  let shared = equalitiesOf(sides[0]!).filter((one, _, all) => equalityOn(one.subject, all) === one);
  let mostConditions = 0;
  for (const side of sides) {
    const own = equalitiesOf(side);
    shared = shared.filter(({ subject }) => equalityOn(subject, own) !== undefined);
    if (shared.length === 0) break;
    mostConditions = Math.max(mostConditions, operandsOf('and', side).length);
  }
  return { shared, isAll: mostConditions === shared.length };
}

function equalityOn(subject: number, equalities: readonly Equality[]): Equality | undefined {
  return equalities.find((equality) => equality.subject === subject);
}

/** Returns whether `value` is the same for all rows, and equals `compared` exactly if their group keys are equal. */
export function isHashableEquality(compared: Expression, value: Expression): boolean {
  const { class: kind, collation } = compared.type;
  const isAlike =
    value.type.class === 'null' ||
    (value.type.class === kind && (kind !== 'string' || value.type.collation === collation));
  return HASHABLE_TYPE_CLASSES.has(kind) && isAlike && isSameForAllRows(value);
}

function equalitiesOf(side: Expression): readonly Equality[] {
  const found: Equality[] = [];
  for (const part of operandsOf('and', side)) {
    if (part.kind !== 'call' || part.name !== '=') continue;
    const [column, value] = part.args as [Expression, Expression];
    const subject = comparedColumnKey(column);
    if (subject !== undefined && isHashableEquality(column, value)) found.push({ subject, column, value });
  }
  return found;
}

/**
 * Returns the index of the compared column, or its complement for an integer column cast to DOUBLE. Some client
 * libraries send every number as a double.
 */
export function comparedColumnKey(compared: Expression): number | undefined {
  if (compared.kind !== 'call') return compared.kind === 'column' ? compared.index : undefined;
  const [column] = compared.args;
  const isDouble = compared.name === 'cast' && compared.type.name === 'double';
  return isDouble && column?.kind === 'column' && column.type.class === 'int' ? ~column.index : undefined;
}
