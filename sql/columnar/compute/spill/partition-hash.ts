/** Assigns rows to partitions by a hash of their keys. Keys that compare as equal get the same hash. */

import { type FieldType, groupKeyOf } from '../../../../engine/index.ts';
import type { Form } from '../form.ts';
import { hashDoubleBits } from '../key-hash.ts';
import type { NumberColumn } from '../number-rows.ts';
import { TextHasher, textOrderOf } from '../text/text-order.ts';
import { TextCursor } from '../text/text-pool.ts';
import { WidePool } from '../wide/wide-pool.ts';

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0xcc9e2d51);
  return product ^ (product >>> 15);
}

/** Returns the hash function for the numbers of one key column. */
export function hasherOf(form: Form, type: FieldType): (number: number) => number {
  // NaN has several bit patterns.
  if (form.kind !== 'id') return (number) => (Number.isNaN(number) ? 0 : mix(0, hashDoubleBits(number)));
  const { values } = form;
  if (values instanceof WidePool) return (id) => mix(mix(0, values.limb(id, 0)), values.limb(id, 1));
  if (type.class === 'string' || type.class === 'bytes') {
    const [cursor, hasher] = [new TextCursor(values), new TextHasher(textOrderOf(type))];
    return (id) => (id < 0 ? 0 : hasher.hash(cursor.seek(id), cursor.entry));
  }
  const keyOf = groupKeyOf(type);
  return (id) => {
    const key = id < 0 ? '' : String(keyOf(values.at(id)));
    let hash = 0;
    for (let at = 0; at < key.length; at++) hash = mix(hash, key.charCodeAt(at));
    return hash;
  };
}

/** Returns the rows of each of 2^`bits` partitions, in ascending order. The first columns are the keys. */
export function partitionsOf(
  columns: readonly NumberColumn[],
  count: number,
  hashers: readonly ((number: number) => number)[],
  bits: number,
): readonly Int32Array[] {
  const numbers = new Int32Array(count);
  for (const [k, hashOf] of hashers.entries()) {
    const keys = columns[k]!;
    for (let row = 0; row < count; row++) numbers[row] = mix(Math.imul(numbers[row]!, 31), hashOf(keys[row]!));
  }
  const sizes = new Int32Array(1 << bits);
  for (let row = 0; row < count; row++) {
    numbers[row] = Math.imul(numbers[row]!, 0x1b873593) >>> (32 - bits);
    sizes[numbers[row]!]!++;
  }
  const partitions = Array.from(sizes, (size) => new Int32Array(size));
  for (let row = count - 1; row >= 0; row--) partitions[numbers[row]!]![--sizes[numbers[row]!]!] = row;
  return partitions;
}
