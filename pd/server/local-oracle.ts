/**
 * The timestamp oracle (TSO) of a standalone PD. It persists an upper bound on the issued timestamps in one small file.
 *
 * The file stays open and is overwritten in place, which needs neither disk space nor a new file descriptor.
 * Timestamps, and therefore reads, keep working when either runs out. Such a write only raises the bound and keeps its
 * number of digits, so a torn one never leaves a value below the previous one. A clean stop replaces the file.
 */

import { type Clock, type Disk, DiskError, type DiskFile, reportIfBug, type Timers } from '../../base/index.ts';
import { untilClockReaches } from '../cluster/tso.ts';
import { DurableTimestampOracle, type TsoBoundStorage } from './bounded-oracle.ts';

/** No release has kept its bound further ahead of the clock than this. */
const LOST_BOUND_AHEAD_MS = 3000;

export interface LocalOracleOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly disk: Disk;
  /** File that holds the bound, e.g. DATA-DIR/pd/tso. */
  readonly path: string;
  /** True if timestamps were issued before, so that a missing file is a lost one. */
  readonly wasUsed?: boolean;
}

/** Returns the bound in the file, or 0 if there is no file. Rejects if the content is invalid. */
export async function readTsoUpperBound(disk: Disk, path: string): Promise<number> {
  const bytes = await disk.readFile(path);
  if (bytes === undefined) return 0;
  const text = Buffer.from(bytes).toString('latin1').trim();
  if (!/^\d{1,15}$/.test(text))
    throw new DiskError('EIO', `${path} is damaged: it does not hold a valid upper bound of the issued timestamps`);
  return Number(text);
}

export function writeTsoUpperBound(disk: Disk, path: string, boundMs: number): Promise<void> {
  return disk.replaceFile(path, Buffer.from(String(boundMs), 'latin1'));
}

class TsoUpperBoundFile implements TsoBoundStorage {
  readonly #disk: Disk;
  readonly #path: string;
  #file: DiskFile | undefined;
  #storedDigitCount = 0;
  #lastSave: Promise<void> | undefined;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  save(boundMs: number): Promise<void> {
    const text = Buffer.from(String(boundMs), 'latin1');
    const file = text.length === this.#storedDigitCount ? this.#file : undefined;
    this.#lastSave = file === undefined ? this.#replaceFile(text) : file.writeDurably(0, [text]);
    return this.#lastSave;
  }

  async lower(boundMs: number): Promise<void> {
    await this.#lastSave?.catch(reportIfBug);
    // Windows cannot replace a file that is open.
    await this.close();
    await writeTsoUpperBound(this.#disk, this.#path, boundMs);
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  /** Opens the file, whose bound has `digits` digits. */
  async open(digits: number): Promise<void> {
    this.#file = await this.#disk.open(this.#path, { create: false });
    this.#storedDigitCount = digits;
  }

  /**
   * Replaces the file. This is needed for the first bound, and when the number of digits changes after a clock that was
   * years behind.
   */
  async #replaceFile(text: Buffer): Promise<void> {
    await this.#disk.replaceFile(this.#path, text);
    const former = this.#file;
    await this.open(text.length);
    await former?.close();
  }
}

export class LocalTimestampOracle extends DurableTimestampOracle {
  /** Reads the durable bound, waits until the clock has reached it, and persists a new one. */
  static async open({ clock, timers, disk, path, wasUsed = false }: LocalOracleOptions): Promise<LocalTimestampOracle> {
    const durableMs = await readTsoUpperBound(disk, path);
    const file = new TsoUpperBoundFile(disk, path);
    if (durableMs > 0) await file.open(String(durableMs).length);
    const leastMs = durableMs === 0 && wasUsed ? clock.nowMs() + LOST_BOUND_AHEAD_MS : durableMs;
    await untilClockReaches({ clock, timers }, leastMs);
    const oracle = new LocalTimestampOracle(clock, leastMs, file);
    await oracle.extendUpperBound();
    return oracle;
  }
}
