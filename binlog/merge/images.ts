/**
 * Reconstructs the intermediate states of rows that a transaction changed more than once, so that each change gets its
 * own before and after image in the binlog.
 *
 * The store keeps only the value that a key has at the end of the transaction. The transaction therefore saves the
 * intermediate values in separate metadata records ('image' notes). This file combines them with the values before and
 * after the transaction.
 */

import type { Key } from '../../base/index.ts';
import { type BinlogNote, decodeBinlogNote } from '../../sql/index.ts';
import type { TransactionItem } from './committed-transaction.ts';
import type { GatheredChange } from './gathered-change.ts';

/** The value of a key, which is undefined if the key does not exist. */
interface State {
  readonly value: Uint8Array | undefined;
}

/** A decoded key change or note. An image note represents an intermediate change of its key. */
export interface DecodedChange {
  readonly change: GatheredChange;
  /** Undefined for a key change. */
  readonly note: BinlogNote | undefined;
  /** The changed key. For a note that is not an image, this is the note's own key. */
  readonly subject: Key;
}

export function decodeChange(change: GatheredChange): DecodedChange {
  const { key, value } = change;
  // A note without a value is the deletion of a note that the binlog has consumed.
  const note = change.isNote && value !== undefined ? decodeBinlogNote(key, value) : undefined;
  return { change, note, subject: note?.kind === 'image' ? note.key : key };
}

/** Returns the items of a transaction, given all of its changes in order. */
export function expandChanges(changes: readonly GatheredChange[], hasImages: boolean): TransactionItem[] {
  const readings = changes.map(decodeChange);
  const first = hasImages ? statesBefore(readings) : undefined;
  const items: TransactionItem[] = [];
  for (const reading of readings) {
    const item = itemOf(reading, first);
    if (item !== undefined) items.push(item);
  }
  return items;
}

/**
 * Returns whether an image precedes all changes. It then holds the original value of a key that the transaction leaves
 * unchanged.
 */
export function isOriginal({ order }: GatheredChange): boolean {
  return order === 0;
}

/** Returns the values before the transaction of the keys that it changed several times. */
function statesBefore(readings: readonly DecodedChange[]): Map<Key, State> {
  const states = new Map<Key, State>();
  for (const { note } of readings) if (note?.kind === 'image') states.set(note.key, { value: undefined });
  for (const { change, subject } of readings)
    if (!change.isNote && states.has(subject)) states.set(subject, { value: change.oldValue });
  return states;
}

/**
 * Converts a change to an item, or returns undefined if it has no effect. `states` holds the current value of each key
 * and is updated.
 */
export function itemOf(
  { change, note, subject }: DecodedChange,
  states: Map<Key, State> | undefined,
): TransactionItem | undefined {
  const { order, isNote, oldValue } = change;
  if (note !== undefined && note.kind !== 'image') return { kind: 'note', order, note };
  if (isNote && note === undefined) return undefined;
  if (note !== undefined && isOriginal(change)) {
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
