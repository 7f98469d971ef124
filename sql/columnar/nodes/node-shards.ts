/**
 * The shards that one columnar node holds. After a change of the node list, it keeps the outdated ones up to date until
 * the whole cluster has loaded their replacements, so that queries can read them in the meantime.
 */

import { join } from 'node:path';
import { type Env, memoized, reportIfBug } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { ColumnarReplicas, type ColumnarSettings } from '../columnar-replicas.ts';
import { OUTDATED_SHARD_GRACE_MS } from '../limits.ts';
import { ReplicaProcess } from '../replica-process.ts';
import { directoryOfShard, type Shard } from '../shard.ts';
import type { ShardStatus } from './node-status.ts';
import { copyNumberOf, type ShardPlacement, wantedCopies } from './placement.ts';

type Settings = ColumnarSettings & { readonly directory: string };

export class NodeShards {
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #catalog: Catalog;
  readonly #settings: Settings;
  readonly #process: ReplicaProcess;
  /** By directory name. Each shard of the current node list has an entry, even if no table has that many replicas. */
  readonly #shards = new Map<string, { readonly shard: Shard; readonly replicas: ColumnarReplicas }>();
  /** The ids of the tables that are kept only because of an earlier node list, by the directory name of the shard. */
  readonly #outdated = new Map<string, ReadonlySet<number>>();
  #position = 0;
  #nodeCount = 0;
  /** The monotonic time since which the outdated shards have been unnecessary. */
  #replacedSinceMs: number | undefined;

  constructor(env: Env, storage: Storage, catalog: Catalog, settings: Settings) {
    this.#env = env;
    this.#storage = storage;
    this.#catalog = catalog;
    this.#settings = settings;
    this.#process = new ReplicaProcess(env, settings);
  }

  /** Makes this node the one at `position` in a list of `nodeCount` nodes. */
  assign(position: number, nodeCount: number): void {
    this.#position = position;
    this.#nodeCount = nodeCount;
    this.#replacedSinceMs = undefined;
    for (const [name, { replicas }] of this.#shards) {
      this.#outdated.set(name, new Set(replicas.tables().flatMap(({ id, isAvailable }) => (isAvailable ? [id] : []))));
    }
    for (let index = 0; index < nodeCount; index++) {
      const shard = { index, of: nodeCount };
      memoized(this.#shards, directoryOfShard(shard), () => ({ shard, replicas: this.#open(shard) }));
    }
    // The directory may not exist yet, or the files cannot be removed. Both are harmless.
    this.#removeOtherShardFiles().catch(reportIfBug);
    this.#reconcile();
  }

  #open(shard: Shard): ColumnarReplicas {
    const holds = (table: TableInfo): boolean =>
      (shard.of === this.#nodeCount && copyNumberOf(this.#position, shard) < wantedCopies(table, shard.of)) ||
      this.#outdated.get(directoryOfShard(shard))?.has(table.id) === true;
    const assignment = { shard, process: this.#process, holds };
    return new ColumnarReplicas(this.#env, this.#storage, this.#catalog, this.#settings, assignment);
  }

  #reconcile(): void {
    for (const [name, { shard, replicas }] of this.#shards) {
      replicas.reassign();
      if (this.#outdated.get(name)?.size === 0) this.#outdated.delete(name);
      if (shard.of === this.#nodeCount || this.#outdated.has(name)) continue;
      replicas.close();
      this.#shards.delete(name);
    }
  }

  async #removeOtherShardFiles(): Promise<void> {
    const { disk } = this.#env;
    const { directory } = this.#settings;
    for (const name of await disk.list(directory)) {
      if (!this.#shards.has(name)) await disk.remove(join(directory, name));
    }
  }

  get hasOutdatedShards(): boolean {
    return this.#outdated.size > 0;
  }

  /**
   * Drops the outdated shards once `placement` shows that they have been replaced. All tables go together, because a
   * join needs the same number of shards for each. One that has failed goes at once, to leave its memory to the new ones.
   */
  dropReplacedShards(placement: ShardPlacement): void {
    const catalog = this.#catalog.snapshot();
    const tables = [...this.#outdated.values()].flatMap((ids) => [...ids].flatMap((id) => catalog.tableById(id) ?? []));
    const nowMs = this.#env.clock.monotonicMs();
    const isReplaced = tables.every((table) => placement.isComplete(table));
    this.#replacedSinceMs = isReplaced ? (this.#replacedSinceMs ?? nowMs) : undefined;
    const isOver = nowMs - (this.#replacedSinceMs ?? nowMs) >= OUTDATED_SHARD_GRACE_MS;
    for (const [name, ids] of this.#outdated) {
      const { replicas } = this.#shards.get(name)!;
      this.#outdated.set(name, new Set(isOver ? [] : [...ids].filter((id) => replicas.isReady(id))));
    }
    this.#reconcile();
  }

  replicasOf(shard: Shard): ColumnarReplicas | undefined {
    return this.#shards.get(directoryOfShard(shard))?.replicas;
  }

  tables(): readonly ShardStatus[] {
    return [...this.#shards.values()].flatMap(({ shard, replicas }) =>
      replicas.tables().map((table) => ({ ...table, shard })),
    );
  }

  /** The number of tables with an available shard on this node. */
  get readyCount(): number {
    return new Set(this.tables().flatMap(({ id, isAvailable }) => (isAvailable ? [id] : []))).size;
  }

  get processId(): number | undefined {
    return this.#process.host?.processId;
  }

  close(): void {
    for (const { replicas } of this.#shards.values()) replicas.close();
    this.#shards.clear();
    this.#outdated.clear();
  }
}
