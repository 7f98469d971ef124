/**
 * Determines the placement rules that apply to each key. The rules of all rule groups are combined into a sorted list
 * of key ranges, such that the same rules apply throughout each range.
 */

import { compareStrings, groupBy, type Key, type KeyRange, MIN_KEY, partitionPoint } from '../../../base/index.ts';
import { DEFAULT_GROUP, DEFAULT_RULE, type PlacementRule, type RuleGroup, type RuleGroups } from './placement-rule.ts';

export interface RuleRange {
  readonly start: Key;
  readonly rules: readonly PlacementRule[];
}

interface RankedRule {
  readonly rule: PlacementRule;
  readonly group: RuleGroup;
  readonly rank: number;
}

export class PlacementRuleIndex {
  /** The ranges in key order. The first starts at the lowest key, and each ends where the next one starts. */
  readonly ranges: readonly RuleRange[];

  constructor(groups: RuleGroups, fallback: PlacementRule) {
    this.ranges = buildRuleRanges(rulesInPriorityOrder(groupsWithDefaultRule(groups, fallback)));
  }

  /** Returns the rules that apply at the start of the range, in order. */
  rulesOf({ start }: KeyRange): readonly PlacementRule[] {
    return this.ranges[this.#indexOf(start)]?.rules ?? [];
  }

  /** Returns the number of replicas that the rules require at the start of the range. */
  replicaCount(range: KeyRange): number {
    return this.rulesOf(range).reduce((sum, { count }) => sum + count, 0);
  }

  /** Returns up to `limit` rule boundaries inside the range, in key order. A region must be split at them. */
  boundariesIn({ start, end }: KeyRange, limit: number): readonly Key[] {
    const borders: Key[] = [];
    for (let at = this.#indexOf(start) + 1; at < this.ranges.length && borders.length < limit; at++) {
      const border = this.ranges[at]?.start;
      if (border === undefined || (end !== undefined && border >= end)) break;
      borders.push(border);
    }
    return borders;
  }

  /** Returns whether the applicable rules change at this key. */
  isBoundary(key: Key): boolean {
    return key !== MIN_KEY && this.ranges[this.#indexOf(key)]?.start === key;
  }

  /** Returns the index of the last range that starts at or before the key. */
  #indexOf(key: Key): number {
    return partitionPoint(1, this.ranges.length, (at) => this.ranges[at]!.start <= key) - 1;
  }
}

/** Returns the groups, starting with the default group. It has `fallback` unless the default rule was replaced. */
export function groupsWithDefaultRule(groups: RuleGroups, fallback: PlacementRule): readonly RuleGroup[] {
  const own = groups.get(DEFAULT_GROUP) ?? { id: DEFAULT_GROUP, index: 0, override: false, rules: [] };
  const rules = own.rules.some(({ id }) => id === DEFAULT_RULE) ? own.rules : [fallback, ...own.rules];
  return [{ ...own, rules }, ...[...groups.values()].filter(({ id }) => id !== DEFAULT_GROUP)];
}

function rulesInPriorityOrder(groups: readonly RuleGroup[]): readonly RankedRule[] {
  return [...groups]
    .sort((a, b) => a.index - b.index || compareStrings(a.id, b.id))
    .flatMap((group) =>
      [...group.rules].sort((a, b) => a.index - b.index || compareStrings(a.id, b.id)).map((rule) => ({ rule, group })),
    )
    .map((one, rank) => ({ ...one, rank }));
}

/** Sweeps over the key space, tracking the rules that are active at each point. */
function buildRuleRanges(rules: readonly RankedRule[]): readonly RuleRange[] {
  const begins = groupBy(rules, ({ rule }) => rule.start);
  const ends = groupBy(rules, ({ rule }) => rule.end);
  const points = [...new Set([MIN_KEY, ...begins.keys(), ...ends.keys()])].filter((key) => key !== undefined).sort();
  const active = new Set<RankedRule>();
  const ranges: RuleRange[] = [];
  let last = '';
  for (const start of points) {
    for (const one of ends.get(start) ?? []) active.delete(one);
    for (const one of begins.get(start) ?? []) active.add(one);
    const applied = effectiveRules([...active].sort((a, b) => a.rank - b.rank));
    const meaning = JSON.stringify(applied.map(ruleSignature));
    if (meaning !== last) ranges.push({ start, rules: applied });
    last = meaning;
  }
  return ranges;
}

/** Returns the fields that determine a rule's effect. Adjacent ranges with equivalent rules need no boundary. */
export function ruleSignature({ role, count, constraints, locationLabels, isolationLevel }: PlacementRule): unknown {
  return [role, count, constraints, locationLabels ?? null, isolationLevel ?? null];
}

/** Removes the rules that a later rule of the same group, or a later group, overrides. */
function effectiveRules(rules: readonly RankedRule[]): readonly PlacementRule[] {
  let former: readonly PlacementRule[] = [];
  let own: PlacementRule[] = [];
  let group: RuleGroup | undefined;
  for (const one of rules) {
    if (one.group !== group) {
      former = one.group.override ? [] : [...former, ...own];
      own = [];
      group = one.group;
    }
    if (one.rule.override) own = [];
    own.push(one.rule);
  }
  return [...former, ...own];
}
