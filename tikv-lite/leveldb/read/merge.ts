/**
 * Merges the cursors of a scan. The newest entry of each key wins. The cursors are kept in a sorted array: the leading one
 * usually has to be reinserted after each step, but one with many entries does not move far.
 */

import { type Key, readBinary } from '../../../base/index.ts';
import { compareKeys } from '../../kv/entries.ts';
import type { Cursor, PairSink, ScanRequest } from './cursor.ts';

/** One run goes through about this many bytes, including deleted and superseded entries. */
const BYTES_BEFORE_YIELD = 1 << 20;

/** 'paused' means that the run has used up its bytes. After a promise has settled, the same run continues. */
export type MergeStepResult = 'complete' | 'paused' | Promise<void>;

export class MergingIterator {
  readonly #request: ScanRequest;
  readonly #sink: PairSink;
  readonly #cursors: readonly Cursor[];
  /** The cursors that stand at an entry, in the order of the scan. No two have the same key. */
  readonly #sortedCursors: Cursor[] = [];
  readonly #unloadedCursors: Cursor[];
  #bytesSinceYield = 0;
  #hasAdvanced = false;

  constructor(request: ScanRequest, sink: PairSink, cursors: readonly Cursor[]) {
    this.#request = request;
    this.#sink = sink;
    this.#cursors = cursors;
    this.#unloadedCursors = [...cursors];
  }

  /** The first key that the merge has not passed, or undefined at the end of the range. It requires `findsNext`. */
  get nextKey(): Key | undefined {
    const [first] = this.#sortedCursors;
    if (first === undefined) return undefined;
    const { view, keyStart, keyEnd } = first;
    return readBinary(new Uint8Array(view.buffer, view.byteOffset), keyStart, keyEnd) as Key;
  }

  /** Without `findsNext`, nothing is read after the last pair. */
  run(findsNext: boolean): MergeStepResult {
    const [sink, order, unloaded] = [this.#sink, this.#sortedCursors, this.#unloadedCursors];
    const { limit, maxBytes } = this.#request;
    while (findsNext || (sink.count < limit && sink.size < maxBytes)) {
      while (unloaded.length > 0) {
        const loading = unloaded[unloaded.length - 1]!.load();
        if (loading !== undefined) return loading;
        order.unshift(unloaded.pop()!);
        this.#reinsertFirstCursor();
      }
      if (order.length === 0 || sink.count >= limit || sink.size >= maxBytes) break;
      if (this.#hasAdvanced && this.#bytesSinceYield >= BYTES_BEFORE_YIELD) {
        this.#bytesSinceYield = 0;
        return 'paused';
      }
      this.#bytesSinceYield += order[0]!.take(sink, order.length > 1 ? order[1] : undefined, limit - sink.count);
      this.#hasAdvanced = true;
      this.#reinsertFirstCursor();
    }
    return 'complete';
  }

  close(): void {
    for (const cursor of this.#cursors) cursor.close();
  }

  #reinsertFirstCursor(): void {
    const order = this.#sortedCursors;
    const { step, shared } = this.#request;
    let moving = order[0]!;
    let at = 0;
    for (; moving.state === 'entry'; at++) {
      const difference = at + 1 === order.length ? -1 : step * compareKeys(moving, order[at + 1]!, shared);
      if (difference < 0) {
        order[at] = moving;
        return;
      }
      const other = order[at + 1]!;
      order[at] = other;
      if (difference > 0) continue;
      if (moving.age < other.age) {
        order[at] = moving;
        moving = other;
      }
      this.#bytesSinceYield += moving.entryBytes;
      moving.next();
    }
    for (; at + 1 < order.length; at++) order[at] = order[at + 1]!;
    order.pop();
    if (moving.state === 'unloaded') this.#unloadedCursors.push(moving);
  }
}
