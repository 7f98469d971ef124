/** Derives PD placement rules from the placement policies of a table and its partitions. */

import { keyToHex, type TableId } from '../../../base/index.ts';
import { isGlobalIndex, partitionLeaves, stableTableId, type TableInfo, tableRange } from '../../../engine/index.ts';
import type { HexKeyRange, RuleGroupJson, RuleJson } from '../../../pd/index.ts';
import { regionRangeOf } from '../../../tikv-lite/index.ts';
import type { Policies } from '../catalog/policy-store.ts';
import { compilePolicy } from './policy-rules.ts';

/** The policy name is stored in the table or partition options, which cluster members of every version preserve. */
const PLACEMENT_TABLE_OPTION = 'placement';

type Options = TableInfo['options'];

export function policyOf({ options }: { readonly options: Options }): string | undefined {
  return options[PLACEMENT_TABLE_OPTION];
}

export function withPolicy(options: Options, policy: string | undefined): Options {
  const { [PLACEMENT_TABLE_OPTION]: _, ...others } = options;
  return policy === undefined ? others : { ...others, [PLACEMENT_TABLE_OPTION]: policy };
}

/** Returns the names of all policies that the table and its partitions use. */
export function policiesOf(table: TableInfo): readonly string[] {
  const parts = table.partitioning?.partitions.flatMap((partition) => [partition, ...partition.subpartitions]) ?? [];
  return [table, ...parts].flatMap((one) => policyOf(one) ?? []);
}

interface RangeWithPolicy {
  readonly policy: string;
  readonly first: TableId;
  last: TableId;
}

/** Adjacent key ranges with the same policy are merged, so that regions need not be split between them. */
function rangesWithPolicies(table: TableInfo): readonly RangeWithPolicy[] {
  const own = policyOf(table);
  const { partitioning } = table;
  const leaves =
    partitioning === undefined
      ? [{ id: table.id, policy: own }]
      : partitionLeaves(partitioning).map(({ id, partition }) => {
          const part = partitioning.partitions[partition];
          return { id, policy: (part && policyOf(part)) ?? own };
        });
  if (table.indexes.some(isGlobalIndex)) leaves.push({ id: table.id, policy: own });
  const ranges: RangeWithPolicy[] = [];
  for (const { id, policy } of [...leaves].sort((a, b) => a.id - b.id)) {
    const former = ranges.at(-1);
    if (policy === undefined) continue;
    if (former !== undefined && former.policy === policy && former.last + 1 === id) former.last = id;
    else ranges.push({ policy, first: id, last: id });
  }
  return ranges;
}

/** TiDB's id prefix and index for the rule groups of tables. */
export const TABLE_GROUPS = 'TiDB_DDL_';
const RULE_GROUP_INDEX = 40;

export function ruleGroupIdOf(table: Pick<TableInfo, 'id' | 'identity'>): string {
  return `${TABLE_GROUPS}${stableTableId(table)}`;
}

/** Returns the table's rule group, or undefined if it has no existing policy. Throws 1105 for an invalid policy. */
export function placementRuleGroupOf(table: TableInfo, policies: Policies): RuleGroupJson | undefined {
  const groupId = ruleGroupIdOf(table);
  const rules = rangesWithPolicies(table).flatMap(({ policy: name, first, last }): readonly RuleJson[] => {
    const policy = policies.get(name.toLowerCase());
    if (policy === undefined) return [];
    const range = regionRangeOf({ start: tableRange(first).start, end: tableRange(last).end });
    const { rules: parts, locationLabels } = compilePolicy(policy.settings);
    return parts.map(({ role, count, constraints }, at) => ({
      group_id: groupId,
      id: `table_rule_${first}_${at}`,
      start_key: keyToHex(range.start),
      end_key: keyToHex(range.end),
      role,
      count,
      ...(constraints.length === 0 ? {} : { label_constraints: constraints }),
      ...(locationLabels === undefined ? {} : { location_labels: locationLabels }),
    }));
  });
  if (rules.length === 0) return undefined;
  return { group_id: groupId, group_index: RULE_GROUP_INDEX, group_override: true, rules };
}

/** Returns the region keys of a table or partition. */
export function hexRangeOf(id: TableId): HexKeyRange {
  const { start, end } = regionRangeOf(tableRange(id));
  return { start: keyToHex(start), end: keyToHex(end) };
}
