/** Encodes weight tables as runs of code points, in the format that make-tables.mjs describes. */

export function varint(value) {
  const bytes = [];
  let rest = value;
  while (rest >= 128) {
    bytes.push((rest % 128) | 128);
    rest = Math.floor(rest / 128);
  }
  bytes.push(rest);
  return bytes;
}
export const zigzag = (value) => (value < 0 ? -2 * value - 1 : 2 * value);

export function units(hex) {
  return (hex.match(/.{4}/g) ?? []).map((unit) => Number.parseInt(unit, 16));
}

/** Splits the weights of a multi-level collation at its zero separators. */
export function level(weights, wanted) {
  const levels = [[]];
  for (const weight of weights) {
    if (weight === 0 && levels.length < 4) levels.push([]);
    else levels.at(-1).push(weight);
  }
  return levels[wanted] ?? [];
}

const same = (a, b) => a.length === b?.length && a.every((weight, i) => weight === b[i]);

/** Returns whether `next` equals `first` with `count * step` added to its last weight. */
function continues(first, next, count, step) {
  if (first.length !== next.length) return false;
  if (first.length === 0) return step === 0;
  const last = first.length - 1;
  return next.every((weight, i) => weight === first[i] + (i === last ? count * step : 0));
}

/** Omits code points whose weights are those that `computed` returns. */
export function encodeRuns(table, computed) {
  const explicit = [...table]
    .filter(([codePoint, weights]) => !same(weights, computed(codePoint)))
    .sort((a, b) => a[0] - b[0]);
  const bytes = [];
  let end = 0;
  let previousFirst = 0;
  for (let at = 0; at < explicit.length;) {
    const [start, weights] = explicit[at];
    const follower = explicit[at + 1];
    let step = 0;
    if (follower?.[0] === start + 1 && follower[1].length === weights.length && weights.length > 0) {
      step = follower[1].at(-1) - weights.at(-1);
      if (!continues(weights, follower[1], 1, step)) step = 0;
    }
    let count = 1;
    while (explicit[at + count]?.[0] === start + count && continues(weights, explicit[at + count][1], count, step))
      count++;
    if (count === 1) step = 0;
    bytes.push(...varint(start - end), ...varint(count), ...varint(weights.length), ...varint(zigzag(step)));
    for (const [i, weight] of weights.entries())
      bytes.push(...varint(i === 0 ? zigzag(weight - previousFirst) : weight));
    previousFirst = weights[0] ?? previousFirst;
    end = start + count;
    at += count;
  }
  return Buffer.from(bytes).toString('base64');
}
