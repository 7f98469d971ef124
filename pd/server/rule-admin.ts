/**
 * The administration API for placement rules: listing them, and reporting whether they are satisfied.
 */

import { type Key, type KeyRange, keyFromHex } from '../../base/index.ts';
import type { AdminResponse, HexKeyRange, PlacementState } from '../client/pd-admin.ts';
import { isHealthy, type RegionInfo } from '../cluster/region-info.ts';
import { PdError } from '../protocol/messages.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';
import { fitRegion, satisfiesRules } from '../schedule/rules/fit.ts';
import { defaultRule, type RuleGroups } from '../schedule/rules/placement-rule.ts';
import { groupsWithDefaultRule } from '../schedule/rules/rule-book.ts';
import { groupJson } from '../schedule/rules/rule-json.ts';

const HEX = /^([0-9a-f]{2})*$/i;

/** Lists the rule groups, including the default rule even if it was never set explicitly. */
export function listRuleGroups(groups: RuleGroups, { config }: ClusterView, prefix: string): AdminResponse<'rules'> {
  return groupsWithDefaultRule(groups, defaultRule(config))
    .filter(({ id }) => id.startsWith(prefix))
    .map(groupJson);
}

export function placementStates(view: ClusterView, ranges: readonly HexKeyRange[]): readonly PlacementState[] {
  return ranges.map((range) => {
    const regions = view.regions.scan(rangeOfHex(range), MAX_REGIONS);
    const states = new Set(regions.map((info) => placementStateOf(view, info)));
    return states.has('pending') ? 'pending' : states.has('in-progress') ? 'in-progress' : 'scheduled';
  });
}

const MAX_REGIONS = 100_000;

function placementStateOf(view: ClusterView, info: RegionInfo): PlacementState {
  const hasBorders = view.rules.boundariesIn(info.region.range, 1).length > 0;
  if (!hasBorders && isHealthy(info) && satisfiesRules(fitRegion(view, info))) return 'scheduled';
  return view.operators.has(info.region.regionId) ? 'in-progress' : 'pending';
}

function keyOfHex(text: string): Key {
  if (!HEX.test(text)) throw new PdError('invalid-value', `${text} is not a hexadecimal key`);
  return keyFromHex(text);
}

export function rangeOfHex({ start, end }: HexKeyRange): KeyRange {
  return { start: keyOfHex(start), end: end === '' ? undefined : keyOfHex(end) };
}
