/**
 * Reconstructs the intermediate states of rows that a transaction changed more than once, so that each change gets its
 * own before and after image in the binlog.
 *
 * The store keeps only the value that a key has at the end of the transaction. The transaction therefore saves the
 * intermediate values in separate metadata records ('image' notes). This file combines them with the values before and
 * after the transaction.
 */

import type { Key } from '../../base/index.ts';
import { type BinlogMetadataRecord, decodeBinlogMetadata } from '../../sql/index.ts';
import type { TransactionItem } from './committed-transaction.ts';
import type { BufferedChange } from './gathered-change.ts';

/** The value of a key, which is undefined if the key does not exist. */
interface KeyState {
  readonly value: Uint8Array | undefined;
}

/** A decoded key change or note. An image note represents an intermediate change of its key. */
export interface DecodedChange {
  readonly change: BufferedChange;
  /** Undefined for a key change. */
  readonly note: BinlogMetadataRecord | undefined;
  /** The changed key. For a note that is not an image, this is the note's own key. */
  readonly subject: Key;
}

export function decodeChange(change: BufferedChange): DecodedChange {
  const { key, value } = change;
  // A note without a value is the deletion of a note that the binlog has consumed.
  const note = change.isNote && value !== undefined ? decodeBinlogMetadata(key, value) : undefined;
  return { change, note, subject: note?.kind === 'image' ? note.key : key };
}

/** Returns the items of a transaction, given all of its changes in order. */
export function expandChanges(changes: readonly BufferedChange[], hasImages: boolean): TransactionItem[] {
  const readings = changes.map(decodeChange);
  const first = hasImages ? initialKeyStates(readings) : undefined;
  const items: TransactionItem[] = [];
  for (const reading of readings) {
    const item = toTransactionItem(reading, first);
    if (item !== undefined) items.push(item);
  }
  return items;
}

/**
 * Returns whether an image precedes all changes. It then holds the original value of a key that the transaction leaves
 * unchanged.
 */
export function isPreTransactionImage({ order }: BufferedChange): boolean {
  return order === 0;
}

/** Returns the values before the transaction of the keys that it changed several times. */
function initialKeyStates(readings: readonly DecodedChange[]): Map<Key, KeyState> {
  const states = new Map<Key, KeyState>();
  for (const { note } of readings) if (note?.kind === 'image') states.set(note.key, { value: undefined });
  for (const { change, subject } of readings)
    if (!change.isNote && states.has(subject)) states.set(subject, { value: change.oldValue });
  return states;
}

/**
 * Converts a change to an item, or returns undefined if it has no effect. `states` holds the current value of each key
 * and is updated.
 */
export function toTransactionItem(
  { change, note, subject }: DecodedChange,
  states: Map<Key, KeyState> | undefined,
): TransactionItem | undefined {
  const { order, isNote, oldValue } = change;
  if (note !== undefined && note.kind !== 'image') return { kind: 'note', order, note };
  if (isNote && note === undefined) return undefined;
  if (note !== undefined && isPreTransactionImage(change)) {
    states?.set(subject, { value: note.value });
    return undefined;
  }
  const state = states?.get(subject);
  const before = state === undefined ? oldValue : state.value;
  const after = note?.kind === 'image' ? note.value : change.value;
  if (state !== undefined) states?.set(subject, { value: after });
  if (before === undefined && after === undefined) return undefined;
  return { kind: 'key', order, key: subject, before, after };
}
