/**
 * ALTER TABLE … ADD, DROP, TRUNCATE, COALESCE, REORGANIZE and REBUILD PARTITION. The key ranges of removed partitions
 * are discarded, and rows are copied only if they may belong to another partition afterwards.
 */

import { runToCompletion, type TableId } from '../../../../base/index.ts';
import {
  type PartitionInfo,
  type PartitioningInfo,
  physicalIds,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { emptyPartitions } from '../../../schema/partition/new-ranges.ts';
import { boundKey, partitionFunction } from '../../../schema/partition/partition-function.ts';
import type { WrittenTable } from '../../../schema/table/row-changer.ts';
import type { DdlContext } from '../ddl-context.ts';
import { checkPartitioning, MAX_PARTITIONS, PartitionBuilder } from './partition-definition.ts';
import { replacePartitions } from './replace-partitions.ts';

type Action = ddl.AlterTableAction;
type ActionOf<K extends Action['kind']> = Extract<Action, { readonly kind: K }>;

const PARTITION_ACTION_KINDS = [
  'add-partition',
  'drop-partition',
  'truncate-partition',
  'coalesce-partition',
  'reorganize-partition',
  'maintain-partition',
] as const;

export type PartitionAction = ActionOf<(typeof PARTITION_ACTION_KINDS)[number]>;

export function isPartitionAction(action: Action): action is PartitionAction {
  return PARTITION_ACTION_KINDS.some((kind) => kind === action.kind);
}

interface PartitionChangeResult {
  readonly partitioning: PartitioningInfo;
  /** The old partitions whose rows must be redistributed. They are not part of the new partitioning. */
  readonly moved: readonly PartitionInfo[];
}

/** Throws MySQL's errors for invalid actions. */
export async function managePartitions(
  context: DdlContext,
  { database, table }: WrittenTable,
  action: PartitionAction,
): Promise<void> {
  const { partitioning } = table;
  if (partitioning === undefined) throw sqlErrors.partitionMgmtOnNonpartitioned();
  // A dry run with placeholder ids reports errors before anything is written.
  const planned = applyPartitionAction(context, table, partitioning, action, () => 0);
  if (planned === undefined) return;
  const moved = planned.moved.flatMap(leafIds);
  const staying = new Set([...moved, ...physicalIds({ ...table, partitioning: planned.partitioning })]);
  await replacePartitions(context, {
    database,
    table,
    moved,
    dropped: physicalIds(table).filter((id) => !staying.has(id)),
    partitioning: (nextId) =>
      (applyPartitionAction(context, table, partitioning, action, nextId) as PartitionChangeResult).partitioning,
  });
}

function leafIds(partition: PartitionInfo): readonly TableId[] {
  return partition.subpartitions.length === 0 ? [partition.id] : partition.subpartitions.map(({ id }) => id);
}

/** Computes the new partitioning, or returns undefined if nothing changes. */
function applyPartitionAction(
  context: DdlContext,
  table: TableInfo,
  before: PartitioningInfo,
  action: PartitionAction,
  nextId: () => number,
): PartitionChangeResult | undefined {
  const { partitions } = before;
  const isListed = before.method === 'range' || before.method === 'list';
  const checked = (
    next: readonly PartitionInfo[],
    moved: readonly PartitionInfo[],
    listing = before.listing,
  ): PartitionChangeResult => {
    const partitioning = { ...before, partitions: next, listing };
    checkPartitioning(table, partitioning);
    return { partitioning, moved };
  };
  const builder = new PartitionBuilder(context, table, nextId);
  const define = (definitions: readonly ddl.PartitionDefinition[]): readonly PartitionInfo[] => {
    if (definitions.length > MAX_PARTITIONS) throw sqlErrors.tooManyPartitions();
    const perPartition = partitions[0]?.subpartitions.length ?? 0;
    if (definitions.some(({ subpartitions: { length } }) => length > 0 && length !== perPartition)) {
      throw perPartition === 0 ? sqlErrors.subpartition() : sqlErrors.addPartitionSubpart();
    }
    return definitions.map((definition) => runToCompletion(builder.partition(before, definition, perPartition)));
  };
  switch (action.kind) {
    case 'add-partition': {
      const { definitions, count } = action;
      if (isListed) {
        if (definitions.length === 0) throw sqlErrors.partitionsMustBeDefined(before.method.toUpperCase());
        return checked([...partitions, ...define(definitions)], []);
      }
      const added = count ?? definitions.length;
      if (added === 0) throw sqlErrors.addPartitionNoNewPartition();
      if (partitions.length + added > MAX_PARTITIONS) throw sqlErrors.tooManyPartitions();
      const named =
        definitions.length > 0
          ? define(definitions)
          : Array.from({ length: added }, (_, i) => builder.defaultPartition(`p${partitions.length + i}`));
      const whole = emptyPartitions(before, nextId).partitions;
      const listing = definitions.length > 0 || before.listing === 'names' ? 'names' : 'number';
      return checked([...whole, ...named], partitions, listing);
    }
    case 'coalesce-partition': {
      if (isListed) throw sqlErrors.coalesceOnlyOnHashPartition();
      if (action.count === 0) throw sqlErrors.coalescePartitionNoPartition();
      if (action.count >= partitions.length) throw sqlErrors.dropLastPartition();
      const whole = emptyPartitions({ ...before, partitions: partitions.slice(0, -action.count) }, nextId).partitions;
      return checked(whole, partitions, before.listing === 'names' ? 'names' : 'number');
    }
    case 'drop-partition': {
      if (!isListed) throw sqlErrors.onlyOnRangeListPartition('DROP');
      const dropped = findNamedPartitions(partitions, action.partitions, 'DROP');
      if (dropped.size === partitions.length) throw sqlErrors.dropLastPartition();
      const kept = partitions.filter((partition) => !dropped.has(partition));
      return checked(kept, []);
    }
    case 'truncate-partition':
      return { partitioning: withPartitionsTruncated(table, before, action.partitions, nextId), moved: [] };
    case 'maintain-partition': {
      if (action.partitions !== 'all')
        findNamedPartitions(partitions, action.partitions, action.operation.toUpperCase());
      return undefined;
    }
    case 'reorganize-partition':
      return withPartitionsReorganized(table, before, action, define, checked);
  }
}

function findNamedPartitions(
  partitions: readonly PartitionInfo[],
  names: readonly ddl.Identifier[],
  verb: string,
): ReadonlySet<PartitionInfo> {
  const found = new Set<PartitionInfo>();
  for (const { name } of names) {
    const partition = findNamed(partitions, name);
    if (partition === undefined || found.has(partition)) throw sqlErrors.dropPartitionNonExistent(verb);
    found.add(partition);
  }
  return found;
}

/** Gives the named partitions or subpartitions new, empty key ranges. */
function withPartitionsTruncated(
  table: TableInfo,
  before: PartitioningInfo,
  names: ddl.PartitionNames,
  nextId: () => number,
): PartitioningInfo {
  const known = before.partitions.flatMap((partition) => [partition, ...partition.subpartitions]);
  const knownNames = new Set(known.map(({ name }) => name.toLowerCase()));
  const unknown = names === 'all' ? undefined : names.find(({ name }) => !knownNames.has(name.toLowerCase()));
  if (unknown !== undefined) throw sqlErrors.unknownPartition(unknown.name, table.name);
  const wanted = names === 'all' ? knownNames : new Set(names.map(({ name }) => name.toLowerCase()));
  const isWanted = ({ name }: { readonly name: string }): boolean => wanted.has(name.toLowerCase());
  const empty = <P extends { readonly id: TableId }>(part: P): P => ({ ...part, id: nextId() as TableId });
  return {
    ...before,
    partitions: before.partitions.map((partition) => {
      const isWhole = isWanted(partition);
      const next = isWhole ? empty(partition) : partition;
      const subpartitions = partition.subpartitions.map((part) => (isWhole || isWanted(part) ? empty(part) : part));
      return { ...next, subpartitions };
    }),
  };
}

function withPartitionsReorganized(
  table: TableInfo,
  before: PartitioningInfo,
  { partitions: names, into }: ActionOf<'reorganize-partition'>,
  define: (definitions: readonly ddl.PartitionDefinition[]) => readonly PartitionInfo[],
  checked: (next: readonly PartitionInfo[], moved: readonly PartitionInfo[]) => PartitionChangeResult,
): PartitionChangeResult | undefined {
  const { partitions, method } = before;
  const isListed = method === 'range' || method === 'list';
  if (names.length === 0) {
    if (isListed || before.listing === 'names') throw sqlErrors.reorgNoParam();
    return undefined;
  }
  if (names.length > partitions.length) throw sqlErrors.reorgPartitionNotExist();
  if (!isListed && names.length !== into.length) throw sqlErrors.reorgHashOnlyOnSameNo();
  const moved = [...findNamedPartitions(partitions, names, 'REORGANIZE')];
  const places = moved.map((partition) => partitions.indexOf(partition)).sort((left, right) => left - right);
  const first = places[0] as number;
  const last = places.at(-1) as number;
  if (last - first + 1 !== places.length) throw sqlErrors.consecutiveReorgPartitions();
  const made = define(into);
  const next = checked([...partitions.slice(0, first), ...made, ...partitions.slice(last + 1)], moved);
  if (method === 'range') {
    // The new partitions must cover the same range. Only the table's last range may be extended.
    const selector = partitionFunction(table).partitions;
    const end = boundKey(made.at(-1)?.values ?? [], selector);
    const old = selector.bounds[last] as string;
    if (last === partitions.length - 1 ? end < old : end !== old) throw sqlErrors.reorgOutsideRange();
  }
  return next;
}
