/** Locates the results of LEFT, RIGHT, SUBSTRING and SUBSTRING_INDEX in the UTF-8 bytes of a string, without decoding it. */

import type { CallExpression, Expression } from '../../../../engine/index.ts';
import { ByteStringInterner } from '../memo/byte-keys.ts';
import type { TermContext } from '../terms/term-code.ts';
import type { TextPool } from './text-pool.ts';

interface ByteRange {
  start: number;
  end: number;
}

/** Narrows the range of a function's argument to that of its result. */
export type SubstringStep = (bytes: Uint8Array, range: ByteRange) => void;

export interface Substring {
  readonly source: Expression;
  /** The functions that are applied to the source, innermost first. */
  readonly steps: readonly SubstringStep[];
}

/** Splits off the outer calls that take a part of their string, and whose other arguments are constant. */
export function substringOf(context: TermContext, expression: Expression): Substring {
  const whole = { source: expression, steps: [] };
  if (expression.kind !== 'call' || expression.args[0]?.type.class !== 'string') return whole;
  const step = substringStepOf(context, expression);
  if (step === undefined) return whole;
  const { source, steps } = substringOf(context, expression.args[0]);
  return { source, steps: [...steps, step] };
}

/** Returns a function whose results are equal only for strings that have the same substring. */
export function substringKeys(texts: TextPool, steps: readonly SubstringStep[]): (id: number) => number {
  const [keys, range] = [new ByteStringInterner(), { start: 0, end: 0 }];
  return (id) => {
    const { bytes, ends, first } = texts.chunkOf(id);
    range.start = ends[id - first]!;
    range.end = ends[id - first + 1]!;
    for (const step of steps) step(bytes, range);
    return keys.keyOf(bytes, range.start, range.end);
  };
}

/** Returns undefined unless the call takes a part of its string, and its other arguments are constant. */
export function substringStepOf(context: TermContext, { name, args }: CallExpression): SubstringStep | undefined {
  const constants = args.slice(1, 3).map((arg) => context.tryFoldConstant(arg));
  const [first, second] = constants.length === 1 ? [constants[0], Number.POSITIVE_INFINITY] : constants;
  if (typeof second !== 'number') return undefined;
  if (name === 'substring_index' && typeof first === 'string') return substringIndexStep(Buffer.from(first), second);
  if (typeof first !== 'number') return undefined;
  if (name === 'left') return characterRangeStep(1, first);
  if (['substring', 'substr', 'mid'].includes(name)) return characterRangeStep(first, second);
  if (name !== 'right') return undefined;
  return (bytes, range) => {
    range.start = Math.max(range.start, startOfLastCharacters(bytes, range, first));
  };
}

function isUtf8Continuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

/** Returns where the first `count` characters end. */
function endOfFirstCharacters(bytes: Uint8Array, { start, end }: ByteRange, count: number): number {
  if (count >= end - start) return end;
  let at = start;
  for (let seen = 0; at < end; at++) if (!isUtf8Continuation(bytes[at]!) && seen++ >= count) break;
  return at;
}

/** Returns where the last `count` characters start, or −1 if there are fewer. */
function startOfLastCharacters(bytes: Uint8Array, { start, end }: ByteRange, count: number): number {
  let at = end;
  for (let seen = 0; seen < count;) {
    if (--at < start) return -1;
    if (!isUtf8Continuation(bytes[at]!)) seen++;
  }
  return at;
}

function characterRangeStep(position: number, count: number): SubstringStep {
  return (bytes, range) => narrowToCharacters(bytes, range, position, count);
}

/** Applies SUBSTRING. */
export function narrowToCharacters(bytes: Uint8Array, range: ByteRange, position: number, count: number): void {
  const start =
    position > 0 ? endOfFirstCharacters(bytes, range, position - 1) : startOfLastCharacters(bytes, range, -position);
  range.start = start < 0 ? range.end : start;
  range.end = endOfFirstCharacters(bytes, range, count);
}

function substringIndexStep(delimiter: Uint8Array, count: number): SubstringStep | undefined {
  const { length } = delimiter;
  // A search from the right finds other occurrences than the row engine if they can overlap.
  if (length === 0 || count === 0 || (count < 0 && delimiter.includes(delimiter[0]!, 1))) return undefined;
  const direction = Math.sign(count);
  return (bytes, range) => {
    const last = range.end - length;
    let remaining = Math.abs(count);
    for (let at = count > 0 ? range.start : last; at >= range.start && at <= last; at += direction) {
      let same = 0;
      while (same < length && bytes[at + same] === delimiter[same]) same++;
      if (same < length) continue;
      if (--remaining === 0) {
        if (count > 0) range.end = at;
        else range.start = at + length;
        return;
      }
      at += direction * (length - 1);
    }
  };
}
