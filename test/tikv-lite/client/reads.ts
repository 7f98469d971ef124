/** Each way to read the keys `a` and `z`. */

import { keyOf, type ValueOrPromise } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/client/storage.ts';

export const A = keyOf('a');
const Z = keyOf('z');

export const READS: Readonly<Record<string, (reader: Reader) => ValueOrPromise<unknown>>> = {
  get: (reader) => reader.get(A),
  'batch get': (reader) => reader.batchGet([A, Z]),
  scan: (reader) => reader.scan({ start: A }, {}).next(10),
  'scan from the end': (reader) => reader.scan({ start: A }, { reverse: true }).next(10),
};
