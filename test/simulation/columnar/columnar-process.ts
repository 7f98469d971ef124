/**
 * A simulated machine with the columnar replica of one table. It subscribes to the cluster's changes, crashes, and
 * resumes from its files. Its disk fills up, fails reads and damages segments.
 */

import { DiskError, pause, type Ts } from '../../../base/index.ts';
import type { Datum, TableInfo } from '../../../engine/index.ts';
import { ReplicaFeeder } from '../../../sql/columnar/replica-feeder.ts';
import { decodeReplicaAck, directoryOfTable } from '../../../sql/columnar/replica-frames.ts';
import { SegmentDamaged } from '../../../sql/columnar/storage/segments/segment-file.ts';
import { ReplicaSet } from '../../../sql/columnar/worker/replica-set.ts';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import { rowsOf } from '../../sql/columnar/storage/small-tables.ts';
import { feedFor } from '../cluster/feed-link.ts';
import { Host } from '../cluster/host.ts';
import { linksOf } from '../cluster/links.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { CheckFailed } from '../support/outcome.ts';

export const RESUMED = 'copy resumed from its files';

export const DAMAGED = 'copy rebuilt after damage to a segment';

const DIRECTORY = 'columnar';
/** A quota so small that blocks are sealed early, and a cache that holds a few of their columns. */
const LIMIT_BYTES = 160_000;
const CACHE_BYTES = 4096;
const SAVE_MS = 700;
const FULL_DISK_MS = 1500;
/** Blocks so small that a run closes, merges and saves many of them. */
const BLOCK_ROWS = 16;
const LONGEST_QUERY_MS = 150;
const AGAIN_MS = 300;

/** Carries a message to the columnar replica. Returns undefined if it is lost. */
export type Carrier = (order: Buffer) => Buffer | undefined;

export class ColumnarProcess {
  readonly host: Host;
  readonly #cluster: ClusterWorld;
  readonly #table: TableInfo;
  readonly #carry: Carrier;
  #copies: ReplicaSet | undefined;
  #copy: ReplicaFeeder | undefined;
  #lastNumber = 0;
  /** What the message of inflicted damage contains: the path, or the injected error. */
  readonly #harmed = new Set(['injected EIO']);
  /** The pending queries, which get no result if the process dies. */
  readonly #asked = new Set<() => void>();

  constructor(cluster: ClusterWorld, table: TableInfo, carry: Carrier) {
    this.#carry = carry;
    this.#cluster = cluster;
    this.#table = table;
    this.host = new Host(cluster.world, 'columnar');
  }

  boot(): void {
    const { clock, disk, timers } = this.host.machine;
    this.host.started();
    const env = { clock, disk, timers };
    const sizes = { limitBytes: LIMIT_BYTES, cacheBytes: CACHE_BYTES, blockRows: BLOCK_ROWS, saveMs: SAVE_MS };
    this.#copies = new ReplicaSet({ env, directory: DIRECTORY, ...sizes });
    this.#follow(true);
  }

  /** A replica that fails for any reason is recreated. */
  #follow(mayResume: boolean): void {
    const { host } = this;
    const { machine, life } = host;
    const copies = this.#copies as ReplicaSet;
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
        if (reason.includes('is damaged')) this.#noteDamage(reason);
        if (reason.startsWith('AssertionError')) this.#cluster.fail(new CheckFailed(reason));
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

  /** Inflicts one disk fault, which ends by itself. */
  async harmDisk(): Promise<void> {
    const { random, machine } = this.host;
    const { disk } = machine;
    const fault = random.below(5);
    this.#cluster.trace.note(`the columnar disk has fault ${fault}`);
    if (fault === 0) return disk.failNext(random.below(2) === 0 ? 'read' : 'write', 'EIO');
    if (fault === 1) {
      disk.capacityBytes = disk.usedBytes;
      this.#cluster.world.queue.schedule(random.below(FULL_DISK_MS), () => {
        disk.capacityBytes = Number.MAX_SAFE_INTEGER;
      });
      return;
    }
    const directory = `${DIRECTORY}/${directoryOfTable(this.#table.id)}`;
    try {
      const names = await disk.list(directory);
      const path = `${directory}/${names[random.below(Math.max(1, names.length))]}`;
      this.#harmed.add(path);
      const bytes = await disk.readFile(path);
      if (fault === 2 || bytes === undefined || bytes.length === 0) return await disk.remove(path);
      bytes[random.below(bytes.length)]! ^= 1 << random.below(8);
      await disk.replaceFile(path, bytes);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /** Damage that was not inflicted means that a file was deleted or overwritten too early. */
  #noteDamage(reason: string): void {
    if ([...this.#harmed].some((name) => reason.includes(name))) this.#cluster.trace.mark(DAMAGED);
    else this.#cluster.fail(new CheckFailed(reason));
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

  /** Returns the rows as of `ts` once the replica has caught up to it, or undefined if it is unavailable. */
  rows(ts: Ts): Promise<Datum[][] | undefined> {
    return new Promise((resolve, reject) => {
      const dies = (): void => resolve(undefined);
      this.#asked.add(dies);
      this.#rowsAt(ts)
        .then(resolve, reject)
        .finally(() => this.#asked.delete(dies));
    });
  }

  async #rowsAt(ts: Ts): Promise<Datum[][] | undefined> {
    const copy = this.#copy;
    const copies = this.#copies;
    if (copy?.isReady !== true) return undefined;
    try {
      await copy.untilCaughtUp(ts);
    } catch {
      return undefined;
    }
    // A query arrives on the same connection as the changes, after them.
    await new Promise<void>((resolve) => this.host.machine.events.schedule(0, resolve));
    const view = copies?.view(this.#table.id, ts);
    if (copies === undefined || view === undefined) return undefined;
    const release = copies.holds.beginQuery();
    try {
      // The query runs while blocks are sealed, merged and deleted.
      await pause(this.host.machine.timers, this.host.random.below(LONGEST_QUERY_MS));
      return this.#copies === copies ? rowsOf(view, this.#table) : undefined;
    } catch (error) {
      if (!(error instanceof SegmentDamaged)) throw error;
      this.#noteDamage(error.message);
      return undefined;
    } finally {
      release();
    }
  }
}
