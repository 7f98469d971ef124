/**
 * Computes checksums of prefixes of the binlog files, with which binlog nodes compare their copies. A checksum combines
 * the CRC-32 values of the events, which a reader verifies. The CRC-32 of the file would not do: that of bytes which end
 * with their own CRC-32 depends only on their length.
 *
 * Nothing is stored, so the files of every release can be compared. The scan at startup reads each file once, and later
 * requests continue from a remembered prefix. That scan also reports corruption, which a reader would detect too, but
 * possibly weeks later, when garbage collection has removed the versions from which the file could be regenerated.
 */

import { partitionPoint, pause } from '../../base/index.ts';
import { DamagedLog } from '../format/event-reader.ts';
import { CHECKSUM_BYTES, EVENT_LENGTH_OFFSET, MAGIC } from '../format/event-types.ts';
import type { ListedFile, LogDirectory } from './listed-files.ts';
import { type LogContents, LogReader } from './log-reader.ts';

/** The checksum of the events before `position`, which is the end of an event or the first damaged one. */
export interface Prefix {
  readonly position: number;
  readonly checksum: number;
}

interface KnownPrefixes {
  /** In ascending order. All but the last are at least `SPACING_BYTES` apart. */
  readonly prefixes: Prefix[];
  /** The damage at the last prefix. */
  damage?: DamagedLog;
}

export const EMPTY_PREFIX: Prefix = { position: MAGIC.length, checksum: 0 };
const SPACING_BYTES = 16 << 20;
/** Nodes ask for positions shortly after those of their last requests. */
const RECENT_RESULTS = 16;
/** The pause between two chunks of the scan. */
const SCAN_PAUSE_MS = 10;
/** The prime of FNV-1a. Multiplying by an odd number is reversible, so one changed event always changes the checksum. */
const MULTIPLIER = 0x01000193;

export class FileChecksums {
  readonly #log: LogDirectory;
  readonly #contents: LogContents;
  readonly #known = new Map<number, KnownPrefixes>();
  readonly #recent: (Prefix & { readonly file: number })[] = [];
  #scan: Promise<void> = Promise.resolve();
  #isScanning = false;
  #isClosed = false;

  constructor(log: LogDirectory, contents: LogContents) {
    this.#log = log;
    this.#contents = contents;
  }

  /** True while a request could have to read whole files. */
  get isScanning(): boolean {
    return this.#isScanning;
  }

  /** Reads the files in the background, up to their present ends. */
  startScan(files: readonly ListedFile[]): void {
    this.#isScanning = true;
    this.#scan = this.#scanFiles(files.map((file) => ({ ...file }))).finally(() => {
      this.#isScanning = false;
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#scan;
  }

  removeFile(file: number): void {
    this.#known.delete(file);
  }

  isDamaged(file: number): boolean {
    return this.#known.get(file)?.damage !== undefined;
  }

  /** Returns the longest prefix of intact events that ends at or before `limit`, or undefined if the file is purged. */
  async prefixUpTo(file: number, limit: number, pauseMs = 0): Promise<Prefix | undefined> {
    const isPurged = (): boolean => this.#contents.endOf(file) === undefined;
    if (isPurged()) return undefined;
    const known = this.#known.get(file) ?? { prefixes: [EMPTY_PREFIX] };
    this.#known.set(file, known);
    try {
      const prefix = await this.#read(file, known, limit, pauseMs);
      if (this.#recent.push({ ...prefix, file }) > RECENT_RESULTS) this.#recent.shift();
      return isPurged() ? undefined : prefix;
    } catch (error) {
      if (isPurged()) return undefined;
      throw error;
    }
  }

  async #read(file: number, known: KnownPrefixes, limit: number, pauseMs: number): Promise<Prefix> {
    const { prefixes } = known;
    let prefix = prefixes[
      partitionPoint(1, prefixes.length, (at) => (prefixes[at] as Prefix).position <= limit) - 1
    ] as Prefix;
    for (const { file: number, ...one } of this.#recent)
      if (number === file && one.position > prefix.position && one.position <= limit) prefix = one;
    const reader = new LogReader(this.#contents, file, prefix.position);
    try {
      while (prefix.position < limit && prefix.position === reader.position) {
        if (pauseMs > 0) await pause(this.#log.timers, pauseMs);
        if (this.#isClosed) throw new Error('the binlog was closed');
        const events = await reader.next();
        if (events === undefined) break;
        prefix = extendPrefix(prefix, events, limit);
        remember(prefixes, prefix);
      }
    } catch (error) {
      if (!(error instanceof DamagedLog)) throw error;
      known.damage = error;
    } finally {
      await reader.close();
    }
    return prefix;
  }

  async #scanFiles(files: readonly ListedFile[]): Promise<void> {
    const { logger } = this.#log;
    for (const { number, end } of files) {
      try {
        await this.prefixUpTo(number, end, SCAN_PAUSE_MS);
        const err = this.#known.get(number)?.damage;
        if (err !== undefined) logger.error({ err }, 'the binlog is damaged; the affected events cannot be served');
      } catch (error) {
        if (this.#isClosed) return;
        logger.error({ err: error }, 'failed to read a binlog file while scanning for corruption');
      }
    }
  }
}

/** Appends complete events to a prefix, as far as they end at or before `limit`. */
export function extendPrefix({ position, checksum }: Prefix, events: Buffer, limit = Number.POSITIVE_INFINITY): Prefix {
  let [at, combined] = [0, checksum];
  while (at < events.length) {
    const end = at + events.readUInt32LE(at + EVENT_LENGTH_OFFSET);
    if (position + end > limit) break;
    combined = Math.imul(combined ^ events.readUInt32LE(end - CHECKSUM_BYTES), MULTIPLIER);
    // The shift lets the high bits affect the low ones of later steps.
    combined ^= combined >>> 15;
    at = end;
  }
  return { position: position + at, checksum: combined >>> 0 };
}

function remember(prefixes: Prefix[], prefix: Prefix): void {
  const [before, last] = [prefixes.at(-2), prefixes.at(-1) as Prefix];
  if (prefix.position <= last.position) return;
  if (before !== undefined && last.position - before.position < SPACING_BYTES) prefixes.pop();
  prefixes.push(prefix);
}
