/**
 * Snappy's format: a length, then runs of literal bytes and copies of what stands so far back.
 *
 * https://github.com/google/snappy/blob/main/format_description.txt
 */

/** How far behind its end `uncompress` may write. */
export const UNCOMPRESS_SLACK = 8;
/** More than Snappy makes of a byte. */
const MAX_INFLATION = 64;
/** Longer runs are worth a native call. */
const LONG_RUN = 256;

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Eight bytes a step, in two words: up to seven behind the end are read and written, too. */
export function copyWords(source: DataView, from: number, target: DataView, to: number, length: number): void {
  for (let i = 0; i < length; i += 8) {
    target.setInt32(to + i, source.getInt32(from + i, true), true);
    target.setInt32(to + i + 4, source.getInt32(from + i + 4, true), true);
  }
}

/** What `source` from `start` to `end` takes when it is uncompressed. Throws RangeError when that cannot be. */
export function uncompressedLength(source: Uint8Array, start: number, end: number): number {
  let length = 0;
  for (let at = start, scale = 1; at < end; scale *= 128) {
    const byte = source[at++]!;
    length += (byte & 127) * scale;
    if (byte > 127) continue;
    if (length > MAX_INFLATION * (end - start)) break;
    return length;
  }
  throw new RangeError('a length that cannot be');
}

/**
 * Writes `source` from `start` to `end` into `target` at `at`. The target has room for the length and
 * UNCOMPRESS_SLACK more. Throws RangeError when the source is damaged.
 */
export function uncompress(
  source: Uint8Array,
  sourceView: DataView,
  start: number,
  end: number,
  target: Uint8Array,
  targetView: DataView,
  at: number,
): void {
  const last = at + uncompressedLength(source, start, end);
  let from = start;
  while (source[from++]! > 127);
  let filled = at;
  while (from < end) {
    const tag = source[from++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let length = tag >>> 2;
      if (length >= 60) {
        const bytes = length - 59;
        length = 0;
        for (let i = 0; i < bytes; i++) length += source[from++]! * 256 ** i;
      }
      length++;
      if (from + length > end || filled + length > last) throw new RangeError('a run beyond the end');
      if (length > LONG_RUN || from + length + UNCOMPRESS_SLACK > source.length) {
        target.set(source.subarray(from, from + length), filled);
      } else copyWords(sourceView, from, targetView, filled, length);
      from += length;
      filled += length;
      continue;
    }
    let length = 1 + (tag >>> 2);
    let back: number;
    if (kind === 1) {
      length = 4 + ((tag >>> 2) & 7);
      back = ((tag >>> 5) << 8) | source[from++]!;
    } else {
      back = source[from]! | (source[from + 1]! << 8);
      from += 2;
      if (kind === 3) {
        back += source[from]! * 0x1_0000 + source[from + 1]! * 0x100_0000;
        from += 2;
      }
    }
    const copied = filled - back;
    if (back === 0 || copied < at || filled + length > last) throw new RangeError('a copy of nothing');
    if (back >= 4) copyWords(targetView, copied, targetView, filled, length);
    else for (let i = 0; i < length; i++) target[filled + i] = target[copied + i]!;
    filled += length;
  }
  if (filled !== last) throw new RangeError('another length than it says');
}
