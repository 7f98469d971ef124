/**
 * Polls the stored row counts, which other gateways change. Each poll reads those of the tables that this gateway has used
 * since the last one, and the next page of all others, so its cost does not grow with the number of tables.
 */

import { type Key, nextKey } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { tableRowCountKey, tableRowCountsRange } from '../../metadata/meta-keys.ts';
import { pagesOf } from '../../metadata/range-scans.ts';

const COUNTS_PER_POLL = 1000;

export class RowCountPoller {
  readonly #usedTableIds = new Set<number>();
  #nextKey: Key = tableRowCountsRange.start;

  noteUse(tableId: number): void {
    this.#usedTableIds.add(tableId);
  }

  /** Yields pages of encoded records. */
  async *poll(reader: Reader): AsyncGenerator<readonly Uint8Array[]> {
    const used = new Set(Array.from(this.#usedTableIds, tableRowCountKey));
    this.#usedTableIds.clear();
    let scanned = 0;
    for await (const page of pagesOf(
      reader.scan({ ...tableRowCountsRange, start: this.#nextKey }, {}),
      COUNTS_PER_POLL,
    )) {
      for (const { key } of page) {
        used.delete(key);
        this.#nextKey = nextKey(key);
      }
      yield page.map(({ value }) => value);
      scanned += page.length;
      if (scanned >= COUNTS_PER_POLL) break;
    }
    if (scanned < COUNTS_PER_POLL) this.#nextKey = tableRowCountsRange.start;
    for (const keys = [...used]; keys.length > 0;)
      yield [...(await reader.batchGet(keys.splice(0, COUNTS_PER_POLL))).values()];
  }
}
