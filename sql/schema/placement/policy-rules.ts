/** Interprets a placement policy as TiDB does: as rules with a role, a replica count and label constraints. */

import { sqlErrors } from '../../../engine/index.ts';
import { type PlacementSettings, settingsText } from '../catalog/placement-policy.ts';
import {
  type LabelConstraint,
  labelNames,
  parseConstraintCounts,
  parseConstraintList,
  withConstraint,
} from './constraints.ts';

export interface PolicyRule {
  readonly role: 'leader' | 'voter' | 'follower' | 'learner';
  readonly count: number;
  readonly constraints: readonly LabelConstraint[];
}

export interface CompiledPolicy {
  readonly rules: readonly PolicyRule[];
  /** From SURVIVAL_PREFERENCES. If undefined, the cluster's location labels apply. */
  readonly locationLabels: readonly string[] | undefined;
}

const MAX_FOLLOWERS = 8;
const DEFAULT_FOLLOWERS = 2;
const REGION_OPTIONS = ['PRIMARY_REGION', 'REGIONS', 'SCHEDULE'] as const;
const CONSTRAINT_OPTIONS = [
  'CONSTRAINTS',
  'LEADER_CONSTRAINTS',
  'FOLLOWER_CONSTRAINTS',
  'LEARNER_CONSTRAINTS',
  'LEARNERS',
] as const;

function throwInvalidPolicy(message: string): never {
  throw sqlErrors.unknownError(`invalid placement option: ${message}`);
}

/** Throws 1105. */
export function compilePolicy(settings: PlacementSettings): CompiledPolicy {
  const given = settingsText(settings);
  const isByConstraints = CONSTRAINT_OPTIONS.some((name) => settings[name] !== undefined);
  if (isByConstraints && REGION_OPTIONS.some((name) => settings[name] !== undefined)) {
    throwInvalidPolicy(
      `should be [LEADER/VOTER/LEARNER/FOLLOWER]_CONSTRAINTS=.. [VOTERS/FOLLOWERS/LEARNERS]=.., mixed other sugar options ${given}`,
    );
  }
  const followers = followersOf(settings);
  const rules = isByConstraints ? rulesFromConstraints(settings, followers) : rulesFromRegions(settings, followers);
  const { SURVIVAL_PREFERENCES: preferences } = settings;
  return { rules, locationLabels: preferences === undefined ? undefined : labelNames(preferences) };
}

function followersOf({ FOLLOWERS: followers, VOTERS: voters }: PlacementSettings): number | undefined {
  if (followers !== undefined && voters !== undefined && voters !== followers + 1) {
    throwInvalidPolicy(`VOTERS=${voters} are one leader and ${voters - 1} followers, not FOLLOWERS=${followers}`);
  }
  const count = followers ?? (voters === undefined ? undefined : voters - 1);
  if (count !== undefined && count > MAX_FOLLOWERS) {
    throwInvalidPolicy(`followers should be less than or equal to ${MAX_FOLLOWERS}: ${count}`);
  }
  return count;
}

/* ------------------------------------------------------------------ PRIMARY_REGION, REGIONS, SCHEDULE */

function regionConstraints(...values: readonly string[]): readonly LabelConstraint[] {
  return [{ key: 'region', op: 'in', values }];
}

function rulesFromRegions(settings: PlacementSettings, followers = DEFAULT_FOLLOWERS): readonly PolicyRule[] {
  const primary = settings.PRIMARY_REGION?.trim() ?? '';
  const regions = [...new Set((settings.REGIONS ?? '').split(',').map((name) => name.trim()))].filter(Boolean).sort();
  const replicas = followers + 1;
  if (primary === '' && regions.length === 0) return [{ role: 'voter', count: replicas, constraints: [] }];
  if (!regions.includes(primary)) throwInvalidPolicy('primary region must be included in regions');
  const schedule = settings.SCHEDULE?.toLowerCase() ?? 'even';
  if (schedule !== 'even' && schedule !== 'majority_in_primary')
    throwInvalidPolicy(`unsupported schedule ${settings.SCHEDULE}`);
  const inPrimary = schedule === 'even' ? Math.ceil(replicas / regions.length) : Math.floor(replicas / 2) + 1;
  const others = regions.filter((name) => name !== primary);
  const elsewhere = others.length === 0 ? [] : regionConstraints(...others);
  const rules: readonly PolicyRule[] = [
    { role: 'leader', count: 1, constraints: regionConstraints(primary) },
    { role: 'voter', count: inPrimary - 1, constraints: regionConstraints(primary) },
    { role: 'voter', count: replicas - inPrimary, constraints: elsewhere },
  ];
  return rules.filter(({ count }) => count > 0);
}

/* ------------------------------------------------------------------ …CONSTRAINTS */

function rulesFromConstraints(settings: PlacementSettings, followers: number | undefined): readonly PolicyRule[] {
  const common = parseConstraintList(settings.CONSTRAINTS ?? '');
  const counted = common === undefined ? countedRules('CONSTRAINTS', settings.CONSTRAINTS ?? '', 'voter') : [];
  const withCommon = (rule: PolicyRule): PolicyRule => ({
    ...rule,
    constraints: (common ?? []).reduce(withConstraint, rule.constraints),
  });
  const isWhole = counted.length === 0;
  const rules: PolicyRule[] = [...counted];
  const leading = parseConstraintList(settings.LEADER_CONSTRAINTS ?? '');
  if (leading === undefined) {
    throwInvalidPolicy("'LeaderConstraints' should be [constraint1, ...] or any yaml compatible array representation");
  }
  if (isWhole || leading.length > 0) rules.push({ role: 'leader', count: 1, constraints: leading });
  const following = settings.FOLLOWER_CONSTRAINTS;
  if (isWhole || following !== undefined) {
    rules.push(...roleRules('FOLLOWER', following ?? '', followers ?? DEFAULT_FOLLOWERS, followers !== undefined));
  } else if (followers !== undefined) {
    throwInvalidPolicy('specify follower count without specify follower constraints when specify other constraints');
  }
  const learners = settings.LEARNERS ?? 0;
  rules.push(...roleRules('LEARNER', settings.LEARNER_CONSTRAINTS ?? '', learners, learners > 0));
  return rules.map(withCommon);
}

/**
 * Returns the rules of one role, from the list form with `count` replicas or from the dictionary form with its own
 * counts.
 */
function roleRules(
  name: 'FOLLOWER' | 'LEARNER',
  text: string,
  count: number,
  isCountGiven: boolean,
): readonly PolicyRule[] {
  const role = name === 'LEARNER' ? 'learner' : 'voter';
  const listed = parseConstraintList(text);
  if (listed !== undefined) {
    if (count === 0 && text !== '') {
      throwInvalidPolicy(
        `label constraints with invalid REPLICAS: count of replicas should be positive, but got 0, constraint ${text}`,
      );
    }
    return count === 0 ? [] : [{ role, count, constraints: listed }];
  }
  const rules = countedRules(`${name}_CONSTRAINTS`, text, role);
  const total = rules.reduce((sum, rule) => sum + rule.count, 0);
  if (isCountGiven && total !== count) {
    throwInvalidPolicy(
      `label constraints with invalid REPLICAS: count of replicas in dict constrains is ${total}, but got ${count}`,
    );
  }
  return rules;
}

function countedRules(option: string, text: string, role: 'voter' | 'learner'): readonly PolicyRule[] {
  return parseConstraintCounts(option, text).map(({ constraints, count, isFollower }) => ({
    role: isFollower && role === 'voter' ? 'follower' : role,
    count,
    constraints,
  }));
}
