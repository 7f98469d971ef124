/**
 * Estimates how much of a scan of whole tables is done, by bytes. It starts from the tables' statistics, and corrects them
 * with the sizes that the scan has seen. A row count may lack another gateway's latest changes, so a table in which the
 * scan stays for a while is also probed.
 */

import type { Key, Random } from '../../../base/index.ts';
import { keyRangeTableIds, recordRanges, type TableInfo, tableIdOfKey } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { sampleRows } from './row-sample.ts';
import type { StatisticsManager } from './statistics-manager.ts';

/** Only the end of the scan proves that it is complete. */
const MAX_SHARE = 0.99;
/** Probing reads some thousand rows, which is too much if they are larger than this. */
const MAX_PROBED_PAIR_BYTES = 4096;

interface TableProgress {
  readonly info: TableInfo;
  readonly pairsPerRow: number;
  /** By the statistics. */
  readonly pairBytes: number;
  rows: number;
  scannedPairs: number;
  scannedBytes: number;
  isProbed: boolean;
}

export interface ScanProgressOptions {
  readonly statistics: Pick<StatisticsManager, 'summary'>;
  readonly tables: readonly TableInfo[];
  readonly reader: Reader;
  readonly random: Random;
}

export class ScanProgress {
  readonly #options: ScanProgressOptions;
  readonly #tables: TableProgress[] = [];
  readonly #byId = new Map<number | undefined, TableProgress>();
  #current: TableProgress | undefined;
  #share = 0;

  constructor(options: ScanProgressOptions) {
    this.#options = options;
    for (const info of options.tables.filter(({ view }) => view === undefined)) {
      const summary = options.statistics.summary(info);
      const { rows } = summary;
      const indexBytes = info.indexes.map((index) => summary.indexBytes(index)).filter((bytes) => bytes > 0);
      const pairsPerRow = 1 + indexBytes.length;
      const pairBytes =
        indexBytes.reduce((sum, each) => sum + each, summary.dataBytes) / Math.max(1, rows * pairsPerRow);
      const table = { info, pairsPerRow, pairBytes, rows, scannedPairs: 0, scannedBytes: 0, isProbed: false };
      this.#tables.push(table);
      for (const id of keyRangeTableIds(info)) this.#byId.set(id, table);
    }
  }

  /** Counts a page of the scan for the table of one of its keys. */
  add(key: Key, pairs: number, bytes: number): void {
    const table = (this.#current = this.#byId.get(tableIdOfKey(key)));
    if (table === undefined) return;
    table.scannedPairs += pairs;
    table.scannedBytes += bytes;
  }

  /** Returns a fraction that never falls. It visits every table and may probe one, so do not call it for each page. */
  async estimate(): Promise<number> {
    if (this.#current?.isProbed === false) await this.#probe(this.#current);
    let [scanned, remaining] = [0, 0];
    for (const { rows, pairsPerRow, pairBytes, scannedPairs, scannedBytes } of this.#tables) {
      const bytesPerPair = scannedPairs === 0 ? pairBytes : scannedBytes / scannedPairs;
      scanned += scannedBytes;
      remaining += Math.max(0, rows * pairsPerRow - scannedPairs) * bytesPerPair;
    }
    this.#share = Math.max(this.#share, Math.min(MAX_SHARE, scanned / Math.max(1, scanned + remaining)));
    return this.#share;
  }

  async #probe(table: TableProgress): Promise<void> {
    table.isProbed = true;
    const { info, scannedBytes, scannedPairs } = table;
    const [range, ...others] = recordRanges(info);
    const hasLargeRows = scannedBytes > MAX_PROBED_PAIR_BYTES * scannedPairs;
    if (range === undefined || others.length > 0 || info.isCommonHandle || hasLargeRows) return;
    const { reader, random } = this.#options;
    const sampling = { reader, random, range, hasNumbers: true, mayBeLarge: false, yieldPoint: () => undefined };
    const { rows } = await sampleRows({ ...sampling, wantedRows: 1, expectedRows: Number.POSITIVE_INFINITY });
    table.rows = Math.max(table.rows, rows);
  }
}
