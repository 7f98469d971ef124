/** Converts between keys and the hexadecimal text that stands for them in JSON records and messages. */

import type { Key } from '../ids.ts';
import { keyFromBytes, keyToBytes } from './key.ts';

/** Returns the empty string for the open end of a range. */
export function keyToHex(key: Key | undefined): string {
  return key === undefined ? '' : keyToBytes(key).toString('hex');
}

export function keyFromHex(hex: string): Key {
  return keyFromBytes(Buffer.from(hex, 'hex'));
}
