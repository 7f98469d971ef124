/**
 * A compact summary of the key ranges in which rows were committed, and when. The change feed's incremental scan uses
 * it to skip the tables, and the parts of a growing table, that have not changed. It reaches much further back than the
 * buffer of recent writes (`recent-writes.ts`). Index entries are not tracked.
 */

import { type Key, type KeyRange, MAX_TS, NO_TS, prefixNextKey, type Ts } from '../../base/index.ts';
import { HANDLE_START } from '../../engine/index.ts';
import { clipRange, endOf } from '../kv/key-tree.ts';
import { areIndexKeys, isIndexKey } from '../mvcc/index-keys.ts';
import { DATA_FAMILY } from '../mvcc/keys.ts';
import { commitTsOf } from '../mvcc/version.ts';

/** New spans begin after this many bytes of entries. */
const SPAN_ROTATION_BYTES = 4 << 20;
/** Beyond this limit the oldest spans are dropped. */
const MAX_SPANS = 512;
/** The length to which the bounds of a span are truncated. */
const MAX_BOUND_KEY_LENGTH = 32;
/** Keys with the same prefix of this length share a span. Any length would be correct. */
const GROUP_PREFIX_LENGTH = DATA_FAMILY.length + HANDLE_START;

/** From `first` to all keys that begin with `last`. */
export interface WrittenSpan {
  first: Key;
  last: Key;
  newestTs: Ts;
}

export interface SpanSummary {
  /** Every commit above this timestamp is within a span. */
  readonly wholeAbove: Ts;
  readonly spans: readonly WrittenSpan[];
}

export class WrittenSpans {
  #completeAboveTs = MAX_TS;
  /** The newest timestamp of dropped spans and of commits that arrived by snapshot. */
  #maxUntrackedTs = NO_TS;
  readonly #closedSpans: WrittenSpan[] = [];
  /** The spans that are still growing. Their bounds are `d` keys. */
  #openSpans = new Map<string, WrittenSpan>();
  #bytesSinceRotation = 0;

  /** Sets the summary of the commits before the first entry. */
  begin({ wholeAbove, spans }: SpanSummary): void {
    this.#completeAboveTs = wholeAbove;
    this.#closedSpans.unshift(...spans);
    this.#closeOpenSpans();
  }

  /** Records that commits up to `ts` may be anywhere. */
  markUntrackedUpTo(ts: Ts): void {
    if (ts > this.#maxUntrackedTs) this.#maxUntrackedTs = ts;
  }

  /** The `d` keys from `first` to `last` have versions of the same commit as `record`. */
  note(first: Key, last: Key, record: Uint8Array): void {
    if (first === last ? isIndexKey(first, DATA_FAMILY.length) : areIndexKeys(first, last, DATA_FAMILY.length)) return;
    const kind = first.slice(0, GROUP_PREFIX_LENGTH);
    const newestTs = commitTsOf(record);
    const span = this.#openSpans.get(kind);
    if (span === undefined) {
      if (this.#openSpans.size === MAX_SPANS) this.#closeOpenSpans();
      this.#openSpans.set(kind, { first, last, newestTs });
      return;
    }
    if (first < span.first) span.first = first;
    if (last > span.last) span.last = last;
    if (newestTs > span.newestTs) span.newestTs = newestTs;
  }

  /** Called after the keys of an entry were recorded. */
  noteBytes(bytes: number): void {
    this.#bytesSinceRotation += bytes;
    if (this.#bytesSinceRotation >= SPAN_ROTATION_BYTES) this.#closeOpenSpans();
  }

  get summary(): SpanSummary {
    const wholeAbove = this.#maxUntrackedTs > this.#completeAboveTs ? this.#maxUntrackedTs : this.#completeAboveTs;
    return { wholeAbove, spans: [...this.#closedSpans, ...Array.from(this.#openSpans.values(), toClosedSpan)] };
  }

  /** Returns the sorted, disjoint parts of a range that may have row commits above `after`. */
  rangesWrittenAfter(range: KeyRange, after: Ts): readonly KeyRange[] {
    const { wholeAbove, spans } = this.summary;
    if (after < wholeAbove) return [range];
    const newer = spans.filter(({ newestTs }) => newestTs > after).sort((a, b) => (a.first < b.first ? -1 : 1));
    const parts: KeyRange[] = [];
    for (const { first, last } of newer) {
      const part = clipRange({ start: first, end: prefixNextKey(last) }, range);
      if (part.start >= endOf(part)) continue;
      const before = parts.at(-1);
      if (before === undefined || endOf(before) < part.start) parts.push(part);
      else if (endOf(before) < endOf(part)) parts[parts.length - 1] = { start: before.start, end: part.end };
    }
    return parts;
  }

  #closeOpenSpans(): void {
    for (const span of this.#openSpans.values()) this.#closedSpans.push(toClosedSpan(span));
    this.#openSpans = new Map();
    this.#bytesSinceRotation = 0;
    for (const { newestTs } of this.#closedSpans.splice(0, this.#closedSpans.length - MAX_SPANS))
      this.markUntrackedUpTo(newestTs);
  }
}

function toClosedSpan({ first, last, newestTs }: WrittenSpan): WrittenSpan {
  const bound = (key: Key): Key => key.slice(DATA_FAMILY.length, DATA_FAMILY.length + MAX_BOUND_KEY_LENGTH) as Key;
  return { first: bound(first), last: bound(last), newestTs };
}
