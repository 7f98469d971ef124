/** Plan-time partition selection, from a PARTITION clause and from the conditions on the partition columns. */

import { type Expression, isGlobalIndex, partitionLeaves, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { Identifier } from '../../../parser/index.ts';
import { type PartitionSelector, partitionFunction } from '../../schema/partition/partition-function.ts';
import { type ExpressionMap, readsAnyColumn, rewrite, uidsOf } from '../plan/expressions.ts';
import { mapCondition } from '../plan/key-ranges.ts';
import type { DataSource, SortItem } from '../plan/logical-plan.ts';
import type { KeyCondition, PartitionAccess } from '../plan/physical-plan.ts';
import { type AccessPath, offsetOf, providesOrder } from './access-path.ts';
import { type SargablePredicate, sargablePredicates } from './column-conditions.ts';
import { keyConditionOver } from './index-conditions.ts';

/**
 * Returns the positions of the leaf partitions that a PARTITION clause names, or undefined without a clause. Throws
 * 1735 or 1747.
 */
export function namedPartitions(
  { partitioning, name: table }: TableInfo,
  names: readonly Identifier[],
): readonly number[] | undefined {
  if (names.length === 0) return undefined;
  if (partitioning === undefined) throw sqlErrors.partitionClauseOnNonpartitioned();
  const { partitions } = partitioning;
  const namesByLeaf = partitionLeaves(partitioning).map(({ partition, subpartition }) => [
    partitions[partition]?.name.toLowerCase(),
    partitions[partition]?.subpartitions[subpartition]?.name.toLowerCase(),
  ]);
  const known = new Set(namesByLeaf.flat());
  for (const { name } of names) if (!known.has(name.toLowerCase())) throw sqlErrors.unknownPartition(name, table);
  const wanted = new Set<string | undefined>(names.map(({ name }) => name.toLowerCase()));
  return namesByLeaf.flatMap((own, at) => (own.some((name) => wanted.has(name)) ? [at] : []));
}

/** `map` converts the expressions in the conditions to those of the physical plan. */
export function partitionAccess(source: DataSource, map: ExpressionMap): PartitionAccess | undefined {
  if (source.table.partitioning === undefined) return undefined;
  const { partitions, subpartitions } = partitionFunction(source.table);
  const facts = sargablePredicates(source);
  const conditions = facts.map(({ condition }) => condition);
  const over = (chooser: PartitionSelector | undefined): KeyCondition | undefined => {
    const condition = chooser && keyConditionOver(chooser.offsets, conditions);
    return condition && mapCondition(condition, map);
  };
  return {
    named: source.partitions,
    condition: over(partitions),
    subcondition: over(subpartitions),
    filters: residualFilters(source, facts, map),
  };
}

function residualFilters(
  source: DataSource,
  facts: readonly SargablePredicate[],
  map: ExpressionMap,
): readonly Expression[] {
  const { offsets } = partitionFunction(source.table);
  const partitioning = uidsOf(source.columns.filter((_, at) => offsets.includes(source.offsets[at]!)));
  const analyzed = new Set(facts.map((fact) => fact.source));
  const byOffset = (node: Expression): Expression | undefined => {
    if (node.kind === 'call') return undefined;
    const index = node.kind === 'column' ? offsetOf(source, node.index) : undefined;
    return node.kind === 'column' && index !== undefined ? { ...node, index } : map(node);
  };
  return source.conditions
    .filter((condition) => readsAnyColumn(condition, partitioning) && !analyzed.has(condition))
    .map((condition) => rewrite(condition, byOffset));
}

/**
 * Returns how a scan that is ordered within each partition delivers `order` as a whole. RANGE partitions on the first
 * column of the order are read one after the other, provided that the key ascends as they do.
 */
export function partitionOrder(
  source: DataSource,
  path: AccessPath,
  order: readonly SortItem[],
): 'sequence' | 'merge' | undefined {
  const [first] = order;
  if (source.table.partitioning === undefined || path.isPoint || first === undefined) return undefined;
  if (isGlobalIndex(path.index)) return undefined;
  const { partitions, subpartitions } = partitionFunction(source.table);
  const { rule, offsets, expression } = partitions;
  const isByColumn = rule.method === 'range' && offsets.length === 1 && (expression?.kind ?? 'column') === 'column';
  if (!isByColumn || subpartitions !== undefined || first.expression.kind !== 'column') return 'merge';
  const offset = offsetOf(source, first.expression.index);
  const isAscending = first.descending === (providesOrder(source, path, order) === 'reverse');
  return offset === offsets[0] && isAscending ? 'sequence' : 'merge';
}
