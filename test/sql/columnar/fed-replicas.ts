/** Feeds the replica of one table with the commands that a server sends, and keeps a model of its rows. */

import assert from 'node:assert/strict';
import { type Disk, realEnv, type Ts } from '../../../base/index.ts';
import type { Datum, TableInfo } from '../../../engine/index.ts';
import {
  decodeReplicaAck,
  directoryOfTable,
  encodeCommand,
  type ReplicaAck,
  type ReplicaCommand,
  tsBytes,
} from '../../../sql/columnar/replica-frames.ts';
import { encodeChanges } from '../../../sql/columnar/storage/change-batch.ts';
import type { ReplicaView } from '../../../sql/columnar/storage/table-view.ts';
import { ReplicaSet, type ReplicaSetOptions } from '../../../sql/columnar/worker/replica-set.ts';
import { pack } from '../../../sql/offload/packing.ts';
import { encodePairs } from '../../../sql/offload/pairs.ts';
import { changeOf, encodedRow, keyOfRow, rowsOf, ts } from './storage/small-tables.ts';

export const DIRECTORY = '/columnar';
const PAGE_ROWS = 1000;

export type Model = Map<number, Datum[]>;

export function sortedRows(model: Model): Datum[][] {
  return [...model].sort(([one], [other]) => one - other).map(([handle, row]) => [handle, ...row]);
}

export class FedReplica {
  readonly replicas: ReplicaSet;
  readonly table: TableInfo;
  readonly #disk: Disk;
  model: Model = new Map();
  /** Both the clock and the last commit, in milliseconds. */
  nowMs = 0;
  number = 0;

  constructor(disk: Disk, table: TableInfo, options: Partial<ReplicaSetOptions> = {}) {
    const clock = { nowMs: () => this.nowMs, nowMicros: () => 1000 * this.nowMs, monotonicMs: () => this.nowMs };
    this.replicas = new ReplicaSet({
      env: { clock, disk, timers: realEnv.timers },
      limitBytes: 1 << 30,
      directory: DIRECTORY,
      ...options,
    });
    this.table = table;
    this.#disk = disk;
  }

  async send(command: ReplicaCommand, body: Uint8Array = new Uint8Array(0), number = this.number): Promise<ReplicaAck> {
    return decodeReplicaAck(await this.replicas.receive(number, Buffer.concat([encodeCommand(command), body])));
  }

  async resume(): Promise<Ts | undefined> {
    return (await this.send('resume', pack({ table: this.table }), ++this.number)).resumedTs;
  }

  /** Builds a new replica from the model. Returns the first failure. */
  async load(model = this.model): Promise<string | undefined> {
    const { table } = this;
    this.model = model;
    await this.send('begin', pack({ table, baseTs: ts(this.nowMs) }), ++this.number);
    const pairs = sortedRows(model).map(([handle, ...row]) => ({
      key: keyOfRow(table, handle as number),
      value: encodedRow(table, row),
    }));
    for (let from = 0; from < pairs.length; from += PAGE_ROWS) {
      const { failure } = await this.send('load', encodePairs(pairs.slice(from, from + PAGE_ROWS)));
      if (failure !== undefined) return failure;
    }
    return this.commit([]);
  }

  /** Commits one transaction, in which a missing row is a deletion. Returns the first failure. */
  async commit(
    rows: readonly (readonly [handle: number, row?: Datum[] | undefined])[],
    afterMs = 1,
  ): Promise<string | undefined> {
    this.nowMs += afterMs;
    const changes = [...new Map(rows as [number, Datum[] | undefined][])].map(([handle, row]) => {
      if (row === undefined) this.model.delete(handle);
      else this.model.set(handle, row);
      return changeOf(this.table, handle, row, ts(this.nowMs));
    });
    for (let from = 0; from < changes.length; from += PAGE_ROWS) {
      const { failure } = await this.send('change', encodeChanges(changes.slice(from, from + PAGE_ROWS)));
      if (failure !== undefined) return failure;
    }
    return (await this.send('resolve', tsBytes(ts(this.nowMs)))).failure;
  }

  view(): ReplicaView | undefined {
    return this.replicas.view(this.table.id, ts(this.nowMs));
  }

  check(): void {
    assert.equal(JSON.stringify(rowsOf(this.view(), this.table)), JSON.stringify(sortedRows(this.model)));
  }

  /** Returns the paths of the replica's files, after all writes and deletions have ended. */
  async paths(): Promise<string[]> {
    await this.replicas.untilIdle();
    const directory = `${DIRECTORY}/${directoryOfTable(this.table.id)}`;
    return (await this.#disk.list(directory).catch(() => [])).map((name) => `${directory}/${name}`);
  }
}
