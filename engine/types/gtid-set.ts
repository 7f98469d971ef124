/**
 * Immutable GTID sets, stored as intervals of transaction numbers for each source UUID. The text form is MySQL's
 * (`3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:9`), and the binary form is that of PREVIOUS_GTIDS and
 * COM_BINLOG_DUMP_GTID.
 */

import { ByteReader, ByteWriter } from '../../base/index.ts';

/** An inclusive interval of transaction numbers. */
type Run = readonly [bigint, bigint];

const SOURCE = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const NUMBERS = /^(\d{1,19})(?:-(\d{1,19}))?$/;
const SOURCE_BYTES = 16;
const MAX_NUMBER = 2n ** 63n - 1n;

export class GtidSet {
  /**
   * Keyed by the text of the source UUID, which sorts like its bytes. Intervals are ascending, and neither overlap nor
   * touch.
   */
  readonly #runs: ReadonlyMap<string, readonly Run[]>;

  private constructor(runs: ReadonlyMap<string, readonly Run[]>) {
    this.#runs = runs;
  }

  static readonly empty = new GtidSet(new Map());

  static of(source: string, first: bigint, last: bigint): GtidSet {
    return first > last ? GtidSet.empty : new GtidSet(new Map([[source.toLowerCase(), [[first, last]]]]));
  }

  /** Returns undefined if the text is malformed. */
  static parse(text: string): GtidSet | undefined {
    const found = new Map<string, Run[]>();
    for (const part of text.toLowerCase().replace(/\s+/g, '').split(',')) {
      if (part === '') continue;
      const [source = '', ...texts] = part.split(':');
      const runs = texts.map(parseRun);
      if (!SOURCE.test(source) || texts.length === 0 || runs.includes(undefined)) return undefined;
      found.set(source, [...(found.get(source) ?? []), ...(runs as Run[])]);
    }
    return GtidSet.#from(found);
  }

  /** Throws AssertionError if the input is truncated. */
  static fromBytes(bytes: Uint8Array): GtidSet {
    const reader = new ByteReader(bytes);
    const found = new Map<string, Run[]>();
    for (let sources = reader.u64le(); sources > 0n; sources--) {
      const source = sourceText(reader.bytes(SOURCE_BYTES));
      const runs: Run[] = found.get(source) ?? [];
      for (let count = reader.u64le(); count > 0n; count--) {
        const first = reader.u64le();
        runs.push([first, reader.u64le() - 1n]);
      }
      found.set(source, runs);
    }
    return GtidSet.#from(found);
  }

  static #from(found: ReadonlyMap<string, readonly Run[]>): GtidSet {
    const merged = [...found].map(([source, runs]) => [source, merge(runs)] as const);
    const filled = merged.filter(([, runs]) => runs.length > 0);
    return new GtidSet(new Map(filled.sort(([left], [right]) => (left < right ? -1 : 1))));
  }

  get isEmpty(): boolean {
    return this.#runs.size === 0;
  }

  has(source: string, number: bigint): boolean {
    return this.#runs.get(source)?.some(([first, last]) => first <= number && number <= last) === true;
  }

  /** Returns the largest transaction number of `source`, or 0 if there is none. */
  last(source: string): bigint {
    return this.#runs.get(source)?.at(-1)?.[1] ?? 0n;
  }

  union(other: GtidSet): GtidSet {
    const all = new Map(this.#runs);
    for (const [source, runs] of other.#runs) all.set(source, [...(all.get(source) ?? []), ...runs]);
    return GtidSet.#from(all);
  }

  minus(other: GtidSet): GtidSet {
    const left = new Map<string, readonly Run[]>();
    for (const [source, runs] of this.#runs) left.set(source, (other.#runs.get(source) ?? []).reduce(without, runs));
    return GtidSet.#from(left);
  }

  contains(other: GtidSet): boolean {
    return other.minus(this).isEmpty;
  }

  toString(): string {
    const print = ([first, last]: Run): string => (first === last ? `${first}` : `${first}-${last}`);
    return [...this.#runs].map(([source, runs]) => [source, ...runs.map(print)].join(':')).join(',\n');
  }

  toBytes(): Buffer {
    const writer = new ByteWriter();
    writer.u64le(BigInt(this.#runs.size));
    for (const [source, runs] of this.#runs) {
      writer.bytes(sourceBytes(source)).u64le(BigInt(runs.length));
      for (const [first, last] of runs) writer.u64le(first).u64le(last + 1n);
    }
    return writer.toBytes();
  }
}

export function sourceBytes(source: string): Buffer {
  return Buffer.from(source.replaceAll('-', ''), 'hex');
}

export function sourceText(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes).toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

function parseRun(text: string): Run | undefined {
  const match = NUMBERS.exec(text);
  if (match === null) return undefined;
  const [first, last] = [BigInt(match[1] ?? ''), BigInt(match[2] ?? match[1] ?? '')];
  return first === 0n || last > MAX_NUMBER ? undefined : [first, last];
}

function merge(runs: readonly Run[]): readonly Run[] {
  const merged: Run[] = [];
  for (const [first, last] of runs.toSorted((left, right) => (left[0] < right[0] ? -1 : 1))) {
    const before = merged.at(-1);
    if (last < first) continue;
    if (before === undefined || first > before[1] + 1n) merged.push([first, last]);
    else if (last > before[1]) merged[merged.length - 1] = [before[0], last];
  }
  return merged;
}

function without(runs: readonly Run[], [first, last]: Run): readonly Run[] {
  return runs.flatMap((run): Run[] => {
    if (last < run[0] || first > run[1]) return [run];
    const rest: Run[] = [];
    if (run[0] < first) rest.push([run[0], first - 1n]);
    if (run[1] > last) rest.push([last + 1n, run[1]]);
    return rest;
  });
}
