/**
 * Evaluates a long OR whose disjuncts bound a column by fixed values, as searches for IP addresses and geohashes do. An
 * interval tree finds the few disjuncts whose bounds contain a row's value, and the others are known to be false.
 */

import { groupBy } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import { type Comparator, comparatorOf, nullsFirst } from './compare.ts';
import { type CompiledNode, nodeFromRowFunction } from './compiled-node.ts';
import { type CallExpression, type Expression, operandsOf } from './expression.ts';
import { type Compile, compileRuntimeConstants } from './fixed-values.ts';
import { comparedColumnKey, isHashableEquality, MIN_INDEXED_DISJUNCTS } from './keyed-or.ts';
import { memoizePerExecution } from './once-in-execution.ts';
import { truthOf } from './truth.ts';

/** A comparison of a column with a fixed value in the disjunct `side`. */
interface Bound {
  readonly side: number;
  readonly subject: number;
  readonly column: Expression;
  readonly value: Expression;
  readonly isLow: boolean;
  readonly isHigh: boolean;
}

/** Both ends are included. NULL stands for no bound. */
interface Interval {
  readonly side: number;
  low: Datum;
  high: Datum;
}

const ORDERINGS: ReadonlySet<string> = new Set(['=', '<', '<=', '>', '>=']);

/** Returns undefined if the OR does not have this form, or if equalities alone are more selective. */
export function compileOrAsIntervalSearch(or: CallExpression, compile: Compile): CompiledNode | undefined {
  const written = operandsOf('or', or);
  if (written.length < MIN_INDEXED_DISJUNCTS) return undefined;
  const bounds = boundsOfBestColumn(written.flatMap(boundsOf));
  const bounded = new Set(bounds.map(({ side }) => side));
  const isAllEqualities = bounded.size === written.length && bounds.every(({ isLow, isHigh }) => isLow && isHigh);
  if (bounded.size < MIN_INDEXED_DISJUNCTS || isAllEqualities) return undefined;
  const others = [...written.keys()].filter((side) => !bounded.has(side));
  const compiledOthers = new Map<number, CompiledNode>();
  for (const side of others) {
    const other = compile(written[side]!);
    // The disjuncts are not evaluated in their written order, which would show in their errors and assignments.
    if (!other.quiet) return undefined;
    compiledOthers.set(side, other);
  }
  const sides = written.map((disjunct, side) => compiledOthers.get(side) ?? compile(disjunct));
  if (sides.some(({ sequential }) => sequential)) return undefined;
  const column = compile(bounds[0]!.column);
  const fixed = bounds.map(({ value }) => value);
  const { quiet, valuesIn } = compileRuntimeConstants(fixed, compile);
  const treeIn = memoizePerExecution(
    fixed,
    (context) => new IntervalTree(intervalsOf(written.length, bounds, valuesIn(context)), comparatorOf(column.type)),
  );
  const truths = sides.map(({ type }) => truthOf(type));
  return nodeFromRowFunction({ type: or.type, pure: true, quiet }, sides, (row, context) => {
    let isUnknown = false;
    const isTrue = (side: number): boolean => {
      const truth = truths[side]!(sides[side]!.row(row, context));
      isUnknown ||= truth === null;
      return truth === 1;
    };
    const value = column.row(row, context);
    // A disjunct that compares NULL cannot be true.
    if (value === null) for (const side of bounded) if (isTrue(side) || isUnknown) break;
    const isFound = value === null ? others.some(isTrue) : treeIn(context).someContaining(value, isTrue);
    return isFound ? 1 : isUnknown ? null : 0;
  });
}

function boundsOf(disjunct: Expression, side: number): readonly Bound[] {
  return operandsOf('and', disjunct).flatMap((part): readonly Bound[] => {
    if (part.kind !== 'call' || !ORDERINGS.has(part.name)) return [];
    const [left, right] = part.args as [Expression, Expression];
    const isSwapped = comparedColumnKey(left) === undefined;
    const [column, value] = isSwapped ? [right, left] : [left, right];
    const subject = comparedColumnKey(column);
    if (subject === undefined || !isHashableEquality(column, value)) return [];
    const isLow = !part.name.startsWith(isSwapped ? '>' : '<');
    return [{ side, subject, column, value, isLow, isHigh: !part.name.startsWith(isSwapped ? '<' : '>') }];
  });
}

/** Chooses the column that is compared with the most distinct values. */
function boundsOfBestColumn(all: readonly Bound[]): readonly Bound[] {
  let best: readonly Bound[] = [];
  let mostValues = 0;
  for (const bounds of groupBy(all, ({ subject }) => subject).values()) {
    const { size } = new Set(bounds.map(({ value }) => (value.kind === 'constant' ? value.value : value)));
    if (size > mostValues) [best, mostValues] = [bounds, size];
  }
  return best;
}

function intervalsOf(count: number, bounds: readonly Bound[], values: readonly Datum[]): Interval[] {
  const intervals = Array.from({ length: count }, (_, side): Interval => ({ side, low: null, high: null }));
  for (const [at, { side, isLow, isHigh }] of bounds.entries()) {
    if (isLow) intervals[side]!.low ??= values[at]!;
    if (isHigh) intervals[side]!.high ??= values[at]!;
  }
  return intervals;
}

/** The intervals are sorted by their low ends, and the middle of each part of the array is the root of that part. */
class IntervalTree {
  readonly #intervals: readonly Interval[];
  /** The highest end in the subtree of each root. */
  readonly #highest: Datum[];
  readonly #compare: Comparator;

  constructor(intervals: Interval[], compare: Comparator) {
    this.#compare = compare;
    const order = nullsFirst(compare);
    this.#intervals = intervals.sort((a, b) => order(a.low, b.low));
    this.#highest = new Array<Datum>(intervals.length);
    this.#build(0, intervals.length);
  }

  someContaining(value: Datum, accepts: (side: number) => boolean, from = 0, to = this.#intervals.length): boolean {
    if (from === to) return false;
    const root = (from + to) >> 1;
    if (this.#isAbove(value, this.#highest[root]!)) return false;
    if (this.someContaining(value, accepts, from, root)) return true;
    const { side, low, high } = this.#intervals[root]!;
    if (low !== null && this.#compare(value, low) < 0) return false;
    return (!this.#isAbove(value, high) && accepts(side)) || this.someContaining(value, accepts, root + 1, to);
  }

  #isAbove(value: Datum, high: Datum): boolean {
    return high !== null && (value === null || this.#compare(value, high) > 0);
  }

  /** Returns the highest end of the part, or undefined if it is empty. */
  #build(from: number, to: number): Datum | undefined {
    if (from === to) return undefined;
    const root = (from + to) >> 1;
    let highest = this.#intervals[root]!.high;
    for (const high of [this.#build(from, root), this.#build(root + 1, to)])
      if (high !== undefined && this.#isAbove(high, highest)) highest = high;
    this.#highest[root] = highest;
    return highest;
  }
}
