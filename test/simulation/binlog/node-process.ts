/**
 * A simulated binlog node on its own machine, assembled as by `shoal binlog`. A power loss discards unsynced data. The
 * node restarts from its disk, and the cluster retains the changes that it has not written yet.
 */

import { createLogger, PeriodicTask, TemporaryFiles } from '../../../base/index.ts';
import { BinlogNode, type PeerBinlogNodes } from '../../../binlog/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { serverUuid } from '../../../sql/index.ts';
import { type ChangeFeed, openClusterStorage } from '../../../tikv-lite/index.ts';
import { CallLost } from '../cluster/fabric.ts';
import { feedFor } from '../cluster/feed-link.ts';
import { Host } from '../cluster/host.ts';
import { linksOf } from '../cluster/links.ts';
import { type ClusterWorld, type Process, StartFailed } from '../cluster/world.ts';
import { isRefusal } from './tables.ts';

const DIRECTORY = '/binlog';
const MAX_FILE_BYTES = 1 << 14;
/** Small enough that transactions spill to disk. */
const MERGE_BYTES = 1 << 13;
const HOLD_MS = 500;
const HOLD_SECONDS = 3600;
const CALL_MS = 5000;

export class NodeProcess implements Process {
  readonly host: Host;
  readonly #cluster: ClusterWorld;
  readonly #followed: (feed: ChangeFeed) => ChangeFeed;
  #node: BinlogNode | undefined;
  /** The one that has the log when this one was away for too long; without it the cluster keeps everything for this one. */
  readonly #other: NodeProcess | undefined;

  /** `followed` is what the log follows in the place of the cluster's feed. */
  constructor(
    cluster: ClusterWorld,
    name: string,
    followed: (feed: ChangeFeed) => ChangeFeed,
    other?: NodeProcess | undefined,
  ) {
    this.host = new Host(cluster.world, name);
    this.#cluster = cluster;
    this.#followed = followed;
    this.#other = other;
  }

  get isForgotten(): boolean {
    return this.#other !== undefined;
  }

  /** Absent while it is down. */
  get node(): BinlogNode | undefined {
    return this.#node;
  }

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
    const storage = openClusterStorage({ ...links, ...machine });
    const node = await BinlogNode.open({
      env: machine,
      logger: createLogger({ level: 'silent' }),
      directory: DIRECTORY,
      storage,
      feed: this.#followed(feedFor(this.#cluster, host, { pd: links.pd, storage })),
      temporaryFiles: await TemporaryFiles.open(machine.disk, { directory: '/tmp', quotaBytes: 1 << 30 }),
      memoryBytes: MERGE_BYTES,
      serverUuid: await serverUuid(storage, machine.random),
      settings: { serverId: 2, serverVersion: '8.0.44', maxFileBytes: MAX_FILE_BYTES, rowMetadata: 'full' },
      others: this.#other && { log: this.#askOf(this.#other), areExpected: () => Promise.resolve(true) },
    });
    new PeriodicTask({
      timers: machine.timers,
      intervalMs: HOLD_MS,
      round: () => links.pd.setGcBarrier(host.name, node.neededAfter, this.#other ? 1 : HOLD_SECONDS),
      failed: () => undefined,
    }).startNow();
    this.#node = node;
    host.started();
  }

  #askOf(other: NodeProcess): PeerBinlogNodes['log'] {
    const ask = async <T>(question: (node: BinlogNode) => Promise<T>): Promise<T> => {
      const { node } = other;
      try {
        if (node !== undefined)
          return await this.#cluster.fabric.call(this.host, other.host, CALL_MS, () => question(node));
      } catch (error) {
        if (!(error instanceof CallLost)) throw error;
      }
      throw sqlErrors.binlogLoggingImpossible('the other node does not answer');
    };
    return {
      files: () => ask((node) => node.files()),
      dump: async (request, client) => {
        const events: Buffer[] = [];
        const send = (event: Uint8Array): undefined => void events.push(Buffer.from(event));
        await ask((node) => node.dump(request, { send, isGone: false, onDisconnect: () => undefined }));
        for (const event of events) await client.send(event);
      },
    };
  }

  /** A power cut. */
  crash(): void {
    this.#node = undefined;
    this.host.ended();
    this.host.machine.crash();
  }

  /** The files of the log by name, as the disk has them. */
  async files(): Promise<ReadonlyMap<string, Buffer>> {
    const { disk } = this.host.machine;
    const names = (await disk.list(DIRECTORY)).filter((name) => /^binlog\.\d+$/.test(name)).sort();
    const files = new Map<string, Buffer>();
    for (const name of names) {
      const file = await disk.open(`${DIRECTORY}/${name}`, { create: false });
      files.set(name, Buffer.from(await file.read(0, await file.size())));
      await file.close();
    }
    return files;
  }
}
