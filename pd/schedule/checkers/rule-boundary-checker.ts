/**
 * The checker that splits regions at placement rule boundaries, because all keys of a region are stored on the same
 * stores.
 */

import type { RegionInfo } from '../../cluster/region-info.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { OperatorPlan } from '../operator.ts';

const MAX_SPLIT_KEYS = 64;

export function checkRuleBoundaries({ rules }: ClusterView, { region }: RegionInfo): OperatorPlan | undefined {
  const keys = rules.boundariesIn(region.range, MAX_SPLIT_KEYS);
  if (keys.length === 0) return undefined;
  const step = { kind: 'split' as const, keys, version: region.epoch.version };
  return { regionId: region.regionId, kind: 'replica', description: 'rule-split-region', steps: [step] };
}
