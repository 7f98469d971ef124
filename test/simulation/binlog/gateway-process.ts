/** A simulated SQL gateway on its own machine or on a node, assembled as by `shoal sql`. */

import { BackupService, pdGcBarrierHold } from '../../../backup/index.ts';
import { createLogger, type Disk, TemporaryFiles } from '../../../base/index.ts';
import { SourceDecoder } from '../../../binlog/index.ts';
import type { PdClient } from '../../../pd/index.ts';
import { openSql, type SqlLayer, serverUuid } from '../../../sql/index.ts';
import type { ClusterStorageOptions } from '../../../tikv-lite/client/cluster-storage.ts';
import { type ClusterStorage, clusterViewOf, openClusterStorage } from '../../../tikv-lite/index.ts';
import { Host } from '../cluster/host.ts';
import { linksOf } from '../cluster/links.ts';
import { SimulatedSequencerLink } from '../cluster/sequencer-link.ts';
import type { SimulatedNode } from '../cluster/simulated-node.ts';
import { type ClusterWorld, type Process, StartFailed } from '../cluster/world.ts';
import type { SimulatedMachine } from '../env/index.ts';
import { LogLink } from './log-link.ts';
import type { NodeProcess } from './node-process.ts';
import { isRefusal } from './tables.ts';

/** The GC life time is short, so that versions expire while a stopped binlog node still needs them. */
const GARBAGE = {
  gc: { intervalMs: 700, lifeMs: 1500 },
  safePointTimes: { pollMs: 500, leaseMs: 1500, graceMs: 7000 },
} as const;

export interface GatewayLife {
  readonly sql: SqlLayer;
  readonly storage: ClusterStorage;
  readonly pd: PdClient;
  readonly machine: SimulatedMachine;
}

export interface GatewayOptions {
  /** Whether it can run replication channels. */
  readonly isReplica?: boolean;
  readonly garbage?: Pick<ClusterStorageOptions, 'gc' | 'safePointTimes'>;
  /** The disk with the backup targets. Without it, the gateway takes no backups. */
  readonly backupDisk?: Disk;
  /** What the gateway talks to in the place of its PD client. */
  readonly pd?: ((pd: PdClient) => PdClient) | undefined;
}

export class GatewayProcess implements Process {
  readonly host: Host;
  readonly #cluster: ClusterWorld;
  readonly #nodes: readonly NodeProcess[];
  readonly #options: GatewayOptions;
  #life: GatewayLife | undefined;

  readonly #storage: (storage: ClusterStorage) => ClusterStorage;

  /**
   * `place` is the name of a new machine, or a node. Without `nodes` there is no binlog.
   * The gateway uses the storage that `storage` returns.
   */
  constructor(
    cluster: ClusterWorld,
    place: string | SimulatedNode,
    nodes: readonly NodeProcess[] = [],
    storage: (storage: ClusterStorage) => ClusterStorage = (sound) => sound,
    options: GatewayOptions = {},
  ) {
    this.#options = options;
    this.host = typeof place === 'string' ? new Host(cluster.world, place) : place.host;
    this.#cluster = cluster;
    this.#nodes = nodes;
    this.#storage = storage;
  }

  get life(): GatewayLife | undefined {
    return this.#life;
  }

  readonly isForgotten = false;

  /** Rejects with StartFailed while the cluster does not let it. */
  async boot(): Promise<void> {
    try {
      await this.#open();
    } catch (error) {
      throw isRefusal(error) ? new StartFailed(error) : error;
    }
  }

  async #open(): Promise<void> {
    const { host } = this;
    const { machine } = host;
    const links = linksOf(this.#cluster, host);
    const pd = this.#options.pd?.(links.pd) ?? links.pd;
    const garbage = this.#options.garbage ?? GARBAGE;
    const storage = this.#storage(openClusterStorage({ ...links, ...machine, pd, ...garbage }));
    const nodes = this.#nodes;
    const uuid = await serverUuid(storage, machine.random);
    const binlog = nodes.length === 0 ? undefined : new LogLink(uuid, this.#cluster.fabric, host, nodes);
    const { backupDisk: disk } = this.#options;
    const backups =
      disk &&
      new BackupService({
        env: { ...machine, disk },
        logger: createLogger({ level: 'silent' }),
        storage,
        cluster: clusterViewOf(pd),
        binlog,
        garbage: pdGcBarrierHold(pd, host.name),
        version: '0.1.0',
        scratch: { env: machine, directory: '/restore', systemTimeZone: 'UTC' },
      });
    const sql = await openSql({
      env: machine,
      storage,
      isShared: true,
      sequencerLink: storage.isTikv ? new SimulatedSequencerLink(this.#cluster.fabric, host) : undefined,
      binlog,
      backups,
      openSourceDecoder: this.#options.isReplica === true ? () => new SourceDecoder() : undefined,
      version: '0.1.0',
      systemTimeZone: 'UTC',
      variables: { bind_address: host.name, port: 4000 },
      temporaryFiles: await TemporaryFiles.open(machine.disk, { directory: '/tmp', quotaBytes: 1 << 30 }),
    });
    backups?.attachSqlLayer(sql);
    this.#life = { sql, storage, pd, machine };
    host.started();
  }

  /** A power cut. */
  crash(): void {
    this.#life = undefined;
    this.host.ended();
    this.host.machine.crash();
  }
}
