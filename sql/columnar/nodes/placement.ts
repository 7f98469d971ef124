/**
 * The placement of shards on columnar nodes. With n nodes, a table has n shards, and shard i of a table with r replicas
 * is on the nodes i to i + r - 1, modulo n.
 *
 * The rows of a shard depend only on its index and on the number of shards. A query can therefore read any copy of each
 * shard, also those from before a change of the node list, provided that all its tables have the same number of shards.
 */

import { memoized, reportIfBug } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import { columnarReplicasOf } from '../../schema/catalog/columnar-replicas.ts';
import type { ColumnarReplicaStatus } from '../../session/state/columnar-status.ts';
import type { Shard } from '../shard.ts';
import type { NodeTransport } from './node-links.ts';
import type { NodeStatus, ShardStatus } from './node-status.ts';

/** Returns 0 for the node that holds the first copy of a shard, 1 for the second, and so on. */
export function copyNumberOf(node: number, { index, of }: Shard): number {
  return (node - index + of) % of;
}

/** Returns the number of copies that each shard of a table should have. A vector index alone needs one. */
export function wantedCopies(table: TableInfo, nodeCount: number): number {
  return Math.min(nodeCount, Math.max(1, columnarReplicasOf(table)));
}

interface ShardCopy extends ShardStatus {
  readonly address: string;
  readonly copyNumber: number;
}

/** The copies of each shard of one table, in order of preference. */
type Layout = readonly (readonly ShardCopy[])[];

function sum(numbers: readonly number[]): number {
  return numbers.reduce((one, other) => one + other, 0);
}

function availableCopies(layout: Layout): number {
  return Math.min(...layout.map((copies) => copies.filter(({ isAvailable }) => isAvailable).length));
}

/** The shards that the nodes have reported at one time. */
export class ShardPlacement {
  readonly nodes: readonly string[];
  /** Whether no node has a replica, and all of them are in order. */
  readonly isIdle: boolean;
  /** The tables that have an available copy of every shard. */
  readonly readyTableIds = new Set<number>();
  /** By table id and number of shards. */
  readonly #layouts = new Map<number, Map<number, ShardCopy[][]>>();

  /** A node's status is undefined if the node cannot be used. */
  constructor(nodes: readonly string[], statuses: readonly (NodeStatus | undefined)[]) {
    this.nodes = nodes;
    this.isIdle = statuses.every((status) => status?.tables.length === 0);
    const copies = nodes.flatMap((address, node) =>
      (statuses[node]?.tables ?? []).map((each) => ({ ...each, address, copyNumber: copyNumberOf(node, each.shard) })),
    );
    for (const copy of copies.sort((one, other) => one.copyNumber - other.copyNumber)) {
      const layouts = memoized(this.#layouts, copy.id, () => new Map<number, ShardCopy[][]>());
      memoized(layouts, copy.shard.of, (length) => Array.from({ length }, () => []))[copy.shard.index]!.push(copy);
    }
    for (const [id, layouts] of this.#layouts) {
      if ([...layouts.values()].some((layout) => availableCopies(layout) > 0)) this.readyTableIds.add(id);
    }
  }

  /** Asks all nodes for their shards. Those that are unreachable or run another build count as having none. */
  static async poll(links: NodeTransport, nodes: readonly string[], build: string): Promise<ShardPlacement> {
    const statuses = await Promise.all(nodes.map((address) => links.status(address).catch(reportIfBug)));
    return new ShardPlacement(
      nodes,
      statuses.map((status) => (status?.build === build ? status : undefined)),
    );
  }

  /** Returns the layout for the current node list. */
  #currentLayout(tableId: number): Layout {
    return this.#layouts.get(tableId)?.get(this.nodes.length) ?? this.nodes.map(() => []);
  }

  /** Returns whether all copies that the current node list calls for are available. */
  isComplete(table: TableInfo): boolean {
    return availableCopies(this.#currentLayout(table.id)) >= wantedCopies(table, this.nodes.length);
  }

  /** Returns a node for each shard that has that shard of all tables and has not `failed`, or undefined if one lacks it. */
  chooseNodes(tableIds: readonly number[], failed: readonly string[]): readonly string[] | undefined {
    const tables = tableIds.map((id) => this.#layouts.get(id));
    for (const of of new Set([this.nodes.length, ...(tables[0]?.keys() ?? [])])) {
      const chosen = Array.from({ length: of }, (_, index) => {
        const [first = [], ...others] = tables.map((layouts) =>
          (layouts?.get(of)?.[index] ?? []).flatMap(({ isAvailable, address }) => (isAvailable ? [address] : [])),
        );
        return first.find((address) => !failed.includes(address) && others.every((other) => other.includes(address)));
      });
      if (of > 0 && chosen.every((address) => address !== undefined)) return chosen;
    }
    return undefined;
  }

  /** `rows` is the estimated number of rows in the table. */
  statusOf(table: TableInfo, rows: number): ColumnarReplicaStatus {
    const layouts = [...(this.#layouts.get(table.id)?.values() ?? [])];
    const current = this.#currentLayout(table.id);
    const all = layouts.flat(2);
    const wanted = wantedCopies(table, this.nodes.length);
    const progressOf = ({ isAvailable, loadedRows }: ShardCopy): number =>
      isAvailable ? 1 : Math.min(0.99, loadedRows / Math.max(1, rows));
    const served = [current, ...layouts].find((layout) => availableCopies(layout) > 0) ?? current;
    return {
      isAvailable: this.readyTableIds.has(table.id),
      availableReplicas: Math.max(0, ...layouts.map(availableCopies)),
      progress: sum(current.map((copies) => Math.min(1, sum(copies.map(progressOf)) / wanted))) / current.length,
      isAutomatic: false,
      reason: undefined,
      memoryBytes: sum(all.map(({ memoryBytes }) => memoryBytes)),
      diskBytes: sum(all.map(({ diskBytes }) => diskBytes)),
      // Each row is counted once, in the copy that searches read.
      vectorIndexes: served.flatMap(
        (copies) => (copies.find(({ isAvailable }) => isAvailable) ?? copies[0])?.vectorIndexes ?? [],
      ),
    };
  }
}
