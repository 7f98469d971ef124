/** Estimates the memory of the values that a column stores as objects. */

import { type Datum, datumBytes, isJsonArray, isJsonObject, Json, type JsonNode } from '../../../engine/index.ts';

const NODE_BYTES = 40;

/** Unlike `datumBytes`, it counts a JSON document's contents, because no two rows of a block share them. */
export function storedBytes(value: Datum): number {
  if (!(value instanceof Json)) return datumBytes(value);
  let bytes = 0;
  for (const waiting: JsonNode[] = [value.root]; waiting.length > 0; bytes += NODE_BYTES) {
    const node = waiting.pop()!;
    if (typeof node === 'string') bytes += node.length;
    else if (typeof node !== 'object' || node === null) continue;
    else if (isJsonArray(node)) for (const element of node) waiting.push(element);
    else if (isJsonObject(node)) for (const member of node) waiting.push(...member);
    else if ('bytes' in node) bytes += node.bytes.length;
  }
  return bytes;
}
