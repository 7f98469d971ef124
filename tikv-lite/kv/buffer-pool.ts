/**
 * Memory that scans hand on to each other. V8 marks its whole heap whenever 64 MB outside of it were allocated: a scan that took
 * new memory for all that it reads would make it do so several times a second, on the cores that everybody else needs.
 */

const STEP_BYTES = 32 << 10;
const MAX_SPARE = 24;
const MAX_SPARE_BYTES = 1 << 20;

const spare: ArrayBuffer[] = [];

/** At least so many bytes, with whatever they hold. */
export function takeMemory(bytes: number): ArrayBuffer {
  const at = spare.findLastIndex(({ byteLength }) => byteLength >= bytes && byteLength <= 1.25 * bytes + STEP_BYTES);
  if (at >= 0) return spare.splice(at, 1)[0]!;
  return Buffer.allocUnsafeSlow(Math.ceil(bytes / STEP_BYTES) * STEP_BYTES).buffer;
}

/** Of `takeMemory`; nobody looks at it any more. */
export function giveBackMemory(memory: ArrayBuffer): void {
  if (memory.byteLength > MAX_SPARE_BYTES) return;
  spare.push(memory);
  if (spare.length > MAX_SPARE) spare.shift();
}

export function forgetSpareMemory(): void {
  spare.length = 0;
}
