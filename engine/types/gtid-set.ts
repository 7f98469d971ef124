/**
 * Immutable GTID sets, stored as intervals of transaction numbers for each source UUID. The text form is MySQL's
 * (`3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:9`), and the binary form is that of PREVIOUS_GTIDS and
 * COM_BINLOG_DUMP_GTID.
 *
 * Since MySQL 8.4, a UUID may have tags, each with its own transaction numbers. A source is then written `uuid:tag`.
 */

import { appendTo, assert, ByteReader, ByteWriter } from '../../base/index.ts';

/** An inclusive interval of transaction numbers. */
type Interval = readonly [bigint, bigint];

const UUID_PATTERN = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const INTERVAL_PATTERN = /^(\d{1,19})(?:-(\d{1,19}))?$/;
const TAG_PATTERN = /^[a-z_][a-z0-9_]{0,31}$/;
/** In the binary form of a set with tags, the first and the last byte of the number of sources are this marker. */
const TAGGED_ENCODING_MARKER = 1n;
const SOURCE_UUID_BYTES = 16;
const MAX_TRANSACTION_NUMBER = 2n ** 63n - 1n;

export interface Gtid {
  /** `uuid` or `uuid:tag`, in lower case. */
  readonly source: string;
  readonly number: bigint;
}

export class GtidSet {
  /**
   * Keyed by the text of the source, which sorts like its bytes. Intervals are ascending, and neither overlap nor
   * touch.
   */
  readonly #intervals: ReadonlyMap<string, readonly Interval[]>;

  private constructor(runs: ReadonlyMap<string, readonly Interval[]>) {
    this.#intervals = runs;
  }

  static readonly empty = new GtidSet(new Map());

  static of(source: string, first: bigint, last: bigint): GtidSet {
    return first > last ? GtidSet.empty : new GtidSet(new Map([[source.toLowerCase(), [[first, last]]]]));
  }

  /** Returns undefined if the text is malformed. */
  static parse(text: string): GtidSet | undefined {
    const found = new Map<string, Interval[]>();
    for (const part of text.toLowerCase().split(',')) {
      if (part.trim() === '') continue;
      const [first = '', ...items] = part.split(':').map((item) => item.trim());
      const uuid = first.replace(/\s+/g, '');
      if (!UUID_PATTERN.test(uuid) || items.length === 0) return undefined;
      let source = uuid;
      for (const item of items) {
        const run = parseInterval(item.replace(/\s+/g, ''));
        if (run !== undefined) appendTo(found, source, run);
        else if (TAG_PATTERN.test(item)) source = taggedSource(uuid, item);
        else return undefined;
      }
    }
    return GtidSet.#from(found);
  }

  /** Throws AssertionError if the input is truncated or has an invalid tag. */
  static fromBytes(bytes: Uint8Array): GtidSet {
    const reader = new ByteReader(bytes);
    const found = new Map<string, Interval[]>();
    const header = reader.u64le();
    const hasTags = header >> 56n === TAGGED_ENCODING_MARKER;
    for (let sources = hasTags ? BigInt.asUintN(48, header >> 8n) : header; sources > 0n; sources--) {
      const uuid = uuidFromBytes(reader.bytes(SOURCE_UUID_BYTES));
      const source = taggedSource(uuid, hasTags ? readGtidTag(reader) : '');
      for (let count = reader.u64le(); count > 0n; count--) {
        const first = reader.u64le();
        appendTo(found, source, [first, reader.u64le() - 1n]);
      }
    }
    return GtidSet.#from(found);
  }

  static #from(found: ReadonlyMap<string, readonly Interval[]>): GtidSet {
    const merged = [...found].map(([source, runs]) => [source, merge(runs)] as const);
    const filled = merged.filter(([, runs]) => runs.length > 0);
    return new GtidSet(new Map(filled.sort(([left], [right]) => (left < right ? -1 : 1))));
  }

  get isEmpty(): boolean {
    return this.#intervals.size === 0;
  }

  get hasTags(): boolean {
    return [...this.#intervals.keys()].some(isTaggedSource);
  }

  withoutTags(): GtidSet {
    return new GtidSet(new Map([...this.#intervals].filter(([source]) => !isTaggedSource(source))));
  }

  /** Returns the smallest transaction number of `source` that is not in the set. */
  firstUnused(source: string): bigint {
    const run = this.#intervals.get(source)?.[0];
    return run?.[0] === 1n ? run[1] + 1n : 1n;
  }

  has(source: string, number: bigint): boolean {
    return this.#intervals.get(source)?.some(([first, last]) => first <= number && number <= last) === true;
  }

  /** Returns the largest transaction number of `source`, or 0 if there is none. */
  lastTransactionNumber(source: string): bigint {
    return this.#intervals.get(source)?.at(-1)?.[1] ?? 0n;
  }

  union(other: GtidSet): GtidSet {
    const all = new Map(this.#intervals);
    for (const [source, runs] of other.#intervals) all.set(source, [...(all.get(source) ?? []), ...runs]);
    return GtidSet.#from(all);
  }

  minus(other: GtidSet): GtidSet {
    const left = new Map<string, readonly Interval[]>();
    for (const [source, runs] of this.#intervals) left.set(source, subtract(runs, other.#intervals.get(source) ?? []));
    return GtidSet.#from(left);
  }

  contains(other: GtidSet): boolean {
    return other.minus(this).isEmpty;
  }

  toString(): string {
    const print = ([first, last]: Interval): string => (first === last ? `${first}` : `${first}-${last}`);
    const byUuid = new Map<string, string>();
    for (const [source, runs] of this.#intervals) {
      const [uuid = '', ...tag] = source.split(':');
      byUuid.set(uuid, [byUuid.get(uuid) ?? uuid, ...tag, ...runs.map(print)].join(':'));
    }
    return [...byUuid.values()].join(',\n');
  }

  /** A set without tags has the form that MySQL 8.0 reads. */
  toBytes(): Buffer {
    const writer = new ByteWriter();
    const { hasTags } = this;
    const count = BigInt(this.#intervals.size);
    writer.u64le(hasTags ? (TAGGED_ENCODING_MARKER << 56n) | (count << 8n) | TAGGED_ENCODING_MARKER : count);
    for (const [source, runs] of this.#intervals) {
      const [uuid = '', tag = ''] = source.split(':');
      writer.bytes(uuidToBytes(uuid));
      if (hasTags) writer.bytes(gtidTagBytes(tag));
      writer.u64le(BigInt(runs.length));
      for (const [first, last] of runs) writer.u64le(first).u64le(last + 1n);
    }
    return writer.toBytes();
  }
}

/** Parses `uuid:number` or `uuid:tag:number`. Returns undefined for any other text. */
export function parseGtid(text: string): Gtid | undefined {
  const [uuid = '', ...tags] = text
    .toLowerCase()
    .split(':')
    .map((item) => item.trim());
  const digits = tags.pop() ?? '';
  const number = digits.includes('-') ? undefined : parseInterval(digits)?.[0];
  if (
    number === undefined ||
    !UUID_PATTERN.test(uuid) ||
    tags.length > 1 ||
    !tags.every((tag) => TAG_PATTERN.test(tag))
  )
    return undefined;
  return { source: taggedSource(uuid, tags[0]), number };
}

/** Returns the tag of `AUTOMATIC:tag`, which is a value of gtid_next, or undefined for any other text. */
export function automaticGtidTag(text: string): string | undefined {
  const tag = /^automatic:\s*(\w+)$/.exec(text.trim().toLowerCase())?.[1];
  return tag !== undefined && TAG_PATTERN.test(tag) ? tag : undefined;
}

export function taggedSource(uuid: string, tag = ''): string {
  return tag === '' ? uuid : `${uuid}:${tag}`;
}

export function isTaggedSource(source: string): boolean {
  return source.includes(':');
}

/** A tag follows its length, which is a variable-length integer of one byte: the lowest bit is 0. */
export function gtidTagBytes(tag: string): Buffer {
  return Buffer.concat([Buffer.of(tag.length << 1), Buffer.from(tag)]);
}

export function readGtidTag(reader: ByteReader): string {
  const tag = Buffer.from(reader.bytes(reader.u8() >> 1))
    .toString()
    .toLowerCase();
  assert(tag === '' || TAG_PATTERN.test(tag), 'a GTID tag is an identifier of at most 32 characters');
  return tag;
}

export function uuidToBytes(source: string): Buffer {
  return Buffer.from(source.replaceAll('-', ''), 'hex');
}

export function uuidFromBytes(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes).toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

function parseInterval(text: string): Interval | undefined {
  const match = INTERVAL_PATTERN.exec(text);
  if (match === null) return undefined;
  const [first, last] = [BigInt(match[1] ?? ''), BigInt(match[2] ?? match[1] ?? '')];
  return first === 0n || last > MAX_TRANSACTION_NUMBER ? undefined : [first, last];
}

function merge(runs: readonly Interval[]): readonly Interval[] {
  const merged: Interval[] = [];
  for (const [first, last] of runs.toSorted((left, right) => (left[0] < right[0] ? -1 : 1))) {
    const before = merged.at(-1);
    if (last < first) continue;
    if (before === undefined || first > before[1] + 1n) merged.push([first, last]);
    else if (last > before[1]) merged[merged.length - 1] = [before[0], last];
  }
  return merged;
}

/** Both lists are sorted, and their intervals do not overlap. */
function subtract(runs: readonly Interval[], removed: readonly Interval[]): readonly Interval[] {
  const rest: Interval[] = [];
  let at = 0;
  for (let [first, last] of runs) {
    for (let cut = removed[at]; cut !== undefined && cut[0] <= last; cut = removed[++at]) {
      if (cut[0] > first) rest.push([first, cut[0] - 1n]);
      if (cut[1] >= first) first = cut[1] + 1n;
      if (cut[1] > last) break;
    }
    if (first <= last) rest.push([first, last]);
  }
  return rest;
}
