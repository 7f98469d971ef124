/**
 * Validates and applies changes to the placement rules. A rule that can never be satisfied is rejected, with a hint on
 * how to correct it. A rule for which there are currently too few stores is accepted, and the affected regions are
 * reported as missing replicas.
 */

import { keyToHex } from '../../../base/index.ts';
import { rejectPdRequest } from '../../protocol/messages.ts';
import type { StoreDescriptor } from '../../protocol/meta.ts';
import type { ClusterView } from '../cluster-view.ts';
import {
  admitsStore,
  constraintText,
  defaultRule,
  type LabelConstraint,
  labelOf,
  type PlacementRule,
  type RuleGroup,
  type RuleGroups,
} from './placement-rule.ts';
import { PlacementRuleIndex, ruleSignature } from './rule-book.ts';

interface RuleChange {
  /** Each group replaces the group with the same id. */
  readonly groups?: readonly RuleGroup[] | undefined;
  /** Each rule replaces the rule with the same id. The other rules of its group are kept. */
  readonly rules?: readonly PlacementRule[] | undefined;
  /** The rules to delete. An entry without `id` deletes a whole group. */
  readonly dropped?: readonly { readonly groupId: string; readonly id?: string | undefined }[] | undefined;
}

const MAX_GROUPS = 50_000;
/** The maximum number of replicas of one region, summed over its rules. */
const MAX_REPLICAS = 15;
const MAX_LISTED_LABEL_VALUES = 20;

/** Throws PdError 'invalid-value'. */
export function changedRules(groups: RuleGroups, change: RuleChange, view: ClusterView): RuleGroups {
  const { groups: newGroups = [], rules: newRules = [] } = change;
  const next = new Map(groups);
  for (const { groupId, id } of change.dropped ?? []) dropRuleOrGroup(next, groupId, id);
  for (const group of newGroups) next.set(group.id, group);
  for (const rule of newRules) {
    const group = next.get(rule.groupId) ?? { id: rule.groupId, index: 0, override: false, rules: [] };
    next.set(group.id, { ...group, rules: [...group.rules.filter(({ id }) => id !== rule.id), rule] });
  }
  if (next.size > MAX_GROUPS) rejectPdRequest(`there can be at most ${MAX_GROUPS} rule groups`);
  const changed = [...newGroups.flatMap(({ rules }) => rules), ...newRules];
  const stores = [...view.stores.values()].map(({ store }) => store);
  for (const rule of distinct(changed)) checkRule(rule, stores);
  checkCombinedRules(new PlacementRuleIndex(next, defaultRule(view.config)));
  return next;
}

function dropRuleOrGroup(groups: Map<string, RuleGroup>, groupId: string, id: string | undefined): void {
  const group = groups.get(groupId);
  if (id === undefined) {
    groups.delete(groupId);
    return;
  }
  const rules = group?.rules.filter((rule) => rule.id !== id) ?? [];
  if (group === undefined || rules.length === group.rules.length) rejectPdRequest(`there is no rule ${groupId}/${id}`);
  if (rules.length === 0) groups.delete(groupId);
  else groups.set(groupId, { ...group, rules });
}

/** Returns one rule for each distinct effect. A partitioned table has the same rule once per partition. */
function distinct(rules: readonly PlacementRule[]): Iterable<PlacementRule> {
  return new Map(rules.map((rule) => [JSON.stringify(ruleSignature(rule)), rule])).values();
}

function checkRule(rule: PlacementRule, stores: readonly StoreDescriptor[]): void {
  const about = `rule ${rule.groupId}/${rule.id}`;
  const { constraints, isolationLevel, locationLabels, role, count } = rule;
  if (role === 'leader' && count !== 1) rejectPdRequest(`${about}: a region has one leader, not ${count}`);
  if (isolationLevel !== undefined && locationLabels !== undefined && !locationLabels.includes(isolationLevel)) {
    rejectPdRequest(`${about}: its isolation_level ${isolationLevel} is not one of its location_labels`);
  }
  const conflict = conflictOf(constraints);
  if (conflict !== undefined)
    rejectPdRequest(`${about}: no store can have ${conflict.map(constraintText).join(' and ')}`);
  if (stores.length === 0 || stores.some(({ labels }) => admitsStore(rule, labels))) return;
  const lonely = constraints.find((one) => !stores.some(({ labels }) => admitsStore({ constraints: [one] }, labels)));
  const unmet = lonely === undefined ? constraints : [lonely];
  rejectPdRequest(`${about}: no store has ${unmet.map(constraintText).join(' and ')}; ${labelsText(unmet, stores)}`);
}

/** Lists the values that the stores have for the constrained labels, as a hint in an error message. */
function labelsText(constraints: readonly LabelConstraint[], stores: readonly StoreDescriptor[]): string {
  const keys = [...new Set(constraints.map(({ key }) => key))];
  return keys
    .map((key) => {
      const values = [...new Set(stores.map(({ labels }) => labelOf(labels, key)))]
        .filter((value) => value !== '')
        .sort();
      if (values.length === 0) return `no store has a label ${key}; set it with \`shoal store --labels ${key}=…\``;
      return `the existing stores have ${key} ${values.slice(0, MAX_LISTED_LABEL_VALUES).join(', ')}`;
    })
    .join('; ');
}

/** Returns the constraints on one label that contradict each other, if any. */
function conflictOf(constraints: readonly LabelConstraint[]): readonly LabelConstraint[] | undefined {
  for (const key of new Set(constraints.map((one) => one.key))) {
    const own = constraints.filter((one) => one.key === key);
    // One value that no constraint mentions represents all such values.
    const candidates = ['', `${own.flatMap(({ values }) => values).join()}+`, ...own.flatMap(({ values }) => values)];
    const isPossible = candidates.some((value) =>
      admitsStore({ constraints: own }, value === '' ? [] : [{ key, value }]),
    );
    if (!isPossible) return own;
  }
  return undefined;
}

/**
 * Checks that the rules for every key describe a valid region: at least one replica that may lead, and at most one
 * leader.
 */
function checkCombinedRules({ ranges }: PlacementRuleIndex): void {
  for (const { start, rules } of ranges) {
    const countOf = (role: PlacementRule['role']): number =>
      rules.reduce((sum, rule) => (rule.role === role ? sum + rule.count : sum), 0);
    const names = rules.map(({ groupId, id }) => `${groupId}/${id}`).join(', ');
    const where = `the rules that hold from key ${keyToHex(start) || "''"} on (${names})`;
    if (countOf('leader') > 1) rejectPdRequest(`${where} ask for ${countOf('leader')} leaders`);
    if (countOf('leader') + countOf('voter') === 0)
      rejectPdRequest(`${where} allow no replica to lead: add a voter or a leader`);
    const total = rules.reduce((sum, { count }) => sum + count, 0);
    if (total > MAX_REPLICAS) rejectPdRequest(`${where} ask for ${total} replicas; the maximum is ${MAX_REPLICAS}`);
  }
}
