/** Label constraints of placement policies: YAML lists `[+region=a, -disk=hdd]` and dictionaries `{+region=a: 2}`. */

import { sqlErrors } from '../../../engine/index.ts';
import { parseFlowCollection } from './yaml-flow.ts';

export interface LabelConstraint {
  readonly key: string;
  readonly op: 'in' | 'notIn';
  readonly values: readonly string[];
}

/** One dictionary entry: a number of replicas on stores that satisfy the constraints. */
export interface ReplicaCountConstraints {
  readonly constraints: readonly LabelConstraint[];
  readonly count: number;
  /** Set by `#evict-leader`: these replicas should not be leaders. */
  readonly isFollower: boolean;
}

const EVICT_LEADER = '#evict-leader';

/** Parses the list form. Returns undefined if the text is not a list, and throws 1105 for an invalid constraint. */
export function parseConstraintList(text: string): readonly LabelConstraint[] | undefined {
  const value = parseFlowCollection(text);
  if (value === null) return [];
  if (value?.kind !== 'list') return undefined;
  return constraintsOf(value.items.map((item) => String(item).trim()));
}

function constraintsOf(texts: readonly string[]): readonly LabelConstraint[] {
  return texts.reduce<readonly LabelConstraint[]>((all, text) => withConstraint(all, constraintOf(text)), []);
}

/** Parses the dictionary form. Throws 1105 if it is invalid. */
export function parseConstraintCounts(option: string, text: string): readonly ReplicaCountConstraints[] {
  const value = parseFlowCollection(text);
  if (value?.kind !== 'dictionary') {
    throw sqlErrors.unknownError(
      `invalid label constraints format: ${option} should be [constraint1, ...] or {constraint1: cnt1, ...}`,
    );
  }
  return [...value.entries].map(([labels, count]) => {
    if (count === null && /:\d/.test(labels)) {
      throw sqlErrors.unknownError('mappings use a colon and space (“: ”) to mark each key/value pair');
    }
    if (!Number.isSafeInteger(count) || (count as number) <= 0) {
      throw sqlErrors.unknownError(
        `label constraints in map syntax have invalid replicas: count of labels '${labels}' should be positive, but got ${count}`,
      );
    }
    const parts = labels.split(',').map((part) => part.trim());
    const attribute = parts.find((part) => part.startsWith('#') && part !== EVICT_LEADER);
    if (attribute !== undefined)
      throw sqlErrors.unknownError(`unsupported label constraint: unsupported attribute '${attribute}'`);
    const constraints = constraintsOf(parts.filter((part) => part !== EVICT_LEADER));
    return { constraints, count: count as number, isFollower: parts.includes(EVICT_LEADER) };
  });
}

/** SURVIVAL_PREFERENCES: `[region, zone, host]`. */
export function labelNames(text: string): readonly string[] {
  const value = parseFlowCollection(text);
  const labels = value?.kind === 'list' ? value.items.map(String) : [];
  if (labels.length > 0 && !labels.includes('')) return labels;
  throw sqlErrors.unknownError('survival preference format should be in format [xxx=yyy, ...]');
}

/** `+key=value` or `-key=value`. */
function constraintOf(text: string): LabelConstraint {
  const [, sign, key = '', value = ''] = /^([+-])([^=]*)=([^=]*)$/.exec(text) ?? [];
  if (sign === undefined || key.trim() === '' || value.trim() === '') {
    throw sqlErrors.unknownError(`label constraint should be in format '{+|-}key=value': ${text}`);
  }
  const constraint = { key: key.trim(), op: sign === '+' ? 'in' : 'notIn', values: [value.trim()] } as const;
  if (constraint.op === 'in' && constraint.key === 'engine' && value.trim().toLowerCase() === 'tiflash') {
    throw sqlErrors.unknownError(`unsupported label constraint: ${text}`);
  }
  return constraint;
}

function textOf({ key, op, values }: LabelConstraint): string {
  return `${op === 'in' ? '+' : '-'}${key}=${values.join(',')}`;
}

/** Adds a constraint. Throws 1105 if it conflicts with an existing one. */
export function withConstraint(
  constraints: readonly LabelConstraint[],
  added: LabelConstraint,
): readonly LabelConstraint[] {
  for (const known of constraints) {
    if (known.key !== added.key) continue;
    const isSameValue = known.values.join() === added.values.join();
    if (known.op === added.op && isSameValue) return constraints;
    if (known.op !== added.op ? isSameValue : added.op === 'in') {
      throw sqlErrors.unknownError(`conflicting label constraints: '${textOf(added)}' and '${textOf(known)}'`);
    }
  }
  return [...constraints, added];
}
