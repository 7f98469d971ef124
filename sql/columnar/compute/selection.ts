/**
 * Loops that build selection vectors over a 32-bit column. They are branch-free, so their speed does not depend on the
 * distribution of matching rows. Each writes the matching positions to `chosen`, which may be the input `selection`, and
 * returns their count.
 */

/** Selects from the positions `from` to `to` − 1. */
export function selectRowsInRange(
  values: Int32Array,
  from: number,
  to: number,
  least: number,
  greatest: number,
  chosen: Int32Array,
): number {
  let count = 0;
  let at = from;
  // The loop is unrolled, because an iteration's overhead is as large as testing one value.
  for (; at + 4 <= to; at += 4) {
    const a = values[at]!;
    const b = values[at + 1]!;
    const c = values[at + 2]!;
    const d = values[at + 3]!;
    chosen[count] = at;
    count = (count + (+(a >= least) & +(a <= greatest))) | 0;
    chosen[count] = at + 1;
    count = (count + (+(b >= least) & +(b <= greatest))) | 0;
    chosen[count] = at + 2;
    count = (count + (+(c >= least) & +(c <= greatest))) | 0;
    chosen[count] = at + 3;
    count = (count + (+(d >= least) & +(d <= greatest))) | 0;
  }
  for (; at < to; at++) if (values[at]! >= least && values[at]! <= greatest) chosen[count++] = at;
  return count;
}

/** Selects from the positions in `selection`. */
export function refineSelectionByRange(
  values: Int32Array,
  selection: Int32Array,
  least: number,
  greatest: number,
  chosen: Int32Array,
): number {
  let count = 0;
  for (let i = 0; i < selection.length; i++) {
    const at = selection[i]!;
    const value = values[at]!;
    chosen[count] = at;
    count = (count + (+(value >= least) & +(value <= greatest))) | 0;
  }
  return count;
}

/** `flags` holds 1 or 0 for every possible value, starting at `first`. */
export function selectRowsByLookup(
  values: Int32Array,
  from: number,
  to: number,
  first: number,
  flags: Uint8Array,
  chosen: Int32Array,
): number {
  let count = 0;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    chosen[count] = at;
    count = (count + flags[(values[at]! - first) | 0]!) | 0;
    chosen[count] = at + 1;
    count = (count + flags[(values[at + 1]! - first) | 0]!) | 0;
    chosen[count] = at + 2;
    count = (count + flags[(values[at + 2]! - first) | 0]!) | 0;
    chosen[count] = at + 3;
    count = (count + flags[(values[at + 3]! - first) | 0]!) | 0;
  }
  for (; at < to; at++) if (flags[values[at]! - first] === 1) chosen[count++] = at;
  return count;
}

export function refineSelectionByLookup(
  values: Int32Array,
  selection: Int32Array,
  first: number,
  flags: Uint8Array,
  chosen: Int32Array,
): number {
  let count = 0;
  for (let i = 0; i < selection.length; i++) {
    const at = selection[i]!;
    chosen[count] = at;
    count = (count + flags[(values[at]! - first) | 0]!) | 0;
  }
  return count;
}
