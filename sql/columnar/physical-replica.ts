/**
 * The server's end of one replica in the replica process. That process knows only physical tables: an unpartitioned
 * table, or one partition, which it is given as an unpartitioned table with the partition's id.
 */

import { NO_TS, type TableId, type Ts, withResolvers } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import { pack } from '../offload/packing.ts';
import { MAX_IN_FLIGHT_BYTES } from './limits.ts';
import { encodeCommand, type ReplicaAck, type ReplicaCommand, type ReplicaSize, tsBytes } from './replica-frames.ts';
import type { Shard } from './shard.ts';

/** Carries the commands for one replica number, in order with those of all other channels. */
export interface ReplicaChannel {
  readonly number: number;
  send(...parts: readonly Uint8Array[]): void;
  /** No acknowledgement is delivered after this call. */
  close(): void;
}

/** What the replicas of one table share: the limit on unacknowledged bytes, and their total size. */
export class TableReplicaGroup {
  readonly #connect: (onAck: (ack: ReplicaAck) => void) => ReplicaChannel;
  readonly #onFailure: (reason: string) => void;
  #inFlightBytes = 0;
  #waiters: (() => void)[] = [];
  size: ReplicaSize = { memoryBytes: 0, diskBytes: 0 };

  constructor(connect: (onAck: (ack: ReplicaAck) => void) => ReplicaChannel, failed: (reason: string) => void) {
    this.#connect = connect;
    this.#onFailure = failed;
  }

  /** Opens a channel whose bytes and size count towards the group's until it is closed. */
  open(onAck?: (ack: ReplicaAck) => void): ReplicaChannel {
    let inFlightBytes = 0;
    let size: ReplicaSize = { memoryBytes: 0, diskBytes: 0 };
    const settle = (bytes: number, now: ReplicaSize = { memoryBytes: 0, diskBytes: 0 }): void => {
      inFlightBytes -= bytes;
      this.#inFlightBytes -= bytes;
      this.size = {
        memoryBytes: this.size.memoryBytes + now.memoryBytes - size.memoryBytes,
        diskBytes: this.size.diskBytes + now.diskBytes - size.diskBytes,
      };
      size = now;
      for (const resolve of this.#waiters.splice(0)) resolve();
    };
    const channel = this.#connect((ack) => {
      settle(ack.bytes, ack.size);
      onAck?.(ack);
      if (ack.failure !== undefined) this.#onFailure(ack.failure);
    });
    return {
      number: channel.number,
      send: (...parts) => {
        const bytes = parts.reduce((sum, part) => sum + part.length, 0);
        inFlightBytes += bytes;
        this.#inFlightBytes += bytes;
        channel.send(...parts);
      },
      close: () => {
        channel.close();
        settle(inFlightBytes);
      },
    };
  }

  /** Returns a promise if the caller has to wait before it sends more. */
  backpressure(): Promise<void> | undefined {
    if (this.#inFlightBytes <= MAX_IN_FLIGHT_BYTES) return undefined;
    return new Promise<void>((resolve) => this.#waiters.push(resolve)).then(() => this.backpressure());
  }
}

export class PhysicalReplica {
  readonly id: TableId;
  readonly #shard: Shard | undefined;
  readonly #channel: ReplicaChannel;
  #onResumed: ((ts: Ts | undefined) => void) | undefined;
  isEnded = false;
  /** The replica has been told that it has every commit up to this timestamp. */
  resolvedTs: Ts = NO_TS;
  vectorIndexes: ReplicaAck['vectorIndexes'];

  constructor(id: TableId, group: TableReplicaGroup, shard?: Shard) {
    this.id = id;
    this.#shard = shard;
    this.#channel = group.open(({ resumedTs, vectorIndexes }) => {
      this.vectorIndexes = vectorIndexes;
      this.#onResumed?.(resumedTs);
      this.#onResumed = undefined;
    });
  }

  get number(): number {
    return this.#channel.number;
  }

  send(command: ReplicaCommand, ...parts: readonly Uint8Array[]): void {
    if (!this.isEnded) this.#channel.send(encodeCommand(command), ...parts);
  }

  #physicalTableInfo(table: TableInfo): TableInfo {
    return table.partitioning === undefined ? table : { ...table, id: this.id, partitioning: undefined };
  }

  /** Restores the replica from its files, and returns whether that was possible. */
  async resume(table: TableInfo): Promise<boolean> {
    if (this.isEnded) return false;
    const { promise: answer, resolve } = withResolvers<Ts | undefined>();
    this.#onResumed = resolve;
    this.send('resume', pack({ table: this.#physicalTableInfo(table), shard: this.#shard }));
    const resumedTs = await answer;
    this.resolvedTs = resumedTs ?? NO_TS;
    return resumedTs !== undefined;
  }

  /** Creates an empty replica for the snapshot at `baseTs`. */
  begin(table: TableInfo, baseTs: Ts): void {
    this.resolvedTs = baseTs;
    this.send('begin', pack({ table: this.#physicalTableInfo(table), shard: this.#shard, baseTs }));
  }

  updateSchema(table: TableInfo): void {
    this.send('define', pack(this.#physicalTableInfo(table)));
  }

  advanceResolvedTs(ts: Ts): void {
    if (ts <= this.resolvedTs) return;
    this.resolvedTs = ts;
    this.send('resolve', tsBytes(ts));
  }

  end(keepsFiles: boolean): void {
    if (this.isEnded) return;
    this.send(keepsFiles ? 'end' : 'forget');
    this.isEnded = true;
    this.#onResumed?.(undefined);
    this.#channel.close();
  }
}
