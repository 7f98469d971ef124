/**
 * A simulated machine with the columnar replica of one table. It subscribes to the cluster's changes, crashes, and
 * resumes from its files.
 */

import 'apache-arrow';
import type { Ts } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import { ReplicaFeeder } from '../../../sql/columnar/replica-feeder.ts';
import { decodeReplicaAck } from '../../../sql/columnar/replica-frames.ts';
import { ReplicaStore } from '../../../sql/columnar/worker/replica-store.ts';
import { openClusterStorage, type TableView } from '../../../tikv-lite/index.ts';
import { feedFor } from '../cluster/feed-link.ts';
import { Host } from '../cluster/host.ts';
import { linksOf } from '../cluster/links.ts';
import type { ClusterWorld } from '../cluster/world.ts';

export const RESUMED = 'copy resumed from its files';

const LIMIT_BYTES = 1 << 28;
/** Blocks so small that a run closes, merges and saves many of them. */
const BLOCK_ROWS = 16;
const AGAIN_MS = 300;

/** Carries a message to the columnar replica. Returns undefined if it is lost. */
export type Carrier = (order: Buffer) => Buffer | undefined;

export class ColumnarProcess {
  readonly host: Host;
  readonly #cluster: ClusterWorld;
  readonly #table: TableInfo;
  readonly #carry: Carrier;
  #copies: ReplicaStore | undefined;
  #copy: ReplicaFeeder | undefined;
  #lastNumber = 0;
  /** The pending queries, which get no result if the process dies. */
  readonly #asked = new Set<() => void>();

  constructor(cluster: ClusterWorld, table: TableInfo, carry: Carrier) {
    this.#carry = carry;
    this.#cluster = cluster;
    this.#table = table;
    this.host = new Host(cluster.world, 'columnar');
  }

  boot(): void {
    const { clock, disk } = this.host.machine;
    this.host.started();
    const env = { clock, disk };
    this.#copies = new ReplicaStore({ env, limitBytes: LIMIT_BYTES, blockRows: BLOCK_ROWS, directory: 'columnar' });
    this.#follow(true);
  }

  /** A replica that fails for any reason is recreated. */
  #follow(mayResume: boolean): void {
    const { host } = this;
    const { machine, life } = host;
    const copies = this.#copies as ReplicaStore;
    const links = linksOf(this.#cluster, host);
    const storage = openClusterStorage({ ...links, ...machine });
    const copy = new ReplicaFeeder(this.#table, {
      env: machine,
      storage,
      feed: feedFor(this.#cluster, host, { pd: links.pd, storage }),
      temporaryFiles: undefined,
      mayResume,
      connect: (onAck) => {
        const number = ++this.#lastNumber;
        let isOpen = true;
        const acknowledge: typeof onAck = (ack) => {
          if (isOpen) onAck(ack);
        };
        const send = (...parts: readonly Uint8Array[]): void => {
          // As over a connection: in order, and answered later.
          const sent = Buffer.concat(parts);
          machine.events.schedule(0, () => {
            if (this.#copies !== copies) return;
            const order = this.#carry(sent);
            if (order === undefined) return acknowledge({ bytes: sent.length, failure: undefined });
            Promise.resolve(copies.receive(number, order)).then(
              (answer) => acknowledge(decodeReplicaAck(answer)),
              (error: unknown) => this.#cluster.fail(error),
            );
          });
        };
        const close = (): void => {
          isOpen = false;
        };
        return { number, send, close };
      },
      failed: (reason) => {
        this.#cluster.trace.note(`the columnar copy ends: ${reason}`);
        machine.timers.after(AGAIN_MS, () => {
          if (host.life === life) this.#follow(false);
        });
      },
    });
    this.#copy = copy;
    copy.start().then(
      () => {
        if (copy.hasResumed) this.#cluster.trace.mark(RESUMED);
      },
      (error: unknown) => this.#cluster.fail(error),
    );
  }

  crash(): void {
    this.#copy = undefined;
    this.#copies = undefined;
    this.host.ended();
    this.host.machine.crash();
    for (const dies of this.#asked) dies();
    this.#asked.clear();
  }

  /** The timestamp after which history must be kept for the replica. */
  get reachedTs(): Ts | undefined {
    return this.#copy?.reachedTs;
  }

  /** Returns a view as of `ts` once the replica has caught up to it, or undefined if it is unavailable. */
  view(ts: Ts): Promise<TableView | undefined> {
    return new Promise((resolve, reject) => {
      const dies = (): void => resolve(undefined);
      this.#asked.add(dies);
      this.#viewAt(ts)
        .then(resolve, reject)
        .finally(() => this.#asked.delete(dies));
    });
  }

  async #viewAt(ts: Ts): Promise<TableView | undefined> {
    const copy = this.#copy;
    const copies = this.#copies;
    if (copy?.isReady !== true) return undefined;
    try {
      await copy.reach(ts);
    } catch {
      return undefined;
    }
    // A query arrives on the same connection as the changes, after them.
    await new Promise<void>((resolve) => this.host.machine.events.schedule(0, resolve));
    return copies?.view(this.#table.id, ts);
  }
}
