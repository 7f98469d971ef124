/** Unsigned varints (LEB128) from 0 to 2^53 − 1, as Protocol Buffers, LevelDB and Snappy write them. */

const MAX_BYTES = 8;

export function uvarintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  let length = 3;
  for (let rest = Math.floor(value / 0x20_0000); rest > 0; rest = Math.floor(rest / 0x80)) length++;
  return length;
}

/** Returns the offset after the number. The caller has made sure that it fits. */
export function writeUvarint(bytes: Uint8Array, at: number, value: number): number {
  let offset = at;
  let rest = value;
  while (rest >= 0x80) {
    bytes[offset++] = (rest & 0x7f) | 0x80;
    rest = rest < 0x8000_0000 ? rest >>> 7 : Math.floor(rest / 0x80);
  }
  bytes[offset++] = rest;
  return offset;
}

/** The number ends at `at + uvarintLength(value)`. Throws RangeError if it is cut off, too long or not in its shortest form. */
export function readUvarint(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 0, scale = 1; i < MAX_BYTES && at + i < bytes.length; i++, scale *= 0x80) {
    const byte = bytes[at + i]!;
    if (byte === 0 && i > 0) break;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
  throw new RangeError(`invalid varint at offset ${at}`);
}

/** Returns `length` plus the size of its varint prefix. */
export function lengthPrefixedSize(length: number): number {
  return uvarintLength(length) + length;
}
