/**
 * Interval trees for range analysis. A tree holds sorted, disjoint intervals of one key part's encoding, each with a
 * subtree for the following parts. AND intersects trees and OR unites them. A result may contain more keys than the
 * condition allows, but never fewer.
 */

/** The interval `[start, end)` of binary strings. */
export interface Interval {
  readonly start: string;
  readonly end: string;
  /** The interval is a single value, so the next part's conditions can narrow it. */
  readonly isPoint: boolean;
  /** Undefined if the following parts are unrestricted. */
  readonly next: KeyTree | undefined;
}

/** A tree does not restrict the parts before `part`. */
export interface KeyTree {
  readonly part: number;
  readonly intervals: readonly Interval[];
}

/** Sorts after every encoding, because its only character is larger than any byte. */
export const MAX_KEY_SENTINEL = '\uffff';

export function isEmpty(tree: KeyTree): boolean {
  return tree.intervals.length === 0;
}

function minKey(left: string, right: string): string {
  return left < right ? left : right;
}

/** Intersects the trees. Throughout this file, undefined stands for all keys. */
export function intersectAll(
  trees: readonly (KeyTree | undefined)[],
  from = 0,
  to = trees.length,
): KeyTree | undefined {
  if (to - from <= 1) return trees[from];
  // Divide and conquer. Intersecting sequentially would be quadratic for many `<>` conditions.
  const middle = (from + to) >> 1;
  return intersect(intersectAll(trees, from, middle), intersectAll(trees, middle, to));
}

function intersect(left: KeyTree | undefined, right: KeyTree | undefined): KeyTree | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  if (isEmpty(left)) return left;
  if (isEmpty(right)) return right;
  if (left.part !== right.part) {
    const [first, second] = left.part < right.part ? [left, right] : [right, left];
    return { part: first.part, intervals: intersectNextKeyPart(first.intervals, second) };
  }
  const intervals: Interval[] = [];
  let i = 0;
  let j = 0;
  while (i < left.intervals.length && j < right.intervals.length) {
    const a = left.intervals[i] as Interval;
    const b = right.intervals[j] as Interval;
    const start = a.start > b.start ? a.start : b.start;
    const end = minKey(a.end, b.end);
    if (start < end) {
      const next = intersect(a.next, b.next);
      if (next === undefined || !isEmpty(next)) {
        intervals.push({ start, end, isPoint: a.isPoint || b.isPoint, next });
      }
    }
    if (a.end === end) i++;
    if (b.end === end) j++;
  }
  return { part: left.part, intervals };
}

function intersectNextKeyPart(intervals: readonly Interval[], tree: KeyTree): readonly Interval[] {
  return intervals.flatMap((interval) => {
    const next = intersect(interval.next, tree);
    return next !== undefined && isEmpty(next) ? [] : [{ ...interval, next }];
  });
}

export function unionTrees(trees: readonly (KeyTree | undefined)[], from = 0, to = trees.length): KeyTree | undefined {
  if (to - from <= 1) return trees[from];
  const middle = (from + to) >> 1;
  return unionTwoTrees(unionTrees(trees, from, middle), unionTrees(trees, middle, to));
}

function unionTwoTrees(left: KeyTree | undefined, right: KeyTree | undefined): KeyTree | undefined {
  if (left === undefined || right === undefined) return undefined;
  if (left === right || isEmpty(right)) return left;
  if (isEmpty(left)) return right;
  return left.part === right.part ? { part: left.part, intervals: merge(left.intervals, right.intervals) } : undefined;
}

/** Merges two interval lists. Overlapping intervals are split, so that each fragment has its own subtree. */
function merge(left: readonly Interval[], right: readonly Interval[]): readonly Interval[] {
  const merged: Interval[] = [];
  let i = 0;
  let j = 0;
  let a = left[i];
  let b = right[j];
  while (a !== undefined && b !== undefined) {
    if (a.end <= b.start) {
      append(merged, a);
      a = left[++i];
    } else if (b.end <= a.start) {
      append(merged, b);
      b = right[++j];
    } else if (a.start < b.start) {
      append(merged, withBounds(a, a.start, b.start));
      a = withBounds(a, b.start, a.end);
    } else if (b.start < a.start) {
      append(merged, withBounds(b, b.start, a.start));
      b = withBounds(b, a.start, b.end);
    } else {
      const end = minKey(a.end, b.end);
      append(merged, { start: a.start, end, isPoint: a.isPoint || b.isPoint, next: unionTwoTrees(a.next, b.next) });
      a = a.end === end ? left[++i] : withBounds(a, end, a.end);
      b = b.end === end ? right[++j] : withBounds(b, end, b.end);
    }
  }
  for (; a !== undefined; a = left[++i]) append(merged, a);
  for (; b !== undefined; b = right[++j]) append(merged, b);
  return merged;
}

function withBounds({ isPoint, next }: Interval, start: string, end: string): Interval {
  return { start, end, isPoint, next };
}

/** Coalesces adjacent intervals, except for points, which may still get a condition on the next part. */
function append(intervals: Interval[], next: Interval): void {
  const last = intervals.at(-1);
  if (last?.end === next.start && isLeafRange(last) && isLeafRange(next)) {
    intervals[intervals.length - 1] = withBounds(last, last.start, next.end);
  } else {
    intervals.push(next);
  }
}

function isLeafRange({ isPoint, next }: Interval): boolean {
  return !isPoint && next === undefined;
}
