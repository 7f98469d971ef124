/**
 * Commits the binlog notes of a transaction beside its rows. In format 1, notes are pairs under one prefix, so the leader of
 * that one region takes part in every commit that has a note, such as every one that changes a row twice.
 *
 * Format 2 is the deletion of a key that never exists, between the indexes and the rows of a table that the transaction
 * writes. No scan or range lock covers that place. Only the change feed shows the key, and garbage collection removes it.
 *
 *   key: table prefix, `_n`, length of the name(2), name (the key of format 1 without its prefix), value
 */

import { compareStrings, type Key, type KvPair, keyFromBytes, keyToBytes } from '../../../base/index.ts';
import { HANDLE_START, isRecordKey } from '../../../engine/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';

export const BINLOG_NOTE_FORMAT = 2;
export const BINLOG_NOTE_PREFIX = 'mshoal:binlog:notes:';
const INFIX = '_n';
const INFIX_START = HANDLE_START - INFIX.length;
const NAME_START = HANDLE_START + 2;
/** Larger notes keep format 1, because keys are costly and an async commit lists them. */
const MAX_NOTE_BYTES = 2048;

/** Converts the notes among sorted mutations to format 2, unless the transaction writes other metadata anyway. */
export function withNotesBesideRows(mutations: readonly Mutation[]): readonly Mutation[] {
  const count = mutations.findIndex(({ key, op }) => op !== 'put' || !key.startsWith(BINLOG_NOTE_PREFIX));
  if (count <= 0 || !mutations[count]!.key.startsWith('t')) return mutations;
  const others = mutations.slice(count);
  const row = others.find(({ key, order }) => order !== undefined && isRecordKey(key));
  if (row === undefined) return mutations;
  let bytes = 0;
  for (const { key, value } of mutations.slice(0, count)) {
    bytes += key.length + value!.length;
    if (bytes > MAX_NOTE_BYTES) return mutations;
    const name = key.slice(BINLOG_NOTE_PREFIX.length);
    const head = row.key.slice(0, INFIX_START) + INFIX + String.fromCharCode(name.length >> 8, name.length & 0xff);
    const moved = (head + name + keyFromBytes(value!)) as Key;
    others.push({ op: 'delete', key: moved, value: undefined, order: undefined, action: 'skip-check' });
  }
  return others.sort((a, b) => compareStrings(a.key, b.key));
}

/** Returns the pair of format 1 that a key stands for, or undefined if it is no note of format 2. */
export function noteOfTableKey(key: Key): KvPair | undefined {
  if (!key.startsWith(INFIX, INFIX_START) || !key.startsWith('t')) return undefined;
  const nameEnd = NAME_START + (key.charCodeAt(HANDLE_START) << 8) + key.charCodeAt(HANDLE_START + 1);
  return {
    key: (BINLOG_NOTE_PREFIX + key.slice(NAME_START, nameEnd)) as Key,
    value: keyToBytes(key.slice(nameEnd) as Key),
  };
}
