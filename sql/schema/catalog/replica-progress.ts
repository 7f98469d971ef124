/**
 * The KV record with a replication channel's position. Every replicated change writes it in its own transaction, so a
 * change is applied exactly once.
 */

import { type Key, keyOf } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import type { AppliedPosition, ReplicaProgress, ReplicatedStep } from '../../statement/replica-progress.ts';

export function progressKey(channel: string): Key {
  return keyOf(`mshoal:replica:progress:${channel}`);
}

export function readProgress(reader: Reader, channel: string): Promise<ReplicaProgress | undefined> {
  return readRecord(reader, progressKey(channel));
}

export function putProgress(transaction: Transaction, channel: string, progress: ReplicaProgress): void {
  transaction.put(progressKey(channel), encodeRecord(progress));
}

/** Returns the record that `transaction` writes in order to move a channel to `position`. */
export function progressAt(position: AppliedPosition, epoch: string, { startTs }: Transaction): ReplicaProgress {
  return { ...position, epoch, version: String(startTs) };
}

/**
 * Makes an optimistic transaction depend on the applier still owning its channel. Throws error 1317 if the channel was
 * stopped or taken over.
 */
export async function beginReplicatedStep(transaction: Transaction, { channel, epoch }: ReplicatedStep): Promise<void> {
  const stored = await readProgress(transaction, channel);
  if (stored?.epoch !== epoch) throw sqlErrors.queryInterrupted();
  putProgress(transaction, channel, stored);
}

/**
 * Moves the position past a statement, unless it has been moved since the statement began. The epoch may have changed,
 * because another gateway can finish a DDL job.
 */
export async function finishReplicatedStep(
  transaction: Transaction,
  { channel, version, after }: ReplicatedStep,
): Promise<void> {
  const stored = await readProgress(transaction, channel);
  if (stored?.version === version) putProgress(transaction, channel, progressAt(after, stored.epoch, transaction));
}
