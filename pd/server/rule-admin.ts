/**
 * The administration API for placement rules: listing them, changing them, and reporting whether they are satisfied.
 */

import type { KeyRange } from '../../base/index.ts';
import { type Key, keyFromBytes } from '../../base/index.ts';
import type { RuleChangeRequest } from '../client/admin-requests.ts';
import type { AdminResponse, HexKeyRange, PlacementState } from '../client/pd-admin.ts';
import { isHealthy, type RegionInfo } from '../cluster/region-info.ts';
import { PdError } from '../protocol/messages.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';
import type { OperatorController } from '../schedule/operator-controller.ts';
import { fitRegion, satisfiesRules } from '../schedule/rules/fit.ts';
import { defaultRule, type RuleGroups } from '../schedule/rules/placement-rule.ts';
import { withDefault } from '../schedule/rules/rule-book.ts';
import { changedRules, type RuleChange } from '../schedule/rules/rule-changes.ts';
import { groupJson, groupOf, ruleOf } from '../schedule/rules/rule-json.ts';

const HEX = /^([0-9a-f]{2})*$/i;

/** Lists the rule groups, including the default rule even if it was never set explicitly. */
export function listRuleGroups(groups: RuleGroups, { config }: ClusterView, prefix: string): AdminResponse<'rules'> {
  return withDefault(groups, defaultRule(config))
    .filter(({ id }) => id.startsWith(prefix))
    .map(groupJson);
}

export function ruleChangeOf({ groups, rules, dropped }: RuleChangeRequest): RuleChange {
  return { groups: groups?.map(groupOf) ?? [], rules: rules?.map(ruleOf) ?? [], dropped: dropped ?? [] };
}

/** Returns the rules after a change. Throws PdError 'invalid-value' if they cannot be satisfied. */
export function rulesAfterChange(groups: RuleGroups, change: RuleChange, view: ClusterView): RuleGroups {
  const stores = [...view.stores.values()].map(({ store }) => store);
  return changedRules(groups, change, { stores, fallback: defaultRule(view.config) });
}

export function placementStates(
  view: ClusterView,
  operators: OperatorController,
  ranges: readonly HexKeyRange[],
): readonly PlacementState[] {
  return ranges.map((range) => {
    const regions = view.regions.scan(rangeOfHex(range), MAX_REGIONS);
    const states = new Set(regions.map((info) => placementStateOf(view, operators, info)));
    return states.has('pending') ? 'pending' : states.has('in-progress') ? 'in-progress' : 'scheduled';
  });
}

const MAX_REGIONS = 100_000;

function placementStateOf(view: ClusterView, operators: OperatorController, info: RegionInfo): PlacementState {
  const hasBorders = view.rules.bordersIn(info.region.range, 1).length > 0;
  if (!hasBorders && isHealthy(info) && satisfiesRules(fitRegion(view, info))) return 'scheduled';
  return operators.has(info.region.regionId) ? 'in-progress' : 'pending';
}

function keyOfHex(text: string): Key {
  if (!HEX.test(text)) throw new PdError('invalid-value', `${text} is not a hexadecimal key`);
  return keyFromBytes(Buffer.from(text, 'hex'));
}

export function rangeOfHex({ start, end }: HexKeyRange): KeyRange {
  return { start: keyOfHex(start), end: end === '' ? undefined : keyOfHex(end) };
}
