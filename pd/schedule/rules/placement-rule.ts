/**
 * Placement rules, as in TiKV's PD. A rule requires a number of replicas of one role for a key range, on stores with
 * certain labels. Rules belong to groups, which can be replaced as a whole.
 */

import type { Key } from '../../../base/index.ts';
import type { StoreDescriptor } from '../../protocol/meta.ts';

/** A 'voter' may be the leader or a follower. 'leader' and 'follower' are voters with a fixed role. */
export const RULE_ROLES = ['voter', 'leader', 'follower', 'learner'] as const;
export type RuleRole = (typeof RULE_ROLES)[number];

export const CONSTRAINT_OPERATORS = ['in', 'notIn', 'exists', 'notExists'] as const;

export interface LabelConstraint {
  readonly key: string;
  readonly op: (typeof CONSTRAINT_OPERATORS)[number];
  /** Used by 'in' and 'notIn'. */
  readonly values: readonly string[];
}

export interface PlacementRule {
  readonly groupId: string;
  readonly id: string;
  /** Rules of a group apply in the order of their index, then their id. */
  readonly index: number;
  /** If true, the rule disables the earlier rules of its group within its range. */
  readonly override: boolean;
  /** In region keys. */
  readonly start: Key;
  readonly end: Key | undefined;
  readonly role: RuleRole;
  readonly count: number;
  readonly constraints: readonly LabelConstraint[];
  /** The topology labels, from the largest failure domain to the smallest. Undefined means the cluster's labels. */
  readonly locationLabels: readonly string[] | undefined;
  /** No two replicas of the rule may be in the same failure domain at the level of this label. */
  readonly isolationLevel: string | undefined;
}

export interface RuleGroup {
  readonly id: string;
  /** Groups apply in the order of their index, then their id. */
  readonly index: number;
  /** If true, the group disables all earlier groups wherever one of its rules applies. */
  readonly override: boolean;
  readonly rules: readonly PlacementRule[];
}

export type RuleGroups = ReadonlyMap<string, RuleGroup>;

/** The ids of the default rule, which covers all keys. Unless it is replaced, it requires `max-replicas` voters. */
export const DEFAULT_GROUP = 'pd';
export const DEFAULT_RULE = 'default';

/** A store with a label that has this prefix matches only rules with a constraint on that label. */
const EXCLUSIVE_LABEL_PREFIX = '$';

export type Labels = StoreDescriptor['labels'];

export function labelOf(labels: Labels, key: string): string {
  return labels.find((label) => label.key === key)?.value ?? '';
}

export function admitsStore({ constraints }: Pick<PlacementRule, 'constraints'>, labels: Labels): boolean {
  const isReserved = labels.some(
    ({ key }) => key.startsWith(EXCLUSIVE_LABEL_PREFIX) && !constraints.some((constraint) => constraint.key === key),
  );
  return (
    !isReserved && constraints.every((constraint) => satisfiesConstraint(constraint, labelOf(labels, constraint.key)))
  );
}

function satisfiesConstraint({ op, values }: LabelConstraint, value: string): boolean {
  switch (op) {
    case 'in':
      return value !== '' && values.includes(value);
    case 'notIn':
      return value === '' || !values.includes(value);
    case 'exists':
      return value !== '';
    case 'notExists':
      return value === '';
  }
}

/** Formats a constraint like `region in a, b`. */
export function constraintText({ key, op, values }: LabelConstraint): string {
  const words = { in: 'in', notIn: 'not in', exists: 'exists', notExists: 'does not exist' };
  return [key, words[op], values.join(', ')].join(' ').trimEnd();
}

/** Formats a rule like `2 voters where region in a, b`. */
export function ruleText({ role, count, constraints }: PlacementRule): string {
  const what = `${count} ${role}${count === 1 ? '' : 's'}`;
  return constraints.length === 0 ? what : `${what} where ${constraints.map(constraintText).join(' and ')}`;
}

/** Returns the default rule, which applies wherever no other rule overrides it. */
export function defaultRule(config: { readonly maxReplicas: number; readonly isolationLevel: string }): PlacementRule {
  return {
    groupId: DEFAULT_GROUP,
    id: DEFAULT_RULE,
    index: 0,
    override: false,
    start: '' as Key,
    end: undefined,
    role: 'voter',
    count: config.maxReplicas,
    constraints: [],
    locationLabels: undefined,
    isolationLevel: config.isolationLevel === '' ? undefined : config.isolationLevel,
  };
}
