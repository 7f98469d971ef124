/**
 * The schema of a partitioned table. Each partition, or each subpartition, has its own physical table id and key range,
 * with local entries for every index that is not global.
 */

import type { TableId } from '../../base/index.ts';

/** The rule that assigns rows to partitions, or to the subpartitions of one. */
export interface PartitionRule {
  readonly method: 'range' | 'list' | 'hash' | 'key';
  /** LINEAR HASH and LINEAR KEY. */
  readonly linear: boolean;
  /** The partitioning expression as SHOW CREATE TABLE prints it, or undefined if a column list is used. */
  readonly expression: string | undefined;
  /** The columns of RANGE COLUMNS, LIST COLUMNS or KEY. Empty for KEY (), which uses the primary key. */
  readonly columns: readonly string[];
  /** KEY ALGORITHM = 1 hashes numbers as MySQL 5.1 did. */
  readonly algorithm?: 1 | undefined;
}

export interface PartitioningInfo extends PartitionRule {
  readonly subpartitions?: PartitionRule | undefined;
  /** Rows may be in other partitions than the rules say. See `TableInfo.oldFormat`. */
  readonly isOutdated?: true | undefined;
  /** Never empty. */
  readonly partitions: readonly PartitionInfo[];
  /** How the partitions were specified, which SHOW CREATE TABLE reproduces. */
  readonly listing: PartitionDeclarationStyle;
  /** How the subpartitions were specified. */
  readonly subpartitionListing?: PartitionDeclarationStyle | undefined;
  /**
   * The removed partitions that may still have entries in global indexes, and the gateway that deletes those. Readers and
   * writers treat such an entry as absent.
   */
  readonly leftovers?: { readonly ids: readonly TableId[]; readonly owner: string } | undefined;
}

/** Partitions are listed by name, given as a count with generated names, or omitted, which means a single one. */
export type PartitionDeclarationStyle = 'names' | 'number' | 'nothing';

export interface PartitionPart {
  /** The id of the key range. It is unused for a partition that has subpartitions. */
  readonly id: TableId;
  readonly name: string;
  readonly comment: string;
  /** Options such as MAX_ROWS and DATA DIRECTORY, by name, as SHOW CREATE TABLE prints them. */
  readonly options: Readonly<Record<string, string>>;
}

export interface PartitionInfo extends PartitionPart {
  /**
   * The values as SHOW CREATE TABLE prints them. For RANGE, one upper bound or MAXVALUE for each column. For LIST, the
   * members, each a value or a parenthesized row.
   */
  readonly values: readonly string[];
  readonly subpartitions: readonly PartitionPart[];
}

/** A key range of a partitioned table. */
export interface PartitionLeaf {
  readonly id: TableId;
  /** The indexes of the partition and of the subpartition, which is -1 if there is none. */
  readonly partition: number;
  readonly subpartition: number;
}

const partitionLeafCache = new WeakMap<PartitioningInfo, readonly PartitionLeaf[]>();

/**
 * Returns the key ranges in definition order. Subpartition s of partition p has the index p × (subpartitions per
 * partition) + s.
 */
export function partitionLeaves(partitioning: PartitioningInfo): readonly PartitionLeaf[] {
  let found = partitionLeafCache.get(partitioning);
  if (found === undefined) {
    found = partitioning.partitions.flatMap((partition, at): readonly PartitionLeaf[] =>
      partition.subpartitions.length === 0
        ? [{ id: partition.id, partition: at, subpartition: -1 }]
        : partition.subpartitions.map(({ id }, subpartition) => ({ id, partition: at, subpartition })),
    );
    partitionLeafCache.set(partitioning, found);
  }
  return found;
}
