/** Compares byte arrays lexicographically. A loop is faster than `Buffer.compare` up to about 32 bytes. */
export function compareBytes(left: Uint8Array, right: Uint8Array): number {
  const shorter = Math.min(left.length, right.length);
  if (shorter > 32) return Buffer.compare(left, right);
  for (let i = 0; i < shorter; i++) {
    const difference = left[i]! - right[i]!;
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}
