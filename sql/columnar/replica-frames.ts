/**
 * The messages about one columnar replica that a SQL server exchanges with the child process that holds its replicas.
 */

import { isPromise, NO_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { VectorIndexRows } from '../session/state/columnar-status.ts';

/**
 * The server's commands:
 *
 * | command | body and meaning |
 * |---|---|
 * | resume | Packed TableInfo. Restores the replica from disk if possible. |
 * | begin | Packed start state. Creates a replica, replacing any with the same number. |
 * | define | Packed TableInfo. The table's columns have changed. |
 * | load | Key-value pairs of the initial snapshot. |
 * | change | Committed changes. |
 * | resolve | A u64 timestamp. Every commit up to it has been sent. |
 * | resolve-all | A u64 timestamp and u32 replica numbers. It is `resolve` for each of those replicas. |
 * | end | Stops replication and keeps the files. |
 * | forget | Drops the replica and its files. |
 */
const COMMANDS = ['resume', 'begin', 'define', 'load', 'change', 'resolve', 'end', 'forget', 'resolve-all'] as const;

export type ReplicaCommand = (typeof COMMANDS)[number];

export function encodeCommand(order: ReplicaCommand): Uint8Array {
  return Uint8Array.of(COMMANDS.indexOf(order));
}

export function decodeCommand(body: Buffer): { readonly order: ReplicaCommand; readonly rest: Buffer } {
  const order = COMMANDS[body[0] ?? -1];
  if (order === undefined) throw new Error('unknown columnar replica command');
  return { order, rest: body.subarray(1) };
}

export function tsBytes(ts: Ts): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64LE(ts);
  return bytes;
}

export function encodeResolvedTsBroadcast(ts: Ts, numbers: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(4 * numbers.length);
  for (const [at, number] of numbers.entries()) bytes.writeUInt32LE(number, 4 * at);
  return Buffer.concat([encodeCommand('resolve-all'), tsBytes(ts), bytes]);
}

/** Passes a `resolve-all` command to `receive` as single commands. The acknowledgement has the first failure. */
export function applyResolvedTsBroadcast(
  body: Buffer,
  receive: (replica: number, body: Buffer) => ValueOrPromise<Buffer>,
): ValueOrPromise<Buffer> {
  const { rest } = decodeCommand(body);
  const resolve = Buffer.concat([encodeCommand('resolve'), rest.subarray(0, 8)]);
  const acks: ValueOrPromise<Buffer>[] = [];
  for (let at = 8; at < rest.length; at += 4) acks.push(receive(rest.readUInt32LE(at), resolve));
  const combine = (all: readonly Buffer[]): Buffer => {
    const failure = all.map((ack) => decodeReplicaAck(ack).failure).find((reason) => reason !== undefined);
    return encodeReplicaAck({ bytes: body.length, failure });
  };
  return acks.some(isPromise) ? Promise.all(acks.map(async (ack) => ack)).then(combine) : combine(acks as Buffer[]);
}

const HEADER_BYTES = 32;
/** The id and the three row counts of a vector index. */
const INDEX_BYTES = 32;

/** The memory and disk usage of a replica. */
export interface ReplicaSize {
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

const NO_SIZE: ReplicaSize = { memoryBytes: 0, diskBytes: 0 };

/** The acknowledgement of a command: how many bytes were consumed, and the error if the replica has failed. */
export interface ReplicaAck {
  readonly bytes: number;
  /**
   * In the response to `resume`, the timestamp after which replication continues. Undefined if nothing was restored.
   */
  readonly resumedTs?: Ts | undefined;
  /** The replica's current size. */
  readonly size?: ReplicaSize | undefined;
  readonly vectorIndexes?: readonly VectorIndexRows[] | undefined;
  readonly failure: string | undefined;
}

export function encodeReplicaAck(ack: ReplicaAck): Buffer {
  const { bytes, resumedTs = NO_TS, size = NO_SIZE, vectorIndexes = [], failure = '' } = ack;
  const failureAt = HEADER_BYTES + INDEX_BYTES * vectorIndexes.length;
  const answer = Buffer.allocUnsafe(failureAt + Buffer.byteLength(failure));
  answer.writeUInt32LE(bytes);
  answer.writeBigUInt64LE(resumedTs, 4);
  answer.writeDoubleLE(size.memoryBytes, 12);
  answer.writeDoubleLE(size.diskBytes, 20);
  let at = answer.writeUInt32LE(failureAt, 28);
  for (const { id, indexed, waiting, recent } of vectorIndexes)
    for (const number of [id, indexed, waiting, recent]) at = answer.writeDoubleLE(number, at);
  if (failure !== '') answer.write(failure, failureAt);
  return answer;
}

export function decodeReplicaAck(body: Buffer): ReplicaAck {
  const ts = body.readBigUInt64LE(4) as Ts;
  const failureAt = body.readUInt32LE(28);
  const vectorIndexes: VectorIndexRows[] = [];
  for (let at = HEADER_BYTES; at < failureAt; at += INDEX_BYTES) {
    vectorIndexes.push({
      id: body.readDoubleLE(at),
      indexed: body.readDoubleLE(at + 8),
      waiting: body.readDoubleLE(at + 16),
      recent: body.readDoubleLE(at + 24),
    });
  }
  return {
    bytes: body.readUInt32LE(0),
    resumedTs: ts === NO_TS ? undefined : ts,
    size: { memoryBytes: body.readDoubleLE(12), diskBytes: body.readDoubleLE(20) },
    vectorIndexes: vectorIndexes.length === 0 ? undefined : vectorIndexes,
    failure: body.length === failureAt ? undefined : body.toString('utf8', failureAt),
  };
}

const TABLE_DIRECTORY_PREFIX = 'table-';

/** Returns the name of the subdirectory that holds a table's replica. */
export const directoryOfTable = (tableId: number): string => `${TABLE_DIRECTORY_PREFIX}${tableId}`;

/** Returns the table id for a subdirectory name, or undefined for any other name. */
export const tableIdOfDirectory = (name: string): number | undefined =>
  name.startsWith(TABLE_DIRECTORY_PREFIX) ? Number(name.slice(TABLE_DIRECTORY_PREFIX.length)) : undefined;

/** Passed to the replica process instead of a directory, if it must keep its segments in memory. */
export const IN_MEMORY = ':memory:';
