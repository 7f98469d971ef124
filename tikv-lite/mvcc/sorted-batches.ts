/**
 * Encodes the records of many ascending keys as one sorted batch. Their common header is encoded once and copied before
 * each value.
 */

import { type Key, NO_TS, type Ts } from '../../base/index.ts';
import type { FixedWidthPairs } from '../../engine/index.ts';
import { fixedWidthBatch, type SortedBatch, SortedBatchWriter } from '../kv/sorted-batch.ts';
import { DATA_FAMILY, LOCK_FAMILY } from './keys.ts';
import { encodeLock, type Lock, lockKindOf, type MutationOp, withKind } from './lock.ts';
import { encodeVersion, withStatementOrder } from './version.ts';

export interface KeyedValue {
  readonly key: Key;
  readonly value?: Uint8Array | undefined;
  readonly order?: number | undefined;
}

interface LockedWrite extends KeyedValue {
  readonly op: MutationOp;
}

const NO_VALUE = Buffer.alloc(0);

export function versionBatch(puts: readonly KeyedValue[], startTs: Ts, commitTs: Ts): SortedBatch {
  const plain = encodeVersion({ kind: 'put', startTs, commitTs, value: undefined, order: undefined });
  const ordered = encodeVersion({ kind: 'put', startTs, commitTs, value: undefined, order: 0 });
  const writer = new SortedBatchWriter(DATA_FAMILY, {
    pairs: puts.length,
    bytes: bytesOf(puts) + puts.length * ordered.length,
  });
  addVersions(writer, puts, plain, ordered);
  return writer.finish();
}

function addVersions(
  writer: SortedBatchWriter,
  puts: readonly KeyedValue[],
  plain: Uint8Array,
  ordered: Uint8Array,
): void {
  for (let i = 0; i < puts.length; i++) {
    const { key, value, order } = puts[i]!;
    writer.add(key, order === undefined ? plain : withStatementOrder(ordered, order), value ?? NO_VALUE);
  }
}

/** Encodes versions that are older than all transactions. */
export function ingestedVersionBatch(entries: FixedWidthPairs): SortedBatch {
  const record = encodeVersion({
    kind: 'put',
    startTs: NO_TS,
    commitTs: NO_TS,
    value: entries.value,
    order: undefined,
  });
  return fixedWidthBatch(DATA_FAMILY, entries, record);
}

/** Consecutive locks of one transaction that differ only in kind, value and order. */
export interface LockGroup {
  readonly model: Lock;
  readonly mutations: readonly LockedWrite[];
}

export function lockBatch(groups: readonly LockGroup[]): SortedBatch {
  const headOf = ({ model }: LockGroup, order?: number): Uint8Array =>
    encodeLock({ ...model, value: undefined, order });
  const heads = groups.map((group) => ({ plain: headOf(group), ordered: headOf(group, 0) }));
  const room = { pairs: 0, bytes: 0 };
  for (const [i, { mutations }] of groups.entries()) {
    room.pairs += mutations.length;
    room.bytes += bytesOf(mutations) + mutations.length * heads[i]!.ordered.length;
  }
  const writer = new SortedBatchWriter(LOCK_FAMILY, room);
  for (const [i, { plain, ordered }] of heads.entries()) addLocks(writer, groups[i]!.mutations, plain, ordered);
  return writer.finish();
}

function addLocks(
  writer: SortedBatchWriter,
  writes: readonly LockedWrite[],
  plain: Uint8Array,
  ordered: Uint8Array,
): void {
  for (let i = 0; i < writes.length; i++) {
    const { op, key, value, order } = writes[i]!;
    const kind = lockKindOf(op);
    const head = withKind(order === undefined ? plain : withStatementOrder(ordered, order), kind);
    writer.add(key, head, kind === 'put' ? (value ?? NO_VALUE) : NO_VALUE);
  }
}

function bytesOf(writes: readonly KeyedValue[]): number {
  let bytes = 0;
  for (let i = 0; i < writes.length; i++) bytes += writes[i]!.key.length + (writes[i]!.value ?? NO_VALUE).length;
  return bytes;
}
